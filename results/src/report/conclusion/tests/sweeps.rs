//! The sentence of each kind of sweep.

use serde_json::json;

use super::text;
use crate::history::verdict::Verdict;
use crate::report::conclusion::{Length, of_length};
use crate::report::group::Group;
use crate::report::sweep::sample::{Rates, run};
use crate::run::RunResult;
use crate::text::lang::Lang;

const CLOSING: &[Rates<'_>] =
    &[("0ms", &[1e3, 150.0]), ("2ms", &[500.0, 270.0]), ("20ms", &[100.0, 89.0])];

fn summary(run: &RunResult, lang: Lang) -> String {
    of_length(run, &Group::all(&run.cells), Length::Summary, lang).join(" ")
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
        "cells. seckill, as work goes from 0ms to 20ms: a is the fastest throughout; the slowest, \
         b, has 15% of the best rate at 0ms, 54% at 2ms and 89% at 20ms; the locks are alike \
         (within 20%) from 20ms on.",
    );
    assert!(summary(&run(CLOSING), Lang::Zh).contains("最慢的 b 在 0ms 时为最高速率的 15%"));

    assert_says(
        &run(&[("0ms", &[1e3, 500.0]), ("2ms", &[500.0, 499.0]), ("5ms", &[50.0, 100.0])]),
        "a is the fastest at 0ms; no lock is clearly ahead at 2ms; b is the fastest at 5ms; the \
         slowest has 50% of the best rate at 0ms (b), 100% at 2ms (b) and 50% at 5ms (a); the \
         locks are alike (within 20%) at 2ms.",
    );
}

#[test]
fn locks_that_are_level_share_the_lead() {
    let run = run(&[("0ms", &[1e3, 990.0, 100.0]), ("2ms", &[490.0, 500.0, 300.0])]);
    assert_says(&run, "a and b share the lead throughout; the slowest, c, has 10%");
}

#[test]
fn only_the_summary_leaves_out_the_ranking_at_each_value() {
    assert_eq!(text(&run(CLOSING)).matches("Relative to that rate").count(), 3);
    assert!(!summary(&run(CLOSING), Lang::En).contains("Relative"));
}

#[test]
fn too_few_trials_give_figures_but_no_leader() {
    let mut run = run(CLOSING);
    for cell in &mut run.cells {
        cell.trials = 2;
    }
    assert_says(&run, "20ms: it takes 3 trials to name the fastest lock; the slowest, b, has 15%");
}

#[test]
fn a_single_lock_gets_its_rates_and_its_violations() {
    let mut run = run(&[("1ms", &[900.0]), ("2ms", &[400.0]), ("4ms", &[200.0])]);
    assert_says(&run, "4ms: a has 900/s at 1ms, 400/s at 2ms and 200/s at 4ms.");

    run.cells[2].verdict = Some(Verdict::Violated);
    assert_says(&run, "a has 900/s at 1ms and 400/s at 2ms; a had violations at 4ms.");

    for cell in &mut run.cells {
        cell.head.fault = "pause-client".into();
    }
    assert_says(&run, "from 1ms to 4ms: a had violations at 4ms.");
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
        "a has the lowest p99 throughout; the slowest, b, has 5.0 times the best p99 at 0ms and \
         1.5 times at 2ms.",
    );
}

#[test]
fn each_value_of_a_second_setting_has_a_sweep_of_its_own() {
    let with_workers = |workers: usize| {
        run(CLOSING).cells.into_iter().map(move |mut cell| {
            cell.head.swept = cell.head.swept.map(|work| format!("{work}+workers-{workers}"));
            cell.head.options["sweep"]["clients.workers"] = json!(workers.to_string());
            cell
        })
    };
    let run = RunResult { cells: (1..=10).flat_map(with_workers).collect(), ..run(CLOSING) };
    assert_says(&run, "seckill, workers 1, as work goes from 0ms to 20ms: a is the fastest");
    assert_says(&run, "seckill, workers 8, as work");
    assert_says(&run, "The charts of the HTML report show 2 more of the sweeps.");
}

#[test]
fn an_option_of_one_lock_is_compared_with_the_other_locks() {
    let mut run = run(&[("1ms", &[1e3, 800.0]), ("50ms", &[200.0])]);
    for (cell, delay) in run.cells.iter_mut().zip([Some("1ms"), None, Some("50ms")]) {
        cell.head.swept = delay.map(|delay| format!("fixed-{delay}"));
        cell.head.options["sweep"] = json!(delay.map(|it| json!({ "strategies.a.fixed": it })));
    }
    assert_says(&run, "a is the fastest at 1ms; b is the fastest at 50ms");
}
