//! Routes commands to the server that owns a key: a fixed server, or a master of a Cluster.
//!
//! A command is executed at most once, and an error says whether it may have taken effect. Callers
//! on one thread may use a link concurrently.

use redis::{Cmd, FromRedisValue, Pipeline};

use crate::lock::LockError;
use crate::redis::client::cluster::RedisCluster;
use crate::redis::client::route::Master;
use crate::redis::client::script::Script;
use crate::redis::client::server_link::ServerLink;
pub use crate::redis::client::server_link::Transport;
use crate::redis::client::slot::slot_of;
use crate::strategy::ServerAddress;

/// A connection to a server or Cluster. It is single-threaded; share it through an `Rc`.
#[derive(Debug)]
pub struct RedisLink {
    target: Target,
    counted: bool,
}

#[derive(Debug)]
#[allow(clippy::large_enum_variant, reason = "the large one is the usual one, and links are few")]
enum Target {
    Server(ServerLink),
    // Cluster futures are boxed, so that they do not enlarge those of single-server links.
    Cluster(RedisCluster),
}

impl RedisLink {
    const fn new(target: Target) -> Self {
        Self { target, counted: false }
    }

    /// Makes the link count its requests in `requests::sent`, as the links of locks do.
    pub(crate) fn counted(self) -> Self {
        Self { counted: true, ..self }
    }

    /// Adds a request to `requests::sent` if counting is enabled, and returns the link's target.
    #[inline]
    fn request(&self) -> &Target {
        if self.counted {
            crate::requests::record();
        }
        &self.target
    }

    /// Connects, authenticates and waits for a reply.
    ///
    /// `rediss://` verifies the certificate against the system roots, unless the URL ends in
    /// `#insecure`.
    ///
    /// # Errors
    ///
    /// [`LockError::Unreachable`] if the URL is invalid or connecting times out, and
    /// [`LockError::Refused`] with the server's message if it rejects the login.
    pub async fn open(address: &ServerAddress, transport: Transport) -> Result<Self, LockError> {
        Self::following(address, transport, None).await
    }

    /// Like [`RedisLink::open`], but connects to `master` if there is one.
    pub(crate) async fn following(
        address: &ServerAddress,
        transport: Transport,
        master: Option<Master>,
    ) -> Result<Self, LockError> {
        if address.is_cluster() {
            let opening = Box::pin(RedisCluster::open(address, transport));
            return Ok(Self::new(Target::Cluster(opening.await?)));
        }
        Ok(Self::new(Target::Server(ServerLink::open(address, transport, master).await?)))
    }

    /// Creates a link that connects on first use. Fails with [`LockError::Unreachable`] if the URL
    /// is invalid.
    pub fn unopened(address: &ServerAddress, transport: Transport) -> Result<Self, LockError> {
        Ok(Self::new(if address.is_cluster() {
            Target::Cluster(RedisCluster::unopened(address, transport)?)
        } else {
            Target::Server(ServerLink::unopened(address, transport)?)
        }))
    }

    /// The last connection error, while the link is backing off before a reconnect. Callers with
    /// other servers can use it to skip this one.
    pub fn resting(&self) -> Option<LockError> {
        match &self.target {
            Target::Server(link) => link.resting(),
            Target::Cluster(_) => None,
        }
    }

    /// Whether the link is believed to be connected. Always true for a Cluster, which connects on
    /// demand.
    pub(crate) fn is_connected(&self) -> bool {
        match &self.target {
            Target::Server(link) => link.is_connected(),
            Target::Cluster(_) => true,
        }
    }

    /// Connects if not connected.
    pub(crate) async fn ensure_connected(&self) -> Result<(), LockError> {
        match &self.target {
            Target::Server(link) => link.ensure_connected().await,
            Target::Cluster(_) => Ok(()),
        }
    }

    /// The name of the server, or of the Cluster, without user and password.
    pub fn server(&self) -> &str {
        match &self.target {
            Target::Server(link) => link.server(),
            Target::Cluster(cluster) => cluster.name(),
        }
    }

    /// A counter that changes when a connection breaks or a key is redirected. Two commands used
    /// the same connection only if it did not change between them.
    pub(crate) fn generation(&self) -> u64 {
        match &self.target {
            Target::Server(link) => link.generation(),
            Target::Cluster(cluster) => cluster.generation(),
        }
    }

    /// Whether the servers are masters with replicas.
    pub(crate) fn follows_master(&self) -> bool {
        match &self.target {
            Target::Server(link) => link.follows_master(),
            Target::Cluster(_) => true,
        }
    }

    /// Whether keys of different slots may be on different servers.
    pub(crate) const fn is_sharded(&self) -> bool {
        matches!(self.target, Target::Cluster(_))
    }

    /// Sends one command and converts its answer.
    ///
    /// # Cancellation
    ///
    /// Dropping the future does not cancel a command that was already sent.
    pub async fn query<T: FromRedisValue>(&self, command: &Cmd) -> Result<T, LockError> {
        match self.request() {
            Target::Server(link) => link.query(command).await,
            Target::Cluster(cluster) => Box::pin(cluster.query(command)).await,
        }
    }

    /// Sends the commands of `pipeline` together and converts the replies. In a Cluster, the first
    /// command's key selects the server.
    ///
    /// # Errors
    ///
    /// [`LockError::Unexpected`], an unknown outcome, if the server executed some commands and
    /// rejected others.
    pub async fn pipeline<T: FromRedisValue>(&self, pipeline: &Pipeline) -> Result<T, LockError> {
        match self.request() {
            Target::Server(link) => link.pipeline(pipeline).await,
            Target::Cluster(cluster) => Box::pin(cluster.pipeline(pipeline)).await,
        }
    }

    /// Runs a script by its hash. If the server has not cached it, calls `reloaded` and sends the
    /// source in a second round trip.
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

    /// Runs a script by its hash, in one round trip. Returns `None` if the server has not cached
    /// it.
    pub async fn run_known<T: FromRedisValue>(
        &self,
        script: &Script,
        keys: &[&str],
        arguments: &[&str],
    ) -> Result<Option<T>, LockError> {
        match self.request() {
            Target::Server(link) => link.run_known(script, keys, arguments).await,
            Target::Cluster(cluster) => Box::pin(cluster.run_known(script, keys, arguments)).await,
        }
    }

    /// Loads `script` on the server, or on all reachable masters of a Cluster.
    pub async fn load(&self, script: &Script) -> Result<(), LockError> {
        match &self.target {
            Target::Server(link) => link.load(script).await,
            Target::Cluster(cluster) => Box::pin(cluster.load(script)).await,
        }
    }

    /// Runs `work` on the server that owns `key`. Use it for commands that have no key or must
    /// share a connection.
    pub(crate) async fn at<T>(
        &self,
        key: &str,
        work: impl AsyncFn(&ServerLink) -> Result<T, LockError>,
    ) -> Result<T, LockError> {
        match self.request() {
            Target::Server(link) => work(link).await,
            Target::Cluster(cluster) => Box::pin(cluster.at(Some(slot_of(key)), work)).await,
        }
    }

    /// The error for a reply that is not valid in the caller's protocol.
    pub fn unexpected(&self, answer: &redis::Value) -> LockError {
        match &self.target {
            Target::Server(link) => link.unexpected(answer),
            Target::Cluster(cluster) => cluster.unexpected(answer),
        }
    }
}
