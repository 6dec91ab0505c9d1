//! The rules for MySQL addresses.

use strategies::net::address::ServerAddress;

use crate::backends::url_rules::{UrlRules, check_hosts, is_tls_option};

pub(super) struct Rules;

impl UrlRules for Rules {
    fn check(&self, address: &ServerAddress) -> Result<(), String> {
        check_hosts(address)?;
        if address.hosts().count() > 1 {
            return Err("the address has several hosts; give only the primary".to_owned());
        }
        if address.path().is_empty() {
            return Err("the address has no database; add its name after the port".to_owned());
        }
        Ok(())
    }

    fn honours(&self, (name, value): (&str, &str), address: &ServerAddress) -> bool {
        is_tls_option(name, address)
            || name == "sslmode" && ["disable", "require", "verify-full"].contains(&value)
    }

    fn remedy(&self, name: &str, _: &ServerAddress) -> Option<&'static str> {
        match name {
            "sslmode" | "ssl-mode" | "usessl" | "requiressl" => Some(
                "for TLS write sslmode=verify-full, with tls: { ca: FILE, server-name: NAME } \
                 beside `address` if needed; #insecure at the end accepts any certificate",
            ),
            "useunicode" | "characterencoding" | "servertimezone" | "allowpublickeyretrieval" => {
                Some("remove it; it is an option of the JDBC driver, which lockbench does not use")
            }
            _ => None,
        }
    }
}
