use history::verdict::{Finding, Verdict};

use super::*;
use crate::check::trial_result::{FORMAT, TrialResult};
use crate::run::sample::head;
use crate::stats::rate::Rate;

fn found(kind: ViolationKind, count: u64, exposures: u64, verdict: Verdict) -> Finding {
    Finding {
        kind,
        verdict,
        count,
        proofs: [].into(),
        within_lease: count,
        past_lease: 0,
        exposures,
        reason: (verdict == Verdict::Unknown).then(|| "no exposure".into()),
        untried: false,
        violations: Vec::new(),
        instants: Vec::new(),
    }
}

fn trial(throughput: f64, findings: Vec<Finding>) -> CheckedTrial {
    let mut latencies = LatencySet::default();
    for sample in 1..=100 {
        latencies.record(Tag::new(LatencyKind::Response, Outcome::Granted), sample * 1_000_000);
    }
    let figures = TrialMetrics {
        window_ns: 2_000_000_000,
        throughput,
        grants: 100,
        offered: 200,
        good: Some(90),
        outcomes: PerOutcome { granted: 100, denied: 100, ..PerOutcome::default() },
        commands: Some(250),
        agent_cpu_us: Some(1_000_000),
        ..TrialMetrics::default()
    };
    let result = TrialResult {
        format: FORMAT,
        run: "run".to_owned(),
        cell: "cell".to_owned(),
        trial: 1,
        partial: None,
        findings,
        figures,
        imbalance: None,
    };
    CheckedTrial { result, latencies }
}

fn cut_off(mut trial: CheckedTrial) -> CheckedTrial {
    trial.result.partial = Some("interrupted".to_owned());
    trial
}

const OVERLAP: ViolationKind = ViolationKind::MutualExclusion;

fn of(trials: &[CheckedTrial]) -> CellResult {
    cell_result(&head("redis-lua", "closed", "none"), &[OVERLAP], Some(2.0), trials)
}

#[test]
fn counts_are_summed_and_rates_have_a_spread() {
    let valid = || vec![found(OVERLAP, 0, 150, Verdict::Valid)];
    let cell = of(&[trial(50.0, valid()), trial(40.0, valid()), trial(60.0, valid())]);
    assert_eq!(cell.verdict, Some(Verdict::Valid));
    let finding = cell.finding(OVERLAP).unwrap();
    assert_eq!((finding.exposures, finding.upper_bound), (450, Some(3.0 / 450.0)));
    let spread = cell.throughput.unwrap();
    assert_eq!((spread.median, spread.min, spread.max), (50.0, 40.0, 60.0));
    assert_eq!(spread.per_trial, [50.0, 40.0, 60.0]);
    assert_eq!((cell.goodput, cell.offered), (Some(0.45), Some(100.0)));
    assert_eq!(cell.cost.unwrap().commands_per_grant, Some(2.5));
    assert_eq!(cell.cost.unwrap().bytes_per_grant, None);
    let response = cell.response_us.unwrap();
    assert_eq!(response.granted.unwrap().count, 300);
    assert_eq!(response.denied, None);
    assert_eq!(cell.pacer_lag_us, None);
    assert_eq!(cell.damage, None);
}

#[test]
fn violated_beats_unknown_beats_valid() {
    let valid = || trial(1.0, vec![found(OVERLAP, 0, 9, Verdict::Valid)]);
    let unknown = || trial(1.0, vec![found(OVERLAP, 0, 0, Verdict::Unknown)]);
    let violated = || trial(1.0, vec![found(OVERLAP, 2, 9, Verdict::Violated)]);
    let undecided = of(&[valid(), unknown()]);
    assert_eq!(undecided.verdict, Some(Verdict::Unknown));
    assert_eq!(undecided.finding(OVERLAP).unwrap().upper_bound, None);
    assert_eq!(
        undecided.finding(OVERLAP).unwrap().reason.as_deref(),
        Some("in 1 of 2 trials, no exposure")
    );
    assert_eq!(of(&[valid(), unknown(), violated()]).verdict, Some(Verdict::Violated));
}

#[test]
fn unchecked_kind_makes_the_verdict_unknown() {
    assert_eq!(of(&[trial(1.0, Vec::new())]).verdict, Some(Verdict::Unknown));
    let half =
        of(&[trial(1.0, vec![found(OVERLAP, 0, 9, Verdict::Valid)]), trial(1.0, Vec::new())]);
    assert_eq!(half.verdict, Some(Verdict::Unknown));
}

#[test]
fn unexercised_kind_does_not_affect_the_verdict() {
    const SALE: ViolationKind = ViolationKind::Oversell;
    let head = head("redis-lua", "closed", "none");
    let counted = [OVERLAP, SALE];
    let untried = || Finding { untried: true, ..found(SALE, 0, 0, Verdict::Unknown) };
    let overlap = || found(OVERLAP, 0, 9, Verdict::Valid);
    let never = trial(1.0, vec![overlap(), untried()]);
    let cell = cell_result(&head, &counted, None, &[never.clone(), never.clone()]);
    assert_eq!((cell.verdict, cell.finding(SALE)), (Some(Verdict::Valid), None));
    assert!(cell.notes.contains(&"oversell was not exercised: no exposure".into()));
    let once = trial(1.0, vec![overlap(), found(SALE, 0, 5, Verdict::Valid)]);
    let cell = cell_result(&head, &counted, None, &[never, once]);
    let sale = cell.finding(SALE).unwrap();
    assert_eq!((sale.exposures, sale.verdict), (5, Verdict::Valid));
    assert_eq!((sale.trials, sale.incomplete), (Rate::new(0, 1), false));
}

#[test]
fn inconclusive_trials_do_not_count_as_clean() {
    let unknown = || trial(1.0, vec![found(OVERLAP, 0, 0, Verdict::Unknown)]);
    let violated = || trial(1.0, vec![found(OVERLAP, 2, 9, Verdict::Violated)]);
    let undecided = of(&[unknown(), unknown()]);
    assert_eq!((undecided.broken_trials, undecided.finding(OVERLAP).unwrap().trials), (None, None));
    let half = of(&[unknown(), violated()]);
    assert_eq!(
        (half.broken_trials, half.finding(OVERLAP).unwrap().trials),
        (Rate::new(1, 1), Rate::new(1, 1))
    );
    let incomplete = |cell: &CellResult| cell.finding(OVERLAP).unwrap().incomplete;
    assert!(incomplete(&half) && !incomplete(&of(&[violated()])));
    assert!(incomplete(&of(&[cut_off(violated())])), "there may have been more");
}

#[test]
fn partial_trial_is_excluded_from_rates() {
    let valid = |throughput| trial(throughput, vec![found(OVERLAP, 0, 9, Verdict::Valid)]);
    let cell = of(&[valid(50.0), cut_off(valid(10.0))]);
    assert_eq!(cell.throughput.unwrap().per_trial, [50.0]);
    assert_eq!(cell.offered, Some(100.0));
    assert_eq!(cell.per_trial["throughput"], [Some(50.0), None]);
    let none = of(&[cut_off(valid(10.0))]);
    assert_eq!((none.throughput, none.offered), (None, None));
}

#[test]
fn uncounted_anomalies_are_summed_without_changing_the_verdict() {
    let findings = vec![
        found(OVERLAP, 0, 9, Verdict::Valid),
        found(ViolationKind::Oversell, 3, 9, Verdict::Violated),
        found(ViolationKind::LostUpdate, 4, 9, Verdict::Violated),
    ];
    let cell = of(&[trial(1.0, findings)]);
    assert_eq!(cell.verdict, Some(Verdict::Valid));
    assert_eq!(cell.damage, Some(7));
}

#[test]
fn agents_that_use_the_whole_machine_are_saturated() {
    let one = [trial(1.0, vec![found(OVERLAP, 0, 9, Verdict::Valid)])];
    let on = |cores| {
        let head = head("redis-lua", "closed", "none");
        cell_result(&head, &[OVERLAP], cores, &one).saturated.unwrap().generator
    };
    assert_eq!((on(Some(0.5)), on(Some(4.0)), on(None)), (Some(true), Some(false), Some(false)));
}

#[test]
fn inapplicable_cell_has_no_metrics() {
    let mut head = head("redis-lua", "closed", "fence");
    head.applicable = false;
    let cell = cell_result(&head, &[], None, &[]);
    assert_eq!((cell.verdict, cell.throughput, cell.trials), (None, None, 0));
    assert_eq!(cell.violations.len(), ViolationKind::ALL.len());
}

#[test]
fn changed_session_timeout_and_leftover_channels_are_noted() {
    let mut trial = trial(1.0, vec![found(OVERLAP, 0, 9, Verdict::Valid)]);
    trial.result.figures.session_timeout =
        Some(SessionTimeout { granted_us: 4_000_000, asked_us: 1_000_000 });
    trial.result.figures.channels_left = vec!["waiters:{0}".to_owned()];
    let [channel, session] = &of(&[trial]).notes[..] else { panic!("two notes") };
    assert!(channel.ends_with(
        "1 lock channels still had subscribers after all clients exited, such as waiters:{0}"
    ));
    assert!(
        session.contains("session timeout of 4.00s instead of the requested 1.00s"),
        "{session}"
    );
}

#[test]
fn a_replaced_trial_adds_only_its_violations() {
    const LEAK: ViolationKind = ViolationKind::Leak;
    let head = head("redis-lua", "closed", "none");
    let counted = [OVERLAP, LEAK];
    let mut summary = CellSummary::new(&head, &counted, None);
    let proved = vec![found(OVERLAP, 3, 9, Verdict::Violated), found(LEAK, 0, 0, Verdict::Unknown)];
    summary.add_replaced(cut_off(trial(1.0, proved)));
    summary.add(trial(50.0, counted.map(|kind| found(kind, 0, 90, Verdict::Valid)).into()));
    let cell = summary.finish();
    assert_eq!((cell.verdict, cell.trials), (Some(Verdict::Violated), 1));
    let [overlap, leak] = counted.map(|kind| cell.finding(kind).unwrap());
    assert_eq!((overlap.count, overlap.incomplete), (3, false));
    assert_eq!((leak.verdict, leak.incomplete), (Verdict::Valid, false));
    assert_eq!(cell.per_trial["throughput"], [Some(50.0)]);
    assert_eq!(cell.outcomes.unwrap().granted, 100);
}
