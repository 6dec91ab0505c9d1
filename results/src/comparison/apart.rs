//! Two runs of different times: what they cannot show of each other, and what is known of the machine in between.
//!
//! The trials of one run are closer to each other than to those of any other, because what happens to a machine outlasts
//! a run. A test over the trials takes that for a change. Each run saw the machine once, however many trials it has, so
//! what looks worse may be worse, and what looks better is not shown to be.

use super::column::{Change, Outcome};
use crate::run::RunResult;

/// Why the trials of such runs are not enough.
pub const APART: &str = "the runs were measured at different times, so the host may be the cause; confirm with interleaved variants in one run";

/// Takes back what `change` shows of two such runs; what it looks like is kept.
pub(super) fn take_back(change: &mut Change) {
    let looks = change.outcome;
    change.outcome = match looks {
        Outcome::Worse => Outcome::NoData,
        Outcome::Better => Outcome::Same,
        Outcome::NotMeasured | Outcome::Same | Outcome::NoData => return,
    };
    change.looks = Some(looks);
    change.why = Some(APART.to_owned());
}

/// Candidate / base of the grants per second of the controls, the least and the greatest: they are the same in every run,
/// so this is the machine. `None` where no control was measured in both.
pub(super) fn controls(base: &RunResult, candidate: &RunResult) -> Option<(f64, f64)> {
    let both = base.controls.iter().zip(&candidate.controls);
    let same = both
        .filter(|(one, other)| (&one.control, &one.workload) == (&other.control, &other.workload));
    let ratios = same.filter_map(|(one, other)| Some(other.throughput? / one.throughput?));
    let known = ratios.filter(|ratio| ratio.is_finite()).map(|ratio| (ratio, ratio));
    known.reduce(|(least, greatest), (ratio, _)| (least.min(ratio), greatest.max(ratio)))
}
