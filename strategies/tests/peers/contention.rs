//! Interoperability tests in which lockbench's client and the upstream library contend for one key.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use nix::sys::signal::Signal;
use strategies::probe::{Silent, WakeUp};
use test_servers::RedisServer;
use tokio::task::JoinSet;

use crate::peers::callers::{
    Caller, FAIR_LOCK, Kind, LOCK, Length, MULTI_LOCK, READER, RED_LOCK, REGISTRY, WATCHDOG,
    WRITER, permit_semaphore, semaphore,
};
use crate::peers::peer::Peer;
use crate::support::redisson::{RecordingProbe, left, listeners_of};
use crate::support::{World, entry, until};

/// All exclusive locks.
const FAMILY: [Kind; 8] = [
    LOCK,
    Kind::exclusive("redisson-spin-lock", "spin-lock"),
    FAIR_LOCK,
    Kind::exclusive("redisson-fenced-lock", "fenced-lock"),
    WRITER,
    MULTI_LOCK,
    RED_LOCK,
    REGISTRY,
];

/// The key for a test of `kind`. It has a prefix, because Spring's registry requires one.
fn key(kind: Kind) -> String {
    format!("lockbench:{}", kind.upstream)
}

async fn peer(world: &World) -> Rc<Peer> {
    Rc::new(Peer::start(&[&world.server], WATCHDOG).await)
}

/// A peer connected to all servers that `kind` uses.
async fn peer_for(world: &World, kind: Kind) -> Rc<Peer> {
    Rc::new(Peer::start(&world.servers(entry(kind.strategy)), WATCHDOG).await)
}

/// The current and maximum number of holders in the critical section.
#[derive(Debug, Default)]
struct Section {
    inside: Cell<u32>,
    most: Cell<u32>,
}

async fn enter_and_leave(mut caller: Box<dyn Caller>, section: Rc<Section>, cycles: u32) {
    for cycle in 0..cycles {
        let length = if cycle % 2 == 0 { Length::Fixed } else { Length::Renewed };
        assert!(caller.acquire(60_000, length).await);
        section.inside.set(section.inside.get() + 1);
        section.most.set(section.most.get().max(section.inside.get()));
        tokio::time::sleep(Duration::from_millis(1)).await;
        section.inside.set(section.inside.get() - 1);
        assert!(caller.release().await);
    }
}

/// Runs three contending callers of each implementation, and returns the maximum number of
/// concurrent holders.
async fn max_holders(world: &World, peer: &Rc<Peer>, kind: Kind) -> u32 {
    let section = Rc::new(Section::default());
    let mut working = JoinSet::new();
    for worker in 0..3 {
        let native = kind.native(world, &key(kind), Rc::new(Silent)).await;
        let upstream = kind.upstream(peer, worker, &key(kind));
        working.spawn_local(enter_and_leave(Box::new(native), Rc::clone(&section), 20));
        working.spawn_local(enter_and_leave(Box::new(upstream), Rc::clone(&section), 20));
    }
    while let Some(ended) = working.join_next().await {
        ended.unwrap();
    }
    for server in world.servers(entry(kind.strategy)) {
        until("no channel is left", || {
            server.ask::<Vec<String>>(&["PUBSUB", "CHANNELS"]).is_empty()
        })
        .await;
    }
    section.most.get()
}

#[tokio::test(flavor = "local")]
async fn implementations_exclude_each_other_and_leak_nothing() {
    let world = World::new();
    for kind in FAMILY {
        let peer = peer_for(&world, kind).await;
        assert_eq!(max_holders(&world, &peer, kind).await, 1, "{kind:?}");
        for server in world.servers(entry(kind.strategy)) {
            until("no lock is left", || !server.exists(&key(kind))).await;
        }
    }
}

#[tokio::test(flavor = "local")]
async fn implementations_share_semaphore_permits() {
    let world = World::new();
    let peer = peer(&world).await;
    for kind in [semaphore(3), permit_semaphore(3)] {
        assert_eq!(max_holders(&world, &peer, kind).await, 3, "{kind:?}");
        assert_eq!(world.server.ask::<u32>(&["GET", &key(kind)]), 3, "{kind:?}");
        // Two lockbench holds and one upstream hold use all permits.
        let mut native = kind.native(&world, &key(kind), Rc::new(Silent)).await;
        let mut upstream = kind.upstream(&peer, 1, &key(kind));
        assert!(native.acquire(0, Length::Fixed).await && native.acquire(0, Length::Fixed).await);
        assert!(upstream.acquire(0, Length::Fixed).await);
        assert!(
            !upstream.acquire(0, Length::Fixed).await && !native.acquire(0, Length::Fixed).await
        );
        assert!(upstream.release().await && native.release().await && native.release().await);
        assert_eq!(world.server.ask::<u32>(&["GET", &key(kind)]), 3, "{kind:?}");
    }
}

#[tokio::test(flavor = "local")]
async fn reentry_keeps_the_other_implementation_out() {
    let world = World::new();
    for kind in FAMILY {
        let peer = peer_for(&world, kind).await;
        let mut native = kind.native(&world, &key(kind), Rc::new(Silent)).await;
        let mut upstream = kind.upstream(&peer, 1, &key(kind));
        take_turns(&mut native, &mut upstream).await;
        take_turns(&mut upstream, &mut native).await;
    }
}

async fn take_turns(holder: &mut impl Caller, other: &mut impl Caller) {
    assert!(holder.acquire(0, Length::Fixed).await);
    assert!(holder.acquire(0, Length::Fixed).await);
    assert!(!other.acquire(0, Length::Fixed).await);
    assert!(holder.release().await);
    assert!(!other.acquire(0, Length::Fixed).await);
    assert!(holder.release().await);
    assert!(other.acquire(0, Length::Fixed).await);
    assert!(other.release().await);
}

/// The single-server locks with pub/sub wake-ups, each with the command that a failed attempt runs.
const NOTIFYING: [(Kind, &str); 5] = [
    (LOCK, "pttl"),
    (FAIR_LOCK, "pttl"),
    (WRITER, "pttl"),
    (semaphore(1), "get"),
    (permit_semaphore(1), "zrange"),
];

#[tokio::test(flavor = "local")]
async fn implementations_wake_each_other_by_pub_sub() {
    let world = World::new();
    let peer = peer(&world).await;
    for (kind, attempt_command) in NOTIFYING {
        wake_each_other(&world, &peer, kind, attempt_command).await;
        world.server.ask::<()>(&["FLUSHALL"]);
    }
}

#[tokio::test(flavor = "local")]
async fn implementations_wake_each_other_on_multi_server_locks() {
    let world = World::new();
    let peer = peer_for(&world, MULTI_LOCK).await;
    wake_each_other(&world, &peer, MULTI_LOCK, "pttl").await;
}

async fn wake_each_other(world: &World, peer: &Rc<Peer>, kind: Kind, attempt_command: &str) {
    let server = world.servers(entry(kind.strategy))[0];
    let recorded = Rc::new(RecordingProbe::default());
    let mut native = kind.native(world, "item", Rc::clone(&recorded) as _).await;
    let mut upstream = kind.upstream(peer, 1, "item");
    assert!(upstream.acquire(0, Length::Fixed).await);
    // A client's first acquire of a semaphore also reads the number of permits.
    assert!(!native.acquire(0, Length::Fixed).await);
    hand_over(server, attempt_command, &mut upstream, &mut native, async {}).await;
    // A multi-lock may also have to wait on later servers.
    let woken = recorded.woken.take();
    assert!(!woken.is_empty() && woken.iter().all(|by| *by == WakeUp::Message), "{kind:?}");
    // The lease is a minute, so only lockbench's message can wake the upstream waiter in time. A
    // writer's broadcast reaches only upstream threads that are already asleep.
    let mut observer = kind.upstream(peer, 2, "item");
    hand_over(server, attempt_command, &mut native, &mut upstream, observer.wait_until_asleep(1))
        .await;
    assert!(upstream.release().await);
}

async fn hand_over(
    server: &RedisServer,
    attempt_command: &str,
    holder: &mut impl Caller,
    waiter: &mut impl Caller,
    asleep: impl Future<Output = ()>,
) {
    server.forget_calls();
    let release = async {
        // The first attempt, and the one after subscribing.
        until("it waits", || server.calls_of(attempt_command) >= 2).await;
        asleep.await;
        assert!(holder.release().await);
    };
    let (granted, ()) = tokio::join!(waiter.acquire(15_000, Length::Fixed), release);
    assert!(granted);
    let channels = || server.ask::<Vec<String>>(&["PUBSUB", "CHANNELS"]);
    until("it listens no longer", || channels().is_empty()).await;
}

/// Pairs of the lock that a crashed client holds and the lock that another waits for.
const CRASHES: [(Kind, Kind); 5] = [
    (LOCK, LOCK),
    (FAIR_LOCK, FAIR_LOCK),
    (WRITER, READER),
    (READER, WRITER),
    (MULTI_LOCK, MULTI_LOCK),
];

#[tokio::test(flavor = "local")]
async fn crashed_upstream_holder_expires_after_its_lease() {
    let world = World::new();
    for (kind, next) in CRASHES {
        let peer = peer_for(&world, kind).await;
        let key = &key(kind);
        let mut upstream = kind.upstream(&peer, 1, key);
        assert!(upstream.acquire(0, Length::Renewed).await);
        let mut native = next.native(&world, key, Rc::new(Silent)).await;
        // The lock is renewed, so waiting for 1.5 leases is not enough.
        assert!(!native.acquire(WATCHDOG * 3 / 2, Length::Fixed).await, "{kind:?}");
        drop(upstream);
        Rc::into_inner(peer).expect("nobody else has it").kill().await;
        assert!(native.acquire(20_000, Length::Fixed).await, "{kind:?}");
        assert!(native.release().await);
    }
}

#[tokio::test(flavor = "local")]
async fn crashed_lockbench_holder_expires_after_its_lease() {
    let world = World::new();
    let alone = peer(&world).await;
    let several = peer_for(&world, MULTI_LOCK).await;
    for (kind, next) in CRASHES {
        let peer = if kind.strategy == MULTI_LOCK.strategy { &several } else { &alone };
        let key = &key(kind);
        let mut native = kind.native(&world, key, Rc::new(Silent)).await;
        assert!(native.acquire(0, Length::Renewed).await);
        let mut upstream = next.upstream(peer, 1, key);
        assert!(!upstream.acquire(WATCHDOG * 3 / 2, Length::Fixed).await, "{kind:?}");
        // Dropping it stops its connections and watchdog without a release.
        drop(native);
        assert!(upstream.acquire(20_000, Length::Fixed).await, "{kind:?}");
        assert!(upstream.release().await);
    }
}

#[tokio::test(flavor = "local")]
async fn readers_of_both_implementations_share_and_exclude_writers() {
    let world = World::new();
    let peer = peer(&world).await;
    let mut readers: [Box<dyn Caller>; 2] = [
        Box::new(READER.native(&world, "read", Rc::new(Silent)).await),
        Box::new(READER.upstream(&peer, 1, "read")),
    ];
    let mut writers: [Box<dyn Caller>; 2] = [
        Box::new(WRITER.native(&world, "read", Rc::new(Silent)).await),
        Box::new(WRITER.upstream(&peer, 2, "read")),
    ];

    for reader in &mut readers {
        // Acquire twice, because a read lock is re-entrant.
        assert!(reader.acquire(0, Length::Fixed).await);
        assert!(reader.acquire(0, Length::Renewed).await);
    }

    // Writers are denied until the last of the four read holds is released.
    for reader in &mut readers {
        for _ in 0..2 {
            for writer in &mut writers {
                assert!(!writer.acquire(0, Length::Fixed).await);
            }
            assert!(reader.release().await);
        }
    }

    for writer in &mut writers {
        assert!(writer.acquire(0, Length::Fixed).await);
        for reader in &mut readers {
            assert!(!reader.acquire(0, Length::Fixed).await);
        }
        assert!(writer.release().await);
    }

    until("nothing is left", || left(&world.server).is_empty()).await;
}

#[tokio::test(flavor = "local")]
async fn upstream_downgrade_does_not_wake_readers() {
    let world = World::new();
    let other = peer(&world).await;
    let peer = peer(&world).await;
    let mut writer = WRITER.upstream(&peer, 1, "downgraded");
    let mut same = READER.upstream(&peer, 1, "downgraded");
    let mut upstream = READER.upstream(&other, 1, "downgraded");
    assert!(writer.acquire(0, Length::Fixed).await && same.acquire(0, Length::Fixed).await);
    let release = async {
        until("it listens", || listeners_of(&world, "redisson_rwlock:{downgraded}") == 1).await;
        until("it looked again", || world.server.calls_of("pttl") >= 3).await;
        assert!(writer.release().await);
        assert_eq!(world.server.ask::<String>(&["HGET", "downgraded", "mode"]), "read");
    };
    // The reader timed out although the lock was available, as a new attempt shows.
    let (granted, ()) = tokio::join!(upstream.acquire(6_000, Length::Fixed), release);
    assert!(!granted);
    assert!(upstream.acquire(0, Length::Fixed).await);
    assert!(upstream.release().await && same.release().await);
}

#[tokio::test(flavor = "local")]
async fn upstream_locks_nodes_sequentially() {
    let world = World::new();
    for kind in [MULTI_LOCK, RED_LOCK] {
        let peer = peer_for(&world, kind).await;
        let nodes = world.servers(entry(kind.strategy));
        let mut upstream = kind.upstream(&peer, 1, "in-turn");
        assert!(upstream.acquire(0, Length::Fixed).await && upstream.release().await);
        nodes[2].forget_calls();
        nodes[1].signal(Signal::SIGSTOP);
        let going_on = async {
            until("the first was asked", || nodes[0].exists("in-turn")).await;
            tokio::time::sleep(Duration::from_millis(200)).await;
            assert_eq!(nodes[2].calls_of("evalsha"), 0, "{kind:?}");
            nodes[1].signal(Signal::SIGCONT);
        };
        let (granted, ()) = tokio::join!(upstream.acquire(0, Length::Fixed), going_on);
        assert!(granted && upstream.release().await, "{kind:?}");
    }
}

#[tokio::test(flavor = "local")]
async fn only_expirable_permits_are_recovered_after_a_crash() {
    let world = World::new();
    let peer = peer(&world).await;
    let kinds = [semaphore(2), permit_semaphore(2)];
    let mut held = kinds.map(|kind| kind.upstream(&peer, 1, &key(kind)));
    for upstream in &mut held {
        assert!(upstream.acquire(0, Length::Short).await);
    }
    drop(held);
    Rc::into_inner(peer).expect("nobody else has it").kill().await;
    for (kind, left) in kinds.into_iter().zip([1, 2]) {
        let mut native = kind.native(&world, &key(kind), Rc::new(Silent)).await;
        for _ in 0..left {
            assert!(native.acquire(20_000, Length::Fixed).await, "{kind:?}");
        }
        assert!(!native.acquire(300, Length::Fixed).await, "{kind:?}");
    }
}
