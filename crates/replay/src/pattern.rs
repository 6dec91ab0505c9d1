//! The pattern that selects rows and finds their keys.

use std::cmp::Reverse;

use itertools::Itertools as _;
use regex_automata::Input;
use regex_automata::meta::{Cache, Regex};
use regex_automata::util::captures::Captures;
use regex_automata::util::syntax;

use crate::error::{LogError, Result, quoted};
use crate::request;
use crate::request::Parts;

/// Matches the method and the host before a path.
const BEFORE_PATH: &str = r"^(?:\S+ )?(?:https?://[^/]*)?";
/// The number of kinds of requests that an error lists.
const EXAMPLES: usize = 3;

/// What a row says about its key.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Key<'a> {
    Named(&'a [u8]),
    /// The log is replayed without keys.
    Unused,
    Missing,
    /// The pattern does not match the row.
    Unselected,
}

pub(crate) struct Pattern {
    pub(super) is_route: bool,
    regex: Regex,
    cache: Cache,
    groups: Captures,
    /// The last text. A request is `METHOD path?query`.
    request: Vec<u8>,
}

impl Pattern {
    /// Whether the value of `key` can only be meant as a pattern.
    pub(super) fn is_meant(key: &str) -> bool {
        key.contains(['/', '{', '\\', '['])
    }

    /// Compiles a route such as `POST /orders/{sku}`, or a regular expression.
    pub(super) fn new(key: &str) -> Result<Self> {
        let expression = match key.strip_prefix("^/") {
            _ if is_route(key) => expression_of_route(key)?,
            Some(path) => format!("{BEFORE_PATH}/{path}"),
            None => key.to_owned(),
        };
        Ok(Self { is_route: is_route(key), ..Self::expression(&expression)? })
    }

    /// Compiles a regular expression.
    pub(super) fn expression(expression: &str) -> Result<Self> {
        // A prefilter gains nothing on a short request, and its crate is not optimised.
        let regex = Regex::builder()
            .configure(Regex::config().auto_prefilter(false).utf8_empty(false))
            .syntax(syntax::Config::new().unicode(false).utf8(false))
            .build(expression)
            .map_err(|error| {
                let text = error.syntax_error().map_or(error.to_string(), ToString::to_string);
                let error = text.rsplit("error: ").next().unwrap_or_default();
                let problem = format!("the key is not a valid regular expression: {error}");
                LogError::new(
                    "key",
                    problem,
                    "correct it, or write a route such as '/orders/{sku}'",
                )
            })?;

        let cache = regex.create_cache();
        let groups = regex.create_captures();
        Ok(Self { is_route: false, regex, cache, groups, request: Vec::new() })
    }

    pub(super) fn is_found_in(&mut self, text: &[u8]) -> bool {
        self.regex.search_half_with(&mut self.cache, &Input::new(text)).is_some()
    }

    pub(super) fn has_key(&self) -> bool {
        self.regex.captures_len() > 1
    }

    pub(super) fn key(&mut self, parts: Parts<'_>) -> Key<'_> {
        let parts = if self.is_route { parts.narrowed() } else { parts };
        parts.join(&mut self.request);
        self.regex.search_captures_with(
            &mut self.cache,
            &Input::new(&self.request),
            &mut self.groups,
        );

        // With alternatives, the first group that took part is the key.
        let group = (1..self.groups.group_len()).find_map(|index| self.groups.get_group(index));
        match group {
            _ if !self.groups.is_match() => Key::Unselected,
            _ if !self.has_key() => Key::Unused,
            Some(span) if !span.is_empty() => Key::Named(&self.request[span.range()]),
            _ => Key::Missing,
        }
    }
}

/// Whether `key` is a route: a path that has a `{name}`, or nothing of a regular expression.
fn is_route(key: &str) -> bool {
    let has_name = key.split('{').skip(1).any(|rest| rest.starts_with(char::is_alphabetic));
    let is_expression = key.contains(['(', '[', '\\', '^', '$', '|']) || key.contains(".*");
    let starts_path = key.split(' ').take(2).any(|word| word.starts_with('/'));
    starts_path && !is_expression && (has_name || !key.contains(['{', '+']))
}

fn expression_of_route(route: &str) -> Result<String> {
    if route.matches('{').count() > 1 {
        let problem = "the route has more than one name in braces".to_owned();
        return Err(LogError::new(
            "key",
            problem,
            "keep that of the key, and write * for the others",
        ));
    }

    let (method, target) = route.split_at(route.find('/').unwrap_or(0));
    let (path, query) = target.split_once('?').unwrap_or((target, ""));
    let mut parts = vec![match method.trim() {
        "" => BEFORE_PATH.to_owned(),
        method => format!("^{} (?:https?://[^/]*)?", piece(&method.to_uppercase(), "[^ ]")),
    }];
    parts.push(piece(path.trim_end_matches('/'), "[^/?]") + "/?");

    // Other parameters may come before, between and after those of the route.
    if query.is_empty() {
        parts.push(r"(?:\?|$)".to_owned());
    } else {
        let mut parameters = query.split('&').map(|parameter| piece(parameter, "[^&]"));
        parts.push(format!(r"\?(?:.*&)?{}(?:&|$)", parameters.join("&(?:.*&)?")));
    }
    Ok(parts.concat())
}

/// The expression for `text`, in which `{name}` and `*` stand for characters of this `class`.
fn piece(text: &str, class: &str) -> String {
    let mut parts = Vec::new();
    let mut signs = text.chars();
    while let Some(sign) = signs.next() {
        parts.push(match sign {
            '{' => {
                signs.find(|sign| *sign == '}');
                format!("({class}+)")
            }
            '*' => format!("{class}*"),
            '.' | '+' | '?' | ')' | '}' => format!("\\{sign}"),
            _ => sign.to_string(),
        });
    }
    parts.concat()
}

/// The most frequent kinds of these `requests`, as routes without queries and identifiers; `None`
/// if they are other text.
pub(super) fn examples<'a>(requests: impl Iterator<Item = Parts<'a>>) -> Option<String> {
    let is_request = |parts: &Parts<'_>| {
        let text = parts.text;
        text.starts_with(b"/") || text.starts_with(b"http") || request::within(text).is_some()
    };
    let route = |parts: Parts<'_>| {
        let mut request = Vec::new();
        parts.narrowed().join(&mut request);
        let request = String::from_utf8_lossy(&request);
        let is_word = |part: &str| part.chars().all(|it| it.is_alphabetic() || " -_.".contains(it));
        let is_version = |part: &str| part.len() == 2 && part.starts_with('v');
        let parts = request.split('?').next().unwrap_or_default().split('/');
        parts.map(|part| if is_word(part) || is_version(part) { part } else { "*" }).join("/")
    };

    let counts = requests.filter(is_request).map(route).counts().into_iter();
    let routes = counts.map(|(route, count)| (Reverse(count), route)).sorted();
    Some(routes.take(EXAMPLES).map(|(_, route)| quoted(route)).join(", "))
        .filter(|it| !it.is_empty())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn routes_and_expressions_select_requests_and_find_keys() {
        for (pattern, request, expected) in [
            ("/orders/{sku}", "POST /orders/A-1?user=7 HTTP/1.1", Key::Named(b"A-1")),
            ("/orders/{sku}", "GET /orders/A-1/ HTTP/2.0", Key::Named(b"A-1")),
            ("/orders/{sku}", "GET /orders/A-1/photo HTTP/1.1", Key::Unselected),
            ("/orders/{sku}", "GET /old/orders/A-1 HTTP/1.1", Key::Unselected),
            ("POST /orders/{sku}", "GET /orders/A-1 HTTP/1.1", Key::Unselected),
            ("post /shops/*/items/{sku}.json", "POST /shops/3/items/9.json", Key::Named(b"9")),
            ("/buy?sku={sku}", "GET /buy?user=1&sku=42&from=app HTTP/1.1", Key::Named(b"42")),
            ("/buy?sku={sku}", "GET /buy?oldsku=42 HTTP/1.1", Key::Unselected),
            ("POST /orders", "POST /orders?sku=1 HTTP/1.1", Key::Unused),
            ("POST /orders", "POST /orders/1/cancel HTTP/1.1", Key::Unselected),
            ("/a/{sku}", r#"::1 [5/Jan/24] "GET /a/7 HTTP/1.1" 200 "/a/8""#, Key::Named(b"7")),
            ("/", "GET /?a HTTP/1.1", Key::Unused),
            (r"sku=(\d+)", "GET /buy?sku=42 HTTP/1.1", Key::Named(b"42")),
            (r"^/items/(\w{2})$", "GET /items/ab HTTP/1.1", Key::Named(b"ab")),
            (r"/a/(\d+)|/b/(\d+)", "GET /b/5 HTTP/1.1", Key::Named(b"5")),
            (r"sku=(\d*)", "GET /buy?sku= HTTP/1.1", Key::Missing),
            ("^POST ", "POST /anything HTTP/1.1", Key::Unused),
        ] {
            let mut compiled = Pattern::new(pattern).unwrap();
            let parts = Parts { method: None, text: request.as_bytes(), query: None };
            assert_eq!(compiled.key(parts), expected, "{pattern}: {request}");
        }
    }

    #[test]
    fn a_bad_pattern_says_what_is_wrong() {
        let problem = |key| Pattern::new(key).err().unwrap().problem;
        assert_eq!(problem("/a/(x"), "the key is not a valid regular expression: unclosed group");
        assert_eq!(problem("/{a}/{b}"), "the route has more than one name in braces");
    }
}
