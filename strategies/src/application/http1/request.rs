//! The bytes of a request.

use std::io::{self, Write as _};

use http::Method;
use http::header::{CONNECTION, CONTENT_LENGTH, HOST, TRANSFER_ENCODING};

use super::syntax::has_element;
use crate::application::message::Request;

/// Enough for a typical request line and its headers, in bytes.
const HEAD_SIZE: usize = 512;

/// A request that is ready to be sent.
pub(crate) struct EncodedRequest {
    pub(super) bytes: Vec<u8>,
    /// Whether its method is `HEAD`, whose reply describes a body without having one.
    pub(super) is_head: bool,
    pub(super) keeps_alive: bool,
}

impl EncodedRequest {
    /// Completes `request` with the `host` and the `base_path` of an instance.
    pub(crate) fn new(request: &Request, host: &str, base_path: &str) -> io::Result<Self> {
        let Request { method, target, headers, body } = request;
        if target.bytes().any(|byte| byte == b' ' || byte.is_ascii_control()) {
            return Err(io::Error::other("the path has a space or a control character"));
        }

        let mut bytes = Vec::with_capacity(HEAD_SIZE + body.len());
        for part in [method.as_str(), " ", base_path, target, " HTTP/1.1\r\n"] {
            bytes.extend_from_slice(part.as_bytes());
        }

        if !headers.contains_key(HOST) {
            push_header("host", host.as_bytes(), &mut bytes);
        }
        for (name, value) in headers {
            // These two must describe the body as it is sent, with its variables filled in.
            if name != CONTENT_LENGTH && name != TRANSFER_ENCODING {
                push_header(name.as_str(), value.as_bytes(), &mut bytes);
            }
        }

        let length = body.len();
        if length > 0 && headers.contains_key(TRANSFER_ENCODING) {
            write!(bytes, "transfer-encoding: chunked\r\n\r\n{length:X}\r\n{body}\r\n0\r\n\r\n")?;
        } else if length > 0 || !method.is_safe() || headers.contains_key(CONTENT_LENGTH) {
            // Some servers reject a POST without a length, even if it has no body.
            write!(bytes, "content-length: {length}\r\n\r\n{body}")?;
        } else {
            bytes.extend_from_slice(b"\r\n");
        }

        let closes =
            headers.get(CONNECTION).is_some_and(|value| has_element(value.as_bytes(), "close"));
        Ok(Self { bytes, is_head: method == Method::HEAD, keeps_alive: !closes })
    }
}

fn push_header(name: &str, value: &[u8], bytes: &mut Vec<u8>) {
    for part in [name.as_bytes(), b": ", value, b"\r\n"] {
        bytes.extend_from_slice(part);
    }
}
