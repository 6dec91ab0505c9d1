use history::verdict::{Verdict, ViolationKind};
use text::lang::Lang;

use crate::comparison::assessed::Assessed;
use crate::comparison::table::{write_markdown, write_text};
use crate::comparison::{Comparison, Outcome, compare, trials_needed};
use crate::run::RunResult;
use crate::run::sample::{finding, run};

const STEADY: [f64; 5] = [100.0, 101.0, 99.0, 102.0, 98.0];

/// A run of one cell whose trials had this throughput.
fn with(throughput: &[f64]) -> RunResult {
    let mut run = run();
    run.trusted = true;
    run.partial = false;
    run.cells.truncate(1);
    let cell = &mut run.cells[0];
    cell.trials = u32::try_from(throughput.len()).unwrap();
    cell.counted = vec![ViolationKind::MutualExclusion];
    cell.violations.insert(ViolationKind::MutualExclusion, Some(finding(0, 1_000, Verdict::Valid)));
    let each = throughput.iter().map(|value| Some(*value)).collect();
    cell.per_trial = [("throughput".to_owned(), each)].into();
    run
}

fn of(base: &RunResult, candidate: &RunResult) -> Comparison {
    compare((base, None), (candidate, None))
}

fn throughput(comparison: &Comparison) -> &crate::comparison::Change {
    &comparison.cells[0].figures[0]
}

#[test]
fn a_clear_loss_is_worse_and_a_clear_gain_is_better() {
    let slow = with(&STEADY.map(|value| value * 0.9));
    let comparison = of(&with(&STEADY), &slow);
    let change = throughput(&comparison);
    assert_eq!((change.outcome, comparison.outcome()), (Outcome::Worse, Outcome::Worse));
    assert!((change.ratio.unwrap() - 0.9).abs() < 1e-9 && change.p.unwrap() < 0.01, "{change:?}");
    let comparison = of(&slow, &with(&STEADY));
    assert_eq!(
        (throughput(&comparison).outcome, comparison.outcome()),
        (Outcome::Better, Outcome::Better)
    );
}

/// The same result as a separate, later run.
fn later(run: RunResult) -> RunResult {
    RunResult { run: "2026-12-02-flash-sale-3c4d".to_owned(), ..run }
}

#[test]
fn speed_change_between_separate_runs_is_not_conclusive() {
    let base = with(&STEADY);
    let slow = with(&STEADY.map(|value| value * 0.9));
    let worse = of(&base, &later(slow.clone()));
    let change = throughput(&worse);
    assert_eq!((change.outcome, change.looks), (Outcome::NoData, Some(Outcome::Worse)));
    assert_eq!(worse.outcome(), Outcome::NoData, "what may be worse is not green");
    let better = of(&slow, &later(base.clone()));
    let change = throughput(&better);
    assert_eq!((change.outcome, change.looks), (Outcome::Same, Some(Outcome::Better)));
    assert_eq!(better.outcome(), Outcome::Same, "nothing looks worse");
    let same = of(&base, &later(base.clone()));
    assert_eq!((throughput(&same).looks, same.outcome()), (None, Outcome::Same));
}

#[test]
fn extra_violation_is_worse_across_separate_runs() {
    let mut candidate = later(with(&STEADY));
    let found = Some(finding(1, 1_000, Verdict::Violated));
    candidate.cells[0].violations.insert(ViolationKind::MutualExclusion, found);
    assert_eq!(of(&with(&STEADY), &candidate).outcome(), Outcome::Worse);
}

#[test]
fn controls_measure_the_change_in_host_speed() {
    let base = with(&STEADY);
    let mut candidate = later(with(&STEADY));
    candidate.controls[0].throughput = base.controls[0].throughput.map(|rate| rate * 0.75);
    assert_eq!(of(&base, &candidate).controls, Some((0.75, 1.0)));
    assert_eq!(of(&base, &base).controls, None, "variants of one run had the same machine");
    candidate.controls.iter_mut().for_each(|control| control.throughput = None);
    assert_eq!(of(&base, &candidate).controls, None, "an earlier version did not keep it");
}

#[test]
fn noise_is_no_change() {
    let comparison = of(&with(&STEADY), &with(&[99.5, 100.5, 101.5, 98.5, 97.5]));
    assert_eq!(comparison.outcome(), Outcome::Same, "{comparison:#?}");
    let (low, high) = throughput(&comparison).interval.unwrap();
    assert!(low < 1.0 && high > 0.99, "{low} {high}");
}

#[test]
fn too_few_trials_are_no_data_and_never_same() {
    let comparison = of(&with(&STEADY[..3]), &with(&[50.0, 51.0, 52.0]));
    assert_eq!(comparison.outcome(), Outcome::NoData);
    let why = throughput(&comparison).why.clone().unwrap();
    assert!(why.ends_with("each side needs 4"), "{why}");
    assert_eq!(of(&with(&[1.0]), &with(&[1.0])).outcome(), Outcome::NoData);
}

#[test]
fn many_cells_need_more_trials() {
    assert_eq!([1, 2, 6, 7, 100].map(trials_needed), [4, 5, 5, 6, 8]);
}

#[test]
fn one_more_violation_is_worse_whatever_the_speed_and_is_named() {
    let mut candidate = with(&STEADY);
    let found = Some(finding(1, 1_000, Verdict::Violated));
    candidate.cells[0].violations.insert(ViolationKind::MutualExclusion, found);
    let comparison = of(&with(&STEADY), &candidate);
    assert_eq!(comparison.outcome(), Outcome::Worse);
    let why = comparison.cells[0].violations.why.as_deref();
    assert_eq!(why, Some("mutual-exclusion 0 -> 1"));
}

#[test]
fn new_violation_kind_is_worse_even_if_another_decreases() {
    let with = |overlaps, oversold| {
        let mut run = with(&STEADY);
        let cell = &mut run.cells[0];
        cell.counted.push(ViolationKind::Oversell);
        for (kind, count) in
            [(ViolationKind::MutualExclusion, overlaps), (ViolationKind::Oversell, oversold)]
        {
            cell.violations.insert(kind, Some(finding(count, 1_000, Verdict::Violated)));
        }
        run
    };
    let comparison = of(&with(3, 0), &with(2, 1));
    let violations = &comparison.cells[0].violations;
    assert_eq!(violations.outcome, Outcome::Worse);
    assert_eq!(violations.why.as_deref(), Some("oversell 0 -> 1"));
    assert_eq!(of(&with(3, 1), &with(2, 1)).cells[0].violations.outcome, Outcome::Better);
}

#[test]
fn violations_are_compared_per_trial() {
    let with = |count, trials| {
        let mut run = with(&STEADY);
        run.cells[0].trials = trials;
        let found = Some(finding(count, 1_000, Verdict::Violated));
        run.cells[0].violations.insert(ViolationKind::MutualExclusion, found);
        run
    };
    let safety = |base, candidate| of(&base, &candidate).cells[0].violations.clone();
    assert_eq!(safety(with(3, 5), with(6, 10)).outcome, Outcome::Same);
    assert_eq!(safety(with(3, 5), with(5, 10)).outcome, Outcome::Better);
    let worse = safety(with(6, 10), with(4, 5));
    assert_eq!(worse.outcome, Outcome::Worse);
    assert_eq!(worse.why.as_deref(), Some("mutual-exclusion 6 in 10 trials -> 4 in 5 trials"));
}

#[test]
fn zero_on_both_sides_is_no_data() {
    let comparison = of(&with(&[0.0; 5]), &with(&[0.0; 5]));
    let change = throughput(&comparison);
    assert_eq!(change.outcome, Outcome::NoData);
    assert!(change.why.as_deref().unwrap().starts_with("0 on both sides"), "{change:?}");
}

#[test]
fn equal_medians_are_no_change_however_much_the_trials_differ() {
    let low = with(&[90.0, 90.0, 90.0, 100.0, 100.0, 100.0, 100.0]);
    let high = with(&[100.0, 100.0, 100.0, 100.0, 110.0, 110.0, 110.0]);
    for (base, candidate) in [(&low, &high), (&high, &low)] {
        let comparison = of(base, candidate);
        let change = throughput(&comparison);
        assert!(change.p.unwrap() < 0.05, "{change:?}");
        assert_eq!(change.outcome, Outcome::Same);
    }
}

#[test]
fn an_unknown_verdict_is_no_data() {
    let mut candidate = with(&STEADY);
    let found = Some(finding(0, 1_000, Verdict::Unknown));
    candidate.cells[0].violations.insert(ViolationKind::MutualExclusion, found);
    assert_eq!(of(&with(&STEADY), &candidate).outcome(), Outcome::NoData);
}

#[test]
fn metric_missing_on_one_side_is_no_data() {
    let mut candidate = with(&STEADY);
    let comparison = |candidate: &RunResult| throughput(&of(&with(&STEADY), candidate)).clone();
    candidate.cells[0].per_trial.get_mut("throughput").unwrap()[2] = None;
    let change = comparison(&candidate);
    assert_eq!((change.trials, change.outcome), ([5, 4], Outcome::Same));
    for trial in 0..2 {
        candidate.cells[0].per_trial.get_mut("throughput").unwrap()[trial] = None;
    }
    let change = comparison(&candidate);
    assert_eq!((change.trials, change.outcome), ([5, 2], Outcome::NoData));
    candidate.cells[0].per_trial.clear();
    assert_eq!(throughput(&of(&with(&STEADY), &candidate)).outcome, Outcome::NoData);
}

#[test]
fn unpaired_cell_and_empty_or_untrusted_run_are_no_data() {
    let mut other = with(&STEADY);
    other.cells[0].head.strategy = "another".into();
    let comparison = of(&with(&STEADY), &other);
    assert_eq!((comparison.unpaired.len(), comparison.outcome()), (2, Outcome::NoData));
    other.cells.clear();
    assert_eq!(of(&other, &other).outcome(), Outcome::NoData);
    let untrusted = RunResult { trusted: false, ..with(&STEADY) };
    let comparison = of(&with(&STEADY), &untrusted);
    assert_eq!((comparison.trusted, comparison.outcome()), (false, Outcome::NoData));
}

#[test]
fn incomparable_runs_are_inconclusive_and_warn_first() {
    let mut other = with(&STEADY);
    other.environment.facts["cpu_count"] = serde_json::json!(96);
    let comparison = of(&with(&STEADY), &other);
    assert_eq!(comparison.outcome(), Outcome::NoData);
    let mut out = Vec::new();
    write_markdown(Assessed::bare(&comparison), Lang::En, &mut out).unwrap();
    let text = String::from_utf8(out).unwrap();
    let [difference, verdict] =
        ["not comparable", "**inconclusive"].map(|part| text.find(part).unwrap());
    assert!(difference < verdict, "{text}");
}

#[test]
fn variants_of_one_run_are_paired_by_their_axes() {
    let mut both = with(&STEADY);
    both.cells[0].head.variant = Some("base".into());
    let mut slow = with(&STEADY.map(|value| value * 0.8)).cells.remove(0);
    slow.head.variant = Some("slow".into());
    slow.head.id.push_str(".slow");
    both.cells.push(slow);
    let comparison = compare((&both, Some("base")), (&both, Some("slow")));
    assert_eq!(comparison.cells.len(), 1);
    assert_eq!(comparison.differences, [] as [String; 0]);
    assert_eq!(throughput(&comparison).outcome, Outcome::Worse);
}

#[test]
fn three_pairs_conclude_only_what_their_interval_shows() {
    let outcome = |candidate: &[f64]| {
        let mut both = with(&STEADY[..candidate.len()]);
        both.cells.append(&mut with(candidate).cells);
        both.cells[0].head.variant = Some("base".into());
        both.cells[1].head.variant = Some("new".into());
        compare((&both, Some("base")), (&both, Some("new"))).outcome()
    };
    assert_eq!(outcome(&[72.0, 72.0, 72.0]), Outcome::Worse);
    assert_eq!(outcome(&[130.0, 130.0, 130.0]), Outcome::Better);
    assert_eq!(outcome(&[100.0, 100.0, 100.0]), Outcome::Same);
    assert_eq!(outcome(&[70.0, 95.0, 110.0]), Outcome::NoData);
    assert_eq!(outcome(&[72.0, 72.0]), Outcome::NoData);
}

#[test]
fn the_table_says_what_was_measured_and_what_is_shown() {
    let comparison = of(&with(&STEADY), &with(&STEADY.map(|value| value * 0.9)));
    let mut out = Vec::new();
    write_text(Assessed::bare(&comparison), Lang::En, &mut out).unwrap();
    insta::assert_snapshot!(String::from_utf8(out).unwrap());
    let mut out = Vec::new();
    write_markdown(Assessed::bare(&comparison), Lang::En, &mut out).unwrap();
    insta::assert_snapshot!(String::from_utf8(out).unwrap());
}

#[test]
fn the_table_does_not_blame_a_lock_for_the_machine() {
    let mut slow = later(with(&STEADY.map(|value| value * 0.9)));
    slow.controls[0].throughput = Some(3_000.0);
    let mut out = Vec::new();
    write_text(Assessed::bare(&of(&with(&STEADY), &slow)), Lang::En, &mut out).unwrap();
    insta::assert_snapshot!(String::from_utf8(out).unwrap());
}

fn table(comparison: &Comparison) -> String {
    let mut text = Vec::new();
    write_text(Assessed::bare(comparison), Lang::En, &mut text).unwrap();
    String::from_utf8(text).unwrap()
}

fn row<'t>(table: &'t str, metric: &str) -> &'t str {
    table.lines().find(|line| line.starts_with(&format!("{metric} "))).expect(table)
}

#[test]
fn a_large_change_that_is_not_significant_reads_inconclusive() {
    let noisy = of(&with(&STEADY), &with(&[50.0, 55.0, 54.0, 110.0, 120.0]));
    assert_eq!((throughput(&noisy).outcome, noisy.outcome()), (Outcome::Same, Outcome::Same));
    let text = table(&noisy);
    let line = row(&text, "throughput");
    assert!(line.contains("-45.0%") && line.contains("inconclusive (p"), "{text}");
    assert!(text.contains("but inconclusive for throughput"), "{text}");
    let calm = table(&of(&with(&STEADY), &with(&STEADY)));
    assert!(row(&calm, "throughput").contains("same (p"), "{calm}");
    assert!(calm.ends_with("no regression detected in 1 cell\n"), "{calm}");
}

#[test]
fn a_faster_rate_limiter_is_not_worse_for_rejecting_more() {
    let limiter = |served: f64| {
        let mut run = with(&STEADY);
        let trials = |factor: f64| STEADY.map(|it| Some(it * factor)).to_vec();
        run.cells[0].per_trial.extend([
            ("served".to_owned(), trials(served)),
            ("goodput".to_owned(), trials(0.001 / served)),
            ("slo-attainment".to_owned(), vec![Some(1.0); 5]),
        ]);
        run
    };
    let faster = of(&limiter(2.0), &limiter(8.0));
    assert_eq!(faster.outcome(), Outcome::Better);
    assert!(table(&faster).contains("slo-attainment decides"));
    assert_eq!(of(&limiter(8.0), &limiter(2.0)).outcome(), Outcome::Worse);
}

#[test]
fn the_metrics_of_thresholds_are_shown_without_a_test() {
    let mut base = with(&STEADY);
    let mut candidate = with(&STEADY);
    base.gates[0].rule = "error-share<1%".to_owned();
    let outcomes = candidate.cells[0].outcomes.as_mut().unwrap();
    (outcomes.granted, outcomes.denied, outcomes.error) = (95, 0, 5);
    let comparison = of(&base, &candidate);
    assert_eq!(comparison.outcome(), Outcome::Same);
    let text = table(&comparison);
    assert!(row(&text, "error-share").contains("5.000%"), "{text}");
}
