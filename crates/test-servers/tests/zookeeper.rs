//! Tests the ZooKeeper fixtures.

use std::time::Duration;

use test_servers::{ZooKeeperEnsemble, eventually};

#[test]
fn three_servers_elect_a_leader_and_outlive_it() {
    let mut ensemble = ZooKeeperEnsemble::start(3, Duration::from_millis(100));
    let modes = |ensemble: &mut ZooKeeperEnsemble| {
        let modes = ensemble.servers().iter().map(|server| server.mode().unwrap_or_default());
        modes.collect::<Vec<_>>()
    };
    let mut leader = None;
    eventually("one leads", || {
        leader = modes(&mut ensemble).iter().position(|mode| mode == "leader");
        leader.is_some()
    });
    let leader = leader.unwrap();
    ensemble.create("/kept");
    ensemble.servers()[leader].stop();
    eventually("another leads", || modes(&mut ensemble).iter().any(|mode| mode == "leader"));
    assert!(ensemble.exists("/kept"));
    ensemble.servers()[leader].restart();
    ensemble.wait_for_all();
    ensemble.delete("/kept");
    assert_eq!(ensemble.children("/"), ["zookeeper"]);
}

#[test]
fn standalone_server_reports_metrics() {
    let ensemble = ZooKeeperEnsemble::single();
    assert_eq!(ensemble.first().mode().as_deref(), Some("standalone"));
    let before = ensemble.first().figure("packets_received");
    ensemble.create("/counted");
    assert!(ensemble.first().figure("packets_received") > before);
    assert!(ensemble.first().ask("wchs").starts_with("0 connections watching 0 paths"));
}
