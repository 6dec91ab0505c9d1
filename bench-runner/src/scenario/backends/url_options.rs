//! Validates the query options of a server URL. Each one is honoured or rejected, never ignored.

use strategies::net::address::ServerAddress;
use strategies::net::tls;

/// A problem, and its remedy. Neither quotes a value, which may be a secret.
type Rejection = (String, String);

/// Checks the options in `text`, the address as written. `address` also has those of the `tls` block.
pub(super) fn check_options(
    product: &str,
    text: &str,
    address: &ServerAddress,
) -> Result<(), Rejection> {
    let tail = text.trim().rsplit('@').next().unwrap_or_default();
    let tail = tail.split('#').next().filter(|_| product == "redis").unwrap_or(tail);
    let pairs = tail.split_once('?').unwrap_or_default().1.split('&');
    // Skip masked options (`***`), which saved scenarios contain.
    for pair in pairs.filter(|it| !it.is_empty() && !it.contains("***")) {
        let is_name =
            |name: &str| name.chars().all(|it| it.is_ascii_alphabetic() || "_-.".contains(it));
        let Some((name, value)) = pair.split_once('=').filter(|it| is_name(it.0)) else {
            return reject("the address has a malformed option", "write ?name=value&name=value");
        };
        if !is_honoured(product, (name, value), address) {
            let remedy = remedy(product, name, address);
            return reject(&format!("the option '{name}' does not apply to this address"), &remedy);
        }
    }
    Ok(())
}

fn reject(problem: &str, remedy: &str) -> Result<(), Rejection> {
    Err((problem.to_owned(), remedy.to_owned()))
}

fn is_honoured(product: &str, (name, value): (&str, &str), address: &ServerAddress) -> bool {
    match (product, name) {
        // The PostgreSQL client rejects unknown options itself.
        ("postgres", _) | ("redis", "protocol") => true,
        ("redis", "db" | "user" | "pass") => address.socket().is_some(),
        ("redis", "sslmode") => {
            address.is_encrypted() && ["require", "verify-ca", "verify-full"].contains(&value)
        }
        _ => address.is_encrypted() && tls::OPTIONS.iter().any(|it| it.1 == name),
    }
}

fn remedy(product: &str, name: &str, address: &ServerAddress) -> String {
    match &*name.to_lowercase() {
        "db" | "database" if address.socket().is_some() => "write ?db=3".to_owned(),
        "db" | "database" if product == "redis" => "give the database as the path: redis://host:6379/3".to_owned(),
        "user" | "username" | "pass" | "password" => "remove it; the user and the password go before the host, or beside `address`".to_owned(),
        name if name.starts_with("ssl") || name.starts_with("tls") || name == "secure" => format!(
            "remove it; for TLS, use {product}s:// or add tls: {{ ca: FILE }} beside `address`"
        ),
        _ => "remove it; timeouts and pools are options of the strategy (see `lockbench explain STRATEGY`)".to_owned(),
    }
}
