//! What the reviewer of a change reads first: the result of the job, then safety, then speed.
//!
//! The answer has only what decides the job or differs from the base, and every other statement follows the
//! table. `speed` words the rules against the base, and `table` has their values for the comment on a pull
//! request.

mod speed;
pub(crate) mod table;
#[cfg(test)]
mod tests;

use history::verdict::Verdict;
use itertools::Itertools as _;
use results::gate::is_base_in;
use results::run::changes::Ruling;
use results::run::metric::Metric;
use results::run::{CellResult, GateOutcome, GateResult};
use text::lang::tr;

use crate::conclusion::needs::gates::unmet;
use crate::conclusion::safety;
use crate::gates::stated;
use crate::statement::scope::Scope;
use crate::statement::selection::Conclusion;
use crate::statement::{Kind, Statement};

/// The conclusion of a run that has made these `statements`.
pub(crate) fn conclusion<'r>(statements: Vec<Statement<'r>>, scope: &Scope<'r>) -> Conclusion {
    let run = scope.run;
    let outcome = if run.fails_requirements() || run.fails_own_checks() {
        GateOutcome::Fail
    } else if run.partial {
        GateOutcome::NoData
    } else {
        GateOutcome::Pass
    };

    let mut others = statements;
    let mut take =
        |kinds: &[Kind]| others.extract_if(.., |it| kinds.contains(&it.kind)).collect_vec();
    let mut reasons = take(&[Kind::Validity, Kind::Verdict]);
    let caveats = take(&[Kind::Caveat]);
    if run.trusted && !scope.cells.is_empty() {
        // These are about the base too, and are said again for the candidates.
        take(&[Kind::Gates, Kind::Violation]);
        let violations = violations(scope);
        let has_violated = violations.iter().any(|it| it.outcome == Some(GateOutcome::Fail));
        reasons.extend(violations);
        reasons.extend(other_gates(scope, has_violated));
        reasons.extend(speed::statements(scope, outcome));
        others.extend(skipped(scope));
    }
    reasons.extend(caveats);
    reasons.extend(repairs_unknown(scope).filter(|_| outcome == GateOutcome::Pass));
    Conclusion::of_job(outcome, reasons, others, scope)
}

/// The violations under the load of the candidates, and those of the base that are gone.
fn violations<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let audits = &run.environment.audits;
    let is_base = |cell: &CellResult| is_base_in(run, &cell.head);
    let candidates = scope.only(|cell| !is_base(cell));
    let healthy = candidates.only(|cell| !cell.head.has_fault()).cells;
    let has = |cell: &CellResult, verdict| !cell.head.has_fault() && cell.verdict == Some(verdict);

    // An audit tells more than a load without faults in which nothing went wrong.
    let is_uneventful = |cell: &&CellResult| {
        has(cell, Verdict::Valid) || has(cell, Verdict::Unknown) && cell.uncontended
    };
    let is_told_by_audit = !audits.is_empty() && healthy.iter().all(is_uneventful);
    let told = candidates.only(|cell| cell.head.has_fault() || !is_told_by_audit);
    let mut all = safety::statements(&told);
    all.retain(|it| matches!(it.kind, Kind::Violation | Kind::Safety));

    let was_violated = scope.cells.iter().any(|it| is_base(it) && has(it, Verdict::Violated));
    if was_violated && !healthy.is_empty() && healthy.iter().all(|cell| has(cell, Verdict::Valid)) {
        let repaired = tr!(lang, "The violations of the base are gone.", "基线中的违规已消失。");
        all.push(Statement::new(Kind::Verdict, repaired));
    }
    all
}

/// The gates that fail the job and have no sentence of their own. `has_violated` means that the violations
/// have one.
fn other_gates<'r>(scope: &Scope<'r>, has_violated: bool) -> Vec<Statement<'r>> {
    let run = scope.run;
    let has_sentence = |gate: &GateResult| match (Metric::of_rule(&gate.rule), gate.outcome) {
        (Some((_, Metric::NewDefects)), GateOutcome::Fail) => true,
        (Some((_, Metric::Violations)), GateOutcome::Fail) => has_violated,
        _ => speed::has_failure(run, gate),
    };
    let mut gates = stated(run);
    gates.retain(|gate| gate.outcome.fails_run() && !has_sentence(gate));

    let outcomes = [GateOutcome::Fail, GateOutcome::NoData].into_iter();
    outcomes.filter_map(|outcome| unmet(scope, &gates, outcome)).collect()
}

/// The rules that pass only because they were skipped.
fn skipped<'r>(scope: &Scope<'r>) -> Option<Statement<'r>> {
    let run = scope.run;
    let mut gates = stated(run);
    gates.retain(|gate| gate.unearned(&run.changes_of(gate)) == Some(Ruling::Skipped));
    let mut statement = unmet(scope, &gates, GateOutcome::NoData)?.deciding(None);
    statement.kind = Kind::Advice;
    Some(statement)
}

/// The base is audited only where the candidate did not pass.
fn repairs_unknown<'r>(scope: &Scope<'r>) -> Option<Statement<'r>> {
    scope.run.environment.audits.iter().find(|audit| audit.base.is_some())?;
    let sentence =
        tr!(scope.lang, "The audit did not look for repairs.", "审计未检查修复了哪些缺陷。");
    Some(Statement::new(Kind::Change, sentence))
}
