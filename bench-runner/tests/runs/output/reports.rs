//! The terminal summary and the HTML report of real runs.

use std::fs;

use serde_json::Value;

use crate::support::Bench;
use crate::support::browser::browse;
use crate::support::single::{assert_reported, run, scenario};

const MARKUP: &str = "</title></script><img src=x onerror=alert(1)>";

fn assert_shows(page: &Value, expected: &[&str]) {
    let text = page["text"].as_str().unwrap();
    for expected in expected {
        assert!(text.contains(expected), "no `{expected}` in:\n{text}");
    }
}

#[test]
fn a_run_ends_in_a_short_summary_and_a_page_with_charts_and_timelines() {
    let bench = Bench::new(&scenario(&[
        &format!("name: '{MARKUP}'"),
        "strategies: [redis-lua, redisson-lock]",
        "lock: { lease: 300ms, acquire-timeout: 2s }",
        "faults: [pause-client: { point: after-grant, at: 100ms, for: 1200ms }]",
        "operations: 20",
        "trials: 2",
        "gates: []",
    ]));

    let ended = bench.command(&["run", "scenario.yaml", "--out", "it's $HOME"]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert_eq!(ended.stdout.matches("violated in 2 of 2 injections").count(), 2, "{ended:?}");
    assert!(ended.stdout.lines().count() < 45, "{}", ended.stdout);

    // The printed paths and commands work in a shell.
    let paste = |before: &str, label| {
        let printed = ended.stdout.lines().find_map(|line| line.strip_prefix(label)).unwrap();
        bench.paste(&format!("{before} {printed}")).stdout
    };
    assert!(paste("", "Details:").contains("recovery max"));
    let page = browse(&paste("cat", "Report:"));
    assert_shows(
        &page,
        &[MARKUP, "Under pause-client, redis-lua and ", "Over time", "--only redis-lua.lock-only"],
    );
    assert_eq!((&page["charts"], &page["violated"]), (&1.into(), &2.into()));
    for cell in [0, 1] {
        let mark = page["overTime"][cell]["marks"][0].as_str().unwrap();
        assert!(mark.starts_with("fault "), "{mark}");
    }
    assert!(page["timelines"].as_u64() > Some(0));

    fs::remove_dir_all(bench.folder.path().join("it's $HOME/latest/cells")).unwrap();
    let without = bench.command(&["report", "it's $HOME/latest", "--format", "html"]).ends();
    assert!(without.stdout.contains("No timeline:"), "{}", without.stderr);
}

#[test]
fn html_report_draws_sweeps_as_curves_and_supports_chinese() {
    let (bench, _) = run(
        0,
        &[
            "strategies: [redis-lua, redis-set-nx]",
            "variants: { base: {}, slow: { workloads: [lock-only: { hold: 5ms }] } }",
            "sweep: { clients.workers: [1, 2] }",
            "operations: 20",
            "gates: []",
        ],
    );

    let mut result = bench.run_json();
    let mut errors = history::request_errors::RequestErrors::default();
    errors.add("release", MARKUP, 1);
    result["cells"][0]["request_errors"] = serde_json::to_value(errors).unwrap();
    fs::write(bench.latest().join("run.json"), result.to_string()).unwrap();

    let chinese = |command: &[&str]| {
        browse(
            &bench
                .command(&[command, &["runs/latest", "--format", "html", "--lang", "zh"]].concat())
                .ends()
                .stdout,
        )
    };

    let page = chinese(&["report"]);
    assert_shows(&page, &["无故障时", "处理请求/秒 随 clients.workers 的变化", MARKUP]);
    assert!(page["charts"].as_u64() >= Some(6), "{}", page["charts"]);
    assert_eq!(page["overTime"].as_array().unwrap().len(), 8);
    assert_eq!(page["overTime"][0]["panels"][0], "每秒请求数");
    assert_eq!(page["sorted"].as_array().unwrap().len(), 4);
    assert_shows(
        &chinese(&["compare", "--variants=base,slow"]),
        &["基线", "throughput", "无法判定"],
    );
}

#[test]
fn the_charts_of_a_varying_load_come_first_and_mark_the_missed_slo() {
    // No request can meet an SLO that is shorter than its hold.
    let (bench, _) = run(
        0,
        &[
            "workloads: [lock-only: { keys: 1, hold: 5ms }]",
            "load: [steps: { each: 1s, rates: [20/s, 80/s, 20/s] }]",
            "slo: { response: 2ms }",
            "measure: 3s",
            "gates: []",
        ],
    );

    let page = browse(&fs::read_to_string(bench.latest().join("report.html")).unwrap());
    assert!(page["overTimeTop"].as_f64().unwrap() < page["matrixTop"].as_f64().unwrap(), "{page}");
    assert!(page["firstStep"].as_str().unwrap().contains("offered"), "{page}");

    let cell = &page["overTime"][0];
    let panels = cell["panels"].as_array().unwrap();
    for title in ["Requests per second", "Response time", "Waiting requests", "redis connections"] {
        assert!(panels.contains(&title.into()), "no {title} in {cell}");
    }
    assert!(cell["limits"] == 1 && cell["marks"].to_string().contains("SLO missed"), "{cell}");
}

#[test]
fn the_response_times_of_unanswered_requests_are_marked_as_lower_bounds() {
    // The holds of these requests add up to 200 s.
    let (bench, cell) = run(
        0,
        &[
            "workloads: [lock-only: { keys: 1, hold: 200ms }]",
            "load: [constant: { rate: 500/s }]",
            "measure: 2s",
            "gates: []",
        ],
    );

    let unanswered = cell["over_time"]["chart"]["unanswered"].as_array().unwrap();
    assert_eq!(unanswered.last().unwrap()["to_us"], cell["over_time"]["chart"]["length_us"]);
    assert_reported(&bench, "html", "response times are lower bounds");
}

#[test]
fn a_trial_ten_times_as_long_gives_a_report_at_most_twice_as_large() {
    let sizes = |measure| {
        let (bench, _) = run(0, &["load: [constant: { rate: 50/s }]", measure, "gates: []"]);
        ["html", "markdown"].map(|format| {
            let report = bench.command(&["report", "runs/latest", "--format", format]).ends();
            assert!(report.stdout.contains("redis-lua"), "{report:?}");
            report.stdout.len()
        })
    };

    let short = sizes("measure: 3s");
    let long = sizes("measure: 30s");
    assert!(long[0] <= 2 * short[0] && long[1] <= 2 * short[1], "{short:?} and {long:?} bytes");
}

#[test]
fn round_trips_count_only_lock_requests() {
    let (bench, _) = run(
        0,
        &[
            "strategies: [redis-lua, redisson-lock, redlock: { node-timeout: 1s }, postgres-advisory-lock]",
            "workloads: [seckill: { stock: 100000, work: 1ms }]",
            "clients: { instances: 1, workers: 1 }",
            "lock: { lease: 30s, acquire-timeout: 0ms }",
            "operations: 100",
            "gates: []",
        ],
    );
    for (cell, expected) in bench.cells(4).iter().zip([2.0, 3.0, 10.0, 2.0]) {
        let measured = cell["round_trips_per_grant"].as_f64().unwrap();
        assert!((measured - expected).abs() < 0.3, "{}: {measured}", cell["id"]);
    }
}

#[test]
fn acquire_timeout_and_patience_are_one_setting() {
    let plan = |lines: &[&str]| {
        Bench::new(&scenario(lines)).command(&["plan", "scenario.yaml", "--format", "json"]).ends()
    };
    for lines in [
        ["lock: { acquire-timeout: 70ms }", ""],
        ["lock: { patience: 1s }", "strategies: [redis-lua: { acquire-timeout: 70ms }]"],
        ["lock: { patience: 1s }", "variants: { a: { lock: { acquire-timeout: 70ms } } }"],
        ["lock: { acquire-timeout: 1s }", "sweep: { lock.patience: [70ms] }"],
    ] {
        let ended = plan(&lines);
        let plan: Value = serde_json::from_str(&ended.stdout).expect(&ended.stderr);
        assert_eq!(plan["cells"][0]["head"]["options"]["lock"]["patience"], "70ms", "{lines:?}");
    }
    let both = plan(&["lock: { patience: 1s, acquire-timeout: 2s }"]);
    assert!(both.code == Some(2) && both.stderr.contains("the same setting"), "{both:?}");
}
