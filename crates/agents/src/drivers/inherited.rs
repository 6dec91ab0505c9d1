//! The values in lockbench's own environment that may be secrets. Every program that it starts
//! inherits them, and may print them.
//!
//! A name such as `STRIPE_SK` does not tell that its value is a secret. So every value counts as
//! one, unless it is known to be harmless.

use std::net::{IpAddr, SocketAddr};
use std::path::Path;

use strategies::net::address::ServerAddress;
use wildmatch::WildMatch;

/// The variables with which shells, build tools and CI describe the session. Their values, such as
/// the name of a repository, are all over a log.
const OF_SESSION: &str = "BASH_FUNC_* CARGO_* COLORTERM GITHUB_* HOSTNAME LANG LANGUAGE LC_* \
    LOGNAME LS_COLORS NEXTEST* RUNNER_* RUST* TERM* TZ USER XDG_*";

/// A name with one of these parts has a secret, whatever its value looks like.
const SECRET_PARTS: [&str; 9] =
    ["AUTH", "COOKIE", "CREDENTIAL", "KEY", "PASS", "_PIN", "_PWD", "SECRET", "TOKEN"];

/// The shortest value that is masked under such a name. A shorter one is a switch.
const NAMED_LENGTH_MIN: usize = 4;

/// The shortest value that is masked under any other name: the least that NIST allows for a password.
const UNNAMED_LENGTH_MIN: usize = 8;

/// The longest word in lower case that is taken for a setting, such as `development`.
const SETTING_LENGTH_MAX: usize = 12;

/// The secrets in the environment of this process.
pub(super) fn secrets() -> Vec<String> {
    let variables = std::env::vars_os();
    variables
        .flat_map(|(name, value)| secrets_in(&name.to_string_lossy(), &value.to_string_lossy()))
        .collect()
}

/// The `value` of the variable `name` if it may be a secret, and the passwords within it.
fn secrets_in(name: &str, value: &str) -> Vec<String> {
    if !may_be_secret(name, value) {
        return Vec::new();
    }

    let mut secrets = vec![value.to_owned()];
    if value.contains("://") {
        secrets.extend(ServerAddress::new(value).secrets());
    }
    // The value may list settings, as `JAVA_OPTS` does, or be a header such as `Bearer TOKEN`.
    let settings = value.split([' ', ';', '&', '?']).filter_map(|part| part.split_once('='));
    let passwords = settings.filter(|(name, _)| is_secret_name(name)).map(|(_, value)| value);
    let parts = passwords.chain(value.strip_prefix("Bearer "));
    secrets.extend(parts.filter(|part| part.len() >= NAMED_LENGTH_MIN).map(str::to_owned));
    secrets
}

fn may_be_secret(name: &str, value: &str) -> bool {
    // A key in Base64 may begin with a slash too, but not with a directory that exists.
    let mut below_root = Path::new(value).ancestors().filter(|path| path.parent().is_some());
    let is_path = value.starts_with('/') && below_root.any(Path::exists);
    if is_path || ["true", "false"].contains(&value) {
        return false;
    }
    if is_secret_name(name) {
        return value.len() >= NAMED_LENGTH_MIN;
    }

    let is_of_session = OF_SESSION.split(' ').any(|pattern| WildMatch::new(pattern).matches(name));
    let is_setting =
        value.len() <= SETTING_LENGTH_MAX && value.bytes().all(|byte| byte.is_ascii_lowercase());
    let is_address = value.parse::<IpAddr>().is_ok() || value.parse::<SocketAddr>().is_ok();
    value.len() >= UNNAMED_LENGTH_MIN && !is_of_session && !is_setting && !is_address
}

fn is_secret_name(name: &str) -> bool {
    // Cargo and Git name the authors of a package or a commit.
    let name = name.to_uppercase().replace("_AUTHOR_", "").replace("_AUTHORS", "");
    SECRET_PARTS.iter().any(|part| name.contains(part))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_is_a_secret_unless_it_is_known_to_be_harmless() {
        for (name, value, secret) in [
            ("STRIPE_SK", "sk_test_51Hx7", "sk_test_51Hx7"),
            ("PGPASSWORD", "hush", "hush"),
            ("GITHUB_TOKEN", "ghs_hush", "ghs_hush"),
            ("SIGNER", "/k9Zhush/Q==", "/k9Zhush/Q=="),
            ("DATABASE_URL", "postgres://shop:hush@db/shop", "hush"),
            ("JAVA_OPTS", "-Xmx1g -Ddb.password=hush", "hush"),
        ] {
            assert!(secrets_in(name, value).contains(&secret.to_owned()), "{name}");
        }

        for (name, value) in [
            ("SSH_AUTH_SOCK", "/tmp/ssh-1/agent"),
            ("NODE_ENV", "production"),
            ("DB_HOST", "127.0.0.1"),
            ("WORKERS", "16"),
            ("GITHUB_REPOSITORY", "acme/shop"),
        ] {
            assert_eq!(secrets_in(name, value), [""; 0], "{name}");
        }
    }
}
