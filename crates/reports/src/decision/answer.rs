//! Sentences that say which strategies meet all gates (the pass/fail rules of the scenario), and
//! why the others do not.

use history::verdict::Verdict;
use itertools::Itertools as _;
use results::gate::weakness::weakness;
use results::gate::{DEFAULT_GATE, Gate};
use results::run::decision::{Candidate, Decision, Entry, Safety, Unmet};
use results::run::{GateOutcome, RunResult};
use text::lang::{Lang, tr};
use text::order::Ordered;

use crate::statement::{Kind, Statement};
use crate::summary::slo::SloResult;

/// [`headline`], followed by why each other strategy does not qualify.
pub(crate) fn answer(decision: &Decision, run: &RunResult, lang: Lang) -> Vec<String> {
    [headline(decision, run, lang), exclusions(decision, run, lang)].concat()
}

/// Which strategies meet all gates, if not all do.
pub(crate) fn statements<'r>(
    decision: &Decision,
    run: &RunResult,
    lang: Lang,
) -> Vec<Statement<'r>> {
    let headline =
        if tells_apart(decision, run) { headline(decision, run, lang) } else { Vec::new() };
    headline.into_iter().map(|sentence| Statement::new(Kind::Candidates, sentence)).collect()
}

/// Whether some strategy does not meet the requirements.
pub(crate) fn tells_apart(decision: &Decision, run: &RunResult) -> bool {
    has_requirements(decision, run)
        && decision.strategies.iter().any(|it| it.requirements.is_some_and(GateOutcome::fails_run))
}

/// Whether the gates can rule out a strategy. The default gate, gates that cannot fail and
/// gates that expect violations cannot. A choice has an answer of its own instead.
fn has_requirements(decision: &Decision, run: &RunResult) -> bool {
    let can_fail = |rule: &str| {
        weakness(rule, &run.scenario, Lang::En).is_none()
            && !Gate::parse(rule).is_ok_and(|gate| gate.expects_violations())
    };
    run.scenario.choose.is_none()
        && decision.strategies.iter().any(|it| it.requirements.is_some())
        && run.gates.iter().any(|gate| !gate.added && can_fail(&gate.rule))
        && !matches!(&run.gates[..], [gate] if gate.rule == DEFAULT_GATE)
}

/// Names the strategies that meet all gates, with any violations, unknown verdicts or missed SLO
/// that the gates do not cover. Empty if the gates state no requirements.
pub(crate) fn headline(decision: &Decision, run: &RunResult, lang: Lang) -> Vec<String> {
    if !has_requirements(decision, run) {
        return Vec::new();
    }

    let meeting = (decision.strategies.iter().enumerate())
        .filter(|(_, it)| it.requirements.is_some_and(|outcome| !outcome.fails_run()))
        .map(|(index, it)| (reservations(decision, index, run, lang), name(it, lang)))
        .ordered_by(|(a, _), (b, _)| a.cmp(b))
        .collect_vec();
    if meeting.is_empty() {
        return vec![tr!(
            lang,
            "No strategy is shown to meet all gates.",
            "没有策略被证实满足全部门禁。"
        )];
    }

    // Strategies with the same reservations share a sentence.
    let sentence = |same: &[(String, String)]| {
        let names = same.iter().map(|(_, name)| name).join(lang.pick(", ", "、"));
        let (reservations, _) = &same[0];
        match reservations {
            but if but.is_empty() => {
                tr!(lang, "All gates are met by {names}.", "满足全部门禁的策略：{names}。")
            }
            but => {
                tr!(lang, "{names}: no gate failed, but {but}.", "{names}：没有门禁失败，但{but}。")
            }
        }
    };
    meeting.chunk_by(|(a, _), (b, _)| a == b).map(sentence).collect()
}

/// The test conditions, such as faults, under which the strategy at `index` had violations, a
/// double grant that did not count as a violation, an unknown verdict or a missed SLO.
fn reservations(decision: &Decision, index: usize, run: &RunResult, lang: Lang) -> String {
    let under = |wanted: &dyn Fn(&Entry) -> bool| {
        let rows = decision.rows.iter();
        let rows = rows.filter(|row| row.topic == "consistency" && wanted(&row.entries[index]));
        Some(rows.map(|row| &row.condition).join(lang.pick("; ", "；")))
            .filter(|conditions| !conditions.is_empty())
    };
    let cell_of =
        |entry: &Entry| run.cells.iter().find(|cell| entry.cell.as_ref() == Some(&cell.head.id));
    let is_violated =
        |entry: &Entry| cell_of(entry).is_some_and(|it| it.verdict == Some(Verdict::Violated));

    let violated = under(&is_violated)
        .map(|rows| tr!(lang, "violations occurred ({rows})", "出现了违规（{rows}）"));
    // With a guard, only data anomalies decide the verdict.
    let guarded = under(&|entry| entry.safety > Some(Safety::Unknown) && !is_violated(entry))
        .map(|rows| tr!(lang, "the lock was granted twice ({rows})", "锁被重复授予（{rows}）"));
    let unknown = under(&|entry| entry.safety == Some(Safety::Unknown))
        .map(|rows| tr!(lang, "safety is unknown ({rows})", "安全性无法判定（{rows}）"));
    let late = under(&|entry| cell_of(entry).is_some_and(|it| SloResult::is_missed(run, it)))
        .map(|rows| tr!(lang, "the SLO was missed ({rows})", "未达到 SLO（{rows}）"));
    [violated, guarded, unknown, late].into_iter().flatten().join(lang.pick(" and ", "，且"))
}

/// Why each strategy that does not meet all gates falls short.
pub(crate) fn exclusions(decision: &Decision, run: &RunResult, lang: Lang) -> Vec<String> {
    if !has_requirements(decision, run) {
        return Vec::new();
    }

    let sentence = |candidate: &Candidate| {
        let name = &candidate.strategy;
        let decisive =
            candidate.unmet.iter().filter(|it| Some(it.outcome) == candidate.requirements);
        let why = decisive
            .map(|Unmet { rule, reason, .. }| tr!(lang, "{rule} ({reason})", "{rule}（{reason}）"))
            .join(lang.pick("; ", "；"));
        Some(match candidate.requirements {
            Some(GateOutcome::Pass | GateOutcome::NotTested) => return None,
            Some(GateOutcome::Fail) => {
                tr!(lang, "{name} is ruled out by {why}.", "{name} 被排除：{why}。")
            }
            Some(GateOutcome::NoData) => {
                tr!(lang, "{name} is not shown to meet {why}.", "{name} 未被证实满足：{why}。")
            }
            None => tr!(lang, "No gate concerns {name}.", "没有适用于 {name} 的门禁。"),
        })
    };
    decision.strategies.iter().filter_map(sentence).collect()
}

fn name(candidate: &Candidate, lang: Lang) -> String {
    match (&candidate.strategy, candidate.untested.join(", ")) {
        (name, faults) if faults.is_empty() => name.clone(),
        (name, faults) => {
            tr!(lang, "{name} (not tested under {faults})", "{name}（未在 {faults} 下测试）")
        }
    }
}
