//! A connection to a Redis server that does not hide errors behind retries.
//!
//! It is multiplexed: callers on one thread may use it concurrently. A command is sent at most
//! once, and its error says whether it may have taken effect. After a connection breaks, the next
//! operation reconnects. Failed attempts back off by up to 100 ms, and an operation that arrives
//! during the backoff waits for it to end. As in most clients, a timeout also drops the connection,
//! so a late reply is discarded.

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::Duration;

use futures_util::future::LocalBoxFuture;
use redis::{Cmd, FromRedisValue, Pipeline, RedisError, RedisResult};
use tokio::sync::Mutex;

use crate::clock::Moment;
use crate::cryptography;
use crate::lock::LockError;
use crate::net::stream::Stream;
use crate::redis::client::connection::Connection;
use crate::redis::client::dial;
use crate::redis::client::errors::{ErrorContext, Phase};
use crate::redis::client::login::Login;
use crate::redis::client::route::{Master, Route};
use crate::redis::client::script::Script;
use crate::redis::client::socket::RedisSocket;
use crate::strategy::ServerAddress;

/// How a connection behaves. Every value is explicit, because the defaults of client libraries
/// differ and change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Transport {
    /// `TCP_NODELAY`: send small packets at once.
    pub nodelay: bool,
    /// How long to wait for the answer to a command before the outcome is unknown.
    pub response_timeout: Duration,
    /// How long resolving, connecting, TLS and authentication may take together.
    pub connect_timeout: Duration,
}

impl Default for Transport {
    /// `TCP_NODELAY` on, with response and connect timeouts of 2 s.
    fn default() -> Self {
        Self {
            nodelay: true,
            response_timeout: Duration::from_secs(2),
            connect_timeout: Duration::from_secs(2),
        }
    }
}

/// One connection. Lives on one thread; share it through an `Rc`.
#[derive(Debug)]
pub(crate) struct ServerLink {
    route: Route,
    transport: Transport,
    login: Login,
    errors: ErrorContext,
    /// The open connection, if any.
    connection: RefCell<Option<Connection>>,
    /// Counts broken connections, so that a late error from an old connection does not affect its
    /// replacement.
    generation: Cell<u64>,
    reconnecting: Mutex<BackOff>,
    /// Attempts to connect so far.
    attempts: Cell<u64>,
}

impl ServerLink {
    /// Connects, authenticates and checks that the server responds. With a `master`, the link
    /// connects to that, and reconnects when it changes.
    ///
    /// `rediss://` verifies the certificate against the roots of the system; `#insecure` at the end
    /// of the URL does not.
    ///
    /// # Errors
    ///
    /// [`LockError::Unreachable`] on a connect timeout or an invalid URL; [`LockError::Refused`]
    /// with the server's message if it rejects the client.
    pub(crate) async fn open(
        address: &ServerAddress,
        transport: Transport,
        master: Option<Master>,
    ) -> Result<Self, LockError> {
        let mut link = Self::unopened(address, transport)?;
        link.route.follow(master);
        let connection = link.connect().await?;
        link.connection.replace(Some(connection));
        Ok(link)
    }

    /// Creates a link that connects on first use. An invalid URL yields [`LockError::Unreachable`].
    pub(crate) fn unopened(
        address: &ServerAddress,
        transport: Transport,
    ) -> Result<Self, LockError> {
        cryptography::choose();
        let mut errors = ErrorContext { server: address.to_string(), secrets: Vec::new() };
        let (route, settings) =
            Route::of(address).map_err(|error| errors.explain(&error, Phase::Connecting))?;
        let login = Login::of(&settings);
        errors.secrets.extend(address.secrets());
        Ok(Self {
            route,
            transport,
            login,
            errors,
            connection: RefCell::default(),
            generation: Cell::new(0),
            reconnecting: Mutex::new(BackOff::default()),
            attempts: Cell::new(0),
        })
    }

    /// Looks up the server that a new connection would use.
    pub(crate) async fn locate(&self) -> Result<ServerAddress, LockError> {
        self.connecting(Box::pin(self.route.find(self.transport.connect_timeout))).await
    }

    /// The last connection error while reconnection is backing off, so that callers can try another
    /// server instead of waiting.
    pub(crate) fn resting(&self) -> Option<LockError> {
        if self.is_connected() {
            return None;
        }
        let back_off = self.reconnecting.try_lock().ok()?;
        if Moment::now() < back_off.not_before { back_off.error.clone() } else { None }
    }

    /// Whether there is a connection, as far as is known.
    pub(crate) fn is_connected(&self) -> bool {
        self.connection.borrow().is_some()
    }

    /// Connects, unless there is a connection.
    pub(crate) async fn ensure_connected(&self) -> Result<(), LockError> {
        self.connected().await.map(drop)
    }

    /// The name of the server, without user and password.
    pub(crate) fn server(&self) -> &str {
        &self.errors.server
    }

    /// Completes a `host:port` that this server announced. An empty host is replaced with this
    /// server's host.
    pub(crate) fn resolve(&self, announced: &str) -> String {
        self.route.address.resolve(announced)
    }

    /// A counter that changes whenever a connection breaks. Two commands used the same connection
    /// only if the value is equal before and after.
    pub(crate) fn generation(&self) -> u64 {
        self.generation.get()
    }

    /// Whether the link follows the current master of several servers.
    pub(crate) fn follows_master(&self) -> bool {
        self.route.follows_master()
    }

    /// Converts the error reply to one command of a pipeline.
    pub(crate) fn refused(&self, error: &RedisError) -> LockError {
        self.failed(error, self.generation.get())
    }

    /// Sends one command and converts its answer.
    ///
    /// # Cancellation
    ///
    /// Dropping the future does not cancel a command that was already sent.
    pub(crate) async fn query<T: FromRedisValue>(&self, command: &Cmd) -> Result<T, LockError> {
        let (connection, generation) = self.connected().await?;
        connection.query(command).await.map_err(|error| self.failed(&error, generation))
    }

    /// Sends the commands of `pipeline` together and converts the answers.
    ///
    /// # Errors
    ///
    /// If the server rejects some commands and executes others, returns [`LockError::Unexpected`],
    /// whose outcome is unknown.
    pub(crate) async fn pipeline<T: FromRedisValue>(
        &self,
        pipeline: &Pipeline,
    ) -> Result<T, LockError> {
        let (connection, generation) = self.connected().await?;
        let answers = connection.pipeline(pipeline).await;
        answers.map_err(|error| self.pipeline_failed(&error, pipeline, generation))
    }

    /// Runs a script by its hash in one round trip. Returns `None` if the server has not cached it.
    pub(crate) async fn run_known<T: FromRedisValue>(
        &self,
        script: &Script,
        keys: &[&str],
        arguments: &[&str],
    ) -> Result<Option<T>, LockError> {
        let (connection, generation) = self.connected().await?;
        match connection.query(&script.by_hash(keys, arguments)).await {
            Ok(answer) => Ok(Some(answer)),
            Err(error) if error.code() == Some("NOSCRIPT") => Ok(None),
            Err(error) => Err(self.failed(&error, generation)),
        }
    }

    /// Loads `script` into the server's script cache.
    pub(crate) async fn load(&self, script: &Script) -> Result<(), LockError> {
        self.query(&script.load()).await
    }

    /// The error for a reply that the caller's protocol does not expect.
    pub(crate) fn unexpected(&self, answer: &redis::Value) -> LockError {
        self.errors.unexpected(answer)
    }

    /// The open connection, or a new one, and its generation.
    async fn connected(&self) -> Result<(Connection, u64), LockError> {
        match self.current() {
            Some(current) => Ok(current),
            // Boxed, because this future would otherwise add kilobytes to the state that is moved
            // for every command.
            None => Box::pin(self.reconnect()).await,
        }
    }

    /// The open connection and its generation. A connection to a former master is dropped first.
    fn current(&self) -> Option<(Connection, u64)> {
        if self.route.has_moved() && self.is_connected() {
            self.disconnect();
        }
        Some((self.connection.borrow().clone()?, self.generation.get()))
    }

    fn disconnect(&self) {
        self.generation.set(self.generation.get() + 1);
        self.connection.take();
    }

    async fn reconnect(&self) -> Result<(Connection, u64), LockError> {
        let attempts_before = self.attempts.get();
        let mut back_off = self.reconnecting.lock().await;

        // Another task may have tried to connect while this one waited; reuse its result.
        if let Some(current) = self.current() {
            return Ok(current);
        }
        if self.attempts.get() != attempts_before
            && let Some(error) = &back_off.error
        {
            return Err(error.clone());
        }

        tokio::time::sleep(back_off.not_before.since(Moment::now())).await;
        self.attempts.set(self.attempts.get() + 1);
        match self.connect().await {
            Ok(connection) => {
                *back_off = BackOff::default();
                self.connection.replace(Some(connection.clone()));
                Ok((connection, self.generation.get()))
            }
            Err(error) => {
                back_off.failed(&error);
                Err(error)
            }
        }
    }

    /// As an `async fn`, this would be compiled again in each crate that sends a command.
    #[inline(never)]
    fn connect(&self) -> LocalBoxFuture<'_, Result<Connection, LockError>> {
        let attempt = async {
            let connection = Box::pin(self.dial()).await?;
            self.login.greet(&connection).await?;
            Ok(connection)
        };
        Box::pin(self.connecting(attempt))
    }

    /// Runs `attempt` within the connect timeout.
    async fn connecting<T>(
        &self,
        attempt: impl Future<Output = RedisResult<T>>,
    ) -> Result<T, LockError> {
        let limit = self.transport.connect_timeout;
        match tokio::time::timeout(limit, attempt).await {
            Ok(Ok(result)) => Ok(result),
            Ok(Err(error)) if !RedisError::is_timeout(&error) => {
                Err(self.errors.explain(&error, Phase::Connecting))
            }
            _ => Err(LockError::Unreachable {
                server: self.errors.server.clone(),
                reason: format!("no connection within {}", humantime::format_duration(limit)),
            }),
        }
    }

    async fn dial(&self) -> RedisResult<Connection> {
        let Transport { nodelay, response_timeout, connect_timeout } = self.transport;
        let server = self.route.find(connect_timeout).await?;
        if server.socket().is_none() && !server.is_encrypted() {
            let socket = RedisSocket::connect(&server, nodelay, response_timeout).await?;
            return Ok(Connection::Plain(Rc::new(socket)));
        }

        dial::from_stream(Stream::open(&server, nodelay).await?, response_timeout)
            .await
            .map(Connection::Library)
    }

    /// Converts the error of a request that used the connection `generation`, and drops that
    /// connection if it can no longer be used.
    fn failed(&self, error: &RedisError, generation: u64) -> LockError {
        let lock_error = if error.is_timeout() {
            let limit = humantime::format_duration(self.transport.response_timeout);
            let reason = format!("timed out after {limit}");
            LockError::Lost { server: self.errors.server.clone(), reason }
        } else {
            self.errors.explain(error, Phase::Requesting)
        };

        // A demoted master must no longer be used.
        let demoted = self.route.follows_master() && error.code() == Some("READONLY");
        let broken = demoted || error.is_io_error() || error.is_unrecoverable_error();
        if broken && generation == self.generation.get() {
            self.disconnect();
        }

        lock_error
    }

    /// Like `failed`, but the outcome is unknown if the server rejected only some of the commands.
    fn pipeline_failed(&self, error: &RedisError, sent: &Pipeline, generation: u64) -> LockError {
        let refused = error.clone().into_server_errors().map_or(0, |replies| replies.len());
        match self.failed(error, generation) {
            LockError::Refused { server, reason } if refused < sent.len() => {
                LockError::Unexpected { server, answer: reason }
            }
            lock_error => lock_error,
        }
    }
}

/// Reconnect backoff: the first attempt after a break is immediate, and later ones wait 10, 20, 40,
/// 80 and 100 ms.
#[derive(Debug)]
struct BackOff {
    failures: u32,
    not_before: Moment,
    error: Option<LockError>,
}

impl Default for BackOff {
    fn default() -> Self {
        Self { failures: 0, not_before: Moment(0), error: None }
    }
}

impl BackOff {
    fn failed(&mut self, error: &LockError) {
        let pause = Duration::from_millis((10 << self.failures.min(4)).min(100));
        self.failures += 1;
        self.not_before = Moment::now() + pause;
        self.error = Some(error.clone());
    }
}
