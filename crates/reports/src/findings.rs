//! Describes the checker results of a cell: violations, then inconclusive checks, then violations
//! that do not affect its verdict.

use history::verdict::{Promise, Verdict, ViolationKind};
use results::metrics::finding_summary::FindingSummary;
use results::run::{CellResult, wording};
use text::lang::{Lang, tr};
use text::message::text;
use text::quantity::quantity;

pub(super) fn findings(cell: &CellResult, lang: Lang) -> Vec<String> {
    let mut notes = Vec::new();
    for (kind, finding) in found(cell, Verdict::Violated, true) {
        notes.push(count_violations(kind, finding, lang));
        if let Some(example) = finding.examples.first() {
            let example = lang.show(example);
            notes.push(tr!(lang, "for example: {example}", "例如：{example}"));
        }
    }

    let open = found(cell, Verdict::Unknown, true).map(|(kind, finding)| {
        let why = finding.reason.as_deref();
        (kind, why.map_or_else(|| text!(lang, "history-inconclusive"), |it| lang.show(it)))
    });
    notes.extend(
        wording::by_reason(open)
            .map(|(kinds, why)| tr!(lang, "{kinds} unknown: {why}", "{kinds} 无法判定：{why}")),
    );

    let unchecked = cell.counted.iter().copied().filter(|kind| cell.finding(*kind).is_none());
    let kinds = unchecked.map(ViolationKind::name).collect::<Vec<_>>().join(", ");
    if !kinds.is_empty() {
        notes.push(tr!(lang, "not checked: {kinds}", "未校验：{kinds}"));
    }

    let guard = &cell.head.guard;
    let excused = found(cell, Verdict::Violated, false).map(|(kind, _)| match kind.promise() {
        Promise::Safety => (
            kind,
            tr!(
                lang,
                "with the guard {guard}, only data anomalies count",
                "使用 {guard} 防护时只计数据异常"
            ),
        ),
        Promise::Liveness | Promise::Hygiene => {
            (kind, lang.pick("this lock makes no such guarantee", "该锁不作此保证").to_owned())
        }
    });
    notes.extend(wording::by_reason(excused).map(|(kinds, why)| {
        tr!(lang, "{kinds} observed but not counted: {why}", "观察到 {kinds}，但不计入判定：{why}")
    }));
    notes
}

/// Counts the violations of `kind`, and breaks them down by the state of the leases and by proof.
fn count_violations(kind: ViolationKind, finding: &FindingSummary, lang: Lang) -> String {
    let FindingSummary { count, within_lease, past_lease, .. } = *finding;
    let kind = kind.name();
    let violations = quantity(count, "violation");
    let mut note = tr!(lang, "{kind}: {violations}", "{kind}：{count} 次违规");

    if within_lease > 0 || past_lease > 0 {
        note += &tr!(
            lang,
            ", {within_lease} with both leases valid, {past_lease} after a lease expired",
            "，其中 {within_lease} 次双方租约均有效，{past_lease} 次发生在租约过期后"
        );
    }
    for (proof, count) in &finding.proofs {
        let proof = proof.name(lang);
        note += &tr!(lang, "; {count} proved by {proof}", "；{count} 次由{proof}证明");
    }
    note
}

/// Each `wanted` kind of violation that occurred in `cell`, with its count: `oversell 3`.
pub(super) fn counts_by_kind(
    cell: &CellResult,
    wanted: impl Fn(ViolationKind) -> bool,
) -> Vec<String> {
    let occurred = cell.findings().filter(|(kind, found)| found.count > 0 && wanted(*kind));
    occurred.map(|(kind, found)| format!("{} {}", kind.name(), found.count)).collect()
}

/// The findings with this `verdict`. `counted` selects either the violation kinds that decide the
/// verdict of `cell`, or the other kinds.
fn found(
    cell: &CellResult,
    verdict: Verdict,
    counted: bool,
) -> impl Iterator<Item = (ViolationKind, &FindingSummary)> {
    cell.findings().filter(move |(kind, finding)| {
        finding.verdict == verdict && cell.counted.contains(kind) == counted
    })
}
