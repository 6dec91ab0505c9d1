//! Turns a file that a user has written or exported into text.

use std::borrow::Cow;

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{Encoding, UTF_8};

/// The guess needs a few hundred bytes outside ASCII, and is too slow for the whole of a large file.
const SAMPLE: usize = 1 << 16;

/// The likely encoding of a file that begins with `head`, unless it has a byte order mark.
pub(super) fn guess(head: &[u8]) -> &'static Encoding {
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&head[..head.len().min(Encoding::ascii_valid_up_to(head) + SAMPLE)], false);
    // Without this hint, a few Chinese words are often taken for Korean or Cyrillic. With it, Western
    // text that is also valid GBK is taken for that, so a guess is shown to the user.
    detector.guess(Some(b"cn"), Utf8Detection::Allow)
}

/// The name of `encoding` if it can be a wrong guess, which a Unicode encoding is not.
pub(super) fn name_if_guessed(encoding: &'static Encoding) -> Option<&'static str> {
    (encoding.output_encoding() != UTF_8).then(|| encoding.name())
}

/// The name of the encoding that [`decode`] reads `bytes` in, if that is a guess.
pub fn guessed(bytes: &[u8]) -> Option<&'static str> {
    name_if_guessed(guess(bytes).decode(bytes).1)
}

/// The text of a file, without its byte order mark.
pub fn decode(bytes: &[u8]) -> Cow<'_, str> {
    guess(bytes).decode(bytes).0
}

#[cfg(test)]
mod tests {
    use encoding_rs::{GBK, WINDOWS_1252};

    use super::*;

    #[test]
    fn short_texts_are_read_in_the_encodings_of_the_manual() {
        for text in ["# 库存\n", "key: 梨\n", "user\n李四\n王五\n", "小时模式的"] {
            let marked = format!("\u{feff}{text}");
            let utf16: Vec<u8> = marked.encode_utf16().flat_map(u16::to_le_bytes).collect();
            for bytes in [&*GBK.encode(text).0, &UTF_8.encode(text).0, marked.as_bytes(), &utf16] {
                assert_eq!(decode(bytes), text);
            }
        }
        let western = "1,Zürich\n2,café\n";
        assert_eq!(decode(&WINDOWS_1252.encode(western).0), western);
    }
}
