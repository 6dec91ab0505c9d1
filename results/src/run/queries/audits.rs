//! The audits that the gate `new-defects` adds to a run.

use itertools::Itertools as _;

use crate::audit::regression::{Regression, needs_base};
use crate::audit::repetition::{FailsIn, Repetition};
use crate::audit::{Finding, LOAD};
use crate::run::RunResult;
use crate::run::environment::LockAudit;

/// Follows the folder of the audit of a candidate in that of its second one. No variant has a dot.
pub const AGAIN: &str = ".again";

/// The most pairs of further audits for one candidate. Four of them must show a defect, so this leaves
/// room for two that miss it.
pub const PAIRS_MAX: usize = 6;

/// One further audit of the base, and one of the candidate.
pub type AuditPair = [RunResult; 2];

/// What follows the folder of the audit of a candidate in those of its pair with this `number`.
pub fn pair_suffixes(number: usize) -> [String; 2] {
    [format!(".base-{number}"), format!("{AGAIN}-{number}")]
}

/// What the base must repeat of the audits of the `candidates`. It is always audited, because its
/// traits are compared too.
pub fn wanted_of_base(candidates: &[RunResult]) -> Repetition {
    let findings = candidates.iter().flat_map(RunResult::audit);
    let (mut wanted, others): (Vec<_>, Vec<_>) = findings.partition(needs_base);
    if wanted.iter().all(|finding| finding.property == LOAD) {
        wanted.extend(others.into_iter().find(|finding| finding.property != LOAD));
    }
    Repetition::of(&wanted, FailsIn::AnyRound)
}

/// What keeps the audit of a `candidate` from passing against that of its `base`.
pub fn objections(candidate: &RunResult, base: &RunResult) -> Repetition {
    let labels = candidate.audit().into_iter().map(|finding| finding.strategy).unique();
    let disputed = labels.flat_map(|label| {
        regression(candidate, Some(base), &label).disputed(findings_of(candidate, &label))
    });
    Repetition::of(&disputed.collect_vec(), FailsIn::EveryRound)
}

/// The unsafe defects of a `candidate` that its `second` audit has missed, and that the further
/// `pairs` have not decided. Both sides must repeat these.
pub fn unsettled(
    candidate: &RunResult,
    base: &RunResult,
    second: &RunResult,
    pairs: &[AuditPair],
) -> Repetition {
    let pairs = pairs.iter().map(AuditPair::each_ref).collect_vec();
    let labels = candidate.audit().into_iter().map(|finding| finding.strategy).unique();
    let open = labels.flat_map(|label| {
        let mut found = regression(candidate, Some(base), &label);
        found.confirm(regression(second, Some(base), &label));
        settle(&mut found, candidate, &pairs, &label);
        found.unsettled
    });
    Repetition::of(&open.collect_vec(), FailsIn::AnyRound)
}

/// Applies the further `pairs` to what was `found` of the lock of `candidate` with this `label`.
fn settle(found: &mut Regression, candidate: &RunResult, pairs: &[[&RunResult; 2]], label: &str) {
    let findings = |[base, own]: &[&RunResult; 2]| {
        [counterpart(&base.assessed_audit(), label), findings_of(own, label)]
    };
    found.settle(&pairs.iter().map(findings).collect_vec(), &candidate.audit_policy());
}

/// Adds `audits`, each with its folder, to `run`. A run whose audits were deleted keeps what they had
/// shown.
pub fn attach_audits(run: &mut RunResult, audits: &[(String, RunResult)]) {
    let whole = |folder: Option<&String>| {
        let (_, audit) = audits.iter().find(|(known, _)| Some(known) == folder)?;
        (audit.trusted && !audit.partial).then_some(audit)
    };

    let mut all = Vec::new();
    for (folder, audit) in audits {
        let Some(gated) = audit.scenario.audit.as_ref().and_then(|it| it.gated.clone()) else {
            continue;
        };
        let base = whole(gated.base_folder.as_ref());
        let second_folder = format!("{folder}{AGAIN}");
        let second = whole(Some(&second_folder));
        let pair = |number| {
            let [base, own] =
                pair_suffixes(number).map(|suffix| whole(Some(&format!("{folder}{suffix}"))));
            Some([base?, own?])
        };
        let pairs = (1..=PAIRS_MAX).filter_map(pair).collect_vec();

        for (label, cells) in gated.cells {
            // Until the base is audited, no defect is known to be new.
            let mut found = Regression::default();
            if base.is_some() || gated.base.is_none() {
                found = regression(audit, base, &label);
                found.is_complete = whole(Some(folder)).is_some();
            }
            match second {
                Some(second) => found.confirm(regression(second, base, &label)),
                // Nor is a difference known before its repetition has ended.
                None if base.is_some() && found.objections().next().is_some() => {
                    found = Regression::default();
                }
                None => {}
            }

            let is_confirmed = second.is_some() && !found.new.is_empty();
            settle(&mut found, audit, &pairs, &label);
            let folder = if is_confirmed { &second_folder } else { folder }.clone();
            all.push(LockAudit { cells, base: gated.base.clone(), folder, found });
        }
    }

    if !all.is_empty() {
        run.environment.audits = all;
    }
}

/// What the audit of a `candidate` shows of its lock with this `label`.
fn regression(candidate: &RunResult, base: Option<&RunResult>, label: &str) -> Regression {
    let before = base.map(|base| counterpart(&base.assessed_audit(), label));
    Regression::of(findings_of(candidate, label), before.as_deref(), &candidate.audit_policy())
}

fn findings_of(audit: &RunResult, label: &str) -> Vec<Finding> {
    audit.assessed_audit().into_iter().filter(|finding| finding.strategy == label).collect()
}

/// The findings of the base for the lock with this `label`. A single lock is that whatever its name,
/// which may contain a version.
fn counterpart(of_base: &[Finding], label: &str) -> Vec<Finding> {
    let is_single = of_base.iter().map(|finding| &finding.strategy).all_equal();
    of_base.iter().filter(|finding| is_single || finding.strategy == label).cloned().collect()
}
