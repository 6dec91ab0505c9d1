//! Text with variables such as `{{item}}`, whose values are escaped for the place that they fill.

use std::borrow::Cow;

use serde_json::Value;

use crate::net::address::encode;

/// The most digits of a number that every JSON parser reads exactly.
const DIGITS_MAX: usize = 15;

/// The syntax of the text around a variable.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Syntax {
    /// A header, an argument or a word of a Redis command, which take any text.
    Plain,
    /// A path, a query or a form.
    Url,
    /// A JSON document.
    Json,
    /// A statement in standard SQL.
    Sql,
    /// A statement in which a backslash escapes, as in MySQL.
    SqlWithEscapes,
}

/// Splits `text` at its first variable: the text before it, its name, and the rest.
fn next(text: &str) -> Option<(&str, &str, &str)> {
    // A search for a string takes longer to set up than these texts take to scan.
    let pairs = |end| text.as_bytes()[..end].windows(2);
    pairs(text.len()).enumerate().filter(|(_, pair)| pair == b"}}").find_map(|(end, _)| {
        let start = pairs(end).rposition(|pair| pair == b"{{")?;
        let name = text[start + 2..end].trim();
        let is_name = !name.is_empty() && !name.contains(['{', '}', '"', '\'', ':', ',']);
        is_name.then(|| (&text[..start], name, &text[end + 2..]))
    })
}

/// The names of the variables in `text`.
pub fn variables(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let (_, name, rest) = next(text)?;
        text = rest;
        Some(name)
    })
}

/// `text` with the `value` of each variable. In JSON and SQL, a variable outside quotes becomes a
/// number if it is one, and otherwise a string.
pub fn fill<'v>(mut text: &str, syntax: Syntax, value: impl Fn(&str) -> Cow<'v, str>) -> String {
    let (mut filled, mut quote) = (String::with_capacity(text.len() + 32), None);
    while let Some((before, name, rest)) = next(text) {
        quote = syntax.quote_after(before, quote);
        filled.push_str(before);
        filled.push_str(&syntax.escape(&value(name), quote));
        text = rest;
    }
    filled + text
}

impl Syntax {
    /// The quotation mark that is open after `text`, if `open` was before it.
    fn quote_after(self, text: &str, mut open: Option<char>) -> Option<char> {
        let marks = match self {
            Self::Plain | Self::Url => return None,
            Self::Json => "\"",
            Self::Sql | Self::SqlWithEscapes => "'\"`",
        };
        let mut signs = text.chars();
        while let Some(sign) = signs.next() {
            match open {
                Some(mark) if sign == '\\' && mark != '`' && self != Self::Sql => {
                    signs.next();
                }
                Some(mark) if sign == mark => open = None,
                None if marks.contains(sign) => open = Some(sign),
                _ => {}
            }
        }
        open
    }

    fn escape(self, value: &str, quote: Option<char>) -> Cow<'_, str> {
        let is_number = (1..=DIGITS_MAX).contains(&value.len())
            && value.bytes().all(|it| it.is_ascii_digit())
            && (value == "0" || !value.starts_with('0'));
        match (self, quote) {
            _ if is_number => value.into(),
            (Self::Plain, _) => value.into(),
            (Self::Url, _) => encode(value).into(),
            (Self::Json, None) => Value::from(value).to_string().into(),
            (Self::Json, Some(_)) => {
                let string = self.escape(value, None);
                string[1..string.len() - 1].to_owned().into()
            }
            (_, None) => format!("'{}'", self.escape(value, Some('\''))).into(),
            (_, Some(mark)) => {
                let escapes = self == Self::SqlWithEscapes && mark != '`';
                let doubled = |sign| 1 + usize::from(sign == mark || escapes && sign == '\\');
                value.chars().flat_map(|it| std::iter::repeat_n(it, doubled(it))).collect()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filled(text: &str, syntax: Syntax, value: &str) -> String {
        fill(text, syntax, |_| value.into())
    }

    #[test]
    fn values_are_escaped_for_their_place() {
        let odd = r#"a'b"c\ &{{x}}"#;
        assert_eq!(filled("/?u={{u}}", Syntax::Url, odd), "/?u=a%27b%22c%5C%20%26%7B%7Bx%7D%7D");
        let json = filled(r#"{"a\"":"<{{u}}>","b":{"c":{{ u }}}}"#, Syntax::Json, odd);
        let expected = serde_json::json!({ "a\"": format!("<{odd}>"), "b": { "c": odd } });
        assert_eq!(serde_json::from_str::<Value>(&json).unwrap(), expected);
        assert_eq!(filled("'it''s {{u}}', {{u}}", Syntax::Sql, r"'\"), r"'it''s ''\', '''\'");
        let mysql = filled(r#"'\'{{u}}', "{{u}}""#, Syntax::SqlWithEscapes, r#"'"\"#);
        assert_eq!(mysql, r#"'\'''"\\', "'""\\""#);
    }

    #[test]
    fn only_plain_numbers_stay_without_quotes() {
        let values = ["17", "0", "007", "1e3", "", "1234567890123456"];
        let expected = ["17", "0", "\"007\"", "\"1e3\"", "\"\"", "\"1234567890123456\""];
        assert_eq!(values.map(|it| filled("{{u}}", Syntax::Json, it)), expected);
    }

    #[test]
    fn other_braces_are_text() {
        let text = r#"{"a":{"b":1}} '{{1,2},{3,4}}' stock:{{{item}}} {{用户}}"#;
        assert_eq!(variables(text).collect::<Vec<_>>(), ["item", "用户"]);
        assert_eq!(filled("stock:{{{item}}}", Syntax::Plain, "7"), "stock:{7}");
    }
}
