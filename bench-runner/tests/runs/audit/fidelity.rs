//! A native lock and the library that it reimplements get the same results in an audit.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{audit, findings};
use crate::support::Bench;

/// A property, with its result for the native lock and for the library.
type Difference<'a> = [&'a str; 3];

/// The differences that docs/fidelity.md explains, by native strategy and backend.
const KNOWN: &[(&str, &str, Difference<'static>)] = &[
    ("redisson-fair-lock", "redis", ["release.truthful", "pass", "defect"]),
    ("redisson-fair-lock", "redis-replicated", ["release.truthful", "pass", "defect"]),
    ("redisson-read-write-lock", "redis", ["acquire.handoff", "pass", "defect"]),
    ("redisson-read-write-lock", "redis-replicated", ["acquire.handoff", "pass", "defect"]),
];

/// The properties that may not apply to a library, which can hide its tokens, the result of a
/// release or its clock.
const HIDDEN: [&str; 5] =
    ["lease.clock", "release.truthful", "tokens.idle", "tokens.increase", "tokens.race"];

/// The result of each property of `strategy`, and the output of its audit.
fn results(strategy: &Value) -> (BTreeMap<String, String>, String) {
    let bench = Bench::new(&json!({ "name": "fidelity", "strategies": [strategy] }).to_string());
    let ended = audit(&bench, "*");
    assert!(matches!(ended.code, Some(0 | 1)), "{strategy}: {ended:?}");
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let found = findings(&bench);
    (found.iter().map(|it| (text(&it["property"]), text(&it["result"]))).collect(), ended.stdout)
}

fn assert_agree(native: &str, (library, kind): (&str, &str), backend: &str) {
    test_servers::reserve_jvm_slot();
    let mut options =
        if library == "java-curator" { json!({}) } else { json!({ "backend": backend }) };
    let (ours, our_report) = results(&json!({ native: options }));
    options["kind"] = kind.into();
    let (theirs, their_report) = results(&json!({ library: options }));
    assert!(ours.keys().eq(theirs.keys()) && ours["exclusion.processes"] == "pass", "{our_report}");

    let differences: Vec<Difference<'_>> = ours
        .iter()
        .map(|(property, result)| [property, result, &theirs[property]].map(String::as_str))
        .filter(|[property, ours, theirs]| {
            ours != theirs && !(*property == "driver.survives" && *theirs == "pass")
        })
        .filter(|[property, _, theirs]| !(HIDDEN.contains(property) && *theirs == "not-applicable"))
        .collect();
    let known = KNOWN.iter().filter(|it| (it.0, it.1) == (native, backend));
    let known: Vec<_> = known.map(|it| it.2).collect();
    assert_eq!(differences, known, "{native} on {backend}:\n{our_report}\n{their_report}");
}

fn assert_follows_redisson(native: &str, kind: &str) {
    for backend in ["redis", "redis-replicated"] {
        assert_agree(native, ("java-redisson", kind), backend);
    }
}

#[test]
fn redisson_lock() {
    assert_follows_redisson("redisson-lock", "lock");
}

#[test]
fn redisson_fair_lock() {
    assert_follows_redisson("redisson-fair-lock", "fair");
}

#[test]
fn redisson_fenced_lock() {
    assert_follows_redisson("redisson-fenced-lock", "fenced");
}

#[test]
fn redisson_read_write_lock() {
    assert_follows_redisson("redisson-read-write-lock", "read-write");
}

#[test]
fn redisson_semaphore() {
    assert_follows_redisson("redisson-semaphore", "semaphore");
}

#[test]
fn curator_mutex() {
    assert_agree("zookeeper-mutex", ("java-curator", "mutex"), "zookeeper");
}

#[test]
fn curator_read_write_lock() {
    assert_agree("zookeeper-read-write-lock", ("java-curator", "read-write"), "zookeeper");
}

#[test]
fn curator_semaphore() {
    assert_agree("zookeeper-semaphore", ("java-curator", "semaphore"), "zookeeper");
}
