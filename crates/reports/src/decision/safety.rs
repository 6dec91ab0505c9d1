//! What one cell shows about safety, as an entry of the decision matrix.

use history::verdict::{Verdict, ViolationKind};
use itertools::Itertools as _;
use results::metrics::impact::Overlaps;
use results::run::decision::{Entry, Safety};
use results::run::metric::Metric;
use results::run::{CellResult, wording};
use results::stats::rate::Rate;
use text::lang::{Lang, tr};

use crate::findings::counts_by_kind;
use crate::group;

pub(super) fn classify(cell: &CellResult) -> Safety {
    let causes = cell.causes().unwrap_or_default();
    let overlapped = causes.overruns.count > 0 || causes.unattributed.count > 0;
    match cell.verdict {
        _ if !cell.head.applicable => Safety::NotApplicable,
        _ if causes.double_grants.count > 0 => Safety::DoubleGrant,
        None | Some(Verdict::Unknown) => Safety::Unknown,
        Some(Verdict::Valid) if overlapped => Safety::Guarded,
        Some(Verdict::Valid) if causes.refused > 0 => Safety::Unavailable,
        Some(Verdict::Valid) => Safety::Valid,
        Some(Verdict::Violated) if overlapped && causes.unattributed.count == 0 => Safety::Overrun,
        Some(Verdict::Violated) => Safety::Violated,
    }
}

/// The number of fault injections with a confirmed effect.
fn proved_injections(cell: &CellResult) -> Option<u64> {
    Some(cell.injections?.proved.min(injections_max(cell)))
}

/// The number of fault injections that tested the lock.
fn testing_injections(cell: &CellResult) -> Option<u64> {
    Some(cell.injections?.hit.min(injections_max(cell)))
}

/// The most injections that count as separate tests. Faults that act together count once per trial.
fn injections_max(cell: &CellResult) -> u64 {
    if cell.has_joint_faults() { cell.trials.into() } else { u64::MAX }
}

/// An entry for observed violations: how many of the injections led to one, or else how many
/// violations there were.
fn observed(
    cell: &CellResult,
    Overlaps { count, injections: seen }: Overlaps,
    lang: Lang,
) -> Entry {
    let injections = proved_injections(cell);
    match injections {
        Some(of) if seen > 0 && !cell.has_joint_faults() => Entry {
            text: tr!(lang, "{seen} of {of}", "{seen}/{of}"),
            value: Some(seen as f64),
            injections,
            ..Entry::default()
        },
        _ => Entry { text: format!("{count}×"), injections, ..Entry::default() },
    }
}

/// An entry for a cell in which no violation was observed, with the upper confidence bound of the
/// violation rate.
fn not_observed(cell: &CellResult, lang: Lang) -> Entry {
    let injections = testing_injections(cell);
    let of = injections.or_else(|| cell.exposures()).unwrap_or(0);
    let upper_bound = Rate::new(0, u32::try_from(of).unwrap_or(u32::MAX)).map(|rate| rate.high);
    let bound = wording::percentage(upper_bound.unwrap_or(1.0));
    Entry {
        text: tr!(lang, "0 of {of} (<{bound})", "0/{of} (<{bound})"),
        value: Some(0.0),
        injections,
        upper_bound,
        ..Entry::default()
    }
}

fn unknown(cell: &CellResult, lang: Lang) -> Entry {
    Entry {
        text: lang.pick("unknown", "无法判定").to_owned(),
        safety: Some(Safety::Unknown),
        injections: testing_injections(cell),
        ..Entry::default()
    }
}

/// The entry of the `consistency` row: what went wrong in `cell`, and how often.
pub(super) fn consistency(cell: &CellResult, lang: Lang) -> Entry {
    let safety = classify(cell);
    let causes = cell.causes().unwrap_or_default();
    let violated =
        || cell.counted_findings().filter_map(|(kind, found)| (found.count > 0).then_some(kind));
    let named = |en, zh| lang.pick(en, zh).to_owned();

    let (what, entry) = match safety {
        Safety::NotApplicable | Safety::Unknown => return unknown(cell, lang),
        Safety::Valid => return Entry { safety: Some(safety), ..not_observed(cell, lang) },
        Safety::Unavailable => (group::verdict(cell, lang), not_observed(cell, lang)),
        Safety::Guarded => {
            (named("overlap, but data anomalies", "有重叠，数据异常"), not_observed(cell, lang))
        }
        Safety::DoubleGrant => {
            (named("double grant", "重复授予"), observed(cell, causes.double_grants, lang))
        }
        Safety::Overrun => (named("overrun", "超期持锁"), observed(cell, causes.overruns, lang)),
        Safety::Violated => {
            let all = Overlaps {
                count: cell.violation_count().unwrap_or(0),
                injections: cell.violated_injections.unwrap_or(0),
            };
            (violated().map(ViolationKind::name).join(", "), observed(cell, all, lang))
        }
    };

    // After an overlap, also show what it led to: releases by a non-owner, and data anomalies.
    let mut parts = vec![format!("{what}: {}", entry.text)];
    if matches!(safety, Safety::DoubleGrant | Safety::Overrun) {
        parts.extend(
            violated()
                .filter(|kind| *kind == ViolationKind::NonOwnerRelease)
                .map(|kind| kind.name().to_owned()),
        );
        let damage = cell.damage.filter(|count| *count > 0 || Metric::Damage.doubt(cell).is_none());
        parts.extend(damage.map(|count| {
            let kinds = counts_by_kind(cell, ViolationKind::is_damage).join(", ");
            let kinds = if kinds.is_empty() { kinds } else { format!(" ({kinds})") };
            tr!(lang, "data anomalies: {count}{kinds}", "数据异常: {count}{kinds}")
        }));
    }
    Entry { text: parts.join("; "), safety: Some(safety), ..entry }
}

/// The entry of the `failover` row, which counts only double grants.
pub(super) fn double_grants(cell: &CellResult, lang: Lang) -> Entry {
    match cell.causes() {
        Some(it) if it.double_grants.count > 0 => {
            Entry { safety: Some(Safety::DoubleGrant), ..observed(cell, it.double_grants, lang) }
        }
        Some(_) if Metric::DoubleGrants.doubt(cell).is_none() => {
            Entry { safety: Some(Safety::Valid), ..not_observed(cell, lang) }
        }
        _ => unknown(cell, lang),
    }
}
