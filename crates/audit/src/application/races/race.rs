//! Holds back one command of a request, while a rival goes to another instance.

use std::cell::Cell;
use std::time::Duration;

use anyhow::Result;
use applications::commands::Verb;
use applications::process::routes::name;
use futures_util::future::join;
use history::event::Outcome as Reply;
use proxy::tap::{Effect, now_us};
use strategies::clock::Moment;
use text::audit::{Code, Message};
use tokio::time::sleep;

use crate::application::context::AuditContext;
use crate::application::holder::{APPLICATION_TIMEOUT_MAX, Holder, blocked_after};
use crate::application::polling::{PAUSE, wait_until};
use crate::application::races::cases::Disturbance;
use crate::application::races::context::RaceContext;
use crate::application::races::observation::{Observation, Occurrence};
use crate::application::races::rival::{Rival, Write};
use crate::application::redis_keys::{KeyState, display_name};

/// The longest time between two looks at the rival's commands and the holder's locks.
const WATCH_INTERVAL: Duration = Duration::from_millis(50);

impl RaceContext<'_, '_> {
    /// Stops the request at the step of the case, calls `before_rival`, and sends the rival.
    pub(super) async fn race(
        &self,
        before_rival: impl AsyncFnOnce(&Holder) -> Result<()>,
    ) -> Result<Observation> {
        let audit = self.audit;
        let request_began = Moment::now();

        let while_held = async |holder: Holder| {
            let has_no_lease =
                !holder.locks.is_empty() && !holder.locks.iter().any(KeyState::has_lease);
            if self.spec.disturbance == Disturbance::Overrun && has_no_lease {
                audit.release_traps();
                return Ok(Observation::impossible_for_rival(Code::LockHasNoLease));
            }

            before_rival(&holder).await?;
            self.run_rival(&holder, request_began).await
        };

        // Without a step, the disturbance follows the whole request.
        if self.spec.step.is_none() {
            audit.send(self.case, 0, self.user).await;
            return while_held(Holder { instance: 0, locks: Vec::new() }).await;
        }

        let is_reply = self.spec.disturbance == Disturbance::LateReply;
        let effect = if is_reply { Effect::HoldReply } else { Effect::HoldRequest };
        let observation =
            self.hold().run_with(effect, audit, self.spec.profile, while_held).await?;
        Ok(observation.unwrap_or_else(Observation::step_not_reached))
    }

    /// Sends the rival, and delivers the holder's command once the rival has shown what it can.
    async fn run_rival(&self, holder: &Holder, request_began: Moment) -> Result<Observation> {
        let audit = self.audit;
        let instance = audit.next_instance(holder.instance);

        // The rival is briefly stopped at its write, to see who has the lock at that moment.
        let write = self.spec.profile.next.first_guarded_write();
        audit.wire.set_trap(Some(instance), write, Effect::HoldRequest);

        let final_reply = Cell::new(None);
        let is_watch_over = Cell::new(false);
        let sending = async {
            final_reply.set(Some(self.send_rival_requests(instance, &is_watch_over).await));
        };
        let watching = async {
            let observation = self.watch_rival(holder, &final_reply, request_began).await;
            is_watch_over.set(true);

            if let Ok(Observation { occurrence: Occurrence::Occurred(reaction), .. }) = &observation
            {
                audit.record_event(Some(instance), reaction.clone());
            }
            holder.deliver(audit);
            observation
        };

        let (observation, ()) = Box::pin(join(watching, sending)).await;
        observation
    }

    /// Sends the rival's request to `instance`, and again if the case needs that. Returns the last
    /// reply.
    async fn send_rival_requests(&self, instance: usize, is_watch_over: &Cell<bool>) -> Reply {
        let disturbance = self.spec.disturbance;
        let mut is_first_attempt = true;
        loop {
            let request = self.rival_request(instance);
            let reply = self.audit.send_request(self.case, request).await.request.outcome;

            let tries_again = match disturbance {
                Disturbance::SlowHolder => false,
                _ if disturbance.revokes_lock() => is_first_attempt || reply != Reply::Refused,
                // A rejected rival may remove the holder's lock, which only the next one shows.
                _ => is_first_attempt,
            };
            if is_watch_over.get() || reply == Reply::Granted || !tries_again {
                return reply;
            }

            sleep(if is_first_attempt { Duration::ZERO } else { PAUSE }).await;
            is_first_attempt = false;
        }
    }

    /// Follows the rival until the situation of the case has occurred, or the time is up.
    async fn watch_rival(
        &self,
        holder: &Holder,
        final_reply: &Cell<Option<Reply>>,
        request_began: Moment,
    ) -> Result<Observation> {
        let audit = self.audit;
        let profile = self.spec.profile;
        let disturbance = self.spec.disturbance;
        let instance = audit.next_instance(holder.instance);
        let watch_began = Moment::now();

        // Unless the case revokes it, the holder must keep its lock. Either the audit renews it, or
        // the watch ends before its lease does.
        let needs_lock = !disturbance.revokes_lock();
        let mut is_renewing = needs_lock && holder.can_keep_locks(audit);
        let lease_deadline = if needs_lock && !is_renewing && !holder.locks.is_empty() {
            holder.safe_until(audit)
        } else {
            Moment::NEVER
        };

        let mut rival = Rival::default();
        let mut cause = None;
        let mut commands_seen = audit.wire.sent().len();
        let occurrence = loop {
            if is_renewing {
                is_renewing = holder.renew_locks(audit).await?;
            }

            let is_at_write = || !rival.has_written() && audit.wire.caught().contains(&instance);
            wait_until(WATCH_INTERVAL, || is_at_write() || final_reply.get() != rival.reply).await;
            if is_at_write() {
                cause = explain_rival_write(audit, holder).await?;
                audit.record_event(Some(instance), Code::Delivered);
                audit.instances()[instance].routes.release();

                let has_reply = final_reply.get().is_some();
                rival.write = Some(if has_reply { Write::AfterReply } else { Write::BeforeReply });
            }

            rival.reply = final_reply.get();
            let commands = audit.wire.sent_after(commands_seen);
            let now = Moment::now();
            commands_seen += commands.len();
            let rival_commands = commands.into_iter().filter(|sent| sent.instance == instance);
            rival.observe(rival_commands, holder, blocked_after(profile));

            let elapsed = now.since(watch_began);
            let is_time_up = elapsed > self.watch_timeout();
            if let Some(occurrence) = rival.occurrence(disturbance, holder, elapsed, is_time_up) {
                break occurrence;
            }
            if now >= lease_deadline {
                break self.occurrence_at_end_of_lease(&rival);
            }
        };

        let occurrence = unless_holder_gave_up(occurrence, &rival, holder, cause.as_ref());
        let may_have_overrun = needs_lock
            && !is_renewing
            && !profile.has_no_lock()
            && Moment::now().since(request_began) >= audit.lease.get();
        let settles_rival =
            disturbance == Disturbance::SlowHolder && rival.was_blocked && !rival.has_written();
        let cause = if needs_lock { cause } else { None };
        Ok(Observation { occurrence, cause, may_have_overrun, settles_rival })
    }

    /// How long the rival is watched. After a fault, its own timeouts must get the time to end.
    fn watch_timeout(&self) -> Duration {
        if self.spec.disturbance.is_fault() {
            APPLICATION_TIMEOUT_MAX
        } else {
            self.audit.client.workload.timeout()
        }
    }

    /// What an unfinished rival has shown when the holder's lease is about to end.
    fn occurrence_at_end_of_lease(&self, rival: &Rival) -> Occurrence {
        if rival.has_contended() && !self.spec.disturbance.is_fault() {
            Occurrence::Occurred(rival.reaction().into())
        } else {
            Occurrence::Missed(Code::WaitOutlastsLease)
        }
    }
}

/// Corrects an `occurrence` that takes the end of the rival's wait for a timeout. If the rival has
/// written, and [`explain_rival_write`] found no `cause`, it got the lock after the holder gave up.
fn unless_holder_gave_up(
    occurrence: Occurrence,
    rival: &Rival,
    holder: &Holder,
    cause: Option<&Message>,
) -> Occurrence {
    let got_lock = rival.has_written() && !holder.locks.is_empty() && cause.is_none();
    match occurrence {
        Occurrence::Occurred(reaction) if reaction.code == Code::AcquireEnded && got_lock => {
            Occurrence::Missed(Code::HolderGaveUp)
        }
        other => other,
    }
}

/// Explains why a rival that has tried one of the holder's locks is about to write: it went on
/// without the lock, or it deleted the lock.
async fn explain_rival_write(audit: &AuditContext<'_>, holder: &Holder) -> Result<Option<Message>> {
    let rival = audit.next_instance(holder.instance);
    let commands = audit.wire.sent();

    for lock in &holder.locks {
        let mut lock_commands =
            commands.iter().filter(|sent| sent.instance == rival && sent.key == lock.key);
        let Some(first_attempt) = lock_commands.next() else { continue };
        let names = [name(rival), name(holder.instance), display_name(audit, &lock.key)];

        if lock.is_unchanged(audit).await? {
            let waited_ms = (now_us() - first_attempt.at_us) / 1_000;
            let values = names.into_iter().chain([waited_ms.to_string()]);
            return Ok(Some(Code::WroteAfterTimeout.with(values)));
        }

        let is_within_lease = Moment::now() < lock.expires_at();
        if is_within_lease && lock_commands.any(|sent| sent.shape.verb == Verb::Delete) {
            return Ok(Some(Code::RemovedForeignLock.with(names)));
        }
    }
    Ok(None)
}
