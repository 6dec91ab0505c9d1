//! `lockbench audit` finds each mistake of the shop and names its cause.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{assert_has, exits, scenario};
use crate::support::Bench;
use crate::support::lists::non_empty;

/// The codes of the messages that explain a defect.
const CAUSES: &[&str] = &[
    "quota-shared",
    "quota-not-shared",
    "counts-twice",
    "counter-expires-early",
    "counter-expires-late",
    "limited-requests-count",
    "refills-in-steps",
    "limits-no-more",
    "evicts-before-commit",
    "entry-not-evicted",
    "stale-on-one-instance",
    "repeats-write",
    "pending-entry",
    "one-after-another",
    "no-lock-command",
    "keys-differ",
    "locks-differ",
    "only-one-locks",
    "released-before-commit",
    "read-before-acquire",
    "wrote-after-timeout",
    "wrote-after-error",
    "removed-foreign-lock",
    "lock-without-ttl",
    "no-limiter-command",
    "reads-then-counts",
    "counter-without-ttl",
    "rebuilds-in-one-instance",
    "rebuilds-in-each-instance",
    "no-second-look",
];

/// The findings for the endpoint `design` in the latest audit.
pub(super) fn findings(bench: &Bench, design: &str) -> Vec<Value> {
    let all = bench.run_json()["audit"].as_array().unwrap().clone();
    all.into_iter()
        .filter(|it| {
            it["strategy"].as_str().unwrap().split([' ', '?']).nth(1) == Some(&format!("/{design}"))
        })
        .collect()
}

/// Asserts that `design` has a defect in `property`, and that its defects name exactly these
/// `causes`.
#[track_caller]
pub(super) fn assert_defect<'a>(
    bench: &Bench,
    design: &str,
    property: &str,
    causes: impl IntoIterator<Item = &'a str>,
) {
    let all = findings(bench, design);
    let defects: Vec<_> = all.iter().filter(|it| it["result"] == "defect").collect();
    let messages = defects.iter().flat_map(|it| it["messages"].as_array().unwrap());
    let named = messages.filter_map(|it| it["code"].as_str()).filter(|it| CAUSES.contains(it));
    assert_eq!(named.collect::<BTreeSet<_>>(), BTreeSet::from_iter(causes), "{design}: {all:#?}");
    assert!(defects.iter().any(|it| it["property"] == property), "{design}: {all:#?}");
}

/// Asserts that `design` passes every check that applies, except for the `inherent` ones.
#[track_caller]
pub(super) fn assert_correct(bench: &Bench, design: &str, inherent: &[&str]) {
    for finding in non_empty(findings(bench, design)) {
        let is_inherent = inherent.iter().any(|it| finding["property"] == *it);
        let allowed = if is_inherent { &["inherent"][..] } else { &["pass", "not-applicable"] };
        assert!(allowed.iter().any(|it| finding["result"] == *it), "{design}: {finding:#}");
        assert!(
            finding["result"] != "pass" || finding["timeline"].is_array(),
            "no proof: {finding:#}"
        );
    }
}

/// A mistake: its endpoint, a property that it lacks, and the cause.
type Mistake<'a> = (&'a str, &'a str, Option<&'a str>);

/// Audits the properties that match `only`, and returns the report.
pub(super) fn assert_found(
    database: &str,
    only: &str,
    mistakes: &[Mistake<'_>],
) -> (Bench, String) {
    let designs: Vec<_> = mistakes.iter().map(|it| it.0).collect();
    let bench = Bench::new(&scenario(Some(database), &designs).to_string());
    let report = exits(&bench, &["audit", "--only", only], 1);
    for (design, property, cause) in mistakes {
        assert_defect(&bench, design, property, *cause);
    }
    (bench, report)
}

#[test]
fn races_are_explained_by_single_requests() {
    let mistakes = [
        ("early-release", "race.commit", Some("released-before-commit")),
        ("local-lock", "race.commit", Some("no-lock-command")),
        ("user-key", "race.commit", Some("keys-differ")),
        ("early-read", "race.commit", Some("read-before-acquire")),
    ];
    let (bench, report) = assert_found("postgres", "race.commit", &mistakes);
    let statement = "→ UPDATE goods SET stock = $1 WHERE id = $2";
    assert_has(&report, &["releases lock:{{item}} before its write is committed", statement]);
    assert!(!report.contains("Spring") && !report.contains("synchronized"), "{report}");
    let chinese = bench.command(&["report", "runs/latest", "--lang", "zh"]).ends().stdout;
    assert_has(&chinese, &["请求在写入提交之前就释放了 lock:{{item}}", "库存"]);
}

#[test]
fn a_missing_lock_is_one_cause_that_a_scenario_can_accept() {
    let mut scenario = scenario(Some("mysql"), &["local-lock"]);
    scenario["accept"] = serde_json::json!({ "race.commit": "one instance only" });
    let bench = Bench::new(&scenario.to_string());
    let report = exits(&bench, &["audit"], 1);
    assert_has(
        &report,
        &["1 defect found: unsafe", "occurs without a fault", "race.commit: accepted"],
    );
    assert_eq!(report.matches("── ").count(), 2, "{report}");
    let failed = findings(&bench, "local-lock").into_iter().filter(|it| it["result"] == "defect");
    assert!(non_empty(failed).iter().all(|it| it["consequence"] == "unsafe"));
}

#[test]
fn a_local_lock_for_each_user_admits_a_repeated_buyer() {
    let mistake = ("local-user-lock", "race.same-buyer", Some("no-lock-command"));
    assert_has(&assert_found("mysql", "race.same-buyer", &[mistake]).1, &["`duplicate-order`"]);
}

#[test]
fn a_write_without_the_lock_is_explained_by_what_preceded_it() {
    for (design, property, cause) in [
        ("ignored-timeout", "holder.slow", "wrote-after-timeout"),
        ("ignored-error", "lock-server.down", "wrote-after-error"),
        ("error-after-session", "lock-server.down", "wrote-after-error"),
        ("foreign-release", "race.commit", "removed-foreign-lock"),
    ] {
        assert_found("mysql", property, &[(design, property, Some(cause))]);
    }
}

#[test]
fn a_crash_shows_a_missing_lease_and_orders_in_memory() {
    let mistakes =
        [("no-lease", "holder.crash", Some("lock-without-ttl")), ("queued", "holder.crash", None)];
    assert_has(&assert_found("mysql", "holder.crash", &mistakes).1, &["`lost-order`"]);
}

#[test]
fn a_retry_after_a_lost_commit_orders_twice() {
    assert_found("postgres", "holder.lost-commit", &[("blind-retry", "holder.lost-commit", None)]);
}

#[test]
fn an_error_after_the_commit_is_no_defect() {
    let bench = Bench::new(&scenario(Some("postgres"), &["error-after-commit"]).to_string());
    exits(&bench, &["audit"], 0);
    assert_correct(&bench, "error-after-commit", &["holder.overrun", "lock-server.failover"]);
}

#[test]
fn an_early_release_around_an_atomic_update_is_no_defect() {
    let bench = Bench::new(&scenario(Some("mysql"), &["atomic-early-release"]).to_string());
    exits(&bench, &["audit"], 0);
    assert_correct(&bench, "atomic-early-release", &[]);
}
