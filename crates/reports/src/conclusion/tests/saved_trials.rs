//! Runs that consist of one saved trial of `results/tests`, and assertions about them.

use std::path::Path;

use results::check::checked_trial::check_trial;
use results::gate::Gate;
use results::gate::versus::Baselines;
use results::run::cell::CellHead;
use results::run::{GateOutcome, RunResult, sample};
use results::summary::cell_summary::CellSummary;
use text::lang::Lang;

use crate::model::{Report, View};

/// A run whose only cell is `head`, with the saved `trial`.
pub(super) fn run_of(trial: &str, head: &CellHead) -> RunResult {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../results/tests").join(trial);
    let mut summary = CellSummary::new(head, &[], None);
    summary.add(check_trial(&folder).unwrap());

    let cells = vec![summary.finish()];
    RunResult { cells, partial: false, gates: Vec::new(), controls: Vec::new(), ..sample::run() }
}

pub(super) fn conclusion(run: &RunResult, lang: Lang) -> String {
    Report::new(run, View { lang, details: false }).conclusion.lines().join("\n")
}

#[track_caller]
pub(super) fn assert_says(run: &RunResult, lang: Lang, expected: &[&str]) {
    let said = conclusion(run, lang);
    for words in expected {
        assert!(said.contains(words), "`{words}` is not in: {said}");
    }
}

/// Asserts the `outcome` of `rule`, and `words` of its reason.
#[track_caller]
pub(super) fn assert_gate(run: &RunResult, rule: &str, outcome: GateOutcome, words: &str) {
    let result = Gate::parse(rule).unwrap().evaluate(run, &Baselines::new());
    let why: String =
        result.details.into_iter().map(|detail| String::from(detail.measured)).collect();
    assert!(result.outcome == outcome && why.contains(words), "{rule}: {:?} {why}", result.outcome);
}
