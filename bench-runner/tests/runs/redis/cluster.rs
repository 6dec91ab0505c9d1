//! Locks on a Redis Cluster: which ones can run there, and how failover and slot migration affect them.

use serde_json::Value;

use crate::support::Bench;
use crate::support::faulted::{
    assert_harmless, count, counted, final_acquisitions, injections, measured,
    overlaps_within_lease, proved, scenario,
};
use crate::support::lists::exactly;

/// The locks that can run on a Cluster.
const LOCKS: [&str; 13] = [
    "redis-setnx-expire",
    "redis-set-nx",
    "redis-owner-check",
    "redis-lua",
    "redis-lua-wait",
    "redis-pubsub-lock",
    "redisson-lock",
    "redisson-spin-lock",
    "redisson-fair-lock",
    "redisson-fenced-lock",
    "redisson-read-write-lock",
    "redisson-semaphore",
    "redisson-permit-semaphore",
];

const NATIVE: &str = "redis-lua: { backend: redis-cluster }";

/// A lease that no holder outlives on a busy machine.
const LONG: &str = "2s";

/// A lock that waits for replication, with a timeout that leaves enough of the lease for the work.
const WAITING: &str = "redis-lua-wait: { backend: redis-cluster, replicas-timeout: 200ms }";

/// A scenario of `strategy` with this hold time and lease, on a Cluster with this `promotion` mode.
fn in_cluster(strategy: &str, (hold, lease): (&str, &str), promotion: &str, fault: &str) -> String {
    let text = scenario(strategy, hold, fault)
        .replace("lease: 400ms", &format!("lease: {lease}"))
        .replace("measure: 2500ms", "measure: 5s");
    let backend = format!("redis-cluster: {{ managed: {{ promotion: {promotion} }} }}");
    format!("{text}backends: {{ {backend} }}\n")
}

fn proof(bench: &Bench, cell: &Value) -> String {
    let recorded = &injections(bench, cell)[0];
    recorded["proof"].as_str().unwrap_or_else(|| panic!("{recorded}")).to_owned()
}

#[test]
fn unreplicated_lock_is_lost_with_its_master() {
    let fault = "failover: { at: 300ms, replication: reset, cut-for: 1800ms }";
    // The master dies in the middle of the second hold, when the replica's copy of the first has expired.
    let text = in_cluster(NATIVE, ("1500ms", "1600ms"), "operator", fault);
    let (bench, cell) = measured(&text);
    assert_eq!(proved(&cell), (1, 1), "{:?}", injections(&bench, &cell));
    assert!(proof(&bench, &cell).contains("was master after"), "{cell}");
    assert!(count(&cell, "mutual-exclusion") > 0, "{cell}");
    assert_eq!(cell["options"]["strategy"]["backend"], "redis-cluster");
}

#[test]
fn a_lock_that_waits_for_its_replica_is_not_lost() {
    let fault = "failover: { at: 300ms, replication: reset, cut-for: 500ms }";
    let (bench, cell) = counted(5, &in_cluster(WAITING, ("100ms", LONG), "operator", fault));
    assert_eq!(proved(&cell).0, 1, "{:?}", injections(&bench, &cell));
    assert_eq!(overlaps_within_lease(&cell), 0, "{cell}");
    assert!(final_acquisitions(&cell) > 0, "the new master has a replica again: {cell}");
}

#[test]
fn automatic_failover_replaces_a_dead_master() {
    let fault = "failover: { at: 300ms, replication: healthy }";
    let (bench, cell) = counted(5, &in_cluster(NATIVE, ("5ms", LONG), "automatic", fault));
    assert_eq!(proved(&cell).0, 1, "{:?}", injections(&bench, &cell));
    assert!(final_acquisitions(&cell) > 0, "callers find the new master: {cell}");
}

#[test]
fn a_lock_moves_with_its_slot_and_is_not_lost() {
    let fault = "migrate-slot: { at: 200ms, for: 150ms, every: 600ms }";
    let (bench, cell) = measured(&in_cluster(NATIVE, ("100ms", "10s"), "operator", fault));
    let recorded = injections(&bench, &cell);
    assert!(proved(&cell).0 >= 2, "{recorded:?}");
    assert!(recorded.iter().all(|one| one["unproved"].is_null()), "{recorded:?}");
    assert!(proof(&bench, &cell).contains("was held when it moved with slot"), "{cell}");
    assert_harmless(&cell);
    assert_eq!(cell["outcomes"]["error"], 0, "a command that is told to go elsewhere goes: {cell}");
}

#[test]
fn incompatible_locks_and_faults_are_rejected() {
    for (strategy, fault, expected) in [
        ("redlock: { backend: redis-cluster }", "none", "each key belongs to one master"),
        ("redis-lua-fenced: { backend: redis-cluster }", "none", "may be on different servers"),
        ("etcd-mutex: { backend: redis-cluster }", "none", "runs only on etcd"),
        ("redis-lua", "migrate-slot", "it does not run on Redis Cluster"),
        (NATIVE, "split-brain", "its servers have no sentinels"),
        (NATIVE, "failover", "set replication: reset on the fault"),
        (NATIVE, "partition-servers", "set how: reset on the fault"),
    ] {
        let ended = Bench::new(&scenario(strategy, "5ms", fault)).run(&[]).ends();
        assert_eq!(ended.code, Some(2), "{strategy}: {ended:?}");
        assert!(ended.stderr.contains(expected), "{strategy}: {}", ended.stderr);
    }
}

mod slow {
    use super::*;

    #[test]
    fn every_single_slot_lock_works_on_a_cluster() {
        let home = |name: &&str| format!("{name}: {{ backend: redis-cluster }}");
        let all: Vec<String> = LOCKS.iter().map(home).collect();
        // Enough keys to reach every master.
        let text = scenario(&all.join(", "), "1ms", "none")
            .replace("keys: 1,", "keys: 12,")
            .replace("lease: 400ms", "lease: 2s");
        // Disable automatic failover, which a master stalled by a busy machine could trigger.
        let text = format!(
            "{text}backends: {{ redis-cluster: {{ managed: {{ promotion: operator }} }} }}\n"
        );
        let (bench, _) = counted(100, &text);
        let run = bench.run_json();
        for cell in exactly(LOCKS.len(), run["cells"].as_array().unwrap()) {
            assert!(cell["outcomes"]["granted"].as_u64() > Some(0), "{cell}");
            assert_eq!(cell["outcomes"]["error"], 0, "{cell}");
            assert_harmless(cell);
        }
        for number in 1..=6 {
            let server = &run["environment"]["servers"][format!("redis-cluster-{number}")];
            assert!(server["version"].is_string(), "{number}: {}", run["environment"]);
            assert_eq!(server["persistence"], "none", "{server}");
            let role = if number <= 3 { "master" } else { "slave" };
            assert_eq!(server["role"], role, "{server}");
        }
    }
}
