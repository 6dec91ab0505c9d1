//! Validates the query options of a server URL. Each one is honoured or rejected, never ignored.

use strategies::net::address::ServerAddress;

use crate::backends::provider::Provider;

/// A problem, and its remedy. Neither quotes a value, which may be a secret.
type Rejection = (String, String);

/// Checks the options in `text`, the address as written. `address` also has those of the `tls` block.
pub(super) fn check_options(
    provider: &dyn Provider,
    text: &str,
    address: &ServerAddress,
) -> Result<(), Rejection> {
    let tail = text.trim().rsplit('@').next().unwrap_or_default();
    let tail = tail.split('#').next().filter(|_| provider.protocol().fragment).unwrap_or(tail);
    let pairs = tail.split_once('?').unwrap_or_default().1.split('&');
    // Skip masked options (`***`), which saved scenarios contain.
    for pair in pairs.filter(|it| !it.is_empty() && !it.contains("***")) {
        let is_name =
            |name: &str| name.chars().all(|it| it.is_ascii_alphabetic() || "_-.".contains(it));
        let Some((name, value)) = pair.split_once('=').filter(|it| is_name(it.0)) else {
            return reject("the address has a malformed option", "write ?name=value&name=value");
        };
        if !provider.url_rules().honours((name, value), address) {
            let remedy = remedy(provider, name, address);
            return reject(&format!("the option '{name}' does not apply to this address"), &remedy);
        }
    }
    Ok(())
}

fn reject(problem: &str, remedy: &str) -> Result<(), Rejection> {
    Err((problem.to_owned(), remedy.to_owned()))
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
