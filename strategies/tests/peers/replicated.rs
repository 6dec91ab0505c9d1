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
    let mut told = async || {
        assert!(caller.acquire(0, Length::Fixed).await);
        assert!(caller.release().await);
        let no_latch = || master.keys().iter().all(|key| !key.contains("latch"));
        until("all is quiet", no_latch).await;
        monitor.told().await.concat()
    };
    [told().await, told().await]
}

#[tokio::test(flavor = "local")]
async fn with_a_replica_only_the_first_cycle_differs_from_upstream() {
    let redis = ReplicatedRedis::start(1);
    let mut ours = LOCK.ours_at(&redis.url(), "item").await;
    let ours = trace_two_cycles(&redis.master, &mut ours).await;
    // Use a new server, which has no cached scripts.
    let redis = ReplicatedRedis::start(1);
    let addresses = format!("{}+{}", redis.master.url(), redis.replicas[0].url());
    let peer = Rc::new(Peer::at(&addresses, WATCHDOG).await);
    let theirs = trace_two_cycles(&redis.master, &mut LOCK.theirs(&peer, 1, "item")).await;
    // Upstream probes once for `WAIT` support, and loads a script before its first use.
    assert!(theirs[0].starts_with("WAIT 0 0\nSCRIPT LOAD\nEVALSHA "), "{}", theirs[0]);
    assert!(ours[0].starts_with("EVALSHA "), "{}", ours[0]);
    assert_eq!(ours[1], theirs[1]);
    let [_, again] = ours;
    snapshot::check("redisson-lock-replicated", &block("Free", &[again, String::new()]));
}

#[tokio::test(flavor = "local")]
async fn with_a_replica_upstream_acquires_twice_after_a_late_reply() {
    let redis = ReplicatedRedis::start(1);
    let gate = Gate::before(&redis.master).await;
    let addresses = format!("{}+{}", gate.url(), redis.replicas[0].url());
    let peer = Rc::new(Peer::at(&addresses, WATCHDOG).await);
    // This loads the script.
    assert!(LOCK.theirs(&peer, 1, "before").acquire(0, Length::Fixed).await);
    let mut theirs = LOCK.theirs(&peer, 1, "late");
    gate.close_after(0);
    let holds = || redis.master.ask::<Vec<u32>>(&["HVALS", "late"]);
    let asked_again = async {
        until("it has asked again", || holds() == [2]).await;
        gate.open();
    };
    let (granted, ()) = tokio::join!(theirs.acquire(0, Length::Fixed), asked_again);
    assert!(granted && theirs.release().await);
    assert_eq!(holds(), [1], "who gives it back once has it still");
}
