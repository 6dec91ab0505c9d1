//! Limits what a comparison of two separate runs can conclude.
//!
//! The trials of one run resemble each other more than those of any other run, because host
//! conditions change slowly. A test over the trials mistakes that for a real change. Each run is a
//! single sample of the host, however many trials it has, so an apparent regression is inconclusive
//! and an apparent improvement is not established.

use super::column::{Change, Outcome};
use crate::run::RunResult;

/// The reason given for an inconclusive change between two separate runs.
pub const APART: &str = "the runs were measured at different times, so the host may be the cause; \
    confirm with interleaved variants in one run";

/// Downgrades the outcome of a `change` between separate runs, and keeps the original in `looks`.
pub(super) fn downgrade(change: &mut Change) {
    let looks = change.outcome;
    change.outcome = match looks {
        Outcome::Worse => Outcome::NoData,
        Outcome::Better => Outcome::Same,
        Outcome::NotMeasured | Outcome::Same | Outcome::NoData => return,
    };
    change.looks = Some(looks);
    change.why = Some(APART.to_owned());
}

/// The minimum and maximum candidate / base ratio of the throughput of the controls, the reference
/// strategies that validate the checkers. They are identical in every run, so this measures the
/// change in the host. `None` if no control was measured in both runs.
pub(super) fn controls(base: &RunResult, candidate: &RunResult) -> Option<(f64, f64)> {
    let both = base.controls.iter().zip(&candidate.controls);
    let same = both
        .filter(|(one, other)| (&one.control, &one.workload) == (&other.control, &other.workload));
    let ratios = same.filter_map(|(one, other)| Some(other.throughput? / one.throughput?));
    let known = ratios.filter(|ratio| ratio.is_finite()).map(|ratio| (ratio, ratio));
    known.reduce(|(least, greatest), (ratio, _)| (least.min(ratio), greatest.max(ratio)))
}
