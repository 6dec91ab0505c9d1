//! The candidates against the requirements: a column for each lock, and a row for each gate.

use itertools::Itertools as _;
use results::gate::unmet::shortfalls;
use results::run::choice::{Assessment, Speed};
use results::run::scenario::choice::ChoiceTest;
use results::run::{GateOutcome, GateResult, wording};
use text::lang::tr;

use crate::choice::{Facts, table};
use crate::decision::answer::tells_apart;
use crate::model::Report;

pub(super) struct Requirements {
    pub(super) locks: Vec<String>,
    pub(super) rows: Vec<(String, Vec<Mark>)>,
}

pub(super) struct Mark {
    /// `None` for a fact that is no requirement.
    pub(super) outcome: Option<GateOutcome>,
    pub(super) text: String,
}

impl Requirements {
    /// Those of a run that compares locks under faults, if some lock does not meet its gates.
    pub(super) fn of_load(report: &Report<'_>) -> Option<Self> {
        let decision = report.decision.as_ref()?;
        let locks = decision.strategies.iter().map(|it| it.strategy.clone()).collect();
        tells_apart(decision, report.run).then(|| Self::of_gates(report, locks))
    }

    pub(super) fn of_choice(report: &Report<'_>, facts: &Facts<'_>) -> Self {
        let lang = report.lang;
        let candidates = &facts.choice.candidates;
        let speed = |candidate: &Assessment| Mark {
            outcome: Some(Speed::outcome(candidate.at_load)),
            text: table::latency(facts, candidate, ChoiceTest::Load, facts.settings.percentile()),
        };
        let servers = |it: &Assessment| Mark { outcome: None, text: it.servers.to_string() };
        let load = facts.load(ChoiceTest::Load);

        let mut all =
            Self::of_gates(report, candidates.iter().map(|it| it.strategy.clone()).collect());
        if let Some(slo) = facts.slo() {
            let label = tr!(lang, "{slo} at {load}", "{load} 下 {slo}");
            all.rows.push((label, candidates.iter().map(speed).collect()));
        }
        all.rows.push((tr!(lang, "servers", "服务器数"), candidates.iter().map(servers).collect()));
        all
    }

    fn of_gates(report: &Report<'_>, locks: Vec<String>) -> Self {
        let Report { run, lang, .. } = *report;
        let mark = |gate: &GateResult, lock: &String| {
            let applies = run.cells_of(lock).any(|cell| gate.cells.contains(&cell.head.id));
            let worst = shortfalls(run, gate, lock).iter().map(|it| it.outcome).max();
            let outcome = worst.or(applies.then_some(GateOutcome::Pass));
            let text = match outcome {
                Some(GateOutcome::Pass) => lang.pick("met", "满足"),
                Some(GateOutcome::NotTested) => lang.pick("not tested", "未测试"),
                Some(GateOutcome::Fail) => lang.pick("not met", "不满足"),
                Some(GateOutcome::NoData) => lang.pick("unknown", "无法判定"),
                None => wording::DASH,
            };
            Mark { outcome, text: text.to_owned() }
        };
        let row = |gate: &GateResult| {
            (gate.rule.clone(), locks.iter().map(|it| mark(gate, it)).collect_vec())
        };
        Self { rows: run.gates.iter().map(row).collect(), locks }
    }
}
