//! The checks of a scenario's address that a `Protocol` cannot express as data.

use std::num::NonZeroU16;

use strategies::net::tls;
use strategies::strategy::ServerAddress;

/// The rules of one product. The defaults accept hosts with optional ports, and no option except
/// those of TLS. No message may quote credentials or the value of an option.
pub(crate) trait UrlRules: Sync {
    /// Rewrites the product's other ways of naming hosts to `host:port`.
    fn normalise(&self, address: ServerAddress) -> ServerAddress {
        address
    }

    /// Checks that the product's client can use `address`.
    fn check(&self, address: &ServerAddress) -> Result<(), String> {
        check_hosts(address)
    }

    /// Whether the option, given as name and value, has an effect on `address`.
    fn honours(&self, (name, _): (&str, &str), address: &ServerAddress) -> bool {
        is_tls_option(name, address)
    }

    /// What to write instead of the rejected option `name`, if the product has its own form for it.
    fn remedy(&self, _name: &str, _address: &ServerAddress) -> Option<&'static str> {
        None
    }
}

/// The rules of a product that needs none of its own.
pub(crate) struct HostsOnly;

impl UrlRules for HostsOnly {}

/// Checks that every host has a name, and that its port is valid or omitted.
pub(super) fn check_hosts(address: &ServerAddress) -> Result<(), String> {
    if address.hosts().any(str::is_empty) {
        return Err("the address has no host".to_owned());
    }
    let invalid = address.hosts().find(|host| !has_valid_port(host));
    invalid.map_or(Ok(()), |host| Err(format!("{host} has no port from 1 to 65535")))
}

fn has_valid_port(host: &str) -> bool {
    // In a bracketed IPv6 address, the last colon does not start a port.
    let port = host.rsplit_once(':').filter(|_| !host.ends_with(']'));
    port.is_none_or(|(_, port)| port.parse::<NonZeroU16>().is_ok())
}

/// Whether `name` is a TLS setting and `address` uses TLS.
pub(super) fn is_tls_option(name: &str, address: &ServerAddress) -> bool {
    address.is_encrypted() && tls::OPTIONS.iter().any(|it| it.1 == name)
}
