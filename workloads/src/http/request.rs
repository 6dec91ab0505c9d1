//! Request templates: compiles a request as it is written, and fills in its variables.
//!
//! A value is escaped for the place that it is filled into: a URL, a form or JSON. The same must
//! hold for an environment variable, so compiling rewrites each `${NAME}` in the target and the
//! body as the variable `{{$NAME}}`. Header values are not escaped, and the controller expands them
//! whole.

use std::borrow::Cow;
use std::cell::OnceCell;
use std::collections::BTreeMap;

use http::Method;
use http::header::{CONTENT_TYPE, COOKIE, HeaderMap, HeaderName, HeaderValue};
use serde_json::{Map, Value};
use strategies::application::client::Failure;
use strategies::application::message::Request;
use strategies::application::template::{Syntax, fill, variables};
use strategies::net::address::encode;
use strategies::strategy::OptionError;
use text::message::text;

use super::excerpt::one_line;
use super::json_path::as_text;
use super::settings::{Form, WrittenStep};
use super::users::{USER, UUID};
use crate::range::invalid;

/// The variable that holds the number of the item.
pub(super) const ITEM: &str = "item";

/// The variable that holds the number which an update writes.
pub(super) const VERSION: &str = "version";

const FORM_CONTENT_TYPE: &str = "application/x-www-form-urlencoded";

const REQUEST_LINE_REMEDY: &str =
    "write the method and the path, as in POST /buy?item={{item}}&user={{user}}";

/// An HTTP request with variables.
#[derive(Debug, Clone)]
pub(super) struct Template {
    method: Method,
    /// The path and the query, already percent-encoded outside the variables.
    target: String,
    /// If a name occurs twice, the later entry wins.
    headers: Vec<(HeaderName, String)>,
    body: Body,
    /// Maps each `${NAME}` to its value. Empty until [`Self::expand`] is called.
    environment: BTreeMap<String, String>,
}

/// The body of a template.
#[derive(Debug, Clone)]
struct Body {
    text: String,
    /// How values are escaped in `text`.
    syntax: Syntax,
    /// `None` if the request has neither `json` nor `form`.
    content_type: Option<&'static str>,
}

impl Template {
    pub(super) fn new(written: &WrittenStep) -> Result<Self, OptionError> {
        let Some((method, target)) = parse_request_line(&written.request) else {
            return invalid("request", REQUEST_LINE_REMEDY);
        };
        let body = Body::new(written)?;

        // The default headers come first, so that the scenario can override them.
        let mut headers = Vec::new();
        if let Some(content_type) = body.content_type {
            headers.push((CONTENT_TYPE, content_type.to_owned()));
        }

        for (name, value) in &written.headers {
            let Ok(parsed) = name.parse() else {
                return invalid("headers", format!("{name:?} is not the name of a header"));
            };
            headers.push((parsed, value.clone()));
        }

        Ok(Self { method, target, headers, body, environment: BTreeMap::new() })
    }

    /// The texts in which the controller expands environment variables: every header value, and
    /// each `${NAME}` in the target and the body.
    pub(super) fn expandable(&self) -> impl Iterator<Item = String> {
        let header_values = self.headers.iter().map(|(_, value)| value.clone());
        header_values.chain(self.environment_names().map(environment_reference))
    }

    /// The names of the environment variables in the target and the body.
    pub(super) fn environment_names(&self) -> impl Iterator<Item = &str> {
        variables(&self.target)
            .chain(variables(&self.body.text))
            .filter_map(|variable| variable.strip_prefix('$'))
    }

    /// The values of the `Cookie` headers, as they are written.
    pub(super) fn cookie_headers(&self) -> impl Iterator<Item = &str> {
        self.headers.iter().filter(|(name, _)| name == COOKIE).map(|(_, value)| value.as_str())
    }

    /// Applies `expanded`, which maps the texts of [`Self::expandable`] to their expansions.
    pub(super) fn expand(&mut self, expanded: &BTreeMap<String, String>) {
        self.environment.clone_from(expanded);
        for (_, value) in &mut self.headers {
            if let Some(expansion) = expanded.get(value) {
                value.clone_from(expansion);
            }
        }
    }

    /// The variables in the target, the body and the headers, except environment variables.
    pub(super) fn variables(&self) -> impl Iterator<Item = &str> {
        let header_values = self.headers.iter().map(|(_, value)| value);
        [&self.target, &self.body.text]
            .into_iter()
            .chain(header_values)
            .flat_map(|text| variables(text))
            .filter(|name| !name.starts_with('$'))
    }

    /// Whether `variable` is among [`Self::variables`].
    pub(super) fn uses(&self, variable: &str) -> bool {
        self.variables().any(|name| name == variable)
    }

    /// Builds the request for `item`. `user_value` gives the values of the user's variables.
    ///
    /// Fails if a value puts a character into a header that is not allowed there.
    pub(super) fn fill<'v>(
        &'v self,
        item: u64,
        user_value: impl Fn(&str) -> Cow<'v, str>,
    ) -> Result<Request, Failure> {
        // Every `{{uuid}}` within one request has the same value.
        let uuid = OnceCell::new();
        let value = |name: &str| match name {
            ITEM => item.to_string().into(),
            UUID => uuid.get_or_init(|| user_value(name)).clone(),
            _ => match name.strip_prefix('$') {
                Some(name) => self.environment_value(name),
                None => user_value(name),
            },
        };

        let mut headers = HeaderMap::new();
        for (name, text) in &self.headers {
            headers.insert(name, header_value(name, fill(text, Syntax::Plain, value).into())?);
        }

        Ok(Request {
            method: self.method.clone(),
            target: fill(&self.target, Syntax::Url, value),
            headers,
            body: fill(&self.body.text, self.body.syntax, value),
        })
    }

    /// The method, the target and the start of the body, for `item` and the `user` as reports show
    /// them. Any other variable stays as it is written, so no value of a user can appear.
    pub(super) fn describe(&self, item: u64, user: &str, version: Option<u32>) -> String {
        let value = |name: &str| match (name, version, name.strip_prefix('$')) {
            (ITEM, ..) => item.to_string().into(),
            (USER, ..) => user.into(),
            (VERSION, Some(version), _) => version.to_string().into(),
            (.., Some(name)) => environment_reference(name).into(),
            _ => format!("{{{{{name}}}}}").into(),
        };
        let target = fill(&self.target, Syntax::Plain, value);
        let body = one_line(&fill(&self.body.text, Syntax::Plain, value));
        format!("{} {target} {body}", self.method).trim().to_owned()
    }

    /// The value of the environment variable `name`. If it is not set, `${NAME}` stays as text.
    fn environment_value(&self, name: &str) -> Cow<'_, str> {
        let reference = environment_reference(name);
        match self.environment.get(&reference) {
            Some(value) => value.into(),
            None => reference.into(),
        }
    }
}

impl Body {
    fn new(written: &WrittenStep) -> Result<Self, OptionError> {
        match (&written.json, &written.form) {
            (None, None) => {
                Ok(Self { text: String::new(), syntax: Syntax::Plain, content_type: None })
            }
            (Some(json), None) => Self::json(json, written.is_update),
            (None, Some(form)) => Ok(Self::form(form)),
            (Some(_), Some(_)) => invalid("form", "set either `json` or `form`"),
        }
    }

    fn json(json: &Value, is_update: bool) -> Result<Self, OptionError> {
        let text = match json {
            Value::String(text) => environment_to_variables(text),
            structured => json_template(structured, is_update),
        };

        // A template is not JSON until it is filled in, and `1` is valid with or without quotes.
        let sample = fill(&text, Syntax::Json, |_| "1".into());
        if let Err(error) = serde_json::from_str::<Value>(&sample) {
            return invalid("json", format!("this is not JSON: {error}"));
        }
        Ok(Self { text, syntax: Syntax::Json, content_type: Some("application/json") })
    }

    fn form(form: &Form) -> Self {
        let text = match form {
            Form::Text(text) => environment_to_variables(text),
            Form::Fields(fields) => form_template(fields),
        };
        Self { text, syntax: Syntax::Url, content_type: Some(FORM_CONTENT_TYPE) }
    }
}

/// Parses a line such as `POST /buy?item={{item}}` into its method and its encoded target.
fn parse_request_line(line: &str) -> Option<(Method, String)> {
    let (method, target) = line.trim().split_once(' ')?;
    let target = target.trim();
    if !target.starts_with('/') {
        return None;
    }

    let method = method.to_uppercase().parse().ok()?;
    Some((method, escape_around_variables(target, encode_target)))
}

/// Percent-encodes the characters that are not allowed in a path or a query.
fn encode_target(text: &str) -> String {
    let is_allowed = |c: char| c.is_ascii_graphic() && !"\"#<>\\^`{|}".contains(c);
    text.chars().map(|c| if is_allowed(c) { c.into() } else { encode(&c.to_string()) }).collect()
}

/// URL-encodes `fields`, leaving the variables in their values.
fn form_template(fields: &Map<String, Value>) -> String {
    let mut pairs = Vec::new();
    for (name, value) in fields {
        let value = escape_around_variables(&as_text(value), encode);
        pairs.push(format!("{}={value}", encode(name)));
    }
    pairs.join("&")
}

/// Prints `json` as a template.
///
/// YAML needs quotes around `{{item}}`, although most applications expect a number. So a string
/// that is just the item, the user or the version of an update loses its quotes, and is sent as a
/// number if its value is one.
fn json_template(json: &Value, is_update: bool) -> String {
    let mut numeric = vec!["{{item}}", "{{user}}"];
    if is_update {
        numeric.push("{{version}}");
    }

    // Nothing needs escaping here, but the variables get the spelling that is searched for below.
    let mut text = escape_around_variables(&json.to_string(), str::to_owned);
    for variable in numeric {
        text = text.replace(&format!("\"{variable}\""), variable);
    }
    text
}

/// Applies `escape` to the parts of `text` that are not variables or environment variables. Spaces
/// within the braces of a variable are removed.
fn escape_around_variables(text: &str, escape: impl Fn(&str) -> String) -> String {
    // Put a NUL on both sides of each variable, so that the parts alternate: text, variable, text.
    let template = environment_to_variables(text);
    let marked = fill(&template, Syntax::Plain, |name| format!("\0{{{{{name}}}}}\0").into());

    let parts = marked.split('\0').enumerate();
    parts.map(|(index, part)| if index % 2 == 0 { escape(part) } else { part.to_owned() }).collect()
}

/// Rewrites each `${NAME}` in `text` as the variable `{{$NAME}}`, and `$${NAME}` as the literal
/// text `${NAME}`.
fn environment_to_variables(text: &str) -> String {
    let is_name = |name: &str| {
        !name.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
    };

    let mut pieces = text.split("${");
    let mut rewritten = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        match piece.split_once('}').filter(|(name, _)| is_name(name)) {
            // The reference is escaped, and its first dollar sign is already in the output.
            Some(_) if rewritten.ends_with('$') => rewritten.extend(["{", piece]),
            Some((name, rest)) => rewritten.extend(["{{$", name, "}}", rest]),
            None => rewritten.extend(["${", piece]),
        }
    }
    rewritten
}

/// The text `${NAME}` for the environment variable `name`.
fn environment_reference(name: &str) -> String {
    format!("${{{name}}}")
}

fn header_value(name: &HeaderName, bytes: Vec<u8>) -> Result<HeaderValue, Failure> {
    HeaderValue::try_from(bytes).map_err(|_| Failure::NotSent(text!("sale-bad-header", name)))
}

/// Appends `cookies` to the `Cookie` header of `request`, which its template may have set.
pub(super) fn add_cookies(request: &mut Request, cookies: &str) -> Result<(), Failure> {
    if cookies.is_empty() {
        return Ok(());
    }

    let combined = match request.headers.get(COOKIE) {
        Some(from_template) => [from_template.as_bytes(), b"; ", cookies.as_bytes()].concat(),
        None => cookies.into(),
    };
    request.headers.insert(COOKIE, header_value(&COOKIE, combined)?);
    Ok(())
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
