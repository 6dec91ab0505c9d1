//! Merges the findings of a cell's trials and derives its verdict.
//!
//! Only the *counted* kinds of violation decide the verdict. Other kinds are just reported.

use itertools::Itertools;

use crate::check::checked_trial::CheckedTrial;
use crate::check::trial_result::findings::{findings_of, violations_of};
use crate::history::verdict::kind::Kind;
use crate::history::verdict::{Finding, Verdict, Violation, ViolationKind};
use crate::run::CellResult;
use crate::run::finding_summary::{FindingSummary, Place};
use crate::run::wording;
use crate::stats::rate::Rate;
use crate::text::message::text;
use crate::workload::stale_writes::StaleWrites;

/// The most violation descriptions kept per kind and cell.
const EXAMPLES_MAX: usize = 3;
/// The name of the resource-side protection that rejects stale holders by their fencing token.
pub(super) const FENCE: &str = "fence";
/// If an event never occurs in `n` independent opportunities, its probability is below 3 / n with
/// 95% confidence.
const RULE_OF_THREE: f64 = 3.0;

/// Fills in the findings of `cell` for each kind, and derives its verdict from the counted kinds.
/// Only the violations of the `replaced` trials count, because other trials decide what they left
/// open.
pub(crate) fn merge_findings(
    cell: &mut CellResult,
    trials: &[CheckedTrial],
    replaced: &[CheckedTrial],
) {
    let all = || replaced.iter().chain(trials);
    let checked = all().flat_map(|trial| findings_of(&trial.result)).map(|(kind, _)| kind);
    let open = checked.filter(|kind| matches!(kind, Kind::Open(_))).unique_by(|kind| kind.name());
    let open = open.collect_vec();
    for kind in Kind::released().chain(open.iter().copied()) {
        let summary = summary(kind, trials, replaced);
        cell.set_finding(kind, summary.map(|found| with_examples(found, kind, all())));
    }
    let counted = cell.counted.iter().map(|kind| Kind::from(*kind)).chain(open).collect_vec();
    let unproved = counted.iter().filter(|kind| violations(**kind, replaced).next().is_none());
    let never = unproved.filter_map(|kind| Some((*kind, untried(*kind, trials)?))).collect_vec();
    let is_tried = |kind: Kind<'_>| never.iter().all(|(untried, _)| *untried != kind);
    let counted = counted.into_iter().filter(|kind| is_tried(*kind)).collect_vec();
    cell.counted.retain(|kind| is_tried((*kind).into()));
    let never = wording::by_reason(never.into_iter());
    cell.notes.extend(never.map(|(kinds, why)| {
        if kinds.contains(',') {
            text!("note-kinds-not-exercised", kinds, why)
        } else {
            text!("note-kind-not-exercised", kind = kinds, why)
        }
    }));
    let of_trial = |trial: &CheckedTrial| verdict(&counted, trial);
    let proved = replaced.iter().map(of_trial).filter(|verdict| *verdict == Verdict::Violated);
    let verdicts: Vec<Verdict> = trials.iter().map(of_trial).chain(proved).collect();
    cell.verdict = verdicts.iter().copied().max();
    let mut undecided = trials.iter().zip(&verdicts).filter(|(_, it)| **it != Verdict::Valid);
    cell.uncontended = cell.verdict == Some(Verdict::Unknown)
        && undecided.all(|(trial, _)| trial.result.figures.uncontended);
    cell.broken_trials = violated_trials(verdicts.into_iter());
    let damage = cell.findings().filter(|(kind, _)| kind.is_damage());
    let damage = damage.map(|(_, found)| found.count).collect_vec();
    let accepted = cell.finding(ViolationKind::StaleWriteAccepted).map(|finding| finding.count);
    let rejected = || sum(all().map(|trial| trial.result.figures.turned_away));
    cell.stale_writes = accepted.map(|accepted| StaleWrites {
        accepted,
        rejected: (cell.head.guard == FENCE).then(rejected),
    });
    cell.damage = (!damage.is_empty()).then(|| sum(damage.into_iter()));
}

/// The worst verdict among the `counted` kinds. A kind that was not checked makes it `unknown`; a
/// kind that the trial never exercised is ignored.
fn verdict(counted: &[Kind<'_>], trial: &CheckedTrial) -> Verdict {
    let of = |kind: &Kind<'_>| match finding(*kind, trial) {
        Some(finding) if finding.untried => None,
        Some(finding) => Some(finding.verdict),
        None => Some(Verdict::Unknown),
    };
    counted.iter().filter_map(of).max().unwrap_or(Verdict::Unknown)
}

/// How many of the conclusive trials were violated; `None` if no trial was conclusive.
fn violated_trials(verdicts: impl Iterator<Item = Verdict>) -> Option<Rate> {
    let decided: Vec<Verdict> = verdicts.filter(|verdict| *verdict != Verdict::Unknown).collect();
    let violated = decided.iter().filter(|verdict| **verdict == Verdict::Violated).count();
    Rate::new(u32::try_from(violated).ok()?, u32::try_from(decided.len()).ok()?)
}

fn finding<'t>(kind: Kind<'_>, trial: &'t CheckedTrial) -> Option<&'t Finding> {
    findings_of(&trial.result).find_map(|(known, finding)| (known == kind).then_some(finding))
}

/// The findings of `trials` that have violations of `kind`.
fn violations<'t>(kind: Kind<'_>, trials: &'t [CheckedTrial]) -> impl Iterator<Item = &'t Finding> {
    trials.iter().filter_map(move |trial| finding(kind, trial)).filter(|found| found.count > 0)
}

/// Why `kind` was never exercised, if every trial checked it and none exercised it.
fn untried(kind: Kind<'_>, trials: &[CheckedTrial]) -> Option<String> {
    let reasons = trials.iter().map(|trial| {
        finding(kind, trial).filter(|finding| finding.untried).map(|finding| finding.reason.clone())
    });
    reasons.collect::<Option<Vec<_>>>()?.into_iter().next()?
}

/// Merges the findings of `kind` from the trials that exercised it; `None` if there are none.
fn summary(
    kind: Kind<'_>,
    trials: &[CheckedTrial],
    replaced: &[CheckedTrial],
) -> Option<FindingSummary> {
    let checked = || trials.iter().filter_map(|trial| finding(kind, trial));
    let missing = trials.len() - checked().count();
    let found: Vec<&Finding> =
        checked().filter(|finding| !finding.untried).chain(violations(kind, replaced)).collect();
    let all = |field: fn(&Finding) -> u64| sum(found.iter().map(|f| field(f)));
    let mut verdict = found.iter().map(|finding| finding.verdict).max()?;
    let undecided = found.iter().filter(|finding| finding.verdict == Verdict::Unknown);
    let mut reason = undecided.clone().find_map(|finding| finding.reason.clone());
    let how_many = undecided.clone().count();
    if how_many < found.len() {
        reason = reason.map(|why| {
            text!("verdict-in-some-trials", count = how_many, count_all = found.len(), why)
        });
    }
    if missing > 0 {
        verdict = verdict.max(Verdict::Unknown);
        reason = reason.or_else(|| Some(text!("verdict-trials-unchecked")));
    }
    let count = all(|f| f.count);
    let exposures = all(|f| f.exposures);
    let trials_broken = violated_trials(found.iter().map(|finding| finding.verdict));
    let whole = trials.iter().all(|trial| trial.result.partial.is_none());
    let all_decided = trials_broken.is_some_and(|rate| rate.of as usize == found.len() + missing);
    let bounded = verdict == Verdict::Valid && count == 0 && exposures > 0;
    Some(FindingSummary {
        count,
        within_lease: all(|f| f.within_lease),
        past_lease: all(|f| f.past_lease),
        exposures,
        trials: trials_broken,
        incomplete: !(whole && all_decided),
        upper_bound: bounded.then(|| (RULE_OF_THREE / exposures as f64).min(1.0)),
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

/// Adds the descriptions and locations of the first few violations of `kind`.
fn with_examples<'t>(
    found: FindingSummary,
    kind: Kind<'_>,
    trials: impl Iterator<Item = &'t CheckedTrial>,
) -> FindingSummary {
    let located = trials.flat_map(|trial| {
        let place = |violation| Place { trial: trial.result.trial, violation };
        let own = violations_of(&trial.result).filter(|found| found.kind == kind);
        own.map(move |found| (place(found.number), found.violation))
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
