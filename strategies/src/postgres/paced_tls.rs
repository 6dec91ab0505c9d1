//! Applies the ceiling of a connection before its requests are encrypted, where their statements
//! can be counted.

use std::io;
use std::pin::Pin;
use std::task::{Context, Poll};

use futures_util::future::BoxFuture;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio_postgres::tls::{ChannelBinding, TlsConnect, TlsStream};

use crate::net::ceiling::Pacer;
use crate::net::stream::Stream;

/// A TLS connector that moves the pacer from the socket to the encrypted stream.
pub(super) struct PacedTls<T>(pub(super) T);

pub(super) struct Paced<S> {
    io: S,
    pacer: Option<Pacer>,
}

impl<T: TlsConnect<Stream, Future: Send + 'static>> TlsConnect<Stream> for PacedTls<T> {
    type Stream = Paced<T::Stream>;
    type Error = T::Error;
    type Future = BoxFuture<'static, Result<Self::Stream, T::Error>>;

    fn connect(self, mut stream: Stream) -> Self::Future {
        let pacer = stream.pacer.take();
        let connecting = self.0.connect(stream);
        Box::pin(async move { Ok(Paced { io: connecting.await?, pacer }) })
    }
}

impl<S: TlsStream + Unpin> TlsStream for Paced<S> {
    fn channel_binding(&self) -> ChannelBinding {
        self.io.channel_binding()
    }
}

impl<S: AsyncRead + Unpin> AsyncRead for Paced<S> {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_read(cx, buffer)
    }
}

impl<S: AsyncWrite + Unpin> AsyncWrite for Paced<S> {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let Self { io, pacer } = &mut *self;
        async_net::poll_write(pacer.as_mut(), io, cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}
