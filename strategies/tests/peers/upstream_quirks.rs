//! Upstream quirks found by reading its source: confirms each, and whether lockbench shares it.

use std::rc::Rc;
use std::time::{Duration, Instant};

use strategies::probe::Silent;

use crate::peers::callers::{
    Caller, FAIR_LOCK, LOCK, Length, MULTI_LOCK, READER, WATCHDOG, WRITER,
};
use crate::peers::gate::Gate;
use crate::peers::peer::Peer;
use crate::peers::trace::Monitor;
use crate::support::{World, entry, until};

async fn peer(world: &World) -> Rc<Peer> {
    Rc::new(Peer::start(&[&world.server], WATCHDOG).await)
}

#[tokio::test(flavor = "local")]
async fn only_upstream_reuses_the_previous_lease() {
    let world = World::new();
    let mut upstream = LOCK.upstream(&peer(&world).await, 1, "theirs");
    assert_eq!(lease_after_a_minute(&world, &mut upstream).await, "60000");
    let mut native = LOCK.native(&world, "ours", Rc::new(Silent)).await;
    assert_eq!(lease_after_a_minute(&world, &mut native).await, WATCHDOG.to_string());
}

/// The initial TTL of a renewed hold that re-enters a one-minute hold.
async fn lease_after_a_minute(world: &World, caller: &mut dyn Caller) -> String {
    assert!(caller.acquire(0, Length::Fixed).await);
    let mut monitor = Monitor::start(&world.server).await;
    assert!(caller.acquire(0, Length::Renewed).await);
    let commands = monitor.take_commands().await.concat();
    let first = commands.lines().find(|line| line.contains("PEXPIRE")).unwrap();
    first.rsplit(' ').next().unwrap().to_owned()
}

#[tokio::test(flavor = "local")]
async fn only_upstream_misses_an_early_broadcast() {
    let world = World::new();
    let gate = Gate::before(&world.server).await;
    let peer = Rc::new(Peer::at(&gate.url(), WATCHDOG).await);
    let mut upstream = READER.upstream(&peer, 1, "written");
    assert!(!reads_after_the_writer(&world, &gate, &mut upstream).await);
    // The lock was available all along.
    assert!(upstream.acquire(0, Length::Fixed).await && upstream.release().await);
    let mut native = READER.native_at(&gate.url(), "written").await;
    assert!(reads_after_the_writer(&world, &gate, &mut native).await);
    assert!(native.release().await);
}

/// Whether a reader acquires the lock if the writer's release message overtakes the reply to its
/// failed attempt.
async fn reads_after_the_writer(world: &World, gate: &Gate, reader: &mut dyn Caller) -> bool {
    let mut writer = WRITER.native(world, "written", Rc::new(Silent)).await;
    assert!(writer.acquire(0, Length::Fixed).await);
    // This loads the script.
    assert!(!reader.acquire(0, Length::Fixed).await);
    world.server.forget_calls();
    gate.close_after(1);
    let leaves = async {
        until("the reader looked again", || world.server.calls_of("pttl") >= 2).await;
        assert!(writer.release().await);
        // Give the message time to arrive on its own connection.
        tokio::time::sleep(Duration::from_millis(1_500)).await;
        gate.open();
    };
    tokio::join!(reader.acquire(6_000, Length::Fixed), leaves).0
}

#[tokio::test(flavor = "local")]
async fn upstream_renews_an_orphaned_lock_forever() {
    let world = World::new();
    let gate = Gate::before(&world.server).await;
    let peer = Rc::new(Peer::at(&gate.url(), WATCHDOG).await);
    // This loads the script.
    assert!(LOCK.upstream(&peer, 1, "before").acquire(0, Length::Fixed).await);
    gate.close_after(0);
    let interrupted = async {
        until("it was granted", || world.server.exists("orphan")).await;
        peer.ask(1, "interrupt", "lock orphan", "").await
    };
    let (answer, _) = tokio::join!(peer.ask(1, "try-lock", "lock orphan", ""), interrupted);
    assert!(answer.starts_with("error"), "{answer}");
    world.server.forget_calls();
    gate.open();
    // Three renewals per lease.
    until("three leases went by", || world.server.calls_of("pexpire") >= 9).await;
    assert!(world.server.exists("orphan"));
}

#[tokio::test(flavor = "local")]
async fn only_upstream_accumulates_renewal_timers() {
    let world = World::new();
    let tick = Duration::from_millis(WATCHDOG / 3);
    let mut upstream = LOCK.upstream(&peer(&world).await, 1, "theirs");
    let lasted = renewals_last(&world, &mut upstream, 30).await;
    assert!(lasted < 15 * tick, "one timer takes twice as long at least: {lasted:?}");
    assert!(upstream.release().await);
    let mut native = LOCK.native(&world, "ours", Rc::new(Silent)).await;
    let lasted = renewals_last(&world, &mut native, 4).await;
    assert!(lasted >= 3 * tick, "there is more than one timer: {lasted:?}");
}

/// The time for `renewals` renewals, after thirty acquire and release cycles.
async fn renewals_last(world: &World, caller: &mut dyn Caller, renewals: u64) -> Duration {
    for _ in 0..30 {
        assert!(caller.acquire(0, Length::Renewed).await && caller.release().await);
    }
    assert!(caller.acquire(0, Length::Renewed).await);
    let began = Instant::now();
    world.server.forget_calls();
    until("it was renewed", || world.server.calls_of("pexpire") >= renewals).await;
    began.elapsed()
}

#[tokio::test(flavor = "local")]
async fn upstream_stops_renewing_a_writer_after_its_read_release() {
    let world = World::new();
    let peer = peer(&world).await;
    let mut writer = WRITER.upstream(&peer, 1, "nested");
    let mut same = READER.upstream(&peer, 1, "nested");
    assert!(writer.acquire(0, Length::Renewed).await && same.acquire(0, Length::Renewed).await);
    assert!(same.release().await);
    until("its lease has ended", || !world.server.exists("nested")).await;
    assert!(!writer.release().await, "it believed that it held the lock");
}

#[tokio::test(flavor = "local")]
async fn interrupted_upstream_waiter_stays_in_the_queue() {
    let world = World::new();
    let peer = peer(&world).await;
    let mut holder = FAIR_LOCK.native(&world, "left", Rc::new(Silent)).await;
    assert!(holder.acquire(0, Length::Fixed).await);
    let interrupted = async {
        until("it waits", || world.server.calls_of("pttl") >= 2).await;
        peer.ask(1, "interrupt", "fair-lock left", "").await
    };
    let waiting = peer.ask(1, "try-lock", "fair-lock left", "30000 60000");
    let (answer, _) = tokio::join!(waiting, interrupted);
    assert!(answer.starts_with("error"), "{answer}");
    assert!(holder.release().await);
    // The lock is free, but the stale queue entry blocks it.
    assert!(!world.server.exists("left") && !holder.acquire(0, Length::Fixed).await);
}

#[tokio::test(flavor = "local")]
async fn only_upstream_spins_behind_a_crashed_head() {
    let world = World::new();
    let server = &world.server;
    // Simulate a crashed waiter at the head of the queue of a free lock.
    let now: (u64, u64) = server.ask(&["TIME"]);
    let deadline = ((now.0 + 600) * 1_000).to_string();
    server.ask::<()>(&["RPUSH", "redisson_lock_queue:{spun}", "dead"]);
    server.ask::<()>(&["ZADD", "redisson_lock_timeout:{spun}", &deadline, "dead"]);
    let mut upstream = FAIR_LOCK.upstream(&peer(&world).await, 1, "spun");
    assert!(!upstream.acquire(3_000, Length::Fixed).await);
    assert!(server.calls_of("evalsha") > 100, "{}", server.calls());
    let mut native = FAIR_LOCK.native(&world, "spun", Rc::new(Silent)).await;
    server.forget_calls();
    assert!(!native.acquire(3_000, Length::Fixed).await);
    // Ten attempts per second, plus joining and leaving the queue.
    assert!(server.calls_of("evalsha") < 40, "{}", server.calls());
}

#[tokio::test(flavor = "local")]
async fn upstream_multi_lock_confuses_lease_units_on_retry() {
    let world = World::new();
    let nodes = world.servers(entry(MULTI_LOCK.strategy));
    let peer = Peer::start(&nodes, WATCHDOG).await;
    // Another client holds the second node.
    nodes[1].ask::<()>(&["HSET", "seconds", "somebody", "1"]);
    let grown = until("its lease has grown", || {
        // The requested lease is two seconds.
        nodes[0].ask::<i64>(&["PTTL", "seconds"]) > 60_000
    });
    tokio::select! {
        answer = peer.ask(1, "lock", "multi-lock seconds", "2") => panic!("it was taken: {answer}"),
        () = grown => {}
    }
}
