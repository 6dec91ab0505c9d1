mod differences;
mod growth;
mod needs;
mod over_time;
mod properties;
mod remedies;
mod reports;
mod saved_trials;
mod sweeps;

use history::trial::DriverFacts;
use history::verdict::Verdict;
use itertools::Itertools as _;
use results::run::{CellResult, RunResult, Saturation, Spread, sample};
use text::lang::Lang;

use crate::columns::SERVED;
use crate::ranking::is_best;
use crate::warnings::caveats;

/// A run of the locks `a`, `b`, ... with these throughputs, each in rising order.
fn run(locks: &[&[f64]]) -> RunResult {
    let cell = |(name, trials): (char, &&[f64])| {
        let min = trials[0];
        let median = trials[trials.len() / 2];
        let max = trials[trials.len() - 1];
        CellResult {
            head: sample::head(&name.to_string(), "closed", "none"),
            trials: trials.len().try_into().unwrap(),
            throughput: Some(Spread { median, min, max, per_trial: trials.to_vec() }),
            per_trial: [("throughput".into(), trials.iter().copied().map(Some).collect())].into(),
            ..sample::run().cells.remove(0)
        }
    };
    RunResult {
        cells: ('a'..).zip(locks).map(cell).collect(),
        partial: false,
        gates: Vec::new(),
        ..sample::run()
    }
}

fn text(run: &RunResult) -> String {
    saved_trials::conclusion(run, Lang::En)
}

const CLEAR: &[&[f64]] = &[&[890.0, 900.0, 910.0], &[490.0, 500.0, 510.0], &[190.0, 200.0, 210.0]];

fn stars(run: &RunResult) -> Vec<bool> {
    let cells = run.cells.iter().collect_vec();
    cells.iter().map(|cell| is_best(&cells, &SERVED, cell)).collect()
}

#[test]
fn a_slower_lock_with_the_lowest_p99_is_named() {
    let mut run = run(CLEAR);
    for (cell, p99) in run.cells.iter_mut().zip([900.0, 300.0, 800.0]) {
        cell.per_trial.insert("response.p99".into(), vec![Some(p99); 3]);
        cell.response_us.as_mut().unwrap().granted.as_mut().unwrap().p99 = Some(p99);
        cell.outcomes.as_mut().unwrap().denied = 0;
    }
    assert!(text(&run).contains("b 54% to 57%, with the lowest p99; c"), "{}", text(&run));
    // Timeouts take the title from b, and do not hand it to a lock with a higher p99.
    run.cells[1].outcomes.as_mut().unwrap().denied = 1_000_000;
    assert!(!text(&run).contains("lowest p99"), "{}", text(&run));
}

#[test]
fn holds_that_end_before_an_outage_are_explained() {
    let mut run = run(CLEAR);
    assert!(!text(&run).contains("holds ended"), "{}", text(&run));

    let mut found = sample::finding(0, 0, Verdict::Unknown);
    found.reason = Some(text::message::text!("untested-outage", count = 58).into());
    run.cells[1].violations.insert(history::verdict::ViolationKind::MutualExclusion, Some(found));
    assert!(text(&run).contains("b: the holds ended before"), "{}", text(&run));
}

#[test]
fn a_clear_lead_is_named() {
    assert_eq!(stars(&run(CLEAR)), [true, false, false]);
    assert_eq!(
        text(&run(CLEAR)).lines().next().unwrap(),
        "seckill: a leads with 900/s; b has 56% and c has 22% of the best rate. \
         Without faults, no violation was found."
    );
}

#[test]
fn a_ranking_on_a_saturated_host_says_so() {
    let mut run = run(CLEAR);
    run.cells[0].host_cpu_percent = Some(99);
    let expected =
        "22% of the best rate. This host was short of CPU time, so the ratios may differ";
    assert!(text(&run).lines().next().unwrap().contains(expected), "{}", text(&run));
}

#[test]
fn variants_with_the_same_code_are_named_only_if_their_commands_differ() {
    let is_named = |commands: [&str; 2], loaded: [&[&str]; 2]| {
        let mut run = run(&CLEAR[..2]);
        for (at, (cell, name)) in run.cells.iter_mut().zip(["base", "new"]).enumerate() {
            cell.head.variant = Some(name.into());
            cell.head.options.strategy = serde_json::json!({ "command": [commands[at]] });
            let loaded = loaded[at].iter().map(ToString::to_string).collect();
            run.environment.driver_digests.insert(cell.head.id.clone(), loaded);
        }
        text(&run).starts_with("The variants base, new run different commands but loaded identical")
    };
    assert!(is_named(["base/run", "run"], [&["aa"], &["aa"]]));
    assert!(!is_named(["run", "run"], [&["aa"], &["aa"]]));
    assert!(!is_named(["base/run", "run"], [&["aa"], &["aa", "bb"]]));
    assert!(!is_named(["base/run", "run"], [&[], &[]]));
}

#[test]
fn a_socket_that_takes_over_a_tenth_of_an_operation_is_named() {
    let mut run = run(&CLEAR[..2]);
    for (cell, call_us) in run.cells.iter_mut().zip([30, 14]) {
        let mut latency = cell.response_us;
        latency.as_mut().unwrap().granted.as_mut().unwrap().p50 = Some(100.0);
        (cell.wait_us, cell.hold_us, cell.release_us) = (latency, latency, latency);
        cell.driver = Some(DriverFacts { call_us, ..DriverFacts::default() });
    }
    assert!(text(&run).contains("\na: the driver's socket takes over a tenth"), "{}", text(&run));
    let marked = |cell| caveats(cell, Lang::En).iter().any(|it| it.contains("socket"));
    assert_eq!(run.cells.iter().map(marked).collect_vec(), [true, false]);
}

#[test]
fn a_lead_within_noise_is_not_named() {
    for other in [[500.0, 510.0, 895.0], [880.0, 900.0, 915.0], [400.0, 700.0, 880.0]] {
        let run = run(&[CLEAR[0], &other, CLEAR[2]]);
        assert_eq!(stars(&run), [false; 3]);
        let text = text(&run);
        assert!(text.starts_with("seckill: a and b lead; c has 22%"), "{text}");
    }
    for small_lead in [[870.0, 871.0, 872.0], [863.0, 873.0, 883.0]] {
        assert_eq!(stars(&run(&[CLEAR[0], &small_lead, CLEAR[2]])), [false; 3]);
    }
    assert!(text(&run(&[&[900.0, 901.0], &[100.0, 101.0]])).contains("needs 3 trials"));
}

#[test]
fn a_violated_or_undecided_lock_never_wins() {
    for verdict in [Verdict::Violated, Verdict::Unknown] {
        let mut run = run(CLEAR);
        run.cells[0].verdict = Some(verdict);
        let text = text(&run);
        assert!(
            text.contains("b leads with 500/s among the valid locks")
                && !text.contains("no violation"),
            "{text}"
        );
    }
}

#[test]
fn doubtful_measurements_are_not_ranked() {
    let doubts: [fn(&mut RunResult); 4] = [
        |run| run.trusted = false,
        |run| run.partial = true,
        |run| {
            run.cells[1].saturated = Some(Saturation { generator: Some(true), witness: None });
        },
        |run| run.cells[1].head.options.clients = 1.into(),
    ];
    for doubt in doubts {
        let mut run = run(CLEAR);
        doubt(&mut run);
        assert!(!text(&run).contains(" lead"), "{}", text(&run));
    }
}

#[test]
fn open_loop_load_is_ranked_by_latency_unless_requests_timed_out() {
    let mut run = run(CLEAR);
    for cell in &mut run.cells {
        cell.head.load = "constant".into();
        cell.offered = Some(200.0);
        cell.per_trial.insert("response.p99".into(), cell.per_trial["throughput"].clone());
        cell.response_us.as_mut().unwrap().granted.as_mut().unwrap().p99 =
            cell.per_trial["throughput"][1];
        cell.outcomes = Some(results::run::PerOutcome { granted: 1000, ..Default::default() });
    }
    assert!(
        text(&run).contains("c leads with a p99 of 200µs; b has 2.5 and a has 4.5 times"),
        "{}",
        text(&run)
    );
    run.cells[2].outcomes.as_mut().unwrap().denied = 100;
    assert!(!text(&run).contains(" lead"));
}
