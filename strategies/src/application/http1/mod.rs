//! One HTTP/1.1 connection (RFC 9112), which its caller drives.
//! See docs/decisions/0028-http-connections.md.

mod head;
mod request;
mod syntax;
#[cfg(test)]
mod tests;

use std::future::poll_fn;
use std::io;
use std::pin::{Pin, pin};
use std::task::{Context, Poll, ready};

use futures_util::FutureExt as _;
use httparse::Status;
use tokio::io::{AsyncReadExt as _, AsyncWrite as _};
use tokio::task::unconstrained;

use self::head::{Framing, Head};
pub(super) use self::request::EncodedRequest;
use self::syntax::{Parsed, chunk_length, malformed};
use crate::application::body::{BODY_MAX, decoded, too_long};
use crate::application::message::Reply;
use crate::net::stream::Io;

/// The least space that a read is offered, in bytes.
const READ_SIZE: usize = 4096;

/// A connection with at most one request in flight.
pub(super) struct Connection {
    stream: Box<dyn Io>,
    /// The part of the request that is not written yet; `None` once all of it is flushed.
    outgoing: Option<Vec<u8>>,
    incoming: Vec<u8>,
    /// How many bytes of `incoming` are parsed.
    parsed: usize,
}

/// The result of a request.
pub(super) struct Exchange {
    pub(super) reply: Reply,
    /// The connection, if it can carry another request.
    pub(super) reusable: Option<Connection>,
}

impl Connection {
    pub(super) fn new(stream: Box<dyn Io>) -> Self {
        Self { stream, outgoing: None, incoming: Vec::new(), parsed: 0 }
    }

    /// Whether the server has neither closed this idle connection nor sent anything on it.
    pub(super) fn is_open(&mut self) -> bool {
        // A task that has used up its budget would otherwise see no input.
        unconstrained(self.stream.read(&mut [0])).now_or_never().is_none()
    }

    /// Sends `request`, and reads its final reply.
    pub(super) async fn exchange(mut self, request: EncodedRequest) -> io::Result<Exchange> {
        self.outgoing = Some(request.bytes);
        let mut head = self.read(Head::parse).await?;
        while head.is_interim() {
            head = self.read(Head::parse).await?;
        }

        let framing = if request.is_head { Framing::Length(0) } else { head.framing()? };
        let mut body = Vec::new();
        match framing {
            Framing::Length(length) => self.read_exactly(length, &mut body).await?,
            Framing::Chunked => self.read_chunks(&mut body).await?,
            Framing::UntilClosed => {
                while self.receive().await? > 0 {}
                body.extend_from_slice(self.unparsed());
            }
        }

        let is_reusable = request.keeps_alive
            && head.keeps_alive()
            && framing != Framing::UntilClosed
            && self.outgoing.is_none()
            && self.unparsed().is_empty();
        let body = decoded(&head.headers, body.into())?;
        let reply = Reply { status: head.status, headers: head.headers, body };
        Ok(Exchange { reply, reusable: is_reusable.then_some(self) })
    }

    async fn read_chunks(&mut self, body: &mut Vec<u8>) -> io::Result<()> {
        while let length @ 1.. = self.read(chunk_length).await? {
            self.read_exactly(length, body).await?;
            if self.skip_line().await? > 0 {
                return Err(malformed("a chunk exceeds its size"));
            }
        }

        // Trailers follow, up to an empty line.
        while self.skip_line().await? > 0 {}
        Ok(())
    }

    /// Reads up to the end of a line, and returns how many bytes preceded it.
    async fn skip_line(&mut self) -> io::Result<usize> {
        self.read(|bytes| {
            let end = bytes.windows(2).position(|pair| pair == b"\r\n");
            Ok(end.map_or(Status::Partial, |end| Status::Complete((end + 2, end))))
        })
        .await
    }

    /// Appends the next `length` bytes to `body`.
    async fn read_exactly(&mut self, length: u64, body: &mut Vec<u8>) -> io::Result<()> {
        let length = usize::try_from(length).unwrap_or(usize::MAX);
        if length > BODY_MAX - body.len() {
            return Err(io::Error::other(too_long()));
        }

        self.read(|bytes| {
            let Some(part) = bytes.get(..length) else { return Ok(Status::Partial) };
            body.extend_from_slice(part);
            Ok(Status::Complete((length, ())))
        })
        .await
    }

    /// Receives until `parse` finds a whole value.
    async fn read<T>(&mut self, mut parse: impl FnMut(&[u8]) -> Parsed<T>) -> io::Result<T> {
        loop {
            if let Status::Complete((length, value)) = parse(self.unparsed())? {
                self.parsed += length;
                return Ok(value);
            }
            if self.receive().await? == 0 {
                return Err(io::Error::other("connection closed before the reply was complete"));
            }
        }
    }

    fn unparsed(&self) -> &[u8] {
        &self.incoming[self.parsed..]
    }

    /// Waits for more input, and returns its length. It sends the request meanwhile, because a
    /// server may reply before it has read all of that.
    async fn receive(&mut self) -> io::Result<usize> {
        if self.unparsed().len() > BODY_MAX {
            return Err(io::Error::other(too_long()));
        }
        self.incoming.drain(..self.parsed);
        self.parsed = 0;
        self.incoming.reserve(READ_SIZE);

        poll_fn(|cx| {
            // After a failed write, the read gives an early reply or the end of the connection.
            let _ = self.poll_send(cx);
            pin!(self.stream.read_buf(&mut self.incoming)).poll(cx)
        })
        .await
    }

    fn poll_send(&mut self, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        let Some(outgoing) = &mut self.outgoing else { return Poll::Ready(Ok(())) };
        while !outgoing.is_empty() {
            match ready!(Pin::new(&mut self.stream).poll_write(cx, outgoing))? {
                0 => return Poll::Ready(Err(io::ErrorKind::WriteZero.into())),
                written => drop(outgoing.drain(..written)),
            }
        }

        ready!(Pin::new(&mut self.stream).poll_flush(cx))?;
        self.outgoing = None;
        Poll::Ready(Ok(()))
    }
}
