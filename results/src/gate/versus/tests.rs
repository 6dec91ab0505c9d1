use serde_json::json;

use crate::gate::Gate;
use crate::gate::versus::{Base, Baselines};
use crate::history::verdict::{Verdict, ViolationKind};
use crate::run::sample::{finding, run};
use crate::run::{CellResult, GateOutcome, GateResult, RunResult};

const STEADY: [f64; 5] = [100.0, 101.0, 99.0, 102.0, 98.0];
const RULE: &str = "throughput -5% versus variant base";

/// A run with five planned trials and a cell per variant, whose trials had this throughput.
fn with(variants: &[(&str, &[f64])]) -> RunResult {
    let mut run = run();
    (run.trusted, run.partial) = (true, false);
    run.scenario["trials"] = json!(5);
    let cell = run.cells[0].clone();
    run.cells = variants.iter().map(|(name, throughput)| of(&cell, name, throughput)).collect();
    run
}

fn of(cell: &CellResult, variant: &str, throughput: &[f64]) -> CellResult {
    let mut cell = cell.clone();
    cell.head.variant = Some(variant.to_owned());
    cell.head.id = format!("{}.{variant}", cell.head.id);
    cell.trials = u32::try_from(throughput.len()).unwrap();
    cell.counted = vec![ViolationKind::MutualExclusion];
    cell.violations.insert(ViolationKind::MutualExclusion, Some(finding(0, 1_000, Verdict::Valid)));
    let each = throughput.iter().map(|value| Some(*value)).collect();
    cell.per_trial = [("throughput".to_owned(), each)].into();
    cell
}

fn slower(share: f64) -> Vec<f64> {
    STEADY.map(|value| value * share).to_vec()
}

fn evaluated(rule: &str, run: &RunResult) -> GateResult {
    Gate::parse(rule).unwrap().evaluate(run, &Baselines::new())
}

fn suspects(rule: &str, run: &RunResult) -> Vec<String> {
    Gate::parse(rule).unwrap().suspects(run, &Baselines::new())
}

#[test]
fn rules_round_trip() {
    for rule in [
        RULE,
        "violations versus baseline runs/main where load == closed and variant == none",
        "response.p99 +12.5% versus variant base",
        "cost.commands +0% versus baseline /x",
    ] {
        let gate = Gate::parse(rule).unwrap();
        assert!(gate.base().is_some(), "{rule}");
        assert_eq!(super::parse(rule).unwrap().to_string(), rule);
    }
    let other = Gate::parse("violations versus baseline old").unwrap().against("new").unwrap();
    assert_eq!(other.base(), Some(&Base::Baseline("new".to_owned())));
    assert_eq!(other.text(), "violations versus baseline new");
    assert_eq!(Gate::parse(RULE).unwrap().against("new"), None);
}

#[test]
fn parse_errors_have_an_offset_and_a_fix() {
    for (rule, offset, words) in [
        ("throughput +5% versus variant base", 11, "write throughput -5%"),
        ("response.p99 -5% versus variant base", 13, "write response.p99 +10%"),
        ("throughput -100% versus variant base", 11, "write throughput -5%"),
        ("throughput -inf% versus variant base", 11, "write throughput -5%"),
        ("throughput versus variant base", 11, "write throughput -5%"),
        ("throughputs -5% versus variant base", 0, "did you mean `throughput`?"),
        ("damage versus variant base", 0, "cannot be compared with a base"),
        ("throughput -5% versus base", 26, "the name of the base is missing"),
        ("throughput -5% versus branch main", 22, "versus variant NAME"),
        ("violations versus variant base where exposures >= 5", 51, "without `versus`"),
    ] {
        let error = Gate::parse(rule).unwrap_err();
        assert_eq!(error.offset, offset, "{rule}: {error}");
        assert!(error.to_string().contains(words), "{rule}: {error}");
    }
}

#[test]
fn a_regression_fails_only_once_it_is_measured_again() {
    let slow = slower(0.85);
    let run = with(&[("base", &STEADY), ("slow", &slow)]);
    let ids: Vec<&str> = run.cells.iter().map(|cell| cell.head.id.as_str()).collect();
    let mut found = suspects(RULE, &run);
    found.sort();
    assert_eq!(found, ids, "base and candidate are measured again, in turns");
    let waiting = evaluated(RULE, &run);
    assert_eq!(waiting.outcome, GateOutcome::NoData, "{waiting:#?}");

    let again = with(&[
        ("base", &[STEADY, STEADY].concat()),
        ("slow", &[slow.clone(), slow.clone()].concat()),
    ]);
    let failed = evaluated(RULE, &again);
    assert_eq!(failed.outcome, GateOutcome::Fail);
    assert_eq!(failed.cells, ids[1..]);
    let detail = &failed.details[0];
    assert_eq!(
        detail.measured,
        "throughput 100.0/s -> 85.0/s (-15.0 %, p 0.008); again throughput 100.0/s -> 85.0/s (-15.0 %, p 0.008)"
    );
    assert_eq!(detail.allowed, "-5 %");
    assert_eq!(detail.command, "lockbench compare 2026-12-01-flash-sale-1a2b --variants base,slow");

    let recovered =
        with(&[("base", &[STEADY, STEADY].concat()), ("slow", &[&slow[..], &STEADY].concat())]);
    assert_eq!(evaluated(RULE, &recovered).outcome, GateOutcome::Pass);
    let half =
        with(&[("base", &[STEADY, STEADY].concat()), ("slow", &[&slow[..], &slow[..2]].concat())]);
    assert_eq!(evaluated(RULE, &half).outcome, GateOutcome::NoData);
}

#[test]
fn significant_change_within_the_tolerance_passes() {
    let run = with(&[("base", &STEADY), ("slow", &STEADY.map(|value| value - 4.5))]);
    assert_eq!(evaluated(RULE, &run).outcome, GateOutcome::Pass);
    let run = with(&[("base", &STEADY), ("fast", &slower(2.0))]);
    assert_eq!(evaluated(RULE, &run).outcome, GateOutcome::Pass);
    assert_eq!(suspects(RULE, &run), Vec::<String>::new());
}

#[test]
fn every_other_variant_is_a_candidate_unless_a_condition_leaves_it_out() {
    let slow = [slower(0.5), slower(0.5)].concat();
    let run = with(&[("base", &STEADY), ("good", &STEADY), ("slow", &slow)]);
    let all = evaluated(RULE, &run);
    assert_eq!((all.outcome, all.cells.len()), (GateOutcome::NoData, 2));
    let one = evaluated(&format!("{RULE} where variant == good"), &run);
    assert_eq!((one.outcome, one.cells.len()), (GateOutcome::Pass, 1), "{one:#?}");
}

#[test]
fn inconclusive_comparison_never_passes() {
    let one_trial = with(&[("base", &[1.0]), ("new", &[1.0])]);
    let nothing = with(&[("base", &[]), ("new", &[])]);
    let not_a_number = with(&[("base", &[f64::NAN; 5]), ("new", &STEADY)]);
    let lacking = with(&[("base", &STEADY)]);
    let empty = with(&[]);
    let mut no_trial_count = with(&[("base", &STEADY), ("new", &STEADY)]);
    no_trial_count.scenario = json!({});
    let mut untrusted = with(&[("base", &STEADY), ("new", &STEADY)]);
    untrusted.trusted = false;
    for run in [one_trial, nothing, not_a_number, lacking, empty, no_trial_count, untrusted] {
        for rule in [RULE, "violations versus variant nobody"] {
            let result = evaluated(rule, &run);
            assert_eq!(result.outcome, GateOutcome::NoData, "{result:#?}");
        }
    }
}

#[test]
fn rerun_base_does_not_hide_violations_of_another_variant() {
    let twice = [STEADY, STEADY].concat();
    let mut run = with(&[("base", &twice), ("slow", &twice), ("new", &STEADY)]);
    for (cell, count) in run.cells.iter_mut().zip([4, 4, 3]) {
        let found = Some(finding(count, 1_000, Verdict::Violated));
        cell.violations.insert(ViolationKind::MutualExclusion, found);
    }
    let failed = evaluated("violations versus variant base", &run);
    assert_eq!(failed.outcome, GateOutcome::Fail);
    assert_eq!(failed.details.len(), 1, "{failed:#?}");
    assert_eq!(failed.details[0].cell, run.cells[2].head.id);
}

#[test]
fn zero_throughput_on_both_sides_is_no_data() {
    let run = with(&[("base", &[0.0; 5]), ("new", &[0.0; 5])]);
    assert_eq!(evaluated(RULE, &run).outcome, GateOutcome::NoData);
}

#[test]
fn one_violation_more_than_the_base_fails_at_once_and_is_named() {
    let mut run = with(&[("base", &STEADY), ("new", &STEADY)]);
    assert_eq!(evaluated("violations versus variant base", &run).outcome, GateOutcome::Pass);
    let found = Some(finding(1, 1_000, Verdict::Violated));
    run.cells[1].violations.insert(ViolationKind::MutualExclusion, found);
    let failed = evaluated("violations versus variant base", &run);
    assert_eq!(failed.outcome, GateOutcome::Fail);
    assert_eq!(failed.details[0].measured, "mutual-exclusion 0 -> 1");
    assert_eq!(evaluated(RULE, &run).outcome, GateOutcome::Pass, "speed is another rule");
}

#[test]
fn baseline_must_be_a_different_comparable_run() {
    let run = with(&[("base", &STEADY)]);
    let base = RunResult { run: "2026-11-30-flash-sale-9f8e".to_owned(), ..run.clone() };
    let slow = slower(0.8);
    let gate = Gate::parse("throughput -5% versus baseline main").unwrap();
    let against = |base: &RunResult, run: &RunResult| {
        let baselines = Baselines::from([("main".to_owned(), Ok(base.clone()))]);
        (gate.evaluate(run, &baselines), gate.suspects(run, &baselines))
    };
    let (waiting, suspects) = against(&base, &with(&[("base", &slow)]));
    assert_eq!((waiting.outcome, suspects.len()), (GateOutcome::NoData, 1), "{waiting:#?}");
    let (failed, _) = against(&base, &with(&[("base", &[slow.clone(), slow].concat())]));
    assert_eq!(failed.outcome, GateOutcome::NoData, "it may be the machine: {failed:#?}");
    assert!(failed.details[0].measured.contains("at different times"), "{failed:#?}");
    assert!(failed.details[0].command.starts_with("lockbench compare main 2026"), "{failed:#?}");

    let mut elsewhere = base.clone();
    elsewhere.environment["cpu_count"] = json!(96);
    let (other, suspects) = against(&elsewhere, &run);
    assert_eq!((other.outcome, suspects.len()), (GateOutcome::NoData, 0));
    assert!(other.details[0].measured.contains("environment.cpu_count: 96"), "{other:#?}");
    let no_baseline = gate.evaluate(&run, &Baselines::new());
    assert_eq!(no_baseline.outcome, GateOutcome::NoData);
    assert_eq!(against(&base, &run).0.outcome, GateOutcome::Pass);
    let (itself, _) = against(&run, &run);
    assert_eq!(itself.outcome, GateOutcome::NoData);
    assert!(itself.details[0].measured.contains("the current run"), "{itself:#?}");
}
