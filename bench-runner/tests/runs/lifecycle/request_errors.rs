//! Failed requests are counted and explained, and no message shows a password.

use std::fs;

use test_servers::{RedisServer, eventually};

use crate::support::single::{assert_reported, run, scenario};
use crate::support::{Bench, files, lockbench};

#[test]
fn missing_access_to_helper_keys_or_channels_stops_the_run_before_any_load() {
    let server = RedisServer::start(&[]);
    let backends = format!("backends: {{ redis: '{}' }}", server.url_as("app:c4nary"));
    for (keys, channels, missing) in [("~lockbench*", "&*", "key"), ("~*", "&other", "channel")] {
        server.ask::<()>(&[
            "ACL", "SETUSER", "app", "reset", "on", ">c4nary", keys, channels, "+@all",
        ]);
        let ended =
            Bench::new(&scenario(&["strategies: [redisson-lock]", &backends])).run(&[]).ends();
        assert_eq!(ended.code, Some(3), "{ended:?}");
        for expected in [&format!("{missing} redisson_"), "NOPERM", "plan --acl"] {
            assert!(ended.stderr.contains(expected), "{ended:?}");
        }
    }
}

#[test]
fn rejected_releases_count_as_errors_and_show_the_reason() {
    let server = RedisServer::start(&[]);
    let backends = format!("backends: {{ redis: '{}' }}", server.url());
    // Each worker has its own key: rejected releases must be reported even without contention.
    let workloads = "workloads: [lock-only: { pick: own, hold: 10ms }]";
    let bench = Bench::new(&scenario(&[
        "strategies: [redisson-lock]",
        workloads,
        "measure: 3s",
        &backends,
    ]));
    let running = bench.run(&[]).past_preflight();
    eventually("the load runs", || server.calls_of("hincrby") > 10);
    server.ask::<()>(&["ACL", "SETUSER", "default", "resetkeys", "~lockbench*"]);
    assert_eq!(running.ends().code, Some(1));
    let run = results::run::file::load(&bench.latest().join("run.json")).unwrap();
    assert!(results::run::metric::Metric::ErrorShare.measure(&run.cells[0]) > Some(0.1));
    for format in ["text", "markdown", "csv", "json"] {
        assert_reported(&bench, format, "NOPERM");
    }
    assert_reported(&bench, "openmetrics", "request=\"release\"");
}

#[test]
fn a_server_that_fails_every_request_after_the_warm_up_does_not_pass() {
    for (backend, workload) in [("redis", "lock-only: { hold: 1ms }"), ("witness", "seckill")] {
        let server = RedisServer::start(&[]);
        let bench = Bench::new(&scenario(&[
            &format!("backends: {{ {backend}: '{}' }}", server.url()),
            &format!("workloads: [{workload}]"),
            "lock: { lease: 5s }",
            "warmup: 4s",
        ]));
        let running = bench.run(&[]).past_preflight();
        eventually("the warm-up runs", || server.calls_of("evalsha") > 100);
        server.ask::<()>(&["ACL", "SETUSER", "default", "-evalsha", "-eval", "-set"]);
        let ended = running.ends();
        assert_eq!(ended.code, Some(1), "{ended:?}");
        let overlap = &bench.cells(1)[0]["violations"]["mutual-exclusion"];
        let reason = overlap["reason"].as_str().unwrap();
        assert!(
            reason.starts_with("no request was served") && reason.contains("NOPERM"),
            "{reason}"
        );
        let chinese = bench.command(&["report", "runs/latest", "--lang", "zh"]).ends().stdout;
        assert!(chinese.contains("测量窗口内没有处理任何请求"), "{chinese}");
    }
}

#[test]
fn a_leak_check_that_fails_quotes_the_server() {
    let server = RedisServer::start(&[]);
    let backends = format!("backends: {{ redis: '{}' }}", server.url());
    let bench = Bench::new(&scenario(&[&backends, "measure: 4s"]));
    let running = bench.run(&[]).past_preflight();
    eventually("the load runs", || server.calls_of("evalsha") > 100);
    server.ask::<()>(&["ACL", "SETUSER", "default", "-exists"]);
    running.ends();
    bench.command(&["judge", "runs/latest"]).ends();
    let leak = &bench.cells(1)[0]["violations"]["leak"];
    assert!(leak["reason"].as_str().unwrap().contains("'exists'"), "{leak}");
}

#[test]
fn a_control_that_fails_quotes_the_server() {
    let server = RedisServer::start(&[]);
    let backends = format!("backends: {{ witness: '{}' }}", server.url());
    let bench = Bench::new(&scenario(&[&backends, "controls: true", "gates: []"]));
    let running = bench.run(&[]);
    eventually("the first control runs", || bench.folder.path().join("runs/latest/cells").exists());
    server.ask::<()>(&["ACL", "SETUSER", "default", "-hset"]);
    let ended = running.ends();
    assert!(ended.code == Some(3) && ended.stdout.contains("refused:"), "{ended:?}");
    let run = bench.run_json();
    let reasons = run["controls"].as_array().unwrap().iter().filter_map(|it| it["reason"].as_str());
    assert!(reasons.collect::<String>().contains("refused: ERR"), "{}", run["controls"]);
}

#[test]
fn failed_requests_to_a_minority_are_shown() {
    let (bench, _) = run(
        0,
        &[
            "strategies: [redlock, redisson-red-lock]",
            "backends: { redis-quorum: { managed: { nodes: 3 } } }",
            "faults: [kill-server: { at: 100ms }]",
            "gates: []",
        ],
    );
    let report = bench.command(&["report", "runs/latest", "--details"]).ends().stdout;
    assert_eq!(report.matches("  node errors").count(), 2, "{report}");
}

#[test]
fn a_preflight_check_that_cannot_be_made_is_reported() {
    let server = RedisServer::start(&["--rename-command", "INFO", ""]);
    let (bench, _) = run(0, &[&format!("backends: {{ redis: '{}' }}", server.url()), "gates: []"]);
    assert_reported(&bench, "text", "could not check whether it may evict locks");
}

#[test]
fn a_default_password_is_used_and_never_shown() {
    let server = RedisServer::start(&["--requirepass", "c4nary"]);
    for (reference, value, code) in [
        ("PW:-c4nary", None, 0),
        ("PW:-c4nary", Some(""), 0),
        ("PW:-c4nary", Some("wrong"), 3),
        ("PW:c4nary", None, 2),
        ("PW:-${OTHER:-c4nary}", None, 2),
    ] {
        let backends =
            format!("backends:\n  redis: {}", server.url_as(&format!(":${{{reference}}}")));
        let bench = Bench::new(&scenario(&[&backends, "measure: 100ms", "gates: []"]));
        let ended = bench
            .start(lockbench().env_remove("PW").envs(value.map(|value| ("PW", value))), &[])
            .ends();
        assert_eq!(ended.code, Some(code), "{ended:?}");
        fs::remove_file(bench.folder.path().join("scenario.yaml")).unwrap();
        for file in files(bench.folder.path()) {
            assert!(
                !String::from_utf8_lossy(&fs::read(&file).unwrap()).contains("c4nary"),
                "{file:?}"
            );
        }
    }
}
