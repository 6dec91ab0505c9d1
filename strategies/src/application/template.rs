//! Text with variables such as `{{item}}`, whose values are escaped for the place that they fill.

use std::borrow::Cow;

use serde_json::Value;

use crate::net::address::encode;
use crate::net::sql::lexer::Lexer;

/// The most digits of a number that is exact as a double. MySQL compares text with a number in that
/// type.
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

/// A variable, and the text on both sides of it.
struct Variable<'a> {
    before: &'a str,
    name: &'a str,
    rest: &'a str,
}

/// Splits `text` at its first variable.
fn first_variable(text: &str) -> Option<Variable<'_>> {
    // A search for a string takes longer to set up than these texts take to scan.
    let pairs = |end| text.as_bytes()[..end].windows(2);
    pairs(text.len()).enumerate().filter(|(_, pair)| pair == b"}}").find_map(|(end, _)| {
        let start = pairs(end).rposition(|pair| pair == b"{{")?;
        let name = text[start + 2..end].trim();
        let is_name = !name.is_empty() && !name.contains(['{', '}', '"', '\'', ':', ',']);
        is_name.then(|| Variable { before: &text[..start], name, rest: &text[end + 2..] })
    })
}

/// The names of the variables in `text`.
pub fn variables(mut text: &str) -> impl Iterator<Item = &str> {
    std::iter::from_fn(move || {
        let Variable { name, rest, .. } = first_variable(text)?;
        text = rest;
        Some(name)
    })
}

/// `text` with the `value` of each variable. In JSON and SQL, a variable outside quotes becomes a
/// number if it is one, and otherwise a string.
pub fn fill<'v>(template: &str, syntax: Syntax, value: impl Fn(&str) -> Cow<'v, str>) -> String {
    let mut filled = String::with_capacity(template.len() + 32);
    let mut text = template;
    while let Some(Variable { before, name, rest }) = first_variable(text) {
        let preceding = &template[..template.len() - text.len() + before.len()];
        filled.push_str(before);
        filled.push_str(&syntax.escape(&value(name), preceding));
        text = rest;
    }
    filled + text
}

impl Syntax {
    /// `value` as it must be written after the `preceding` part of its template.
    fn escape<'v>(self, value: &'v str, preceding: &str) -> Cow<'v, str> {
        let is_number = !value.is_empty()
            && (value.len() <= DIGITS_MAX || self == Self::Json && value.parse::<u64>().is_ok())
            && value.bytes().all(|byte| byte.is_ascii_digit())
            && (value == "0" || !value.starts_with('0'));

        let sql = |lexer| in_sql(value, lexer, format!("{preceding} ").as_bytes()).into();
        match self {
            _ if is_number => value.into(),
            Self::Plain => value.into(),
            Self::Url => encode(value).into(),
            Self::Json if is_signed_or_decimal(value) => value.into(),
            Self::Json => in_json(value, preceding).into(),
            Self::Sql => sql(Lexer::Postgres),
            Self::SqlWithEscapes => sql(Lexer::MySql),
        }
    }
}

/// Whether `value` is a number of JSON with a sign or a fraction, such as a longitude.
fn is_signed_or_decimal(value: &str) -> bool {
    value.contains(['-', '.'])
        && value.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'-' | b'.'))
        && value.parse::<serde_json::Number>().is_ok()
}

/// Escapes `value` for the position after `preceding`, and quotes it unless that is inside a
/// string.
fn in_json(value: &str, preceding: &str) -> String {
    let mut bytes = preceding.bytes();
    let mut is_quoted = false;
    while let Some(byte) = bytes.next() {
        is_quoted ^= byte == b'"';
        if byte == b'\\' {
            bytes.next();
        }
    }

    let string = Value::from(value).to_string();
    if is_quoted { string[1..string.len() - 1].to_owned() } else { string }
}

/// Escapes `value` for the position of the space that ends `sql`. The last token shows whether that
/// position is in code, in a string or in a comment.
fn in_sql(value: &str, lexer: Lexer, sql: &[u8]) -> String {
    // Escapes `value` for use between two `mark`s, by doubling each special character.
    let quoted = |mark: u8, backslash_escapes: bool| -> String {
        let copies = |sign| {
            let is_special = sign == char::from(mark) || backslash_escapes && sign == '\\';
            if is_special { 2 } else { 1 }
        };
        value.chars().flat_map(|sign| std::iter::repeat_n(sign, copies(sign))).collect()
    };

    // Escapes `value` for code inside a token, such as a dollar-quoted body. Servers join adjacent
    // strings, so splitting the value around `end` keeps it from closing that token.
    let nested =
        |code, end: char| in_sql(value, lexer, code).replace(end, &format!("'\n'{end}'\n'"));

    let is_mysql = lexer == Lexer::MySql;
    match lexer.tokens(sql).last().map_or(sql, |token| token.text) {
        b" " => format!("'{}'", quoted(b'\'', is_mysql)),
        [mark @ (b'\'' | b'"' | b'`'), ..] => quoted(*mark, is_mysql && *mark != b'`'),
        [b'E' | b'e', ..] => quoted(b'\'', true),
        [b'$', tagged @ ..] => {
            nested(tagged.splitn(2, |byte| *byte == b'$').last().unwrap_or_default(), '$')
        }
        [b'/', b'*', b'!', code @ ..] | [b'/', b'*', b'M', b'!', code @ ..] if is_mysql => {
            nested(code, '/')
        }
        // A comment, which no value may end.
        _ => format!(" {} ", encode(value)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn filled(text: &str, syntax: Syntax, value: &str) -> String {
        fill(text, syntax, |_| value.into())
    }

    #[test]
    fn comments_and_bodies_do_not_let_a_value_run_as_sql() {
        for (syntax, before, value, expected) in [
            (Syntax::SqlWithEscapes, "/* it's */ DO ", "2026-1", "'2026-1'"),
            (Syntax::SqlWithEscapes, "# it's\nDO '", "a'", "a''"),
            (Syntax::SqlWithEscapes, "/*! DO ", "*/", "'*'\n'/'\n''"),
            (Syntax::Sql, "-- it's\nSELECT $$'$$, ", "a", "'a'"),
            (Syntax::Sql, "/* ", "*/\n", " %2A%2F%0A "),
            (Syntax::Sql, "SELECT E'", r"\'", r"\\''"),
            (Syntax::Sql, "DO $x$ PERFORM ", "a$", "'a'\n'$'\n''"),
        ] {
            assert_eq!(
                filled(&[before, "{{u}}"].concat(), syntax, value),
                [before, expected].concat()
            );
        }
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
        let values = ["17", "0", "007", "1e3", "", "1790000000000000001", "-3.50"];
        let expected = ["17", "0", "\"007\"", "\"1e3\"", "\"\"", "1790000000000000001", "-3.50"];
        assert_eq!(filled("{{u}}", Syntax::Sql, values[5]), "'1790000000000000001'");
        assert_eq!(values.map(|it| filled("{{u}}", Syntax::Json, it)), expected);
    }

    #[test]
    fn other_braces_are_text() {
        let text = r#"{"a":{"b":1}} '{{1,2},{3,4}}' stock:{{{item}}} {{用户}}"#;
        assert_eq!(variables(text).collect::<Vec<_>>(), ["item", "用户"]);
        assert_eq!(filled("stock:{{{item}}}", Syntax::Plain, "7"), "stock:{7}");
    }
}
