//! The sentence of each kind of sweep.

use history::verdict::Verdict;
use results::run::RunResult;
use serde_json::json;
use text::lang::Lang;

use super::text;
use crate::model::{Report, View};
use crate::sweep::sample::{Rates, run};

const CLOSING: &[Rates<'_>] =
    &[("0ms", &[1e3, 150.0]), ("2ms", &[500.0, 270.0]), ("20ms", &[100.0, 89.0])];

fn summary(run: &RunResult, lang: Lang) -> String {
    let run = RunResult { gates: Vec::new(), ..run.clone() };
    Report::new(&run, View { lang, details: false }).conclusion.answer
}

#[track_caller]
fn assert_says(run: &RunResult, expected: &str) {
    let said = summary(run, Lang::En);
    assert!(said.contains(expected), "{said}");
}

#[test]
fn a_sweep_says_how_the_ranking_changes_and_where_the_locks_are_alike() {
    assert_says(
        &run(CLOSING),
        "In seckill with `work: 0ms`, a leads with 1000/s; b has 15% of the best rate. \
         With 20ms, a leads with 100/s; the locks differ by up to 11%.",
    );
    assert!(summary(&run(CLOSING), Lang::Zh).contains("b 为最高速率的 15%"));

    assert_says(
        &run(&[("0ms", &[1e3, 500.0]), ("2ms", &[500.0, 499.0]), ("5ms", &[50.0, 100.0])]),
        "b has 50% of the best rate. With 5ms, b leads with 100/s; a has 50% of the best rate.",
    );
}

#[test]
fn locks_that_are_level_share_the_lead() {
    let run = run(&[("0ms", &[1e3, 990.0, 100.0]), ("2ms", &[490.0, 500.0, 300.0])]);
    assert_says(&run, "a and b lead; c has 10%");
}

#[test]
fn a_noisy_lock_does_not_lead_while_a_faster_one_is_behind() {
    let mut run = run(&[("0ms", &[1e3, 900.0, 880.0]), ("2ms", &[500.0, 100.0, 100.0])]);
    run.cells[2].per_trial.insert("served".into(), vec![Some(600.0), Some(880.0), Some(1_200.0)]);
    assert_says(&run, "no lock is clearly ahead; the locks differ by up to 12%");
}

#[test]
fn only_the_summary_leaves_out_the_ranking_at_each_value() {
    assert_eq!(text(&run(CLOSING)).matches("intervals relative to a").count(), 3);
    assert!(!summary(&run(CLOSING), Lang::En).contains(" 2ms"));
}

#[test]
fn too_few_trials_give_figures_but_no_leader() {
    let mut run = run(CLOSING);
    for cell in &mut run.cells {
        cell.trials = 2;
    }
    assert_says(&run, "a has 1000/s, but a ranking needs 3 trials; b has 15%");
}

#[test]
fn a_single_lock_gets_its_rates_and_its_violations() {
    let mut run = run(&[("1ms", &[400.0]), ("2ms", &[900.0]), ("4ms", &[200.0])]);
    assert_says(&run, "a has 400/s. With 2ms, a has 900/s. With 4ms, a has 200/s.");

    run.cells[2].verdict = Some(Verdict::Violated);
    assert_says(&run, "a (work-4ms) had violations");
    assert!(summary(&run, Lang::En).ends_with("With 2ms, a has 900/s."));

    for cell in &mut run.cells {
        cell.head.fault = "pause-client".into();
    }
    assert_says(&run, "Under pause-client, a (work-4ms) had violations");
}

#[test]
fn a_load_that_sets_the_rate_is_compared_by_latency() {
    let mut run = run(&[("0ms", &[100.0; 2]), ("2ms", &[100.0; 2])]);
    for (cell, p99) in run.cells.iter_mut().zip([200.0, 1_000.0, 3_000.0, 4_500.0]) {
        cell.head.load = "constant".into();
        cell.offered = Some(100.0);
        cell.per_trial.insert("response.p99".into(), vec![Some(p99); 3]);
        cell.response_us.as_mut().unwrap().granted.as_mut().unwrap().p99 = Some(p99);
    }
    assert_says(
        &run,
        "b has 5.0 times the best p99. With 2ms, a leads with a p99 of 3.00ms; b has 1.5 times",
    );
}

#[test]
fn each_value_of_a_second_setting_has_a_sweep_of_its_own() {
    let with_workers = |workers: usize| {
        run(CLOSING).cells.into_iter().map(move |mut cell| {
            cell.head.swept = cell.head.swept.map(|work| format!("{work}+workers-{workers}"));
            cell.head.options.sweep["clients.workers"] = json!(workers.to_string());
            cell
        })
    };
    let run = RunResult { cells: (1..=10).flat_map(with_workers).collect(), ..run(CLOSING) };
    assert_says(&run, "In seckill, workers 1 with `work: 0ms`, a leads");
    assert_eq!(text(&run).matches("In seckill, workers ").count(), 10);
}

#[test]
fn an_option_of_one_lock_is_compared_with_the_other_locks() {
    let mut run = run(&[("1ms", &[1e3, 800.0]), ("50ms", &[200.0])]);
    for (cell, delay) in run.cells.iter_mut().zip([Some("1ms"), None, Some("50ms")]) {
        cell.head.swept = delay.map(|delay| format!("fixed-{delay}"));
        cell.head.options.sweep = json!(delay.map(|it| json!({ "strategies.a.fixed": it })));
    }
    assert_says(
        &run,
        "a leads with 1000/s; the locks differ by up to 20%. With 50ms, b leads with 800/s",
    );
}
