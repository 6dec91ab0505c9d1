//! A ZooKeeper session: requests with retries, loss notification and background deletion of nodes.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use rand::{RngExt, SeedableRng};
use rand_xoshiro::Xoshiro256PlusPlus;
use tokio::net::UdpSocket;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::JoinSet;
use zookeeper_client::{Client, Error, SessionState, StateWatcher};

use crate::lock::{LockError, LossNotice};
use crate::probe::{Probe, Request};
use crate::strategy::ServerAddress;
use crate::zookeeper::connection::connect;
use crate::zookeeper::errors::{explain, is_connection_loss, is_session_over};
use crate::zookeeper::options::{LossPolicy, SessionOptions};

/// A session and its background tasks. Requires a thread that can spawn local tasks.
pub(crate) struct ZooKeeperSession {
    client: Client,
    server: String,
    own_address: String,
    options: SessionOptions,
    notifier: LossNotifier,
    deletions: UnboundedSender<Deletion>,
    rng: RefCell<Xoshiro256PlusPlus>,
    tasks: JoinSet<()>,
    probe: Rc<dyn Probe>,
}

/// A background deletion, retried after each connection loss. If the session ends first, the server
/// deletes the node.
#[derive(Debug)]
pub(crate) enum Deletion {
    /// Deletes the node at this path.
    Delete(String),
    /// Deletes the child of `parent` whose name starts with `prefix`, if any.
    FindAndDelete {
        /// The path of the parent.
        parent: String,
        /// The node's unique name prefix.
        prefix: String,
    },
}

impl ZooKeeperSession {
    /// Opens a session.
    ///
    /// # Errors
    ///
    /// [`LockError::Unreachable`] if no server grants one in time, and [`LockError::Refused`] if
    /// authentication fails.
    pub(crate) async fn open(
        address: &ServerAddress,
        options: SessionOptions,
        seed: u64,
        probe: Rc<dyn Probe>,
    ) -> Result<Self, LockError> {
        let server = address.to_string();
        let client = connect_in_time(address, &server, &options).await?;

        let notifier = LossNotifier::default();
        let (deletions, receiver) = unbounded_channel();
        let mut tasks = JoinSet::new();
        let grace = client.session_timeout() * options.expiration_percent / 100;
        let grace = (options.loss_policy == LossPolicy::Lost).then_some(grace);

        let reporter = |request| {
            let probe = Rc::clone(&probe);
            let server = server.clone();
            move |error: &Error| probe.failed(request, &explain(&server, error))
        };
        let renewal = reporter(Request::Renewal);
        let cleanup = reporter(Request::Cleanup);
        tasks.spawn_local(monitor_state(client.state_watcher(), notifier.clone(), grace, renewal));
        tasks.spawn_local(run_deletions(receiver, client.clone(), options.retry_base.0, cleanup));

        let rng = RefCell::new(Xoshiro256PlusPlus::seed_from_u64(seed));
        let own_address = own_address(address.servers()).await.unwrap_or_default();
        Ok(Self { client, server, own_address, options, notifier, deletions, rng, tasks, probe })
    }

    /// The library's client, for building a request to pass to [`ZooKeeperSession::once`].
    pub(crate) fn client(&self) -> &Client {
        &self.client
    }

    /// This host's IP address, which Curator stores as the data of its nodes.
    pub(crate) fn address(&self) -> &[u8] {
        self.own_address.as_bytes()
    }

    /// The negotiated session timeout.
    pub(crate) fn timeout(&self) -> Duration {
        self.client.session_timeout()
    }

    /// Whether the client knows that the session has ended.
    pub(crate) fn is_over(&self) -> bool {
        self.client.state().is_terminated()
    }

    /// The notice that fires when locks acquired from now on are lost.
    pub(crate) fn loss(&self) -> LossNotice {
        self.notifier.notice()
    }

    /// The maximum number of retries after a connection loss.
    pub(crate) fn retries(&self) -> u32 {
        self.options.retries
    }

    /// Sends an idempotent request, and retries it after a connection loss.
    pub(crate) async fn ask<T>(
        &self,
        request: impl AsyncFn(&Client) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let mut tries = 0;
        loop {
            match self.once(request(&self.client)).await {
                Err(error) if is_connection_loss(&error) && tries < self.options.retries => {
                    self.retried(&error);
                    self.pause(tries).await;
                    tries += 1;
                }
                answered => return answered,
            }
        }
    }

    /// Sends a request without retries. While disconnected, it waits for the next connection.
    pub(crate) async fn once<T>(
        &self,
        request: impl Future<Output = Result<T, Error>>,
    ) -> Result<T, Error> {
        let answer = tokio::time::timeout(self.options.connection_timeout.0, request).await;
        answer.unwrap_or(Err(Error::Timeout))
    }

    /// Reports an error after which the request is sent again.
    pub(crate) fn retried(&self, error: &Error) {
        self.probe.failed(Request::Retried, &self.explain(error));
    }

    /// Sleeps for the backoff delay after attempt `tries` (from 0).
    pub(crate) async fn pause(&self, tries: u32) {
        let most = SessionOptions::max_backoff_factor(tries);
        let times = self.rng.borrow_mut().random_range(0..=most).max(1);
        tokio::time::sleep(self.options.retry_base.0.saturating_mul(times)).await;
    }

    /// Deletes a node and returns whether it existed. After a failure, the deletion continues in
    /// the background.
    pub(crate) async fn delete(self: &Rc<Self>, path: &str) -> Result<bool, Error> {
        let deletion = DeleteGuard::new(self, Deletion::Delete(path.to_owned()));
        let lost_connection = Cell::new(false);
        let deleted = self.ask(async |client| {
            let answer = client.delete(path, None).await;
            lost_connection
                .set(lost_connection.get() || answer.as_ref().is_err_and(is_connection_loss));
            answer
        });

        let deleted = match deleted.await {
            Ok(()) => true,
            // After a connection loss, assume that an earlier try deleted it and its reply was
            // lost.
            Err(Error::NoNode) => lost_connection.get(),
            Err(error) if is_session_over(&error) => false,
            Err(error) => return Err(error),
        };

        deletion.disarm();
        Ok(deleted)
    }

    /// Converts a client error to a [`LockError`].
    pub(crate) fn explain(&self, error: &Error) -> LockError {
        explain(&self.server, error)
    }

    /// Closes the session, which immediately releases its locks.
    pub(crate) async fn close(mut self) {
        self.tasks.shutdown().await;
        let mut states = self.client.state_watcher();
        drop(self);
        while !states.state().is_terminated() {
            states.changed().await;
        }
    }
}

/// Connects within the connection timeout. `server` is the name of `address` in errors.
async fn connect_in_time(
    address: &ServerAddress,
    server: &str,
    options: &SessionOptions,
) -> Result<Client, LockError> {
    let timeout = options.session_timeout.0;
    // The Java client treats a connection as broken after 2/3 of the session timeout without a
    // reply, but the `zookeeper_client` crate allows at most 3/5.
    let connector =
        Client::connector().with_session_timeout(timeout).with_connection_timeout(timeout * 3 / 5);

    let connecting = connect(address, connector);
    let connected = tokio::time::timeout(options.connection_timeout.0, connecting).await;
    connected.unwrap_or(Err(Error::Timeout)).map_err(|error| match error {
        Error::AuthFailed | Error::NoAuth | Error::BadArguments(_) => explain(server, &error),
        error => LockError::Unreachable { server: server.to_owned(), reason: error.to_string() },
    })
}

/// The local address of the route to the first of `servers`. No packet is sent.
async fn own_address(servers: &str) -> std::io::Result<String> {
    let first = servers.split([',', '/']).next().unwrap_or_default();
    let socket = UdpSocket::bind("0.0.0.0:0").await?;
    socket.connect(first).await?;
    Ok(socket.local_addr()?.ip().to_string())
}

/// A guard that starts a background deletion when dropped, unless it is cancelled.
#[must_use]
pub(crate) struct DeleteGuard {
    session: Rc<ZooKeeperSession>,
    deletion: Option<Deletion>,
}

impl DeleteGuard {
    /// Arms the guard. Cancel it with `disarm` once the deletion is done or unnecessary.
    pub(crate) fn new(session: &Rc<ZooKeeperSession>, deletion: Deletion) -> Self {
        Self { session: Rc::clone(session), deletion: Some(deletion) }
    }

    /// Cancels the deletion.
    pub(crate) fn disarm(mut self) {
        self.deletion = None;
    }
}

impl Drop for DeleteGuard {
    fn drop(&mut self) {
        if let Some(deletion) = self.deletion.take() {
            // Fails only while the session is closing, which deletes its nodes anyway.
            let _ = self.session.deletions.send(deletion);
        }
    }
}

/// Notifies all current holders of a loss. Later holders get a new notice.
#[derive(Clone, Default)]
struct LossNotifier {
    notice: Rc<RefCell<LossNotice>>,
}

impl LossNotifier {
    fn notice(&self) -> LossNotice {
        self.notice.borrow().clone()
    }

    fn notify_holders(&self) {
        self.notice.take().give();
    }
}

/// Notifies holders when the connection breaks, or with `grace`, only if it stays down for that
/// long.
async fn monitor_state(
    mut states: StateWatcher,
    notifier: LossNotifier,
    grace: Option<Duration>,
    report: impl Fn(&Error),
) {
    loop {
        let mut state = states.changed().await;
        if state == SessionState::Disconnected {
            report(&Error::ConnectionLoss);
        }
        if state == SessionState::Disconnected
            && let Some(grace) = grace
            && let Ok(next) = tokio::time::timeout(grace, states.changed()).await
        {
            state = next;
        }

        match state {
            SessionState::SyncConnected | SessionState::ConnectedReadOnly => {}
            SessionState::Disconnected => notifier.notify_holders(),
            SessionState::Expired => {
                report(&Error::SessionExpired);
                return notifier.notify_holders();
            }
            _ => return notifier.notify_holders(),
        }
    }
}

/// Performs the background deletions in order, and retries each after a connection loss.
async fn run_deletions(
    mut deletions: UnboundedReceiver<Deletion>,
    client: Client,
    pause: Duration,
    report: impl Fn(&Error),
) {
    while let Some(deletion) = deletions.recv().await {
        while let Err(error) = deletion.attempt(&client).await
            && error != Error::NoNode
        {
            report(&error);
            if !is_connection_loss(&error) {
                break;
            }
            tokio::time::sleep(pause).await;
        }
    }
}

impl Deletion {
    async fn attempt(&self, client: &Client) -> Result<(), Error> {
        match self {
            Self::Delete(path) => client.delete(path, None).await,
            Self::FindAndDelete { parent, prefix } => {
                let children = client.list_children(parent).await?;
                match children.iter().find(|child| child.starts_with(prefix)) {
                    Some(child) => client.delete(&format!("{parent}/{child}"), None).await,
                    None => Ok(()),
                }
            }
        }
    }
}
