//! Reads and replaces the hosts of a server address.

use anyhow::{Context as _, Result, ensure};
use strategies::strategy::ServerAddress;

/// Returns `address` with its hosts replaced by `hosts`, keeping the credentials, path and options.
pub fn with_hosts(address: &ServerAddress, hosts: &str) -> ServerAddress {
    let (before, _, after) = split(address);
    ServerAddress::new(format!("{before}{hosts}{after}"))
}

/// Splits the URL into the part before the hosts, the hosts, and the rest.
fn split(address: &ServerAddress) -> (&str, &str, &str) {
    let url = address.reveal();
    // A password may contain `@` or `/`, so the hosts begin after the last `@`.
    let start = match url.rfind('@') {
        Some(at) => at + 1,
        None => url.find("://").map_or(0, |scheme_end| scheme_end + "://".len()),
    };

    let (before, rest) = url.split_at(start);
    let (hosts, after) = rest.split_at(rest.find(['/', '?', '#']).unwrap_or(rest.len()));
    (before, hosts, after)
}

/// The `host:port` that a proxy connects to for the single server of `address`.
pub fn host_and_port(address: &ServerAddress) -> Result<String> {
    let (_, host, _) = split(address);
    ensure!(
        !host.is_empty() && !address.is_encrypted(),
        "{address} cannot be reached through a proxy"
    );

    // The colons inside the brackets of an IPv6 address do not introduce a port.
    if host.rsplit_once(':').is_some_and(|(_, port)| !port.ends_with(']')) {
        return Ok(host.to_owned());
    }
    let port = address.default_port();
    Ok(format!("{host}:{port}"))
}

/// The port of the single server of `address`.
pub fn port(address: &ServerAddress) -> Result<u16> {
    let port = host_and_port(address)?.rsplit(':').next().and_then(|port| port.parse().ok());
    port.with_context(|| format!("{address} has no port"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_host_changes() {
        for (url, host, upstream) in [
            ("redis://HOST", "cache", "cache:6379"),
            ("redis://me:a%40b@HOST/3?protocol=resp3", "[::1]:7000", "[::1]:7000"),
            ("zookeeper://me:a/b@c@HOST/chroot", "zk", "zk:2181"),
            ("etcd://HOST", "[::1]", "[::1]:2379"),
            ("postgres://me@HOST/db?sslmode=disable", "db", "db:5432"),
        ] {
            let address = ServerAddress::new(url.replace("HOST", host));
            assert_eq!(host_and_port(&address).unwrap(), upstream);
            assert_eq!(with_hosts(&address, "HOST").reveal(), url);
        }
    }

    #[test]
    fn tls_and_unix_sockets_are_rejected_without_their_password() {
        for url in [
            "rediss://:secret@a",
            "etcds://u:secret@a",
            "postgres://u:secret@a/b?sslmode=require",
            "unix:///a?pass=secret",
        ] {
            let error = host_and_port(&ServerAddress::new(url)).unwrap_err().to_string();
            assert!(error.contains("proxy") && !error.contains("secret"), "{error}");
        }
    }
}
