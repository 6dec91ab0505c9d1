//! The cookie jar of one user, and the secrets in cookies.
//!
//! `Path`, `Expires` and `Max-Age` follow RFC 6265. `Domain` and `Secure` are ignored, because an
//! instance under test has neither the name nor the certificate of the real site.

use std::cmp::Reverse;

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use cookie::Cookie;
use cookie::time::OffsetDateTime;
use serde::{Deserialize, Serialize};
use strategies::net::address::decode;

/// The shortest value that counts as a secret. A shorter one is taken for a setting, such as a
/// language.
pub(super) const SECRET_LENGTH_MIN: usize = 8;

/// The shortest part of a cookie's value that counts as a secret by itself.
const PART_LENGTH_MIN: usize = 16;

#[derive(Clone, Serialize, Deserialize)]
struct StoredCookie {
    name: String,
    value: String,
    path: String,
    /// The expiry in seconds since 1970; `None` for a cookie that lasts as long as the session.
    expires: Option<i64>,
}

/// The cookies that replies have set, in the order in which they are sent: longer paths first.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(super) struct Jar(Vec<StoredCookie>);

/// The wall time in seconds since 1970. Servers state an expiry in wall time.
pub(super) fn now() -> i64 {
    OffsetDateTime::now_utc().unix_timestamp()
}

/// The path of a cookie that states none: the directory of the request that received it.
fn default_path(request_path: &str) -> &str {
    match request_path.rsplit_once('/') {
        Some((directory, _)) if !directory.is_empty() => directory,
        _ => "/",
    }
}

impl StoredCookie {
    fn new(cookie: &Cookie<'_>, request_path: &str, now: i64) -> Self {
        let path = match cookie.path() {
            Some(path) if path.starts_with('/') => path,
            _ => default_path(request_path),
        };
        // `Max-Age` takes precedence over `Expires`.
        let expires = match cookie.max_age() {
            Some(age) => Some(now.saturating_add(age.whole_seconds())),
            None => cookie.expires_datetime().map(OffsetDateTime::unix_timestamp),
        };

        Self {
            name: cookie.name().to_owned(),
            value: cookie.value().to_owned(),
            path: path.to_owned(),
            expires,
        }
    }

    fn has_expired(&self, now: i64) -> bool {
        self.expires.is_some_and(|expires| expires <= now)
    }

    /// Whether the cookie is sent with a request for `request_path`. Its path must be a prefix that
    /// ends at a slash: `/api/buy` applies to `/api/buy/7`, but not to `/api/buyers`.
    fn applies_to(&self, request_path: &str) -> bool {
        let Some(rest) = request_path.strip_prefix(&self.path) else { return false };
        rest.is_empty() || rest.starts_with('/') || self.path.ends_with('/')
    }
}

impl Jar {
    pub(super) const fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Applies a `Set-Cookie` header from the reply to a request for `request_path`. A malformed
    /// header is ignored.
    pub(super) fn store(&mut self, header: &str, request_path: &str, now: i64) {
        let Ok(cookie) = Cookie::parse(header) else { return };
        let new = StoredCookie::new(&cookie, request_path, now);

        match self.0.iter_mut().find(|old| old.name == new.name && old.path == new.path) {
            Some(old) => *old = new,
            None => self.0.push(new),
        }

        // A server deletes a cookie by setting it with an expiry in the past.
        self.0.retain(|stored| !stored.has_expired(now));
        self.0.sort_by_key(|stored| Reverse(stored.path.len()));
    }

    /// The `Cookie` header for a request for `path`; empty if no cookie applies.
    pub(super) fn header(&self, path: &str, now: i64) -> String {
        let pairs: Vec<_> = self
            .0
            .iter()
            .filter(|stored| stored.applies_to(path) && !stored.has_expired(now))
            .map(|stored| format!("{}={}", stored.name, stored.value))
            .collect();
        pairs.join("; ")
    }

    /// The value of the cookie `name`, whatever its path.
    pub(super) fn value(&self, name: &str) -> Option<&str> {
        self.0.iter().find(|stored| stored.name == name).map(|stored| &*stored.value)
    }

    /// The secrets in the values of all cookies.
    pub(super) fn secrets(&self) -> impl Iterator<Item = String> {
        self.0.iter().flat_map(|stored| secrets_in_value(&stored.value))
    }
}

/// The secrets in `text`, which is either a whole `Cookie` header or the value of one cookie.
pub fn secrets_in_cookies(text: &str) -> Vec<String> {
    let cookies = Cookie::split_parse(text).flatten();
    let in_cookies = cookies.flat_map(|cookie| secrets_in_value(cookie.value_trimmed()));
    in_cookies.chain(secrets_in_value(text)).collect()
}

/// The forms in which a cookie's `value` could appear in a log or a store.
///
/// A server knows a session by its bare id, which the cookie may wrap: Express sends
/// `s:ID.SIGNATURE`, and Spring Session encodes the id in Base64.
fn secrets_in_value(value: &str) -> Vec<String> {
    if value.len() < SECRET_LENGTH_MIN {
        return Vec::new();
    }

    let percent_decoded = decode(value.trim_matches('"'));
    let base64_decoded = BASE64_STANDARD
        .decode(&percent_decoded)
        .ok()
        .and_then(|bytes| String::from_utf8(bytes).ok());

    let parts = percent_decoded.split([':', '.', '|']).chain(base64_decoded.as_deref());
    let mut secrets: Vec<_> =
        parts.filter(|part| part.len() >= PART_LENGTH_MIN).map(str::to_owned).collect();
    secrets.extend([percent_decoded, value.to_owned()]);
    secrets.dedup();
    secrets
}

#[cfg(test)]
mod tests {
    use super::*;

    /// 2001-09-09.
    const NOW: i64 = 1_000_000_000;

    /// The cookies for `path`, ten seconds after the reply to `/api/login` had these `headers`.
    fn sent(headers: &[&str], path: &str) -> String {
        let mut jar = Jar::default();
        for header in headers {
            jar.store(header, "/api/login", NOW);
        }
        jar.header(path, NOW + 10)
    }

    #[test]
    fn a_cookie_is_sent_until_it_expires() {
        for (attributes, is_sent) in [
            ("Expires=Thu, 01 Jan 1970 00:00:00 GMT", false),
            ("expires=Thu, 01-Jan-1970 00:00:01 GMT", false),
            ("Expires=Tue, 01 Jan 2002 00:00:00 GMT", true),
            ("Expires=never", true),
            ("Max-Age=-1", false),
            ("Max-Age=0", false),
            ("Max-Age=5", false),
            ("Max-Age=60; Expires=Thu, 01 Jan 1970 00:00:00 GMT", true),
            ("Domain=shop.example; Secure; HttpOnly", true),
        ] {
            let expected = if is_sent { "a=2" } else { "" };
            assert_eq!(
                sent(&["a=1", &format!("a=2; {attributes}")], "/api/buy"),
                expected,
                "{attributes}"
            );
        }
    }

    #[test]
    fn a_cookie_belongs_to_its_path() {
        let headers = ["a=1; Path=/", "b=2", "c=3; Path=/api/buy", "a=; Path=/other; Max-Age=0"];
        assert_eq!(sent(&headers, "/api/buy/7"), "c=3; b=2; a=1");
        assert_eq!(sent(&headers, "/api/buyers"), "b=2; a=1");
        assert_eq!(sent(&headers, "/other"), "a=1");
    }

    #[test]
    fn each_cookie_and_its_session_id_are_secrets() {
        let secrets = secrets_in_cookies(
            "theme=dark; sid=\"ExampleValue91\"; connect.sid=s%3Aexpress-session-id.x; \
             SESSION=c3ByaW5nLXNlc3Npb24taWQ=",
        );
        for secret in ["ExampleValue91", "express-session-id", "spring-session-id"] {
            assert!(secrets.iter().any(|known| known == secret), "{secret}: {secrets:?}");
        }
        assert!(secrets.iter().all(|known| known != "dark"), "{secrets:?}");
    }
}
