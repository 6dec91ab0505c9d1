//! Validates the query options of a server URL. Each one is honoured or rejected.

use servers::backends::provider::Provider;
use servers::backends::url_rules::{RejectedOption, Rejection, option_name};
use strategies::net::address::ServerAddress;

/// Checks the options in `text`, the translated address. `address` also has those of the `tls`
/// block.
pub(super) fn check_options(
    provider: &dyn Provider,
    text: &str,
    address: &ServerAddress,
) -> Result<(), Rejection> {
    let mut tail = text.trim().rsplit('@').next().unwrap_or_default();
    if provider.protocol().fragment {
        tail = tail.split('#').next().unwrap_or(tail);
    }
    let (_, query) = tail.split_once('?').unwrap_or_default();

    // Skip masked options (`***`), which saved scenarios contain.
    let pairs = query.split('&').filter(|pair| !pair.is_empty() && !pair.contains("***"));
    let rejected = pairs.filter_map(|pair| {
        let (name, value) = pair.split_once('=').unwrap_or_default();
        let is_honoured =
            option_name(pair).is_some() && provider.url_rules().honours((name, value), address);
        (!is_honoured).then(|| RejectedOption::new(pair, remedy(provider, name, address)))
    });
    Rejection::of_options(&rejected.collect::<Vec<_>>())
}

fn remedy(provider: &dyn Provider, name: &str, address: &ServerAddress) -> String {
    let name = name.to_lowercase();
    if let Some(remedy) = provider.url_rules().remedy(&name, address) {
        return remedy.to_owned();
    }

    let advice = if matches!(&*name, "user" | "username" | "pass" | "password") {
        "the user and the password go before the host, or beside `address`".to_owned()
    } else if name.starts_with("ssl") || name.starts_with("tls") || name == "secure" {
        let scheme = provider.protocol().tls_scheme().map(|it| format!("use {it}:// or "));
        format!("for TLS, {}add tls: {{ ca: FILE }} beside `address`", scheme.unwrap_or_default())
    } else {
        "timeouts and pools are options of the strategy (see `lockbench explain STRATEGY`)".into()
    };
    format!("remove it; {advice}")
}
