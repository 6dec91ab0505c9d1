//! A request whose command is held back in a proxy, with the locks that it has by then.

use std::cell::Cell;
use std::time::Duration;

use anyhow::Result;
use futures_util::FutureExt as _;
use futures_util::future::join;
use nix::sys::signal::Signal;
use results::audit::message::Code;
use strategies::clock::Moment;
use tokio::time::sleep;
use traffic::proxy::tap::Effect;

use crate::application::wire::Target;
use crate::audit::application::lock_state::{Held, expire, held_by, is_unchanged};
use crate::audit::application::profile::Profile;
use crate::audit::application::stage::{Case, PAUSE, Stage, until};

/// A rival that has not finished within 20 times the usual latency, and these bounds, is waiting.
pub(super) const WAITING: (Duration, Duration) =
    (Duration::from_millis(600), Duration::from_millis(1_500));

/// The share of its lease for which a holder is held back, unless the lease is to end.
const WITHIN_LEASE: f64 = 0.7;

/// The longest lease that is waited out.
pub(super) const LEASE_MAX: Duration = Duration::from_mins(1);

/// The TTL of a lock that is kept for its holder.
const KEPT_FOR: Duration = Duration::from_secs(3);

/// How long the timeout of an application is waited for. Lettuce has one of 60 s, and InnoDB one of 50 s.
pub(super) const TIMEOUT_MAX: Duration = Duration::from_secs(63);

/// How long a sale or a cache may take to continue, once the lease of a dead holder has ended.
pub(super) const CONTINUES_WITHIN: Duration = Duration::from_secs(10);

/// A request to the first instance, and the command of it that is to be held back.
pub(super) struct Hold<'a> {
    pub(super) case: &'a Case,
    pub(super) user: u32,
    pub(super) step: Target,
}

pub(super) struct Holder {
    pub(super) instance: usize,
    pub(super) locks: Vec<Held>,
}

impl Hold<'_> {
    /// Sends the request. If it reaches its step, calls `then`, which must deliver that or kill its
    /// instance.
    pub(super) async fn run<T>(
        self,
        stage: &Stage<'_>,
        profile: &Profile,
        then: impl AsyncFnOnce(Holder) -> Result<T>,
    ) -> Result<Option<T>> {
        let request = Box::pin(stage.ask(self.case, 0, self.user));
        hold_back(stage, profile, self.step, request, then).await
    }

    /// Sends the request, and kills the instance that reaches its step.
    pub(super) async fn kill(self, stage: &Stage<'_>, profile: &Profile) -> Result<Option<Holder>> {
        self.run(stage, profile, async |holder| stage.kill(holder.instance).map(|()| holder)).await
    }
}

/// Like [`Hold::run`], for any `request`.
pub(super) async fn hold_back<T>(
    stage: &Stage<'_>,
    profile: &Profile,
    step: Target,
    request: impl Future,
    then: impl AsyncFnOnce(Holder) -> Result<T>,
) -> Result<Option<T>> {
    let replied = Cell::new(None);
    stage.wire.set_trap(None, step, Effect::HoldRequest);
    let asking = async {
        request.await;
        replied.set(Some(Moment::now()));
    };
    let holding = async {
        // A queued order is written after its reply.
        let settle = stage.client.workload.terms.settle();
        let has_passed = || replied.get().is_some_and(|at| Moment::now().since(at) > settle);
        let caught = || stage.wire.caught().first().copied();
        until(stage.client.workload.timeout() + settle, || {
            (caught().is_some() || has_passed()).then_some(())
        })
        .await;
        let Some(instance) = caught() else { return Ok(None) };
        let locks = held_by(stage, instance, &profile.acquires()).await?;
        then(Holder { instance, locks }).await.map(Some)
    };
    let releasing = holding.inspect(|result| {
        if !matches!(result, Ok(Some(_))) {
            stage.release();
        }
    });
    Box::pin(join(asking, releasing)).await.1
}

impl Holder {
    /// Runs `others`, and delivers its command when they have ended, or `patience` after their first
    /// command. It is held back until `safe` at most.
    pub(super) async fn deliver_after(
        &self,
        stage: &Stage<'_>,
        patience: Duration,
        safe: Moment,
        others: impl Future<Output = ()>,
    ) {
        let done = Cell::new(false);
        let before = stage.wire.sent().len();
        let rival = stage.other(self.instance);
        let within = |limit: Duration| limit.min(safe.since(Moment::now()));
        let delivering = async {
            let has_come = || {
                done.get()
                    || stage.wire.sent_after(before).iter().any(|sent| sent.instance == rival)
            };
            if until(within(stage.client.workload.timeout()), || has_come().then_some(()))
                .await
                .is_some()
            {
                stage.note(Some(rival), Code::RivalCame);
            }
            until(within(patience), || done.get().then_some(())).await;
            stage.note(Some(self.instance), Code::Delivered);
            stage.release();
        };
        join(others.map(|()| done.set(true)), delivering).await;
    }

    /// Until when it can be held back without losing its lock.
    pub(super) fn safe_until(&self, stage: &Stage<'_>) -> Moment {
        let lease = self.locks.iter().map(|lock| lock.after(WITHIN_LEASE)).min();
        lease.unwrap_or(Moment::now() + stage.lease.get().mul_f64(WITHIN_LEASE))
    }

    pub(super) fn has_adjustable_lease(&self, stage: &Stage<'_>) -> bool {
        stage.owns_redis
            && !self.locks.is_empty()
            && self.locks.iter().all(|lock| lock.ttl.is_some())
    }

    /// Whether it keeps its locks however long it is held back, if they are renewed with [`Self::keep`].
    pub(super) fn can_keep_locks(&self, stage: &Stage<'_>) -> bool {
        !self.locks.is_empty()
            && self
                .locks
                .iter()
                .all(|lock| !lock.has_deadline() && (stage.owns_redis || lock.ttl.is_none()))
    }

    /// Renews the locks that it still has, and returns whether those are all.
    pub(super) async fn keep(&self, stage: &Stage<'_>) -> Result<bool> {
        for lock in &self.locks {
            if !is_unchanged(stage, lock).await? {
                return Ok(false);
            }
            if lock.after(1.0) < Moment::now() + KEPT_FOR {
                expire(stage, &lock.key, KEPT_FOR).await?;
            }
        }
        Ok(true)
    }

    /// Lets its lease end: at once if its keys may be changed, or else while it is paused.
    pub(super) async fn outlast(&self, stage: &Stage<'_>) -> Result<()> {
        if self.has_adjustable_lease(stage) {
            stage.note(Some(self.instance), Code::Aged);
            for lock in &self.locks {
                expire(stage, &lock.key, Duration::ZERO).await?;
            }
            return Ok(());
        }
        let length = (stage.lease.get() + PAUSE).min(LEASE_MAX);
        stage.note(Some(self.instance), Code::Paused.with([length.as_millis()]));
        stage.instances()[self.instance].signal(Signal::SIGSTOP)?;
        sleep(length).await;
        Ok(())
    }
}

/// How long a rival may take before it is taken to be waiting.
pub(super) fn patience(profile: &Profile) -> Duration {
    (profile.latency * 20).clamp(WAITING.0, WAITING.1)
}
