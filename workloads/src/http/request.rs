//! The request of a user, from its template.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::BTreeMap;

use results::text::message::text;
use serde_json::Value;
use strategies::internal::application::{
    CONTENT_LENGTH, CONTENT_TYPE, COOKIE, Failure, HeaderMap, HeaderName, HeaderValue, Method,
    Request, Syntax, fill, variables,
};
use strategies::net::address::encode;
use strategies::strategy::OptionError;

use super::rules::as_text;
use super::settings::{Form, WrittenStep};
use super::users::UUID;
use crate::range::invalid;

const FORM: &str = "application/x-www-form-urlencoded";

const EXAMPLE: &str = "write the method and the path, as in POST /buy?item={{item}}&user={{user}}";

#[derive(Debug, Clone)]
pub(super) struct Template {
    method: Method,
    target: String,
    headers: Vec<(HeaderName, String)>,
    body: (String, Syntax),
    /// The value of each `${NAME}` in the target and the body, which have it as the variable `$NAME`.
    environment: BTreeMap<String, String>,
}

impl Template {
    pub(super) fn new(options: &WrittenStep) -> Result<Self, OptionError> {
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
        Ok(Self { method, target, headers, body, environment: BTreeMap::new() })
    }

    /// The texts whose environment variables the controller expands.
    pub(super) fn expandable(&self) -> impl Iterator<Item = String> {
        let names = self.environment_names().map(|name| format!("${{{name}}}"));
        self.headers.iter().map(|(_, value)| value.clone()).chain(names)
    }

    /// The environment variables in its target and its body. One that is not set stays there as text.
    pub(super) fn environment_names(&self) -> impl Iterator<Item = &str> {
        let all = variables(&self.target).chain(variables(&self.body.0));
        all.filter_map(|variable| variable.strip_prefix('$'))
    }

    /// The values of its `Cookie` headers, as they are written.
    pub(super) fn cookie_headers(&self) -> impl Iterator<Item = &str> {
        self.headers.iter().filter(|(name, _)| name == COOKIE).map(|(_, value)| &**value)
    }

    /// Replaces each header value that is a key of `expanded`.
    pub(super) fn expand(&mut self, expanded: &BTreeMap<String, String>) {
        self.environment.clone_from(expanded);
        for (_, value) in &mut self.headers {
            *value = expanded.get(value).unwrap_or(value).clone();
        }
    }

    pub(super) fn variables(&self) -> impl Iterator<Item = &str> {
        let headers = self.headers.iter().map(|it| &it.1);
        [&self.target, &self.body.0]
            .into_iter()
            .chain(headers)
            .flat_map(|it| variables(it))
            .filter(|name| !name.starts_with('$'))
    }

    /// The request for `item` of a user, with the `value` of each other variable.
    pub(super) fn fill<'v>(
        &'v self,
        item: u64,
        value: impl Fn(&str) -> Cow<'v, str>,
    ) -> Result<Request, Failure> {
        let uuid = OnceCell::new();
        let value = |name: &str| match name {
            "item" => item.to_string().into(),
            UUID => uuid.get_or_init(|| value(name)).clone(),
            _ => match reference(name) {
                Some(written) => self.environment.get(&written).map_or(written.into(), Cow::from),
                None => value(name),
            },
        };
        let mut headers = HeaderMap::with_capacity(self.headers.len() + 1);
        for (name, text) in &self.headers {
            headers.insert(name, header_value(name, fill(text, Syntax::Plain, value).into())?);
        }
        Ok(Request {
            method: self.method.clone(),
            target: fill(&self.target, Syntax::Url, value),
            headers,
            body: fill(&self.body.0, self.body.1, value),
        })
    }
}

fn header_value(name: &HeaderName, bytes: Vec<u8>) -> Result<HeaderValue, Failure> {
    HeaderValue::try_from(bytes).map_err(|_| Failure::NotSent(text!("sale-bad-header", name)))
}

/// Adds `cookies` to those that `request` has from its template.
pub(super) fn add_cookies(request: &mut Request, cookies: &str) -> Result<(), Failure> {
    if cookies.is_empty() {
        return Ok(());
    }
    let all = match request.headers.get(COOKIE) {
        Some(own) => [own.as_bytes(), b"; ", cookies.as_bytes()].concat(),
        None => cookies.into(),
    };
    request.headers.insert(COOKIE, header_value(&COOKIE, all)?);
    Ok(())
}

/// The `${NAME}` that the `variable` stands for, if any.
fn reference(variable: &str) -> Option<String> {
    variable.strip_prefix('$').map(|name| format!("${{{name}}}"))
}

/// `text` with each `${NAME}` as a variable, so that its value is escaped. `$${NAME}` is the text `${NAME}`.
fn with_references(text: &str) -> String {
    let mut pieces = text.split("${");
    let mut all = pieces.next().unwrap_or_default().to_owned();
    let is_name = |name: &str| {
        !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
    };
    for piece in pieces {
        match piece.split_once('}').filter(|(name, _)| is_name(name)) {
            // The first dollar sign stays.
            Some(_) if all.ends_with('$') => all.extend(["{", piece]),
            Some((name, rest)) => all.extend(["{{$", name, "}}", rest]),
            None => all.extend(["${", piece]),
        }
    }
    all
}

/// `text` with `escape` applied to everything but its variables.
fn around_variables(text: &str, escape: impl Fn(&str) -> String) -> String {
    let marked =
        fill(&with_references(text), Syntax::Plain, |name| format!("\0{{{{{name}}}}}\0").into());
    let parts = marked.split('\0').enumerate();
    parts.map(|(index, part)| if index % 2 == 0 { escape(part) } else { part.to_owned() }).collect()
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
fn body(options: &WrittenStep) -> Result<((String, Syntax), Option<&'static str>), OptionError> {
    Ok(match (&options.json, &options.form) {
        (None, None) => ((String::new(), Syntax::Plain), None),
        (Some(_), Some(_)) => return invalid("form", "set either `json` or `form`"),
        (None, Some(Form::Text(text))) => ((with_references(text), Syntax::Url), Some(FORM)),
        (None, Some(Form::Fields(fields))) => {
            let field = |(name, value): (&String, &Value)| {
                format!("{}={}", encode(name), around_variables(&as_text(value), encode))
            };
            let form = fields.iter().map(field).collect::<Vec<_>>().join("&");
            ((form, Syntax::Url), Some(FORM))
        }
        (Some(json), None) => {
            let text = json
                .as_str()
                .map_or_else(|| with_numbers(json, options.is_update), with_references);
            let sample = fill(&text, Syntax::Json, |_| "1".into());
            if let Err(error) = serde_json::from_str::<Value>(&sample) {
                return invalid("json", format!("this is not JSON: {error}"));
            }
            ((text, Syntax::Json), Some("application/json"))
        }
    })
}

/// `json` as text, in which an item, a user or the version of an update that is a whole string
/// becomes a number if it is one.
fn with_numbers(json: &Value, is_update: bool) -> String {
    let text = around_variables(&json.to_string(), str::to_owned);
    ["{{item}}", "{{user}}"]
        .iter()
        .chain(is_update.then_some(&"{{version}}"))
        .fold(text, |text, variable| text.replace(&format!("\"{variable}\""), variable))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn request(block: &Value, user: &str) -> Result<Request, String> {
        let mut template = Template::new(&strategies::options::read(block).unwrap()).unwrap();
        template.expand(&[("${KEY}".into(), "\"&".into())].into());
        template.fill(7, |_| user.into()).map_err(|error| error.to_string())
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
        assert_eq!(
            request(&block, "a\r\nX: 1").unwrap_err(),
            "the header x-user has a character that is not allowed"
        );
        assert_eq!(request(&block, "张三").unwrap().headers["x-user"], "u 张三");
        let secret =
            request(&json!({ "request": "POST /?k=${KEY}", "json": { "k": "${KEY}" } }), "")
                .unwrap();
        assert_eq!([secret.target, secret.body], ["/?k=%22%26", r#"{"k":"\"&"}"#]);
    }

    #[test]
    fn a_reference_is_text_if_it_is_escaped_or_has_no_variable() {
        let json = json!({ "unset": "${OTHER}", "escaped": "$${KEY}", "price": "${{item}}" });
        let sent =
            request(&json!({ "request": "POST /${OTHER}/$${KEY}", "json": json }), "").unwrap();
        assert_eq!(strategies::net::address::decode(&sent.target), "/${OTHER}/${KEY}");
        assert_eq!(sent.body, r#"{"unset":"${OTHER}","escaped":"${KEY}","price":"$7"}"#);
    }

    #[test]
    fn a_form_and_json_text_are_bodies_too() {
        let form = json!({ "request": "POST /", "form": { "a b": "{{user}}&", "n": 1 } });
        assert_eq!(request(&form, "=").unwrap().body, "a%20b=%3D%26&n=1");
        let repeated = json!({ "request": "POST /", "form": "a=%B0&a={{user}}" });
        assert_eq!(request(&repeated, "&").unwrap().body, "a=%B0&a=%26");
        let text = json!({ "request": "POST /", "json": r#"{"id": "{{item}}"}"# });
        assert_eq!(request(&text, "").unwrap().body, r#"{"id": "7"}"#);
    }
}
