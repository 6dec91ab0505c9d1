//! An etcd session: a lease with keep-alives, loss notification and background deletion of keys.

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
use crate::etcd::errors::{explain, words};
use crate::etcd::lease_id;
use crate::lock::{LockError, LossNotice};
use crate::probe::{Probe, Request};

/// The interval at which etcd's Go client checks whether a keep-alive is due or the session has
/// expired. It is also the delay before a retry.
pub(crate) const TICK: Duration = Duration::from_millis(500);

/// A session and its background tasks. Requires a thread that can spawn local tasks.
pub(crate) struct EtcdSession {
    lease: i64,
    ttl: Duration,
    leases: LeaseClient,
    server: String,
    response_timeout: Duration,
    loss: LossNotice,
    pending_deletes: Rc<PendingDeletes>,
    probe: Rc<dyn Probe>,
    tasks: RefCell<JoinSet<()>>,
}

/// Keys being deleted in the background. A key must not be reused until its deletion completes.
#[derive(Default)]
struct PendingDeletes {
    keys: RefCell<BTreeSet<String>>,
    changed: Notify,
}

impl EtcdSession {
    /// Opens a session that expires `ttl`, rounded up to whole seconds, after its last keep-alive.
    pub(crate) async fn open(
        client: &Client,
        server: &str,
        ttl: Duration,
        response_timeout: Duration,
        probe: Rc<dyn Probe>,
    ) -> Result<Self, LockError> {
        let mut leases = client.lease_client();
        let granting = async || {
            let options = LeaseGrantOptions::new().with_id(lease_id::next());
            leases.grant(whole_seconds(ttl), Some(options)).await
        };
        let granted = within(server, response_timeout, granting).await?;

        let session = Self {
            lease: granted.id(),
            ttl: Duration::from_secs(granted.ttl().unsigned_abs()),
            leases: leases.clone(),
            server: server.to_owned(),
            response_timeout,
            loss: LossNotice::default(),
            pending_deletes: Rc::default(),
            probe: Rc::clone(&probe),
            tasks: RefCell::default(),
        };

        // `keep_alive` returns only when the session has ended, which its holders must learn.
        let loss = session.loss.clone();
        let ttl = session.ttl;
        let lease = session.lease;
        let server = server.to_owned();
        let client = client.clone();
        session.tasks.borrow_mut().spawn_local(async move {
            let report = |error: &Error| probe.failed(Request::Renewal, &explain(&server, error));
            keep_alive(client, lease, ttl, report).await;
            let reason = "the session expired or was not confirmed within its TTL".to_owned();
            probe.failed(Request::Renewal, &LockError::Lost { server, reason });
            loss.give();
        });

        Ok(session)
    }

    /// The lease id.
    pub(crate) const fn lease(&self) -> i64 {
        self.lease
    }

    /// The TTL that the server granted.
    pub(crate) const fn ttl(&self) -> Duration {
        self.ttl
    }

    /// Fires when the session has ended or is presumed expired.
    pub(crate) const fn loss(&self) -> &LossNotice {
        &self.loss
    }

    /// Deletes `key` in the background, retrying until that succeeds or the session ends.
    pub(crate) fn delete_in_background(&self, mut kv: KvClient, key: String) {
        let pending_deletes = Rc::clone(&self.pending_deletes);
        let loss = self.loss.clone();
        let response_timeout = self.response_timeout;
        pending_deletes.keys.borrow_mut().insert(key.clone());
        let server = self.server.clone();
        let probe = Rc::clone(&self.probe);

        let mut tasks = self.tasks.borrow_mut();
        while tasks.try_join_next().is_some() {}
        tasks.spawn_local(async move {
            let mut is_gone = async || {
                let deleting = async || kv.delete(key.as_str(), None).await;
                let deleted = within(&server, response_timeout, deleting).await;
                Request::Cleanup.report(&*probe, &deleted);
                deleted.is_ok()
            };
            while !is_gone().await && loss.given().is_none() {
                sleep(TICK).await;
            }

            pending_deletes.keys.borrow_mut().remove(&key);
            pending_deletes.changed.notify_waiters();
        });
    }

    /// Waits for any background deletion of `key` to complete. Fails with
    /// [`LockError::Unreachable`] after the response timeout.
    pub(crate) async fn wait_for_deletion(&self, key: &str) -> Result<(), LockError> {
        let is_free = async {
            while self.pending_deletes.keys.borrow().contains(key) {
                self.pending_deletes.changed.notified().await;
            }
        };
        timeout(self.response_timeout, is_free).await.map_err(|_| LockError::Unreachable {
            server: self.server.clone(),
            reason: "the previous queue entry has not been deleted yet".to_owned(),
        })
    }

    /// Revokes the lease, which immediately releases the session's locks.
    pub(crate) async fn close(&self) -> Result<(), LockError> {
        self.tasks.take().shutdown().await;
        self.pending_deletes.keys.take();
        self.pending_deletes.changed.notify_waiters();

        if self.loss.given().is_some() {
            return Ok(());
        }
        self.loss.give();

        let mut leases = self.leases.clone();
        let revoking = async || leases.revoke(self.lease).await;
        within(&self.server, self.response_timeout, revoking).await.map(|_| ())
    }
}

/// Runs `request` with a timeout and maps failures to a [`LockError`]. Retries only if the request
/// was never sent.
pub(crate) async fn within<T>(
    server: &str,
    response_timeout: Duration,
    request: impl AsyncFnMut() -> Result<T, Error>,
) -> Result<T, LockError> {
    let Some(answer) = answer(response_timeout, request).await else {
        let reason = format!("timed out after {} ms", response_timeout.as_millis());
        return Err(LockError::Lost { server: server.to_owned(), reason });
    };
    answer.map_err(|error| explain(server, &error))
}

fn whole_seconds(ttl: Duration) -> i64 {
    i64::try_from(ttl.as_millis().div_ceil(1000)).unwrap_or(i64::MAX)
}

/// Sends three keep-alives per `ttl`, until the server reports that the lease is gone or does not
/// respond for `ttl`.
async fn keep_alive(client: Client, lease: i64, ttl: Duration, report: impl Fn(&Error)) {
    let mut leases = client.lease_client();
    // A stream keeps the auth token that it was opened with, so an expired token must be refreshed
    // and the stream reopened.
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
                match run_stream(stream, ttl, &mut last_answer).await {
                    Ok(StreamEnd::LeaseGone) => return,
                    Ok(StreamEnd::Broken) => {}
                    Err(error) if refreshed(&error, left(last_answer)).await => continue,
                    Err(error) => report(&error),
                }
            }
            // The response to the first keep-alive says that the lease does not exist.
            Ok(Err(Error::LeaseKeepAliveError(_))) => return,
            Ok(Err(error)) if refreshed(&error, left(last_answer)).await => continue,
            Ok(Err(error)) => report(&error),
            Err(_) => {}
        }
        sleep(TICK.min(left(last_answer))).await;
    }
}

/// Why a keep-alive stream ended.
enum StreamEnd {
    /// The lease has expired or is presumed expired.
    LeaseGone,
    /// The stream broke.
    Broken,
}

/// Sends keep-alives on one stream until it ends, and notes the time of each reply in
/// `last_answer`.
async fn run_stream(
    (mut keeper, mut answers): (LeaseKeeper, LeaseKeepAliveStream),
    ttl: Duration,
    last_answer: &mut Moment,
) -> Result<StreamEnd, Error> {
    let mut ticks = tokio::time::interval(TICK);
    // Do not catch up on ticks missed during a process pause: each would send a keep-alive.
    ticks.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);

    loop {
        tokio::select! {
            answer = answers.message() => match answer? {
                Some(answer) if answer.ttl() > 0 => *last_answer = Moment::now(),
                Some(_) => return Ok(StreamEnd::LeaseGone),
                None => return Ok(StreamEnd::Broken),
            },
            _ = ticks.tick() => {
                let silence = Moment::now().since(*last_answer);
                if silence >= ttl {
                    return Ok(StreamEnd::LeaseGone);
                }
                if silence >= ttl / 3 {
                    keeper.keep_alive().await?;
                }
            }
        }
    }
}
