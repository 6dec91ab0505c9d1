//! Chunk sizes, lists in headers, and the result of parsing.

use std::io;

use httparse::Status;

/// As in `httparse`: the number of bytes that a value takes, and that value.
pub(super) type Parsed<T> = io::Result<Status<(usize, T)>>;

pub(super) fn chunk_length(bytes: &[u8]) -> Parsed<u64> {
    // httparse reads a size without digits as 0, which would end the body early.
    if bytes.first().is_some_and(|first| !first.is_ascii_hexdigit()) {
        return Err(malformed(httparse::InvalidChunkSize));
    }
    httparse::parse_chunk_size(bytes).map_err(malformed)
}

pub(super) fn malformed(why: impl std::fmt::Display) -> io::Error {
    io::Error::other(format!("the reply is not valid HTTP/1.1: {why}"))
}

/// The elements of a header whose `value` is a list.
pub(super) fn elements(value: &[u8]) -> impl Iterator<Item = &[u8]> {
    value.split(|byte| *byte == b',').map(<[u8]>::trim_ascii)
}

pub(super) fn has_element(value: &[u8], wanted: &str) -> bool {
    elements(value).any(|element| element.eq_ignore_ascii_case(wanted.as_bytes()))
}
