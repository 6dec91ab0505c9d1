//! Normalises the many ways to write a server address into one URL form for each backend.

use std::num::NonZeroU16;

use itertools::Itertools;
use strategies::net::address::{ServerAddress, decode, encode};
use strategies::net::tls;
use strategies::redis::client::dial;

use crate::backends::login::ALTERNATIVE;

/// `text` as a URL of `product`: `redis`, `zookeeper`, `etcd` or `postgres`. Errors never quote credentials.
pub(super) fn parse(product: &str, text: &str) -> Result<ServerAddress, String> {
    let text = text.trim();
    let is_scheme =
        |word: &str| word.chars().all(|it| it.is_ascii_alphabetic() || "+-".contains(it));
    let (written, rest) = text.split_once("://").filter(|it| is_scheme(it.0)).unwrap_or(("", text));
    let lower = written.to_lowercase();
    let scheme = match (product, &*lower) {
        ("redis", "" | "unix" | "redis+unix" | "valkey+unix") if rest.starts_with('/') => {
            return Ok(ServerAddress::new(format!("unix://{}", rest.replace('@', "%40"))));
        }
        ("redis", "unix" | "redis+unix" | "valkey+unix") if rest.contains("@/") => "unix",
        // A single word is more likely a misspelt `managed` than a host.
        (_, "") if rest.contains([':', '.', ',']) || rest == "localhost" => product,
        ("redis", "valkey") | ("etcd", "http") | ("zookeeper", "zk") => product,
        ("redis", "valkeys") => "rediss",
        ("etcd", "https") => "etcds",
        ("postgres", "postgresql")
        | ("redis", "rediss")
        | ("etcd", "etcds")
        | ("zookeeper", "zookeepers") => &lower,
        _ if lower == product => product,
        _ => return Err(format!("the address must start with {product}:// or be host:port")),
    };
    let mut address = ServerAddress::new(format!("{scheme}://{rest}"));
    if address.servers().contains(',') && product != "redis" {
        address = address.at(
            scheme,
            &address
                .servers()
                .split(',')
                .map(|host| host.trim().trim_start_matches(&format!("{written}://")))
                .join(","),
        );
    }
    if product == "postgres"
        && address.hosts().eq([""])
        && let Some(host) = address.option("host")
    {
        let host = if host.starts_with('/') { encode(&host) } else { host };
        let servers = format!(
            "{host}:{}/{}",
            address.option("port").unwrap_or_else(|| "5432".to_owned()),
            address.path()
        );
        address = address.at(scheme, &servers).with_option("host", None).with_option("port", None);
    }
    Ok(read_login(address))
}

/// Percent-encodes the credentials. A password such as `a%40b` may or may not be encoded already,
/// so the other interpretation is kept in the `ALTERNATIVE` option.
fn read_login(address: ServerAddress) -> ServerAddress {
    let Some((_, written)) = address.credentials().and_then(|it| it.split_once(':')) else {
        return address;
    };
    let (user, password) = address.login();
    let password = password.unwrap_or_default();
    let other = [written.to_owned(), decode(written)].into_iter().find(|it| *it != password);
    address
        .with_login(&user.unwrap_or_default(), &password)
        .with_option(ALTERNATIVE, other.as_deref())
}

/// Checks the hosts, options and TLS files of `address`.
pub(super) fn validate(product: &str, address: &ServerAddress) -> Result<(), String> {
    if product == "redis" {
        // Discard the parser's message, which could contain the credentials.
        dial::settings(address).map_err(|_| "the address is not a valid URL")?;
    } else if address.hosts().any(str::is_empty) {
        return Err("the address has no host".to_owned());
    } else if let Some(host) = address.hosts().find(|host| !has_valid_port(host)) {
        return Err(format!("{host} has no port from 1 to 65535"));
    }
    #[cfg(feature = "postgres")]
    if product == "postgres"
        && let Err(error) =
            strategies::postgres::connection::config(&address.with_option(ALTERNATIVE, None))
    {
        // Diagnostics mask backquoted text that is part of a secret. This message quotes only an
        // option name, so use plain quotes to keep it visible.
        return Err(format!("{:#}", anyhow::Error::from(error)).replace('`', "'"));
    }
    if address.is_encrypted() {
        tls::config(address).map_err(|error| error.to_string().replace('`', "'"))?;
    } else if tls::OPTIONS.iter().any(|it| address.option(it.1).is_some())
        && product == "postgres"
        && address.option("sslmode").is_none()
    {
        return Err("the address has TLS files but no sslmode: add verify-full".to_owned());
    }
    Ok(())
}

/// Whether the port of `host` is valid or omitted.
fn has_valid_port(host: &str) -> bool {
    // In a bracketed IPv6 address, the last colon does not start a port.
    let port = host.rsplit_once(':').filter(|_| !host.ends_with(']'));
    port.is_none_or(|(_, port)| port.parse::<NonZeroU16>().is_ok())
}
