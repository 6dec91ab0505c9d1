//! Turns the body of a copied request into `json` or `form`. It is written as fields where that
//! sends the same, and otherwise as text.

use itertools::Itertools as _;
use serde_json::Value;
use strategies::net::address::decode;
use system::failure::Misuse;

use super::arguments::{FORM, JSON, unsupported_body};
use super::variables::{IN_URL, OF_DATA, Variables};
use crate::scenario::syntax::regexes::pattern;
use crate::scenario::syntax::values::{Length, parse_length};

pub(super) struct Body {
    pub(super) option: &'static str,
    pub(super) value: Value,
    /// The content type that this option sends by itself.
    pub(super) content_type: &'static str,
}

/// A field of a query or a form.
pub(super) struct Pair {
    /// The field as it is sent, but with a variable in place of its value if one was chosen.
    pub(super) text: String,
    /// Its decoded name and value; `None` if it has no value, or is not UTF-8.
    decoded: Option<(String, String)>,
}

impl Body {
    pub(super) fn of(text: &str, variables: &mut Variables) -> Result<Self, Misuse> {
        if serde_json::from_str::<Value>(text).is_ok() {
            return Ok(Self { option: "json", value: json(text, variables), content_type: JSON });
        }
        let mut names = text.split('&').filter_map(|pair| pair.split('=').next());
        if !text.contains('=') || names.any(|name| name.contains([' ', '<', '{', '\n'])) {
            return Err(unsupported_body());
        }

        let pairs = pairs(text, variables);
        let fields: Option<Vec<_>> = pairs.iter().map(|pair| pair.decoded.clone()).collect();
        let value = match fields {
            Some(fields)
                if fields.iter().map(|(name, _)| name).all_unique()
                    && !fields.iter().any(|(_, value)| is_relative_duration(value)) =>
            {
                fields.into_iter().collect()
            }
            _ => pairs.iter().map(|pair| &pair.text).join("&").into(),
        };
        Ok(Self { option: "form", value, content_type: FORM })
    }
}

/// Whether a scenario would replace the field `value`, as it does `2x work`.
fn is_relative_duration(value: &str) -> bool {
    matches!(parse_length(value), Ok(Length::Leases(_) | Length::Works(_)))
}

/// The text that is URL-`encoded`; `None` if that is not UTF-8.
fn plain(encoded: &str) -> Option<String> {
    let spaced = encoded.replace('+', " ");
    let decoded = decode(&spaced);
    (decoded != spaced || !spaced.contains('%')).then_some(decoded)
}

/// The fields of a query or a form.
pub(super) fn pairs(text: &str, variables: &mut Variables) -> Vec<Pair> {
    let pair = |written: &str| {
        let Some((name, value)) = written.split_once('=') else {
            let text =
                variables.choose(&[IN_URL], written).unwrap_or_else(|| variables.literal(written));
            return Pair { text, decoded: None };
        };

        // `user[token]` is a field within another.
        let whole_name = decode(name);
        if let Some(name) = variables.for_name(&whole_name) {
            let value = variables
                .choose(&[OF_DATA], &decode(value))
                .unwrap_or_else(|| variables.literal(value));
            return Pair { text: format!("{name}={value}"), decoded: None };
        }
        let path = whole_name.split(['[', ']']).filter(|part| !part.is_empty()).collect_vec();
        let variable = variables.choose(&path, &decode(value));
        let decoded = variable.clone().or_else(|| Some(variables.literal(&plain(value)?)));
        Pair {
            text: format!("{name}={}", variable.unwrap_or_else(|| variables.literal(value))),
            decoded: plain(name).zip(decoded),
        }
    };
    text.split('&').map(pair).collect()
}

/// The value of `json` for `text`, which is valid JSON.
fn json(text: &str, variables: &mut Variables) -> Value {
    let tokens = pattern(r#""(?:\\.|[^"\\])*"|[^\s"{}\[\],:]+|\S"#);
    let mut tokens = tokens.find_iter(text).map(|token| token.as_str()).peekable();
    // The name of the current field in each open object. An open list has an empty name.
    let mut names: Vec<String> = Vec::new();
    // The body is written in both forms at once. They differ in the quotes around variables.
    let mut as_text = String::new();
    let mut as_fields = String::new();
    let mut fits_fields = true;

    while let Some(token) = tokens.next() {
        let is_string = token.starts_with('"');
        let value = serde_json::from_str::<String>(token).unwrap_or_else(|_| token.to_owned());
        let mut variable = None;
        match token {
            "{" | "[" => names.push(String::new()),
            "}" | "]" => drop(names.pop()),
            "," | ":" | "true" | "false" | "null" => {}
            _ if tokens.peek() == Some(&":") => {
                variable = variables.for_name(&value);
                fits_fields &= variable.is_none();
                names.pop();
                names.push(if variable.is_some() { OF_DATA.to_owned() } else { value });
            }
            _ => {
                let path =
                    names.iter().map(String::as_str).filter(|name| !name.is_empty()).collect_vec();
                variable = variables.choose(&path, &value);
                fits_fields &= !is_relative_duration(&value);
            }
        }

        let Some(variable) = variable else {
            as_text += &variables.literal(token);
            as_fields += &variables.literal(token);
            continue;
        };
        // Among fields, the item and the user are sent as numbers, and all other variables as
        // strings.
        fits_fields &= is_string != ["{{item}}", "{{user}}"].contains(&&*variable);
        let quoted = format!("\"{variable}\"");
        as_text += if is_string { &quoted } else { &variable };
        as_fields += &quoted;
    }

    // Parsing may change a long number, or drop a repeated name.
    let is_exact =
        |fields: &Value| serde_json::to_string(fields).is_ok_and(|written| written == as_fields);
    match serde_json::from_str::<Value>(&as_fields) {
        Ok(fields) if fits_fields && fields.is_object() && is_exact(&fields) => fields,
        _ => as_text.into(),
    }
}
