//! The way to the server that has a key: always the same one, or one of the masters of a Cluster.
//!
//! A command is carried out at most once, and who sent it learns whether it may have had an effect. Callers on one
//! thread may use a link at the same time.

use redis::{Cmd, FromRedisValue, Pipeline};

use crate::lock::LockError;
use crate::redis::client::cluster::RedisCluster;
use crate::redis::client::script::Script;
use crate::redis::client::server_link::ServerLink;
pub use crate::redis::client::server_link::Transport;
use crate::redis::client::slot::slot_of;
use crate::strategy::ServerAddress;

/// The way of one caller, or of several. Lives on one thread; share it through an `Rc`.
#[derive(Debug)]
pub struct RedisLink {
    way: Way,
    counted: bool,
}

#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "the large one is the usual one, and links are few")]
enum Way {
    Server(ServerLink),
    // What is done there is boxed: whoever speaks to one server would carry its state around.
    Cluster(RedisCluster),
}

impl RedisLink {
    const fn new(way: Way) -> Self {
        Self { way, counted: false }
    }

    /// Marks it as a link of a lock, whose requests are counted.
    pub(crate) fn counted(self) -> Self {
        Self { counted: true, ..self }
    }

    /// The way for one more request.
    #[inline]
    fn request(&self) -> &Way {
        if self.counted {
            crate::requests::record();
        }
        &self.way
    }

    /// Connects, authenticates and hears an answer.
    ///
    /// `rediss://` verifies the certificate against the roots of the system; `#insecure` at the end of the URL does not.
    ///
    /// # Errors
    ///
    /// [`LockError::Unreachable`] when there is no connection in time or the URL is none, [`LockError::Refused`] with
    /// the server's words when it does not let us in.
    pub async fn open(address: &ServerAddress, transport: Transport) -> Result<Self, LockError> {
        if address.is_cluster() {
            let opening = Box::pin(RedisCluster::open(address, transport));
            return Ok(Self::new(Way::Cluster(opening.await?)));
        }
        Ok(Self::new(Way::Server(ServerLink::open(address, transport).await?)))
    }

    /// A link that the first operation opens.
    ///
    /// # Errors
    ///
    /// [`LockError::Unreachable`] when the URL is none.
    pub fn unopened(address: &ServerAddress, transport: Transport) -> Result<Self, LockError> {
        Ok(Self::new(if address.is_cluster() {
            Way::Cluster(RedisCluster::unopened(address, transport)?)
        } else {
            Way::Server(ServerLink::unopened(address, transport)?)
        }))
    }

    /// Why there is no connection, while the next attempt to connect is not due: for callers that have another server to
    /// ask and would rather not wait for this one.
    pub fn resting(&self) -> Option<LockError> {
        match &self.way {
            Way::Server(link) => link.resting(),
            Way::Cluster(_) => None,
        }
    }

    /// Whether there is a connection, as far as is known; those to the masters of a Cluster are made when they are needed.
    pub(crate) fn is_connected(&self) -> bool {
        match &self.way {
            Way::Server(link) => link.is_connected(),
            Way::Cluster(_) => true,
        }
    }

    /// Connects, unless there is a connection.
    pub(crate) async fn reach(&self) -> Result<(), LockError> {
        match &self.way {
            Way::Server(link) => link.reach().await,
            Way::Cluster(_) => Ok(()),
        }
    }

    /// The name of the server, or of the Cluster, without user and password.
    pub fn server(&self) -> &str {
        match &self.way {
            Way::Server(link) => link.server(),
            Way::Cluster(cluster) => cluster.name(),
        }
    }

    /// Changes whenever a connection broke or a key was found elsewhere: what two commands had in between only if it is
    /// the same before and after.
    pub(crate) fn generation(&self) -> u64 {
        match &self.way {
            Way::Server(link) => link.generation(),
            Way::Cluster(cluster) => cluster.generation(),
        }
    }

    /// Whether it leads to masters that have replicas.
    pub(crate) fn leads_to_master(&self) -> bool {
        match &self.way {
            Way::Server(link) => link.leads_to_master(),
            Way::Cluster(_) => true,
        }
    }

    /// Whether keys of different slots may be on different servers.
    pub(crate) const fn parts_keys(&self) -> bool {
        matches!(self.way, Way::Cluster(_))
    }

    /// Sends one command and converts its answer.
    ///
    /// # Cancellation
    ///
    /// Dropping the future does not take back a command that was sent.
    pub async fn query<T: FromRedisValue>(&self, command: &Cmd) -> Result<T, LockError> {
        match self.request() {
            Way::Server(link) => link.query(command).await,
            Way::Cluster(cluster) => Box::pin(cluster.query(command)).await,
        }
    }

    /// Sends the commands of `pipeline` together and converts the answers. In a Cluster they all go where the key of the
    /// first is.
    ///
    /// # Errors
    ///
    /// When the server refused some commands and carried out others, that is [`LockError::Unexpected`], whose
    /// certainty is unknown.
    pub async fn pipeline<T: FromRedisValue>(&self, pipeline: &Pipeline) -> Result<T, LockError> {
        match self.request() {
            Way::Server(link) => link.pipeline(pipeline).await,
            Way::Cluster(cluster) => Box::pin(cluster.pipeline(pipeline)).await,
        }
    }

    /// Runs a script by its hash, one round trip; two when the server does not know it (any more), and then
    /// `reloaded` is called.
    pub async fn run<T: FromRedisValue>(
        &self,
        script: &Script,
        keys: &[&str],
        arguments: &[&str],
        reloaded: impl FnOnce(),
    ) -> Result<T, LockError> {
        if let Some(answer) = self.run_known(script, keys, arguments).await? {
            return Ok(answer);
        }
        reloaded();
        Box::pin(async { self.query(&script.by_source(keys, arguments)).await }).await
    }

    /// Runs a script by its hash, one round trip; `None` when the server does not know it.
    pub async fn run_known<T: FromRedisValue>(
        &self,
        script: &Script,
        keys: &[&str],
        arguments: &[&str],
    ) -> Result<Option<T>, LockError> {
        match self.request() {
            Way::Server(link) => link.run_known(script, keys, arguments).await,
            Way::Cluster(cluster) => Box::pin(cluster.run_known(script, keys, arguments)).await,
        }
    }

    /// Makes the server know `script`, or all masters that can be reached.
    pub async fn load(&self, script: &Script) -> Result<(), LockError> {
        match &self.way {
            Way::Server(link) => link.load(script).await,
            Way::Cluster(cluster) => Box::pin(cluster.load(script)).await,
        }
    }

    /// Does `work` at the server that has `key`: for commands that name none, or belong together.
    pub(crate) async fn at<T>(
        &self,
        key: &str,
        work: impl AsyncFn(&ServerLink) -> Result<T, LockError>,
    ) -> Result<T, LockError> {
        match self.request() {
            Way::Server(link) => work(link).await,
            Way::Cluster(cluster) => Box::pin(cluster.at(Some(slot_of(key)), work)).await,
        }
    }

    /// The error for an answer that the caller's protocol does not know.
    pub fn unexpected(&self, answer: &redis::Value) -> LockError {
        match &self.way {
            Way::Server(link) => link.unexpected(answer),
            Way::Cluster(cluster) => cluster.unexpected(answer),
        }
    }
}
