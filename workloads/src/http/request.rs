//! The request of a user, from its template.

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::Value;
use strategies::internal::application::{
    CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, HeaderName, HeaderValue, Method, Request, Syntax,
    fill, variables,
};
use strategies::net::address::encode;
use strategies::strategy::OptionError;

use super::rules::as_text;
use super::settings::Common;
use crate::range::invalid;

const EXAMPLE: &str = "write the method and the path, as in POST /buy?item={{item}}&user={{user}}";

#[derive(Debug, Clone)]
pub(super) struct Template {
    method: Method,
    target: String,
    headers: Vec<(HeaderName, String)>,
    body: (String, Syntax),
}

impl Template {
    pub(super) fn new(options: &Common) -> Result<Self, OptionError> {
        let parts = options.request.trim().split_once(' ');
        let parts = parts.and_then(|(method, target)| {
            let target = Some(target.trim()).filter(|it| it.starts_with('/'))?;
            Some((method.to_uppercase().parse::<Method>().ok()?, encoded(target)))
        });
        let Some((method, target)) = parts else { return invalid("request", EXAMPLE) };
        let (body, content_type) = body(options)?;
        let mut headers = Vec::from_iter(content_type.map(|it| (CONTENT_TYPE, it.to_owned())));
        // Some servers reject a POST without a length, which hyper omits for an empty body.
        headers
            .extend((body.0.is_empty() && !method.is_safe()).then(|| (CONTENT_LENGTH, "0".into())));
        for (name, value) in &options.headers {
            let Ok(parsed) = name.parse() else {
                return invalid("headers", format!("{name:?} is not the name of a header"));
            };
            headers.push((parsed, value.clone()));
        }
        Ok(Self { method, target, headers, body })
    }

    /// Replaces each header value that is a key of `expanded`.
    pub(super) fn expand(&mut self, expanded: &BTreeMap<String, String>) {
        for (_, value) in &mut self.headers {
            *value = expanded.get(value).unwrap_or(value).clone();
        }
    }

    pub(super) fn variables(&self) -> impl Iterator<Item = &str> {
        let headers = self.headers.iter().map(|it| &it.1);
        [&self.target, &self.body.0].into_iter().chain(headers).flat_map(|it| variables(it))
    }

    /// The request with the `value` of each variable. Fails with the name of an invalid header.
    pub(super) fn fill<'v>(
        &self,
        value: impl Fn(&str) -> Cow<'v, str>,
    ) -> Result<Request, &HeaderName> {
        let mut headers = HeaderMap::with_capacity(self.headers.len() + 1);
        for (name, text) in &self.headers {
            let filled = HeaderValue::try_from(fill(text, Syntax::Plain, &value));
            headers.insert(name, filled.map_err(|_| name)?);
        }
        Ok(Request {
            method: self.method.clone(),
            target: fill(&self.target, Syntax::Url, &value),
            headers,
            body: fill(&self.body.0, self.body.1, &value),
        })
    }
}

/// `text` with `escape` applied to everything but its variables.
fn around_variables(text: &str, escape: impl Fn(&str) -> String) -> String {
    let marked = fill(text, Syntax::Plain, |name| format!("\0{{{{{name}}}}}\0").into());
    let parts = marked.split('\0').enumerate();
    parts.map(|(index, part)| if index % 2 == 0 { escape(part) } else { part.to_owned() }).collect()
}

/// `text` without spaces inside the braces of its variables.
pub(super) fn tightened(text: &str) -> String {
    around_variables(text, str::to_owned)
}

/// Percent-encodes the characters that a path or a query cannot have.
fn encoded(target: &str) -> String {
    around_variables(target, |text| {
        let is_valid = |sign: char| sign.is_ascii_graphic() && !"\"#<>\\^`{|}".contains(sign);
        let escape =
            |sign: char| if is_valid(sign) { sign.into() } else { encode(&sign.to_string()) };
        text.chars().map(escape).collect()
    })
}

/// The template of the body with its syntax, and its content type.
fn body(options: &Common) -> Result<((String, Syntax), Option<&'static str>), OptionError> {
    Ok(match (&options.json, &options.form) {
        (None, None) => ((String::new(), Syntax::Plain), None),
        (Some(_), Some(_)) => return invalid("form", "set either `json` or `form`"),
        (None, Some(fields)) => {
            let field = |(name, value): (&String, &Value)| {
                format!("{}={}", encode(name), around_variables(&as_text(value), encode))
            };
            let form = fields.iter().map(field).collect::<Vec<_>>().join("&");
            ((form, Syntax::Url), Some("application/x-www-form-urlencoded"))
        }
        (Some(json), None) => {
            let text = json.as_str().map_or_else(|| with_numbers(json), str::to_owned);
            let sample = fill(&text, Syntax::Json, |_| "1".into());
            if let Err(error) = serde_json::from_str::<Value>(&sample) {
                return invalid("json", format!("this is not JSON: {error}"));
            }
            ((text, Syntax::Json), Some("application/json"))
        }
    })
}

/// `json` as text, in which an item or a user that is a whole string becomes a number if it is one.
fn with_numbers(json: &Value) -> String {
    let text = tightened(&json.to_string());
    text.replace("\"{{item}}\"", "{{item}}").replace("\"{{user}}\"", "{{user}}")
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn request(block: &Value, user: &str) -> Result<Request, String> {
        let template = Template::new(&strategies::options::read(block).unwrap()).unwrap();
        let value = |name: &str| if name == "item" { "7".into() } else { user.to_owned().into() };
        template.fill(value).map_err(ToString::to_string)
    }

    #[test]
    fn every_part_of_a_request_escapes_its_values() {
        let block = json!({
            "request": "post /秒杀/{{ item }}?a=b c&u={{user}}",
            "headers": { "X-User": "u {{user}}" },
            "json": { "id": "{{item}}", "by": "{{user}}", "code": "{{code}}" },
        });
        let odd = request(&block, "a&\"b").unwrap();
        assert_eq!(odd.target, "/%E7%A7%92%E6%9D%80/7?a=b%20c&u=a%26%22b");
        assert_eq!(odd.headers["x-user"], "u a&\"b");
        assert_eq!(odd.body, r#"{"id":7,"by":"a&\"b","code":"a&\"b"}"#);
        assert_eq!(request(&block, "3").unwrap().body, r#"{"id":7,"by":3,"code":"3"}"#);
        assert_eq!(request(&block, "a\r\nX: 1").unwrap_err(), "x-user");
    }

    #[test]
    fn a_form_and_json_text_are_bodies_too() {
        let form = json!({ "request": "POST /", "form": { "a b": "{{user}}&", "n": 1 } });
        assert_eq!(request(&form, "=").unwrap().body, "a%20b=%3D%26&n=1");
        let text = json!({ "request": "POST /", "json": r#"{"id": "{{item}}"}"# });
        assert_eq!(request(&text, "").unwrap().body, r#"{"id": "7"}"#);
    }
}
