//! HTTP requests and replies.

use bytes::Bytes;
use http::{HeaderMap, Method};

/// A request, for any instance.
#[derive(Debug, Clone)]
pub struct Request {
    /// Its method.
    pub method: Method,
    /// Its path and query, after the path of the base URL.
    pub target: String,
    /// Its headers. `Host` defaults to that of the base URL.
    pub headers: HeaderMap,
    /// Its body, which may be empty.
    pub body: String,
}

/// A complete reply.
#[derive(Debug, Clone)]
pub struct Reply {
    /// Its status code.
    pub status: u16,
    /// Its headers.
    pub headers: HeaderMap,
    /// Its body, decompressed and in UTF-8.
    pub body: Bytes,
}
