//! The contract that every provider in the catalogue must meet.

use std::any::Any;

use futures_util::future::join_all;
use itertools::{Itertools as _, iproduct};
use proxy::address::with_hosts;
use strategies::net::protocol::Protocol;

use super::*;
use crate::network::ping::Pinger;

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
