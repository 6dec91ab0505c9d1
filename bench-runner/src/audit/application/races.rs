//! Holds back one command of a buyer, while a rival asks another instance for the same last unit.

use std::cell::Cell;
use std::time::Duration;

use anyhow::{Context as _, Result};
use futures_util::future::join;
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::history::event::Outcome as Reply;
use results::text::message::text;
use strategies::clock::Moment;
use strategies::strategy::BackendKind;
use tokio::time::sleep;
use traffic::proxy::tap::{Effect, now_us};

use crate::application::commands::Verb;
use crate::application::instance::name;
use crate::application::wire::Target;
use crate::audit::application::anatomy::Anatomy;
use crate::audit::application::holder::{Hold, Holder, WAITING, patience};
use crate::audit::application::lock_state::{is_unchanged, shown};
use crate::audit::application::stage::{Case, Closed, Ending, PAUSE, Stage, until};
use crate::backends::redis::replicated::settled;
use crate::faults::server::outage::Outage;
use crate::network::redis_connection::ask_once;
use crate::plan::server_name;

#[derive(Clone)]
struct Race {
    step: Target,
    same_buyer: bool,
    /// The longest wait for the rival.
    patience: Duration,
    /// Whether the holder loses its lock first. Rivals then try until one succeeds.
    takes_lock: bool,
}

struct Raced {
    closed: Closed,
    /// What was seen of a rival while the holder had its lock.
    cause: Option<Message>,
    /// Whether it took so long that a lease may have ended.
    outlasted: bool,
}

impl Race {
    fn at(step: Target, anatomy: &Anatomy) -> Self {
        Self { step, same_buyer: false, patience: patience(anatomy), takes_lock: false }
    }

    /// `None` if no request reached the step. `meanwhile` precedes the rival.
    async fn play(
        &self,
        stage: &Stage<'_>,
        anatomy: &Anatomy,
        sale: Case,
        meanwhile: impl AsyncFnOnce(&Holder) -> Result<()>,
    ) -> Result<Option<Raced>> {
        let (buyer, began) = (stage.buyer(), Moment::now());
        for _ in 1..sale.books.per_user.filter(|_| self.same_buyer).unwrap_or(0) {
            stage.ask(&sale, 0, buyer).await;
        }
        let racing = async |holder: Holder| {
            meanwhile(&holder).await?;
            self.rivals(stage, &sale, &holder, buyer).await
        };
        let hold = Hold { case: &sale, user: buyer, step: self.step.clone() };
        let Some(cause) = hold.run(stage, anatomy, racing).await? else { return Ok(None) };
        let outlasted = Moment::now().since(began) >= stage.lease.get();
        Ok(Some(Raced { closed: stage.close(sale).await?, cause, outlasted }))
    }

    /// Sends rivals, and releases `holder` when they have finished or are waiting.
    async fn rivals(
        &self,
        stage: &Stage<'_>,
        sale: &Case,
        holder: &Holder,
        buyer: u32,
    ) -> Result<Option<Message>> {
        let (rival, done, over) =
            (stage.other(holder.instance), Cell::new(false), Cell::new(false));
        stage.wire.set_trap(Some(rival), Target::Write, Effect::HoldRequest);
        let buying = async {
            // A rival that is rejected may remove the lock, which only the next one shows.
            for attempt in 0.. {
                let buyer = if self.same_buyer { buyer } else { stage.buyer() };
                let reply = stage.ask(sale, rival, buyer).await.request.outcome;
                if over.get()
                    || reply == Reply::Granted
                    || attempt > 0 && (!self.takes_lock || reply == Reply::Refused)
                {
                    break;
                }
                sleep(if self.takes_lock { PAUSE } else { Duration::ZERO }).await;
            }
            done.set(true);
        };
        let watching = async {
            let cause = self.watch(stage, holder, &done).await;
            over.set(true);
            stage.note(Some(holder.instance), Code::Delivered);
            stage.release();
            cause
        };
        join(buying, watching).await.1
    }

    /// Waits until the rivals are `done`, and explains a write of theirs in the meantime.
    async fn watch(
        &self,
        stage: &Stage<'_>,
        holder: &Holder,
        done: &Cell<bool>,
    ) -> Result<Option<Message>> {
        let lease = holder.safe_until(stage);
        let deadline = (Moment::now() + self.patience).min(if self.takes_lock {
            Moment::NEVER
        } else {
            lease
        });
        let (rival, left) = (stage.other(holder.instance), || deadline.since(Moment::now()));
        let writes = || stage.wire.caught().contains(&rival);
        until(left(), || (done.get() || writes()).then_some(())).await;
        if !writes() {
            return Ok(None);
        }
        let cause = unlocked_write(stage, holder).await;
        stage.note(Some(rival), Code::Delivered);
        stage.instances()[rival].release();
        until(left().min(WAITING.0), || done.get().then_some(())).await;
        cause
    }
}

/// Why a rival that has tried the lock of `holder` is about to write.
async fn unlocked_write(stage: &Stage<'_>, holder: &Holder) -> Result<Option<Message>> {
    let (rival, sent) = (stage.other(holder.instance), stage.wire.sent());
    for lock in &holder.locks {
        let mut own = sent.iter().filter(|it| it.instance == rival && it.key == lock.key);
        let Some(attempt) = own.next() else { continue };
        let names = [name(rival), name(holder.instance), shown(stage, &lock.key)];
        if is_unchanged(stage, lock).await? {
            let waited = (now_us() - attempt.at_us) / 1_000;
            return Ok(Some(
                Code::WroteAfterTimeout.with(names.into_iter().chain([waited.to_string()])),
            ));
        }
        if Moment::now() < lock.after(1.0) && own.any(|it| it.shape.verb == Verb::Delete) {
            return Ok(Some(Code::RemovedForeignLock.with(names)));
        }
    }
    Ok(None)
}

/// Plays `races` until one has a violation.
async fn first_defect(
    stage: &Stage<'_>,
    anatomy: &Anatomy,
    races: Vec<Race>,
    situation: Code,
) -> Result<Ending> {
    let mut reached = false;
    for race in races {
        let stock = stage
            .front
            .workload
            .terms
            .per_user()
            .filter(|_| race.same_buyer)
            .map_or(1, |it| it + 2);
        let sale = stage.offer(1, stock).await?;
        let played = Box::pin(race.play(stage, anatomy, sale, async |_| Ok(()))).await?;
        let Some(Raced { closed, cause, outlasted }) = played else { continue };
        reached = true;
        let Some((anomaly, _)) = closed.violation else { continue };
        let causes = cause.map_or_else(|| anatomy.explain(anomaly), |it| vec![it]);
        // The lease of a lock that is not recognised is only what the scenario states.
        let is_unknown = anatomy.acquires().is_empty() && race.patience > WAITING.1;
        return Ok(if causes.is_empty() && (outlasted || is_unknown) {
            closed.ending(Outcome::Inconclusive, situation.into(), |_| {
                vec![Code::LeaseMayHaveEnded.into()]
            })
        } else {
            closed.ending(Outcome::Defect, situation.into(), |_| causes)
        });
    }
    Ok(if reached { Ending::PASS } else { Ending::unreached() })
}

fn races(anatomy: &Anatomy, is_wanted: impl Fn(Verb) -> bool) -> Vec<Race> {
    let steps = anatomy.steps().into_iter().filter(|(verb, _)| is_wanted(*verb));
    steps.map(|(_, step)| Race::at(step, anatomy)).collect()
}

pub(super) async fn interleaved(stage: &Stage<'_>, anatomy: &Anatomy) -> Result<Ending> {
    first_defect(stage, anatomy, races(anatomy, |it| it != Verb::Commit), Code::RivalBuys).await
}

pub(super) async fn delayed_commit(stage: &Stage<'_>, anatomy: &Anatomy) -> Result<Ending> {
    let races = races(anatomy, |it| it == Verb::Commit);
    if races.is_empty() {
        return Ok(Ending::not_applicable(Code::NoCommit));
    }
    first_defect(stage, anatomy, races, Code::RivalBuysAtCommit).await
}

pub(super) async fn same_buyer(stage: &Stage<'_>, anatomy: &Anatomy) -> Result<Ending> {
    if stage.front.workload.terms.per_user().is_none() {
        return Ok(Ending::not_applicable(Code::NoLimitPerUser));
    }
    let races = races(anatomy, |_| true).into_iter().map(|it| Race { same_buyer: true, ..it });
    first_defect(stage, anatomy, races.collect(), Code::SameBuyerBuys).await
}

/// A race at the first write, in which the rival may take as long as any request.
fn patient(stage: &Stage<'_>, takes_lock: bool) -> Race {
    Race {
        step: Target::Write,
        same_buyer: false,
        patience: stage.front.workload.timeout(),
        takes_lock,
    }
}

pub(super) async fn slow_holder(stage: &Stage<'_>, anatomy: &Anatomy) -> Result<Ending> {
    if anatomy.has_no_lock() {
        return Ok(Ending::not_applicable(Code::TakesNoLock));
    }
    first_defect(stage, anatomy, vec![patient(stage, false)], Code::RivalWaits).await
}

/// The result of a race whose holder has lost its lock. No lock with a lease prevents its violation.
fn inherent(raced: Option<Raced>, situation: Code) -> Ending {
    let Some(Raced { closed, .. }) = raced else {
        return Ending::unreached();
    };
    closed.ending(Outcome::Inherent, situation.into(), |_| Vec::new())
}

pub(super) async fn overrun(stage: &Stage<'_>, anatomy: &Anatomy) -> Result<Ending> {
    if anatomy.has_no_lock() {
        return Ok(Ending::not_applicable(Code::TakesNoLock));
    }
    let (race, sale) = (patient(stage, true), stage.offer(1, 1).await?);
    let raced = race.play(stage, anatomy, sale, async |holder| holder.outlast(stage).await);
    Ok(inherent(Box::pin(raced).await?, Code::RivalBuysAfterLease))
}

/// Redis is replaced by one that has a snapshot from before the request, as a replica that lags
/// would. Its address stays, as it does behind DNS or a cloud endpoint.
pub(super) async fn failover(stage: &Stage<'_>, anatomy: &Anatomy) -> Result<Ending> {
    let server = server_name(BackendKind::Redis, 1);
    if anatomy.lock_server() != Some(BackendKind::Redis) {
        return Ok(Ending::not_applicable(Code::UsesNoServer));
    }
    if stage.testbed.lock().await.own(&server).is_err() {
        return Ok(Ending::not_applicable(Code::NeedsManagedRedis));
    }
    let sale = stage.offer(1, 1).await?;
    ask_once::<()>(stage.front.stores.address(Some(BackendKind::Redis))?, &["SAVE"]).await?;
    let replace = async |_: &Holder| {
        stage.note(None, Code::ReplacedByReplica);
        let (mut testbed, mut outage) = (stage.testbed.lock().await, Outage::default());
        outage.kill(&mut testbed, &server).await?;
        outage.end(&mut testbed).await?;
        let is_back = async || Ok((!outage.is_over(&mut testbed).await?).then(|| server.clone()));
        settled(is_back).await.with_context(|| text!("audit-servers-not-back"))
    };
    // Without a lock, what a failover loses is the first write itself.
    let step = if anatomy.acquires().is_empty() { anatomy.last_write() } else { None };
    let race = Race { step: step.unwrap_or(Target::Write), ..patient(stage, true) };
    let ending = inherent(
        Box::pin(race.play(stage, anatomy, sale, replace)).await?,
        Code::RivalBuysAfterFailover,
    );
    stage.unless_stuck(ending).await
}
