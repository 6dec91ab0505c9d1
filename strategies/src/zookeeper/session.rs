//! One session with ZooKeeper: its requests, who is told of its end, and what must be deleted whatever happens.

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

/// A session and what an instance does in it. Lives on a thread where local tasks can be spawned.
pub(crate) struct ZooKeeperSession {
    client: Client,
    server: String,
    own_address: String,
    options: SessionOptions,
    bell: Bell,
    chores: UnboundedSender<Chore>,
    dice: RefCell<Xoshiro256PlusPlus>,
    attendants: JoinSet<()>,
    probe: Rc<dyn Probe>,
}

/// A deletion that is tried until it succeeds or the session, and the node with it, is gone.
#[derive(Debug)]
pub(crate) enum Chore {
    /// Of the node with this path.
    Delete(String),
    /// Of the child of `parent` whose name begins with `prefix`, if there is one.
    FindAndDelete {
        /// Where to look.
        parent: String,
        /// What nobody else's name begins with.
        prefix: String,
    },
}

impl ZooKeeperSession {
    /// Opens a session.
    ///
    /// # Errors
    ///
    /// [`LockError::Unreachable`] when no server granted one in time, [`LockError::Refused`] when the user may not.
    pub(crate) async fn open(
        address: &ServerAddress,
        options: SessionOptions,
        seed: u64,
        probe: Rc<dyn Probe>,
    ) -> Result<Self, LockError> {
        let server = address.to_string();
        let timeout = options.session_timeout.0;
        // The original waits for two thirds of it; the library allows no more than this.
        let connector = Client::connector()
            .with_session_timeout(timeout)
            .with_connection_timeout(timeout * 3 / 5);
        let connecting = connect(address, connector);
        let connected = tokio::time::timeout(options.connection_timeout.0, connecting).await;
        let client = connected.unwrap_or(Err(Error::Timeout)).map_err(|error| match error {
            Error::AuthFailed | Error::NoAuth | Error::BadArguments(_) => explain(&server, &error),
            error => LockError::Unreachable { server: server.clone(), reason: error.to_string() },
        })?;
        let bell = Bell::default();
        let (chores, to_do) = unbounded_channel();
        let mut attendants = JoinSet::new();
        let grace = client.session_timeout() * options.expiration_percent / 100;
        let grace = (options.loss_policy == LossPolicy::Lost).then_some(grace);
        let reporter = |request| {
            let (probe, server) = (Rc::clone(&probe), server.clone());
            move |error: &Error| probe.failed(request, &explain(&server, error))
        };
        let (renewal, cleanup) = (reporter(Request::Renewal), reporter(Request::Cleanup));
        attendants.spawn_local(watch_over(client.state_watcher(), bell.clone(), grace, renewal));
        attendants.spawn_local(carry_out(to_do, client.clone(), options.retry_base.0, cleanup));
        let dice = RefCell::new(Xoshiro256PlusPlus::seed_from_u64(seed));
        let own_address = own_address(address.servers()).await.unwrap_or_default();
        Ok(Self { client, server, own_address, options, bell, chores, dice, attendants, probe })
    }

    /// The client of its library, for the request that [`ZooKeeperSession::once`] waits for.
    pub(crate) fn client(&self) -> &Client {
        &self.client
    }

    /// What the original writes into its nodes: the address of this host.
    pub(crate) fn address(&self) -> &[u8] {
        self.own_address.as_bytes()
    }

    /// How long the server waits for a sign of life.
    pub(crate) fn timeout(&self) -> Duration {
        self.client.session_timeout()
    }

    /// Whether it has ended, as far as this side knows.
    pub(crate) fn is_over(&self) -> bool {
        self.client.state().is_terminated()
    }

    /// The notice that is given when what is granted from now on is lost.
    pub(crate) fn loss(&self) -> LossNotice {
        self.bell.notice()
    }

    /// How often a request is sent again when the connection broke under it.
    pub(crate) fn retries(&self) -> u32 {
        self.options.retries
    }

    /// The answer to a request that does no harm when it is carried out twice: sent again where the connection broke.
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

    /// The answer to a request that is not sent again. While the connection is down it waits for the next one.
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

    /// The pause after try `tries` (from 0) on which the connection broke.
    pub(crate) async fn pause(&self, tries: u32) {
        let most = SessionOptions::most_pauses(tries);
        let times = self.dice.borrow_mut().random_range(0..=most).max(1);
        tokio::time::sleep(self.options.retry_base.0.saturating_mul(times)).await;
    }

    /// Deletes a node of ours: whether it was there. What cannot be deleted now is deleted in the background.
    pub(crate) async fn delete(self: &Rc<Self>, path: &str) -> Result<bool, Error> {
        let chore = Unless::done(self, Chore::Delete(path.to_owned()));
        let broke = Cell::new(false);
        let deleted = self.ask(async |client| {
            let answer = client.delete(path, None).await;
            broke.set(broke.get() || answer.as_ref().is_err_and(is_connection_loss));
            answer
        });
        let deleted = match deleted.await {
            Ok(()) => true,
            // The reply to an earlier try may have been lost.
            Err(Error::NoNode) => broke.get(),
            Err(error) if is_session_over(&error) => false,
            Err(error) => return Err(error),
        };
        chore.call_off();
        Ok(deleted)
    }

    /// The lock's error for an error of a request.
    pub(crate) fn explain(&self, error: &Error) -> LockError {
        explain(&self.server, error)
    }

    /// Ends it, which frees at once what was held in it.
    pub(crate) async fn close(mut self) {
        self.attendants.shutdown().await;
        let mut states = self.client.state_watcher();
        drop(self);
        while !states.state().is_terminated() {
            states.changed().await;
        }
    }
}

/// The address of this host on the way to the first of `servers`; nothing is sent to find it out.
async fn own_address(servers: &str) -> std::io::Result<String> {
    let first = servers.split([',', '/']).next().unwrap_or_default();
    let socket = UdpSocket::bind("0.0.0.0:0").await?;
    socket.connect(first).await?;
    Ok(socket.local_addr()?.ip().to_string())
}

/// A chore that is left to the background unless it is called off.
#[must_use]
pub(crate) struct Unless {
    session: Rc<ZooKeeperSession>,
    chore: Option<Chore>,
}

impl Unless {
    /// To be called off when what `chore` does is done, or need not be.
    pub(crate) fn done(session: &Rc<ZooKeeperSession>, chore: Chore) -> Self {
        Self { session: Rc::clone(session), chore: Some(chore) }
    }

    /// Nothing is left to do.
    pub(crate) fn call_off(mut self) {
        self.chore = None;
    }
}

impl Drop for Unless {
    fn drop(&mut self) {
        if let Some(chore) = self.chore.take() {
            // Nobody takes it when the session is being closed: its nodes go with it.
            let _ = self.session.chores.send(chore);
        }
    }
}

/// Rings once for everybody who holds something now.
#[derive(Clone, Default)]
struct Bell {
    notice: Rc<RefCell<LossNotice>>,
}

impl Bell {
    fn notice(&self) -> LossNotice {
        self.notice.borrow().clone()
    }

    fn ring(&self) {
        self.notice.take().give();
    }
}

/// Rings when the connection breaks; with a `grace`, only when it did not come back within it.
async fn watch_over(
    mut states: StateWatcher,
    bell: Bell,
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
            SessionState::Disconnected => bell.ring(),
            SessionState::Expired => {
                report(&Error::SessionExpired);
                return bell.ring();
            }
            _ => return bell.ring(),
        }
    }
}

async fn carry_out(
    mut chores: UnboundedReceiver<Chore>,
    client: Client,
    pause: Duration,
    report: impl Fn(&Error),
) {
    while let Some(chore) = chores.recv().await {
        while let Err(error) = chore.attempt(&client).await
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

impl Chore {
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
