//! The contract that every provider in the catalogue must meet.

use std::any::Any;

use futures_util::future::join_all;
use itertools::{Itertools as _, iproduct};
use strategies::net::protocol::Protocol;
use traffic::address::with_hosts;

use super::*;
use crate::network::ping::Pinger;
use crate::plan::backend_spec::BackendSpec;
use crate::scenario::backends::read_backends;
use crate::scenario::syntax::yaml;

/// What a product's documentation says, written independently of its descriptor.
struct Expected {
    port: u16,
    /// The address of `host` with TLS.
    tls: &'static str,
    /// How the password `a@b` is written in an address.
    password: &'static str,
    /// Starts a real server, and returns it with its address.
    start: fn() -> (Box<dyn Any>, String),
}

fn expected(protocol: &Protocol) -> Expected {
    fn with_url<T: Any>(server: T, url: fn(&T) -> String) -> (Box<dyn Any>, String) {
        let url = url(&server);
        (Box::new(server), url)
    }
    use test_servers::{EtcdCluster, MySqlServer, PostgresServer, RedisServer, ZooKeeperEnsemble};
    match protocol.topology {
        "redis" => Expected {
            port: 6379,
            tls: "rediss://host",
            password: "a%40b",
            start: || with_url(RedisServer::start(&[]), RedisServer::url),
        },
        "zookeeper" => Expected {
            port: 2181,
            tls: "zookeepers://host",
            password: "a@b",
            start: || {
                let url = |it: &ZooKeeperEnsemble| format!("zookeeper://{}", it.connect_string());
                with_url(ZooKeeperEnsemble::single(), url)
            },
        },
        "etcd" => Expected {
            port: 2379,
            tls: "etcds://host",
            password: "a@b",
            start: || with_url(EtcdCluster::start(1), EtcdCluster::url),
        },
        "postgres" => Expected {
            port: 5432,
            tls: "postgres://host?sslmode=verify%2Dfull",
            password: "a%40b",
            start: || with_url(PostgresServer::start(), |it| it.url("postgres")),
        },
        "mysql" => Expected {
            port: 3306,
            tls: "mysql://host?sslmode=verify%2Dfull",
            password: "a%40b",
            start: || with_url(MySqlServer::start(&[]), MySqlServer::url),
        },
        other => panic!("add the address forms and a test server of {other} here"),
    }
}

fn protocols() -> Vec<&'static Protocol> {
    PROVIDERS.iter().map(|it| it.protocol()).unique_by(|it| it.topology).collect()
}

/// The address that a scenario gets from `url` for the backend named after `protocol`, or its
/// errors. Reading opens no connection.
fn read(protocol: &Protocol, url: &str) -> Result<ServerAddress, String> {
    let mut errors = Vec::new();
    let node = yaml::read(&format!("{}: '{url}'", protocol.product), &mut errors).unwrap();
    let backends = read_backends(&node, &|_| None, &mut errors).resolve(|_| true);
    let mut specs = backends.specs().map(|(_, spec)| spec);
    match specs.find(|spec| !spec.external().is_empty()) {
        Some(BackendSpec::External(mut all)) if errors.is_empty() => Ok(all.remove(0).address),
        _ => Err(format!("{errors:?}")),
    }
}

#[test]
fn providers_and_protocols_are_registered_together() {
    for protocol in protocols() {
        assert!(PROTOCOLS.contains(&protocol), "add {} to PROTOCOLS", protocol.topology);
    }
    if cfg!(all(feature = "etcd", feature = "mysql", feature = "postgres")) {
        assert_eq!(left_out().next(), None, "add its provider to PROVIDERS");
    }
}

#[test]
fn service_entries_agree_with_their_protocols() {
    for entry in services() {
        let protocol = provider(entry.kind).unwrap().protocol();
        assert_eq!(entry.kind.name(), protocol.product);
        assert_eq!(entry.key, format!("backends.{}", protocol.product));
        assert!(entry.sizes.contains(&entry.size), "{}", entry.key);
        assert_eq!(read(protocol, entry.example).unwrap().protocol(), Ok(protocol));
    }
}

#[test]
fn addresses_have_the_port_tls_form_and_password_encoding_of_their_product() {
    for protocol in protocols() {
        let expected = expected(protocol);
        let scheme = protocol.scheme();
        let plain = ServerAddress::new(format!("{scheme}://host"));
        assert_eq!(plain.default_port(), expected.port, "{scheme}");

        let encrypted = plain.with_tls().unwrap();
        assert_eq!(encrypted.reveal(), expected.tls);
        assert!(encrypted.is_encrypted() && !plain.is_encrypted(), "{scheme}");
        assert_eq!(encrypted.without_tls(), plain);

        let address = plain.with_login("me", "a@b");
        assert_eq!(address.reveal(), format!("{scheme}://me:{}@host", expected.password));
        assert_eq!(address.login(), (Some("me".to_owned()), Some("a@b".to_owned())));
        assert_eq!(address.to_string(), plain.reveal());
    }
}

#[test]
fn scenario_accepts_only_the_schemes_of_the_backend() {
    let aliases = |it: &'static Protocol| it.aliases.iter().map(|alias| alias.0);
    let all = PROTOCOLS.iter().flat_map(|it| it.schemes.iter().copied().chain(aliases(it)));
    for (protocol, written) in iproduct!(protocols(), all.chain(["other"]).collect_vec()) {
        let own = protocol.canonical(written);
        let is_path = own.is_some() && own == protocol.socket_scheme();
        let url = format!("{written}://{}", if is_path { "/socket" } else { "127.0.0.1:1/0" });
        match (read(protocol, &url), own) {
            (Ok(address), Some(own)) => assert_eq!(address.scheme(), own, "{url}"),
            (Err(errors), None) => assert!(errors.contains("must start with"), "{url}: {errors}"),
            (result, _) => panic!("{url} as {}: {result:?}", protocol.product),
        }
    }
}

#[test]
fn address_without_a_provider_is_not_pinged() {
    // Neither reaches a `Provider`, so no connection is opened.
    let error = |url: &str| {
        let failed = futures_util::FutureExt::now_or_never(async {
            ping(&ServerAddress::new(url)).await.err()
        });
        failed.flatten().unwrap().to_string()
    };
    assert!(error("other://").contains("scheme"));
    assert!(error("redis-cluster://").contains("cannot ping"));
}

#[test]
fn ping_is_answered_only_by_its_own_product() {
    let servers = protocols().into_iter().map(|it| (expected(it).start)()).collect_vec();
    let addresses = servers.iter().map(|(_, url)| ServerAddress::new(url)).collect_vec();
    let pairs = iproduct!(&addresses, &addresses).map(async |(client, server)| {
        let address = with_hosts(client, server.hosts().next().unwrap());
        let answered = Pinger::open(ping, &address).await;
        assert_eq!(answered.is_ok(), client == server, "{address} is {server}: {answered:?}");
    });
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    runtime.block_on(join_all(pairs));
}
