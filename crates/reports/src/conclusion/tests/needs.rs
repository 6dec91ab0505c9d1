//! The answer begins with whether the stated needs are met.

use history::verdict::{Verdict, ViolationKind};
use results::gate::versus::Baselines;
use results::gate::{DEFAULT_GATE, Gate, rulings};
use results::run::scenario::Objective;
use results::run::{RunResult, sample};
use serde_json::json;

use super::saved_trials::run_of;
use super::{CLEAR, run};
use crate::model::{Report, View};

fn answer(mut run: RunResult, rules: &[&str]) -> String {
    let gates: Vec<_> = rules.iter().map(|rule| Gate::parse(rule).unwrap()).collect();
    rulings::apply(&gates, &Baselines::new(), &mut run);
    Report::new(&run, View::default()).conclusion.answer
}

#[test]
fn gates_pass_fail_or_are_undecided() {
    for (rules, start) in [
        (&[DEFAULT_GATE][..], "seckill: a leads"),
        (&["throughput > 1/s", DEFAULT_GATE], "Both gates pass."),
        (&["throughput > 300/s"], "No: the gate `throughput > 300/s` fails for c: it measured 200"),
        (
            &["throughput > 600/s"],
            "No: the gate `throughput > 600/s` fails for b and c: it measured 500.0/s and 200",
        ),
        (&["stall.max < 1s"], "Unknown: the gate `stall.max < 1s` is undecided for all 3 locks"),
        (&["throughput > 600/s"; 40], "No: 40 of 40 gates fail"),
        (
            &["throughput >= 0/s"],
            "The gate `throughput >= 0/s` passes. The gate `throughput >= 0/s` cannot",
        ),
    ] {
        let answer = answer(run(CLEAR), rules);
        assert!(answer.starts_with(start), "{answer}");
    }
}

#[test]
fn a_violation_is_in_the_answer_whatever_the_gates_say() {
    let mut run = run(CLEAR);
    run.cells[0].verdict = Some(Verdict::Violated);
    let found = sample::finding(7, 900, Verdict::Violated);
    run.cells[0].violations.insert(ViolationKind::MutualExclusion, Some(found));

    assert!(
        answer(run.clone(), &[DEFAULT_GATE]).starts_with("No: without faults, a had violations")
    );
    let ungated = answer(run, &["throughput > 1/s"]);
    assert!(
        ungated.contains("passes. Without faults, a had violations: mutual-exclusion 7."),
        "{ungated}"
    );
}

#[test]
fn a_partial_run_can_fail_but_not_pass() {
    let partial = || RunResult { partial: true, ..run(CLEAR) };
    let open = answer(partial(), &["throughput > 1/s"]);
    assert!(open.starts_with("Unknown: the run is PARTIAL") && !open.contains("passes"), "{open}");
    let failed = answer(partial(), &["throughput > 300/s"]);
    assert!(failed.starts_with("No: ") && failed.contains("PARTIAL"), "{failed}");
}

#[test]
fn an_acquire_timeout_below_a_missed_slo_is_named() {
    let with = |timeout: &str| {
        let mut head = sample::head("redisson-lock", "spike", "none");
        head.options = serde_json::from_value(json!({ "lock": { "patience": timeout } })).unwrap();
        let mut run = run_of("over_time/burst", &head);
        run.scenario.slo = Some(Objective { response: "1s".to_owned(), percentile: None });
        answer(run, &[])
    };
    assert!(
        with("500ms").contains("the default `acquire-timeout` of 500ms, which is below the SLO")
    );
    assert!(with("300ms").contains("the `acquire-timeout` of 300ms"));
    assert!(!with("1s").contains("acquire-timeout"));
}

#[test]
fn work_that_exceeds_a_missed_slo_is_named() {
    let with = |work: &str| {
        let mut head = sample::head("redisson-lock", "steps", "none");
        head.options = serde_json::from_value(json!({ "workload": { "rebuild": work } })).unwrap();
        let mut run = run_of("over_time/missed-peak", &head);
        run.scenario.slo = Some(Objective { response: "200ms".to_owned(), percentile: None });
        answer(run, &[])
    };
    assert!(with("300ms").contains("The `rebuild` of 300ms alone exceeds the SLO"));
    assert!(!with("20ms").contains("alone"));
}

#[test]
fn an_undecided_recovery_names_the_end_of_the_trial_and_the_lease() {
    let mut head = sample::head("java-redisson", "closed", "kill-client");
    head.options = serde_json::from_value(json!({ "lock": { "lease": "1m" } })).unwrap();
    let run = run_of("over_time/stall-after-crash", &head);
    let open = answer(run.clone(), &["recovery.max < 30s"]);
    assert!(open.contains("The trial ended before a key recovered (fixed lease 1m)"), "{open}");
    assert!(!answer(run, &[]).contains("trial ended"));
}
