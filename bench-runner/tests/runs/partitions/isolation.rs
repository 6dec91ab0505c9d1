//! An isolated or killed leader.

use serde_json::Value;

use super::SENTINEL;
use crate::support::faulted::{count, counted, injections, proved, scenario};

/// The cell of a trial in which the leader was isolated once, and healed.
fn isolated(text: &str) -> Value {
    let (bench, cell) = counted(1, text);
    let injection = &injections(&bench, &cell)[0];
    assert_eq!(proved(&cell), (1, 1), "{injection}");
    assert!(injection["ended"].is_u64(), "{injection}");
    assert_eq!(cell["impact"]["majority"]["granting_injections"], 1, "{}", cell["impact"]);
    cell
}

/// The partition lasts long enough for a second vote of the sentinels, or a slow election on a busy machine.
fn isolation(strategy: &str, hold: &str) -> String {
    scenario(strategy, hold, "isolate-leader: { at: 500ms, for: 25s, point: after-grant }")
        .replace("lease: 400ms", "lease: 2s")
}

fn only_the_majority_grants(text: &str) -> Value {
    let cell = isolated(text);
    let minority = &cell["impact"]["minority"];
    assert_eq!(
        (minority["new_acquisitions"].as_u64(), count(&cell, "split-grant")),
        (Some(0), 0),
        "{minority}"
    );
    assert_eq!(cell["impact"]["double_grants"]["count"], 0);
    cell
}

#[test]
fn redlock_grants_only_on_the_majority_side() {
    only_the_majority_grants(&isolation("redlock", "20ms"));
}

#[test]
fn zookeeper_grants_only_on_the_majority_side() {
    only_the_majority_grants(&isolation("zookeeper-mutex", "20ms"));
}

#[test]
fn an_isolated_etcd_holder_overruns_and_is_fenced_off() {
    // Both agents start at once, so the first or second hold of either one overlaps the partition.
    let text = isolation("etcd-mutex", "9s")
        .replace("lock-only: { keys: 1, hold:", "seckill: { items: 1, work:")
        .replace("lease: 2s, patience: 3s", "lease: { renewed: 3s }, patience: 20s")
        .replace("workers: 2", "workers: 1");
    let cell = only_the_majority_grants(&(text + "guards: [fence]"));
    assert_eq!(cell["impact"]["overruns"]["injections"], 1, "{}", cell["impact"]);
    assert!(cell["impact"]["minority"]["loss_notice"]["us"].is_u64(), "{}", cell["impact"]);
    assert!(cell["stale_writes"]["rejected"].as_u64() > Some(0));
    assert_eq!(cell["damage"], 0);
}

#[test]
fn plain_lua_on_sentinel_grants_on_both_sides() {
    let cell = isolated(&isolation(SENTINEL, "20ms"));
    assert_eq!(cell["impact"]["minority"]["granting_injections"], 1);
    assert_eq!(cell["impact"]["double_grants"]["injections"], 1);
    assert!(count(&cell, "split-grant") > 0);
}

#[test]
fn leader_crashes_and_restarts_apply_to_replicated_redis_and_redlock() {
    let faults = "kill-leader: { at: 200ms, point: after-grant }\n  - restart-server: { at: \
        200ms, nodes: all }";
    let (bench, _) = counted(
        5,
        &scenario(&format!("{SENTINEL}, redlock"), "20ms", faults).replace(
            "gates:",
            "backends: { redis-replicated: { managed: { sentinels: 0 } } }\ngates:",
        ),
    );
    let run = bench.run_json();
    for (index, proof) in
        ["the master exited", "killed redis-replicated-1, redis-replicated-2", "was a minority"]
            .iter()
            .enumerate()
    {
        let injection = &injections(&bench, &run["cells"][index])[0];
        assert!(injection["proof"].to_string().contains(proof), "{injection}");
    }
}
