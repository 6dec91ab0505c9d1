use super::*;
use crate::gate::Gate;
use crate::gate::versus::Baselines;
use crate::history::injection::Injections;
use crate::history::verdict::ViolationKind;
use crate::run::sample;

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

fn answer(run: RunResult) -> Vec<String> {
    decided(run).unwrap().answer(Lang::En)
}

#[test]
fn the_answer_names_what_stands_against_each_strategy() {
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
fn what_was_not_measured_is_not_met() {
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
    assert!(answer(run(&["violations >= 1"])).is_empty());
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
