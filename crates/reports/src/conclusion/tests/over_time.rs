//! Tests on the saved trials in `results/tests/over_time`, from the check to the report.

use results::metrics::bottleneck::Bottleneck;
use results::run::scenario::Objective;
use results::run::{GateOutcome, GateResult, RunResult, sample};
use serde_json::json;
use text::lang::Lang;

use super::saved_trials::{assert_gate, assert_says, conclusion, run_of};
use crate::conclusion::needs::slo::when;

/// Twenty items with a hold of 20 ms. The load is 300/s or more from 4 s to 7 s.
fn peak() -> RunResult {
    let mut run = run_of("over_time/missed-peak", &sample::head("redisson-lock", "steps", "none"));
    run.scenario.slo = Some(Objective { response: "200ms".to_owned(), percentile: None });
    run
}

#[test]
fn a_missed_slo_has_its_size_its_period_its_cause_and_its_gate() {
    let run = peak();
    assert_says(
        &run,
        Lang::En,
        &[
            "No: the SLO (99% within 200ms) is missed by redisson-lock: 63.6% of the requests",
            "from 4.3s to 11.1s, and began when the load rose from 153 to 311 requests/s",
            "met again 4.00s after the peak of 363/s had ended",
            "limited by the hottest key",
            "add the gate `slo-attainment >= 99%`",
        ],
    );
    assert_says(&run, Lang::Zh, &["未达到 SLO", "4.3s 至 11.1s", "峰值结束 4.00s 后恢复达标"]);
    assert!(!conclusion(&run, Lang::En).contains("sets the rate"));
    assert_gate(&run, "slo-attainment >= 99%", GateOutcome::Fail, "");
}

#[test]
fn only_a_miss_that_lasts_to_the_end_is_said_not_to_end() {
    let run = peak();
    let over_time = run.cells[0].over_time.as_deref().unwrap();
    let mut miss = over_time.slo_miss.clone().unwrap();
    miss.met_again_us = None;
    assert!(!when(&miss, &run.cells[0], Lang::En).unwrap().contains("again"));

    miss.period.to_us = over_time.chart.length_us;
    assert!(when(&miss, &run.cells[0], Lang::En).unwrap().ends_with("was not met again."));
}

#[test]
fn the_period_of_a_miss_has_an_account_of_its_own() {
    let run = peak();
    let cell = &run.cells[0];
    let miss = cell.over_time.as_deref().unwrap().slo_miss.as_ref().unwrap();

    let [whole, period] =
        [cell.time_account.as_deref(), miss.time_account.as_deref()].map(Option::unwrap);
    assert!(whole.busiest_key.unwrap().busy() < 0.85, "{whole:?}");
    assert!(period.busiest_key.unwrap().busy() > 0.99, "{period:?}");
    assert!(period.evidence.offered_per_second > 1.5 * whole.evidence.offered_per_second);
}

#[test]
fn a_gate_that_the_run_has_is_not_suggested() {
    let mut run = peak();
    let rule = "slo-attainment >= 99%".to_owned();
    run.gates = vec![GateResult {
        rule,
        outcome: GateOutcome::Fail,
        cells: vec![],
        details: vec![],
        added: false,
    }];
    assert!(!conclusion(&run, Lang::En).contains("add the gate"));
}

#[test]
fn a_period_that_was_found_for_another_percentile_is_not_told() {
    let mut run = peak();
    run.scenario.slo.as_mut().unwrap().percentile = Some("p90".into());
    assert_says(&run, Lang::En, &["SLO (90% within 200ms) is missed", "the hottest key"]);
    assert!(!conclusion(&run, Lang::En).contains("miss lasted"));
}

#[test]
fn a_burst_gives_the_wait_of_all_buyers_and_blames_the_lock() {
    let mut head = sample::head("redisson-lock", "spike", "none");
    head.options =
        serde_json::from_value(json!({ "workload": { "items": 1, "stock": 500, "rounds": 1 } }))
            .unwrap();
    let mut run = run_of("over_time/burst", &head);
    run.scenario.slo = Some(Objective { response: "1s".to_owned(), percentile: None });

    assert_says(
        &run,
        Lang::En,
        &[
            "50065 users waited 5.61s (p50) and 7.40s (p99)",
            "after the peak of 25944/s had ended",
            "limited by the hottest key; 10.1% timed out",
        ],
    );
    assert!(!conclusion(&run, Lang::En).contains("not the lock"));
    assert_gate(&run, "timeout-share < 1%", GateOutcome::Fail, "");

    // Every attempt is either a user's first or the retry of one.
    let wait = run.cells[0].user_wait().unwrap();
    let retries = run.cells[0].sale.unwrap().retries.unwrap();
    assert_eq!(wait.time_us.count + retries, run.cells[0].outcomes.unwrap().total());
    assert!((retries / 3..=retries).contains(&wait.retried), "{wait:?}");
}

#[test]
fn a_crowd_has_its_answers_and_its_backlog_is_not_blamed_on_retries() {
    let mut run = run_of("over_time/crowd", &sample::head("redis-lua", "crowd", "none"));
    run.scenario.slo = Some(Objective { response: "1s".to_owned(), percentile: None });
    assert_says(
        &run,
        Lang::En,
        &[
            "All 3000 users had their answer after 13.26s: 300 succeeded, 2700 found it sold out.",
            "a user sent 1.08 requests on average, and at most 2",
            "Retries did not keep the overload alive",
            "limited by the hottest key",
        ],
    );
    assert_says(&run, Lang::Zh, &["3000 个用户在 13.26s 后全部得到答复", "重试没有使过载"]);

    let said = conclusion(&run, Lang::En);
    assert!(!said.contains("met again") && !said.contains("offered"), "{said}");
}

/// The load is 30/s, and ten times that from 3 s to 5 s. Users retry up to 20 times.
#[test]
fn an_overload_that_retries_sustain_has_its_evidence_and_a_fitting_remedy() {
    let mut head = sample::head("redis-lua", "spike", "none");
    let run = run_of("over_time/retry-storm", &head);
    assert_says(
        &run,
        Lang::En,
        &[
            "a user sent 10.1 requests on average, and at most 18",
            "kept the overload alive after its peak, from 5.1s until the window ended",
            "it served 4.36 of 677 requests/s, only 30.0/s of them first attempts",
            "`backoff: exponential`",
        ],
    );
    assert_says(&run, Lang::Zh, &["重试使过载在峰值之后持续，从 5.1s 起直到测量结束"]);

    head.options =
        serde_json::from_value(json!({ "workload": { "backoff": { "factor": 2.0 } } })).unwrap();
    assert_says(&run_of("over_time/retry-storm", &head), Lang::En, &["back off for longer"]);
}

#[test]
fn a_stall_after_a_crash_is_told_and_the_recovery_is_not_complete() {
    let head = sample::head("java-redisson", "closed", "kill-client");
    let run = run_of("over_time/stall-after-crash", &head);
    assert_says(
        &run,
        Lang::En,
        &[
            "no client held key 0 for 10.74s although 4 workers waited for it",
            "it was not acquired again",
            "Acquisitions fell from 9.16/s before the fault to 0.15/s after it",
        ],
    );
    assert_says(&run, Lang::Zh, &["出现停顿", "10.74s 无人持有"]);
    assert_gate(&run, "recovery.max < 5s", GateOutcome::NoData, "never recovered");
    assert_gate(&run, "stall.max < 5s", GateOutcome::Fail, "");
}

#[test]
fn waiters_without_a_subscription_stall_and_a_hot_key_does_not() {
    let head = sample::head("java-redisson", "closed", "none");
    let stalls = |trial| run_of(trial, &head).cells[0].stalls().unwrap().count;
    assert!(stalls("bottlenecks/idle/client-subscriptions") > 0);

    for plant in ["hot-key-redis", "hot-key-zookeeper", "retry-delay-redis-py", "host-cpu"] {
        let run = run_of(&format!("bottlenecks/idle/{plant}"), &head);
        assert_eq!(run.cells[0].stalls().unwrap().count, 0, "{plant}");
    }
}

#[test]
fn a_met_slo_is_told_only_with_enough_requests() {
    let mut run = peak();
    let mut with = |requests: f64, attainment: f64| {
        let per_trial = &mut run.cells[0].per_trial;
        per_trial.insert("requests".into(), vec![Some(requests)]);
        per_trial.insert("slo-attainment".into(), vec![Some(attainment)]);
        conclusion(&run, Lang::En)
    };
    assert!(with(200.0, 0.99).contains("The SLO (99% within 200ms) is met by"));
    assert!(with(50.0, 1.0).contains("takes at least 100 requests to confirm"));
}

#[test]
fn only_a_brief_miss_without_a_cause_needs_more_trials() {
    let is_doubted = |run: &RunResult| conclusion(run, Lang::En).contains("with more `trials`");
    let mut run = peak();
    run.cells[0].limited_by = Some(Bottleneck::Unknown);
    assert!(!is_doubted(&run));

    let over_time = run.cells[0].over_time.as_mut().unwrap();
    let period = &mut over_time.slo_miss.as_mut().unwrap().period;
    period.to_us = period.from_us + 200_000;
    assert!(is_doubted(&run));

    run.cells[0].limited_by = Some(Bottleneck::HotKey);
    assert!(!is_doubted(&run));
}
