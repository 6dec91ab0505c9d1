//! Real Redisson under faults that its sleeping waiters and its unfairness could hide.

use super::{cached, cells};
use crate::runs::faults::opportunities::EVICTION;
use crate::support::faulted::{count, proved};
use crate::support::lists::exactly;
use crate::support::single;

#[test]
fn redisson_is_granted_twice_after_an_eviction_or_a_clock_jump() {
    let faults =
        "faults: [evict: { at: 300ms, every: 570ms }, clock-jump: { at: 300ms, every: 570ms }]";
    let lines = EVICTION.map(|line| if line.starts_with("faults") { faults } else { line });
    let bench = cached(&single::scenario(&[&lines[..], &["strategies: [java-redisson]"]].concat()));
    for cell in exactly(2, cells(&bench, 1)) {
        assert!(count(&cell, "mutual-exclusion") > 0 && proved(&cell).1 > 0, "{cell}");
    }
}

#[test]
fn redisson_receives_every_planned_injection_at_a_point() {
    let bench = cached(&single::scenario(&[
        "strategies: [java-redisson]",
        "workloads: [lock-only: { hold: 50ms }]",
        "lock: { lease: 10s, acquire-timeout: 5s }",
        "faults: [partition: { point: after-grant, at: 0ms, for: 100ms, every: 2s }]",
        "warmup: 1s",
        "measure: 10s",
        "gates: []",
    ]));
    let cell = &cells(&bench, 0)[0];
    assert_eq!((cell["injections"]["planned"].as_u64(), proved(cell).0), (Some(5), 5), "{cell}");
}
