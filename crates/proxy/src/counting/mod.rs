//! The proxy between drivers (processes of real client libraries) and an external deployment that
//! has a ceiling: a limit on commands per second and on connections. It passes the commands through
//! the deployment's rate limiter (its meter), and caps the number of upstream connections.
//!
//! [`CountingProxy::route`] opens a local port for each server in an address, and returns an
//! address with those ports for the driver. Each accepted connection waits for a permit, and is
//! then relayed through the meter. A Redis Cluster or a Sentinel announces further servers in its
//! replies, which would let the driver bypass the proxy. `announcements` therefore replaces each
//! such address with a local port, which is opened on first use.

mod announcements;

use std::collections::BTreeMap;
use std::io;
use std::net::Ipv4Addr;
use std::sync::atomic::AtomicU32;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread::{self, JoinHandle};
use std::time::Duration;

use itertools::Itertools as _;
use strategies::net::address::{ServerAddress, split_host};
use strategies::net::ceiling::OPTION;
use strategies::net::stream::{check_reply_size, relay};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, AsyncWriteExt as _, copy, split};
use tokio::net::{TcpListener, TcpSocket, TcpStream};
use tokio::runtime::{Builder, Handle};
use tokio::sync::{Semaphore, oneshot};
use tokio::time::sleep;

use crate::address::with_hosts;
use crate::counting::announcements::{LOOPBACK, Node, Role};
use crate::resp::Frame;

/// The length of the accept queue of each local port.
const BACKLOG: u32 = 4096;

/// The pause after a failed accept.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(10);

/// Why the proxy cannot count the commands to `address`; `None` if it can. It must see them in
/// plain text, so it opens any TLS connection itself.
pub fn why_unsupported(address: &ServerAddress) -> Option<&'static str> {
    if address.socket().is_some() {
        return Some("the counting proxy does not support Unix sockets");
    }
    if address.is_encrypted()
        && !address.protocol().is_ok_and(|protocol| protocol.proxy_can_encrypt)
    {
        return Some("the counting proxy does not support TLS to this backend");
    }
    None
}

/// A proxy that runs on its own thread. Dropping it closes every connection.
#[derive(Debug)]
pub struct CountingProxy {
    shared: Arc<Shared>,
    /// The proxy's thread, and the sender that stops it when dropped.
    thread: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
}

#[derive(Debug)]
struct Shared {
    /// The address whose meter and TLS settings apply to every node.
    deployment: ServerAddress,
    runtime: Handle,
    /// The local port of each node.
    ports: Mutex<BTreeMap<(String, u16), u16>>,
    /// One permit for each upstream connection that the ceiling allows.
    permits: Semaphore,
    /// The number of open client connections, including those that wait because the connection
    /// limit is reached.
    connections: AtomicU32,
}

impl CountingProxy {
    /// Starts a proxy that opens at most `connections` connections, summed over all nodes of
    /// `deployment`.
    pub fn start(deployment: &ServerAddress, connections: u32) -> io::Result<Self> {
        let (stop, stopped) = oneshot::channel::<()>();
        let (send, receive) = std::sync::mpsc::channel();
        let thread = thread::Builder::new().name("counting-proxy".to_owned()).spawn(move || {
            // The calling thread waits for the result, so the send cannot fail.
            match Builder::new_current_thread().enable_all().build() {
                Ok(runtime) => {
                    let _ = send.send(Ok(runtime.handle().clone()));
                    let _ = runtime.block_on(stopped);
                    runtime.shutdown_background();
                }
                Err(error) => drop(send.send(Err(error))),
            }
        })?;

        let shared = Shared {
            deployment: deployment.clone(),
            runtime: receive.recv().map_err(io::Error::other)??,
            ports: Mutex::default(),
            permits: Semaphore::new(connections as usize),
            connections: AtomicU32::new(0),
        };
        Ok(Self { shared: Arc::new(shared), thread: Some((stop, thread)) })
    }

    /// Returns the address that a driver should use instead of `address`: it has this proxy's
    /// ports, no TLS and no meter.
    pub fn route(&self, address: &ServerAddress) -> io::Result<ServerAddress> {
        let role = match (address.is_cluster(), address.is_sentinel()) {
            (true, _) => Role::Cluster,
            (_, true) => Role::Sentinel,
            _ => Role::Server,
        };

        let route = |(host, port): (&str, Option<u16>)| {
            let port = port.unwrap_or_else(|| address.default_port());
            let local = self.shared.port_of(Node { host: host.to_owned(), port, role })?;
            io::Result::Ok(format!("{LOOPBACK}:{local}"))
        };
        let hosts: Vec<_> = address.hosts().map(split_host).map(route).try_collect()?;

        Ok(with_hosts(address, &hosts.join(",")).with_option(OPTION, None).without_tls())
    }

    /// The number of open client connections.
    pub fn connections(&self) -> u32 {
        self.shared.connections.load(Relaxed)
    }

    /// Replaces the proxy's addresses in `text` with those of the servers.
    pub fn in_real_names(&self, text: &str) -> String {
        self.shared.ports().iter().fold(text.to_owned(), |text, ((host, port), local)| {
            text.replace(&format!("{LOOPBACK}:{local}"), &format!("{host}:{port}"))
        })
    }
}

impl Drop for CountingProxy {
    fn drop(&mut self) {
        if let Some((stop, thread)) = self.thread.take() {
            drop(stop);
            // A thread that panicked has ended as well.
            let _ = thread.join();
        }
    }
}

impl Shared {
    fn ports(&self) -> MutexGuard<'_, BTreeMap<(String, u16), u16>> {
        self.ports.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The local port that leads to `node`; it is opened on first use.
    fn port_of(self: &Arc<Self>, node: Node) -> io::Result<u16> {
        let mut ports = self.ports();
        let key = (node.host.clone(), node.port);
        if let Some(port) = ports.get(&key) {
            return Ok(*port);
        }

        let _inside = self.runtime.enter();
        let socket = TcpSocket::new_v4()?;
        socket.bind((Ipv4Addr::LOCALHOST, 0).into())?;
        let listener = socket.listen(BACKLOG)?;
        let port = listener.local_addr()?.port();

        self.runtime.spawn(Arc::clone(self).accept(listener, node));
        ports.insert(key, port);
        Ok(port)
    }

    // Boxed because it is recursive: a connection may discover a node, which starts another accept
    // loop.
    fn accept(
        self: Arc<Self>,
        listener: TcpListener,
        node: Node,
    ) -> futures_util::future::BoxFuture<'static, ()> {
        Box::pin(async move {
            loop {
                let Ok((client, _)) = listener.accept().await else {
                    // Probably out of file descriptors: wait for a connection to close.
                    sleep(ACCEPT_BACKOFF).await;
                    continue;
                };

                let shared = Arc::clone(&self);
                let node = node.clone();
                self.runtime.spawn(async move {
                    shared.connections.fetch_add(1, Relaxed);
                    // The client learns of any failure when its connection closes.
                    let _ = shared.forward(client, &node).await;
                    shared.connections.fetch_sub(1, Relaxed);
                });
            }
        })
    }

    /// Relays the connection of `client` to `node`, as soon as the connection limit allows.
    async fn forward(self: &Arc<Self>, mut client: TcpStream, node: &Node) -> io::Result<()> {
        let _permit = self.permits.acquire().await.map_err(io::Error::other)?;

        let Node { host, port, .. } = node;
        let server =
            if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
        let (from_server, mut to_server) =
            split(relay(&with_hosts(&self.deployment, &server)).await?);
        client.set_nodelay(true)?;
        let (mut from_client, to_client) = client.split();

        let requests = async {
            copy(&mut from_client, &mut to_server).await?;
            to_server.shutdown().await?;
            // The server still answers what it has received, and then closes.
            std::future::pending().await
        };
        tokio::select! {
            failed = requests => failed,
            closed = self.forward_replies(from_server, to_client, node) => closed,
        }
    }

    /// Copies the replies of the server `asked` to `client`, and rewrites the addresses in them.
    async fn forward_replies(
        self: &Arc<Self>,
        mut server: impl AsyncRead + Unpin,
        mut client: impl AsyncWrite + Unpin,
        asked: &Node,
    ) -> io::Result<()> {
        if asked.role == Role::Server {
            return copy(&mut server, &mut client).await.map(drop);
        }

        let mut received = Vec::with_capacity(16 << 10);
        let mut rewritten = Vec::new();
        while server.read_buf(&mut received).await? > 0 {
            let mut rest = &received[..];
            while let Some(mut reply) = Frame::parse(&mut rest)? {
                let by_name = self.deployment.is_encrypted();
                reply.redirect(asked, by_name, &mut |node| self.port_of(node))?;
                reply.write(&mut rewritten);
            }

            // Keep the incomplete reply for the next read.
            check_reply_size(rest.len())?;
            received.drain(..received.len() - rest.len());

            client.write_all(&rewritten).await?;
            rewritten.clear();
        }
        Ok(())
    }
}
