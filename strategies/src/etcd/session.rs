//! One session with etcd: a lease that is kept alive, who is told of its end, and keys that must go whatever happens.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::time::Duration;

use etcd_client::{
    Client, Error, KvClient, LeaseClient, LeaseGrantOptions, LeaseKeepAliveStream, LeaseKeeper,
};
use tokio::sync::Notify;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::clock::Moment;
use crate::etcd::connection::answer;
use crate::etcd::errors::explain;
use crate::etcd::errors::words;
use crate::etcd::lease_id;
use crate::lock::{LockError, LossNotice};
use crate::probe::{Probe, Request};

/// How often the original looks whether a sign of life is due, or the session must be thought over; it waits as long
/// after an error before it tries again.
const TICK: Duration = Duration::from_millis(500);

/// A session and what is done in it aside. Lives on a thread where local tasks can be spawned.
pub(crate) struct EtcdSession {
    lease: i64,
    ttl: Duration,
    leases: LeaseClient,
    server: String,
    patience: Duration,
    loss: LossNotice,
    owed: Rc<Owed>,
    probe: Rc<dyn Probe>,
    attendants: RefCell<JoinSet<()>>,
}

/// Keys that are being deleted aside. Nobody may take one up again before it is gone.
#[derive(Default)]
struct Owed {
    keys: RefCell<BTreeSet<String>>,
    changed: Notify,
}

impl EtcdSession {
    /// Opens a session that ends `ttl` after its last sign of life; the server counts in whole seconds.
    ///
    /// `patience`: how long an answer may take.
    pub(crate) async fn open(
        client: &Client,
        server: &str,
        ttl: Duration,
        patience: Duration,
        probe: Rc<dyn Probe>,
    ) -> Result<Self, LockError> {
        let mut leases = client.lease_client();
        let granting = async || {
            leases
                .grant(whole_seconds(ttl), Some(LeaseGrantOptions::new().with_id(lease_id::next())))
                .await
        };
        let granted = within(server, patience, granting).await?;
        let session = Self {
            lease: granted.id(),
            ttl: Duration::from_secs(granted.ttl().unsigned_abs()),
            leases: leases.clone(),
            server: server.to_owned(),
            patience,
            loss: LossNotice::default(),
            owed: Rc::default(),
            probe: Rc::clone(&probe),
            attendants: RefCell::default(),
        };
        let (loss, ttl, lease) = (session.loss.clone(), session.ttl, session.lease);
        let (server, client) = (server.to_owned(), client.clone());
        session.attendants.borrow_mut().spawn_local(async move {
            let report = |error: &Error| probe.failed(Request::Renewal, &explain(&server, error));
            keep_alive(client, lease, ttl, report).await;
            let reason = "the session expired or was not confirmed within its TTL".to_owned();
            probe.failed(Request::Renewal, &LockError::Lost { server, reason });
            loss.give();
        });
        Ok(session)
    }

    /// The number of its lease.
    pub(crate) const fn lease(&self) -> i64 {
        self.lease
    }

    /// How long the server waits for a sign of life.
    pub(crate) const fn ttl(&self) -> Duration {
        self.ttl
    }

    /// Given when it has ended, or must be thought to have.
    pub(crate) const fn loss(&self) -> &LossNotice {
        &self.loss
    }

    /// Deletes `key` aside, until it is gone or the session is.
    pub(crate) fn delete_aside(&self, mut kv: KvClient, key: String) {
        let (owed, loss, patience) = (Rc::clone(&self.owed), self.loss.clone(), self.patience);
        owed.keys.borrow_mut().insert(key.clone());
        let (server, probe) = (self.server.clone(), Rc::clone(&self.probe));
        let mut attendants = self.attendants.borrow_mut();
        while attendants.try_join_next().is_some() {}
        attendants.spawn_local(async move {
            let mut is_gone = async || {
                let deleting = async || kv.delete(key.as_str(), None).await;
                let deleted = within(&server, patience, deleting).await;
                Request::Cleanup.report(&*probe, &deleted);
                deleted.is_ok()
            };
            while !is_gone().await && loss.given().is_none() {
                sleep(TICK).await;
            }
            owed.keys.borrow_mut().remove(&key);
            owed.changed.notify_waiters();
        });
    }

    /// Waits until `key` is not being deleted any more.
    ///
    /// # Errors
    ///
    /// [`LockError::Unreachable`] when that takes longer than any answer may.
    pub(crate) async fn is_free_of(&self, key: &str) -> Result<(), LockError> {
        let is_free = async {
            while self.owed.keys.borrow().contains(key) {
                self.owed.changed.notified().await;
            }
        };
        timeout(self.patience, is_free).await.map_err(|_| LockError::Unreachable {
            server: self.server.clone(),
            reason: "the previous queue entry has not been deleted yet".to_owned(),
        })
    }

    /// Ends it, which frees at once what was held in it.
    pub(crate) async fn close(&self) -> Result<(), LockError> {
        self.attendants.take().shutdown().await;
        self.owed.keys.take();
        self.owed.changed.notify_waiters();
        if self.loss.given().is_some() {
            return Ok(());
        }
        self.loss.give();
        let mut leases = self.leases.clone();
        let revoking = async || leases.revoke(self.lease).await;
        within(&self.server, self.patience, revoking).await.map(|_| ())
    }
}

/// The answer to a request, or the lock's error for it. It is made again while it never leaves this machine.
pub(crate) async fn within<T>(
    server: &str,
    patience: Duration,
    request: impl AsyncFnMut() -> Result<T, Error>,
) -> Result<T, LockError> {
    let Some(answer) = answer(patience, request).await else {
        let reason = format!("timed out after {} ms", patience.as_millis());
        return Err(LockError::Lost { server: server.to_owned(), reason });
    };
    answer.map_err(|error| explain(server, &error))
}

fn whole_seconds(ttl: Duration) -> i64 {
    i64::try_from(ttl.as_millis().div_ceil(1000)).unwrap_or(i64::MAX)
}

/// Gives signs of life, three in each `ttl`, until the server says that the lease is gone, or has said nothing for `ttl`.
async fn keep_alive(client: Client, lease: i64, ttl: Duration, report: impl Fn(&Error)) {
    let mut leases = client.lease_client();
    // A stream keeps the token that it was opened with.
    let refreshed = async |error: &Error, limit| {
        words(error).contains("invalid auth token")
            && matches!(timeout(limit, client.refresh_token()).await, Ok(Ok(())))
    };
    let mut last_answer = Moment::now();
    let left = |last_answer| ttl.saturating_sub(Moment::now().since(last_answer));
    while !left(last_answer).is_zero() {
        match timeout(left(last_answer), leases.keep_alive(lease)).await {
            Ok(Ok(stream)) => {
                last_answer = Moment::now();
                match converse(stream, ttl, &mut last_answer).await {
                    Ok(Ending::Gone) => return,
                    Ok(Ending::Broken) => {}
                    Err(error) if refreshed(&error, left(last_answer)).await => continue,
                    Err(error) => report(&error),
                }
            }
            // The answer to the first sign of life was that there is no such lease.
            Ok(Err(Error::LeaseKeepAliveError(_))) => return,
            Ok(Err(error)) if refreshed(&error, left(last_answer)).await => continue,
            Ok(Err(error)) => report(&error),
            Err(_) => {}
        }
        sleep(TICK.min(left(last_answer))).await;
    }
}

/// Why nothing more is said over a stream.
enum Ending {
    /// The lease is gone, or must be thought to be.
    Gone,
    /// The stream broke.
    Broken,
}

async fn converse(
    (mut keeper, mut answers): (LeaseKeeper, LeaseKeepAliveStream),
    ttl: Duration,
    last_answer: &mut Moment,
) -> Result<Ending, Error> {
    let mut ticks = tokio::time::interval(TICK);
    // After a pause, each missed tick would send a keep-alive of its own.
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
    loop {
        tokio::select! {
            answer = answers.message() => match answer? {
                Some(answer) if answer.ttl() > 0 => *last_answer = Moment::now(),
                Some(_) => return Ok(Ending::Gone),
                None => return Ok(Ending::Broken),
            },
            _ = ticks.tick() => {
                let silence = Moment::now().since(*last_answer);
                if silence >= ttl {
                    return Ok(Ending::Gone);
                }
                if silence >= ttl / 3 {
                    keeper.keep_alive().await?;
                }
            }
        }
    }
}
