//! Injection points and contenders across hosts. A contender is an extra client that tries to
//! acquire a held lock during a fault.

use super::rig::Rig;
use crate::runs::faults::opportunities::ONE_RELEASE;
use crate::support::faulted::{injections, overlaps_within_lease, proved};
use crate::support::lists::exactly;

#[test]
fn point_fault_hits_the_first_client_to_arrive_on_any_host() {
    let rig = Rig::loopback(3);
    let faults = ["faults:
  - kill-client: { point: before-release, at: 0ms }
  - partition: { point: before-release, at: 0ms, for: 100ms, agents: all }"];
    for cell in exactly(2, rig.cells(&[&ONE_RELEASE[..], &faults].concat())) {
        let all = injections(&rig.bench, &cell);
        assert_eq!((all.len(), proved(&cell).0), (1, 1), "{all:?}");
    }
}

#[test]
fn only_one_host_injects_when_several_reach_the_point() {
    let rig = Rig::loopback(3);
    let cell = &rig.cells(&[
        "workloads: [lock-only: { pick: own, hold: 1ms }]",
        "faults: [kill-client: { point: after-grant, at: 200ms }]",
        "operations: 20",
        "gates: []",
    ])[0];
    let id = cell["id"].as_str().unwrap();
    let trial = crate::support::json(&rig.bench.latest().join(format!("cells/{id}/1/trial.json")));
    let killed = trial["agents"].as_array().unwrap().iter().filter(|it| it["obituary"].is_string());
    assert_eq!((killed.count(), proved(cell).0), (1, 1), "{}", trial["agents"]);
}

#[test]
fn contenders_try_the_lock_during_faults_of_other_hosts_and_the_controller() {
    let rig = Rig::loopback(2);
    let cells = rig.cells(&[
        "strategies: [redisson-lock]",
        "workloads: [lock-only: { hold: 1s }]",
        "clients: { instances: 2, workers: 2 }",
        "lock: { lease: 20s, acquire-timeout: 20s }",
        "faults:
  - flush-all: { at: 300ms, every: 1300ms }
  - pause-client: { point: after-grant, at: 0ms, for: 300ms }",
        "measure: 3s",
        "gates: []",
    ]);
    assert!(overlaps_within_lease(&cells[0]) > 0, "{}", cells[0]);
    assert_eq!((proved(&cells[1]), overlaps_within_lease(&cells[1])), ((1, 1), 0), "{}", cells[1]);
}
