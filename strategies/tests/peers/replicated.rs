//! Where a master has a replica: what the original sends there, and what it does when an answer is late.

use std::rc::Rc;

use test_servers::{RedisServer, ReplicatedRedis};

use crate::peers::callers::{Caller, LOCK, Length, WATCHDOG};
use crate::peers::gate::Gate;
use crate::peers::listing::block;
use crate::peers::peer::Peer;
use crate::peers::trace::Monitor;
use crate::support::{snapshot, until};

/// What a master is told when a lock is taken and given back for the first time, and for the second.
async fn told_twice(master: &RedisServer, caller: &mut dyn Caller) -> [String; 2] {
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
async fn with_a_replica_only_the_beginning_differs_from_the_original() {
    let redis = ReplicatedRedis::start(1);
    let mut ours = LOCK.ours_at(&redis.url(), "item").await;
    let ours = told_twice(&redis.master, &mut ours).await;
    // Another one, which knows no script yet.
    let redis = ReplicatedRedis::start(1);
    let addresses = format!("{}+{}", redis.master.url(), redis.replicas[0].url());
    let peer = Rc::new(Peer::at(&addresses, WATCHDOG).await);
    let theirs = told_twice(&redis.master, &mut LOCK.theirs(&peer, 1, "item")).await;
    // It asks once whether the server can wait for replicas, and loads a script before it is missed.
    assert!(theirs[0].starts_with("WAIT 0 0\nSCRIPT LOAD\nEVALSHA "), "{}", theirs[0]);
    assert!(ours[0].starts_with("EVALSHA "), "{}", ours[0]);
    assert_eq!(ours[1], theirs[1]);
    let [_, again] = ours;
    snapshot::check("redisson-lock-replicated", &block("Free", &[again, String::new()]));
}

#[tokio::test(flavor = "local")]
async fn with_a_replica_the_original_takes_a_lock_twice_whose_grant_came_late() {
    let redis = ReplicatedRedis::start(1);
    let gate = Gate::before(&redis.master).await;
    let addresses = format!("{}+{}", gate.url(), redis.replicas[0].url());
    let peer = Rc::new(Peer::at(&addresses, WATCHDOG).await);
    // The server knows the script after this.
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
