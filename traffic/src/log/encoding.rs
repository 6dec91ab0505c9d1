//! Recognises the encoding of a file that a user has written or exported.

use encoding_rs::{Encoding, GB18030, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};

/// The number of bytes in which the zeros of UTF-16 are counted.
const SAMPLE: usize = 1 << 16;

/// A short text in GBK may have this many characters that are also valid in UTF-8.
const COINCIDENCES_MAX: usize = 8;

/// The encoding of `text`: UTF-8, UTF-16, GB18030, which includes GBK, or else Windows-1252. A few
/// bad bytes do not make a file in UTF-8 another encoding.
pub fn encoding_of(text: &[u8]) -> &'static Encoding {
    if let Some((encoding, _)) = Encoding::for_bom(text) {
        return encoding;
    }
    if let Some(encoding) = unmarked_utf16(&text[..text.len().min(SAMPLE)]) {
        return encoding;
    }
    if str::from_utf8(text).is_ok() {
        return UTF_8;
    }

    let invalid = text.utf8_chunks().filter(|chunk| !chunk.invalid().is_empty()).count();
    let characters = text.utf8_chunks().flat_map(|chunk| chunk.valid().chars());
    let valid = characters.filter(|it| !it.is_ascii()).count();
    let is_mostly_utf8 = valid >= 2 * invalid;

    let may_be_chinese = !is_mostly_utf8 || valid <= COINCIDENCES_MAX;
    if may_be_chinese && GB18030.decode_without_bom_handling_and_without_replacement(text).is_some()
    {
        return GB18030;
    }
    if is_mostly_utf8 { UTF_8 } else { WINDOWS_1252 }
}

/// Recognises UTF-16 that begins with ASCII or mostly consists of it. Every other byte is then zero.
fn unmarked_utf16(head: &[u8]) -> Option<&'static Encoding> {
    let zeros = |first| head.iter().skip(first).step_by(2).filter(|byte| **byte == 0).count();
    let prevail = |these: usize, others: usize| these > head.len() / 4 && others < these / 10;
    match head {
        _ if prevail(zeros(1), zeros(0)) => Some(UTF_16LE),
        _ if prevail(zeros(0), zeros(1)) => Some(UTF_16BE),
        [b'\t'..=b'~', 0, ..] => Some(UTF_16LE),
        [0, b'\t'..=b'~', ..] => Some(UTF_16BE),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_encoding_is_recognised_without_a_mark() {
        for text in ["#秒杀活动的用户", "用户,token,created_at"] {
            let utf16 = |order: fn(u16) -> [u8; 2]| -> Vec<u8> {
                text.encode_utf16().flat_map(order).collect()
            };
            assert_eq!(encoding_of(&utf16(u16::to_le_bytes)), UTF_16LE);
            assert_eq!(encoding_of(&utf16(u16::to_be_bytes)), UTF_16BE);
            assert_eq!(encoding_of(&GB18030.encode(text).0), GB18030);
            assert_eq!(encoding_of(&[text.as_bytes(), b"\xff"].concat()), UTF_8);
        }
        assert_eq!(encoding_of(b"caf\xe9\n"), WINDOWS_1252);
        // The first four characters are also valid in UTF-8.
        assert_eq!(encoding_of(&GB18030.encode("小时模式的").0), GB18030);
    }
}
