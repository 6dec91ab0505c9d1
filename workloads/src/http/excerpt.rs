//! Describes a reply in one line, for reports and error messages.
//!
//! An excerpt has the names of all fields, but only the values that say what the reply means: those
//! that the rules test, and its codes. A reply that the rules do not explain also keeps its message.

use serde_json::Value;
use strategies::application::message::Reply;
use strategies::application::redaction::{HIDDEN, Numbers, Redactor};

use super::json_path::{BYTE_ORDER_MARK, JsonPath, as_text};

/// The most characters of a body that are shown.
const SHOWN_CHARS_MAX: usize = 200;

/// The most bytes of a text that are redacted. A text is redacted before it is cut to the shown
/// length, because a secret that was cut in two would not be recognised.
const REDACTED_BYTES_MAX: usize = 16 << 10;

/// Without an error status, a longer body that is not JSON is taken for a page with the user's data,
/// and not for a message such as `sold out`.
const MESSAGE_BYTES_MAX: usize = 60;

/// JSON fields that differ in every error reply. They are left out, so that equal errors have equal
/// descriptions and are counted together.
const VOLATILE_FIELDS: [&str; 6] = ["timestamp", "time", "path", "trace", "traceId", "requestId"];

/// How the names of the top-level fields for a code and for a message end, in lower case.
const CODE_FIELDS: [&str; 4] = ["code", "status", "errno", "ret"];
const MESSAGE_FIELDS: [&str; 7] =
    ["error", "errors", "message", "msg", "reason", "detail", "exception"];

/// What the scenario looks for in replies.
#[derive(Default)]
pub(super) struct Tested {
    pub(super) fields: Vec<JsonPath>,
    /// The texts of `contains`.
    pub(super) texts: Vec<String>,
}

/// Describes one reply.
pub(super) struct Excerpt<'a> {
    pub(super) redactor: &'a Redactor,
    pub(super) tested: &'a Tested,
    /// Whether the rules give the reply a meaning, so that its message is not needed.
    pub(super) is_explained: bool,
}

impl Excerpt<'_> {
    /// The status and the start of the body. If the body is empty, the target of a redirect is shown.
    pub(super) fn of(&self, reply: &Reply) -> String {
        let body = reply.body.strip_prefix(BYTE_ORDER_MARK).unwrap_or(&reply.body);
        let text = match serde_json::from_slice(body) {
            Ok(mut json @ (Value::Object(_) | Value::Array(_))) => {
                if let Value::Object(fields) = &mut json {
                    fields.retain(|name, _| !VOLATILE_FIELDS.contains(&name.as_str()));
                }
                self.json(&json, &mut Vec::new())
            }
            _ if body.is_empty() => self.redactor.name(redirect_target(reply).unwrap_or_default()),
            _ => {
                let text = String::from_utf8_lossy(body);
                let is_message = reply.status >= 400 || body.len() <= MESSAGE_BYTES_MAX;
                if self.is_tested(&[]) || is_message && !self.is_explained {
                    self.message(&text)
                } else {
                    self.tested_text_in(&text)
                }
            }
        };
        format!("{} {}", reply.status, one_line(&text)).trim().to_owned()
    }

    /// The JSON `value` at `path`.
    fn json(&self, value: &Value, path: &mut Vec<String>) -> String {
        let mut child = |name: String, value| {
            path.push(name);
            let shown = self.json(value, path);
            path.pop();
            shown
        };

        match value {
            Value::Object(fields) => {
                let field = |(name, value): (&String, _)| {
                    format!("\"{}\":{}", self.field_name(name), child(name.clone(), value))
                };
                format!("{{{}}}", fields.iter().map(field).collect::<Vec<_>>().join(","))
            }
            Value::Array(items) => {
                let items = items.iter().enumerate().map(|(at, item)| child(at.to_string(), item));
                format!("[{}]", items.collect::<Vec<_>>().join(","))
            }
            Value::Null | Value::Bool(_) => value.to_string(),
            Value::Number(_) | Value::String(_) => self.scalar(value, path),
        }
    }

    /// The number or the string `value` at `path`.
    fn scalar(&self, value: &Value, path: &[String]) -> String {
        let text = as_text(value);
        let is_named = |name: Option<&String>, endings: &[&str]| {
            let name = name.map_or_default(|name| name.to_lowercase());
            endings.iter().any(|ending| name.ends_with(ending))
        };
        // An error may be an object with a code and a message of its own.
        let is_outermost = path.len() == 1 || is_named(path.first(), &MESSAGE_FIELDS);
        let is_code = is_outermost && is_named(path.last(), &CODE_FIELDS);
        let is_message = is_outermost && is_named(path.last(), &MESSAGE_FIELDS);

        let shown = if self.is_tested(path) && text.parse::<f64>().is_ok() {
            self.redactor.value(&text, Numbers::Durations)
        } else if self.is_tested(path) || is_code || is_message && !self.is_explained {
            self.message(&text)
        } else {
            self.tested_text_in(&text)
        };
        if value.is_string() && shown != HIDDEN { format!("\"{shown}\"") } else { shown }
    }

    fn is_tested(&self, path: &[String]) -> bool {
        self.tested.fields.iter().any(|field| field.segments == path)
    }

    /// The `name` of a field, which may be data, as in a map by customer.
    fn field_name(&self, name: &str) -> String {
        if self.tested.fields.iter().any(|field| field.segments.iter().any(|it| it == name)) {
            return name.to_owned();
        }
        self.redactor.name(&name[..name.floor_char_boundary(REDACTED_BYTES_MAX)])
    }

    fn message(&self, text: &str) -> String {
        self.redactor.message(&text[..text.floor_char_boundary(REDACTED_BYTES_MAX)])
    }

    /// The part of `text` that a rule looks for, or else a label.
    fn tested_text_in(&self, text: &str) -> String {
        match self.tested.texts.iter().find(|wanted| text.contains(*wanted)) {
            Some(wanted) if wanted == text => wanted.clone(),
            Some(wanted) => format!("…{wanted}…"),
            None => HIDDEN.to_owned(),
        }
    }
}

/// The `Location` header up to its query, fragment or parameters, which may contain a token.
fn redirect_target(reply: &Reply) -> Option<&str> {
    let location = str::from_utf8(reply.headers.get("location")?.as_bytes()).ok()?;
    location.split(['?', '#', ';']).next()
}

/// Replaces each run of white space or control characters in `text` with one space, and shortens the
/// result.
pub(super) fn one_line(text: &str) -> String {
    let words = text.split(|c: char| c.is_whitespace() || c.is_control());
    let line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");

    match line.char_indices().nth(SHOWN_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}

#[cfg(test)]
mod tests {
    use http::HeaderMap;
    use strategies::net::mask::Mask;

    use super::*;

    #[test]
    fn a_reply_shows_what_the_rules_test_and_the_message_of_an_error() {
        let redactor = Redactor::new(Mask::new(&[]).into());
        let fields = vec![JsonPath::parse("$.data.state").unwrap()];
        let tested = Tested { fields, texts: vec!["sold out".to_owned()] };

        for (status, is_explained, body, expected) in [
            (
                200,
                true,
                r#"{"code":0,"msg":"Hi Jo","data":{"state":"PAID","code":123}}"#,
                r#"{"code":0,"msg":<value>,"data":{"state":"PAID","code":<value>}}"#,
            ),
            (200, true, r#"{"欧阳娜兰":{"vip":true}}"#, r#"{"<value>":{"vip":true}}"#),
            (200, true, "Sorry Jo, sold out", "…sold out…"),
            (
                500,
                false,
                r#"{"error":{"message":"no mail for jo@example.com","name":"Jo"}}"#,
                r#"{"error":{"message":"no mail for <value>","name":<value>}}"#,
            ),
            (200, false, "库存不足", "库存不足"),
            (200, false, &"<p>Jo Doe</p>".repeat(9), "<value>"),
        ] {
            let body = body.to_owned().into();
            let reply = Reply { status, headers: HeaderMap::new(), body };
            let excerpt = Excerpt { redactor: &redactor, tested: &tested, is_explained };
            assert_eq!(excerpt.of(&reply), format!("{status} {expected}"));
        }
    }
}
