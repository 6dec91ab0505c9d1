//! Rate limiters under load and in an audit.

use serde_json::{Value, json};

use super::audit::{assert_correct, assert_defect};
use super::{assert_has, exits, scenario};
use crate::support::Bench;
use crate::support::faulted::count;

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
    assert_has(&report, &["with a limit of 5 in 3000 ms"]);
}

#[test]
fn a_quota_that_is_never_exceeded_is_unknown() {
    let mut scenario = limiters("sliding-window", &["lua-limiter"]);
    scenario["workloads"][0]["http-rate-limit"]["active-users"] = 1_000.into();
    let bench = Bench::new(&scenario.to_string());
    assert_has(&exits(&bench, &["run", "--details"], 1), &["lower `active-users`"]);
}

#[test]
fn the_audit_explains_each_mistake() {
    for (design, algorithm, property, cause) in [
        ("local-limiter", "fixed-window", "limiter.quota", Some("no-limiter-command")),
        ("get-then-incr", "fixed-window", "limiter.interleaved", Some("reads-then-counts")),
        ("incr-then-expire", "fixed-window", "limiter.crash", Some("counter-without-ttl")),
        ("lua-limiter", "sliding-window", "limiter.edge", None),
    ] {
        let bench = Bench::new(&limiters(algorithm, &[design]).to_string());
        exits(&bench, &["audit", "--only", property], 1);
        assert_defect(&bench, design, property, cause);
    }
}

#[test]
fn a_script_has_no_defect_and_fails_closed() {
    let bench = Bench::new(&limiters("fixed-window", &["lua-limiter"]).to_string());
    assert_has(&exits(&bench, &["audit"], 0), &["The limiter fails closed"]);
    assert_correct(&bench, "lua-limiter", &["limiter.server-down"]);
}

#[test]
fn a_wrong_quota_is_not_blamed_on_a_race_or_an_edge() {
    let mut scenario = limiters("token-bucket", &["lua-limiter"]);
    scenario["workloads"][0]["http-rate-limit"]["burst"] = 2.into();
    let report = exits(&Bench::new(&scenario.to_string()), &["audit"], 1);
    assert_has(&report, &["1 defect found", "burst of 2", "because limiter.quota has a defect"]);
}

#[test]
fn instances_that_an_earlier_endpoint_has_broken_are_restarted() {
    let scenario = limiters("fixed-window", &["local-limiter", "fragile-limiter"]);
    let bench = Bench::new(&scenario.to_string());
    let report = exits(&bench, &["audit", "--only", "limiter.quota"], 1);
    assert_has(&report, &["pass: quota"]);
}
