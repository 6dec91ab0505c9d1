//! The rules for PostgreSQL addresses, which follow libpq.

mod translation;

use itertools::Itertools;
use strategies::net::address::{ServerAddress, encode};
use strategies::net::tls;
use strategies::postgres::connection::config;

use crate::backends::login::ALTERNATIVE;
use crate::backends::url_rules::{Rejection, Translation, UrlRules, check_hosts};

pub(super) struct Rules;

impl UrlRules for Rules {
    fn translate(&self, text: &str, has_tls_block: bool) -> Result<Translation, Rejection> {
        translation::translate(text, has_tls_block)
    }

    /// Moves the options `host` and `port` into the URL, if it has no host.
    fn normalise(&self, address: ServerAddress) -> ServerAddress {
        let Some(host) = address.option("host") else { return address };
        if !address.hosts().eq([""]) {
            return address;
        }

        let port = address.option("port").unwrap_or_else(|| address.default_port().to_string());
        let mut hosts = host.split(',').zip(port.split(',').cycle()).map(|(host, port)| {
            let host = if host.starts_with('/') { encode(host) } else { host.to_owned() };
            format!("{host}:{port}")
        });
        let servers = format!("{}/{}", hosts.join(","), address.path());
        address.at(address.scheme(), &servers).with_option("host", None).with_option("port", None)
    }

    fn check(&self, address: &ServerAddress) -> Result<(), String> {
        check_hosts(address)?;

        // Diagnostics mask backquoted text that is part of a secret. This message quotes only an
        // option name, so use plain quotes to keep it visible.
        config(&address.with_option(ALTERNATIVE, None))
            .map_err(|error| format!("{:#}", anyhow::Error::from(error)).replace('`', "'"))?;

        let has = |option| address.option(option).is_some();
        if tls::OPTIONS.iter().any(|(_, option)| has(option)) && !has("sslmode") {
            return Err("the address has TLS files but no sslmode: add verify-full".to_owned());
        }
        Ok(())
    }

    /// Honours every option, because `translate` has already rejected the unsupported ones.
    fn honours(&self, _: (&str, &str), _: &ServerAddress) -> bool {
        true
    }
}
