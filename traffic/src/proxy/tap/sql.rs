//! Recognises the statements and replies of MySQL and PostgreSQL. A login is neither, so it is
//! never shown.

use super::decoding::Decoding;

/// The payload of `bytes`, if they are exactly one MySQL packet with this `sequence` number.
fn mysql(bytes: &[u8], sequence: u8) -> Option<&[u8]> {
    let (&[low, middle, high, number], payload) = bytes.split_first_chunk()?;
    let length = usize::try_from(u32::from_le_bytes([low, middle, high, 0])).ok()?;
    (number == sequence && length == payload.len()).then_some(payload)
}

/// The payload of the first PostgreSQL message in `bytes`, if that is of this `kind`.
fn postgres(bytes: &[u8], kind: u8) -> Option<&[u8]> {
    let (length, rest) = bytes.strip_prefix(&[kind])?.split_first_chunk()?;
    rest.get(..usize::try_from(u32::from_be_bytes(*length)).ok()?.checked_sub(4)?)
}

/// The text of a request that is one plain query.
pub(super) fn statement(decoding: Decoding, bytes: &[u8]) -> Option<&str> {
    let text = match decoding {
        Decoding::MySql => {
            let query = mysql(bytes, 0)?.strip_prefix(&[3])?;
            // A MySQL 8 client may put an empty list of attributes before the text.
            query.strip_prefix(&[0, 1]).unwrap_or(query)
        }
        Decoding::Postgres => postgres(bytes, b'Q')?.strip_suffix(&[0])?,
        Decoding::Resp | Decoding::Sizes => return None,
    };
    str::from_utf8(text).ok()
}

/// A description of a reply that has no rows.
pub(super) fn reply(decoding: Decoding, bytes: &[u8]) -> Option<String> {
    let error = |text: &[u8]| Some(format!("(error) {}", str::from_utf8(text).ok()?));
    match decoding {
        Decoding::MySql => match mysql(bytes, 1)? {
            // A larger count takes several bytes.
            [0, rows @ ..251, _, _, _, _, _, ..] => Some(format!("OK, affected rows: {rows}")),
            // The error number and the SQLSTATE come first.
            [0xff, rest @ ..] => error(rest.get(8..)?),
            _ => None,
        },
        Decoding::Postgres => {
            if let Some(tag) = postgres(bytes, b'C') {
                return Some(str::from_utf8(tag.strip_suffix(&[0])?).ok()?.to_owned());
            }
            let mut fields = postgres(bytes, b'E')?.split(|byte| *byte == 0);
            error(fields.find_map(|field| field.strip_prefix(b"M"))?)
        }
        Decoding::Resp | Decoding::Sizes => None,
    }
}

#[cfg(test)]
mod tests {
    use super::Decoding::{MySql, Postgres, Sizes};
    use super::*;

    #[test]
    fn statements_and_replies_are_recognised_and_logins_are_not() {
        for (decoding, request) in [
            (MySql, &b"\x05\0\0\0\x03DO 0"[..]),
            (MySql, b"\x07\0\0\0\x03\0\x01DO 0"),
            (Postgres, b"Q\0\0\0\x09DO 0\0"),
        ] {
            assert_eq!(statement(decoding, request), Some("DO 0"));
            assert_eq!(statement(Sizes, request), None);
        }
        for other in [&b"\x05\0\0\x01\x03hush"[..], b"p\0\0\0\x09hush\0", b"Q\0\0\0\x02", b""] {
            for decoding in [MySql, Postgres] {
                assert_eq!((statement(decoding, other), reply(decoding, other)), (None, None));
            }
        }
        for (decoding, bytes, text) in [
            (MySql, &b"\x0b\0\0\x01\xff\xb5\x04#HY000no"[..], "(error) no"),
            (Postgres, b"E\0\0\0\x0cSx\0Mno\0\0Z", "(error) no"),
            (MySql, b"\x07\0\0\x01\0\x03\0\x02\0\0\0", "OK, affected rows: 3"),
            (Postgres, b"C\0\0\0\x0dUPDATE 1\0Z", "UPDATE 1"),
        ] {
            assert_eq!(reply(decoding, bytes).as_deref(), Some(text));
        }
    }
}
