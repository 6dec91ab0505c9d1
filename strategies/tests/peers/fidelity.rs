//! The same commands in the same order as the original, scene by scene, and as the snapshots record them.

use std::rc::Rc;
use std::time::Duration;

use serde_json::Value;
use strategies::probe::Silent;
use test_servers::RedisServer;
use tokio::task::JoinSet;

use crate::peers::callers::{
    Caller, FAIR_LOCK, Kind, LOCK, Length, MULTI_LOCK, READER, RED_LOCK, REGISTRY, WATCHDOG,
    WRITER, permit_semaphore, semaphore,
};
use crate::peers::listing::{block, counted, once};
use crate::peers::peer::Peer;
use crate::peers::trace::Monitor;
use crate::support::{World, entry, snapshot, until};

/// How many threads the other has.
const THREADS: u32 = 10;

/// Two ways to hold one lock, and what of them is played.
#[derive(Clone, Copy)]
struct Cast {
    /// The name of its snapshot.
    title: &'static str,
    holder: Kind,
    other: Kind,
    acts: &'static [&'static str],
    /// How often the other has sent which command when it waits.
    waits: (&'static str, u64),
    /// How many scripts all its threads have sent when they wait: the same two tries each, as a rule.
    all_wait: u32,
    key: &'static str,
}

impl Cast {
    const fn of(kind: Kind) -> Self {
        let (title, acts, all_wait) = (kind.strategy, &ACTS, 2 * THREADS);
        Self { title, holder: kind, other: kind, acts, waits: ("pttl", 2), all_wait, key: "item" }
    }
}

/// Two clients on one server, both ours or both the original's.
struct Scene {
    cast: Cast,
    world: World,
    holder: Box<dyn Caller>,
    /// The threads of the other; mostly one of them is enough.
    others: Vec<Box<dyn Caller>>,
}

impl Scene {
    async fn ours(cast: Cast) -> Self {
        let world = World::new();
        let holder = Box::new(cast.holder.ours(&world, cast.key, Rc::new(Silent)).await);
        let strategy = entry(cast.other.strategy);
        let instance = world.instance(strategy, &Value::Null, Rc::new(Silent)).await;
        let others = cast.other.workers(instance, cast.key, THREADS).await;
        let others = others.into_iter().map(|other| -> Box<dyn Caller> { Box::new(other) });
        let others = others.collect();
        Self { cast, world, holder, others }
    }

    async fn theirs(cast: Cast) -> Self {
        let world = World::new();
        let servers = world.servers(entry(cast.holder.strategy));
        let peer = async || Rc::new(Peer::start(&servers, WATCHDOG).await);
        let holder = Box::new(cast.holder.theirs(&peer().await, 1, cast.key));
        let peer = peer().await;
        let other =
            |thread| -> Box<dyn Caller> { Box::new(cast.other.theirs(&peer, thread, cast.key)) };
        let others = (1..=THREADS).map(other).collect();
        Self { cast, world, holder, others }
    }

    /// The servers of the lock.
    fn servers(&self) -> Vec<&RedisServer> {
        self.world.servers(entry(self.cast.holder.strategy))
    }

    /// Plays all acts; what the first server was told in each, by the holder and by the other.
    async fn play(mut self) -> Vec<[String; 2]> {
        let mut monitor = Monitor::start(self.servers()[0]).await;
        let mut told = Vec::new();
        for title in self.cast.acts {
            match *title {
                "First use" | "Free" => self.free().await,
                "Nested" => self.nested().await,
                "Contended" => self.contended().await,
                TEN_WAITERS => self.crowded().await,
                "Giving up" => self.gives_up().await,
                "Renewed" => self.renewed().await,
                other => unreachable!("no such act: {other}"),
            }
            let all = monitor.told().await;
            let is_in_order = *title != TEN_WAITERS;
            told.push(if is_in_order { all } else { all.map(|told| counted(&told)) });
        }
        told
    }

    /// Nothing is under way any more: no latch, no listener.
    async fn quiet(&self) {
        for server in self.servers() {
            until("all is quiet", || {
                server.ask::<Vec<String>>(&["PUBSUB", "CHANNELS"]).is_empty()
                    && server.keys().iter().all(|key| !key.contains("latch"))
            })
            .await;
        }
    }

    async fn free(&mut self) {
        assert!(self.holder.acquire(0, Length::Fixed).await);
        assert!(self.holder.release().await);
        self.quiet().await;
    }

    async fn nested(&mut self) {
        for _ in 0..2 {
            assert!(self.holder.acquire(0, Length::Fixed).await);
        }
        // A little of the lease has to be gone, so that what is left of it looks the same each time.
        tokio::time::sleep(Duration::from_millis(5)).await;
        for _ in 0..2 {
            assert!(self.holder.release().await);
            self.quiet().await;
        }
    }

    async fn contended(&mut self) {
        assert!(self.holder.acquire(0, Length::Fixed).await);
        self.servers()[0].forget_calls();
        let Self { cast, world, holder, others } = self;
        let server = world.servers(entry(cast.holder.strategy))[0];
        let [other, onlooker, ..] = &mut others[..] else { unreachable!("there are {THREADS}") };
        let release = async {
            // The try that found it taken, and the one after subscribing.
            until("the other waits", || server.calls_of(cast.waits.0) >= cast.waits.1).await;
            if cast.other.strategy == WRITER.strategy {
                // Its message is for all, and reaches only those of the original who sleep already.
                onlooker.sees_asleep(1).await;
            }
            assert!(holder.release().await);
        };
        let (granted, ()) = tokio::join!(other.acquire(30_000, Length::Fixed), release);
        assert!(granted);
        self.quiet().await;
        assert!(self.others[0].release().await);
        self.quiet().await;
    }

    async fn crowded(&mut self) {
        assert!(self.holder.acquire(0, Length::Fixed).await);
        let server = self.world.servers(entry(self.cast.holder.strategy))[0];
        let all_wait = u64::from(self.cast.all_wait);
        server.forget_calls();
        let mut waiting = JoinSet::new();
        for mut other in self.others.drain(..) {
            waiting.spawn_local(async move {
                assert!(other.acquire(30_000, Length::Fixed).await);
                assert!(other.release().await);
                other
            });
        }
        until("all wait", || server.calls_of("evalsha") >= all_wait).await;
        assert!(self.holder.release().await);
        self.others = waiting.join_all().await;
        self.quiet().await;
    }

    async fn gives_up(&mut self) {
        assert!(self.holder.acquire(0, Length::Fixed).await);
        assert!(!self.others[0].acquire(0, Length::Fixed).await);
        assert!(!self.others[0].acquire(2_000, Length::Fixed).await);
        self.quiet().await;
        assert!(self.holder.release().await);
        self.quiet().await;
    }

    async fn renewed(&mut self) {
        self.servers()[0].forget_calls();
        assert!(self.holder.acquire(0, Length::Renewed).await);
        let server = self.servers()[0];
        // The grant, and two renewals.
        until("it was renewed twice", || server.calls_of("pexpire") >= 3).await;
        assert!(self.holder.release().await);
        self.quiet().await;
    }
}

/// The act whose commands are counted: among ten there is no order.
const TEN_WAITERS: &str = "Ten waiters";

const ACTS: [&str; 7] =
    ["First use", "Free", "Nested", "Contended", TEN_WAITERS, "Giving up", "Renewed"];

/// For locks that one worker cannot have twice and nobody renews.
const PERMITS: [&str; 5] = [ACTS[0], ACTS[1], ACTS[3], ACTS[4], ACTS[5]];

/// For locks of whose waiters several try again at once, as often as chance has it.
const NO_CROWD: [&str; 6] = [ACTS[0], ACTS[1], ACTS[2], ACTS[3], ACTS[5], ACTS[6]];

/// For a lock that asks several servers in vain, as often as patience allows.
const TOGETHER: [&str; 4] = [ACTS[0], ACTS[1], ACTS[2], ACTS[6]];

/// Holds our two callers against the original's, and the snapshot against both.
async fn sends_what_the_original_sends(cast: Cast) {
    let ours = Scene::ours(cast).await.play().await;
    let theirs = Scene::theirs(cast).await.play().await;
    let mut blocks = Vec::new();
    for ((act, ours), theirs) in cast.acts.iter().zip(&ours).zip(&theirs) {
        let about = format!("{}: {act}", cast.title);
        assert_eq!(once(&ours[0]), once(&theirs[0]), "{about}: the holder");
        assert_eq!(once(&ours[1]), once(&theirs[1]), "{about}: the other");
        blocks.push(block(act, ours));
    }
    snapshot::check(cast.title, &blocks.join("\n"));
}

#[tokio::test(flavor = "local")]
async fn redisson_lock_sends_what_the_original_sends() {
    sends_what_the_original_sends(Cast::of(LOCK)).await;
}

#[tokio::test(flavor = "local")]
async fn redisson_spin_lock_sends_what_the_original_sends() {
    let kind = Kind::exclusive("redisson-spin-lock", "spin-lock");
    sends_what_the_original_sends(Cast { acts: &NO_CROWD, ..Cast::of(kind) }).await;
}

#[tokio::test(flavor = "local")]
async fn redisson_fair_lock_sends_what_the_original_sends() {
    sends_what_the_original_sends(Cast::of(FAIR_LOCK)).await;
}

#[tokio::test(flavor = "local")]
async fn redisson_fenced_lock_sends_what_the_original_sends() {
    let kind = Kind::exclusive("redisson-fenced-lock", "fenced-lock");
    sends_what_the_original_sends(Cast::of(kind)).await;
}

#[tokio::test(flavor = "local")]
async fn redisson_read_write_lock_sends_what_the_original_sends() {
    let title = "redisson-read-write-lock-writer";
    let cast = Cast { title, other: READER, acts: &NO_CROWD, ..Cast::of(WRITER) };
    sends_what_the_original_sends(cast).await;
    let title = "redisson-read-write-lock-reader";
    sends_what_the_original_sends(Cast { title, holder: READER, other: WRITER, ..cast }).await;
}

#[tokio::test(flavor = "local")]
async fn redisson_semaphore_sends_what_the_original_sends() {
    let cast = Cast { acts: &PERMITS, waits: ("get", 3), ..Cast::of(semaphore(1)) };
    sends_what_the_original_sends(cast).await;
}

#[tokio::test(flavor = "local")]
async fn redisson_permit_semaphore_sends_what_the_original_sends() {
    let cast = Cast { acts: &PERMITS, waits: ("zrange", 2), ..Cast::of(permit_semaphore(1)) };
    sends_what_the_original_sends(cast).await;
}

#[tokio::test(flavor = "local")]
async fn redisson_multi_lock_sends_what_the_original_sends() {
    sends_what_the_original_sends(Cast::of(MULTI_LOCK)).await;
}

#[tokio::test(flavor = "local")]
async fn redisson_red_lock_sends_what_the_original_sends() {
    sends_what_the_original_sends(Cast { acts: &TOGETHER, ..Cast::of(RED_LOCK) }).await;
}

#[tokio::test(flavor = "local")]
async fn redis_pubsub_lock_sends_what_the_original_sends() {
    // Of the threads of a registry one asks the server, and the others wait for him.
    let (waits, all_wait) = (("get", 2), 2);
    let cast = Cast { waits, all_wait, key: "lockbench:item", ..Cast::of(REGISTRY) };
    sends_what_the_original_sends(cast).await;
}
