//! The findings of a trial, of released and open kinds alike.

use crate::check::trial_result::TrialResult;
use crate::history::verdict::kind::Kind;
use crate::history::verdict::{Finding, Violation, ViolationKind};

/// Every finding of `result`, with its kind. Use that kind instead of `Finding::kind`, which for an
/// open kind names the released kind whose rules it follows.
pub fn findings_of(result: &TrialResult) -> impl Iterator<Item = (Kind<'_>, &Finding)> {
    let released = result.findings.iter().map(|finding| (finding.kind.into(), finding));
    let open = result.figures.activity.iter().flat_map(|activity| &activity.open_findings);
    released.chain(open.map(|open| (Kind::Open(&open.kind), &open.finding)))
}

/// The findings of `result` that decide the verdict of a cell that counts these released kinds.
pub fn counted_findings<'a>(
    result: &'a TrialResult,
    counted: &[ViolationKind],
) -> impl Iterator<Item = &'a Finding> {
    findings_of(result).filter_map(|(kind, finding)| kind.counts(counted).then_some(finding))
}

/// A violation that has a description.
#[derive(Debug, Clone, Copy)]
pub struct Numbered<'a> {
    /// Its number within the trial, from 1.
    pub number: u32,
    /// Its kind.
    pub kind: Kind<'a>,
    /// Its description and evidence.
    pub violation: &'a Violation,
}

/// The violations of [`TrialResult::violations`], followed by those of open kinds.
pub fn violations_of(result: &TrialResult) -> impl Iterator<Item = Numbered<'_>> {
    let violations = findings_of(result)
        .flat_map(|(kind, finding)| finding.violations.iter().map(move |found| (kind, found)));
    (1..).zip(violations).map(|(number, (kind, violation))| Numbered { number, kind, violation })
}
