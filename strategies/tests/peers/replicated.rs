//! Upstream's commands on a master with a replica, and its behaviour when a reply is late.

use std::rc::Rc;

use test_servers::{RedisServer, ReplicatedRedis};

use crate::peers::callers::{Caller, LOCK, Length, WATCHDOG};
use crate::peers::gate::Gate;
use crate::peers::listing::block;
use crate::peers::peer::Peer;
use crate::peers::trace::Monitor;
use crate::support::{snapshot, until};

/// The commands that the master receives in the first and in the second acquire and release cycle.
async fn trace_two_cycles(master: &RedisServer, caller: &mut dyn Caller) -> [String; 2] {
    let mut monitor = Monitor::start(master).await;
    let mut trace_cycle = async || {
        assert!(caller.acquire(0, Length::Fixed).await);
        assert!(caller.release().await);
        let no_latch = || master.keys().iter().all(|key| !key.contains("latch"));
        until("all is quiet", no_latch).await;
        monitor.take_commands().await.concat()
    };
    [trace_cycle().await, trace_cycle().await]
}

#[tokio::test(flavor = "local")]
async fn with_a_replica_only_the_first_cycle_differs_from_upstream() {
    let redis = ReplicatedRedis::start(1);
    let mut native = LOCK.native_at(&redis.url(), "item").await;
    let native = trace_two_cycles(&redis.master, &mut native).await;
    // Use a new server, which has no cached scripts.
    let redis = ReplicatedRedis::start(1);
    let addresses = format!("{}+{}", redis.master.url(), redis.replicas[0].url());
    let peer = Rc::new(Peer::at(&addresses, WATCHDOG).await);
    let upstream = trace_two_cycles(&redis.master, &mut LOCK.upstream(&peer, 1, "item")).await;
    // Upstream probes once for `WAIT` support, and loads a script before its first use.
    assert!(upstream[0].starts_with("WAIT 0 0\nSCRIPT LOAD\nEVALSHA "), "{}", upstream[0]);
    assert!(native[0].starts_with("EVALSHA "), "{}", native[0]);
    assert_eq!(native[1], upstream[1]);
    let [_, again] = native;
    snapshot::check("redisson-lock-replicated", &block("Free", &[again, String::new()]));
}

#[tokio::test(flavor = "local")]
async fn with_a_replica_upstream_acquires_twice_after_a_late_reply() {
    let redis = ReplicatedRedis::start(1);
    let gate = Gate::before(&redis.master).await;
    let addresses = format!("{}+{}", gate.url(), redis.replicas[0].url());
    let peer = Rc::new(Peer::at(&addresses, WATCHDOG).await);
    // This loads the script.
    assert!(LOCK.upstream(&peer, 1, "before").acquire(0, Length::Fixed).await);
    let mut upstream = LOCK.upstream(&peer, 1, "late");
    gate.close_after(0);
    let holds = || redis.master.ask::<Vec<u32>>(&["HVALS", "late"]);
    let asked_again = async {
        until("it has asked again", || holds() == [2]).await;
        gate.open();
    };
    let (granted, ()) = tokio::join!(upstream.acquire(0, Length::Fixed), asked_again);
    assert!(granted && upstream.release().await);
    assert_eq!(holds(), [1], "who gives it back once has it still");
}
