//! One HTTP/1.1 connection of `hyper`.
//!
//! The worker that waits for a reply also drives the connection. A task for each connection would
//! cost two trips through the scheduler for each request.

#[cfg(test)]
mod tests;

use std::borrow::Cow;
use std::error::Error;
use std::future::poll_fn;
use std::io::{self, ErrorKind};
use std::pin::{Pin, pin};
use std::task::{Context, Waker};

use bytes::Bytes;
use futures_util::FutureExt as _;
use http::header::{CONTENT_LENGTH, HOST, TRANSFER_ENCODING};
use http::{HeaderValue, Response};
use http_body_util::{BodyExt as _, Full, Limited};
use hyper::body::Incoming;
use hyper::client::conn::http1::{self, Builder, SendRequest};
use hyper_util::rt::TokioIo;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use tokio::task::unconstrained;

use crate::application::body::{BODY_MAX, decoded, too_long};
use crate::application::message::{Reply, Request};
use crate::net::stream::Io;

/// The characters that are not valid in a path or a query, and that browsers encode there.
const NOT_IN_TARGET: &AsciiSet = &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>').add(b'`');

type HttpRequest = http::Request<Full<Bytes>>;
type Transport = http1::Connection<TokioIo<Box<dyn Io>>, Full<Bytes>>;

/// A connection with at most one request in flight.
pub(super) struct Connection {
    sender: SendRequest<Full<Bytes>>,
    /// Reads and writes while it is polled; `None` once the connection has ended.
    io: Option<Box<Transport>>,
}

/// Completes `request` with the `host` and the `base_path` of an instance.
pub(super) fn addressed(
    request: Request,
    host: &HeaderValue,
    base_path: &str,
) -> Result<HttpRequest, http::Error> {
    let Request { method, target, mut headers, body } = request;
    headers.entry(HOST).or_insert_with(|| host.clone());

    // These two must describe the body as it is sent, with its variables filled in. Some servers
    // reject a POST without a length, even if it has no body.
    let had_length = headers.remove(CONTENT_LENGTH).is_some();
    if headers.remove(TRANSFER_ENCODING).is_some() && !body.is_empty() {
        headers.insert(TRANSFER_ENCODING, HeaderValue::from_static("chunked"));
    } else if body.is_empty() && (had_length || !method.is_safe()) {
        headers.insert(CONTENT_LENGTH, HeaderValue::from_static("0"));
    }

    let path = match Cow::from(utf8_percent_encode(&target, NOT_IN_TARGET)) {
        Cow::Borrowed(_) if base_path.is_empty() => target,
        encoded => format!("{base_path}{encoded}"),
    };

    let mut request = HttpRequest::new(body.into());
    *request.method_mut() = method;
    *request.uri_mut() = path.try_into()?;
    *request.headers_mut() = headers;
    Ok(request)
}

impl Connection {
    pub(super) async fn new(stream: Box<dyn Io>) -> hyper::Result<Self> {
        let (sender, io) = Builder::new()
            // A request is short, so copying it costs less than a vectored write.
            .writev(false)
            .allow_obsolete_multiline_headers_in_responses(true)
            .handshake(TokioIo::new(stream))
            .await?;
        Ok(Self { sender, io: Some(Box::new(io)) })
    }

    /// Whether it can carry another request: nobody has closed it, and the server has sent nothing
    /// since its last reply.
    pub(super) fn is_ready(&mut self) -> bool {
        // A task that has used up its budget would otherwise see no input.
        unconstrained(async { self.drive(&mut Context::from_waker(Waker::noop())) }).now_or_never();
        self.sender.is_ready()
    }

    /// Sends `request`, and reads its final reply.
    pub(super) async fn exchange(&mut self, request: HttpRequest) -> io::Result<Reply> {
        let response = self.sender.send_request(request);
        let mut reply = pin!(unconstrained(async { read(response.await.map_err(failed)?).await }));
        poll_fn(|cx| {
            self.drive(cx);
            // The reply advances only when the connection does, so it need not wake this task.
            reply.as_mut().poll(&mut Context::from_waker(Waker::noop()))
        })
        .await
    }

    /// Reads and writes what is possible now. An error also reaches the request in flight.
    fn drive(&mut self, cx: &mut Context<'_>) {
        self.io.take_if(|io| Pin::new(&mut **io).poll(cx).is_ready());
    }
}

async fn read(response: Response<Incoming>) -> io::Result<Reply> {
    let (head, body) = response.into_parts();
    let body = Limited::new(body, BODY_MAX).collect().await.map_err(|error| {
        error.downcast().map_or_else(|_| io::Error::other(too_long()), |error| failed(*error))
    })?;

    let body = decoded(&head.headers, body.to_bytes())?;
    Ok(Reply { status: head.status.as_u16(), headers: head.headers, body })
}

fn failed(error: hyper::Error) -> io::Error {
    // `hyper` reports the framing of a body through an I/O error.
    let cause = error.source().and_then(|it| it.downcast_ref::<io::Error>());
    let invalid =
        |why: &dyn Error| io::Error::other(format!("the reply is not valid HTTP/1.1: {why}"));
    match cause.map(|it| (it.kind(), it)) {
        _ if error.is_parse() => invalid(&error),
        Some((ErrorKind::InvalidInput | ErrorKind::InvalidData, cause)) => invalid(cause),
        Some((ErrorKind::UnexpectedEof, _)) => {
            io::Error::other("connection closed before the end of the reply")
        }
        _ => io::Error::other(error),
    }
}
