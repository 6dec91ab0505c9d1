//! The rules for Redis addresses.

use strategies::redis::client::dial;
use strategies::strategy::ServerAddress;

use crate::backends::url_rules::{UrlRules, is_tls_option};

pub(super) struct Rules;

impl UrlRules for Rules {
    fn check(&self, address: &ServerAddress) -> Result<(), String> {
        // Discard the parser's message, which could contain the credentials.
        dial::settings(address).map(drop).map_err(|_| "the address is not a valid URL".to_owned())
    }

    fn honours(&self, (name, value): (&str, &str), address: &ServerAddress) -> bool {
        match name {
            "protocol" => true,
            "db" | "user" | "pass" => address.socket().is_some(),
            "sslmode" => {
                address.is_encrypted() && ["require", "verify-ca", "verify-full"].contains(&value)
            }
            _ => is_tls_option(name, address),
        }
    }

    fn remedy(&self, name: &str, address: &ServerAddress) -> Option<&'static str> {
        matches!(name, "db" | "database").then(|| match address.socket() {
            Some(_) => "write ?db=3",
            None => "give the database as the path: redis://host:6379/3",
        })
    }
}
