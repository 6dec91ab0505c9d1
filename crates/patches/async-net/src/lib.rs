//! A replacement for `async-net`, from which `zookeeper-client` gets its sockets: tokio connections
//! that run in the caller's runtime and send without delay.
//!
//! The crates.io version does its I/O on a separate thread, so each reply wakes that thread before
//! the waiting one. It also delays requests until earlier ones are acknowledged. The workspace
//! substitutes this crate (`[patch.crates-io]`), which implements what `zookeeper-client` uses and
//! adds a reply limit, TLS and throttles.

use std::collections::BTreeMap;
use std::fmt::Debug;
use std::io::{IoSlice, Result};
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use std::task::{Context, Poll, ready};

use futures_io::{AsyncRead, AsyncWrite};
use tokio::io::{AsyncRead as _, AsyncWrite as _, ReadBuf};
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::ClientConfig;
use tokio_rustls::rustls::pki_types::ServerName;

/// The maximum size of a reply from any server, in bytes.
pub const REPLY_MAX: usize = 16 << 20;

/// Fails if the bytes of a reply received so far exceed [`REPLY_MAX`].
pub fn check_reply_size(bytes: usize) -> Result<()> {
    if bytes > REPLY_MAX {
        return Err(std::io::Error::new(
            std::io::ErrorKind::InvalidData,
            format!("a reply exceeds the limit of {} MiB", REPLY_MAX >> 20),
        ));
    }
    Ok(())
}

/// A name that the client dials instead of a real host and port.
#[derive(Clone)]
struct Alias {
    route: (String, String, u16),
    tls: Option<(Arc<ClientConfig>, ServerName<'static>)>,
}

/// The alias at index `i` has the port `65535 - i`.
static ALIASES: Mutex<Vec<Alias>> = Mutex::new(Vec::new());

impl Alias {
    /// Replaces any earlier alias with the same route, and returns the address to dial.
    fn register(self) -> String {
        let mut all = ALIASES.lock().unwrap_or_else(PoisonError::into_inner);
        let index = all.iter().position(|it| it.route == self.route).unwrap_or(all.len());
        let address = format!("{}:{}", self.route.0, usize::from(u16::MAX) - index);
        match all.get_mut(index) {
            Some(known) => *known = self,
            None => all.push(self),
        }
        address
    }
}

/// Returns an address with the host name `name` that connects to `host` and `port` instead.
pub fn alias(name: &str, host: &str, port: u16) -> String {
    Alias { route: (name.to_owned(), host.to_owned(), port), tls: None }.register()
}

/// Returns an address that looks plain to the client, and connects to `host` and `port` over TLS.
pub fn encrypted(
    host: &str,
    port: u16,
    config: Arc<ClientConfig>,
    name: ServerName<'static>,
) -> String {
    Alias { route: ("tls".to_owned(), host.to_owned(), port), tls: Some((config, name)) }.register()
}

/// Decides when the bytes of one connection may be written.
pub trait Throttle: Debug + Send + Sync {
    /// Returns how many of `bytes` may be written now. `bytes` starts at the first unwritten byte.
    fn poll_admit(&mut self, cx: &mut Context<'_>, bytes: &[u8]) -> Poll<usize>;

    /// Records how many of the admitted bytes were actually written.
    fn written(&mut self, bytes: usize);
}

/// Writes as much of `bytes` as `throttle` admits.
#[inline]
pub fn poll_write(
    throttle: Option<&mut (impl Throttle + ?Sized)>,
    writer: &mut (impl tokio::io::AsyncWrite + Unpin),
    cx: &mut Context<'_>,
    bytes: &[u8],
) -> Poll<Result<usize>> {
    let Some(throttle) = throttle else { return Pin::new(writer).poll_write(cx, bytes) };
    let admitted = ready!(throttle.poll_admit(cx, bytes));
    let written = ready!(Pin::new(writer).poll_write(cx, &bytes[..admitted]))?;
    throttle.written(written);
    Poll::Ready(Ok(written))
}

type NewThrottle = Box<dyn Fn() -> Box<dyn Throttle> + Send>;

static THROTTLES: Mutex<BTreeMap<(String, u16), NewThrottle>> = Mutex::new(BTreeMap::new());

/// Gives every later connection to `host` and `port` a throttle from `new`.
pub fn throttle(host: &str, port: u16, new: NewThrottle) {
    THROTTLES.lock().unwrap_or_else(PoisonError::into_inner).insert((host.to_owned(), port), new);
}

trait Io: tokio::io::AsyncRead + tokio::io::AsyncWrite + Debug + Send + Sync + Unpin {}

impl<T: tokio::io::AsyncRead + tokio::io::AsyncWrite + Debug + Send + Sync + Unpin> Io for T {}

/// A connection over TCP, with or without TLS.
#[derive(Debug)]
pub struct TcpStream(
    Box<dyn Io>,
    /// Bytes read since the last write.
    usize,
    Option<Box<dyn Throttle>>,
);

impl TcpStream {
    /// Connects to a host and port, or to an [`alias`]. Must be called within a tokio runtime. If
    /// every address fails, returns the last error.
    pub async fn connect((host, port): (&str, u16)) -> Result<Self> {
        let aliased = ALIASES
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .get(usize::from(u16::MAX - port))
            .filter(|it| it.route.0 == host)
            .cloned();
        let (addresses, tls) = match aliased {
            Some(Alias { route: (_, host, port), tls }) => ((host, port), tls),
            None => ((host.to_owned(), port), None),
        };
        let server = (addresses.0.trim_matches(['[', ']']).to_owned(), addresses.1);
        let throttle =
            THROTTLES.lock().unwrap_or_else(PoisonError::into_inner).get(&server).map(|new| new());
        let stream = tokio::net::TcpStream::connect(addresses).await?;
        stream.set_nodelay(true)?;
        let stream: Box<dyn Io> = match tls {
            Some((config, name)) => {
                Box::new(Box::pin(TlsConnector::from(config).connect(name, stream)).await?)
            }
            None => Box::new(stream),
        };
        Ok(Self(stream, 0, throttle))
    }
}

impl AsyncRead for TcpStream {
    fn poll_read(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &mut [u8],
    ) -> Poll<Result<usize>> {
        let mut read = ReadBuf::new(buffer);
        ready!(Pin::new(&mut self.0).poll_read(cx, &mut read))?;
        self.1 += read.filled().len();
        check_reply_size(self.1)?;
        Poll::Ready(Ok(read.filled().len()))
    }
}

impl AsyncWrite for TcpStream {
    fn poll_write(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffer: &[u8],
    ) -> Poll<Result<usize>> {
        let Self(stream, read, throttle) = &mut *self;
        *read = 0;
        poll_write(throttle.as_deref_mut(), stream, cx, buffer)
    }

    fn poll_write_vectored(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
        buffers: &[IoSlice<'_>],
    ) -> Poll<Result<usize>> {
        if self.2.is_some() {
            let first = buffers.iter().find(|it| !it.is_empty());
            return self.poll_write(cx, first.map_or(&[], |it| it));
        }
        self.1 = 0;
        Pin::new(&mut self.0).poll_write_vectored(cx, buffers)
    }

    fn poll_flush(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<()>> {
        Pin::new(&mut self.0).poll_flush(cx)
    }

    fn poll_close(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Result<()>> {
        Pin::new(&mut self.0).poll_shutdown(cx)
    }
}
