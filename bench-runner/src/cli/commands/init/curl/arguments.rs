//! Reads the arguments of curl, and derives the request that it would send.

use itertools::Itertools as _;
use strategies::net::address::encode;
use system::failure::Misuse;
use text::message::text;
use text::words::is_among;

use super::shell;
use crate::scenario::syntax::regexes::pattern;

pub(super) const FORM: &str = "application/x-www-form-urlencoded";
pub(super) const JSON: &str = "application/json";

/// The short options that take a value.
const SHORT_WITH_VALUE: &str = "AbcCdDeEFHKmoPQrtTuUwxXyYz";
/// The long options that take a value.
const WITH_VALUE: &str = "aws-sigv4 cacert capath cert cert-type ciphers config connect-timeout connect-to cookie \
    cookie-jar data data-ascii data-binary data-raw data-urlencode dump-header form form-string header interface \
    json key key-type limit-rate max-redirs max-time noproxy oauth2-bearer output pass proxy proxy-user range \
    referer request request-target resolve retry retry-delay retry-max-time trace trace-ascii unix-socket \
    upload-file url url-query user user-agent write-out";

/// The options that change only how curl connects, or what it prints.
const WITHOUT_EFFECT: &str = "# 4 6 D N O S U c f i k m o q s v w x cacert capath compressed connect-timeout \
    connect-to cookie-jar dump-header fail fail-with-body http1.1 include insecure max-time no-progress-meter \
    noproxy output proxy proxy-user resolve show-error silent trace trace-ascii verbose write-out";

/// A request as curl sends it.
pub(super) struct Sent {
    pub(super) method: String,
    /// The path from its first slash. It is still percent-encoded, as the query is.
    pub(super) path: String,
    pub(super) query: String,
    /// The headers, with each name once, and without those that curl always adds.
    pub(super) headers: Vec<(String, String)>,
    pub(super) body: Option<String>,
    /// Warnings about the parts of the command that could not be reproduced.
    pub(super) warnings: Vec<String>,
}

#[derive(Default)]
struct Arguments {
    method: Option<String>,
    urls: Vec<String>,
    headers: Vec<String>,
    /// The headers that options imply, unless `headers` has them.
    implied: Vec<(&'static str, String)>,
    body: Option<String>,
    query: Vec<String>,
    /// The options without a value that matter: `get`, `head`, `globoff` and `path-as-is`.
    flags: Vec<&'static str>,
    ignored: Vec<String>,
}

/// The error for a command that cannot be read. Like the other errors, it does not quote the
/// command, which may contain secrets.
fn malformed() -> Misuse {
    Misuse("--curl needs one curl command with an http URL; use \"Copy as cURL\" in the browser, and pass it on standard input with --curl -".into())
}

pub(super) fn unsupported_body() -> Misuse {
    Misuse("the body of this request is neither JSON nor a URL-encoded form; copy a request with one of these".into())
}

fn in_a_file() -> Misuse {
    Misuse("this curl command reads a part of its request from a file; put the contents in the command".into())
}

/// What `--data-urlencode` sends for `CONTENT`, `=CONTENT` or `NAME=CONTENT`.
fn url_encoded(value: &str) -> Result<String, Misuse> {
    match value.split_once('=') {
        Some(("", content)) => Ok(encode(content)),
        Some((name, content)) => Ok(format!("{name}={}", encode(content))),
        None if value.contains('@') => Err(in_a_file()),
        None => Ok(encode(value)),
    }
}

/// `path` without its segments `.` and `..`.
fn normalised(path: &str) -> String {
    let mut kept = Vec::new();
    for segment in path.split('/').skip(1) {
        match segment {
            "." => {}
            ".." => drop(kept.pop()),
            _ => kept.push(segment),
        }
    }
    format!("/{}", kept.join("/"))
}

impl Arguments {
    fn parse(command: &str) -> Result<Self, Misuse> {
        let words = shell::words(command).ok_or_else(malformed)?;
        let mut words = words.into_iter().skip(1).take_while(|word| !["|", ">"].contains(&&**word));
        let mut arguments = Self::default();

        while let Some(word) = words.next() {
            if let Some(name) = word.strip_prefix("--") {
                let value = if is_among(name, WITH_VALUE) {
                    words.next().ok_or_else(malformed)?
                } else {
                    String::new()
                };
                arguments.apply(name, value)?;
                continue;
            }
            let Some(mut letters) = word.strip_prefix('-').map(str::chars) else {
                if word.contains("://") {
                    arguments.urls.push(word);
                }
                continue;
            };

            // Short options may be joined, and the last may have its value attached, as in
            // `-sXPOST`.
            while let Some(letter) = letters.next() {
                let mut value = String::new();
                if SHORT_WITH_VALUE.contains(letter) {
                    value = letters.by_ref().collect();
                    if value.is_empty() {
                        value = words.next().ok_or_else(malformed)?;
                    }
                }
                arguments.apply(&letter.to_string(), value)?;
            }
        }
        Ok(arguments)
    }

    fn apply(&mut self, option: &str, value: String) -> Result<(), Misuse> {
        let may_read_file = is_among(option, "H header d data data-ascii data-binary json");
        match option {
            _ if may_read_file && value.starts_with('@') => return Err(in_a_file()),
            "K" | "config" => return Err(in_a_file()),
            "b" | "cookie" if !value.contains('=') => return Err(in_a_file()),
            "F" | "form" | "form-string" | "T" | "upload-file" => return Err(unsupported_body()),

            "url" => self.urls.push(value),
            "url-query" => match value.strip_prefix('+') {
                Some(encoded) => self.query.push(encoded.to_owned()),
                None => self.query.push(url_encoded(&value)?),
            },
            "X" | "request" => self.method = Some(value),
            "G" | "get" => self.flags.push("get"),
            "I" | "head" => self.flags.push("head"),
            "g" | "globoff" => self.flags.push("globoff"),
            "path-as-is" => self.flags.push("path-as-is"),

            "H" | "header" => self.headers.push(value),
            "b" | "cookie" => self.headers.push(format!("Cookie: {value}")),
            "A" | "user-agent" => self.implied.push(("User-Agent", value)),
            "e" | "referer" => self.implied.push(("Referer", value)),
            "u" | "user" => self.implied.push(("Authorization", format!("Basic {value}"))),
            "oauth2-bearer" => self.implied.push(("Authorization", format!("Bearer {value}"))),

            "d" | "data" | "data-ascii" | "data-binary" | "data-raw" => self.add_data(&value),
            "data-urlencode" => self.add_data(&url_encoded(&value)?),
            "json" => {
                self.body.get_or_insert_default().push_str(&value);
                self.implied
                    .extend([("Content-Type", JSON.to_owned()), ("Accept", JSON.to_owned())]);
            }

            _ if is_among(option, WITHOUT_EFFECT) => {}
            _ => {
                let name = option.split('=').next().unwrap_or_default();
                self.ignored.push(format!("{}{name}", if name.len() > 1 { "--" } else { "-" }));
            }
        }
        Ok(())
    }

    fn add_data(&mut self, data: &str) {
        match &mut self.body {
            Some(body) => body.extend(["&", data]),
            None => self.body = Some(data.to_owned()),
        }
    }

    /// The headers of the request. `NAME:` removes one, and `NAME;` sends it without a value.
    fn merged_headers(&self) -> Vec<(String, String)> {
        let mut merged: Vec<(String, String)> = Vec::new();
        let mut named = Vec::new();
        for header in &self.headers {
            let Some((name, value)) = header.split_once([':', ';']) else { continue };
            let value = value.trim();
            named.push(name.to_lowercase());
            if value.is_empty() && !header.ends_with(';') {
                continue;
            }

            let separator = if name.eq_ignore_ascii_case("cookie") { "; " } else { ", " };
            match merged.iter_mut().find(|(earlier, _)| earlier.eq_ignore_ascii_case(name)) {
                Some((_, earlier)) => earlier.extend([separator, value]),
                None => merged.push((name.to_owned(), value.to_owned())),
            }
        }

        let implied = self.implied.iter().unique_by(|(name, _)| *name);
        let implied = implied.filter(|(name, _)| !named.contains(&name.to_lowercase()));
        merged.extend(implied.map(|(name, value)| ((*name).to_owned(), value.clone())));
        merged
    }
}

impl Sent {
    /// The request that the curl `command` would send.
    pub(super) fn by(command: &str) -> Result<Self, Misuse> {
        let mut arguments = Arguments::parse(command)?;
        let mut warnings = Vec::new();
        if shell::has_expansion(command) {
            warnings.push(text!("init-shell-variable"));
        }
        if !arguments.ignored.is_empty() {
            warnings.push(text!("init-ignored-options", names = arguments.ignored.join(", ")));
        }

        let [url] = &arguments.urls[..] else { return Err(malformed()) };
        let parts =
            pattern(r"^(?i:https?)://([^/?#]+)([^#]*)").captures(url).ok_or_else(malformed)?;
        let mut target = parts[2].to_owned();
        if let Some((login, _)) = parts[1].rsplit_once('@') {
            arguments.implied.push(("Authorization", format!("Basic {login}")));
        }
        // Brackets and braces stand for several URLs, unless a backslash precedes them.
        if !arguments.flags.contains(&"globoff") {
            if pattern(r"(?:^|[^\\])(?:\{|\[[^\]])").is_match(&target) {
                warnings.push(text!("init-url-range"));
            }
            target = pattern(r"\\([\[\]{}])").replace_all(&target, "$1").into_owned();
        }

        let (path, query) = target.split_once('?').unwrap_or((&target, ""));
        // With `--get`, curl sends the data in the query.
        let in_query = if arguments.flags.contains(&"get") { arguments.body.take() } else { None };
        let query = [query.to_owned()].into_iter().chain(in_query).chain(arguments.query.clone());

        let method = match &arguments.method {
            Some(method) => method,
            None if arguments.flags.contains(&"head") => "HEAD",
            None if arguments.body.is_some() => "POST",
            None => "GET",
        };
        if arguments.body.is_some() {
            arguments.implied.push(("Content-Type", FORM.to_owned()));
        }

        let keeps_path = arguments.flags.contains(&"path-as-is") && !path.is_empty();
        Ok(Self {
            method: method.to_owned(),
            path: if keeps_path { path.to_owned() } else { normalised(path) },
            query: query.filter(|part| !part.is_empty()).join("&"),
            headers: arguments.merged_headers(),
            body: arguments.body,
            warnings,
        })
    }
}
