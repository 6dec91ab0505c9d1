//! Times the requests of a sale one by one, to explain its capacity.

use anyhow::Result;
use itertools::Itertools as _;
use results::audit::timeline::Kind;
use results::internal::http::{TracedCommand, TracedHold, Unloaded};
use traffic::proxy::tap::shortened;
use workloads::internal::Terms;

use crate::application::commands::{Shape, Verb};
use crate::application::kinds::settling;
use crate::audit::application::pairs;
use crate::audit::application::profile::{Profile, confirmed};
use crate::audit::application::stage::Stage;
use crate::audit::application::trace::Trace;
use crate::plan::Plan;
use crate::plan::resolved::ResolvedCell;
use crate::testbed::Testbed;

/// The requests that are timed. The one with the median hold is shown.
const SAMPLES: u32 = 15;

const COMMANDS_MAX: usize = 12;

/// Times the running application of `cell`, if that is a sale.
pub(crate) async fn measure(
    testbed: &mut Testbed,
    plan: &Plan,
    cell: &ResolvedCell,
) -> Result<Unloaded> {
    let Some(&Terms::Sale { buyers, is_hot, .. }) =
        cell.application().map(|(_, workload)| &workload.terms)
    else {
        return Ok(Unloaded::default());
    };
    let stage = Stage::new(testbed, plan, cell).await?;
    let profile = pairs::profile(&stage).await?;
    let mut case = stage.offer(1, SAMPLES).await?;
    let mut holds = Vec::new();
    let mut lag_us = None;
    for _ in 0..SAMPLES {
        stage.wire.start_recording();
        let is_sold = stage.ask(&case, 0, stage.buyer()).await.succeeded();
        let recording = stage.close(&mut case).await?.recording;
        lag_us = lag_us.max(case.record.sale().and_then(|log| log.lag_us));
        if let Some(profile) = profile.as_ref().filter(|_| is_sold) {
            holds.extend(longest_hold(
                &confirmed(&stage, recording, case.record.first_item).await?,
                profile,
            ));
        }
    }
    stage.leave();
    holds.sort_by_key(|hold| hold.hold_us);
    // A lag is seen only to within the pause between two readings.
    let lag_us = lag_us.unwrap_or(0) + u64::try_from(settling::POLL.as_micros())?;
    Ok(Unloaded {
        hold: holds.get(holds.len() / 2).cloned(),
        lag_us,
        buyers: (!is_hot).then_some(buyers),
    })
}

/// Among the locks of `trace` that other buyers take too: those in Redis, and the row of the stock.
fn longest_hold(trace: &Trace, profile: &Profile) -> Option<TracedHold> {
    let sent = &trace.recording.sent;
    let steps = &trace.recording.steps;
    let shared = trace.locks.iter().filter(|lock| {
        [&profile.first, &profile.next]
            .iter()
            .all(|other| other.locks.iter().any(|known| known.identity == lock.identity))
    });
    let in_redis = shared.filter_map(|lock| {
        Some((Some(&lock.name), sent[lock.acquired].at_us..sent[lock.released?].at_us))
    });
    let locks_row = |shape: &Shape| {
        shape.is_sql() && shape.topics.stock && matches!(shape.verb, Verb::Guard | Verb::Write)
    };
    let in_database = trace.shapes().position(locks_row).zip(trace.durable(locks_row)).and_then(
        |(first, last)| {
            let reply = steps
                .iter()
                .find(|step| step.kind == Kind::Reply && step.at_us > sent[last].at_us)?;
            Some((None, sent[first].at_us..reply.at_us))
        },
    );
    let (key, span) =
        in_redis.chain(in_database).max_by_key(|(_, span)| span.end.saturating_sub(span.start))?;
    let commands = steps
        .iter()
        .filter(|step| step.kind == Kind::Request && span.contains(&step.at_us))
        .take(COMMANDS_MAX);
    let ends = commands.clone().skip(1).map(|next| next.at_us).chain([span.end]);
    let commands = commands.zip(ends).map(|(step, end)| TracedCommand {
        text: shortened(&step.text.split_whitespace().join(" "), 80),
        duration_us: end.saturating_sub(step.at_us),
    });
    Some(TracedHold {
        key: key.cloned(),
        hold_us: span.end.saturating_sub(span.start),
        commands: commands.collect(),
    })
}
