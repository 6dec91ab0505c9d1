//! Reads and writes the frames of the Redis protocol, for the proxies.

use std::io;

use itertools::Itertools as _;

/// The nesting limit of the parser. No Redis reply is nested this deeply.
const DEPTH_MAX: usize = 64;

/// A command or reply in RESP2 or RESP3, with its type byte. Unlike the client library's values, it
/// is written back byte for byte.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Frame {
    /// A frame of one line, such as a status, an error, a number or a null.
    Line(u8, Vec<u8>),
    /// A string that is preceded by its length.
    Blob(u8, Vec<u8>),
    /// An array, a set, a push message or a map. A map is a list of its keys and values.
    List(u8, Vec<Self>),
}

impl Frame {
    /// Takes the first frame from `bytes`, if it is complete.
    pub(crate) fn parse(bytes: &mut &[u8]) -> io::Result<Option<Self>> {
        let mut rest = *bytes;
        match Self::read(&mut rest, 0) {
            Ok(frame) => {
                *bytes = rest;
                Ok(Some(frame))
            }
            Err(io::ErrorKind::UnexpectedEof) => Ok(None),
            Err(kind) => Err(kind.into()),
        }
    }

    /// Reads one frame at this nesting `depth`. `UnexpectedEof` means that it is incomplete.
    fn read(bytes: &mut &[u8], depth: usize) -> Result<Self, io::ErrorKind> {
        use io::ErrorKind::{InvalidData, UnexpectedEof};
        let kind = *bytes.first().ok_or(UnexpectedEof)?;
        if depth >= DEPTH_MAX || !b"+-:,#(_$=!*~>%|".contains(&kind) {
            return Err(InvalidData);
        }

        let end = bytes.windows(2).position(|pair| pair == b"\r\n").ok_or(UnexpectedEof)?;
        let line = &bytes[1..end];
        *bytes = &bytes[end + 2..];

        let length = str::from_utf8(line).ok().and_then(|line| line.parse::<u32>().ok());
        Ok(match (kind, length.map(|length| length as usize)) {
            (b'$' | b'=' | b'!', Some(length)) => {
                let blob = bytes.split_off(..length + 2).ok_or(UnexpectedEof)?;
                Self::Blob(kind, blob[..length].to_vec())
            }
            (b'*' | b'~' | b'>' | b'%', Some(length)) => {
                let items = 0..length * Self::width(kind);
                Self::List(kind, items.map(|_| Self::read(bytes, depth + 1)).try_collect()?)
            }
            // The length -1 is the null of RESP2.
            (b'$' | b'*', None) if line != b"-1" => return Err(InvalidData),
            _ => Self::Line(kind, line.to_vec()),
        })
    }

    /// The number of items per counted element: two for a map (key and value), otherwise one.
    const fn width(kind: u8) -> usize {
        if kind == b'%' { 2 } else { 1 }
    }

    pub(crate) fn write(&self, out: &mut Vec<u8>) {
        let mut line = |parts: &[&[u8]]| out.extend(parts.iter().copied().flatten().chain(b"\r\n"));
        match self {
            Self::Line(kind, text) => line(&[&[*kind], text]),
            Self::Blob(kind, text) => {
                line(&[&[*kind], text.len().to_string().as_bytes(), b"\r\n", text]);
            }
            Self::List(kind, items) => {
                line(&[&[*kind], (items.len() / Self::width(*kind)).to_string().as_bytes()]);
                for item in items {
                    item.write(out);
                }
            }
        }
    }

    /// The frame as text; empty for a null, a list or binary data.
    pub(crate) fn text(&self) -> &str {
        match self {
            Self::Line(b'$' | b'*', _) | Self::List(..) => "",
            Self::Line(_, text) | Self::Blob(_, text) => str::from_utf8(text).unwrap_or_default(),
        }
    }

    /// Replaces the text of the frame. A frame that has no text, such as a null, becomes a string.
    pub(crate) fn set(&mut self, new: String) {
        match self {
            Self::Line(b'-' | b':' | b'+', text) | Self::Blob(_, text) => *text = new.into(),
            _ => *self = Self::Blob(b'$', new.into()),
        }
    }
}
