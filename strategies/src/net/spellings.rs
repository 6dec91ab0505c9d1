//! The ways in which programs write a value into a URL, a statement or a log.

use std::collections::BTreeSet;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};

/// The bytes that most programs escape in a URL. Others escape all but letters and digits.
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_').remove(b'~');

/// `value` as it is, in a URL, in JSON, in SQL, and as the bytes that Python and Redis print.
pub(super) fn spellings(value: &str) -> BTreeSet<String> {
    let mut all = BTreeSet::from([value.to_owned()]);
    if value.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
        return all;
    }

    let url = utf8_percent_encode(value, RESERVED).to_string();
    all.extend([url.replace("%20", "+"), url]);
    all.insert(utf8_percent_encode(value, NON_ALPHANUMERIC).to_string());

    let quoted = serde_json::Value::from(value).to_string();
    let json = &quoted[1..quoted.len() - 1];
    // Python and PHP escape all but ASCII by default, and PHP also the slash. Java uses capitals.
    let lower = in_ascii(json, |unit| format!("\\u{unit:04x}"));
    let upper = in_ascii(json, |unit| format!("\\u{unit:04X}"));
    all.extend([json.to_owned(), lower.replace('/', "\\/"), lower, upper]);

    all.insert(value.replace('\'', "''"));
    all.insert(value.replace('\\', r"\\").replace('\'', r"\'"));
    all.insert(value.as_bytes().escape_ascii().to_string());
    all
}

/// `text` with the `escape` of each UTF-16 unit outside ASCII.
fn in_ascii(text: &str, escape: fn(u16) -> String) -> String {
    let written = |unit: u16| match u8::try_from(unit) {
        Ok(byte) if byte.is_ascii() => char::from(byte).to_string(),
        _ => escape(unit),
    };
    text.encode_utf16().map(written).collect()
}

#[cfg(test)]
mod tests {
    use crate::net::mask::Mask;

    #[test]
    fn users_and_their_columns_are_masked_in_every_spelling() {
        let mut mask = Mask::new(&[]);
        mask.add_users(["张三"].into_iter());
        mask.add_tokens(["Zoë O'Neil/2".to_owned()].into_iter());
        for (logged, expected) in [
            (r#"{"user": "\u5f20\u4e09"}"#, r#"{"user": "<user-1>"}"#),
            (r"b'\xe5\xbc\xa0\xe4\xb8\x89'", "b'<user-1>'"),
            (r"Zo\u00eb O'Neil/2", "***"),
            (r"Zo\u00eb O'Neil\/2", "***"),
            (r"Zo\u00EB O'Neil/2", "***"),
            ("name=Zo%C3%AB+O%27Neil%2F2", "name=***"),
            ("'Zoë O''Neil/2'", "'***'"),
        ] {
            assert_eq!(mask.apply(logged), expected);
        }
    }
}
