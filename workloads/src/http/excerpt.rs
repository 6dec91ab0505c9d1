//! Describes a request or a reply in one line without secrets, for reports and error messages.

use std::borrow::Cow;

use serde_json::Value;
use strategies::driver::secrets::Mask;
use strategies::internal::application::{Reply, Request};

/// The most characters of a body that are shown.
const SHOWN_CHARS_MAX: usize = 200;

/// The most bytes of a body that are masked. A body is masked before it is cut to the shown length,
/// because a secret that was cut in two would not be recognised.
const MASKED_BYTES_MAX: usize = 16 << 10;

/// JSON fields that differ in every error reply. They are left out, so that equal errors have equal
/// descriptions and are counted together.
const VOLATILE_FIELDS: [&str; 6] = ["timestamp", "time", "path", "trace", "traceId", "requestId"];

/// The method, the target and the start of the body. Headers are left out.
pub(super) fn of_request(request: &Request, mask: &Mask) -> String {
    let Request { method, target, body, .. } = request;
    format!("{method} {} {}", mask.apply(target), one_line(body, mask)).trim().to_owned()
}

/// The status and the start of the body. If the body is empty, the target of a redirect is shown.
pub(super) fn of_reply(reply: &Reply, mask: &Mask) -> String {
    let text: Cow<'_, str> = match serde_json::from_slice(&reply.body) {
        Ok(Value::Object(mut fields)) => {
            fields.retain(|name, _| !VOLATILE_FIELDS.contains(&name.as_str()));
            Value::Object(fields).to_string().into()
        }
        _ if reply.body.is_empty() => redirect_target(reply).unwrap_or_default().into(),
        _ => String::from_utf8_lossy(&reply.body),
    };
    format!("{} {}", reply.status, one_line(&text, mask)).trim().to_owned()
}

/// The `Location` header up to its query, fragment or parameters, which may contain a token.
fn redirect_target(reply: &Reply) -> Option<&str> {
    let location = str::from_utf8(reply.headers.get("location")?).ok()?;
    location.split(['?', '#', ';']).next()
}

/// Masks `text`, replaces each run of white space or control characters with one space, and
/// shortens the result.
fn one_line(text: &str, mask: &Mask) -> String {
    let masked = mask.apply(&text[..text.floor_char_boundary(MASKED_BYTES_MAX)]);

    let words = masked.split(|c: char| c.is_whitespace() || c.is_control());
    let line = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ");

    match line.char_indices().nth(SHOWN_CHARS_MAX) {
        Some((end, _)) => format!("{}…", &line[..end]),
        None => line,
    }
}
