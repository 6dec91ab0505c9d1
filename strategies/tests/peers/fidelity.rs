//! Verifies that lockbench sends the same commands in the same order as upstream, and that both
//! match the snapshots.
//!
//! Two clients run these cases with a 60 s lease:
//!
//! - **First use** and **Free**: acquire and release, before and after the server has cached the
//!   scripts.
//! - **Nested**: one worker acquires twice and releases twice.
//! - **Contended**: the second client waits, acquires and releases.
//! - **Ten waiters**: ten of its threads do so. Only command counts are compared, and locks with
//!   nondeterministic retries skip this case.
//! - **Giving up**: the second client tries once, then times out after 2 s.
//! - **Renewed**: a watchdog with a 4 s timeout renews the lock until release.
//!
//! Traces omit `PING`, collapse consecutive identical calls, and cover only the first server of a
//! three-server lock. Indented lines ran inside a script, and times are in milliseconds.
//! Placeholders replace variable values: `SHA` and `SCRIPT` (hash and text, which differ because
//! lockbench has its own scripts), `HOLDER` and `OTHER` (`uuid:thread`),
//! `LATCH` and `16..20s` (latch key and TTL), `TIME` (timestamp), `LEFT` (remaining lease) and
//! `PERMIT` (permit ID). `""` is an empty argument.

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

/// The number of threads of the contending client.
const THREADS: u32 = 10;

/// A test case: the lock modes of the holder and the contender, and the steps to run.
#[derive(Clone, Copy)]
struct Case {
    /// The name of its snapshot.
    title: &'static str,
    holder: Kind,
    other: Kind,
    steps: &'static [&'static str],
    /// A command and the call count that show that the contender is waiting.
    waits: (&'static str, u64),
    /// The number of script calls after which all its threads are waiting, usually two per thread.
    all_wait: u32,
    key: &'static str,
}

impl Case {
    const fn of(kind: Kind) -> Self {
        let title = kind.strategy;
        let steps = &STEPS;
        let all_wait = 2 * THREADS;
        Self { title, holder: kind, other: kind, steps, waits: ("pttl", 2), all_wait, key: "item" }
    }
}

/// Two clients of the same implementation on one server.
struct Scene {
    case: Case,
    world: World,
    holder: Box<dyn Caller>,
    /// The threads of the contending client. Most steps use only one.
    others: Vec<Box<dyn Caller>>,
}

impl Scene {
    async fn native(case: Case) -> Self {
        let world = World::new();
        let holder = Box::new(case.holder.native(&world, case.key, Rc::new(Silent)).await);
        let strategy = entry(case.other.strategy);
        let instance = world.instance(strategy, &Value::Null, Rc::new(Silent)).await;
        let others = case.other.workers(instance, case.key, THREADS).await;
        let others = others.into_iter().map(|other| -> Box<dyn Caller> { Box::new(other) });
        let others = others.collect();
        Self { case, world, holder, others }
    }

    async fn upstream(case: Case) -> Self {
        let world = World::new();
        let servers = world.servers(entry(case.holder.strategy));
        let peer = async || Rc::new(Peer::start(&servers, WATCHDOG).await);
        let holder = Box::new(case.holder.upstream(&peer().await, 1, case.key));
        let peer = peer().await;
        let other =
            |thread| -> Box<dyn Caller> { Box::new(case.other.upstream(&peer, thread, case.key)) };
        let others = (1..=THREADS).map(other).collect();
        Self { case, world, holder, others }
    }

    /// The servers of the lock.
    fn servers(&self) -> Vec<&RedisServer> {
        self.world.servers(entry(self.case.holder.strategy))
    }

    /// Runs all steps. For each, returns the commands that the first server received from the
    /// holder and from the contender.
    async fn run_steps(mut self) -> Vec<[String; 2]> {
        let mut monitor = Monitor::start(self.servers()[0]).await;
        let mut traces = Vec::new();
        for title in self.case.steps {
            match *title {
                "First use" | "Free" => self.free().await,
                "Nested" => self.nested().await,
                "Contended" => self.contended().await,
                TEN_WAITERS => self.ten_waiters().await,
                "Giving up" => self.gives_up().await,
                "Renewed" => self.renewed().await,
                other => unreachable!("no such act: {other}"),
            }
            let all = monitor.take_commands().await;
            let is_in_order = *title != TEN_WAITERS;
            traces.push(if is_in_order { all } else { all.map(|traces| counted(&traces)) });
        }
        traces
    }

    /// Waits until no unlock latch key or subscription remains.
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
        // Let a little of the lease elapse, so that the remaining TTL is always normalized the same
        // way.
        tokio::time::sleep(Duration::from_millis(5)).await;
        for _ in 0..2 {
            assert!(self.holder.release().await);
            self.quiet().await;
        }
    }

    async fn contended(&mut self) {
        assert!(self.holder.acquire(0, Length::Fixed).await);
        self.servers()[0].forget_calls();
        let Self { case, world, holder, others } = self;
        let server = world.servers(entry(case.holder.strategy))[0];
        let [other, observer, ..] = &mut others[..] else { unreachable!("there are {THREADS}") };
        let release = async {
            // The first attempt, and the one after subscribing.
            until("the other waits", || server.calls_of(case.waits.0) >= case.waits.1).await;
            if case.other.strategy == WRITER.strategy {
                // The broadcast reaches only upstream threads that are already asleep.
                observer.wait_until_asleep(1).await;
            }
            assert!(holder.release().await);
        };
        let (granted, ()) = tokio::join!(other.acquire(30_000, Length::Fixed), release);
        assert!(granted);
        self.quiet().await;
        assert!(self.others[0].release().await);
        self.quiet().await;
    }

    async fn ten_waiters(&mut self) {
        assert!(self.holder.acquire(0, Length::Fixed).await);
        let server = self.world.servers(entry(self.case.holder.strategy))[0];
        let all_wait = u64::from(self.case.all_wait);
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
        // The acquire and two renewals.
        until("it was renewed twice", || server.calls_of("pexpire") >= 3).await;
        assert!(self.holder.release().await);
        self.quiet().await;
    }
}

/// The step whose commands are only counted, because their order is nondeterministic.
const TEN_WAITERS: &str = "Ten waiters";

const STEPS: [&str; 7] =
    ["First use", "Free", "Nested", "Contended", TEN_WAITERS, "Giving up", "Renewed"];

/// Steps for semaphores, which are neither re-entrant nor renewed.
const PERMITS: [&str; 5] = [STEPS[0], STEPS[1], STEPS[3], STEPS[4], STEPS[5]];

/// Steps for locks whose waiters retry concurrently, a nondeterministic number of times.
const WITHOUT_TEN_WAITERS: [&str; 6] = [STEPS[0], STEPS[1], STEPS[2], STEPS[3], STEPS[5], STEPS[6]];

/// Steps without contention, for a lock that repeats its rounds until the acquire timeout.
const UNCONTENDED: [&str; 4] = [STEPS[0], STEPS[1], STEPS[2], STEPS[6]];

/// Compares lockbench's commands with upstream's, and with the snapshot.
async fn assert_commands_match_upstream(case: Case) {
    let native = Scene::native(case).await.run_steps().await;
    let upstream = Scene::upstream(case).await.run_steps().await;
    let mut blocks = Vec::new();
    for ((act, native), upstream) in case.steps.iter().zip(&native).zip(&upstream) {
        let about = format!("{}: {act}", case.title);
        assert_eq!(once(&native[0]), once(&upstream[0]), "{about}: the holder");
        assert_eq!(once(&native[1]), once(&upstream[1]), "{about}: the other");
        blocks.push(block(act, native));
    }
    snapshot::check(case.title, &blocks.join("\n"));
}

#[tokio::test(flavor = "local")]
async fn redisson_lock_commands_match_upstream() {
    assert_commands_match_upstream(Case::of(LOCK)).await;
}

#[tokio::test(flavor = "local")]
async fn redisson_fair_lock_commands_match_upstream() {
    assert_commands_match_upstream(Case::of(FAIR_LOCK)).await;
}

#[tokio::test(flavor = "local")]
async fn redis_pubsub_lock_commands_match_upstream() {
    // Only one thread of a registry contacts the server. The others wait on a local lock.
    let waits = ("get", 2);
    let all_wait = 2;
    let case = Case { waits, all_wait, key: "lockbench:item", ..Case::of(REGISTRY) };
    assert_commands_match_upstream(case).await;
}

mod slow {
    use super::*;

    #[tokio::test(flavor = "local")]
    async fn redisson_fenced_lock_commands_match_upstream() {
        let kind = Kind::exclusive("redisson-fenced-lock", "fenced-lock");
        assert_commands_match_upstream(Case::of(kind)).await;
    }

    #[tokio::test(flavor = "local")]
    async fn redisson_multi_lock_commands_match_upstream() {
        assert_commands_match_upstream(Case::of(MULTI_LOCK)).await;
    }

    #[tokio::test(flavor = "local")]
    async fn redisson_permit_semaphore_commands_match_upstream() {
        let case = Case { steps: &PERMITS, waits: ("zrange", 2), ..Case::of(permit_semaphore(1)) };
        assert_commands_match_upstream(case).await;
    }

    #[tokio::test(flavor = "local")]
    async fn redisson_read_write_lock_commands_match_upstream() {
        let title = "redisson-read-write-lock-writer";
        let case = Case { title, other: READER, steps: &WITHOUT_TEN_WAITERS, ..Case::of(WRITER) };
        assert_commands_match_upstream(case).await;
        let title = "redisson-read-write-lock-reader";
        assert_commands_match_upstream(Case { title, holder: READER, other: WRITER, ..case }).await;
    }

    #[tokio::test(flavor = "local")]
    async fn redisson_red_lock_commands_match_upstream() {
        assert_commands_match_upstream(Case { steps: &UNCONTENDED, ..Case::of(RED_LOCK) }).await;
    }

    #[tokio::test(flavor = "local")]
    async fn redisson_semaphore_commands_match_upstream() {
        let case = Case { steps: &PERMITS, waits: ("get", 3), ..Case::of(semaphore(1)) };
        assert_commands_match_upstream(case).await;
    }

    #[tokio::test(flavor = "local")]
    async fn redisson_spin_lock_commands_match_upstream() {
        let kind = Kind::exclusive("redisson-spin-lock", "spin-lock");
        assert_commands_match_upstream(Case { steps: &WITHOUT_TEN_WAITERS, ..Case::of(kind) })
            .await;
    }
}
