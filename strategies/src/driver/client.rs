//! Implements the lock traits by forwarding calls to a driver, the separate process that runs a
//! lock library. All timestamps are taken here, not in the driver.

use std::cell::{OnceCell, RefCell};
use std::collections::HashMap;
use std::path::PathBuf;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use futures_util::future::try_join_all;
use tokio::sync::Mutex;
use tokio::time::{sleep, timeout};

use crate::clock::Moment;
use crate::driver::channel::Channel;
use crate::driver::protocol::{Acquire, Open, Reply, Request};
use crate::driver::secrets::SECRETS;
use crate::lock::{
    AcquireRequest, Acquisition, Extension, Lease, LeasePolicy, LockClient, LockError,
    LockInstance, Release,
};
use crate::net::mask::Mask;
use crate::probe::Probe;
use crate::program::{Driver, GRACE};
use crate::retry::sleep_before_retry;
use crate::strategy::InstanceSetup;

/// A nested acquire that takes longer than this is assumed to have waited for the lock instead of
/// re-entering it.
const REENTRY_MAX: Duration = Duration::from_millis(50);

/// The most characters of a driver's error message that are kept.
const MESSAGE_CHARS_MAX: usize = 300;

/// State shared by the workers of an instance.
struct Shared {
    identity: Rc<str>,
    mask: Mask,
    driver: Driver,
    probe: Rc<dyn Probe>,
    /// The first failure of the driver itself. Nothing is sent after it.
    failure: OnceCell<LockError>,
}

impl Shared {
    /// Converts an error or an unexpected reply to `op`. A failure of the driver itself is also
    /// saved in `failure`.
    fn error(&self, op: &str, reply: Result<Reply, LockError>) -> LockError {
        let safe = |text: &str| {
            let text = self.mask.apply(text);
            // Keep only the first line, because later ones may quote a configuration file.
            text.lines().next().unwrap_or_default().chars().take(MESSAGE_CHARS_MAX).collect()
        };

        let how = match reply {
            Ok(Reply::Error { message }) => {
                return LockError::Unexpected {
                    server: "the library".to_owned(),
                    answer: safe(&message),
                };
            }
            Ok(other) => format!("answered {op} with {other:?}"),
            Err(LockError::Driver(how)) => how,
            Err(other) => return other,
        };
        self.failure.get_or_init(|| LockError::Driver(safe(&how))).clone()
    }
}

/// An application instance in the driver. `control` carries its `open` and `close` requests.
pub(super) struct Instance {
    shared: Rc<Shared>,
    directory: PathBuf,
    control: Channel,
    session: Option<Duration>,
    workers: RefCell<Vec<Rc<Mutex<Worker>>>>,
}

impl Instance {
    pub(super) async fn open(
        setup: &InstanceSetup,
        open: Open,
        driver: &Driver,
        probe: Rc<dyn Probe>,
    ) -> Result<Self, LockError> {
        let directory =
            setup.endpoints.folder.clone().ok_or(LockError::Unsupported("no driver is running"))?;

        let listed = std::fs::read(directory.join(SECRETS)).unwrap_or_default();
        let secrets: Vec<_> = open
            .servers
            .iter()
            .filter_map(|server| server.password.clone())
            .chain(open.sentinel_password.clone())
            .chain(serde_json::from_slice::<Vec<String>>(&listed).unwrap_or_default())
            .collect();
        let shared = Rc::new(Shared {
            identity: Rc::clone(&setup.identity),
            mask: Mask::new(&secrets),
            driver: driver.clone(),
            probe,
            failure: OnceCell::new(),
        });

        let mut control = Channel::connect(&directory).await?;
        match control.call(&Request::Open { client: &shared.identity, open: &open }).await {
            Ok(Reply::Opened { session_ms }) => {
                let session = session_ms.filter(|ms| *ms > 0).map(Duration::from_millis);
                Ok(Self { shared, directory, control, session, workers: RefCell::default() })
            }
            other => Err(shared.error("open", other)),
        }
    }
}

#[async_trait(?Send)]
impl LockInstance for Instance {
    async fn client(&self, _worker: u32) -> Result<Box<dyn LockClient>, LockError> {
        let channel = Channel::connect(&self.directory).await?;
        let worker = Worker {
            shared: Rc::clone(&self.shared),
            channel,
            id: 0,
            due: Moment::now(),
            held: HashMap::new(),
        };
        let worker = Rc::new(Mutex::new(worker));
        self.workers.borrow_mut().push(Rc::clone(&worker));
        Ok(Box::new(Client(worker)))
    }

    fn session_timeout(&self) -> Option<Duration> {
        self.session
    }

    /// Waits for the calls that were cancelled, because only their replies show that the driver has
    /// not hung. Fails if one of them failed, because it may have left a hold.
    async fn close(mut self: Box<Self>) -> Result<(), LockError> {
        let hung =
            |what| LockError::Driver(format!("hung: {what} was {} s overdue", GRACE.as_secs()));
        let failures = try_join_all(self.workers.take().iter().map(async |worker| {
            let mut worker = worker.lock().await;
            timeout(worker.due.since(Moment::now()) + GRACE, worker.settle())
                .await
                .map_err(|_| hung("a reply"))?
        }))
        .await?;

        let request = Request::Close { client: &self.shared.identity };
        match timeout(GRACE, self.control.call(&request)).await.map_err(|_| hung("close"))? {
            Ok(Reply::Closed) => failures.into_iter().flatten().next().map_or(Ok(()), Err),
            other => Err(self.shared.error("close", other)),
        }
    }
}

/// The connection of one worker, and the locks that it holds.
struct Worker {
    shared: Rc<Shared>,
    channel: Channel,
    /// The id of this worker's latest acquire.
    id: u64,
    /// The deadline of that acquire.
    due: Moment,
    /// The acquisitions of each key that are not released yet, outermost first.
    held: HashMap<Rc<str>, Vec<Hold>>,
}

/// One acquisition of a lock.
struct Hold {
    /// The id by which the driver knows it.
    id: u64,
    /// When its acquire was called.
    called: Moment,
}

impl Worker {
    /// Makes the connection ready for a call: reads the reply to any cancelled call, and releases
    /// the lock if that call acquired it. Returns the library's error, if either failed.
    async fn settle(&mut self) -> Result<Option<LockError>, LockError> {
        if let Some(failure) = self.shared.failure.get() {
            // Without this delay, a worker that retries immediately would spin.
            sleep(Duration::from_millis(50)).await;
            return Err(failure.clone());
        }
        if !self.channel.is_pending() {
            return Ok(None);
        }

        let reply = match self.channel.reply().await {
            Ok(Reply::Granted { .. }) => self.channel.call(&Request::Release { id: self.id }).await,
            other => other,
        };
        let error = |reply| self.shared.error("a cancelled call", reply);
        match reply {
            Ok(Reply::Error { .. }) => Ok(Some(error(reply))),
            Ok(_) => Ok(None),
            Err(_) => Err(error(reply)),
        }
    }

    /// Releases the acquisition `id`. If its holder was told of a loss, the notice of `lease` fires.
    async fn release(&mut self, id: u64, lease: Option<&Lease>) -> Result<Release, LockError> {
        self.settle().await?;
        let (release, loss) = match self.channel.call(&Request::Release { id }).await {
            Ok(Reply::Removed(loss)) => (Release::Removed, loss),
            Ok(Reply::NotHeld(loss)) => (Release::NotHeld, loss),
            Ok(Reply::Unverified(loss)) => (Release::Unverified, loss),
            other => return Err(self.shared.error("release", other)),
        };

        // The reply has taken some time, so this is never earlier than the truth.
        if let Some((lease, ms)) = lease.zip(loss.lost_ms) {
            let told = Moment::now().0.saturating_sub(ms.saturating_mul(1_000_000));
            lease.loss_notice().give_at(Moment(told));
        }
        Ok(release)
    }

    /// Sends `request`. If the lock tries only once, repeats that until `due`.
    async fn attempts(&mut self, request: &AcquireRequest) -> Result<Reply, LockError> {
        let Shared { identity, driver, probe, .. } = &*self.shared;
        loop {
            self.id += 1;
            let acquire = Acquire::new(request, driver);
            let message = Request::Acquire { client: identity, id: self.id, acquire };
            let reply = self.channel.call(&message).await?;

            let (Reply::Denied, Some(pause)) = (&reply, driver.poll_interval) else {
                return Ok(reply);
            };
            let left = self.due.since(Moment::now());
            if left.is_zero() {
                return Ok(reply);
            }
            sleep_before_retry(pause.min(left), &**probe).await;
        }
    }

    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        self.settle().await?;

        let called = Moment::now();
        self.due = called + request.patience;
        let token = match self.attempts(request).await {
            Ok(Reply::Granted { .. }) if !self.shared.driver.tokens => None,
            Ok(Reply::Granted { token: token @ Some(1..) }) => token,
            Ok(Reply::Denied) => return Ok(Acquisition::Denied),
            other => return Err(self.shared.error("acquire", other)),
        };

        let holds = self.held.entry(Rc::clone(&request.key)).or_default();
        // This nested acquire succeeded only after the worker's outer lease had expired. Release it
        // and report it as denied: a driver's leases are recorded without an expiry time, so the
        // checkers would otherwise assume that the worker held the lock throughout.
        if let (Some(outer), LeasePolicy::Fixed(lease)) = (holds.first(), request.lease)
            && !request.patience.is_zero()
            && Moment::now() >= (outer.called + lease).max(called + REENTRY_MAX.min(lease / 4))
        {
            return self.release(self.id, None).await.map(|_| Acquisition::Denied);
        }
        holds.push(Hold { id: self.id, called });

        // The library does not report when it sent the request that acquired the lock, so the
        // lease's expiry time is unknown.
        let mut lease =
            Lease::endless(Rc::clone(&request.key), Rc::clone(&self.shared.identity), called);
        lease.token = token;
        Ok(Acquisition::Granted(lease))
    }
}

/// A handle to a worker, which the instance shares in order to settle cancelled calls on close.
struct Client(Rc<Mutex<Worker>>);

#[async_trait(?Send)]
impl LockClient for Client {
    async fn acquire(&mut self, request: &AcquireRequest) -> Result<Acquisition, LockError> {
        self.0.lock().await.acquire(request).await
    }

    async fn extend(&mut self, _: &mut Lease, _: Duration) -> Result<Extension, LockError> {
        Err(LockError::Unsupported("a driver renews its leases itself"))
    }

    async fn release(&mut self, lease: Lease) -> Result<Release, LockError> {
        let mut worker = self.0.lock().await;
        let mut holds = worker.held.remove(&lease.key).unwrap_or_default();
        let Hold { id, .. } =
            holds.pop().ok_or(LockError::Unsupported("this worker does not hold the lock"))?;
        if !holds.is_empty() {
            worker.held.insert(Rc::clone(&lease.key), holds);
        }

        worker.release(id, Some(&lease)).await
    }
}
