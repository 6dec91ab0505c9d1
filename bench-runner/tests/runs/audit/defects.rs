//! Each broken lock has a defect in the property that its mistake concerns.

use serde_json::{Value, json};

use super::{audit, bench, finding, locks, with_result};
use crate::support::Bench;

/// Locks, each with the property in which it must have a defect.
type Defects = &'static [(&'static str, &'static str)];

const LADDER: Defects = &[
    ("redis-setnx-expire", "lease.crash"),
    ("redis-set-nx", "release.late"),
    ("redis-owner-check", "release.delayed"),
];

const PLAIN: Defects = &[
    ("get-then-del", "release.delayed"),
    ("no-owner-check", "release.late"),
    ("milliseconds-as-seconds", "lease.ends"),
    ("error-as-success", "acquire.unreachable"),
    ("getset-client-clock", "lease.clock"),
    ("no-noscript", "servers.script-flush"),
    ("ignored-timeout", "acquire.timeout"),
];

const RICHER: Defects = &[
    ("renewal-without-owner-check", "renewal.lost"),
    ("renews-once", "renewal.continues"),
    ("reentry-adds-two", "reentry.free"),
    ("constant-token", "tokens.increase"),
    ("quorum-of-half", "quorum.majority"),
    ("semaphore-counts-then-joins", "exclusion.permits"),
];

/// Mistakes that only a combination of circumstances shows.
const COMBINED: Defects = &[
    ("reuses-after-timeout", "acquire.after-error"),
    ("releases-by-clock", "lease.clock"),
    ("trusts-wake-up", "exclusion.processes"),
    ("cancels-by-name", "renewal.continues"),
];

/// Mistakes that show after their client has moved on.
const LINGERING: Defects = &[
    ("thread-owner", "release.delayed"),
    ("clean-up-in-two-steps", "acquire.delayed"),
    ("one-loss-ends-all-renewals", "renewal.continues"),
    ("hides-errors", "release.truthful"),
];

const ON_SERVICES: Defects = &[
    ("keep-alive-dies-on-error", "renewal.outage"),
    ("row-in-transaction", "lease.crash"),
    ("row-in-transaction", "acquire.timeout"),
];

/// The locks of `blame.rs` and `gating.rs`.
const BLAMED: Defects = &[
    ("deletes-by-clock", "lease.clock"),
    ("ignores-reply", "exclusion.processes"),
    ("margin", "lease.ends"),
    ("no-attempt-at-zero", "acquire.timeout"),
    ("exits-on-error", "driver.survives"),
    ("fails-on-any-error", "quorum.minority"),
];

const FURTHER: Defects = &[
    ("setnx-then-expire", "lease.crash"),
    ("exists-then-set", "exclusion.race"),
    ("never-expires", "lease.ends"),
    ("whole-seconds", "lease.lasts"),
    ("blocked-by-own-attempt", "acquire.lost-reply"),
    ("denial-deletes", "acquire.denied"),
    ("truncated-keys", "exclusion.keys"),
    ("shared-owner", "release.late"),
    ("always-removed", "release.truthful"),
    ("watchdog-dies-on-error", "renewal.outage"),
    ("watchdog-not-stopped", "renewal.stops"),
    ("inner-release-frees", "reentry.held"),
    ("reentry-resent", "acquire.lost-reply"),
    ("token-expires", "tokens.idle"),
    ("quorum-without-validity", "quorum.validity"),
    ("first-reader-frees-all", "exclusion.readers"),
    ("delete-then-restore", "release.delayed"),
    ("falls-back-to-del", "release.delayed"),
    ("quorum-without-rollback", "quorum.rollback"),
    ("renewals-add-up", "lease.ends"),
    ("etcd-mutex", "reentry.held"),
    ("redisson-lock", "acquire.after-error"),
    ("redlock-sketch", "lease.lasts"),
    ("redlock-plain-del", "acquire.denied"),
];

fn assert_found(defects: Defects) {
    for (lock, property) in defects {
        let bench = bench(lock, &json!({}));
        let ended = audit(&bench, property);
        assert_eq!(ended.code, Some(1), "{lock}: {ended:?}");
        let finding = finding(&bench, property);
        assert_eq!(finding["result"], "defect", "{lock}: {}", ended.stdout);
        assert_ne!(finding["timeline"].as_array().map_or(0, Vec::len), 0, "{lock}");
        assert!(finding["consequence"].is_string() && finding["trigger"].is_string(), "{lock}");
    }
}

#[test]
fn each_step_of_the_ladder_has_its_known_defect() {
    assert_found(LADDER);
}

#[test]
fn mistakes_of_plain_locks_are_found() {
    assert_found(PLAIN);
}

#[test]
fn mistakes_in_renewal_reentry_tokens_quorums_and_permits_are_found() {
    assert_found(RICHER);
}

#[test]
fn mistakes_that_need_a_combination_are_found() {
    assert_found(COMBINED);
}

#[test]
fn mistakes_that_show_after_moving_on_are_found() {
    assert_found(LINGERING);
}

#[test]
fn a_silent_transaction_and_a_failed_keep_alive_are_found() {
    assert_found(ON_SERVICES);
}

#[test]
fn further_mistakes_are_found() {
    assert_found(FURTHER);
    assert_found(BLAMED);
}

fn assert_library_has(strategy: &Value, property: &str) {
    let bench = Bench::new(&json!({ "name": "library", "strategies": [strategy] }).to_string());
    let ended = audit(&bench, property);
    assert_eq!(with_result(&bench, "defect"), [property], "{ended:?}");
}

#[test]
fn further_mistakes_of_redisson_with_replicas_are_found() {
    test_servers::reserve_jvm_slot();
    for kind in ["semaphore", "fenced"] {
        let strategy = json!({ "java-redisson": { "version": "4.8.0", "kind": kind } });
        assert_library_has(&strategy, "servers.stalled-replicas");
    }
    let strategy =
        json!({ "java-redisson": { "version": "4.8.0", "backend": "redis-replicated" } });
    assert_library_has(&strategy, "servers.replica-wait");
}

#[test]
fn further_mistakes_of_redlock_5_are_found() {
    let strategy =
        json!({ "node-redlock": { "version": "5.0.0-beta.2", "backend": "redis-quorum" } });
    for property in ["renewal.continues", "acquire.lost-reply", "quorum.majority", "lease.clock"] {
        assert_library_has(&strategy, property);
    }
}

#[test]
fn every_broken_lock_is_tested() {
    let tested = [PLAIN, RICHER, COMBINED, LINGERING, ON_SERVICES, BLAMED, FURTHER].concat();
    let broken: Vec<_> = locks().into_iter().filter(|it| it["correct"] == false).collect();
    let untested = broken.iter().filter(|lock| tested.iter().all(|it| lock["name"] != it.0));
    assert_eq!((broken.len(), untested.count()), (49, 0));
}
