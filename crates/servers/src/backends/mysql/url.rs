//! The rules for MySQL addresses.

mod translation;

use strategies::net::address::ServerAddress;

use crate::backends::url_rules::{Rejection, Translation, UrlRules, check_hosts};

pub(super) struct Rules;

impl UrlRules for Rules {
    fn translate(&self, text: &str, has_tls_block: bool) -> Result<Translation, Rejection> {
        translation::translate(text, has_tls_block)
    }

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

    /// Honours every option, because `translate` has already rejected the unsupported ones.
    fn honours(&self, _: (&str, &str), _: &ServerAddress) -> bool {
        true
    }
}
