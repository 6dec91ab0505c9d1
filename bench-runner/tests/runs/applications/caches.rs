//! Caches under load and in an audit.

use serde_json::{Value, json};

use super::audit::{assert_correct, assert_defect, findings};
use super::{assert_has, exits, scenario};
use crate::support::Bench;
use crate::support::faulted::count;

fn caches(database: &str, designs: &[&str]) -> Value {
    let workload = |design| {
        json!({ "http-cache": {
            "request": format!("POST /{design}?item={{{{item}}}}&user=1"),
            "served": { "$.code": 0 }, "busy": { "$.code": 42900 },
            "each-item": "INSERT INTO goods VALUES ({{item}}, 5)",
            "expire": { "redis": "DEL goods:{{item}}" },
            "rebuild": "select * from `goods`",
            "every": "500ms",
        } })
    };
    let mut scenario = scenario(Some(database), &[]);
    scenario["workloads"] = designs.iter().map(workload).collect();
    scenario
}

#[test]
fn rebuilds_are_counted_for_each_expiry() {
    let mut scenario = caches("mysql", &["mutex-cache", "unlocked-cache"]);
    scenario["measure"] = "4s".into();
    let bench = Bench::new(&scenario.to_string());
    let report = exits(&bench, &["run"], 1);
    let cells = bench.cells(2);
    assert_eq!(cells[0]["verdict"], "valid", "{report}");
    assert_eq!(
        cells[0]["cache"]["rebuilds"].as_f64(),
        cells[0]["per_trial"]["expiries"][0].as_f64()
    );
    assert!(count(&cells[1], "duplicate-rebuild") > 0, "{report}");
    assert_has(&report, &["rebuilds per expiry", "peak SQL/s", "reader wait p99"]);
}

#[test]
fn a_pattern_that_matches_nothing_is_shown_with_the_statements() {
    let mut scenario = caches("postgres", &["mutex-cache"]);
    scenario["workloads"][0]["http-cache"]["rebuild"] = "FROM products".into();
    let output = exits(&Bench::new(&scenario.to_string()), &["run"], 3);
    assert_has(&output, &["no statement matched `rebuild`", "postgres: SELECT stock FROM goods"]);
}

#[test]
fn the_audit_explains_each_mistake() {
    let mistakes = [
        ("unlocked-cache", "cache.slow-rebuild", "rebuilds-in-one-instance"),
        ("local-cache", "cache.slow-rebuild", "rebuilds-in-each-instance"),
        ("no-second-look", "cache.second-look", "no-second-look"),
    ];
    let bench = Bench::new(&caches("postgres", &mistakes.map(|it| it.0)).to_string());
    exits(&bench, &["audit", "--only", "cache.s*"], 1);
    for (design, property, cause) in mistakes {
        assert_defect(&bench, design, property, Some(cause));
        let found = findings(&bench, design).into_iter().find(|it| it["property"] == property);
        let expected = if design == "no-second-look" { "contract" } else { "unsafe" };
        assert_eq!(found.unwrap()["consequence"], expected, "{design}");
    }
}

#[test]
fn a_mutex_with_a_second_look_has_no_defect() {
    let bench = Bench::new(&caches("mysql", &["mutex-cache"]).to_string());
    exits(&bench, &["audit"], 0);
    assert_correct(&bench, "mutex-cache", &["cache.overrun"]);
}

/// Caches whose updates are tested, and not their rebuilds.
fn updated(database: &str, designs: &[&str]) -> Value {
    let workload = |design| {
        json!({ "http-cache": {
            "request": format!("POST /{design}?item={{{{item}}}}&user=reader"),
            "each-item": "INSERT INTO goods VALUES ({{item}}, 5)",
            "update": {
                "request": format!("POST /{design}"),
                "json": { "item": "{{item}}", "user": "{{version}}" },
            },
            "value": "$.code",
        } })
    };
    let mut scenario = scenario(Some(database), &[]);
    scenario["workloads"] = designs.iter().map(workload).collect();
    scenario
}

#[test]
fn a_wrong_eviction_is_a_defect_and_the_race_of_cache_aside_is_inherent() {
    let designs = ["aside", "locked-aside", "early-eviction", "other-key", "own-copy"];
    let bench = Bench::new(&updated("mysql", &designs).to_string());
    assert_has(
        &exits(&bench, &["audit"], 1),
        &["until its TTL ends", "pass: update, slow-commit, late-write"],
    );
    assert_correct(&bench, "aside", &["cache.late-write"]);
    assert_correct(&bench, "locked-aside", &[]);
    assert_defect(&bench, "early-eviction", "cache.slow-commit", Some("evicts-before-commit"));
    assert_defect(&bench, "other-key", "cache.update", Some("entry-not-evicted"));
    assert_defect(&bench, "own-copy", "cache.update", Some("stale-on-one-instance"));
}

#[test]
fn a_guard_that_starts_after_the_query_is_a_defect() {
    let bench = Bench::new(&updated("postgres", &["stamp-after-query"]).to_string());
    let report = exits(&bench, &["audit", "--only", "cache.late-write"], 1);
    assert_has(&report, &["(stamp-after-query)", "which has no TTL"]);
}

#[test]
fn a_long_stale_for_is_compared_with_the_ttl() {
    for (allowed, code, result) in
        [("10m", 0, "pass: slow-commit"), ("5m", 1, "DEFECT: slow-commit")]
    {
        let mut scenario = updated("postgres", &["early-eviction"]);
        scenario["workloads"][0]["http-cache"]["stale-for"] = allowed.into();
        assert_has(
            &exits(
                &Bench::new(&scenario.to_string()),
                &["audit", "--only", "cache.slow-commit", "--fail-on", "unsafe"],
                code,
            ),
            &[result],
        );
    }
}

#[test]
fn a_run_reports_how_long_readers_got_an_old_value() {
    let mut scenario = updated("postgres", &["locked-aside", "other-key", "own-copy"]);
    scenario["workloads"][2]["http-cache"]["stale-for"] = "1h".into();
    scenario["measure"] = "5s".into();
    let bench = Bench::new(&scenario.to_string());
    assert_has(&exits(&bench, &["run"], 1), &["longest stale", "a reader still got an old value"]);
    let cells = bench.cells(3);
    assert_eq!(
        cells.iter().map(|cell| &cell["verdict"]).collect::<Vec<_>>(),
        ["valid", "violated", "unknown"]
    );
    assert_eq!(
        [0, 1].map(|index| cells[index]["per_trial"]["stale-us"][0].as_f64().unwrap() > 0.0),
        [false, true]
    );
}

#[test]
fn an_update_that_cannot_be_read_is_rejected() {
    let path = "POST /aside?item={{item}}&user={{version}}";
    for (option, value, code, error) in [
        ("value", json!("$.padding"), 3, "`value` does not find it"),
        (
            "update",
            json!({ "request": path, "expect": { "status": 204 } }),
            3,
            "the reply to `update` is an error",
        ),
        ("update", json!("POST /aside?item={{item}}"), 2, "put both in it"),
    ] {
        let mut scenario = updated("postgres", &["aside"]);
        scenario["workloads"][0]["http-cache"][option] = value;
        assert_has(&exits(&Bench::new(&scenario.to_string()), &["run"], code), &[error]);
    }
}
