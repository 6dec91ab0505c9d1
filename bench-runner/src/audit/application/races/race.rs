//! Holds back one command of a buyer, while a rival asks another instance.

use std::cell::Cell;
use std::collections::HashSet;
use std::time::Duration;

use anyhow::Result;
use futures_util::future::join;
use results::audit::message::{Code, Message};
use results::history::event::Outcome as Reply;
use results::internal::http::HttpRequest;
use strategies::clock::Moment;
use tokio::time::sleep;
use traffic::proxy::tap::{Effect, now_us};

use crate::application::commands::{Shape, Verb};
use crate::application::process::routes::name;
use crate::application::wire::Sent;
use crate::audit::application::holder::{Hold, Holder, TIMEOUT_MAX, patience};
use crate::audit::application::lock_state::{Held, is_unchanged, shown};
use crate::audit::application::profile::Profile;
use crate::audit::application::races::cases::{Disturbance, Occurrence, Played, RaceCase};
use crate::audit::application::stage::{Case, PAUSE, Stage, until, wanted};

const POLL: Duration = Duration::from_millis(50);

/// A case in progress.
pub(super) struct Scene<'a, 'b> {
    pub(super) stage: &'a Stage<'b>,
    pub(super) profile: &'a Profile,
    pub(super) spec: &'a RaceCase,
    pub(super) case: &'a Case,
    pub(super) buyer: u32,
}

/// What the rival has done while the holder was held back.
#[derive(Default)]
struct Rival {
    shapes: HashSet<Shape>,
    /// Its commands for the holder's locks.
    attempts: usize,
    has_written: bool,
    /// Its last reply, once it asks no more.
    reply: Option<Reply>,
    /// When it last sent a new kind of command.
    progressed: Option<Moment>,
    /// Whether it has sent nothing new for a while.
    is_waiting: bool,
    has_waited: bool,
}

impl Rival {
    /// Adds its latest `commands`. It is waiting if none was new for `patience`.
    fn follow(
        &mut self,
        commands: impl Iterator<Item = Sent>,
        holder: &Holder,
        patience: Duration,
    ) {
        let now = Moment::now();
        for sent in commands {
            self.attempts += holder.locks.iter().filter(|lock| lock.key == sent.key).count();
            if self.shapes.insert(sent.shape) {
                self.progressed = Some(now);
            }
        }
        self.is_waiting =
            self.has_contended() && now.since(*self.progressed.get_or_insert(now)) > patience;
        self.has_waited |= self.is_waiting && !self.has_written;
    }

    /// A queued order is written after its reply.
    fn has_finished(&self) -> bool {
        self.reply.is_some_and(|reply| reply != Reply::Granted || self.has_written)
    }

    /// Whether it has got as far as a lock or the data, unlike one that failed early.
    fn has_contended(&self) -> bool {
        let counts = |shape: &Shape| {
            shape.is_change() || shape.is_data() || !shape.is_sql() && !shape.is_understood()
        };
        self.shapes.iter().any(counts)
            || matches!(self.reply, Some(Reply::Granted | Reply::Refused | Reply::Denied))
    }

    /// Whether nothing but the data, or a lock on its rows, has stopped it.
    fn has_passed_lock(&self) -> bool {
        self.has_written
            || matches!(self.reply, Some(Reply::Granted | Reply::Refused))
            || self.shapes.iter().any(|shape| shape.verb == Verb::Guard)
    }

    fn deed(&self) -> Message {
        match self.reply {
            _ if self.has_written => Code::RivalWrote,
            None | Some(Reply::Granted) => Code::RivalWaited,
            Some(_) => Code::RivalRejected,
        }
        .into()
    }
}

impl Scene<'_, '_> {
    /// The request of a rival to `instance`.
    pub(super) fn rival(&self, instance: usize) -> HttpRequest {
        let user = match self.case.prepared.last() {
            Some((rival, _)) => rival.buyer,
            None => self.spec.buyers.rival(self.stage, self.buyer),
        };
        wanted(self.profile.calls()[1], instance, user)
    }

    /// The event that ends a case whose item can still be used.
    pub(super) const fn finale(&self) -> Code {
        if self.profile.pairing.is_some() { Code::ItemAnswers } else { Code::SoldOut }
    }

    pub(super) fn hold(&self) -> Hold<'_> {
        Hold { case: self.case, user: self.buyer, step: self.spec.target() }
    }

    /// Plays the case. `meanwhile` precedes the rival.
    pub(super) async fn race(
        &self,
        meanwhile: impl AsyncFnOnce(&Holder) -> Result<()>,
    ) -> Result<Played> {
        let stage = self.stage;
        let began = Moment::now();
        let racing = async |holder: Holder| {
            if self.spec.disturbance == Disturbance::Overrun
                && !holder.locks.is_empty()
                && !holder.locks.iter().any(Held::has_lease)
            {
                stage.release();
                return Ok(Played {
                    is_enough: true,
                    ..Occurrence::Impossible(Code::LockHasNoLease.into()).into()
                });
            }
            meanwhile(&holder).await?;
            self.send_rivals(&holder, began).await
        };
        if self.spec.step.is_none() {
            stage.ask(self.case, 0, self.buyer).await;
            return racing(Holder { instance: 0, locks: Vec::new() }).await;
        }
        Ok(self
            .hold()
            .run(stage, self.profile, racing)
            .await?
            .unwrap_or(Occurrence::Missed(Code::StepNotReached).into()))
    }

    /// Sends rivals, and releases `holder`, whose request `began` then, when they have finished or are waiting.
    async fn send_rivals(&self, holder: &Holder, began: Moment) -> Result<Played> {
        let Self { stage, spec: RaceCase { disturbance, .. }, .. } = *self;
        let instance = stage.other(holder.instance);
        let reply = Cell::new(None);
        let is_over = Cell::new(false);
        stage.wire.set_trap(Some(instance), self.profile.next.guarded_write(), Effect::HoldRequest);
        let buying = async {
            for attempt in 0.. {
                let outcome = stage.ask_for(self.case, self.rival(instance)).await.request.outcome;
                let tries_again = match disturbance {
                    Disturbance::SlowHolder => false,
                    _ if disturbance.takes_lock() => attempt == 0 || outcome != Reply::Refused,
                    // A rival that is rejected may remove the lock, which only the next one shows.
                    _ => attempt == 0,
                };
                if is_over.get() || outcome == Reply::Granted || !tries_again {
                    return reply.set(Some(outcome));
                }
                sleep(if attempt > 0 { PAUSE } else { Duration::ZERO }).await;
            }
        };
        let watching = async {
            let played = self.watch(holder, &reply, began).await;
            is_over.set(true);
            if let Ok(Played { occurrence: Occurrence::Shown(deed), .. }) = &played {
                stage.note(Some(instance), deed.clone());
            }
            stage.note(Some(holder.instance), Code::Delivered);
            stage.release();
            played
        };
        Box::pin(join(watching, buying)).await.0
    }

    /// Follows the rival until the situation of the case has occurred, or the time is up.
    async fn watch(
        &self,
        holder: &Holder,
        reply: &Cell<Option<Reply>>,
        began: Moment,
    ) -> Result<Played> {
        let stage = self.stage;
        let takes_lock = self.spec.disturbance.takes_lock();
        let arrived = Moment::now();
        let instance = stage.other(holder.instance);
        let mut is_kept = !takes_lock && holder.can_keep_locks(stage);
        let limit = if self.spec.disturbance.is_fault() {
            TIMEOUT_MAX
        } else {
            stage.client.workload.timeout()
        };
        let safe = if is_kept || takes_lock || holder.locks.is_empty() {
            Moment::NEVER
        } else {
            holder.safe_until(stage)
        };
        let mut rival = Rival::default();
        let mut cause = None;
        let mut read = stage.wire.sent().len();
        let occurrence = loop {
            is_kept = is_kept && holder.keep(stage).await?;
            let had_written = rival.has_written;
            let had_reply = rival.reply;
            let writes = || !had_written && stage.wire.caught().contains(&instance);
            until(POLL, || (writes() || reply.get() != had_reply).then_some(())).await;
            if writes() {
                (rival.has_written, cause) = (true, unlocked_write(stage, holder).await?);
                stage.note(Some(instance), Code::Delivered);
                stage.instances()[instance].routes.release();
            }
            rival.reply = reply.get();
            let sent = stage.wire.sent_after(read);
            let now = Moment::now();
            read += sent.len();
            rival.follow(
                sent.into_iter().filter(|sent| sent.instance == instance),
                holder,
                patience(self.profile),
            );
            match self.occurrence(&rival, holder, now.since(arrived), now.since(arrived) > limit) {
                // The holder has given up first, so the rival's wait did not time out.
                Some(Occurrence::Shown(deed))
                    if deed.code == Code::AcquireEnded
                        && rival.has_written
                        && !holder.locks.is_empty()
                        && cause.is_none() =>
                {
                    break Occurrence::Missed(Code::HolderGaveUp);
                }
                Some(occurrence) => break occurrence,
                None if now < safe => {}
                None if rival.has_contended() && !self.spec.disturbance.is_fault() => {
                    break Occurrence::Shown(rival.deed());
                }
                None => break Occurrence::Missed(Code::WaitOutlastsLease),
            }
        };
        Ok(Played {
            occurrence,
            cause: cause.filter(|_| !takes_lock),
            may_have_overrun: !takes_lock
                && !is_kept
                && !self.profile.has_no_lock()
                && Moment::now().since(began) >= stage.lease.get(),
            is_enough: self.spec.disturbance == Disturbance::SlowHolder
                && rival.has_waited
                && !rival.has_written,
        })
    }

    /// What the `rival` has shown in the time that has `passed`; `None` while it may show more.
    fn occurrence(
        &self,
        rival: &Rival,
        holder: &Holder,
        passed: Duration,
        is_time_up: bool,
    ) -> Option<Occurrence> {
        let rests = rival.has_finished() || rival.is_waiting;
        // A lock that is not recognised shows in a wait, or in a rejection.
        let is_stopped =
            rival.has_waited || matches!(rival.reply, Some(Reply::Denied | Reply::Unknown));
        let wants_lock = rival.attempts > 0 || holder.locks.is_empty() && is_stopped;
        Some(match self.spec.disturbance {
            _ if !rests && !is_time_up => return None,
            _ if !rival.has_contended() => Occurrence::Missed(Code::NoRival),
            Disturbance::SlowHolder if !wants_lock => {
                let is_past_it = rival.reply.is_some() || rival.has_written || is_time_up;
                is_past_it.then(|| Occurrence::Impossible(Code::LockNotWanted.into()))?
            }
            Disturbance::SlowHolder if rival.has_finished() || rival.has_written => {
                Occurrence::Shown(Code::AcquireEnded.with([passed.as_millis()]))
            }
            Disturbance::SlowHolder => is_time_up
                .then(|| Occurrence::Impossible(Code::NeverTimesOut.with([passed.as_secs()])))?,
            other if other.takes_lock() && !rival.has_passed_lock() => {
                is_time_up.then_some(Occurrence::Missed(Code::LeaseMayBeLonger))?
            }
            _ => Occurrence::Shown(rival.deed()),
        })
    }
}

/// Why a rival that has tried the lock of `holder` is about to write.
async fn unlocked_write(stage: &Stage<'_>, holder: &Holder) -> Result<Option<Message>> {
    let rival = stage.other(holder.instance);
    let sent = stage.wire.sent();
    for lock in &holder.locks {
        let mut own = sent.iter().filter(|sent| sent.instance == rival && sent.key == lock.key);
        let Some(attempt) = own.next() else { continue };
        let names = [name(rival), name(holder.instance), shown(stage, &lock.key)];
        if is_unchanged(stage, lock).await? {
            let waited = (now_us() - attempt.at_us) / 1_000;
            return Ok(Some(
                Code::WroteAfterTimeout.with(names.into_iter().chain([waited.to_string()])),
            ));
        }
        if Moment::now() < lock.after(1.0) && own.any(|sent| sent.shape.verb == Verb::Delete) {
            return Ok(Some(Code::RemovedForeignLock.with(names)));
        }
    }
    Ok(None)
}
