//! Streams to servers, over TCP, TLS or a Unix socket.

use std::io;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll, ready};

pub use async_net::{REPLY_MAX, check_reply_size};
use rustls::pki_types::ServerName;
use tokio::io::{AsyncRead, AsyncWrite, ReadBuf};
use tokio::net::{TcpStream, UnixStream};
use tokio_rustls::TlsConnector;

use crate::net::address::{ServerAddress, split_host};
use crate::net::ceiling::Pacer;
use crate::net::tls;

/// A socket, with or without TLS.
pub(crate) trait Io: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Io for T {}

/// A connection with a limit on reply size: reads fail after more than [`REPLY_MAX`] bytes since
/// the last write.
pub(crate) struct Stream {
    io: Box<dyn Io>,
    /// The number of bytes read since the last write.
    read: usize,
    pub(crate) pacer: Option<Pacer>,
    /// Whether Redis may push pub/sub messages on this stream. They arrive without a write, so the
    /// end of a line also resets `read`.
    pub(crate) subscribed: bool,
}

impl Stream {
    /// Connects to the first server of `address`, without TLS.
    pub(crate) async fn plain(address: &ServerAddress, nodelay: bool) -> io::Result<Self> {
        let io: Box<dyn Io> = if let Some(path) = address.socket() {
            Box::new(UnixStream::connect(path).await?)
        } else {
            let (host, port) = split_host(address.hosts().next().unwrap_or_default());
            let default = || address.protocol().map(|it| it.default_port).map_err(io::Error::other);
            let stream = TcpStream::connect((host, port.map_or_else(default, Ok)?)).await?;
            stream.set_nodelay(nodelay)?;
            Box::new(stream)
        };
        Ok(Self { io, read: 0, pacer: Pacer::of(address)?, subscribed: false })
    }

    /// Like `plain`, but with TLS if the address requires it.
    pub(crate) async fn open(address: &ServerAddress, nodelay: bool) -> io::Result<Self> {
        let stream = Self::plain(address, nodelay).await?;
        if address.is_encrypted() { Box::pin(stream.encrypt(address)).await } else { Ok(stream) }
    }

    pub(super) async fn encrypt(self, address: &ServerAddress) -> io::Result<Self> {
        let name = ServerName::try_from(server_name(address)).map_err(io::Error::other)?;
        let io = TlsConnector::from(Arc::new(tls::config(address)?)).connect(name, self.io).await?;
        Ok(Self { io: Box::new(io), ..self })
    }
}

/// Connects to the first server of `address` on behalf of another process. The relayed requests
/// count as load against the server's rate limit.
pub async fn relay(
    address: &ServerAddress,
) -> io::Result<impl AsyncRead + AsyncWrite + Unpin + use<>> {
    let mut stream = Stream::open(address, true).await?;
    stream.subscribed = true;
    if let Some(pacer) = &mut stream.pacer {
        pacer.load = true;
    }
    Ok(stream)
}

/// The TLS server name for the first server of `address`.
pub(crate) fn server_name(address: &ServerAddress) -> String {
    address
        .option(tls::NAME)
        .unwrap_or_else(|| split_host(address.hosts().next().unwrap_or_default()).0.to_owned())
}

impl AsyncRead for Stream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut ReadBuf<'_>,
    ) -> Poll<io::Result<()>> {
        check_reply_size(self.read)?;

        let before = buffer.filled().len();
        ready!(Pin::new(&mut self.io).poll_read(cx, buffer))?;

        let new = &buffer.filled()[before..];
        self.read =
            if self.subscribed && new.ends_with(b"\r\n") { 0 } else { self.read + new.len() };
        Poll::Ready(Ok(()))
    }
}

impl AsyncWrite for Stream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        bytes: &[u8],
    ) -> Poll<io::Result<usize>> {
        let Self { io, read, pacer, .. } = &mut *self;
        *read = 0;
        async_net::poll_write(pacer.as_mut(), io, cx, bytes)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_flush(cx)
    }

    fn poll_shutdown(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<io::Result<()>> {
        Pin::new(&mut self.io).poll_shutdown(cx)
    }
}
