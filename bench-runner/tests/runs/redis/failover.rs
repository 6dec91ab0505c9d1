//! Failovers of a replicated Redis: they lose locks, unless the lock waits for replication.

use serde_json::Value;

use crate::support::Bench;
use crate::support::faulted::{
    count, counted, final_acquisitions, injections, overlapped, overlaps_within_lease, proved,
    scenario,
};

/// A scenario of `strategy` on a replicated Redis with this many sentinels. The lease outlasts a stall of the machine.
fn replicated(strategy: &str, hold: &str, sentinels: u32, fault: &str) -> String {
    let text = scenario(strategy, hold, fault).replace("lease: 400ms", "lease: 2s");
    let backend = format!("redis-replicated: {{ managed: {{ sentinels: {sentinels} }} }}");
    format!("{text}backends: {{ {backend} }}\n")
}

/// A lock that waits for replication, with a timeout that leaves enough of the lease for the work.
const WAITING: &str = "redis-lua-wait: { replicas-timeout: 200ms }";

const NATIVE: &str = "redis-lua: { backend: redis-replicated }";

fn proof(bench: &Bench, cell: &Value) -> String {
    let recorded = &injections(bench, cell)[0];
    recorded["proof"].as_str().unwrap_or_else(|| panic!("{recorded}")).to_owned()
}

#[test]
fn f7_unreplicated_lock_is_granted_again_after_a_failover() {
    let text = replicated(NATIVE, "1s", 0, "failover: { at: 300ms }");
    let (bench, cell) = counted(1, &text);
    assert!(overlapped(&cell), "{:?}", injections(&bench, &cell));
    assert!(proof(&bench, &cell).contains("redis-replicated-2 was master"), "{cell}");
    assert_eq!(cell["options"]["strategy"]["backend"], "redis-replicated");
}

#[test]
fn f7_a_lock_that_waits_for_its_replica_is_not_lost() {
    for fault in ["failover: { at: 300ms }", "failover: { at: 300ms, replication: healthy }"] {
        let (bench, cell) = counted(5, &replicated(WAITING, "100ms", 0, fault));
        assert_eq!(proved(&cell).0, 1, "{:?}", injections(&bench, &cell));
        assert_eq!(overlaps_within_lease(&cell), 0, "{cell}");
        assert!(final_acquisitions(&cell) > 0, "the new master has a replica again: {cell}");
    }
}

#[test]
fn replica_partition_blocks_only_locks_that_wait_for_replication() {
    let fault = "partition-servers: { at: 500ms, for: 2s }";
    let grants = |cell: &Value| cell["availability"]["during"]["grants"].as_u64().unwrap();
    let (bench, cell) = counted(5, &replicated(NATIVE, "5ms", 0, fault));
    assert_eq!(proved(&cell).0, 1, "{:?}", injections(&bench, &cell));
    assert!(grants(&cell) > 0, "{cell}");
    let (bench, cell) = counted(5, &replicated(WAITING, "5ms", 0, fault));
    assert_eq!(proved(&cell).0, 1, "{:?}", injections(&bench, &cell));
    // One acquisition may have been in flight.
    assert!(grants(&cell) <= 1, "{cell}");
    assert!(cell["errors"]["no-quorum"].as_u64() > Some(0), "{cell}");
}

#[test]
fn f8_split_brain_grants_twice_unless_the_lock_waits_for_replication() {
    let fault = "split-brain: { at: 300ms, for: 4s }";
    let seen = |cell: &Value| count(cell, "mutual-exclusion") > 0;
    let (bench, cell) = counted(2, &replicated(NATIVE, "200ms", 3, fault));
    assert!(seen(&cell), "{:?}", injections(&bench, &cell));
    assert!(count(&cell, "split-grant") > 0, "{cell}");
    assert!(proof(&bench, &cell).contains("both reported the master role"), "{cell}");
    let split = |cell: &Value| proved(cell).0 == 1;
    let (bench, cell) = counted(2, &replicated(WAITING, "200ms", 3, fault));
    assert!(split(&cell), "{:?}", injections(&bench, &cell));
    assert_eq!(overlaps_within_lease(&cell), 0, "{cell}");
}

#[test]
fn missing_replicas_or_sentinels_are_rejected() {
    for (strategy, fault, expected) in [
        ("redis-lua", "failover", "its servers have no replicas"),
        (NATIVE, "split-brain", "needs sentinels"),
        ("redlock: { backend: redis-replicated }", "none", "all its votes from one master"),
        ("redlock: { backend: redis-cluster }", "none", "each key belongs to one master"),
        ("zookeeper-mutex: { backend: redis }", "none", "runs only on zookeeper"),
    ] {
        let text = scenario(strategy, "5ms", fault);
        let text =
            format!("{text}backends: {{ redis-replicated: {{ managed: {{ sentinels: 0 }} }} }}\n");
        let ended = Bench::new(&text).run(&[]).ends();
        assert_eq!(ended.code, Some(2), "{strategy}: {ended:?}");
        assert!(ended.stderr.contains(expected), "{strategy}: {}", ended.stderr);
    }
}
