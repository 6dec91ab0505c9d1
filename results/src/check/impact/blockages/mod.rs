//! Finds the keys and the instances that a fault of the servers left unserved, whatever the others did.
//!
//! Only requests are evidence. `keys` looks at those that did not get a key although no client held
//! it, so neither a queue behind holders nor a key without requests is blocked. `instances` looks at
//! those that failed, whatever their key.

mod found;
mod instances;
mod keys;
#[cfg(test)]
mod tests;
mod trial;

use std::cmp::Reverse;

use history::event::Nanos;
use history::trial::TrialFacts;
use itertools::Itertools as _;
use text::order::Ordered;

use self::found::Found;
pub(super) use self::trial::ServerFault;
use self::trial::Trial;
use crate::analysis::checker::History;
use crate::check::faulted::unrecorded_lease;
use crate::metrics::impact::Span;
use crate::metrics::over_time::stalls::LENGTH_MIN;
use crate::metrics::partial_outage::{Blockage, Blocked, PartialOutage};
use crate::stats::intervals::union;

/// The most blockages that a result describes.
const DESCRIBED_MAX: usize = 5;

/// What the blockages of a trial add to its impact.
#[derive(Default)]
pub(super) struct Blockages {
    /// The longest time in which some key or instance was not served.
    pub(super) outage: Option<Span>,
    pub(super) partial: Option<PartialOutage>,
}

/// Finds the blockages under `faults`, which are in the order of time.
pub(super) fn find(facts: &TrialFacts, history: &History, faults: &[ServerFault<'_>]) -> Blockages {
    if faults.is_empty() {
        return Blockages::default();
    }

    let trial = Trial {
        history,
        faults,
        lease: unrecorded_lease(facts).or_else(|| recorded_lease(history)),
        load_end: facts.window_end,
        workers_per_instance: facts.workers_per_instance(),
    };
    let found = keys::find(&trial).sorted_by_key(|it| it.from);
    let of_instances = instances::find(&trial);
    let all = || found.iter().merge_by(&of_instances, |one, other| one.from <= other.from);

    // Blockages that overlap each other, or a time without any acquisition, are one outage. The
    // acquisition between two such times keeps them apart.
    let complete = faults.iter().filter_map(|fault| Some(fault.complete?.waited));
    let complete =
        complete.filter(|(from, to)| from < to).map(|(from, to)| (from + 1, to)).ordered();
    let proved = all().filter(|it| it.is_proved).map(|it| (it.from, it.to));
    let outages = union(proved.merge(complete)).chain(all().map(|it| (it.from, it.to)));
    let is_unfinished = all().any(|it| it.is_unfinished);

    Blockages {
        outage: outages.map(|(from, to)| to - from).max().map(|it| Span::of(it, is_unfinished)),
        partial: describe(all(), &trial, facts.trial),
    }
}

/// The lease of the first hold that tells one.
fn recorded_lease(history: &History) -> Option<Nanos> {
    let hold = history.holds().iter().find(|hold| hold.valid_until() != Nanos::MAX)?;
    Some(hold.valid_until().saturating_sub(hold.request_sent()))
}

/// Those of `all` that went on while others were served. As with stalls, brief ones are left out.
fn describe<'a>(
    all: impl Iterator<Item = &'a Found>,
    trial: &Trial<'_>,
    number: u32,
) -> Option<PartialOutage> {
    let is_notable = |found: &&Found| {
        found.is_unfinished || found.outlasts_resumption && found.to - found.from >= LENGTH_MIN
    };
    let notable = all.filter(is_notable).ordered_by_key(|it| Reverse(it.to - it.from));
    let notable = notable.unique_by(|it| it.blocked).collect_vec();
    let keys = notable.iter().filter(|it| matches!(it.blocked, Blocked::Key(_))).count();

    let fault = trial.fault_at(notable.first()?.from);
    let longest = notable.iter().take(DESCRIBED_MAX).map(|it| Blockage {
        blocked: it.blocked,
        length: Span::of(it.to - it.from, it.is_unfinished),
        reason: it.reason,
    });
    Some(PartialOutage {
        trial: number,
        complete_us: fault.and_then(|it| Some(it.complete?.length.us)),
        keys: keys as u64,
        instances: (notable.len() - keys) as u64,
        longest: longest.collect(),
    })
}
