//! Decodes RESP2 and RESP3 into text for timelines.

use itertools::Itertools as _;

/// Nesting beyond this depth is treated as invalid, which bounds the recursion.
const DEPTH_MAX: usize = 16;

/// One command or reply.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Frame {
    /// A string, which may need quotes.
    Text(String),
    /// A status, number or nil.
    Plain(String),
    Error(String),
    List(Vec<Self>),
}

/// Why no frame could be decoded.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Undecoded {
    Incomplete,
    Invalid,
}

/// Decodes the frame at the start of `bytes`, and advances `bytes` past it.
pub(super) fn decode(bytes: &mut &[u8]) -> Result<Frame, Undecoded> {
    let mut rest = *bytes;
    frame(&mut rest, 0).inspect(|_| *bytes = rest)
}

fn frame(bytes: &mut &[u8], depth: usize) -> Result<Frame, Undecoded> {
    let kind = *bytes.first().ok_or(Undecoded::Incomplete)?;
    if depth > DEPTH_MAX || !b"+-:,#(_$=!*~>%".contains(&kind) {
        return Err(Undecoded::Invalid);
    }
    let end = bytes.windows(2).position(|it| it == b"\r\n").ok_or(Undecoded::Incomplete)?;
    let line = String::from_utf8_lossy(&bytes[1..end]).into_owned();
    *bytes = &bytes[end + 2..];
    let length = || line.parse::<u32>().map(|it| it as usize).map_err(|_| Undecoded::Invalid);
    match kind {
        b'-' => Ok(Frame::Error(line)),
        b'+' | b':' | b',' | b'#' | b'(' => Ok(Frame::Plain(line)),
        _ if kind == b'_' || line == "-1" => Ok(Frame::Plain("(nil)".to_owned())),
        b'$' | b'=' | b'!' => {
            let (text, rest) =
                bytes.split_at_checked(length()? + 2).ok_or(Undecoded::Incomplete)?;
            *bytes = rest;
            let text = String::from_utf8_lossy(&text[..text.len() - 2]).into_owned();
            Ok(if kind == b'!' { Frame::Error(text) } else { Frame::Text(text) })
        }
        _ => {
            let items = length()? * if kind == b'%' { 2 } else { 1 };
            (0..items).map(|_| frame(bytes, depth + 1)).try_collect().map(Frame::List)
        }
    }
}

impl Frame {
    /// The first word of a list in upper case: the name of a command, or the kind of a message.
    pub(super) fn name(&self) -> String {
        match self {
            Self::List(items) => match items.first() {
                Some(Self::Text(name)) => name.to_ascii_uppercase(),
                _ => String::new(),
            },
            _ => String::new(),
        }
    }

    /// The frame as `redis-cli` takes a command. `safe` masks and shortens each string.
    pub(super) fn as_command(&self, safe: &dyn Fn(&str) -> String) -> String {
        match self {
            Self::List(words) => words.iter().map(|it| it.as_reply(safe)).join(" "),
            other => other.as_reply(safe),
        }
    }

    pub(super) fn as_reply(&self, safe: &dyn Fn(&str) -> String) -> String {
        match self {
            Self::Text(text) => match safe(text) {
                text if text.is_empty() || text.contains(' ') => format!("\"{text}\""),
                text => text,
            },
            Self::Plain(text) => safe(text),
            Self::Error(text) => format!("(error) {}", safe(text)),
            Self::List(items) => {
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
                assert_eq!((decode(&mut prefix), prefix.len()), (Err(Undecoded::Incomplete), end));
            }
            let mut whole = bytes.as_bytes();
            assert_eq!(decode(&mut whole).unwrap().as_reply(&str::to_owned), text);
            assert!(whole.is_empty());
        }
    }

    #[test]
    fn other_protocols_and_deep_nesting_are_invalid() {
        for bytes in ["\0\0\0\x2d".to_owned(), "$x\r\n".to_owned(), "*1\r\n".repeat(99)] {
            assert_eq!(decode(&mut bytes.as_bytes()), Err(Undecoded::Invalid));
        }
    }
}
