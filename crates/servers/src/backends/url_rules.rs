//! The checks of a scenario's address that a `Protocol` cannot express as data.

use std::net::{IpAddr, Ipv6Addr};
use std::num::NonZeroU16;

use itertools::Itertools;
use strategies::net::address::split_host;
use strategies::net::tls;
use strategies::strategy::ServerAddress;

/// Why an address cannot be used. Neither text quotes a value, which may be a secret.
#[derive(Debug)]
pub struct Rejection {
    pub problem: String,
    pub remedy: String,
}

impl Rejection {
    pub fn new(problem: impl Into<String>, remedy: impl Into<String>) -> Self {
        Self { problem: problem.into(), remedy: remedy.into() }
    }

    /// One rejection for all `options`, each with its own remedy; `Ok` if there are none.
    pub fn of_options(options: &[RejectedOption]) -> Result<(), Self> {
        let names = |options: &[&RejectedOption]| {
            let quoted = options.iter().map(|option| match &option.name {
                Some(name) => format!("'{name}'"),
                None => "one that is not name=value".to_owned(),
            });
            quoted.unique().join(", ")
        };

        let all = options.iter().collect_vec();
        let (problem, remedy) = match options {
            [] => return Ok(()),
            [RejectedOption { name: None, remedy }] => {
                ("the address has a malformed option".to_owned(), remedy.clone())
            }
            [RejectedOption { remedy, .. }] => (
                format!("the option {} does not apply to this address", names(&all)),
                remedy.clone(),
            ),
            _ => {
                let mut remedies =
                    options.iter().map(|option| &option.remedy).unique().map(|remedy| {
                        let alike = options.iter().filter(|option| option.remedy == *remedy);
                        format!("{}: {remedy}", names(&alike.collect_vec()))
                    });
                let problem =
                    format!("these options do not apply to this address: {}", names(&all));
                (problem, remedies.join(". "))
            }
        };
        Err(Self { problem, remedy })
    }
}

/// An option that can be neither honoured nor ignored.
#[derive(Debug)]
pub struct RejectedOption {
    /// `None` if the option is malformed, because it may then be the end of a password.
    name: Option<String>,
    remedy: String,
}

impl RejectedOption {
    /// Rejects `pair`, which should be `name=value`.
    pub fn new(pair: &str, remedy: impl Into<String>) -> Self {
        let malformed = "write ?name=value&name=value, and %26 for an & in a value";
        match option_name(pair) {
            Some(name) => Self { name: Some(name.to_owned()), remedy: remedy.into() },
            None => Self { name: None, remedy: malformed.to_owned() },
        }
    }
}

/// An address in the URL form of lockbench.
#[derive(Debug)]
pub struct Translation {
    pub url: String,
    /// Warnings about what was ignored or changed.
    pub notes: Vec<String>,
}

/// The rules of one product. The defaults accept hosts with optional ports, and no option except
/// those of TLS. No message may quote credentials or the value of an option.
pub trait UrlRules: Sync {
    /// Rewrites the connection strings and options of the product's other clients, such as a JDBC
    /// URL. `_has_tls_block` says whether `tls` is written beside the address.
    fn translate(&self, text: &str, _has_tls_block: bool) -> Result<Translation, Rejection> {
        Ok(Translation { url: text.to_owned(), notes: Vec::new() })
    }

    /// Rewrites the product's other ways of naming hosts to `host:port`.
    fn normalise(&self, address: ServerAddress) -> ServerAddress {
        address
    }

    /// Checks that the product's client can use `address`.
    fn check(&self, address: &ServerAddress) -> Result<(), String> {
        check_hosts(address)
    }

    /// Whether the option, given as name and value, has an effect on `address`.
    fn honours(&self, (name, _): (&str, &str), address: &ServerAddress) -> bool {
        is_tls_option(name, address)
    }

    /// What to write instead of the rejected option `name`, if the product has its own form for it.
    fn remedy(&self, _name: &str, _address: &ServerAddress) -> Option<&'static str> {
        None
    }
}

/// The rules of a product that needs none of its own.
pub(crate) struct HostsOnly;

impl UrlRules for HostsOnly {}

/// Checks that every host has a name, and that its port is valid or omitted.
pub(super) fn check_hosts(address: &ServerAddress) -> Result<(), String> {
    if stray_password(address.servers()).is_some() {
        return Err(
            "the text after the colon is not a port from 1 to 65535; if it is a password, \
            the host is missing after it"
                .to_owned(),
        );
    }

    for host in address.hosts() {
        if split_host(host).0.is_empty() {
            return Err("the address has no host".to_owned());
        }
        if host.contains(|sign: char| sign.is_whitespace() || "=;()".contains(sign)) {
            return Err("the address has an invalid host name".to_owned());
        }
        if invalid_port(host).is_some() {
            return Err(format!("{host} has no port from 1 to 65535"));
        }
    }
    Ok(())
}

/// The text that follows the name of `host` and its colon, unless that is a valid port.
fn invalid_port(host: &str) -> Option<&str> {
    let is_ipv6 = |name: &str| name.parse::<Ipv6Addr>().is_ok();
    if is_ipv6(host) {
        return None;
    }

    let bracketed = host.strip_prefix('[').and_then(|rest| rest.split_once(']'));
    let bare = host.rsplit_once(':').filter(|(name, _)| is_ipv6(name));
    let (_, port) = bare.or_else(|| bracketed.map_or(host, |(_, rest)| rest).split_once(':'))?;
    port.parse::<NonZeroU16>().is_err().then_some(port)
}

/// The offset in `servers`, which is `host:port,host:port/path`, of text that is in the place of a
/// port but may be a password, as in `user:password/database`.
pub fn stray_password(servers: &str) -> Option<usize> {
    let mut offset = 0;
    for piece in servers.split_inclusive(',') {
        // In a list, each host may repeat the scheme.
        let repeated = piece.split_once("://").filter(|(scheme, _)| !scheme.contains([':', '/']));
        let rest = repeated.map_or(piece, |(_, rest)| rest).trim_start();
        let end = rest.find(['/', '?', '#']);
        let host = rest[..end.unwrap_or(rest.len())].trim_end_matches(',').trim_end();

        let is_mistyped_port = host.rsplit_once(':').is_some_and(|(name, port)| {
            (name == "localhost" || name.trim_matches(['[', ']']).parse::<IpAddr>().is_ok())
                && port.bytes().all(|byte| byte.is_ascii_digit())
        });

        offset += piece.len();
        if !is_mistyped_port && let Some(port) = invalid_port(host) {
            return Some(offset - rest.len() + host.len() - port.len());
        }
        if end.is_some() {
            break;
        }
    }
    None
}

/// The name in `pair`, if it has the form `name=value`.
pub fn option_name(pair: &str) -> Option<&str> {
    let is_name = |name: &&str| {
        name.starts_with(|sign: char| sign.is_ascii_alphabetic())
            && name.chars().all(|sign| sign.is_ascii_alphanumeric() || "_-.".contains(sign))
    };
    pair.split_once('=').map(|(name, _)| name).filter(is_name)
}

/// Whether `text` is a JDBC URL.
pub fn is_jdbc(text: &str) -> bool {
    text.get(..5).is_some_and(|start| start.eq_ignore_ascii_case("jdbc:"))
}

/// Splits `url` after its `://`. The first part is empty if there is no scheme.
pub fn split_scheme(url: &str) -> (&str, &str) {
    let in_scheme = |sign: char| {
        sign.is_ascii_alphanumeric() || "+-".contains(sign) || (sign == ':' && is_jdbc(url))
    };
    let scheme = url.split_once("://").filter(|(scheme, _)| scheme.chars().all(in_scheme));
    url.split_at(scheme.map_or(0, |(scheme, _)| scheme.len() + 3))
}

/// Splits `url` at the `?` of its options. A password before the host may contain `?`, and an
/// option may contain `@`: `user` and `password` in any URL, and any other in a JDBC URL.
pub fn split_options(url: &str) -> (&str, &str) {
    let last_at_sign = url.rfind('@').unwrap_or(0);

    // Whether the `?` at `start` begins options, one of which contains the last `@`.
    let encloses_at_sign = |start: usize| {
        let mut names = url[start + 1..last_at_sign].split(['&', ';']).filter_map(option_name);
        let servers = split_scheme(&url[..start]).1.rsplit('@').next().unwrap_or_default();
        names.any(|name| is_jdbc(url) || ["user", "password"].contains(&name))
            && stray_password(servers).is_none()
    };

    let mut starts = url.match_indices('?').map(|(start, _)| start);
    let start = starts.find(|start| *start >= last_at_sign || encloses_at_sign(*start));
    start.map_or((url, ""), |start| (&url[..start], &url[start + 1..]))
}

/// Whether `name` is a TLS setting and `address` uses TLS.
pub(super) fn is_tls_option(name: &str, address: &ServerAddress) -> bool {
    address.is_encrypted() && tls::OPTIONS.iter().any(|(_, option)| *option == name)
}
