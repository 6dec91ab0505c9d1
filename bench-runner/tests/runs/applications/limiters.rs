//! Rate limiters under load and in an audit.

use regex::Regex;
use serde_json::{Value, json};
use test_servers::PATIENCE;

use super::audit::{assert_correct, assert_defect, findings};
use super::{app, assert_has, exits, scenario};
use crate::support::faulted::count;
use crate::support::{Bench, files, json, most_lanes};

/// The limiters `designs`, which promise this `algorithm`.
fn limiters(algorithm: &str, designs: &[&str]) -> Value {
    let workload = |design| {
        json!({ "http-rate-limit": {
            "request": format!("POST /{design}?user={{{{user}}}}"),
            "admitted": { "$.code": 0 }, "limited": { "$.code": 42900 },
            "limit": 5, "window": "3s", "algorithm": algorithm,
        } })
    };
    let mut scenario = scenario(None, &[]);
    scenario["workloads"] = designs.iter().map(workload).collect();
    scenario
}

/// The same for an hour, so that no result depends on timing. They state no algorithm.
fn hourly(designs: &[&str]) -> Value {
    let mut scenario = limiters("", designs);
    app(&mut scenario)["env"]["WINDOW"] = "3600".into();
    for workload in scenario["workloads"].as_array_mut().unwrap() {
        workload["http-rate-limit"]["window"] = "1h".into();
        workload["http-rate-limit"].as_object_mut().unwrap().remove("algorithm");
    }
    scenario
}

fn options(scenario: &mut Value) -> &mut Value {
    &mut scenario["workloads"][0]["http-rate-limit"]
}

/// Asserts that the limiter of `scenario` has a defect in `property`, with this `cause` and
/// `consequence`.
#[track_caller]
fn assert_found(scenario: &Value, property: &str, cause: &str, consequence: &str) {
    let bench = Bench::new(&scenario.to_string());
    let request = &scenario["workloads"][0]["http-rate-limit"]["request"];
    let design = request.as_str().unwrap().split(['/', '?']).nth(1).unwrap();
    exits(&bench, &["audit", "--only", property, "--fail-on", consequence], 1);
    assert_defect(&bench, design, property, Some(cause));
    assert_eq!(findings(&bench, design)[0]["consequence"], consequence, "{property}");
}

#[test]
fn a_local_limiter_exceeds_its_quota_and_a_shared_one_does_not() {
    let mut scenario = limiters("fixed-window", &["lua-limiter", "local-limiter"]);
    scenario["measure"] = "7s".into();
    let bench = Bench::new(&scenario.to_string());
    let report = exits(&bench, &["run", "--details"], 1);
    let cells = bench.cells(2);
    assert!(
        cells[0]["verdict"] == "valid" && cells[0]["admission"]["wrongly_refused"] == 0,
        "{report}"
    );
    assert!(count(&cells[1], "over-admission") > 0, "{report}");
    let text = super::unwrapped(&report);
    let excess =
        r"(\d+) requests of user \d+ were admitted within \d+ ms, where the quota allows (\d+)";
    let figures = Regex::new(excess).unwrap().captures(&text).expect(&report);
    let [admitted, allowed] = figures.extract().1.map(|figure| figure.parse::<u32>().unwrap());
    assert!(admitted > allowed && allowed > 0 && allowed % 5 == 0, "{report}");
}

#[test]
fn a_gate_audits_its_endpoints_side_by_side_and_reports_them_in_order() {
    let mut scenario = hourly(&["local-limiter", "lua-limiter"]);
    scenario["gates"] = json!(["new-defects == 0"]);
    scenario["controls"] = false.into();
    let bench = Bench::new(&scenario.to_string());

    let ended =
        bench.in_lanes(2, &["run", "scenario.yaml", "--allow-exec"]).ends_within(10 * PATIENCE);
    assert_eq!((ended.code, most_lanes(&ended)), (Some(1), 2), "{ended:?}");
    let audit =
        files(&bench.latest().join("audits")).into_iter().find(|it| it.ends_with("run.json"));
    let audit = json(&audit.unwrap());
    let quota =
        audit["audit"].as_array().unwrap().iter().filter(|it| it["property"] == "limiter.quota");
    assert_eq!(quota.map(|it| &it["result"]).collect::<Vec<_>>(), ["defect", "pass"], "{audit}");
}

#[test]
fn a_quota_that_is_never_exceeded_is_unknown() {
    let mut scenario = limiters("sliding-window", &["lua-limiter"]);
    options(&mut scenario)["active-users"] = 1_000.into();
    let bench = Bench::new(&scenario.to_string());
    assert_has(&exits(&bench, &["run", "--details"], 1), &["lower `active-users`"]);
}

#[test]
fn the_audit_explains_each_excess() {
    assert_found(&hourly(&["local-limiter"]), "limiter.quota", "no-limiter-command", "unsafe");
    assert_found(&hourly(&["get-then-incr"]), "limiter.interleaved", "reads-then-counts", "unsafe");
    assert_found(
        &limiters("sliding-window", &["lua-limiter"]),
        "limiter.edge",
        "refills-in-steps",
        "unsafe",
    );
}

#[test]
fn a_race_for_a_limit_of_one_has_its_true_cause() {
    let mut scenario = hourly(&["get-then-incr"]);
    app(&mut scenario)["env"]["LIMIT"] = "1".into();
    options(&mut scenario)["limit"] = 1.into();
    assert_found(&scenario, "limiter.interleaved", "reads-then-counts", "unsafe");
}

#[test]
fn a_held_read_is_no_pass_if_the_change_was_never_held() {
    let mut scenario = hourly(&["changing-script"]);
    app(&mut scenario)["env"]["LIMIT"] = "1".into();
    options(&mut scenario)["limit"] = 1.into();
    let bench = Bench::new(&scenario.to_string());
    let arguments = ["audit", "scenario.yaml", "--allow-exec", "--only", "limiter.interleaved"];
    let ended = bench.command(&arguments).ends();

    let finding = &findings(&bench, "changing-script")[0];
    assert_eq!(finding["result"], "inconclusive", "{ended:?}");
    assert!(finding.to_string().contains("step-not-reached"), "{finding}");
}

#[test]
fn the_audit_explains_each_lock_out() {
    assert_found(&hourly(&["incr-then-expire"]), "limiter.crash", "counter-without-ttl", "blocked");
    assert_found(&hourly(&["incr-then-expire"]), "limiter.error", "counter-without-ttl", "blocked");
    assert_found(&hourly(&["set-then-incr"]), "limiter.expiry", "counter-without-ttl", "blocked");
    assert_found(&hourly(&["counted-twice"]), "limiter.new-user", "counts-twice", "blocked");
}

#[test]
fn a_window_that_is_too_long_to_wait_for_is_compared_by_its_ttl() {
    for (window, property, cause, consequence) in [
        ("24h", "limiter.quota", "counter-expires-early", "unsafe"),
        ("5m", "limiter.refill", "counter-expires-late", "blocked"),
    ] {
        let mut scenario = hourly(&["lua-limiter"]);
        options(&mut scenario)["window"] = window.into();
        assert_found(&scenario, property, cause, consequence);
    }
}

#[test]
fn a_shared_quota_is_a_defect_unless_it_is_declared() {
    let mut scenario = hourly(&["shared-limiter"]);
    assert_found(&scenario, "limiter.new-user", "quota-shared", "blocked");
    options(&mut scenario)["per"] = "everyone".into();
    let bench = Bench::new(&scenario.to_string());
    assert_has(
        &exits(&bench, &["audit"], 0),
        &["Measured: 5 at once", "for everyone together, in a counter with a TTL of 1h"],
    );
    assert_correct(&bench, "shared-limiter", &["limiter.server-down"]);
    exits(&bench, &["run"], 0);
}

#[test]
fn a_quota_that_should_be_shared_and_is_not_admits_too_much() {
    let mut scenario = hourly(&["lua-limiter"]);
    options(&mut scenario)["per"] = "everyone".into();
    assert_found(&scenario, "limiter.quota", "quota-not-shared", "unsafe");
}

#[test]
fn a_block_that_retries_prolong_is_a_defect_unless_it_is_declared() {
    let mut scenario = limiters("fixed-window", &["renewing-limiter"]);
    assert_found(&scenario, "limiter.refill", "limited-requests-count", "blocked");
    options(&mut scenario)["counts-limited"] = true.into();
    assert_has(
        &exits(&Bench::new(&scenario.to_string()), &["audit", "--only", "limiter.refill"], 0),
        &["pass: refill"],
    );
}

#[test]
fn a_run_reports_a_lock_out_and_does_not_pass_twice_the_quota() {
    let mut scenario = hourly(&["counted-twice", "local-limiter"]);
    scenario["gates"] = json!(["lock-out == 0"]);
    let bench = Bench::new(&scenario.to_string());
    let report = exits(&bench, &["run", "--details"], 1);
    assert_has(&report, &["locked users out", "of the first 5", "too short to rule out the edge"]);
    assert_eq!(
        bench.cells(2).iter().map(|cell| &cell["verdict"]).collect::<Vec<_>>(),
        ["violated", "unknown"]
    );
}

#[test]
fn an_outage_of_either_server_shows_what_the_limiter_does() {
    let mut all = scenario(Some("mysql"), &[]);
    all["workloads"] = hourly(&["waiting-limiter", "sql-limiter"])["workloads"].take();
    let report =
        exits(&Bench::new(&all.to_string()), &["audit", "--only", "limiter.server-down"], 0);
    assert_has(
        &report,
        &["Redis is down. The limiter hangs", "Mysql is down.", "The limiter fails open"],
    );
}

#[test]
fn an_outage_has_ended_before_the_next_endpoint() {
    let mut scenario = hourly(&["slow-to-return"; 2]);
    options(&mut scenario)["request"] = "POST /slow-to-return?first&user={{user}}".into();
    assert_has(
        &exits(&Bench::new(&scenario.to_string()), &["audit"], 0),
        &["falls back to a limit in the instance"],
    );
}

#[test]
fn a_script_has_no_defect_and_fails_closed() {
    let bench = Bench::new(&limiters("fixed-window", &["lua-limiter"]).to_string());
    assert_has(&exits(&bench, &["audit"], 0), &["The limiter fails closed"]);
    assert_correct(&bench, "lua-limiter", &["limiter.server-down"]);
}

#[test]
fn a_wrong_quota_is_not_blamed_on_a_race_or_an_edge() {
    let mut scenario = hourly(&["lua-limiter"]);
    options(&mut scenario)["algorithm"] = "token-bucket".into();
    options(&mut scenario)["burst"] = 2.into();
    let report = exits(&Bench::new(&scenario.to_string()), &["audit"], 1);
    assert_has(
        &report,
        &["1 defect found", "Declared: 2 at once", "because limiter.quota has a defect"],
    );
}

#[test]
fn instances_that_an_earlier_endpoint_has_broken_are_restarted() {
    let scenario = hourly(&["local-limiter", "fragile-limiter"]);
    let bench = Bench::new(&scenario.to_string());
    let report = exits(&bench, &["audit", "--only", "limiter.quota"], 1);
    assert_has(&report, &["pass: quota"]);
}

#[test]
fn a_shared_quota_that_admits_nothing_is_unknown() {
    let mut scenario = hourly(&["shared-limiter"]);
    app(&mut scenario)["env"]["LIMIT"] = "0".into();
    options(&mut scenario)["per"] = "everyone".into();
    let bench = Bench::new(&scenario.to_string());
    assert_has(&exits(&bench, &["run", "--details"], 1), &["no request was admitted"]);
    assert_eq!(bench.cells(1)[0]["verdict"], "unknown");
}
