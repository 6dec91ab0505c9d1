use history::injection::Injections;
use history::verdict::ViolationKind;
use results::gate::Gate;
use results::gate::versus::Baselines;
use results::metrics::impact::{Impact, Span};
use results::run::changes::{RuleChange, Ruling};
use results::run::sample;

use super::*;

/// A valid, a violated and an unknown strategy under ten leader crashes.
fn run(gates: &[&str]) -> RunResult {
    let mut run = RunResult { partial: false, ..sample::run() };
    run.cells.truncate(4);
    for cell in &mut run.cells {
        cell.head.fault = "kill-leader".to_owned();
        cell.injections =
            Some(Injections { planned: 12, proved: 11, hit: 10, ..Injections::default() });
    }
    run.gates = gates
        .iter()
        .map(|rule| Gate::parse(rule).unwrap().evaluate(&run, &Baselines::new()))
        .collect();
    run
}

fn decided(mut run: RunResult) -> Option<Decision> {
    attach(&mut run);
    run.decision
}

fn answer(mut run: RunResult) -> Vec<String> {
    attach(&mut run);
    super::answer::answer(run.decision.as_ref().unwrap(), &run, Lang::En)
}

#[test]
fn answer_explains_why_each_strategy_is_excluded() {
    assert_eq!(
        answer(run(&["double-grants == 0"])),
        [
            "All gates are met by redis-lua.",
            "redis-set-nx is ruled out by double-grants == 0 (kill-leader: 3).",
            "redis-owner-check is not shown to meet double-grants == 0 (kill-leader: mutual-exclusion is unknown: agent 1 was killed).",
        ]
    );
}

#[test]
fn a_strategy_that_passes_is_named_with_its_violations() {
    assert_eq!(
        answer(run(&["throughput >= 1/s"])),
        [
            "All gates are met by redis-lua.",
            "redis-owner-check: no gate failed, but safety is unknown (kill-leader).",
            "redis-set-nx: no gate failed, but violations occurred (kill-leader).",
        ]
    );
    let mut default = run(&["violations == 0 where fault == none"]);
    default.cells[0].head.fault = "none".to_owned();
    assert_eq!(answer(default), Vec::<String>::new());
}

#[test]
fn a_key_that_never_recovered_has_no_recovery_time() {
    let mut run = run(&[]);
    for cell in &mut run.cells {
        cell.impact =
            Some(Impact { outage: Some(Span::of(990_000_000, false)), ..Impact::default() });
    }
    run.cells[0].injections.as_mut().unwrap().stuck = 1;
    let gate = Gate::parse("outage < 5s").unwrap().evaluate(&run, &Baselines::new());
    assert_eq!(gate.details[0].measured, "at least 990.00ms; keys that never recovered: 1");
    for (held, text) in [(1, "never recovered"), (30, "990ms; 1 of 30 keys not acquired again")] {
        run.cells[0].injections.as_mut().unwrap().locks = held;
        let decision = decided(run.clone()).unwrap();
        let row = decision.rows.iter().find(|row| row.topic == "recovery").unwrap();
        assert_eq!((&*row.entries[0].text, row.entries[0].value), (text, None));
        assert_eq!(row.entries[1].text, "990ms");
        assert_eq!(decision.strategies[0].recovery, None);
    }
}

#[test]
fn unmeasured_requirement_is_not_met() {
    let fenced = answer(run(&["damage == 0 where guard == fence"]));
    assert!(fenced[1].contains("no tokens") && fenced[2].contains("not tested"), "{fenced:?}");
    for answer in [fenced, answer(RunResult { partial: true, ..run(&["damage == 0"]) })] {
        assert_eq!(answer[0], "No strategy is shown to meet all gates.");
    }
    assert_eq!(decided(RunResult { trusted: false, ..run(&[]) }), None);
}

#[test]
fn gates_for_other_strategies_and_demonstrations_are_no_requirements() {
    assert_eq!(
        answer(run(&["violations == 0 where strategy == redis-lua"]))[1],
        "No gate concerns redis-set-nx."
    );
    assert_eq!(answer(run(&["violations >= 1"])), [] as [String; 0]);
    assert_eq!(answer(run(&["violations >= 1", "error-share < 1"])), [] as [String; 0]);
}

#[test]
fn only_a_clean_cell_has_an_upper_bound_over_the_injections_that_tested_it() {
    let mut run = run(&[]);
    let overlaps = run.cells[1].violations.get_mut(&ViolationKind::MutualExclusion).unwrap();
    overlaps.as_mut().unwrap().within_lease = 0;
    let row = decided(run).unwrap().rows.into_iter().find(|row| row.topic == "failover").unwrap();
    assert_eq!(
        row.entries.iter().map(|it| &it.text).collect_vec(),
        ["0 of 10 (<25.9%)", "unknown", "unknown"]
    );
}

#[test]
fn an_undecided_or_skipped_rule_is_not_met() {
    for (ruling, is_met) in
        [(Ruling::Within, true), (Ruling::Undecided, false), (Ruling::Skipped, false)]
    {
        let mut run = run(&["throughput >= 1/s"]);
        let rule = run.gates[0].rule.clone();
        let cell = run.cells[0].head.id.clone();
        run.changes = vec![RuleChange { rule, cell, ruling, ..RuleChange::default() }];
        assert_eq!(answer(run)[0] == "All gates are met by redis-lua.", is_met);
    }
}
