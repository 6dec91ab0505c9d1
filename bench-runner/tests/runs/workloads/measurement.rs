//! Metrics under overload and at low rates, and the conditions under which servers are measured.

use std::fs;
use std::process::Command;

use crate::support::single::{assert_reported, run, scenario};
use crate::support::{Bench, files, json, lockbench};

const FETCH: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../scripts/fetch-zookeeper");
const ZOOKEEPER: [&str; 3] = [
    "strategies: [zookeeper-mutex]",
    "backends: { zookeeper: { managed: { nodes: 1 } } }",
    "gates: []",
];

#[test]
fn under_overload_a_percentile_is_a_lower_bound_in_every_format() {
    // Request n takes 100 ms + n x 75 ms, so the true median is 3 s.
    let (bench, _) = run(
        1,
        &[
            "strategies: [redisson-fair-lock]",
            "workloads: [lock-only: { keys: 1, hold: 100ms }]",
            "load: [constant: { rate: 40/s }]",
            "clients: { instances: 2, workers: 15 }",
            "lock: { patience: 6s }",
            "measure: 2s",
            "gates: [response.p50 < 1m, wait.p90 < 1m, queue.max < 1m, response.p50 < 1s]",
        ],
    );
    let gates = bench.run_json()["gates"].clone();
    let outcomes: Vec<_> = gates.as_array().unwrap().iter().map(|gate| &gate["outcome"]).collect();
    assert_eq!(outcomes[..4], ["no-data", "no-data", "no-data", "fail"], "{gates}");
    for (format, expected) in [
        ("text", "≥1."),
        ("markdown", "≥1."),
        ("junit", "at least 1."),
        ("csv", "response_p50_us response_p90_us"),
        ("json", "per-trial.response.p50"),
        ("openmetrics", "lockbench_response_lower_bound_seconds{"),
    ] {
        assert_reported(&bench, format, expected);
    }
}

#[test]
fn at_a_low_rate_cost_and_fairness_are_exact() {
    let (_, cell) = run(
        0,
        &[
            "workloads: [lock-only: { keys: 1, hold: 10ms }]",
            "load: [constant: { rate: 1/s }]",
            "clients: { instances: 2, workers: 8 }",
            "warmup: 1s",
            "measure: 3s",
        ],
    );
    assert_eq!(cell["cost"]["commands_per_grant"], 4.0);
    assert!(cell["cost"]["bytes_per_grant"].as_f64().unwrap() < 500.0, "{}", cell["cost"]);
    assert_eq!(cell["fairness"]["jain"], 1.0);
    assert!(cell["host_cpu_percent"].is_u64());
}

#[test]
fn many_trials_are_all_merged_and_fit_the_estimate() {
    let (bench, cell) = run(0, &["trials: 16", "measure: 100ms", "gates: []"]);
    assert_eq!(cell["per_trial"]["throughput"].as_array().unwrap().len(), 16);
    let written: u64 = files(&bench.latest())
        .iter()
        .map(|file| file.metadata().unwrap().len().next_multiple_of(4096))
        .sum();
    let estimate =
        16 * json(&bench.latest().join("plan.json"))["cells"][0]["history_bytes"].as_u64().unwrap();
    assert!((estimate / 3..=estimate).contains(&written), "{written} of {estimate}");

    // A run that is killed leaves its last checkpoint.
    let mut checkpoint = bench.run_json();
    checkpoint["partial"] = true.into();
    checkpoint["cells"][0]["trials"] = 13.into();
    fs::write(bench.latest().join("run.json"), checkpoint.to_string()).unwrap();
    let report = bench.command(&["report", "runs/latest", "--format", "json"]).ends().stdout;
    assert_eq!(
        serde_json::from_str::<serde_json::Value>(&report).unwrap()["cells"][0]["trials"],
        16
    );
}

#[test]
fn native_servers_are_warmed_and_fsync_on_tmpfs_is_flagged() {
    let bench = Bench::new(&scenario(&[
        "strategies: [redis-lua, etcd-mutex, postgres-advisory-lock]",
        "backends: { redis: { managed: { persistence: aof-always } }, etcd: { managed: { nodes: 1 } } }",
        "measure: 200ms",
        "gates: []",
    ]));
    let ended =
        bench.start(lockbench().env("TMPDIR", "/dev/shm"), &["--server-warmup", "1m"]).ends();
    assert!(ended.stdout.contains("on a disk (affects etcd-1, redis)"), "{ended:?}");
    let environment = &bench.run_json()["environment"];
    assert_eq!(environment["filesystem"], "tmpfs");
    for backend in ["redis", "etcd", "postgres"] {
        let warmup = &environment["server_warmup"][backend];
        assert!(warmup["warm"] == true && warmup["rounds"][0].as_f64() > Some(0.0), "{warmup}");
    }
}

#[test]
fn jvm_still_cold_at_the_warm_up_limit_or_after_a_restart_is_flagged() {
    let bench = Bench::new(&scenario(
        &[&ZOOKEEPER[..], &["faults: [restart-server: { at: 200ms }]"]].concat(),
    ));
    let ended = bench.run(&["--server-warmup", "1s"]).ends();
    assert!(ended.stderr.contains("warming up zookeeper"), "{ended:?}");
    assert_reported(&bench, "text", "still warming up");
    assert_reported(&bench, "text", "cold again after a restart");
}

#[test]
fn a_downloaded_zookeeper_runs_without_logging_requests() {
    let home = concat!(env!("CARGO_TARGET_TMPDIR"), "/zookeeper");
    assert!(Command::new(FETCH).arg(home).output().unwrap().status.success(), "{FETCH} failed");
    let bench = Bench::new(&scenario(&ZOOKEEPER));
    let ended = bench.start(lockbench().env("ZOOKEEPER_HOME", home), &[]).ends();
    assert!(ended.code == Some(0) && ended.stdout.contains("server-warmup is off"), "{ended:?}");
    let log = fs::read_to_string(bench.latest().join("logs/zookeeper-1.log")).unwrap();
    assert!(log.contains("WARN") && !log.contains("DEBUG"), "{log}");
}

#[test]
fn a_jar_with_a_wrong_checksum_is_not_installed() {
    let mirror = tempfile::tempdir().unwrap();
    let home = tempfile::tempdir().unwrap();
    let script = fs::read_to_string(FETCH).unwrap();
    let jar = mirror
        .path()
        .join(script.split_whitespace().find(|word| word.starts_with("org/")).unwrap());
    fs::create_dir_all(jar.parent().unwrap()).unwrap();
    fs::write(jar, "no jar").unwrap();
    let url = format!("file://{}", mirror.path().display());
    let output = Command::new(FETCH).arg(home.path()).env("MAVEN_MIRROR", url).output().unwrap();
    assert!(String::from_utf8_lossy(&output.stderr).contains("wrong checksum"), "{output:?}");
    assert_eq!((output.status.code(), files(home.path())), (Some(3), Vec::new()));
}
