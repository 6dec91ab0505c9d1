//! Finds an HTTP request in the text of a log.

use memchr::{memchr, memchr_iter, memchr2, memrchr};

const METHODS: [&[u8]; 7] = [b"GET", b"POST", b"PUT", b"PATCH", b"DELETE", b"HEAD", b"OPTIONS"];
const VERSION: &[u8] = b" HTTP/";

/// A text, and the parts of its request that have columns of their own.
#[derive(Clone, Copy)]
pub(crate) struct Parts<'a> {
    pub(crate) method: Option<&'a [u8]>,
    pub(crate) text: &'a [u8],
    pub(crate) query: Option<&'a [u8]>,
}

impl Parts<'_> {
    /// Writes `METHOD path?query` into `joined`.
    pub(super) fn join(self, joined: &mut Vec<u8>) {
        joined.clear();
        if let Some(method) = self.method.filter(|method| !self.text.starts_with(method)) {
            joined.extend_from_slice(method);
            joined.push(b' ');
        }

        let text = without_version(self.text);
        joined.extend_from_slice(text);
        if let Some(query) = self.query.filter(|_| !text.contains(&b'?')) {
            joined.push(b'?');
            joined.extend_from_slice(query.strip_prefix(b"?").unwrap_or(query));
        }
    }

    /// The same, with only the request of a text that has more, such as a line of an access log.
    pub(super) fn narrowed(self) -> Self {
        within(self.text).map_or(self, |(text, _)| Self { text, ..self })
    }
}

pub(super) fn is_method(word: &[u8]) -> bool {
    METHODS.contains(&word)
}

fn without_version(request: &[u8]) -> &[u8] {
    let version = memrchr(b' ', request).filter(|at| request[*at..].starts_with(VERSION));
    &request[..version.unwrap_or(request.len())]
}

/// The first `METHOD target` in `text`, and the text after it and its version.
pub(super) fn within(text: &[u8]) -> Option<(&[u8], &[u8])> {
    memchr_iter(b' ', text).find_map(|space| {
        let before = &text[..space];
        let target = &text[space + 1..];
        let letters = before.iter().rev().take_while(|it| it.is_ascii_alphabetic()).count();
        let start = space - letters;
        if !is_method(&before[start..]) || !target.starts_with(b"/") && !target.starts_with(b"http")
        {
            return None;
        }

        let end = space + 1 + memchr2(b' ', b'"', target).unwrap_or(target.len());
        let rest = &text[end..];
        let quote = memchr(b'"', rest).filter(|at| *at == 0 || rest.starts_with(VERSION));
        Some((&text[start..end], &rest[quote.map_or(0, |at| at + 1)..]))
    })
}

/// The target of `request`, without its query.
pub(super) fn path(request: &[u8]) -> Option<&[u8]> {
    let request = without_version(request);
    request[memchr(b' ', request)? + 1..].split(|byte| *byte == b'?').next()
}
