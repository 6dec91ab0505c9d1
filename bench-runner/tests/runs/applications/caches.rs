//! Caches under load and in an audit.

use serde_json::{Value, json};

use super::audit::{assert_correct, assert_defect};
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
    }
}

#[test]
fn a_mutex_with_a_second_look_has_no_defect() {
    let bench = Bench::new(&caches("mysql", &["mutex-cache"]).to_string());
    exits(&bench, &["audit"], 0);
    assert_correct(&bench, "mutex-cache", &["cache.overrun"]);
}
