//! The round trips and the hold of a request that runs alone.
//!
//! On a busy host, most holds include a wait for a CPU. The time between two commands seldom does, so the
//! shortest of each such step in a group of requests add up to a hold that hardly depends on the host.

use std::time::Duration;

use anyhow::Result;
use applications::commands::Verb;
use applications::wire::Sent;
use history::http::hold::RequestCost;
use itertools::Itertools as _;
use plan::Plan;
use plan::resolved::ResolvedCell;
use proxy::tap::Tap;
use strategies::clock::Moment;
use tokio::time::sleep;
use trials::testbed::Testbed;

use super::longest_span;
use crate::application::case::{Case, new_request};
use crate::application::context::AuditContext;
use crate::application::profile::trace_with_confirmed_locks;
use crate::application::trace::Trace;

/// The requests that give one hold.
const GROUP: usize = 10;
/// Five groups, and a first request that only shows its locks.
const SAMPLES: u32 = 51;
/// After this time, more than two groups are enough.
const TIME: Duration = Duration::from_secs(2);
/// How long the commands of a request, such as its release, may follow its reply.
const AFTER_REPLY: Duration = Duration::from_millis(5);

/// One request of each call.
#[derive(Default)]
struct Sample {
    traces: Vec<Trace>,
    /// Without those that wait on a queue.
    round_trips: u64,
}

/// The cost of a request to the running application of `cell`; `None` unless lockbench has started it.
pub async fn measure(
    testbed: &mut Testbed,
    plan: &Plan,
    cell: &ResolvedCell,
) -> Result<Option<RequestCost>> {
    if testbed.application()?.instances.is_empty() {
        return Ok(None);
    }

    let context = AuditContext::new(testbed, plan, cell).await?;
    let mut case = context.new_case(1, SAMPLES).await?;
    let deadline = Moment::now() + TIME;
    let mut samples = Vec::new();
    for (sent, instance) in (0..SAMPLES).zip((0..context.instance_count()).cycle()) {
        if sent as usize <= 2 * GROUP || Moment::now() < deadline {
            samples.extend(trace_calls(&context, &mut case, instance).await?);
        }
    }
    context.return_to_testbed();

    // The locks of the previous user tell which ones are shared.
    let holds = samples.iter().tuple_windows().map(|(previous, sample)| {
        sample
            .traces
            .iter()
            .zip(&previous.traces)
            .filter_map(|(it, other)| steps_of_hold(it, other))
            .concat()
    });
    let holds = holds.filter(|steps| !steps.is_empty()).collect_vec();
    let counts = samples.iter().map(|sample| sample.round_trips);
    Ok(Some(RequestCost {
        holds_us: holds.as_chunks::<GROUP>().0.iter().map(|it| undisturbed_us(it)).collect(),
        round_trips: counts.sorted().nth(samples.len() / 2),
    }))
}

/// Sends each call of the workload once to `instance`, from the next user; `None` if the only call is not
/// successful. Named requests get a new `case`.
async fn trace_calls(
    context: &AuditContext<'_>,
    case: &mut Case,
    instance: usize,
) -> Result<Option<Sample>> {
    let mix = context.client.workload.terms.mix();
    if mix.is_some() {
        *case = context.new_case(1, 0).await?;
    }

    let user = context.next_user();
    let mut sample = Sample::default();
    for call in mix.map_or_else(|| vec![0], |mix| mix.calls().collect()) {
        context.wire.start_recording();
        let before = round_trips(context);
        let response = context.send_request(case, new_request(call, instance, user)).await;

        // The order of a sale may be written from a queue.
        let writes_order = |sent: &Sent| sent.shape.topics.orders && sent.shape.is_change();
        if case.record.sale().is_some() && !context.wire.sent().iter().any(writes_order) {
            context.settle(case).await?;
        }
        sleep(AFTER_REPLY).await;

        let recording = context.wire.end_recording();
        if mix.is_none() && !response.succeeded() {
            return Ok(None);
        }

        let polls = recording.sent.iter().filter(|sent| sent.shape.verb == Verb::Poll).count();
        sample.round_trips += (round_trips(context) - before).saturating_sub(polls as u64);
        let item = case.record.first_item;
        sample.traces.push(trace_with_confirmed_locks(context, recording, item).await?);
    }
    Ok(Some(sample))
}

/// The times between the commands of the longest hold in `trace` of a lock that `other` takes too.
fn steps_of_hold(trace: &Trace, other: &Trace) -> Option<Vec<u64>> {
    let span = longest_span(trace, &[other])?.times_us;
    let within = trace.commands().iter().map(|sent| sent.at_us).filter(|at| span.contains(at));
    Some(
        within
            .chain([span.end])
            .tuple_windows()
            .map(|(from, to)| to.saturating_sub(from))
            .collect(),
    )
}

/// The sum of the shortest time for each step, among the `holds` with the usual number of steps.
fn undisturbed_us(holds: &[Vec<u64>]) -> u64 {
    let usual = holds.iter().map(Vec::len).sorted().nth(holds.len() / 2).unwrap_or(0);
    let alike = holds.iter().filter(|steps| steps.len() == usual);
    (0..usual).filter_map(|step| alike.clone().map(|steps| steps[step]).min()).sum()
}

/// The round trips of all instances so far.
fn round_trips(context: &AuditContext<'_>) -> u64 {
    context.instances().iter().flat_map(|it| it.routes.taps()).map(Tap::round_trips).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_hold_leaves_out_the_delays_of_single_steps_and_requests_with_other_commands() {
        let holds = [vec![3_100, 5_000], vec![100, 8_000], vec![50, 50, 50], vec![150, 5_100]];
        assert_eq!(undisturbed_us(&holds), 5_100);
    }
}
