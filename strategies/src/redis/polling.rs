//! Shared code of the locks that poll one Redis server: options, the retry loop and owner values.
//!
//! Each lock implements [`Wire`] with its acquire, extend and release commands.

use std::cell::Cell;
use std::fmt::Write;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::clock::Moment;
use crate::lock::{
    AcquireRequest, Acquisition, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, Mode, Modes, Release,
};
use crate::probe::{Point, Probe};
use crate::redis::client::link::{RedisLink, Transport};
use crate::redis::client::links::{Connections, LinkOptions, Links, WorkerLink};
use crate::redis::client::script::Script;
use crate::redis::line::{Line, millis};
use crate::retry::{Pauses, Retry, sleep_before_retry};
use crate::strategy::{BackendKind, Claims, Entry, InstanceSetup, OptionError, Strategy};
use crate::units::Period;
use crate::{entry_base, options};

/// The guarantees of the polling locks: mutual exclusion, expiring leases and regular retries.
/// Waiters are served in arbitrary order.
pub(crate) const CLAIMS: Claims = Claims {
    mutual_exclusion: true,
    no_leak: true,
    fifo: false,
    no_starvation: false,
    wake_up: true,
    tokens: false,
};

/// The catalogue defaults of the polling locks.
pub(crate) const BASE: Entry = Entry {
    needs: &[BackendKind::Redis],
    schema: options::schema::<PollingOptions>,
    ..entry_base::BASE
};

/// Options of a lock that polls one Redis server.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub(crate) struct PollingOptions {
    /// Delay between attempts.
    pub(crate) retry: Retry,
    /// Connections per instance: `per-worker`, `{ shared: n }` or `{ pool: n }`.
    pub(crate) connections: Connections,
    /// Sets `TCP_NODELAY`.
    pub(crate) nodelay: bool,
    /// Response timeout, after which the outcome is unknown.
    pub(crate) response_timeout: Period,
    /// Connection timeout.
    pub(crate) connect_timeout: Period,
}

impl Default for PollingOptions {
    fn default() -> Self {
        let Transport { nodelay, response_timeout, connect_timeout } = Transport::default();
        Self {
            retry: Retry::default(),
            connections: Connections::default(),
            nodelay,
            response_timeout: Period(response_timeout),
            connect_timeout: Period(connect_timeout),
        }
    }
}

impl PollingOptions {
    /// Checks the retry delay, and rejects zero timeouts.
    pub(crate) fn validate(&self) -> Result<(), OptionError> {
        self.retry.validate("retry")?;
        let timeouts = [
            ("response-timeout", self.response_timeout),
            ("connect-timeout", self.connect_timeout),
        ];
        match timeouts.into_iter().find(|(_, period)| period.0.is_zero()) {
            Some((name, _)) => Err(OptionError {
                path: name.to_owned(),
                message: "the timeout must be greater than 0, for example 2s".to_owned(),
            }),
            None => Ok(()),
        }
    }

    /// How an instance with these options connects.
    pub(crate) fn links(&self) -> LinkOptions {
        LinkOptions {
            connections: self.connections,
            transport: Transport {
                nodelay: self.nodelay,
                response_timeout: self.response_timeout.0,
                connect_timeout: self.connect_timeout.0,
            },
        }
    }
}

/// The parameters of one acquire attempt.
pub(crate) struct AcquireArgs {
    pub(crate) key: Rc<str>,
    pub(crate) owner: Rc<str>,
    pub(crate) ttl: Duration,
    pub(crate) mode: Mode,
}

/// The Redis commands with which one kind of lock is acquired, extended and released.
pub(crate) trait Wire: Clone + 'static {
    /// The backend that stores the lock.
    const BACKEND: BackendKind = BackendKind::Redis;

    /// Whether the lock expires without renewal, so that only fixed leases are supported.
    const NEEDS_FIXED_LEASE: bool = true;

    /// The supported modes.
    const MODES: Modes = Modes::EXCLUSIVE;

    /// The points inside its protocol at which a crash or pause can be injected.
    const POINTS: &'static [Point] = &[];

    /// Scripts to load when a connection opens.
    fn scripts(&self) -> Vec<Script> {
        Vec::new()
    }

    /// Checks that the server supports this lock.
    async fn check(&self, _link: &RedisLink) -> Result<(), LockError> {
        Ok(())
    }

    /// The keys that acquiring `key` may create on the server.
    fn objects(&self, key: &str) -> Vec<String> {
        vec![key.to_owned()]
    }

    /// The `objects` that remain after a release by design.
    fn keeps(&self, _key: &str) -> Vec<String> {
        Vec::new()
    }

    /// Makes one attempt. Returns `None` if another client holds the lock.
    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError>;

    /// Extends the lease to `ttl` from now, if the lock has a command for that.
    async fn extend(
        &self,
        _line: &Line<'_>,
        _lease: &mut Lease,
        _ttl: Duration,
    ) -> Result<Extension, LockError> {
        Err(LockError::Unsupported("this lock cannot extend a lease"))
    }

    /// Releases the lock.
    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError>;
}

/// A polling strategy built from a [`Wire`] and its options.
pub(crate) struct PollingStrategy<W> {
    pub(crate) wire: W,
    pub(crate) polling: PollingOptions,
    /// All options, including the lock's own.
    pub(crate) options: Value,
}

impl<W: Wire> PollingStrategy<W> {
    /// Builds a lock that has no options of its own, with the polling options in `block`.
    pub(crate) fn build(wire: W, block: &Value) -> Result<Box<dyn Strategy>, OptionError> {
        let polling: PollingOptions = options::read(block)?;
        polling.validate()?;
        let options = options::filled(&polling);
        Ok(Box::new(Self { wire, polling, options }))
    }
}

#[async_trait(?Send)]
impl<W: Wire> Strategy for PollingStrategy<W> {
    async fn open(
        &self,
        setup: &InstanceSetup,
        probe: Rc<dyn Probe>,
    ) -> Result<Box<dyn LockInstance>, LockError> {
        let address = match W::BACKEND {
            BackendKind::Redis => setup.endpoints.redis.as_ref(),
            BackendKind::Witness => setup.endpoints.witness.as_ref(),
            _ => None,
        };
        let address = address.ok_or(LockError::Unsupported("no Redis address is configured"))?;

        let links = Links::open(address, self.polling.links(), self.wire.scripts()).await?;
        Ok(Box::new(PollingInstance {
            wire: self.wire.clone(),
            retry: self.polling.retry,
            links,
            checked: Cell::new(false),
            identity: Rc::clone(&setup.identity),
            seed: setup.seed,
            probe,
        }))
    }

    fn options(&self) -> Value {
        self.options.clone()
    }

    fn points(&self) -> &'static [Point] {
        W::POINTS
    }

    fn modes(&self) -> Modes {
        W::MODES
    }

    fn objects(&self, key: &str) -> Vec<String> {
        self.wire.objects(key)
    }

    fn keeps(&self, key: &str) -> Vec<String> {
        self.wire.keeps(key)
    }

    fn lapses(&self) -> bool {
        W::NEEDS_FIXED_LEASE
    }

    fn wake_bound(&self, _lease: LeasePolicy) -> Option<Duration> {
        Some(self.polling.retry.longest())
    }
}

struct PollingInstance<W> {
    wire: W,
    retry: Retry,
    links: Links,
    /// Whether `Wire::check` has been started, which the first client does.
    checked: Cell<bool>,
    identity: Rc<str>,
    seed: u64,
    probe: Rc<dyn Probe>,
}

#[async_trait(?Send)]
impl<W: Wire> LockInstance for PollingInstance<W> {
    async fn client(&self, worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        let link = self.links.worker().await?;
        if !self.checked.replace(true) {
            let borrowed = link.borrow(&*self.probe).await;
            self.wire.check(&borrowed).await?;
        }

        Ok(Box::new(PollingClient {
            wire: self.wire.clone(),
            link,
            probe: Rc::clone(&self.probe),
            pauses: Pauses::new(self.retry, self.seed, worker),
            owners: Owners::new(format!("{}:{worker}", self.identity)),
        }))
    }

    async fn close(self: Box<Self>) -> Result<(), LockError> {
        // Connections close when their last user drops them, and need no shutdown command.
        Ok(())
    }
}

struct PollingClient<W> {
    wire: W,
    link: WorkerLink,
    probe: Rc<dyn Probe>,
    pauses: Pauses,
    owners: Owners,
}

/// Generates owner values for one worker: its name and a counter.
pub(crate) struct Owners {
    /// The latest value. Its buffer is reused for the next one.
    text: String,
    /// The length of the worker's name at the start of `text`.
    name_length: usize,
    issued: u64,
}

impl Owners {
    pub(crate) fn new(name: String) -> Self {
        Self { name_length: name.len(), text: name, issued: 0 }
    }

    /// A value that no other acquire of any instance uses.
    pub(crate) fn next(&mut self) -> Rc<str> {
        self.issued += 1;
        self.text.truncate(self.name_length);
        let _ = write!(self.text, ":{}", self.issued);
        self.text.as_str().into()
    }
}

#[async_trait(?Send)]
impl<W: Wire> LockClient for PollingClient<W> {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        W::MODES.admit(request.mode)?;
        let ttl = lease_of(request, W::NEEDS_FIXED_LEASE)?;
        let key = Rc::clone(&request.key);
        let owner = self.owners.next();
        let args = AcquireArgs { key, owner, ttl, mode: request.mode };

        let began = Moment::now();
        for tries in 0.. {
            // Borrow for one attempt only, so that a sleeping waiter does not hold a connection.
            let borrowed = self.link.borrow(&*self.probe).await;
            let line = Line { link: &borrowed, probe: &*self.probe };
            let sent = Moment::now();
            if let Some(lease) = self.wire.take(&line, &args).await? {
                return Ok(Acquisition::Granted(lease));
            }
            self.probe.rejected(Moment::now().since(sent));
            drop(borrowed);

            match self.pauses.next(tries, began, request.patience) {
                Some(pause) => sleep_before_retry(pause, &*self.probe).await,
                None => break,
            }
        }
        Ok(Acquisition::Denied)
    }

    async fn extend(&mut self, lease: &mut Lease, ttl: Duration) -> Result<Extension, LockError> {
        let borrowed = self.link.borrow(&*self.probe).await;
        let line = Line { link: &borrowed, probe: &*self.probe };
        self.wire.extend(&line, lease, ttl).await
    }

    async fn release(&mut self, lease: Lease) -> Result<Release, LockError> {
        let borrowed = self.link.borrow(&*self.probe).await;
        let line = Line { link: &borrowed, probe: &*self.probe };
        self.wire.release(&line, &lease).await
    }
}

/// Makes one attempt with `SET key owner NX PX ms`, as most locks do.
pub(crate) async fn set_nx(
    line: &Line<'_>,
    args: &AcquireArgs,
) -> Result<Option<Lease>, LockError> {
    let mut command = redis::Cmd::with_capacity(6, 32 + args.key.len() + args.owner.len());
    command.arg("SET").arg(&*args.key).arg(&*args.owner).arg("NX").arg("PX").arg(millis(args.ttl));
    let sent = Moment::now();
    let won = line.set(&command).await?;
    Ok(won.then(|| Lease::new(args.key.clone(), args.owner.clone(), sent, args.ttl)))
}

/// Returns the lease duration. Fails for a renewed lease if `needs_fixed`.
pub(crate) fn lease_of(request: &AcquireRequest, needs_fixed: bool) -> Result<Duration, LockError> {
    match request.lease {
        LeasePolicy::Renewed(_) if needs_fixed => {
            Err(LockError::Unsupported("this lock does not renew leases: use a fixed lease"))
        }
        lease => Ok(lease.ttl()),
    }
}
