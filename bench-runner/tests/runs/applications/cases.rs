//! Mistakes that only particular cases show, and the independence of the checks.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::audit::{assert_defect, assert_found, findings};
use super::{assert_has, exits, options, scenario};
use crate::support::{Bench, lockbench};

/// The result of each property, or the last sentence of its worst defect.
fn results(bench: &Bench, design: &str) -> BTreeMap<String, String> {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let result = |finding: &Value| {
        let cause = finding["messages"]
            .as_array()
            .unwrap()
            .last()
            .filter(|_| finding["result"] == "defect");
        (text(&finding["property"]), text(cause.map_or(&finding["result"], |cause| &cause["code"])))
    };
    findings(bench, design).iter().rev().map(result).collect()
}

fn unlimited(design: &str) -> Value {
    let mut scenario = scenario(Some("mysql"), &[design]);
    options(&mut scenario).as_object_mut().unwrap().remove("per-user");
    scenario
}

fn streamed() -> Bench {
    let mut scenario = scenario(Some("postgres"), &["streamed"]);
    scenario["strategies"][0]["app"]["env"]["CONSUMER"] = "{{instance}}".into();
    options(&mut scenario)["settle"] = "5s".into();
    Bench::new(&scenario.to_string())
}

#[test]
fn a_lock_for_each_user_in_another_database_is_tested_under_faults() {
    let mut scenario = scenario(Some("mysql"), &["careless-user-lock"]);
    scenario["strategies"][0]["app"]["env"]["REDIS_URL"] = "redis://{{redis.address}}/1".into();
    let bench = Bench::new(&scenario.to_string());
    let report = exits(&bench, &["audit", "--details"], 1);
    let found = results(&bench, "careless-user-lock");
    let expected = [
        ("holder.slow", "pass"),
        ("holder.overrun", "not-applicable"),
        ("holder.crash", "lock-without-ttl"),
        ("lock-server.slow", "wrote-after-error"),
        ("lock-server.down", "wrote-after-error"),
        ("lock-server.failover", "inherent"),
    ];
    assert_eq!(expected.map(|(property, _)| (property, &*found[property])), expected, "{report}");
    assert_has(&report, &["is locked out", "The second request wanted the same lock"]);
}

#[test]
fn a_stale_write_needs_a_stock_of_two_and_orders_need_no_user() {
    let mut scenario = unlimited("stale-copy");
    options(&mut scenario)["request"] = "POST /stale-copy?item={{item}}&user=1".into();
    options(&mut scenario)["orders"] = "SELECT goods_id FROM orders".into();
    let audit = |scenario: &Value, code| {
        exits(&Bench::new(&scenario.to_string()), &["audit", "--only", "race.interleaved"], code)
    };
    assert_has(&audit(&scenario, 1), &["`lost-update`", "from 2 to 1"]);
    options(&mut scenario)["stock"] = 1.into();
    audit(&scenario, 0);
}

#[test]
fn a_unit_that_a_killed_request_has_taken_is_never_sold() {
    let bench = Bench::new(&unlimited("reserved").to_string());
    assert_has(
        &exits(&bench, &["audit", "--only", "holder.crash"], 1),
        &["A unit can no longer be sold", "`remaining` is 1"],
    );
    assert_defect(&bench, "reserved", "holder.crash", None);
}

#[test]
fn a_duplicate_order_gets_the_fix_that_it_lacks() {
    let mistakes = [
        ("unlocked-limit", "no-lock-command"),
        ("no-limit", "one-after-another"),
        ("coupon", "no-lock-command"),
    ];
    let (_, report) = assert_found(
        "mysql",
        "race.same-buyer",
        &mistakes.map(|(design, cause)| (design, "race.same-buyer", Some(cause))),
    );
    assert_has(
        &report,
        &[
            "under a lock for the user",
            "this is no race",
            "a deduction that `orders` does not list",
        ],
    );
    assert!(!report.contains("UPDATE …"), "{report}");
}

#[test]
fn an_order_that_is_confirmed_after_an_error_reply_is_lost() {
    for database in ["mysql", "postgres"] {
        let mistake = ("ignored-write", "holder.error", None);
        let (_, report) = assert_found(database, "holder.error", &[mistake]);
        assert_has(&report, &["(ignored-error)", "the server rejects this request"]);
    }
}

#[test]
fn a_wait_is_followed_past_the_timeout_and_the_lease() {
    assert_found(
        "postgres",
        "holder.slow",
        &[("long-wait", "holder.slow", Some("wrote-after-timeout"))],
    );
}

#[test]
fn a_stuck_consumer_belongs_to_the_check_that_caused_it() {
    let bench = streamed();
    let report = exits(&bench, &["audit", "--only", "holder.overrun", "--only", "holder.crash"], 1);
    assert_eq!(
        json!(results(&bench, "streamed")),
        json!({ "holder.overrun": "repeats-write", "holder.crash": "pending-entry" }),
        "{report}"
    );
}

mod slow {
    use super::*;

    #[test]
    fn a_slow_reply_is_no_lock_out() {
        let bench = Bench::new(&scenario(Some("mysql"), &["patient"]).to_string());
        exits(&bench, &["audit", "--only", "lock-server.slow"], 0);
        assert_eq!(results(&bench, "patient")["lock-server.slow"], "pass");
    }

    #[test]
    fn a_stranded_unit_does_not_hide_a_blocked_queue() {
        let mut scenario = scenario(Some("postgres"), &["listed"]);
        scenario["strategies"][0]["app"]["env"]["LIST_CONSUMER"] = "{{instance}}".into();
        let bench = Bench::new(&scenario.to_string());
        let report = exits(&bench, &["audit", "--only", "holder.crash"], 1);

        let causes: Vec<_> =
            findings(&bench, "listed").iter().map(|it| it["cause"].clone()).collect();
        assert_eq!(causes, ["blocked-queue", "unit-not-returned"], "{report}");
        assert_has(&report, &["kept promising orders", "wait in the list todo"]);
    }

    #[test]
    fn a_whole_audit_each_check_alone_and_the_reverse_order_agree() {
        let bench = streamed();
        let audit = |variable: &str, only: &str| {
            let mut command = lockbench();
            command
                .args(["audit", "scenario.yaml", "--allow-exec", "--only", only])
                .env(variable, "1");
            bench.spawn(&mut command).ends_within(30 * test_servers::PATIENCE);
            results(&bench, "streamed")
        };
        let whole = audit("IN_ORDER", "*");
        assert_eq!((whole.len(), &*whole["holder.overrun"]), (12, "repeats-write"));
        assert_eq!(audit("LOCKBENCH_REVERSE_CHECKS", "*"), whole);
        assert_eq!(bench.run_json()["audit"][0]["property"], "holder.crash");
        assert_eq!(
            whole.keys().flat_map(|only| audit("IN_ORDER", only)).collect::<BTreeMap<_, _>>(),
            whole
        );
    }
}
