use std::collections::BTreeMap;
use std::io::Write as _;

use history::verdict::{Verdict, ViolationKind};
use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;
use serde_json::json;
use text::lang::Lang;

use crate::comparison::assessed::Assessed;
use crate::comparison::difference::explain;
use crate::comparison::{Outcome, compare};
use crate::gate::Gate;
use crate::gate::rulings::{align, apply};
use crate::gate::versus::sample::{
    RULE, STEADY, evaluated, explained, gated, noisy, slower, suspects, with,
};
use crate::gate::versus::{Base, Baselines};
use crate::run::sample::finding;
use crate::run::{GateOutcome, RunResult};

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
fn pairs_cancel_the_drift_of_the_host() {
    let drifting = [100.0, 40.0, 160.0, 70.0, 130.0];
    let run = with(&[("base", &drifting), ("slow", &drifting.map(|value| value * 0.85))]);
    let failed = evaluated(RULE, &run);
    assert_eq!((failed.outcome, suspects(RULE, &run).len()), (GateOutcome::Fail, 0));
    let detail = &failed.details[0];
    assert_eq!(detail.measured, "-15.0% (-15.0% to -15.0%) in 5 trials, median 100.0/s -> 85.0/s");
    assert_eq!(detail.allowed, "-5 %");
    assert_eq!(detail.command, "lockbench compare 2026-12-01-flash-sale-1a2b --variants base,slow");
    assert_eq!(gated(RULE, &[0.0; 5]).gates[0].outcome, GateOutcome::Fail);
}

#[test]
fn the_spacing_of_a_rule_does_not_change_the_comparison() {
    let compared = |rule: &str| {
        let gate = Gate::parse(rule).unwrap();
        let mut run = with(&[("base", &STEADY), ("new", &noisy(1.0))]);
        apply(std::slice::from_ref(&gate), &Baselines::new(), &mut run);
        assert_eq!(run.gates[0].may_add_trials(), gate.looks_twice(), "{rule}");
        compare((&run, Some("base")), (&run, Some("new")))
    };

    let sequential = compared(RULE);
    assert_eq!(compared("throughput -5%  versus\tvariant base"), sequential);

    let fixed = compared("throughput > 1");
    assert_eq!(compared("violations versus variant base"), fixed);
    assert_ne!(fixed, sequential);
}

#[test]
fn compare_agrees_with_the_rule() {
    for (candidate, expected) in [
        (slower(0.97), Outcome::Same),
        (slower(0.93), Outcome::Worse),
        (noisy(1.0), Outcome::Same),
        (noisy(0.85), Outcome::Same),
    ] {
        let run = gated(RULE, &candidate);
        let mut comparison = compare((&run, Some("base")), (&run, Some("new")));
        let remarks = align(&mut comparison, &run);
        assert_eq!(Assessed::new(&comparison, &remarks).outcome(), expected, "{comparison:#?}");
        assert_eq!(run.gates[0].outcome == GateOutcome::Pass, expected == Outcome::Same);
        assert_eq!(
            comparison.cells[0].figures[0].interval,
            run.changes_of(&run.gates[0])[0].interval
        );
    }
}

#[test]
fn compare_explains_each_change() {
    let run = explained(RULE);
    let mut comparison = compare((&run, Some("base")), (&run, Some("new")));
    let mut remarks = align(&mut comparison, &run);
    explain(&comparison, &run, &run, &mut remarks);

    let mut out = Vec::new();
    crate::comparison::table::write_text(Assessed::new(&comparison, &remarks), Lang::En, &mut out)
        .unwrap();
    let text = String::from_utf8(out).unwrap();
    assert!(
        text.contains("throughput: in each turn of the busiest key, \"free although"),
        "{text}"
    );
    assert!(text.contains("cost.round-trips: an acquisition runs 2 more INFO"), "{text}");
}

#[test]
fn a_rule_for_one_metric_does_not_hide_a_large_regression_of_another() {
    for (factor, expected) in [(1.03, Outcome::Same), (2.0, Outcome::Worse)] {
        let mut run = gated(RULE, &STEADY);
        for (cell, factor) in run.cells.iter_mut().zip([1.0, factor]) {
            cell.per_trial
                .insert("cost.commands".into(), STEADY.map(|value| Some(value * factor)).into());
        }
        let mut comparison = compare((&run, Some("base")), (&run, Some("new")));
        let remarks = align(&mut comparison, &run);
        assert_eq!(Assessed::new(&comparison, &remarks).outcome(), expected);
    }
}

#[test]
fn a_loss_that_one_of_many_cells_could_show_by_chance_fails_no_rule() {
    let outcome = |share: f64, others: &[&str]| {
        let ratios = [-0.02, 0.0, 0.02, 0.0, 0.0].map(|noise| share + noise);
        let slow: Vec<_> = STEADY.iter().zip(ratios).map(|(rate, ratio)| rate * ratio).collect();
        let mut variants = vec![("base", &STEADY[..]), ("slow", &slow)];
        variants.extend(others.iter().map(|name| (*name, &STEADY[..])));
        evaluated(RULE, &with(&variants)).outcome
    };
    let many = ["a", "b", "c", "d", "e"];
    assert_eq!(
        [outcome(0.89, &[]), outcome(0.89, &many)],
        [GateOutcome::Fail, GateOutcome::NoData]
    );
    assert_eq!(
        [outcome(0.94, &[]), outcome(0.94, &many)],
        [GateOutcome::NoData, GateOutcome::Pass]
    );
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
    assert_eq!((all.outcome, all.cells.len()), (GateOutcome::Fail, 2));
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
    no_trial_count.scenario = serde_json::from_value(json!({})).unwrap();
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
    let (waiting, suspects) = against(&base, &with(&[("base", &noisy(0.9))]));
    assert_eq!((waiting.outcome, suspects.len()), (GateOutcome::Pass, 1), "{waiting:#?}");
    let (failed, _) = against(&base, &with(&[("base", &[slow.clone(), slow].concat())]));
    assert_eq!(failed.outcome, GateOutcome::NoData, "it may be the machine: {failed:#?}");
    assert!(failed.details[0].measured.contains("at different times"), "{failed:#?}");
    assert!(failed.details[0].command.starts_with("lockbench compare main 2026"), "{failed:#?}");

    let mut elsewhere = base.clone();
    elsewhere.environment.facts["cpu_count"] = json!(96);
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

#[test]
fn a_failed_goodput_rule_counts_beside_slo_attainment() {
    let mut run = with(&[("base", &STEADY), ("new", &STEADY)]);
    for (cell, share) in run.cells.iter_mut().zip([1.0, 0.5]) {
        cell.per_trial.insert("goodput".into(), STEADY.map(|value| Some(value * share)).into());
        cell.per_trial.insert("slo-attainment".into(), vec![Some(1.0); 5]);
    }
    apply(&[Gate::parse("goodput -5% versus variant base").unwrap()], &Baselines::new(), &mut run);
    let mut comparison = compare((&run, Some("base")), (&run, Some("new")));
    assert_eq!((run.gates[0].outcome, comparison.outcome()), (GateOutcome::Fail, Outcome::Same));
    let remarks = align(&mut comparison, &run);
    assert_eq!(Assessed::new(&comparison, &remarks).outcome(), Outcome::Worse);
}

#[test]
fn against_a_baseline_of_zero_no_trial_may_be_worse() {
    let outcome = |before: [f64; 5], after: [f64; 5]| {
        let base = RunResult { run: "earlier".into(), ..with(&[("base", &before)]) };
        let baselines = Baselines::from([("main".to_owned(), Ok(base))]);
        let gate = Gate::parse("throughput -5% versus baseline main").unwrap();
        gate.evaluate(&with(&[("base", &after)]), &baselines).outcome
    };
    assert_eq!(outcome([0.0; 5], STEADY), GateOutcome::Pass);
    assert_eq!(outcome([0.0; 5], [0.0; 5]), GateOutcome::NoData);
    assert_eq!(outcome([0.0, 0.0, 0.0, 900.0, 900.0], [1.0; 5]), GateOutcome::NoData);
}

mod slow {
    use super::*;

    /// `noise.json` has the rates of identical sides from `scripts/gate-quality live`. A replay draws
    /// stretches of its trials, and adds them as a run does, up to the 30 that fit the default budget.
    #[test]
    fn recorded_noise_seldom_gives_a_wrong_outcome() {
        let recorded: BTreeMap<String, Vec<[f64; 2]>> =
            serde_json::from_str(include_str!("../../../tests/noise.json")).unwrap();
        let gate = Gate::parse(RULE).unwrap();
        let none = Baselines::new();
        let mut run = with(&[("base", &STEADY), ("new", &STEADY)]);

        for host in ["idle", "busy"] {
            for share in [1.0, 0.9] {
                let is_wrong = |seed: &u64| {
                    let mut random = SplitMix64::seed_from_u64(*seed);
                    let trials = &recorded[host];
                    let stretches = (0..10).flat_map(|_| {
                        trials.iter().cycle().skip(random.random_range(0..trials.len())).take(3)
                    });
                    let drawn: Vec<_> = stretches.collect();

                    for count in 5..=drawn.len() {
                        for (side, factor) in [(0, 1.0), (1, share)] {
                            let rates = drawn[..count].iter().map(|pair| Some(pair[side] * factor));
                            run.cells[side].per_trial.insert("throughput".into(), rates.collect());
                        }
                        if gate.suspects(&run, &none).is_empty() {
                            break;
                        }
                    }
                    (gate.evaluate(&run, &none).outcome == GateOutcome::Pass) == (share < 1.0)
                };

                let wrong = (0..1_000).filter(is_wrong).count();
                writeln!(
                    std::io::stderr(),
                    "{host} host, {share} of the rate: {wrong} wrong outcomes in 1000"
                )
                .unwrap();
                assert!(wrong <= 10);
            }
        }
    }
}

#[test]
fn timeouts_are_compared_although_the_base_has_none() {
    let outcome = |base: [f64; 5], candidate: [f64; 5]| {
        let mut run = with(&[("base", &STEADY), ("candidate", &STEADY)]);
        for (cell, shares) in run.cells.iter_mut().zip([base, candidate]) {
            cell.per_trial.insert("timeout-share".to_owned(), shares.map(Some).to_vec());
        }
        let gate = Gate::parse("timeout-share +10% versus variant base").unwrap();
        gate.evaluate(&run, &Baselines::new()).outcome
    };

    let none = [0.0; 5];
    let some = [0.05, 0.04, 0.06, 0.05, 0.05];
    assert_eq!(outcome(none, none), GateOutcome::Pass);
    assert_eq!(outcome(none, [0.0, 0.0005, 0.0, 0.0, 0.0]), GateOutcome::Pass);
    assert_eq!(outcome(none, some), GateOutcome::Fail);
    assert_eq!(outcome(some, some), GateOutcome::Pass);
    assert_eq!(outcome(some, some.map(|share| share * 1.5)), GateOutcome::Fail);
}
