//! Rewrites the connection string of another SQL client, such as a JDBC URL, one option at a time.

use itertools::Itertools;
use strategies::net::address::{ServerAddress, decode, encode};
use strategies::net::protocol::Protocol;
use text::message::text;

use crate::backends::url_rules::{
    RejectedOption, Rejection, Translation, is_jdbc, split_options, split_scheme,
};

/// The parts of a JDBC scheme that only wrap the driver, or choose among several hosts.
const WRAPPERS: &str =
    "p6spy log4jdbc otel aws aws-wrapper aurora loadbalance failover replication sequential";

/// The remedy for an option that may change what is measured.
pub(super) const UNSUPPORTED: &str = "remove this; lockbench cannot apply it";

/// The remedy for certificates in a form that lockbench does not read.
pub(super) const NEEDS_PEM: &str = "give the certificates as PEM files in tls: { ca: FILE, cert: FILE, key: FILE } beside `address`";

/// One option, as written.
pub(super) struct Setting {
    pub(super) pair: String,
    /// Its name in lower case, without `-` and `_`, because clients differ in how they use those.
    pub(super) key: String,
    /// Its decoded value.
    pub(super) value: String,
}

impl Setting {
    fn new(pair: &str) -> Self {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        let key = name.to_lowercase().replace(['-', '_'], "");
        Self { pair: pair.to_owned(), key, value: decode(value) }
    }

    /// Whether it is one of `names`, which are separated by spaces.
    pub(super) fn is(&self, names: &str) -> bool {
        names.split_whitespace().any(|name| name.eq_ignore_ascii_case(&self.key))
    }

    /// Its value as a boolean, in the spellings of JDBC and Go.
    pub(super) fn flag(&self) -> Option<bool> {
        match &*self.value.to_lowercase() {
            "true" | "yes" | "1" => Some(true),
            "false" | "no" | "0" => Some(false),
            _ => None,
        }
    }
}

/// An address whose options are being honoured, ignored or rejected.
pub(super) struct ConnectionString {
    product: &'static str,
    /// Its scheme with `://`, if it has one, and without `jdbc:`.
    pub(super) scheme: String,
    pub(super) is_jdbc: bool,
    user: String,
    password: Option<String>,
    /// Its hosts and its database.
    pub(super) servers: String,
    kept: Vec<String>,
    ignored: Vec<String>,
    rejected: Vec<RejectedOption>,
    notes: Vec<String>,
    loses_tls: bool,
}

impl ConnectionString {
    /// Reads `url`, and returns its options separately.
    pub(super) fn read(url: &str, protocol: &Protocol) -> Result<(Self, Vec<Setting>), Rejection> {
        let (base, options) = split_options(url);
        let (scheme, rest) = split_scheme(base);
        let scheme = if is_jdbc(url) { jdbc_scheme(scheme, protocol)? } else { scheme.to_owned() };

        let (login, servers) = rest.rsplit_once('@').unwrap_or(("", rest));
        let database = servers.split_once('/').unwrap_or_default().1;
        if database.contains('=') || (database.contains('#') && !options.is_empty()) {
            return Err(Rejection::new(
                "the options of the address do not start with a question mark",
                "write host:port/database?name=value&name=value",
            ));
        }

        let (user, password) = match login.split_once(':') {
            Some((user, password)) => (user, Some(password)),
            None => (login, None),
        };
        let address = Self {
            product: protocol.product,
            scheme,
            is_jdbc: is_jdbc(url),
            user: user.to_owned(),
            password: password.map(str::to_owned),
            servers: servers.to_owned(),
            kept: Vec::new(),
            ignored: Vec::new(),
            rejected: Vec::new(),
            notes: Vec::new(),
            loses_tls: false,
        };

        // XML escapes the separator, and a saved scenario may have `***` in the place of options.
        let options = options.replace("&amp;", "&");
        let settings = options
            .split('&')
            .filter(|pair| !pair.is_empty())
            .map(Setting::new)
            .filter(|setting| setting.is("password") || !setting.pair.contains("***"));
        Ok((address, settings.collect()))
    }

    /// Makes `setting` the user or the password, and returns whether it is one.
    pub(super) fn take_login(&mut self, setting: &Setting) -> bool {
        if setting.is("user username") {
            self.user = encode(&setting.value);
        } else if setting.is("password") {
            // Drivers differ in whether they decode the password. Keep it as written, so that
            // the login tries it both ways.
            self.password = setting.pair.split_once('=').map(|(_, value)| value.to_owned());
        }
        setting.is("user username password")
    }

    /// Adds an option of lockbench.
    pub(super) fn set(&mut self, name: &str, value: &str) {
        self.kept.push(format!("{name}={}", encode(value)));
    }

    pub(super) fn ignore(&mut self, setting: &Setting) {
        self.ignored.extend(setting.pair.split('=').next().map(str::to_owned));
    }

    pub(super) fn reject(&mut self, setting: &Setting, remedy: &str) {
        self.rejected.push(RejectedOption::new(&setting.pair, remedy));
    }

    pub(super) fn note(&mut self, note: String) {
        self.notes.push(note);
    }

    /// Warns that the certificate is verified in full, although less was asked for.
    pub(super) fn note_stricter_tls(&mut self) {
        self.note(text!("address-tls-stricter", name = self.product));
    }

    /// Notes that TLS is off, although the other client would use it if the server offers it.
    pub(super) fn lose_tls(&mut self) {
        self.loses_tls = true;
    }

    /// The URL, or one error with all rejected options.
    pub(super) fn finish(mut self) -> Result<Translation, Rejection> {
        Rejection::of_options(&self.rejected)?;
        if self.loses_tls
            && !ServerAddress::new(format!("{}{}", self.scheme, self.servers)).is_local()
        {
            return Err(Rejection::new(
                "another client would try TLS with this address, but lockbench would send the login and the data in plain text",
                "add sslmode=verify-full to the address, or sslmode=disable if the server has no TLS",
            ));
        }

        if !self.ignored.is_empty() {
            let options = self.ignored.iter().unique().join(", ");
            self.note(text!("address-options-ignored", name = self.product, options));
        }

        let login = match (&*self.user, &self.password) {
            ("", None) => String::new(),
            (user, None) => format!("{user}@"),
            (user, Some(password)) => format!("{user}:{password}@"),
        };
        let mark = if self.kept.is_empty() { "" } else { "?" };
        let url = format!("{}{login}{}{mark}{}", self.scheme, self.servers, self.kept.join("&"));
        Ok(Translation { url, notes: self.notes })
    }
}

/// The scheme of `protocol` in `written`, such as `jdbc:mysql:loadbalance://`.
fn jdbc_scheme(written: &str, protocol: &Protocol) -> Result<String, Rejection> {
    let written = written.to_lowercase();
    let parts = written.trim_end_matches("://").split(':').skip(1);
    let unwrapped = parts.filter(|part| !WRAPPERS.split(' ').any(|wrapper| wrapper == *part));
    let scheme = unwrapped.exactly_one().ok().filter(|scheme| protocol.canonical(scheme).is_some());

    scheme.map(|scheme| format!("{scheme}://")).ok_or_else(|| {
        let scheme = protocol.schemes.last().unwrap_or(&protocol.product);
        Rejection::new(
            format!("this JDBC URL does not name a server of `{}`", protocol.product),
            format!("write jdbc:{scheme}://host:{}/database", protocol.default_port),
        )
    })
}
