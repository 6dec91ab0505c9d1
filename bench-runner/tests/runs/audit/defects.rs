//! Each broken lock has a defect in the property that its mistake concerns.

use serde_json::{Value, json};

use super::{audit, bench, causes, findings, locks, with_result};
use crate::support::Bench;

/// Locks, each with the property in which it must have a defect, the worst consequence of that, and
/// the cause that was planted.
type Defects = &'static [[&'static str; 4]];

const LADDER: Defects = &[
    ["redis-setnx-expire", "lease.crash", "blocked", "setnx-then-expire"],
    ["redis-set-nx", "release.late", "unsafe", "no-owner-check"],
    ["redis-owner-check", "release.delayed", "unsafe", "get-then-del"],
];

const PLAIN: Defects = &[
    ["get-then-del", "release.delayed", "unsafe", "get-then-del"],
    ["no-owner-check", "release.late", "unsafe", "no-owner-check"],
    ["milliseconds-as-seconds", "lease.ends", "blocked", "long-lease"],
    ["error-as-success", "acquire.unreachable", "unsafe", "error-as-success"],
    ["getset-client-clock", "lease.clock", "unsafe", "client-clock"],
    ["no-noscript", "servers.script-flush", "blocked", "noscript-not-handled"],
    ["ignored-timeout", "acquire.timeout", "contract", "wrong-timeout"],
];

const RICHER: Defects = &[
    ["renewal-without-owner-check", "renewal.lost", "unsafe", "unchecked-renewal"],
    ["renews-once", "renewal.continues", "unsafe", "renewal-falls-behind"],
    ["reentry-adds-two", "reentry.free", "contract", "wrong-hold-count"],
    ["constant-token", "tokens.increase", "unsafe", "token-not-counted"],
    ["quorum-of-half", "quorum.majority", "unsafe", "wrong-majority"],
    ["semaphore-counts-then-joins", "exclusion.permits", "unsafe", "count-then-join"],
];

/// Mistakes that only a combination of circumstances shows.
const COMBINED: Defects = &[
    ["reuses-after-timeout", "acquire.after-error", "unsafe", "stale-reply"],
    ["releases-by-clock", "lease.clock", "unsafe", "client-clock"],
    ["trusts-wake-up", "exclusion.processes", "unsafe", "trusts-wake-up"],
    ["cancels-by-name", "renewal.continues", "unsafe", "cancels-by-name"],
];

/// Mistakes that show after their client has moved on.
const LINGERING: Defects = &[
    ["thread-owner", "release.delayed", "unsafe", "shared-owner"],
    ["clean-up-in-two-steps", "acquire.delayed", "unsafe", "get-then-del"],
    ["one-loss-ends-all-renewals", "renewal.continues", "unsafe", "shared-renewal"],
    ["hides-errors", "release.truthful", "contract", "hides-release-error"],
];

const ON_SERVICES: Defects = &[
    ["keep-alive-dies-on-error", "renewal.outage", "unsafe", "renewal-dies-on-error"],
    ["row-in-transaction", "lease.crash", "blocked", "open-transaction"],
    ["row-in-transaction", "acquire.timeout", "contract", "open-transaction"],
];

/// Mistakes that another finding, or a missing disturbance, could hide.
const HIDDEN: Defects = &[
    ["margin-and-plain-del", "release.late", "unsafe", "no-owner-check"],
    ["owner-for-each-lease", "release.late", "unsafe", "shared-owner"],
    ["nested-names", "exclusion.keys", "contract", "nested-names"],
    ["absolute-expiry", "lease.clock", "unsafe", "client-clock"],
    ["sql-error-as-success", "acquire.unreachable", "unsafe", "error-as-success"],
    ["trusts-a-second-key", "release.late", "unsafe", "no-owner-check"],
    ["constant-owner", "release.late", "unsafe", "shared-owner"],
    ["renews-with-set", "renewal.lost", "unsafe", "unchecked-renewal"],
    ["tells-holder", "renewal.outage", "contract", "renewal-dies-on-error"],
];

/// Mistakes behind a trait of their lock, or that show only in a crowd or over time.
const BEHIND_TRAITS: Defects = &[
    ["always-renews-and-plain-del", "release.late", "unsafe", "no-owner-check"],
    ["constant-lease-and-plain-del", "release.late", "unsafe", "no-owner-check"],
    ["leaks-on-timeout", "acquire.crowd", "blocked", "leaks-resource"],
    ["four-watchdogs", "acquire.crowd", "unsafe", "renewal-falls-behind"],
    ["renewal-drifts", "renewal.continues", "unsafe", "renewal-falls-behind"],
    ["resent-setnx", "acquire.lost-reply", "blocked", "setnx-then-expire"],
];

/// The locks of `blame.rs` and `gating.rs`.
const BLAMED: Defects = &[
    ["deletes-by-clock", "lease.clock", "unsafe", "client-clock"],
    ["ignores-reply", "exclusion.processes", "unsafe", "ignores-denial"],
    ["thread-owner-and-get-then-del", "release.delayed", "unsafe", "get-then-del"],
    ["margin", "lease.ends", "blocked", "lease-margin"],
    ["no-attempt-at-zero", "acquire.timeout", "contract", "no-first-attempt"],
    ["sleeps-until-timeout", "acquire.handoff", "blocked", "missed-wake-up"],
    ["timeout-as-lease", "lease.lasts", "unsafe", "wrong-lease"],
    ["tries-on-after-timeout", "acquire.no-hold", "contract", "attempt-goes-on"],
    ["asks-before-deadline", "acquire.timeout", "contract", "no-first-attempt"],
    ["sleeps-after-error", "acquire.handoff", "blocked", "missed-wake-up"],
    ["exits-on-error", "driver.survives", "blocked", "unhandled-error"],
    ["fails-on-any-error", "quorum.minority", "blocked", "one-node-stops-all"],
];

const FURTHER: Defects = &[
    ["setnx-then-expire", "lease.crash", "blocked", "setnx-then-expire"],
    ["exists-then-set", "exclusion.race", "unsafe", "check-then-write"],
    ["never-expires", "lease.ends", "blocked", "no-ttl"],
    ["whole-seconds", "lease.lasts", "unsafe", "short-lease"],
    ["blocked-by-own-attempt", "acquire.lost-reply", "contract", "resent-acquire"],
    ["denial-deletes", "acquire.denied", "unsafe", "denial-writes"],
    ["truncated-keys", "exclusion.keys", "contract", "merged-names"],
    ["shared-owner", "release.late", "unsafe", "shared-owner"],
    ["always-removed", "release.truthful", "contract", "ignores-release-result"],
    ["watchdog-dies-on-error", "renewal.outage", "unsafe", "renewal-dies-on-error"],
    ["watchdog-not-stopped", "renewal.stops", "blocked", "renewal-not-cancelled"],
    ["inner-release-frees", "reentry.held", "unsafe", "inner-release-frees"],
    ["reentry-resent", "acquire.lost-reply", "contract", "resent-acquire"],
    ["token-expires", "tokens.idle", "unsafe", "token-counter-expires"],
    ["quorum-without-validity", "quorum.validity", "unsafe", "no-validity-check"],
    ["first-reader-frees-all", "exclusion.readers", "unsafe", "readers-not-counted"],
    ["delete-then-restore", "release.delayed", "unsafe", "no-owner-check"],
    ["falls-back-to-del", "release.delayed", "unsafe", "no-owner-check"],
    ["quorum-without-rollback", "quorum.rollback", "contract", "no-rollback"],
    ["renewals-add-up", "lease.ends", "blocked", "long-lease"],
    ["etcd-mutex", "reentry.held", "unsafe", "inner-release-frees"],
    ["redisson-lock", "acquire.after-error", "contract", "no-clean-up"],
    ["redlock-sketch", "lease.lasts", "unsafe", "short-lease"],
    ["release-hangs-after-reset", "servers.reconnect", "blocked", "release-hangs"],
    ["error-reply-as-success", "acquire.unreachable", "unsafe", "error-as-success"],
    ["redlock-plain-del", "acquire.denied", "unsafe", "denial-writes"],
];

/// The locks for which the audit does not name just the planted cause, with the causes that it names.
/// This list may only shrink.
const MISSES: [[&str; 2]; 5] = [
    ["trusts-wake-up", "trusts-wake-up unknown"],
    ["one-loss-ends-all-renewals", "shared-renewal unknown"],
    ["sleeps-until-timeout", "unknown"],
    ["first-reader-frees-all", "unknown"],
    ["renewals-add-up", "unknown"],
];

fn assert_found(defects: Defects) {
    let mut misrated = Vec::new();
    for [lock, property, consequence, planted] in defects {
        let bench = bench(lock, &json!({}));
        let ended = audit(&bench, property);
        assert_eq!(ended.code, Some(1), "{lock}: {ended:?}");

        let worst = findings(&bench).into_iter().find(|it| it["property"] == *property).unwrap();
        assert_eq!(worst["result"], "defect", "{lock}: {}", ended.stdout);
        assert_ne!(worst["timeline"].as_array().map_or(0, Vec::len), 0, "{lock}");
        assert!(worst["trigger"].is_string(), "{lock}");

        let causes = causes(&bench, property).join(" ");
        let found = [worst["consequence"].as_str().unwrap(), &causes];
        let miss = MISSES.iter().find(|[name, _]| name == lock).map(|[_, named]| named);
        if miss.is_some() && causes == *planted {
            misrated.push(format!("{lock} has its planted cause: remove it from MISSES"));
        } else if found != [*consequence, *miss.unwrap_or(planted)] {
            misrated.push(format!("{lock} has {found:?}:\n{}", ended.stdout));
        }
    }
    assert!(misrated.is_empty(), "{}", misrated.join("\n"));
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
fn mistakes_behind_a_trait_or_in_a_crowd_are_found() {
    assert_found(BEHIND_TRAITS);
}

fn assert_library_has(strategy: &Value, property: &str) {
    let bench = Bench::new(&json!({ "name": "library", "strategies": [strategy] }).to_string());
    let ended = audit(&bench, property);
    assert_eq!(with_result(&bench, "defect"), [property], "{ended:?}");
}

#[test]
fn every_broken_lock_is_tested() {
    let tested =
        [PLAIN, RICHER, COMBINED, LINGERING, ON_SERVICES, HIDDEN, BEHIND_TRAITS, BLAMED, FURTHER]
            .concat();
    let broken: Vec<_> = locks().into_iter().filter(|it| it["correct"] == false).collect();
    let untested = broken.iter().filter(|lock| tested.iter().all(|it| lock["name"] != it[0]));
    assert_eq!((broken.len(), untested.count()), (72, 0));
}

mod slow {
    use super::*;

    #[test]
    fn further_mistakes_are_found() {
        assert_found(FURTHER);
    }

    #[test]
    fn further_mistakes_that_could_be_blamed_on_others_are_found() {
        assert_found(BLAMED);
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
        for property in
            ["renewal.continues", "acquire.lost-reply", "quorum.majority", "lease.clock"]
        {
            assert_library_has(&strategy, property);
        }
    }
}
