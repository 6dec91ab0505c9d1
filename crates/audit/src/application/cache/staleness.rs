//! The checks of a cache's updates. Each case updates a new item once, and then reads it.

use std::time::Duration;

use anyhow::Result;
use applications::commands::{Shape, Verb};
use applications::kinds::cache::rebuilds;
use itertools::Itertools as _;
use proxy::tap::Effect;
use results::audit::Outcome;
use results::audit::impact::Consequence;
use text::audit::Code;
use tokio::sync::OnceCell;
use tokio::time::sleep;

use crate::application::cache::item::{Item, READ_INTERVAL};
use crate::application::check_result::{CheckResult, Failure};
use crate::application::context::AuditContext;
use crate::application::holder::{BLOCKED_AFTER_MAX, Hold, Holder, blocked_after, hold_back};
use crate::application::profile::{Profile, trace_with_confirmed_locks};
use crate::application::redis_keys::display_name;
use crate::application::trace::{Step, Trace};

/// The commands of an update that runs alone, including those that follow its reply. They are
/// recorded when a check first needs them.
#[derive(Default)]
pub(super) struct UpdateTrace(OnceCell<Trace>);

impl UpdateTrace {
    async fn get(&self, context: &AuditContext<'_>) -> Result<&Trace> {
        let record = async || {
            let item = Item::cached(context).await?;
            item.update(0).await;
            sleep(context.client.workload.terms.settle()).await;

            let recording = context.wire.end_recording();
            trace_with_confirmed_locks(context, recording, item.case.record.first_item).await
        };
        self.0.get_or_try_init(record).await
    }
}

/// `cache.update`: an update runs alone.
pub(super) async fn update_alone(context: &AuditContext<'_>) -> Result<CheckResult> {
    let item = Item::cached(context).await?;
    item.update(0).await;
    let mut cache_changes = context.wire.sent();
    cache_changes.retain(|sent| !sent.shape.is_sql() && sent.shape.is_change());

    // A reader shows which key the entry has. A script may change any key.
    item.read_from_all().await;
    let untouched_entry = item.entry().await?.filter(|entry| {
        cache_changes.iter().all(|sent| sent.key != entry.key && sent.shape.verb != Verb::Script)
    });
    let cause = untouched_entry
        .map(|entry| Code::EntryNotEvicted.with([display_name(context, &entry.key)]));

    item.judge(Code::UpdatedAlone, Failure::Defect(Consequence::Unsafe), cause).await
}

/// `cache.slow-commit`: readers come while an SQL write of an update, or its commit, is held back.
/// Each of these statements gets a case, the last one first.
pub(super) async fn slow_commit(
    context: &AuditContext<'_>,
    profile: &Profile,
    update_trace: &UpdateTrace,
) -> Result<CheckResult> {
    let update = update_trace.get(context).await?;
    let last_eviction = cache_write_positions(update).last();

    let mut result = CheckResult::inconclusive(Code::NoUpdateSeen);
    for (position, step) in sql_writes_and_commits(update).into_iter().rev() {
        let item = Item::cached(context).await?;
        let send_readers = async |holder: Holder| {
            let readers = async {
                item.read_from_all().await;
                rebuilds(&context.client, false).await;
            };
            let deadline = holder.safe_until(context);
            holder.deliver_after(context, blocked_after(profile), deadline, readers).await;
            Ok(())
        };
        if hold_back(
            context,
            profile,
            step.target,
            Effect::HoldRequest,
            item.update(0),
            send_readers,
        )
        .await?
        .is_none()
        {
            return Ok(CheckResult::step_not_reached());
        }

        let evicts_early = last_eviction.is_some_and(|eviction| eviction < position);
        let cause = evicts_early.then(|| Code::EvictsBeforeCommit.into());
        result = item.judge(Code::CommitHeld, Failure::Defect(Consequence::Unsafe), cause).await?;
        if result.outcome() != Outcome::Pass {
            break;
        }
    }
    Ok(result)
}

/// `cache.late-write`: a reader misses and reads the row. Its write to the cache is held back until
/// an update has ended, and in a second case the reply to its query.
pub(super) async fn late_write(
    context: &AuditContext<'_>,
    profile: &Profile,
    update_trace: &UpdateTrace,
) -> Result<CheckResult> {
    let Some(fill) = Fill::of(&profile.first) else {
        return Ok(CheckResult::not_applicable(Code::NoCacheWrite));
    };
    let update = update_trace.get(context).await?;

    let reader = update_during_read(context, profile, update, &fill, Effect::HoldRequest);
    let Some(item) = reader.await? else { return Ok(CheckResult::step_not_reached()) };
    let result =
        item.judge(Code::CacheWriteHeld, Failure::Inherent(Consequence::Unsafe), None).await?;
    if result.outcome() != Outcome::Pass {
        return Ok(result);
    }

    // This cache has a protection that plain cache-aside lacks, so a gap in it is a defect.
    let reader = update_during_read(context, profile, update, &fill, Effect::HoldReply);
    let Some(item) = reader.await? else { return Ok(CheckResult::step_not_reached()) };
    let cause = Some(Code::SurvivesOnlyLateWrite.into());
    item.judge(Code::QueryReplyHeld, Failure::Defect(Consequence::Unsafe), cause).await
}

/// Updates a new item while `effect` holds back the write of its first reader, or the reply to the
/// query. Returns `None` if the reader does not get there.
async fn update_during_read<'a, 'b>(
    context: &'a AuditContext<'b>,
    profile: &Profile,
    update: &Trace,
    fill: &Fill,
    effect: Effect,
) -> Result<Option<Item<'a, 'b>>> {
    // A second eviction may follow the reply, so the update gets as long as its commands took when
    // it ran alone.
    let update_duration = duration_of(update);

    let mut item = Item::uncached(context).await?;
    item.fill = Some(fill.write.shape.clone());
    let step = if effect == Effect::HoldReply { &fill.query } else { &fill.write };
    let send_update = async |holder: Holder| {
        let writer = async {
            item.update(context.next_instance(holder.instance)).await;
            sleep(update_duration + READ_INTERVAL).await;
        };
        let deadline = holder.safe_until(context);
        holder.deliver_after(context, BLOCKED_AFTER_MAX + update_duration, deadline, writer).await;
        Ok(())
    };
    let hold = Hold { case: &item.case, user: context.next_user(), target: step.target.clone() };
    let stopped = hold.run_with(effect, context, profile, send_update).await?;
    Ok(stopped.map(|()| item))
}

/// The positions of the commands in `trace` that change the cache.
fn cache_write_positions(trace: &Trace) -> impl Iterator<Item = usize> {
    trace
        .steps()
        .positions(|step| !step.shape.is_sql() && step.shape.is_change() && !step.is_lock_command)
}

/// The SQL writes of `update` and the ends of transactions after the first, with their positions.
fn sql_writes_and_commits(update: &Trace) -> Vec<(usize, Step)> {
    update
        .steps()
        .enumerate()
        .filter(|(_, step)| step.shape.is_sql())
        .skip_while(|(_, step)| step.shape.verb != Verb::Write)
        .filter(|(_, step)| matches!(step.shape.verb, Verb::Write | Verb::Commit | Verb::End))
        .collect()
}

/// The steps with which a reader fills the cache.
struct Fill {
    query: Step,
    write: Step,
}

impl Fill {
    /// The query of a `miss` and the write to the cache that follows it, preferably those that name
    /// the item.
    fn of(miss: &Trace) -> Option<Self> {
        let names_item = |position: &usize| miss.commands()[*position].names_item;
        let query = miss.shapes().positions(Shape::is_statement).find_or_first(names_item)?;
        let write =
            cache_write_positions(miss).filter(|write| *write > query).find_or_first(names_item)?;
        Some(Self { query: miss.steps().nth(query)?, write: miss.steps().nth(write)? })
    }
}

/// The time from the first command of `trace` to its last.
fn duration_of(trace: &Trace) -> Duration {
    let times_us = trace.commands().iter().map(|sent| sent.at_us);
    match times_us.minmax().into_option() {
        Some((first, last)) => Duration::from_micros(last - first),
        None => Duration::ZERO,
    }
}
