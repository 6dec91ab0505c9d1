//! Redis commands and replies as text for timelines.

use history::timeline::meaning::{Answered, SignOfNoEffect};
use itertools::Itertools as _;

use crate::resp::Frame;

impl Frame {
    /// The first word of a list in upper case: the name of a command, or the kind of a message.
    pub(super) fn name(&self) -> String {
        match self {
            Self::List(_, items) => match items.first() {
                Some(name @ Self::Blob(..)) => name.text().to_ascii_uppercase(),
                _ => String::new(),
            },
            _ => String::new(),
        }
    }

    /// The words of a command.
    pub(super) fn words(&self) -> Vec<&[u8]> {
        let Self::List(_, items) = self else { return Vec::new() };
        let blobs = items.iter().filter_map(|item| match item {
            Self::Blob(_, word) => Some(&word[..]),
            _ => None,
        });
        blobs.collect()
    }

    /// The reply with which this command says that it has changed nothing, if it has one.
    pub(super) fn sign_of_no_effect(&self) -> Option<SignOfNoEffect> {
        // The options of `SET` follow its key and its value.
        let has_get_option =
            self.words().iter().skip(3).any(|word| word.eq_ignore_ascii_case(b"GET"));
        SignOfNoEffect::of_redis(&self.name(), has_get_option)
    }

    /// What this reply says about a command with this `sign`.
    pub(super) fn outcome(&self, sign: Option<SignOfNoEffect>) -> Answered {
        let (Self::Line(kind, text) | Self::Blob(kind @ b'!', text)) = self else {
            return Answered::Value;
        };
        match (kind, &text[..], sign) {
            (b'-' | b'!', ..) => Answered::Error,
            (b'_' | b'$' | b'*', _, Some(SignOfNoEffect::Nil))
            | (b':', b"0", Some(SignOfNoEffect::Zero)) => Answered::NoEffect,
            (b':', b"1", _) | (b'+', b"OK", _) => Answered::Success,
            _ => Answered::Value,
        }
    }

    /// The frame as `redis-cli` takes a command. `safe` masks and shortens each string.
    pub(super) fn as_command(&self, safe: &dyn Fn(&str) -> String) -> String {
        match self {
            Self::List(_, words) => words.iter().map(|it| it.as_reply(safe)).join(" "),
            other => other.as_reply(safe),
        }
    }

    /// The frame as the text of a reply. `safe` masks and shortens each string.
    pub(super) fn as_reply(&self, safe: &dyn Fn(&str) -> String) -> String {
        let shown = |bytes: &[u8]| safe(&String::from_utf8_lossy(bytes));
        match self {
            Self::Line(b'-', text) | Self::Blob(b'!', text) => format!("(error) {}", shown(text)),
            Self::Line(b'_' | b'$' | b'*', _) => "(nil)".to_owned(),
            Self::Line(_, text) => shown(text),
            Self::Blob(_, text) => match shown(text) {
                text if text.is_empty() || text.contains(' ') => format!("\"{text}\""),
                text => text,
            },
            Self::List(_, items) => {
                format!("[{}]", items.iter().map(|it| it.as_reply(safe)).join(", "))
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_prefix_of_a_frame_is_incomplete_and_the_whole_is_decoded() {
        for (bytes, text) in [
            ("*3\r\n$3\r\nSET\r\n$4\r\na\r\nb\r\n$0\r\n\r\n", "[SET, a\r\nb, \"\"]"),
            ("$-1\r\n", "(nil)"),
            ("_\r\n", "(nil)"),
            ("-NOSCRIPT no such script\r\n", "(error) NOSCRIPT no such script"),
            ("%1\r\n+a\r\n*2\r\n:-1\r\n*-1\r\n", "[a, [-1, (nil)]]"),
        ] {
            for end in 0..bytes.len() {
                let mut prefix = &bytes.as_bytes()[..end];
                assert_eq!((Frame::parse(&mut prefix).unwrap(), prefix.len()), (None, end));
            }
            let mut whole = bytes.as_bytes();
            assert_eq!(Frame::parse(&mut whole).unwrap().unwrap().as_reply(&str::to_owned), text);
            assert_eq!(whole, b"");
        }
    }

    #[test]
    fn other_protocols_and_deep_nesting_are_invalid() {
        for bytes in ["\0\0\0\x2d".to_owned(), "$x\r\n".to_owned(), "*1\r\n".repeat(99)] {
            assert!(Frame::parse(&mut bytes.as_bytes()).is_err(), "{bytes:?}");
        }
    }
}
