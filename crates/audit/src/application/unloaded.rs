//! Times the requests of a sale one by one, to explain what limits it under load. `cost` does so for any
//! workload, to compare an application with its base.

pub mod cost;

use std::ops::Range;

use anyhow::Result;
use applications::commands::{Shape, Verb};
use applications::kinds::settling;
use history::http::hold::{TracedCommand, TracedHold};
use history::http::record::Unloaded;
use history::timeline::{Kind, Step};
use itertools::Itertools as _;
use plan::Plan;
use plan::resolved::ResolvedCell;
use proxy::tap::shortened;
use trials::testbed::Testbed;
use workloads::http::terms::Terms;

use crate::application::context::AuditContext;
use crate::application::profile::{Profile, trace_with_confirmed_locks};
use crate::application::trace::Trace;

/// The number of requests that are timed. The one with the median hold time is reported.
const SAMPLES: u32 = 15;

/// The most commands that are listed for a hold.
const COMMANDS_MAX: usize = 12;

/// The length to which each listed command is shortened.
const COMMAND_LENGTH_MAX: usize = 80;

/// The time during which a request holds one lock.
struct HoldSpan<'a> {
    /// The name of a Redis lock, or `None` for the lock on the row of the stock.
    key: Option<&'a String>,
    times_us: Range<u64>,
}

impl HoldSpan<'_> {
    const fn duration_us(&self) -> u64 {
        self.times_us.end.saturating_sub(self.times_us.start)
    }
}

/// Times the running application of `cell`, if its workload is a sale.
pub async fn measure(testbed: &mut Testbed, plan: &Plan, cell: &ResolvedCell) -> Result<Unloaded> {
    let terms = cell.application().map(|(_, workload)| &workload.terms);
    let Some(&Terms::Sale { buyers, is_hot, .. }) = terms else {
        return Ok(Unloaded::default());
    };

    let context = AuditContext::new(testbed, plan, cell).await?;
    let has_proxies = !context.instances().is_empty();
    let profile = if has_proxies { Some(Profile::trace(&context).await?) } else { None };

    let mut case = context.new_case(1, SAMPLES).await?;
    let mut holds = Vec::new();
    let mut replies_us = Vec::new();
    let mut lag_us = None;
    for _ in 0..SAMPLES {
        context.wire.start_recording();
        let response = context.send(&case, 0, context.next_user()).await;
        let recording = context.finish(&mut case).await?.recording;

        lag_us = lag_us.max(case.record.sale().and_then(|log| log.lag_us));
        if !response.succeeded() {
            continue;
        }

        replies_us.push(response.request.ended.saturating_sub(response.request.sent) / 1_000);
        if let Some(profile) = &profile {
            let item = case.record.first_item;
            let trace = trace_with_confirmed_locks(&context, recording, item).await?;
            holds.extend(longest_hold(&trace, &[&profile.first, &profile.next]));
        }
    }
    context.return_to_testbed();

    holds.sort_by_key(|hold| hold.hold_us);
    let median_hold = holds.get(holds.len() / 2).cloned();

    // A lag is seen only to within the pause between two readings.
    let lag_us = lag_us.unwrap_or(0) + u64::try_from(settling::POLL.as_micros())?;
    let reply_us = replies_us.iter().sum::<u64>().checked_div(replies_us.len() as u64);
    Ok(Unloaded { hold: median_hold, lag_us, buyers: (!is_hot).then_some(buyers), reply_us })
}

/// The longest hold in `trace` of a lock that the requests of `others` take too.
fn longest_span<'a>(trace: &'a Trace, others: &[&Trace]) -> Option<HoldSpan<'a>> {
    shared_redis_holds(trace, others).chain(stock_row_hold(trace)).max_by_key(HoldSpan::duration_us)
}

/// The same with its commands.
fn longest_hold(trace: &Trace, others: &[&Trace]) -> Option<TracedHold> {
    let longest = longest_span(trace, others)?;
    Some(TracedHold {
        key: longest.key.cloned(),
        hold_us: longest.duration_us(),
        commands: commands_during(trace, &longest.times_us),
    })
}

/// The holds of the Redis locks that all `others` take, from acquire to release.
fn shared_redis_holds<'a>(
    trace: &'a Trace,
    others: &[&Trace],
) -> impl Iterator<Item = HoldSpan<'a>> {
    let commands = trace.commands();
    trace.locks.iter().filter(|lock| others.iter().all(|other| other.takes_lock(lock))).filter_map(
        |lock| {
            let times_us = commands[lock.acquired].at_us..commands[lock.released?].at_us;
            Some(HoldSpan { key: Some(&lock.name), times_us })
        },
    )
}

/// The hold of the stock's row, from the first statement that locks it to the reply to its commit.
fn stock_row_hold(trace: &Trace) -> Option<HoldSpan<'_>> {
    let locks_row = |shape: &Shape| {
        shape.is_sql() && shape.topics.stock && matches!(shape.verb, Verb::Guard | Verb::Write)
    };
    let locked_us = trace.commands()[trace.shapes().position(locks_row)?].at_us;
    let commit_us = trace.commands()[trace.commit_position(locks_row)?].at_us;

    let mut timeline = trace.recording.steps.iter();
    let reply = timeline.find(|step| step.kind == Kind::Reply && step.at_us > commit_us)?;
    Some(HoldSpan { key: None, times_us: locked_us..reply.at_us })
}

/// The first commands within `times_us`. Each lasts until the next, and the last until the end.
fn commands_during(trace: &Trace, times_us: &Range<u64>) -> Vec<TracedCommand> {
    let timeline = trace.recording.steps.iter();
    let commands = timeline
        .filter(|step| step.kind == Kind::Request && times_us.contains(&step.at_us))
        .take(COMMANDS_MAX);
    let ends_us = commands.clone().skip(1).map(|next| next.at_us).chain([times_us.end]);

    let reply_us = |command: &Step, end_us: u64| {
        let mut replies = trace.recording.steps.iter().filter(|step| {
            step.kind == Kind::Reply
                && step.server == command.server
                && step.client == command.client
        });
        let reply = replies.find(|step| (command.at_us + 1..=end_us).contains(&step.at_us))?;
        Some(reply.at_us - command.at_us)
    };

    commands
        .zip(ends_us)
        .map(|(command, end_us)| TracedCommand {
            text: shortened(&command.text.split_whitespace().join(" "), COMMAND_LENGTH_MAX),
            duration_us: end_us.saturating_sub(command.at_us),
            reply_us: reply_us(command, end_us),
        })
        .collect()
}
