//! Server addresses. TLS files and Sentinel credentials are URL options, so that a single string
//! carries all connection settings to the load processes.

use percent_encoding::{NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use crate::net::protocol::{
    Login, Protocol, REDIS, REDIS_CLUSTER, REDIS_REPLICATED, REDIS_SENTINEL, Socket, Tls,
    UnknownScheme,
};

/// URL prefix for a master that is discovered by querying the role of each server.
pub const REPLICATED: &str = "redis-replicated://";

/// URL prefix for a master that is discovered through Sentinels. The master name follows the hosts.
pub const SENTINEL: &str = "redis-sentinel://";

/// URL prefix for a Redis Cluster, followed by its seed nodes.
pub const CLUSTER: &str = "redis-cluster://";

/// The URL of a server, or of several that serve together:
/// `zookeeper://user:password@host:port,host:port/path`.
///
/// `Debug` and `Display` show it without user, password and options.
#[derive(Clone, PartialEq, Eq)]
pub struct ServerAddress {
    url: String,
    protocol: Option<&'static Protocol>,
    /// Warnings about how it was read from a scenario. An address derived from it has none.
    notes: Vec<String>,
}

/// A URL in three pieces.
struct UrlParts<'a> {
    /// Everything before the `?` or the fragment.
    base: &'a str,
    /// The query string, without its `?`.
    options: &'a str,
    /// The fragment with its `#`, or an empty string.
    fragment: &'a str,
}

impl ServerAddress {
    /// An address from a URL that may name several hosts. Its scheme is not checked.
    pub fn new(url: impl Into<String>) -> Self {
        let url = url.into();
        let protocol = url.split_once("://").and_then(|(scheme, _)| Protocol::of_scheme(scheme));
        Self { url, protocol, notes: Vec::new() }
    }

    /// The protocol that its scheme names.
    pub fn protocol(&self) -> Result<&'static Protocol, UnknownScheme> {
        self.protocol.ok_or(UnknownScheme)
    }

    /// Whether its scheme is `scheme`, or an alias of it.
    fn has_scheme(&self, scheme: &str) -> bool {
        self.protocol.and_then(|it| it.canonical(self.scheme())) == Some(scheme)
    }

    /// The URL with its credentials, for connecting and for passing to lockbench's own processes.
    /// Never print it.
    pub fn reveal(&self) -> &str {
        &self.url
    }

    /// Whether this is a Redis Cluster address.
    pub fn is_cluster(&self) -> bool {
        self.protocol == Some(&REDIS_CLUSTER)
    }

    /// Whether this address lists Redis Sentinels.
    pub fn is_sentinel(&self) -> bool {
        self.protocol == Some(&REDIS_SENTINEL)
    }

    /// Whether this address refers to masters that may have replicas.
    pub(crate) fn is_replicated(&self) -> bool {
        self.protocol == Some(&REDIS_REPLICATED) || self.is_sentinel() || self.is_cluster()
    }

    /// The part before `://`.
    pub fn scheme(&self) -> &str {
        self.url.split_once("://").map_or("", |(scheme, _)| scheme)
    }

    /// The part after `://`, or the whole text if it has no scheme.
    fn rest(&self) -> &str {
        self.url.split_once("://").map_or(&self.url, |(_, rest)| rest)
    }

    /// `user:password`, for connecting, never for printing.
    pub fn credentials(&self) -> Option<&str> {
        self.rest().rsplit_once('@').map(|(credentials, _)| credentials)
    }

    /// The user and the password as the server expects them; never for printing.
    pub fn login(&self) -> (Option<String>, Option<String>) {
        let credentials = self.credentials().unwrap_or_default();
        let (user, password) = credentials.split_once(':').unwrap_or((credentials, ""));
        let read = |text: &str| if self.encodes_login() { decode(text) } else { text.to_owned() };
        [user, password].map(|text| (!text.is_empty()).then(|| read(text))).into()
    }

    /// Whether the user and the password are percent-encoded in the URL.
    fn encodes_login(&self) -> bool {
        self.protocol.is_some_and(|it| it.login != Login::Literal)
    }

    /// Whether `#` starts a fragment. In the path of a Unix socket it never does.
    fn has_fragment(&self) -> bool {
        let is_path = |it: &Protocol| it.socket_scheme().is_some_and(|it| self.has_scheme(it));
        self.protocol.is_some_and(|it| it.fragment && !is_path(it))
    }

    /// The same address for this literal user and password; without credentials if both are empty.
    #[must_use]
    pub fn with_login(&self, user: &str, password: &str) -> Self {
        let write = |text: &str| if self.encodes_login() { encode(text) } else { text.to_owned() };
        let login = match (user, password) {
            ("", "") => String::new(),
            (_, "") if self.encodes_login() => format!("{}@", write(user)),
            _ => format!("{}:{}@", write(user), write(password)),
        };
        Self::new(format!(
            "{}://{login}{}",
            self.scheme(),
            self.rest().rsplit('@').next().unwrap_or_default()
        ))
    }

    fn parts(&self) -> UrlParts<'_> {
        // Search only after the credentials, because a password may contain `?` and `#`.
        let hosts = self.url.rfind('@').unwrap_or(0);

        let (url, fragment) = match self.url[hosts..].find('#') {
            Some(at) if self.has_fragment() => self.url.split_at(hosts + at),
            _ => (self.url.as_str(), ""),
        };
        let (base, options) = match url[hosts..].find('?') {
            Some(at) => url.split_at(hosts + at),
            None => (url, ""),
        };

        UrlParts { base, options: options.trim_start_matches('?'), fragment }
    }

    /// Its options with their decoded values, which may be secret.
    pub fn options(&self) -> impl Iterator<Item = (&str, String)> {
        self.parts()
            .options
            .split('&')
            .filter_map(|pair| pair.split_once('='))
            .map(|(name, value)| (name, decode(value)))
    }

    /// The value of one option.
    pub fn option(&self, name: &str) -> Option<String> {
        let (_, value) = self.options().filter(|(option, _)| *option == name).last()?;
        Some(value)
    }

    /// The same address with an option set or removed.
    #[must_use]
    pub fn with_option(&self, name: &str, value: Option<&str>) -> Self {
        let UrlParts { base, fragment, .. } = self.parts();
        let pairs: Vec<_> = self
            .options()
            .filter(|(option, _)| *option != name)
            .chain(value.map(|value| (name, value.to_owned())))
            .map(|(name, value)| format!("{name}={}", encode(&value)))
            .collect();

        let separator = if pairs.is_empty() { "" } else { "?" };
        Self::new(format!("{base}{separator}{}{fragment}", pairs.join("&")))
    }

    /// The same credentials and options for another scheme and other `servers`.
    #[must_use]
    pub fn at(&self, scheme: &str, servers: &str) -> Self {
        let login = self.credentials().map_or_default(|it| format!("{it}@"));
        Self::new(format!("{scheme}://{login}{servers}{}", &self.url[self.parts().base.len()..]))
    }

    /// The address of one Redis server of this topology, at a `host:port` that a Sentinel or a
    /// Cluster may have announced.
    #[must_use]
    pub fn node(&self, server: &str) -> Self {
        let server = self.resolve(server);
        let (host, port) = split_host(&server);
        let host = if host.contains(':') { format!("[{host}]") } else { host.to_owned() };
        let port = port.unwrap_or_else(|| self.default_port());

        let scheme = match REDIS.tls_scheme() {
            Some(scheme) if self.is_encrypted() => scheme,
            _ => REDIS.scheme(),
        };
        self.at(scheme, &format!("{host}:{port}"))
    }

    /// Completes a `host:port` that the first server of this address announced. An empty host is
    /// replaced with that server's host.
    pub fn resolve(&self, announced: &str) -> String {
        match split_host(announced).0 {
            "" => format!("{}{announced}", split_host(self.hosts().next().unwrap_or_default()).0),
            _ => announced.to_owned(),
        }
    }

    /// The addresses of its Sentinels, with their own credentials.
    pub fn sentinels(&self) -> impl Iterator<Item = Self> {
        let [user, password] = SENTINEL_LOGIN.map(|name| self.option(name).unwrap_or_default());
        self.hosts().map(move |host| self.node(host).with_login(&user, &password))
    }

    /// What follows the hosts: a database, a chroot, or the name of a master.
    pub fn path(&self) -> &str {
        let after_login = self.parts().base.rsplit('@').next().unwrap_or_default();
        let servers = after_login.rsplit("://").next().unwrap_or_default();
        servers.split_once('/').map_or("", |(_, path)| path)
    }

    /// The port for hosts that do not specify one. For an unknown scheme it is 0, on which no
    /// server listens.
    pub fn default_port(&self) -> u16 {
        self.protocol.map_or(0, |it| it.default_port)
    }

    /// The path of its Unix socket, if it has one.
    pub fn socket(&self) -> Option<String> {
        match self.protocol?.socket? {
            Socket::Scheme(scheme) => self.has_scheme(scheme).then(|| decode(self.servers())),
            Socket::Directory(file) => {
                let (host, port) = split_host(self.hosts().next()?);
                let directory = Some(decode(host)).filter(|it| it.starts_with('/'))?;
                Some(format!("{directory}/{file}{}", port.unwrap_or_else(|| self.default_port())))
            }
        }
    }

    /// Whether the client library must open the sockets for this address itself, in which case
    /// lockbench cannot rate-limit their requests.
    pub fn is_dialled_by_client(&self) -> bool {
        let prefixes = self.protocol.map_or(&[][..], |it| it.dialling_options);
        let has_one_host = self.hosts().count() == 1 && !self.hosts().any(str::is_empty);
        (!prefixes.is_empty() && !has_one_host)
            || self.options().any(|(name, _)| prefixes.iter().any(|it| name.starts_with(it)))
    }

    /// Whether all its servers are on loopback or a Unix socket.
    pub fn is_local(&self) -> bool {
        (self.socket().is_some() && self.hosts().count() == 1)
            || self.hosts().all(|host| is_loopback(split_host(host).0))
    }

    /// Every password in it, for masking.
    pub fn secrets(&self) -> Vec<String> {
        let in_options =
            self.options().filter(|(name, _)| name.contains("pass")).map(|(_, value)| value);
        let (_, password) = self.login();
        in_options.chain(password).filter(|secret| !secret.is_empty()).collect()
    }

    /// Whether the URL ends in `#insecure`, which turns off the verification of certificates.
    pub(crate) fn is_insecure(&self) -> bool {
        self.parts().fragment == "#insecure"
    }

    /// Whether its servers speak TLS.
    pub fn is_encrypted(&self) -> bool {
        self.protocol.is_some_and(|it| match it.tls {
            Tls::Scheme(scheme) => self.has_scheme(scheme),
            Tls::SslMode => self
                .option("sslmode")
                .is_some_and(|mode| ["require", "verify-ca", "verify-full"].contains(&&*mode)),
        })
    }

    /// The same address with TLS and a verified certificate, unless it already has TLS.
    pub fn with_tls(&self) -> Result<Self, UnknownScheme> {
        Ok(match self.protocol()?.tls {
            _ if self.is_encrypted() => self.clone(),
            Tls::Scheme(scheme) => Self::new(format!("{scheme}://{}", self.rest())),
            Tls::SslMode => self.with_option("sslmode", Some("verify-full")),
        })
    }

    /// The same address without TLS.
    #[must_use]
    pub fn without_tls(&self) -> Self {
        match self.protocol {
            Some(protocol) if self.is_encrypted() => {
                Self::new(format!("{}://{}", protocol.scheme(), self.rest()))
                    .with_option("sslmode", None)
            }
            _ => self.clone(),
        }
    }

    /// Hosts and path, without credentials and options: `host:port,host:port/path`.
    pub fn servers(&self) -> &str {
        let rest = self.rest();
        // Strip the credentials first: a password may contain any character.
        let servers = rest.rsplit_once('@').map_or(rest, |(_, servers)| servers);
        servers.split('?').next().unwrap_or_default()
    }

    /// Each server as it is written: `host:port`, or `host`.
    pub fn hosts(&self) -> impl Iterator<Item = &str> {
        self.servers().split(['/', '#']).next().unwrap_or_default().split(',')
    }

    /// What was ignored or changed when the address was read from a scenario.
    pub fn notes(&self) -> &[String] {
        &self.notes
    }

    /// This address with the given `notes`.
    #[must_use]
    pub fn with_notes(self, notes: Vec<String>) -> Self {
        Self { notes, ..self }
    }
}

impl std::fmt::Display for ServerAddress {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self.scheme() {
            "" => f.write_str("(not a URL)"),
            scheme if self.has_fragment() => {
                write!(f, "{scheme}://{}", self.servers().split('#').next().unwrap_or_default())
            }
            scheme => write!(f, "{scheme}://{}", self.servers()),
        }
    }
}

impl std::fmt::Debug for ServerAddress {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{self}")
    }
}

/// The names of the URL options that hold the user and the password for Sentinels.
pub const SENTINEL_LOGIN: [&str; 2] = ["sentinel-user", "sentinel-password"];

/// The host of `host:port`, without brackets, and its port if it has one.
pub fn split_host(server: &str) -> (&str, Option<u16>) {
    let split =
        server.rsplit_once(':').and_then(|(host, port)| Some((host, Some(port.parse().ok()?))));
    let (host, port) = split.unwrap_or((server, None));
    (host.trim_matches(['[', ']']), port)
}

/// Percent-encodes `text`.
pub fn encode(text: &str) -> String {
    utf8_percent_encode(text, NON_ALPHANUMERIC).to_string()
}

/// Percent-decodes `text`, unless the result would not be UTF-8.
pub fn decode(text: &str) -> String {
    percent_decode_str(text).decode_utf8().map_or_else(|_| text.to_owned(), Into::into)
}

/// Replaces `secret` in `text` with `cover`. A secret of up to three bytes is replaced only as a
/// whole word, because masking it inside a familiar word would let the reader guess it.
pub fn mask(text: &str, secret: &str, cover: &str) -> String {
    super::mask::Mask::literal(secret).replace(text, cover)
}

/// Whether `host` is a loopback name or address.
pub fn is_loopback(host: &str) -> bool {
    let host = host.trim_matches(['[', ']']);
    host == "localhost"
        || host.parse::<std::net::IpAddr>().is_ok_and(|address| address.is_loopback())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unknown_scheme_inherits_nothing_from_another_protocol() {
        for url in ["other://me:a%40b@host", "redis-other://me:a%40b@host", "me:a%40b@host"] {
            let address = ServerAddress::new(url);
            assert_eq!(address.protocol(), Err(UnknownScheme), "{url}");
            assert_eq!(address.with_tls(), Err(UnknownScheme), "{url}");
            assert_eq!(address.default_port(), 0, "{url}");
            assert_eq!(address.login().1.as_deref(), Some("a%40b"), "{url}");
        }
    }

    #[test]
    fn released_prefixes_name_their_protocols() {
        let protocols = [REPLICATED, SENTINEL, CLUSTER].map(|it| ServerAddress::new(it).protocol);
        assert_eq!(protocols, [&REDIS_REPLICATED, &REDIS_SENTINEL, &REDIS_CLUSTER].map(Some));
    }

    #[test]
    fn client_library_dials_only_what_needs_its_sockets() {
        for (url, expected) in [
            ("postgres://a/db?sslmode=require", false),
            ("postgres://a,b/db", true),
            ("postgres:///db", true),
            ("postgres://a/db?keepalives_idle=1", true),
            ("etcd://a,b?host=c", false),
        ] {
            assert_eq!(ServerAddress::new(url).is_dialled_by_client(), expected, "{url}");
        }
    }

    #[test]
    fn only_loopback_and_sockets_are_local() {
        for (url, local) in [
            ("redis://localhost", true),
            ("redis://a:b@[::1]:1/0", true),
            ("unix:///run/redis", true),
            ("redis://localhost.example.com", false),
            ("redis://127.example.com", false),
            ("etcd://127.0.0.1,10.0.0.1", false),
        ] {
            assert_eq!(ServerAddress::new(url).is_local(), local, "{url}");
        }
    }
}
