//! Each broken lock has a defect in the property that its mistake concerns.

use serde_json::{Value, json};

use super::{audit, bench, finding, locks, with_result};
use crate::support::Bench;

/// Locks, each with the property in which it must have a defect, and the consequence of that.
type Defects = &'static [(&'static str, &'static str, &'static str)];

const LADDER: Defects = &[
    ("redis-setnx-expire", "lease.crash", "blocked"),
    ("redis-set-nx", "release.late", "unsafe"),
    ("redis-owner-check", "release.delayed", "unsafe"),
];

const PLAIN: Defects = &[
    ("get-then-del", "release.delayed", "unsafe"),
    ("no-owner-check", "release.late", "unsafe"),
    ("milliseconds-as-seconds", "lease.ends", "blocked"),
    ("error-as-success", "acquire.unreachable", "unsafe"),
    ("getset-client-clock", "lease.clock", "unsafe"),
    ("no-noscript", "servers.script-flush", "blocked"),
    ("ignored-timeout", "acquire.timeout", "contract"),
];

const RICHER: Defects = &[
    ("renewal-without-owner-check", "renewal.lost", "unsafe"),
    ("renews-once", "renewal.continues", "unsafe"),
    ("reentry-adds-two", "reentry.free", "contract"),
    ("constant-token", "tokens.increase", "unsafe"),
    ("quorum-of-half", "quorum.majority", "unsafe"),
    ("semaphore-counts-then-joins", "exclusion.permits", "unsafe"),
];

/// Mistakes that only a combination of circumstances shows.
const COMBINED: Defects = &[
    ("reuses-after-timeout", "acquire.after-error", "unsafe"),
    ("releases-by-clock", "lease.clock", "unsafe"),
    ("trusts-wake-up", "exclusion.processes", "unsafe"),
    ("cancels-by-name", "renewal.continues", "unsafe"),
];

/// Mistakes that show after their client has moved on.
const LINGERING: Defects = &[
    ("thread-owner", "release.delayed", "unsafe"),
    ("clean-up-in-two-steps", "acquire.delayed", "unsafe"),
    ("one-loss-ends-all-renewals", "renewal.continues", "unsafe"),
    ("hides-errors", "release.truthful", "contract"),
];

const ON_SERVICES: Defects = &[
    ("keep-alive-dies-on-error", "renewal.outage", "unsafe"),
    ("row-in-transaction", "lease.crash", "blocked"),
    ("row-in-transaction", "acquire.timeout", "contract"),
];

/// Mistakes that another finding, or a missing disturbance, could hide.
const HIDDEN: Defects = &[
    ("margin-and-plain-del", "release.late", "unsafe"),
    ("nested-names", "exclusion.keys", "contract"),
    ("absolute-expiry", "lease.clock", "unsafe"),
    ("sql-error-as-success", "acquire.unreachable", "unsafe"),
    ("tells-holder", "renewal.outage", "contract"),
];

/// The locks of `blame.rs` and `gating.rs`.
const BLAMED: Defects = &[
    ("deletes-by-clock", "lease.clock", "unsafe"),
    ("ignores-reply", "exclusion.processes", "unsafe"),
    ("thread-owner-and-get-then-del", "release.delayed", "unsafe"),
    ("margin", "lease.ends", "blocked"),
    ("no-attempt-at-zero", "acquire.timeout", "contract"),
    ("sleeps-until-timeout", "acquire.handoff", "blocked"),
    ("exits-on-error", "driver.survives", "blocked"),
    ("fails-on-any-error", "quorum.minority", "blocked"),
];

const FURTHER: Defects = &[
    ("setnx-then-expire", "lease.crash", "blocked"),
    ("exists-then-set", "exclusion.race", "unsafe"),
    ("never-expires", "lease.ends", "blocked"),
    ("whole-seconds", "lease.lasts", "unsafe"),
    ("blocked-by-own-attempt", "acquire.lost-reply", "contract"),
    ("denial-deletes", "acquire.denied", "unsafe"),
    ("truncated-keys", "exclusion.keys", "contract"),
    ("shared-owner", "release.late", "unsafe"),
    ("always-removed", "release.truthful", "contract"),
    ("watchdog-dies-on-error", "renewal.outage", "unsafe"),
    ("watchdog-not-stopped", "renewal.stops", "blocked"),
    ("inner-release-frees", "reentry.held", "unsafe"),
    ("reentry-resent", "acquire.lost-reply", "contract"),
    ("token-expires", "tokens.idle", "unsafe"),
    ("quorum-without-validity", "quorum.validity", "unsafe"),
    ("first-reader-frees-all", "exclusion.readers", "unsafe"),
    ("delete-then-restore", "release.delayed", "unsafe"),
    ("falls-back-to-del", "release.delayed", "unsafe"),
    ("quorum-without-rollback", "quorum.rollback", "contract"),
    ("renewals-add-up", "lease.ends", "blocked"),
    ("etcd-mutex", "reentry.held", "unsafe"),
    ("redisson-lock", "acquire.after-error", "contract"),
    ("redlock-sketch", "lease.lasts", "unsafe"),
    ("redlock-plain-del", "acquire.denied", "unsafe"),
];

fn assert_found(defects: Defects) {
    let mut misrated = Vec::new();
    for (lock, property, consequence) in defects {
        let bench = bench(lock, &json!({}));
        let ended = audit(&bench, property);
        assert_eq!(ended.code, Some(1), "{lock}: {ended:?}");
        let finding = finding(&bench, property);
        assert_eq!(finding["result"], "defect", "{lock}: {}", ended.stdout);
        assert_ne!(finding["timeline"].as_array().map_or(0, Vec::len), 0, "{lock}");
        assert!(finding["trigger"].is_string(), "{lock}");
        if finding["consequence"] != *consequence {
            misrated.push(format!("{lock} is {}: {}", finding["consequence"], finding["detail"]));
        }
    }
    assert!(misrated.is_empty(), "{misrated:#?}");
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
fn mistakes_that_something_else_could_hide_are_found() {
    assert_found(HIDDEN);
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
    let tested =
        [PLAIN, RICHER, COMBINED, LINGERING, ON_SERVICES, HIDDEN, BLAMED, FURTHER].concat();
    let broken: Vec<_> = locks().into_iter().filter(|it| it["correct"] == false).collect();
    let untested = broken.iter().filter(|lock| tested.iter().all(|it| lock["name"] != it.0));
    assert_eq!((broken.len(), untested.count()), (56, 0));
}
