//! Tests on the saved trials in `results/tests/over_time/growth`, from the check to the report.

use history::instruments::samples::Quantity;
use results::gate::Gate;
use results::run::{GateOutcome, RunResult, sample};
use text::lang::Lang;

use super::saved_trials::{assert_gate, assert_says, conclusion, run_of};

/// A run of the saved `trial` alone, under constant load.
fn run(trial: &str, strategy: &str) -> RunResult {
    let mut head = sample::head(strategy, "constant", "none");
    if strategy == "app" {
        head.options =
            serde_json::from_value(serde_json::json!({ "workload": { "request": "POST /buy" } }))
                .unwrap();
    }
    run_of(&format!("over_time/growth/{trial}"), &head)
}

#[test]
fn an_application_that_degrades_grows_in_latency_memory_and_keys() {
    let run = run("degrading-application", "app");
    assert_says(
        &run,
        Lang::En,
        &[
            "The median latency rose from",
            "the application's memory grew from",
            "the keys of redis grew from",
            "per 1,000 requests",
            "any data that the application stores",
            "add a gate on `growth.client-memory`, `growth.server-objects`.",
        ],
    );
    assert_says(&run, Lang::Zh, &["延迟中位数从", "应用的内存从", "redis 的键数从"]);

    // Each request leaves 100 kB and one key.
    assert_gate(&run, "growth.client-memory > 95MB", GateOutcome::Pass, "");
    assert_gate(&run, "growth.client-memory < 110MB", GateOutcome::Pass, "");
    assert_gate(&run, "growth.server-objects < 900", GateOutcome::Fail, "per 1,000 requests");
    assert_gate(&run, "growth.server-objects < 1100", GateOutcome::Pass, "");
}

#[test]
fn a_driver_that_keeps_memory_is_named_and_can_be_limited() {
    let run = run("growing-driver", "external");
    assert_says(
        &run,
        Lang::En,
        &[
            "The driver's memory grew from",
            "remained after the clients had closed",
            "add a gate on `growth.client-memory`.",
        ],
    );

    // Each acquisition keeps 20 kB.
    assert_gate(&run, "growth.client-memory < 19MB", GateOutcome::Fail, "per 1,000 acquisitions");
    assert_gate(&run, "growth.client-memory < 22MB", GateOutcome::Pass, "");
    assert_gate(&run, "growth.connections == 0", GateOutcome::Pass, "");
    assert_gate(&run, "growth.server-objects < 1", GateOutcome::Pass, "");

    let chart = &run.cells[0].over_time.as_deref().unwrap().chart;
    let memory = chart.resources.iter().find(|line| line.quantity == Quantity::Memory).unwrap();
    assert!(
        memory.values.len() == chart.offered.len() && memory.values.iter().flatten().is_sorted()
    );
}

#[test]
fn znodes_for_each_key_are_named_but_a_short_trial_cannot_tell_them_from_containers() {
    let run = run("growing-znodes", "external");
    assert_says(&run, Lang::En, &["The znodes of zookeeper grew", "may be empty containers"]);
    assert_gate(&run, "growth.server-objects < 1", GateOutcome::NoData, "several minutes");

    // The driver stays level, but a limit that its samples could not show does not pass.
    assert_gate(&run, "growth.client-memory < 10MB", GateOutcome::Pass, "");
    assert_gate(&run, "growth.client-memory < 1kB", GateOutcome::NoData, "lengthen `measure`");
}

#[test]
fn a_trial_without_samples_passes_no_gate_on_growth() {
    let run = run("../../bottlenecks/idle/hot-key-redis", "redis-lua");
    assert!(!conclusion(&run, Lang::En).contains("grew"));
    for rule in ["growth.client-memory < 1GB", "growth.connections == 0", "growth.connections > 0"]
    {
        assert_gate(&run, rule, GateOutcome::NoData, "was not sampled");
    }
}

#[test]
fn a_size_needs_a_unit_and_growth_has_no_base() {
    let error = |rule| Gate::parse(rule).unwrap_err().to_string();
    assert!(error("growth.client-memory < 100").contains("such as 100kB"));
    assert!(error("growth.connections < 1MB").contains("is not a number"));
    assert!(error("growth.connections +5% versus variant base").contains("without `versus`"));
}
