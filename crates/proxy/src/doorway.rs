//! The proxy's listening socket, which can be closed and reopened without losing its port to
//! another process.

use std::fs::{self, File};
use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::os::fd::{AsRawFd, OwnedFd};
use std::rc::Rc;
use std::sync::atomic::Ordering;
use std::sync::mpsc;
use std::time::Duration;

use tokio::net::{TcpListener, TcpSocket, UnixListener};
use tokio::sync::watch;
use tokio::task::JoinSet;

use crate::adapter::Listen;
use crate::condition::{Condition, Door};
use crate::connection::proxy_connection;
use crate::link::Link;

/// The length of the accept queue.
const BACKLOG: u32 = 1024;

/// The pause after a failed accept, for example when file descriptors run out.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(10);

/// An address that stays reserved while connections are refused.
#[derive(Debug)]
pub(crate) enum ReservedAddress {
    Tcp {
        /// Bound and never listening, so that no other process can take the port.
        _holder: TcpSocket,
        address: SocketAddr,
    },
    Unix {
        directory: File,
        name: String,
    },
}

enum Listener {
    Tcp(TcpListener),
    Unix(UnixListener),
}

impl ReservedAddress {
    pub(crate) fn reserve(listen: &Listen) -> io::Result<Self> {
        let port = match listen {
            Listen::AnyPort => 0,
            Listen::Port(port) => *port,
            Listen::Unix { directory, name } => {
                fs::create_dir_all(directory)?;
                return Ok(Self::Unix { directory: File::open(directory)?, name: name.clone() });
            }
        };
        let holder = socket((Ipv4Addr::LOCALHOST, port).into())?;
        Ok(Self::Tcp { address: holder.local_addr()?, _holder: holder })
    }

    /// The port; 0 for a Unix socket.
    pub(crate) const fn port(&self) -> u16 {
        match self {
            Self::Tcp { address, .. } => address.port(),
            Self::Unix { .. } => 0,
        }
    }

    fn open(&self) -> io::Result<Listener> {
        match self {
            Self::Tcp { address, .. } => socket(*address)?.listen(BACKLOG).map(Listener::Tcp),
            Self::Unix { directory, name } => {
                // The real path may exceed the 107 bytes that a socket address can hold.
                let path = format!("/proc/self/fd/{}/{name}", directory.as_raw_fd());
                // The file exists only if the socket was open before.
                let _ = fs::remove_file(&path);
                UnixListener::bind(path).map(Listener::Unix)
            }
        }
    }

    /// Accepts connections according to `conditions` until their sender is dropped. Reports on
    /// `started` whether it could start listening.
    pub(crate) async fn serve(
        self,
        link: Rc<Link>,
        mut conditions: watch::Receiver<Condition>,
        started: &mpsc::Sender<io::Result<()>>,
    ) {
        let mut connections = JoinSet::new();
        connections.spawn_local({
            let timer = Rc::clone(&link.timer);
            // Fails only for a deadline outside the clock's range.
            async move { drop(timer.drive().await) }
        });

        let mut listener = match self.open() {
            Ok(listener) => Some(listener),
            // The send fails only if the starting thread is no longer waiting.
            Err(error) => return drop(started.send(Err(error))),
        };
        link.meters.listening.store(true, Ordering::Relaxed);
        let _ = started.send(Ok(()));

        loop {
            tokio::select! {
                biased;
                changed = conditions.changed() => {
                    if changed.is_err() {
                        return;
                    }
                    let refuses = conditions.borrow_and_update().door == Door::Refuse
                        || link.meters.refusing.load(Ordering::Relaxed);
                    self.update_listener(&mut listener, refuses);
                    link.meters.listening.store(listener.is_some(), Ordering::Relaxed);
                }
                // Remove the tasks of connections that have ended.
                Some(_) = connections.join_next() => {}
                accepted = accept(listener.as_ref()), if listener.is_some() => match accepted {
                    Ok(client) => {
                        let connection = proxy_connection(Rc::clone(&link), client, conditions.clone());
                        connections.spawn_local(connection);
                    }
                    Err(_) => link.timer.sleep(ACCEPT_BACKOFF).await,
                },
            }
        }
    }

    /// Opens or closes the listener. A failure to reopen shows as `listening: false` in the proxy's
    /// `Counts`.
    fn update_listener(&self, listener: &mut Option<Listener>, refuses: bool) {
        if refuses {
            *listener = None;
        } else if listener.is_none() {
            *listener = self.open().ok();
        }
    }
}

/// Accepts the next connection. Without a listener it never completes.
async fn accept(listener: Option<&Listener>) -> io::Result<tokio::net::TcpStream> {
    match listener {
        Some(Listener::Tcp(listener)) => Ok(listener.accept().await?.0),
        Some(Listener::Unix(listener)) => {
            // Reading, writing and shutting down are the same for every stream socket.
            let socket = OwnedFd::from(listener.accept().await?.0.into_std()?);
            tokio::net::TcpStream::from_std(socket.into())
        }
        None => std::future::pending().await,
    }
}

fn socket(address: SocketAddr) -> io::Result<TcpSocket> {
    let socket = TcpSocket::new_v4()?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    Ok(socket)
}
