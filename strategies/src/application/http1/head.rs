//! The status line and the headers of a reply.

use std::io;
use std::mem::MaybeUninit;

use httparse::{ParserConfig, Response, Status};

use super::syntax::{Parsed, elements, has_element, malformed};
use crate::application::message::ReplyHeaders;

const HEADERS_MAX: usize = 100;
const SWITCHING_PROTOCOLS: u16 = 101;
const NO_CONTENT: u16 = 204;
const NOT_MODIFIED: u16 = 304;

/// What marks the end of a body.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Framing {
    Length(u64),
    Chunked,
    UntilClosed,
}

/// What precedes the body.
pub(super) struct Head {
    pub(super) status: u16,
    pub(super) headers: ReplyHeaders,
    is_version_1_0: bool,
}

impl Head {
    pub(super) fn parse(bytes: &[u8]) -> Parsed<Self> {
        let mut space = [const { MaybeUninit::uninit() }; HEADERS_MAX];
        let mut response = Response::new(&mut []);
        let parsed = ParserConfig::default()
            .parse_response_with_uninit_headers(&mut response, bytes, &mut space)
            .map_err(malformed)?;
        let Status::Complete(length) = parsed else { return Ok(Status::Partial) };
        let Some(status @ 100..) = response.code else {
            return Err(malformed(httparse::Error::Status));
        };

        let mut headers = ReplyHeaders::with_capacity(response.headers.len(), length);
        for header in &*response.headers {
            headers.push(header.name, header.value);
        }

        let is_version_1_0 = response.version == Some(0);
        Ok(Status::Complete((length, Self { status, headers, is_version_1_0 })))
    }

    /// Whether the final reply is still to come, as after `100 Continue`.
    pub(super) fn is_interim(&self) -> bool {
        self.status < 200 && self.status != SWITCHING_PROTOCOLS
    }

    /// Whether the server accepts another request on the connection.
    pub(super) fn keeps_alive(&self) -> bool {
        let says =
            |option| self.headers.get_all("connection").any(|value| has_element(value, option));
        if self.status == SWITCHING_PROTOCOLS || says("close") {
            return false;
        }
        !self.is_version_1_0 || says("keep-alive")
    }

    /// Follows section 6.3 of RFC 9112, for any method but `HEAD`.
    pub(super) fn framing(&self) -> io::Result<Framing> {
        if matches!(self.status, SWITCHING_PROTOCOLS | NO_CONTENT | NOT_MODIFIED) {
            return Ok(Framing::Length(0));
        }

        if let Some(coding) = self.headers.get_all("transfer-encoding").flat_map(elements).last() {
            let is_chunked = coding.eq_ignore_ascii_case(b"chunked");
            return Ok(if is_chunked { Framing::Chunked } else { Framing::UntilClosed });
        }

        let mut lengths = self.headers.get_all("content-length").flat_map(elements).map(decimal);
        match lengths.next() {
            None => Ok(Framing::UntilClosed),
            Some(Some(first)) if lengths.all(|other| other == Some(first)) => {
                Ok(Framing::Length(first))
            }
            Some(_) => Err(malformed("invalid Content-Length")),
        }
    }
}

fn decimal(digits: &[u8]) -> Option<u64> {
    str::from_utf8(digits).ok()?.parse().ok()
}
