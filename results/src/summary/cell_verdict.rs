//! Merges the findings of a cell's trials and derives its verdict.
//!
//! Only the *counted* kinds of violation decide the verdict. Other kinds are just reported.

use history::verdict::{Finding, Verdict, Violation, ViolationKind};
use itertools::Itertools;
use text::message::{Message, message};

use crate::check::checked_trial::CheckedTrial;
use crate::metrics::finding_summary::{FindingSummary, Place};
use crate::run::{CellResult, wording};
use crate::stats::rate::Rate;
use crate::stats::rule_of_three;
use crate::workload::stale_writes::StaleWrites;

/// The most violation descriptions kept per kind and cell.
const EXAMPLES_MAX: usize = 3;
/// The name of the resource-side protection that rejects stale holders by their fencing token.
pub(super) const FENCE: &str = "fence";

/// Fills in the findings of `cell` for each kind, and derives its verdict from the counted kinds.
/// The `replaced` trials ended early and were repeated, so they contribute only their violations.
pub(crate) fn merge_findings(
    cell: &mut CellResult,
    trials: &[CheckedTrial],
    replaced: &[CheckedTrial],
) {
    let all_trials = || replaced.iter().chain(trials);

    for kind in ViolationKind::ALL {
        let summary = summary(kind, trials, replaced);
        cell.violations.insert(kind, summary.map(|found| with_examples(found, kind, all_trials())));
    }

    drop_unexercised(cell, trials, replaced);
    set_verdict(cell, trials, replaced);

    let damage = cell.findings().filter(|(kind, _)| kind.is_damage());
    let damage = damage.map(|(_, found)| found.count).collect_vec();
    cell.damage = (!damage.is_empty()).then(|| sum(damage.into_iter()));

    let accepted = cell.finding(ViolationKind::StaleWriteAccepted).map(|finding| finding.count);
    let rejected = || sum(all_trials().map(|trial| trial.result.figures.turned_away));
    cell.stale_writes = accepted.map(|accepted| StaleWrites {
        accepted,
        rejected: (cell.head.guard == FENCE).then(rejected),
    });
}

/// Stops counting the kinds that no trial exercised, and says so in the notes of `cell`.
fn drop_unexercised(cell: &mut CellResult, trials: &[CheckedTrial], replaced: &[CheckedTrial]) {
    // A violation in a replaced trial shows that its kind was exercised.
    let unproved = cell.counted.iter().filter(|kind| violations(**kind, replaced).next().is_none());
    let unexercised =
        unproved.filter_map(|kind| Some((*kind, untried(*kind, trials)?))).collect_vec();
    cell.counted.retain(|kind| unexercised.iter().all(|(other, _)| other != kind));

    for (kinds, why) in wording::by_reason(unexercised.into_iter()) {
        cell.notes.push(if kinds.contains(',') {
            message!("note-kinds-not-exercised", kinds, why)
        } else {
            message!("note-kind-not-exercised", kind = kinds, why)
        });
    }
}

/// Gives `cell` the worst verdict of its trials, and the rate of violated trials.
fn set_verdict(cell: &mut CellResult, trials: &[CheckedTrial], replaced: &[CheckedTrial]) {
    let of_trial = |trial: &CheckedTrial| verdict(&cell.counted, trial);
    let proved = replaced.iter().map(of_trial).filter(|verdict| *verdict == Verdict::Violated);
    let verdicts: Vec<Verdict> = trials.iter().map(of_trial).chain(proved).collect();
    cell.verdict = verdicts.iter().copied().max();

    // A cell is uncontended if lack of contention is the only reason for its unknown verdict.
    let mut undecided = trials.iter().zip(&verdicts).filter(|(_, it)| **it != Verdict::Valid);
    cell.uncontended = cell.verdict == Some(Verdict::Unknown)
        && undecided.all(|(trial, _)| trial.result.figures.uncontended);

    cell.broken_trials = violated_trials(verdicts.into_iter());
}

/// The worst verdict among the `counted` kinds. A kind that was not checked makes it `unknown`; a
/// kind that the trial never exercised is ignored.
fn verdict(counted: &[ViolationKind], trial: &CheckedTrial) -> Verdict {
    let of_kind = |kind: &ViolationKind| match finding(*kind, trial) {
        Some(finding) if finding.untried => None,
        Some(finding) => Some(finding.verdict),
        None => Some(Verdict::Unknown),
    };
    counted.iter().filter_map(of_kind).max().unwrap_or(Verdict::Unknown)
}

/// How many of the conclusive trials were violated; `None` if no trial was conclusive.
fn violated_trials(verdicts: impl Iterator<Item = Verdict>) -> Option<Rate> {
    let decided: Vec<Verdict> = verdicts.filter(|verdict| *verdict != Verdict::Unknown).collect();
    let violated = decided.iter().filter(|verdict| **verdict == Verdict::Violated).count();
    Rate::new(u32::try_from(violated).ok()?, u32::try_from(decided.len()).ok()?)
}

fn finding(kind: ViolationKind, trial: &CheckedTrial) -> Option<&Finding> {
    trial.result.findings.iter().find(|finding| finding.kind == kind)
}

/// The findings of `trials` that have violations of `kind`.
fn violations(kind: ViolationKind, trials: &[CheckedTrial]) -> impl Iterator<Item = &Finding> {
    trials.iter().filter_map(move |trial| finding(kind, trial)).filter(|found| found.count > 0)
}

/// Why `kind` was never exercised, if every trial checked it and none exercised it.
fn untried(kind: ViolationKind, trials: &[CheckedTrial]) -> Option<Message> {
    let reasons = trials.iter().map(|trial| {
        finding(kind, trial).filter(|finding| finding.untried).map(|finding| finding.reason.clone())
    });
    reasons.collect::<Option<Vec<_>>>()?.into_iter().next()?
}

/// Merges the findings of `kind` from the trials that exercised it; `None` if there are none.
fn summary(
    kind: ViolationKind,
    trials: &[CheckedTrial],
    replaced: &[CheckedTrial],
) -> Option<FindingSummary> {
    let checked = || trials.iter().filter_map(|trial| finding(kind, trial));
    let missing = trials.len() - checked().count();
    let found: Vec<&Finding> =
        checked().filter(|finding| !finding.untried).chain(violations(kind, replaced)).collect();

    let mut verdict = found.iter().map(|finding| finding.verdict).max()?;
    let mut reason = why_unknown(&found);
    if missing > 0 {
        verdict = verdict.max(Verdict::Unknown);
        reason = reason.or_else(|| Some(message!("verdict-trials-unchecked")));
    }

    let total = |field: fn(&Finding) -> u64| sum(found.iter().map(|f| field(f)));
    let count = total(|f| f.count);
    let exposures = total(|f| f.exposures);
    let trials_broken = violated_trials(found.iter().map(|finding| finding.verdict));
    let all_complete = trials.iter().all(|trial| trial.result.partial.is_none());
    let all_decided = trials_broken.is_some_and(|rate| rate.of as usize == found.len() + missing);
    let bounded = verdict == Verdict::Valid && count == 0 && exposures > 0;

    Some(FindingSummary {
        count,
        within_lease: total(|f| f.within_lease),
        past_lease: total(|f| f.past_lease),
        exposures,
        trials: trials_broken,
        incomplete: !(all_complete && all_decided),
        upper_bound: bounded.then(|| rule_of_three(exposures)),
        verdict,
        reason: if verdict == Verdict::Unknown { reason } else { None },
        examples: Vec::new(),
        places: Vec::new(),
        proofs: found
            .iter()
            .flat_map(|it| it.proofs.clone())
            .into_grouping_map()
            .reduce(|sum, _, more| sum.saturating_add(more))
            .into_iter()
            .collect(),
    })
}

/// The first reason that one of `findings` gives for an unknown verdict. It says how many trials
/// were unknown, unless all were.
fn why_unknown(findings: &[&Finding]) -> Option<Message> {
    let unknown = || findings.iter().filter(|finding| finding.verdict == Verdict::Unknown);
    let why = unknown().find_map(|finding| finding.reason.clone())?;

    let count = unknown().count();
    if count < findings.len() {
        Some(message!("verdict-in-some-trials", count, count_all = findings.len(), why))
    } else {
        Some(why)
    }
}

/// Adds the descriptions and locations of the first few violations of `kind`.
fn with_examples<'t>(
    found: FindingSummary,
    kind: ViolationKind,
    trials: impl Iterator<Item = &'t CheckedTrial>,
) -> FindingSummary {
    let located = trials.flat_map(|trial| {
        let place = |violation| Place { trial: trial.result.trial, violation };
        let of_kind = trial.result.violations().filter(|(_, found)| found.kind == kind);
        of_kind.map(move |(number, found)| (place(number), found))
    });
    let shown: Vec<(Place, &Violation)> = located.take(EXAMPLES_MAX).collect();
    FindingSummary {
        examples: shown.iter().map(|(_, violation)| violation.what.clone()).collect(),
        places: shown.iter().map(|(place, _)| *place).collect(),
        ..found
    }
}

fn sum(values: impl Iterator<Item = u64>) -> u64 {
    values.fold(0, u64::saturating_add)
}
