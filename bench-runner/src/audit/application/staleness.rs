//! The checks of a cache with an `update` request. Each case updates a new item once, and then reads it.

use std::cell::RefCell;
use std::time::Duration;

use anyhow::Result;
use itertools::Itertools as _;
use results::audit::Outcome;
use results::audit::message::{Code, Message};
use results::audit::timeline::{Kind, Step};
use results::internal::http::{HttpRequest, STALE_READ, Updates, rounded};
use strategies::clock::Moment;
use tokio::time::sleep;
use traffic::proxy::tap::now_us;
use workloads::internal::Terms;

use crate::application::commands::{Shape, Verb};
use crate::application::kinds::cache::rebuilds;
use crate::application::process::routes::name;
use crate::audit::application::check::Check;
use crate::audit::application::ending::{Ending, Events, Failure, Need};
use crate::audit::application::holder::{Hold, Holder, WAITING, hold_back, patience};
use crate::audit::application::lock_state::{Held, expire_now, keys_of, shown};
use crate::audit::application::profile::{Profile, confirmed};
use crate::audit::application::stage::{Case, Stage};
use crate::audit::application::trace::Trace;

pub(super) const CHECKS: &[Check] = &[
    Check::new("cache.update", |stage, _| Box::pin(alone(stage))).unless(lacks_update),
    Check::new("cache.slow-commit", |stage, profile| Box::pin(slow_commit(stage, profile)))
        .after(&["cache.update"])
        .unless(lacks_update),
    Check::new("cache.late-write", |stage, profile| Box::pin(late_write(stage, profile)))
        .after(&["cache.update"])
        .unless(lacks_update),
];

fn lacks_update(terms: &Terms) -> Option<&'static str> {
    matches!(terms, Terms::Cache { versioning: None, .. }).then_some("update")
}

/// The longest `stale-for` that is waited for.
const WAIT_MAX: Duration = Duration::from_mins(1);

/// The pause between readers.
const POLL: Duration = Duration::from_millis(50);

struct Item<'a, 'b> {
    stage: &'a Stage<'b>,
    case: Case,
    updates: RefCell<Updates>,
}

impl<'a, 'b> Item<'a, 'b> {
    /// One that is not cached.
    async fn new(stage: &'a Stage<'b>) -> Result<Self> {
        let case = stage.offer(1, 0).await?;
        stage.client.expire(case.record.first_item).await?;
        Ok(Self { stage, updates: case.record.updates().cloned().unwrap_or_default().into(), case })
    }

    /// One that every instance has served.
    async fn cached(stage: &'a Stage<'b>) -> Result<Self> {
        let item = Self::new(stage).await?;
        item.read().await;
        stage.wire.start_recording();
        Ok(item)
    }

    /// Asks each instance, the first one last, and pauses.
    async fn read(&self) -> Vec<HttpRequest> {
        let mut requests = Vec::new();
        for instance in (0..self.stage.count()).rev() {
            requests.push(self.stage.ask(&self.case, instance, self.stage.buyer()).await.request);
        }
        sleep(POLL).await;
        requests
    }

    async fn update(&self, instance: usize) {
        let stage = self.stage;
        let mut updates = self.updates.take();
        let began = now_us();
        let wanted = HttpRequest::new(0, stage.buyer(), instance.try_into().unwrap_or(u8::MAX), 0);
        if let Some(asked) =
            stage.client.update(self.case.record.first_item, &wanted, &mut updates).await
        {
            stage.wire.add(Step::new(began, Kind::Call, &name(instance), asked.call));
            stage.wire.add(Step::new(now_us(), Kind::Return, &name(instance), asked.reply));
        }
        self.updates.replace(updates);
    }

    /// Reads until all instances have served the new version twice, or an old one for clearly too long.
    /// Returns the instances that still serve an old one.
    async fn watch(&self, allowed: Duration) -> Vec<u8> {
        let updates = self.updates.borrow().clone();
        let deadline = Moment::now() + allowed + self.stage.client.workload.terms.settle();
        let mut fresh = 0;
        loop {
            let is_last = Moment::now() > deadline;
            let round = self.read().await;
            let are_new = round
                .iter()
                .all(|request| request.version.map(u32::from) == Some(updates.latest()));
            fresh = if are_new { fresh + 1 } else { 0 };
            if is_last || fresh == 2 {
                if are_new && updates.all.iter().all(|update| update.acknowledged.is_some()) {
                    self.stage.note(None, Code::AllServeUpdate);
                }
                return round
                    .iter()
                    .filter_map(|request| Some(updates.stale(request)?.request.instance))
                    .collect();
            }
        }
    }

    /// The entry that the last reader of the item has used.
    async fn entry(&self) -> Result<Option<Held>> {
        let read = self
            .stage
            .wire
            .sent()
            .into_iter()
            .rfind(|sent| sent.names_item && !sent.shape.is_sql());
        let Some(read) = read else { return Ok(None) };
        Ok(keys_of(self.stage, &read).await?.into_iter().next())
    }

    /// `failure` if readers get an old value for too long. `cause` applies if all of them keep getting it.
    async fn judge(
        &self,
        situation: Code,
        failure: Failure,
        cause: Option<Message>,
    ) -> Result<Ending> {
        let stage = self.stage;
        let allowed = Duration::from_nanos(self.updates.borrow().stale_for_ns);
        let mut behind =
            self.watch(if allowed <= WAIT_MAX { allowed } else { Duration::ZERO }).await;
        let entry = self.entry().await?.filter(|_| behind.len() == stage.count());
        let expires = entry
            .as_ref()
            .filter(|entry| allowed > WAIT_MAX && entry.ttl.is_some_and(|ttl| ttl <= allowed));
        if let Some(entry) = expires.filter(|_| stage.owns_redis) {
            expire_now(stage, &entry.key).await?;
            behind = self.watch(Duration::ZERO).await;
        }
        let events =
            Events { requests: self.case.requests.take(), recording: stage.wire.end_recording() };
        let updates = self.updates.take();
        let stalest = updates.stalest(&events.requests);
        let violation = stalest
            .filter(|read| read.age > updates.stale_for_ns)
            .map(|read| Code::Violated.with([STALE_READ, &updates.describe(&read)]));
        if violation.is_none() && behind.is_empty() {
            let result = stalest.map_or(Code::NeverStale.into(), |read| {
                Code::StaleWithinLimit.with([rounded(Duration::from_nanos(read.age))])
            });
            let rival = if situation == Code::UpdatedAlone {
                Code::AllServeUpdate
            } else {
                Code::RivalCame
            };
            return Ok(Ending::pass_or(
                events.prove(
                    [situation.into(), result],
                    [rival, Code::AllServeUpdate].map(Need::Event),
                ),
                Code::NoRival,
            ));
        }
        if violation.is_none() && (entry.is_none() || expires.is_some()) {
            return Ok(events.fail(
                Failure::Inconclusive,
                vec![situation.into(), Code::StaleForTooLong.with([WAIT_MAX.as_secs()])],
            ));
        }
        let lasts = entry.map(|entry| match entry.ttl {
            Some(ttl) => Code::StaleUntilTtl.with([shown(stage, &entry.key), rounded(ttl)]),
            None => Code::StaleWithoutTtl.with([shown(stage, &entry.key)]),
        });
        let cause = match behind.len() {
            _ if failure == Failure::Inherent => None,
            0 => cause.filter(|_| situation == Code::CommitHeld).or(Some(Code::FreshLater.into())),
            count if count < stage.count() => {
                Some(Code::StaleOnOneInstance.with([name(behind[0].into())]))
            }
            _ => cause,
        };
        Ok(events.fail(failure, vec![situation.into()]).and(violation).and(lasts).and(cause))
    }
}

/// The commands of an update that runs alone, with those that follow its reply.
async fn traced<'a>(stage: &'a Stage<'_>) -> Result<&'a Trace> {
    let record = async || {
        let item = Item::cached(stage).await?;
        item.update(0).await;
        sleep(stage.client.workload.terms.settle()).await;
        confirmed(stage, stage.wire.end_recording(), item.case.record.first_item).await
    };
    stage.update.get_or_try_init(record).await
}

/// The positions of the commands in `trace` that change the cache.
fn cache_writes(trace: &Trace) -> impl Iterator<Item = usize> {
    trace
        .steps()
        .positions(|step| !step.shape.is_sql() && step.shape.is_change() && !step.is_of_lock)
}

async fn alone(stage: &Stage<'_>) -> Result<Ending> {
    let item = Item::cached(stage).await?;
    item.update(0).await;
    let changes = stage
        .wire
        .sent()
        .into_iter()
        .filter(|sent| !sent.shape.is_sql() && sent.shape.is_change())
        .collect_vec();
    item.read().await;
    let kept = item.entry().await?.filter(|entry| {
        changes.iter().all(|sent| sent.key != entry.key && sent.shape.verb != Verb::Script)
    });
    let cause = kept.map(|entry| Code::EntryNotEvicted.with([shown(stage, &entry.key)]));
    item.judge(Code::UpdatedAlone, Failure::Defect, cause).await
}

/// Readers come while each SQL write of an update is held back, and the commit after it.
async fn slow_commit(stage: &Stage<'_>, profile: &Profile) -> Result<Ending> {
    let trace = traced(stage).await?;
    let mut ending = Ending::inconclusive(Code::NoUpdateSeen);
    let steps = trace
        .steps()
        .enumerate()
        .filter(|(_, step)| step.shape.is_sql())
        .skip_while(|(_, step)| step.shape.verb != Verb::Write);
    let writes =
        steps.filter(|(_, step)| matches!(step.shape.verb, Verb::Write | Verb::Commit | Verb::End));
    for (position, step) in writes.collect_vec().into_iter().rev() {
        let item = Item::cached(stage).await?;
        let reading = async |holder: Holder| {
            let readers = async {
                item.read().await;
                rebuilds(&stage.client, false).await;
            };
            holder.deliver_after(stage, patience(profile), holder.safe_until(stage), readers).await;
            Ok(())
        };
        if hold_back(stage, profile, step.target, item.update(0), reading).await?.is_none() {
            return Ok(Ending::unreached());
        }
        let early = cache_writes(trace).last().filter(|eviction| *eviction < position);
        let cause = early.map(|_| Code::EvictsBeforeCommit.into());
        ending = item.judge(Code::CommitHeld, Failure::Defect, cause).await?;
        if ending.outcome() != Outcome::Pass {
            break;
        }
    }
    Ok(ending)
}

/// A reader misses and reads the row. Its write to the cache is held back until an update has ended.
async fn late_write(stage: &Stage<'_>, profile: &Profile) -> Result<Ending> {
    let miss = &profile.first;
    let query = miss.shapes().position(Shape::is_statement).unwrap_or(usize::MAX);
    let write = cache_writes(miss)
        .filter(|write| *write > query)
        .find_or_first(|write| miss.recording.sent[*write].names_item);
    let Some(step) = write.and_then(|write| miss.steps().nth(write)) else {
        return Ok(Ending::not_applicable(Code::NoCacheWrite));
    };
    // A second eviction may follow the reply.
    let times = traced(stage).await?.recording.sent.iter().map(|sent| sent.at_us).minmax();
    let length = Duration::from_micros(times.into_option().map_or(0, |(first, last)| last - first));
    let item = Item::new(stage).await?;
    let updating = async |holder: Holder| {
        let writer = async {
            item.update(stage.other(holder.instance)).await;
            sleep(length + POLL).await;
        };
        holder.deliver_after(stage, WAITING.1 + length, holder.safe_until(stage), writer).await;
        Ok(())
    };
    let hold = Hold { case: &item.case, user: stage.buyer(), step: step.target };
    if hold.run(stage, profile, updating).await?.is_none() {
        return Ok(Ending::unreached());
    }
    item.judge(Code::CacheWriteHeld, Failure::Inherent, None).await
}
