//! The safety gate applies to cells without faults, unless a gate says what violations to expect.

use serde_json::{Value, json};

use crate::support::Bench;
use crate::support::single::{run, scenario};

const SAFETY: &str = "violations == 0 where fault == none";

/// Two processes that contend for one key, of which `local-mutex` excludes neither from the other.
const CONTENDED: [&str; 4] = [
    "strategies: [local-mutex, redis-lua]",
    "workloads: [lock-only: { keys: 1, hold: 20ms }]",
    "operations: 40",
    "measure: 1m",
];

fn safety_gate(bench: &Bench) -> Value {
    let run = bench.run_json();
    let gates = run["gates"].as_array().unwrap();
    gates.iter().find(|gate| gate["rule"] == SAFETY).cloned().unwrap_or_default()
}

#[test]
fn a_gate_on_speed_leaves_it_in_place() {
    let gates = "gates: [served > 0/s where strategy == redis-lua]";
    let (bench, _) = run(1, &[&CONTENDED[..], &[gates]].concat());
    let command = |arguments: &[&str]| bench.command(arguments).ends();

    let report = command(&["report", "runs/latest"]).stdout;
    assert!(report.contains("No: without faults, local-mutex had violations"), "{report}");
    let junit = command(&["report", "runs/latest", "--format", "junit"]).stdout;
    assert!(junit.contains("<failure"), "{junit}");
    for verb in ["gate", "judge"] {
        let ended = command(&[verb, "runs/latest"]);
        assert!(ended.code == Some(1) && ended.stdout.contains(SAFETY), "{ended:?}");
    }
    assert!(command(&["plan", "scenario.yaml"]).stdout.contains(SAFETY));

    // The filter leaves none of the scenario's own gates.
    assert_eq!(bench.run(&["--only", "local-mutex.*"]).ends().code, Some(1));
    assert_eq!(safety_gate(&bench)["outcome"], "fail");
}

#[test]
fn only_the_cells_whose_violations_are_expected_leave_it() {
    let expected = "gates: [mutual-exclusion >= 1 where strategy == local-mutex]";
    let (bench, _) = run(0, &[&CONTENDED[..], &[expected]].concat());
    assert_eq!(safety_gate(&bench)["cells"], json!([bench.cells(2)[1]["id"]]));

    let (bench, _) = run(1, &[&CONTENDED[..], &["gates: [violations == 0]"]].concat());
    assert_eq!(safety_gate(&bench), Value::Null);
}

#[test]
fn a_block_that_compares_speed_does_not_excuse_a_violation_of_both_sides() {
    let lines = [
        "variants: { base: {}, candidate: {} }",
        "trials: 5",
        "gates: [{ versus: { variant: base }, served: -10% }]",
    ];
    let plan = Bench::new(&scenario(&lines)).command(&["plan", "scenario.yaml"]).ends();
    assert!(plan.stdout.contains(SAFETY), "{plan:?}");
}

#[test]
fn without_contention_it_is_not_tested_in_any_format() {
    let own_keys = "workloads: [lock-only: { pick: own, hold: 1ms }]";
    for lines in [&[own_keys][..], &[own_keys, "gates: [served > 0/s]"]] {
        let (bench, _) = run(0, lines);
        assert_eq!(safety_gate(&bench)["outcome"], "not-tested");

        for (format, words) in [
            ("text", format!("not tested: {SAFETY}")),
            ("markdown", "Gate **not tested**".to_owned()),
            ("html", ">not tested</span>".to_owned()),
            ("junit", "<skipped message=\"not tested".to_owned()),
            ("openmetrics", "lockbench_gate=\"not-tested\"} 1".to_owned()),
        ] {
            let report = bench.command(&["report", "runs/latest", "--format", format]).ends();
            assert!(report.stdout.contains(&words), "{format}: {}", report.stdout);
        }
        let gate = bench.command(&["gate", "runs/latest"]).ends();
        assert!(gate.code == Some(0) && gate.stdout.contains(&format!("not tested {SAFETY}")));
    }
}
