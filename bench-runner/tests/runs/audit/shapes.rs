//! Locks whose API differs from the driver protocol. The full tier audits each of them whole.

use std::fs;

use serde_json::json;

use super::{LOCKS, audit, bench, strategy, with_result};
use crate::support::Bench;

fn passes(lock: &str, property: &str) {
    let bench = bench(lock, &json!({}));
    let ended = audit(&bench, property);
    assert_eq!(with_result(&bench, "pass"), [property], "{lock}: {ended:?}");
}

#[test]
fn a_lock_that_tries_once_is_polled_and_gets_whole_seconds() {
    passes("tries-once", "lease.lasts");
    passes("tries-once", "lease.ends");
}

#[test]
fn a_lease_that_the_lock_cannot_have_is_a_validation_error() {
    let scenario = json!({
        "name": "seconds",
        "strategies": [strategy("tries-once")],
        "workloads": ["lock-only"],
        "lock": { "lease": "1500ms" },
    });
    let ended = Bench::new(&scenario.to_string()).command(&["plan", "scenario.yaml"]).ends();
    assert!(ended.code == Some(2) && ended.stderr.contains("set `lease: 2s`"), "{ended:?}");
}

#[test]
fn each_client_of_a_lock_with_one_connection_has_its_own_process() {
    passes("one-connection", "release.truthful");
}

#[test]
fn a_callback_that_cannot_report_its_release_gets_a_verdict() {
    passes("callback", "exclusion.load");
}

#[test]
fn an_asyncio_lock_is_released_by_its_task() {
    passes("asyncio", "exclusion.load");
}

#[test]
fn a_lock_with_one_lease_for_all_clients_gets_no_other() {
    passes("one-lease", "lease.ends");
    passes("one-lease", "release.late");
}

#[test]
fn a_lock_with_one_lease_passes_the_check_of_its_driver() {
    let bench = bench("one-lease", &json!({}));
    let run = format!("#!/bin/sh\nexec python3 '{LOCKS}' one-lease\n");
    fs::write(bench.folder.path().join("run"), run).unwrap();

    let ended = bench.paste("chmod +x run && lockbench driver check .");
    assert!(ended.code == Some(0) && ended.stdout.contains("pass  a lease expires"), "{ended:?}");
}

#[test]
fn a_local_mutex_is_not_taken_for_what_a_silent_client_has_left() {
    passes("local-mutex", "lease.crash");
}

#[test]
fn a_name_that_is_rejected_cannot_collide() {
    let bench = bench("rejects-long-names", &json!({}));
    let ended = audit(&bench, "exclusion.keys");
    assert!(ended.code == Some(0) && ended.stdout.contains("2 of 10 pairs"), "{ended:?}");
}

#[test]
fn a_trait_is_measured_and_told_once() {
    for (lock, told) in [
        ("always-renews", "renews every lease"),
        ("constant-lease", "always about 30000 ms"),
        ("zero-waits-for-ever", "used 50 ms instead"),
    ] {
        let bench = bench(lock, &json!({}));
        let ended = audit(&bench, "lease.ends,release.late");
        assert_eq!(with_result(&bench, "pass"), ["lease.ends", "release.late"], "{ended:?}");
        assert_eq!(ended.stdout.replace('\n', " ").matches(told).count(), 1, "{ended:?}");
    }
}

#[test]
fn a_lease_that_cannot_be_shortened_is_no_defect() {
    let bench = bench("lease-in-script", &json!({}));
    let ended = audit(&bench, "lease.ends,release.frees");
    assert_eq!(with_result(&bench, "not-applicable"), ["lease.ends"], "{ended:?}");
    assert!(ended.code == Some(0) && ended.stdout.contains("is always about"), "{ended:?}");
}
