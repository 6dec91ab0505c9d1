//! What a scenario accepts as the address of each provider.

use itertools::{Itertools as _, iproduct};
use plan::backend_spec::BackendSpec;
use servers::backends::catalog::{PROVIDERS, provider, services};
use strategies::net::protocol::{PROTOCOLS, Protocol};
use strategies::strategy::ServerAddress;

use crate::scenario::backends::read_backends;
use crate::scenario::syntax::yaml;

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
