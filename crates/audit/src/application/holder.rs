//! Stops a request halfway, by holding back one of its commands in a proxy.
//!
//! The stopped request is the *holder*. A request that runs in the meantime is its *rival*.

use std::cell::Cell;
use std::time::Duration;

use anyhow::Result;
use applications::wire::Target;
use futures_util::future::join;
use nix::sys::signal::Signal;
use proxy::tap::Effect;
use strategies::clock::Moment;
use text::audit::Code;
use tokio::time::sleep;

use crate::application::case::Case;
use crate::application::context::AuditContext;
use crate::application::lock_state::locks_held_by;
use crate::application::polling::{PAUSE, wait_until};
use crate::application::profile::Profile;
use crate::application::redis_keys::{KeyState, set_ttl};

/// A rival that takes this many times the usual latency is taken to be blocked.
const BLOCKED_AFTER_LATENCIES: u32 = 20;

/// The bounds of the time after which a rival is taken to be blocked.
pub(super) const BLOCKED_AFTER_MIN: Duration = Duration::from_millis(600);
pub(super) const BLOCKED_AFTER_MAX: Duration = Duration::from_millis(1_500);

/// The fraction of its lease for which a holder can be held back without losing its lock.
const SAFE_FRACTION_OF_LEASE: f64 = 0.7;

/// The longest lease whose end the audit waits for.
pub(super) const LEASE_MAX: Duration = Duration::from_mins(1);

/// The TTL to which the audit renews the lock of a holder.
const RENEWED_TTL: Duration = Duration::from_secs(3);

/// The longest timeout of an application that the audit waits for. Lettuce has one of 60 s, and
/// InnoDB one of 50 s.
pub(super) const APPLICATION_TIMEOUT_MAX: Duration = Duration::from_secs(63);

/// How long the application may take to serve an item again, once the lease of a dead holder has
/// ended.
pub(super) const TAKEOVER_TIMEOUT: Duration = Duration::from_secs(10);

/// A request to the first instance, and the command at which it is to be stopped.
pub(super) struct Hold<'a> {
    pub(super) case: &'a Case,
    pub(super) user: u32,
    pub(super) target: Target,
}

/// A request whose command is being held back.
pub(super) struct Holder {
    /// The instance that sent the command. If a queue consumer did, this need not be the instance
    /// that got the request.
    pub(super) instance: usize,
    /// The Redis locks that it had when it was stopped.
    pub(super) locks: Vec<KeyState>,
}

impl Hold<'_> {
    /// Sends the request, and stops it as [`hold_back`] does.
    pub(super) async fn run<T>(
        self,
        context: &AuditContext<'_>,
        profile: &Profile,
        while_held: impl AsyncFnOnce(Holder) -> Result<T>,
    ) -> Result<Option<T>> {
        self.run_with(Effect::HoldRequest, context, profile, while_held).await
    }

    /// Like [`Self::run`], with an `effect` that holds back either the command or its reply.
    pub(super) async fn run_with<T>(
        self,
        effect: Effect,
        context: &AuditContext<'_>,
        profile: &Profile,
        while_held: impl AsyncFnOnce(Holder) -> Result<T>,
    ) -> Result<Option<T>> {
        let request = Box::pin(context.send(self.case, 0, self.user));
        hold_back(context, profile, self.target, effect, request, while_held).await
    }

    /// Sends the request, and kills the instance that sends the target command.
    pub(super) async fn kill(
        self,
        context: &AuditContext<'_>,
        profile: &Profile,
    ) -> Result<Option<Holder>> {
        let kill_holder = async |holder: Holder| {
            context.kill(holder.instance)?;
            Ok(holder)
        };
        self.run(context, profile, kill_holder).await
    }
}

/// Runs `request`, and calls `while_held` once its `target` command, or the reply to that, is held
/// back by `effect`. Returns `None` if that command is never sent.
///
/// This also waits for the request to end, so `while_held` must deliver the command or kill its
/// instance.
pub(super) async fn hold_back<T>(
    context: &AuditContext<'_>,
    profile: &Profile,
    target: Target,
    effect: Effect,
    request: impl Future,
    while_held: impl AsyncFnOnce(Holder) -> Result<T>,
) -> Result<Option<T>> {
    context.wire.set_trap(None, target, effect);

    let replied_at = Cell::new(None);
    let requesting = async {
        request.await;
        replied_at.set(Some(Moment::now()));
    };

    let holding = async {
        let result = match wait_for_holder(context, profile, effect, &replied_at).await {
            Ok(Some(holder)) => while_held(holder).await.map(Some),
            Ok(None) => Ok(None),
            Err(error) => Err(error),
        };
        // Unless `while_held` has succeeded, the trap may still be set or holding the command.
        if !matches!(result, Ok(Some(_))) {
            context.release_traps();
        }
        result
    };

    let ((), result) = Box::pin(join(requesting, holding)).await;
    result
}

/// Waits until the trap has caught a command, or the request can no longer send one.
async fn wait_for_holder(
    context: &AuditContext<'_>,
    profile: &Profile,
    effect: Effect,
    replied_at: &Cell<Option<Moment>>,
) -> Result<Option<Holder>> {
    // A queued order is written after its reply, so the command may come until the data settles.
    let settle = context.client.workload.terms.settle();
    let has_settled = || replied_at.get().is_some_and(|at| Moment::now().since(at) > settle);
    let caught_instance = || context.wire.caught().first().copied();
    let timeout = context.client.workload.timeout() + settle;
    wait_until(timeout, || caught_instance().is_some() || has_settled()).await;

    let Some(instance) = caught_instance() else { return Ok(None) };
    if effect == Effect::HoldReply && !wait_until(timeout, || context.wire.has_held_reply()).await {
        return Ok(None);
    }

    let locks = locks_held_by(context, instance, &profile.acquires()).await?;
    Ok(Some(Holder { instance, locks }))
}

impl Holder {
    /// Runs `rivals`, and delivers the held command when they have ended, `blocked_after` their
    /// first command, or at the `deadline`, whichever comes first.
    pub(super) async fn deliver_after(
        &self,
        context: &AuditContext<'_>,
        blocked_after: Duration,
        deadline: Moment,
        rivals: impl Future<Output = ()>,
    ) {
        let earlier_commands = context.wire.sent().len();
        let rival_instance = context.next_instance(self.instance);

        let have_ended = Cell::new(false);
        let running_rivals = async {
            rivals.await;
            have_ended.set(true);
        };

        let has_rival_command = || {
            let commands = context.wire.sent_after(earlier_commands);
            commands.iter().any(|sent| sent.instance == rival_instance)
        };
        let capped = |timeout: Duration| timeout.min(deadline.since(Moment::now()));
        let delivering = async {
            let arrival_timeout = capped(context.client.workload.timeout());
            if wait_until(arrival_timeout, || have_ended.get() || has_rival_command()).await {
                context.record_event(Some(rival_instance), Code::RivalCame);
            }

            wait_until(capped(blocked_after), || have_ended.get()).await;
            self.deliver(context);
        };

        join(running_rivals, delivering).await;
    }

    /// Delivers the held command, and records that in the timeline.
    pub(super) fn deliver(&self, context: &AuditContext<'_>) {
        context.record_event(Some(self.instance), Code::Delivered);
        context.release_traps();
    }

    /// The time until which the command can be held back without the holder losing a lock.
    pub(super) fn safe_until(&self, context: &AuditContext<'_>) -> Moment {
        let by_ttl =
            self.locks.iter().map(|lock| lock.after_fraction_of_ttl(SAFE_FRACTION_OF_LEASE));
        let by_known_lease = Moment::now() + context.lease.get().mul_f64(SAFE_FRACTION_OF_LEASE);
        by_ttl.min().unwrap_or(by_known_lease)
    }

    /// Whether the holder keeps its locks however long it is held back, provided that
    /// [`Self::renew_locks`] is called regularly.
    pub(super) fn can_keep_locks(&self, context: &AuditContext<'_>) -> bool {
        let can_keep =
            |lock: &KeyState| !lock.holds_deadline() && (context.owns_redis || lock.ttl.is_none());
        !self.locks.is_empty() && self.locks.iter().all(can_keep)
    }

    /// Renews the locks that would soon expire. Returns false as soon as one turns out to be lost.
    pub(super) async fn renew_locks(&self, context: &AuditContext<'_>) -> Result<bool> {
        for lock in &self.locks {
            if !lock.is_unchanged(context).await? {
                return Ok(false);
            }
            if lock.expires_at() < Moment::now() + RENEWED_TTL {
                set_ttl(context, &lock.key, RENEWED_TTL).await?;
            }
        }
        Ok(true)
    }

    /// Whether the audit can end the holder's lease without waiting, by expiring its keys.
    pub(super) fn can_expire_locks(&self, context: &AuditContext<'_>) -> bool {
        context.owns_redis
            && !self.locks.is_empty()
            && self.locks.iter().all(|lock| lock.ttl.is_some())
    }

    /// Ends the holder's lease. If its keys cannot be expired, this waits for the lease with the
    /// instance paused, so that it cannot renew. The instance resumes when the traps are released.
    pub(super) async fn end_lease(&self, context: &AuditContext<'_>) -> Result<()> {
        if self.can_expire_locks(context) {
            context.record_event(Some(self.instance), Code::Aged);
            for lock in &self.locks {
                set_ttl(context, &lock.key, Duration::ZERO).await?;
            }
            return Ok(());
        }

        let pause = (context.lease.get() + PAUSE).min(LEASE_MAX);
        context.record_event(Some(self.instance), Code::Paused.with([pause.as_millis()]));
        context.instances()[self.instance].signal(Signal::SIGSTOP)?;
        sleep(pause).await;
        Ok(())
    }
}

/// How long a rival may take before it is taken to be blocked by the holder.
pub(super) fn blocked_after(profile: &Profile) -> Duration {
    (profile.latency * BLOCKED_AFTER_LATENCIES).clamp(BLOCKED_AFTER_MIN, BLOCKED_AFTER_MAX)
}
