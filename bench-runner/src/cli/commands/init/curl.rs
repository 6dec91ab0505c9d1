//! Turns a request that a browser has copied as a curl command into the options of a workload.

use std::collections::BTreeSet;

use itertools::Itertools as _;
use regex::Captures;
use serde_json::{Map, Value};
use strategies::net::address::decode;

use super::project::pattern;
use crate::failure::Misuse;
use crate::scenario::syntax::secrets::is_secret_name;

/// The headers that a browser or an HTTP client sets by itself.
const AUTOMATIC: &str = "(?i)^(sec-.*|accept-encoding|accept-language|authority|cache-control|connection|content-length|content-type|dnt|host|if-.*|origin|pragma|priority|referer|te|upgrade-.*|user-agent)$";
const ITEM: &str =
    "(?i)^(item|goods?|product|sku|voucher|coupon|seckill|ticket|activity)[-_]?(id|no)?$";
const USER: &str = "(?i)^(x-)?((user|member|customer|buyer|person)[-_]?(id)?|uid)$";
const SECRET: &str = "(?i)auth|token|session|[cx]srf|sign(ature)?$|key$|ticket$|^sid$|jwt";
const UUID: &str = "(?i)idempoten|request[-_]?id|nonce";

#[derive(Default)]
pub(super) struct Copied {
    pub(super) options: Map<String, Value>,
    /// The environment variables that have taken the place of secrets.
    pub(super) secrets: BTreeSet<String>,
    pub(super) names_item: bool,
}

#[derive(Default)]
struct Arguments {
    method: Option<String>,
    url: String,
    headers: Vec<String>,
    data: Vec<String>,
    is_get: bool,
}

/// No error quotes the command, which has secrets.
fn malformed() -> Misuse {
    Misuse("--curl needs one curl command with an http URL; use \"Copy as cURL\" in the browser, and pass it on standard input with --curl -".into())
}

/// The words of `command`, which is for a POSIX shell or for cmd.exe.
fn words(command: &str) -> Option<Vec<String>> {
    let command = command.replace('\r', "");
    if command.contains(" ^\"") || command.contains(" ^\n") {
        return shlex::split(&pattern(r"\^\n|\^(.)").replace_all(&command, "$1"));
    }
    // Bash's $'..' has backslash escapes.
    let escape = pattern(r"\\(?:u([[:xdigit:]]{4})|x([[:xdigit:]]{2})|([0-7]{3})|(.))");
    let unescape = |groups: &Captures<'_>| {
        let code = [(1, 16), (2, 16), (3, 8)].into_iter().find_map(|(group, radix)| {
            u32::from_str_radix(groups.get(group)?.as_str(), radix).ok()
        });
        code.and_then(char::from_u32).map_or_else(
            || groups[0][1..].replace('n', "\n").replace('r', "\r").replace('t', "\t"),
            String::from,
        )
    };
    let plain =
        pattern(r"\s\$'((?:[^'\\]|\\.)*)'").replace_all(&command, |groups: &Captures<'_>| {
            format!(" '{}'", escape.replace_all(&groups[1], unescape).replace('\'', r"'\''"))
        });
    shlex::split(&plain)
}

impl Arguments {
    fn parse(command: &str) -> Result<Self, Misuse> {
        let (mut words, mut all) =
            (words(command).ok_or_else(malformed)?.into_iter(), Self::default());
        while let Some(word) = words.next() {
            let mut value = || words.next().ok_or_else(malformed);
            match &*word {
                "-X" | "--request" => all.method = Some(value()?),
                "-H" | "--header" => all.headers.push(value()?),
                "-b" | "--cookie" => all.headers.push(format!("Cookie: {}", value()?)),
                "-u" | "--user" => all.headers.push(format!("Authorization: Basic {}", value()?)),
                "-G" | "--get" => all.is_get = true,
                "-e" | "--referer" | "-x" | "--proxy" => drop(value()?),
                "-F" | "--form" => return Err(unsupported_body()),
                _ if word.starts_with("--data") || word == "-d" || word == "--json" => {
                    all.data.push(value()?);
                }
                _ if word.starts_with("-X") => all.method = Some(word[2..].to_owned()),
                _ if word.contains("://") => all.url = word,
                _ => {}
            }
        }
        Ok(all)
    }
}

fn unsupported_body() -> Misuse {
    Misuse("the body of this request is neither JSON nor a URL-encoded form; copy a request with one of these".into())
}

impl Copied {
    pub(super) fn parse(command: &str) -> Result<Self, Misuse> {
        let (Arguments { method, url, headers, mut data, is_get }, mut copied) =
            (Arguments::parse(command)?, Self::default());
        let [path, query] = pattern(r"^https?://[^/?#]+/?([^?#]*)\??([^#]*)")
            .captures(&url)
            .ok_or_else(malformed)?
            .extract()
            .1;
        let query = [query.to_owned()].into_iter().chain(data.extract_if(.., |_| is_get)).join("&");
        let query = query
            .split('&')
            .filter(|pair| !pair.is_empty())
            .map(|pair| match pair.split_once('=') {
                Some((name, value)) => format!("{name}={}", copied.text(name, value)),
                None => copied.text("query", pair),
            })
            .join("&");
        let automatic = pattern(AUTOMATIC);
        let headers = headers
            .iter()
            .filter_map(|header| header.split_once(':'))
            .filter(|(name, _)| !automatic.is_match(name));
        let headers: Map<_, _> = headers
            .map(|(name, value)| (name.to_owned(), copied.text(name, value.trim()).into()))
            .collect();
        let body = copied.body(&data.join("&"))?;
        let segments = path.split(';').take(1).flat_map(|path| path.rsplit('/')).map(|segment| {
            let is_item = !copied.names_item && segment.parse::<u64>().is_ok();
            copied.text(if is_item { "item" } else { "path" }, segment)
        });
        let path = segments.collect_vec().iter().rev().join("/");
        let method =
            method.unwrap_or_else(|| if data.is_empty() { "GET" } else { "POST" }.to_owned());
        copied.options.insert(
            "request".into(),
            format!("{method} /{path}?{query}").trim_end_matches('?').into(),
        );
        copied.options.extend(
            (!headers.is_empty())
                .then(|| ("headers".into(), headers.into()))
                .into_iter()
                .chain(body),
        );
        Ok(copied)
    }

    /// The option for this body, and its value.
    fn body(&mut self, text: &str) -> Result<Option<(String, Value)>, Misuse> {
        let plain = |text: &str| decode(&text.replace('+', " "));
        let (option, mut fields) = match serde_json::from_str(text) {
            _ if text.is_empty() => return Ok(None),
            Ok(json) => ("json", json),
            Err(_) => {
                let pairs = text.split('&').map(|pair| {
                    pair.split_once('=')
                        .filter(|(name, _)| !name.contains([' ', '<', '{']))
                        .map(|(name, value)| (plain(name), plain(value)))
                });
                ("form", pairs.collect::<Option<Value>>().ok_or_else(unsupported_body)?)
            }
        };
        self.replace_in("body", &mut fields);
        Ok(Some((option.to_owned(), fields)))
    }

    fn replace_in(&mut self, name: &str, json: &mut Value) {
        let variable = match json {
            Value::Object(fields) => {
                return fields.iter_mut().for_each(|(name, value)| self.replace_in(name, value));
            }
            Value::Array(items) => {
                return items.iter_mut().for_each(|item| self.replace_in(name, item));
            }
            Value::String(text) => self.variable(name, text),
            Value::Number(number) => self.variable(name, &number.to_string()),
            _ => None,
        };
        if let Some(variable) = variable {
            *json = variable.into();
        }
    }

    fn text(&mut self, name: &str, value: &str) -> String {
        self.variable(name, value).unwrap_or_else(|| value.to_owned())
    }

    /// The variable that takes the place of the `value` of the field or header `name`, if any.
    fn variable(&mut self, name: &str, value: &str) -> Option<String> {
        let is = |regex| pattern(regex).is_match(name);
        if is(ITEM) && value.parse::<u64>().is_ok() {
            self.names_item = true;
            return Some("{{item}}".to_owned());
        }
        if is(USER) || is(UUID) {
            return Some(if is(USER) { "{{user}}" } else { "{{uuid}}" }.to_owned());
        }
        let is_opaque = pattern("[[:word:]+=-]{20,}")
            .find_iter(value)
            .any(|word| word.as_str().matches(char::is_numeric).count() > 2);
        (is_secret_name(name) || is(SECRET) || is_opaque).then(|| {
            let stem = format!(
                "APP_{}",
                name.to_uppercase().replace(|sign: char| !sign.is_ascii_alphanumeric(), "_")
            );
            let variable = if self.secrets.contains(&stem) {
                format!("{stem}_{}", self.secrets.len())
            } else {
                stem
            };
            let scheme = ["Bearer ", "Basic "]
                .into_iter()
                .find(|scheme| value.starts_with(scheme))
                .unwrap_or_default();
            self.secrets.insert(variable.clone());
            format!("{scheme}${{{variable}}}")
        })
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_formats_of_browsers_give_the_same_request() {
        let expected = json!({ "request": "POST /v/{{item}}?token=${APP_TOKEN}&n=1", "headers": { "Cookie": "${APP_COOKIE}" }, "json": { "userId": "{{user}}", "note": "it's!", "pay": { "password": "${APP_PASSWORD}" } } });
        for lines in [
            [
                r"curl 'https://u:hush@a.invalid/v/7?token=hush&n=1' \",
                r"  -H 'sec-fetch-mode: cors' -b 'sid=hush' \",
                r#"  --data-raw $'{"userId":3,"note":"it\'s\u0021","pay":{"password":123456}}' --compressed"#,
            ],
            [
                r#"curl ^"http://a.invalid/v/7?token=hush^&n=1^" ^"#,
                r#"  -X POST -H ^"Cookie: sid=hush^" ^"#,
                r#"  --data-raw ^"^{^\^"userId^\^":3,^\^"note^\^":^\^"it's^!^\^",^\^"pay^\^":^{^\^"password^\^":1^}^}^""#,
            ],
        ] {
            assert_eq!(Value::from(Copied::parse(&lines.join("\r\n")).unwrap().options), expected);
        }
    }

    #[test]
    fn a_form_is_decoded_and_other_bodies_are_rejected() {
        let form =
            Copied::parse("curl http://a.invalid/2/buy -d 'goods_id=7&a=%E6%89%8B+1'").unwrap();
        assert_eq!(
            Value::from(form.options),
            json!({ "request": "POST /2/buy", "form": { "goods_id": "{{item}}", "a": "手 1" } })
        );
        for command in ["curl 'hush", "curl hush", "curl http://a.invalid -d '<a b=hush>'"] {
            assert!(!Copied::parse(command).err().unwrap().0.contains("hush"));
        }
    }
}
