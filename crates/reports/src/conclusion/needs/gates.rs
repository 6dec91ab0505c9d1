//! Whether the user's gates pass.

use itertools::Itertools as _;
use results::gate::weakness::weakness;
use results::run::changes::Ruling;
use results::run::{GateOutcome, GateResult};
use text::lang::tr;
use text::prose::capitalised;

use crate::gates::{earned, objection, stated};
use crate::statement::scope::Scope;
use crate::statement::{Kind, Statement};

pub(crate) fn statements<'r>(scope: &Scope<'r>) -> Vec<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let gates = stated(run);
    let mut all: Vec<_> = [GateOutcome::Fail, GateOutcome::NoData]
        .into_iter()
        .filter_map(|outcome| unmet(scope, &gates, outcome))
        .collect();
    // The verdicts tell of a failed safety gate, and no sentence may then say that the gates pass.
    let has_failure = run.gates.iter().any(|gate| gate.added && gate.outcome == GateOutcome::Fail);
    if !all.is_empty() || gates.is_empty() || has_failure {
        return all;
    }

    let passes = |sentence| Statement::new(Kind::Gates, sentence).deciding(GateOutcome::Pass);
    let rule = gates[0].rule.trim();
    all.push(match gates.len() {
        1 => passes(tr!(lang, "The gate `{rule}` passes.", "门禁 `{rule}` 通过。")).or(tr!(
            lang,
            "The gate passes.",
            "门禁通过。"
        )),
        2 => passes(tr!(lang, "Both gates pass.", "两项门禁均通过。")),
        count => passes(tr!(lang, "All {count} gates pass.", "{count} 项门禁全部通过。")),
    });

    let weak = gates.iter().filter_map(|gate| weakness(&gate.rule, &run.scenario, lang));
    let sentence = |clause: String| capitalised(clause.trim_end_matches(['?', '？'])) + lang.stop();
    all.extend(weak.map(|clause| Statement::new(Kind::Caveat, sentence(clause))));
    all
}

/// Names those of `gates` that have this `outcome`, with their cells and reasons as far as they fit.
pub(crate) fn unmet<'r>(
    scope: &Scope<'r>,
    gates: &[&GateResult],
    outcome: GateOutcome,
) -> Option<Statement<'r>> {
    let Scope { run, lang, .. } = *scope;
    let unmet = gates.iter().copied().filter(|gate| earned(run, gate) == outcome).collect_vec();
    let first = *unmet.first()?;
    let (verb, verbs) = match outcome {
        GateOutcome::Fail => (lang.pick("fails", "未通过"), lang.pick("fail", "未通过")),
        _ => (lang.pick("is undecided", "尚无定论"), lang.pick("are undecided", "尚无定论")),
    };

    let sentence = |gate: &GateResult, has_reason: bool| {
        let rule = gate.rule.trim();
        let (cells, reason) = objection(run, gate, lang);
        let who = scope.who(&cells);
        let place = if cells.is_empty() { who } else { tr!(lang, " for {who}", "（{who}）") };
        if gate.unearned(&run.changes_of(gate)) == Some(Ruling::Skipped) {
            return tr!(
                lang,
                "The gate `{rule}` was skipped{place}, because the load did not test safety.",
                "负载未能检验安全性，因此跳过了门禁 `{rule}`{place}。"
            );
        }

        let reason = if has_reason { reason } else { None };
        let reason = reason.map_or_default(|it| lang.colon().to_owned() + &it);
        tr!(
            lang,
            "The gate `{rule}` {verb}{place}{reason}.",
            "门禁 `{rule}` {verb}{place}{reason}。"
        )
    };
    let count = unmet.len();
    let of = gates.len();
    let verbs = if count == 1 { verb } else { verbs };
    let tally = match of {
        1 => tr!(lang, "The gate {verb}.", "门禁{verb}。"),
        _ => tr!(lang, "{count} of {of} gates {verbs}.", "{of} 项门禁中有 {count} 项{verbs}。"),
    };
    let example = |has_reason| match count {
        1 => sentence(first, has_reason),
        _ => [tally.clone(), sentence(first, has_reason)].join(lang.space()),
    };

    let each = unmet.iter().map(|gate| sentence(gate, true)).join(lang.space());
    let statement = Statement::new(Kind::Gates, each).or(example(true)).or(example(false));
    Some(statement.or(tally).deciding(outcome))
}
