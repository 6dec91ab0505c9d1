//! Tests the ZooKeeper locks against real servers: ordering, requests, watches and crashes.

use std::cell::{Cell, RefCell};
use std::num::NonZeroU32;
use std::rc::Rc;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use strategies::lock::{
    AcquireRequest, Extension, LeasePolicy, LockClient, LockInstance, Mode, Release,
};
use strategies::probe::{Probe, Silent};
use test_servers::{ZooKeeperEnsemble, time_limit};
use tokio::task::JoinSet;

use crate::support;
use crate::support::{block_on, entry, granted, is_denied, request, until};

/// The two locks that differ only in what they watch.
const BOTH: [&str; 2] = ["zookeeper-mutex", "zookeeper-herd"];

/// Counts the waiters that join the queue.
#[derive(Default)]
struct Queued {
    count: Cell<usize>,
}

impl Probe for Queued {
    fn enqueued(&self, place: u64) {
        assert!(place > 0, "the first does not queue");
        self.count.set(self.count.get() + 1);
    }
}

async fn open(
    ensemble: &ZooKeeperEnsemble,
    name: &str,
    options: Value,
    probe: Rc<dyn Probe>,
) -> Box<dyn LockInstance> {
    let endpoints = support::zookeeper(&ensemble.connect_string());
    support::open(entry(name), &options, endpoints, "i", probe).await.unwrap()
}

/// One worker in an instance of its own.
async fn alone(
    ensemble: &ZooKeeperEnsemble,
    name: &str,
) -> (Box<dyn LockInstance>, Box<dyn LockClient>) {
    let instance = open(ensemble, name, Value::Null, Rc::new(Silent)).await;
    let client = instance.client(0).await.unwrap();
    (instance, client)
}

/// The requests that the server received during `work`, excluding those that read the counter.
async fn requests(ensemble: &ZooKeeperEnsemble, work: impl AsyncFnOnce()) -> u64 {
    let received = || ensemble.first().figure("packets_received");
    let own = received().abs_diff(received());
    let before = received();
    work().await;
    received() - before - own
}

/// The number of data and child watches. `wchs` counts only data watches.
fn watches(ensemble: &ZooKeeperEnsemble) -> u64 {
    ensemble.first().figure("watch_count")
}

#[tokio::test(flavor = "local")]
async fn waiters_are_served_in_fifo_order() {
    let ensemble = ZooKeeperEnsemble::shared();
    for name in BOTH {
        let key = format!("order-{name}");
        let (_instance, mut holder) = alone(ensemble, name).await;
        let lease = granted(holder.acquire(&request(&key, 0, 1)).await);

        let queued = Rc::new(Queued::default());
        let served = Rc::new(RefCell::new(Vec::new()));
        let mut waiting = JoinSet::new();
        for number in 0..20 {
            let probe = Rc::clone(&queued) as Rc<dyn Probe>;
            let instance = open(ensemble, name, Value::Null, probe).await;
            let mut client = instance.client(number).await.unwrap();
            let key = key.clone();
            let served = Rc::clone(&served);
            waiting.spawn_local(async move {
                let lease = granted(client.acquire(&request(&key, 60_000, 1)).await);
                served.borrow_mut().push((number, lease.token.unwrap()));
                assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
                drop(client);
                instance.close().await.unwrap();
            });
            let all = usize::try_from(number).unwrap() + 1;
            until("the next one queues", || queued.count.get() == all).await;
        }

        holder.release(lease).await.unwrap();
        while let Some(ended) = waiting.join_next().await {
            ended.unwrap();
        }

        let served = served.take();
        assert!(served.is_sorted(), "{name}: numbers and tokens rise together: {served:?}");
        assert_eq!(served.len(), 20);
        assert_eq!(ensemble.children(&format!("/{key}")), [""; 0]);
    }
}

/// How many watches of each kind one release fires when a hundred instances wait.
async fn fired_by_one_release(name: &str) -> (u64, u64) {
    let ensemble = ZooKeeperEnsemble::single();
    let (_instance, mut holder) = alone(&ensemble, name).await;
    let lease = granted(holder.acquire(&request("crowded", 0, 1)).await);
    let queued = Rc::new(Queued::default());
    let mut waiting = JoinSet::new();
    for worker in 0..100 {
        let probe = Rc::clone(&queued) as Rc<dyn Probe>;
        let instance = open(&ensemble, name, Value::Null, probe).await;
        let mut client = instance.client(worker).await.unwrap();
        waiting.spawn_local(async move {
            let lease = granted(client.acquire(&request("crowded", 60_000, 1)).await);
            (instance, client, lease)
        });
    }
    until("a hundred wait", || queued.count.get() == 100).await;
    // The herd lock's holder keeps its own watch until another client's arrival fires it.
    until("each of them watches", || watches(&ensemble) == 100).await;
    let figure = |name: &str| ensemble.first().figure(name);
    let fired =
        || (figure("sum_node_deleted_watch_count"), figure("sum_node_children_watch_count"));
    let before = fired();
    holder.release(lease).await.unwrap();
    let after = fired();
    let next = waiting.join_next().await.unwrap().unwrap();
    waiting.abort_all();
    drop(next);
    (after.0 - before.0, after.1 - before.1)
}

#[tokio::test(flavor = "local")]
async fn release_wakes_one_mutex_waiter_but_all_herd_lock_waiters() {
    let (predecessor, parent) = fired_by_one_release("zookeeper-mutex").await;
    assert_eq!((predecessor, parent), (1, 0));
    let (predecessor, parent) = fired_by_one_release("zookeeper-herd").await;
    assert_eq!((predecessor, parent), (0, 100));
}

#[tokio::test(flavor = "local")]
async fn a_free_lock_costs_three_requests_and_a_nested_one_none() {
    let ensemble = ZooKeeperEnsemble::single();
    for name in BOTH {
        let (_instance, mut client) = alone(&ensemble, name).await;
        let asked = request(&format!("counted-{name}"), 0, 1);
        let first = granted(client.acquire(&asked).await);
        client.release(first).await.unwrap();
        // Allow for pings, which an idle client sends every six seconds.
        let cycles = requests(&ensemble, async || {
            for _ in 0..50 {
                let lease = granted(client.acquire(&asked).await);
                assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
            }
        });
        let cycles = cycles.await;
        assert!((150..155).contains(&cycles), "{name}: {cycles}");
        let outer = granted(client.acquire(&asked).await);
        let nested = requests(&ensemble, async || {
            for _ in 0..50 {
                let inner = granted(client.acquire(&asked).await);
                assert_eq!((&inner.owner, inner.token), (&outer.owner, outer.token));
                assert_eq!(client.release(inner).await.unwrap(), Release::Removed);
            }
        });
        let nested = nested.await;
        assert!(nested < 5, "{name}: {nested}");
        assert_eq!(client.release(outer).await.unwrap(), Release::Removed);
    }
}

#[tokio::test(flavor = "local")]
async fn reentrant_lock_is_held_until_the_last_release() {
    let ensemble = ZooKeeperEnsemble::shared();
    let (instance, mut holder) = alone(ensemble, "zookeeper-mutex").await;
    let mut other = instance.client(1).await.unwrap();
    let asked = request("nested", 0, 1);
    let outer = granted(holder.acquire(&asked).await);
    let inner = granted(holder.acquire(&asked).await);
    holder.release(inner).await.unwrap();
    assert!(is_denied(&other.acquire(&asked).await), "the outer grant is still held");
    holder.release(outer).await.unwrap();
    let lease = granted(other.acquire(&asked).await);
    other.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn contended_cycles_and_denials_leave_neither_watches_nor_nodes() {
    let ensemble = ZooKeeperEnsemble::single();
    for name in BOTH {
        let mut working = JoinSet::new();
        for _ in 0..2 {
            let (instance, mut client) = alone(&ensemble, name).await;
            working.spawn_local(async move {
                for _ in 0..100 {
                    let lease = granted(client.acquire(&request("busy", 60_000, 1)).await);
                    client.release(lease).await.unwrap();
                    let tried = client.acquire(&request("busy", 0, 1)).await;
                    if !is_denied(&tried) {
                        client.release(granted(tried)).await.unwrap();
                    }
                }
                (instance, client)
            });
        }
        let mut open = Vec::new();
        while let Some(ended) = working.join_next().await {
            open.push(ended.unwrap());
        }
        // The watches of waiters that timed out are removed in the background.
        until("no watch is left", || watches(&ensemble) == 0).await;
        assert_eq!(ensemble.children("/busy"), [""; 0], "{name}");
        drop(open);
    }
}

#[tokio::test(flavor = "local")]
async fn cancelled_acquire_leaves_the_queue() {
    let ensemble = ZooKeeperEnsemble::shared();
    let (instance, mut holder) = alone(ensemble, "zookeeper-mutex").await;
    let lease = granted(holder.acquire(&request("dropped", 0, 1)).await);
    let mut waiter = instance.client(1).await.unwrap();
    let asked = request("dropped", 60_000, 1);
    let mut waiting = waiter.acquire(&asked);
    let early = tokio::time::timeout(Duration::from_millis(200), &mut waiting).await;
    assert!(early.is_err());
    drop(waiting);
    until("only the holder is left", || ensemble.children("/dropped").len() == 1).await;
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    let lease = granted(waiter.acquire(&asked).await);
    waiter.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn tokens_increase_even_when_sequence_numbers_restart() {
    let ensemble = ZooKeeperEnsemble::shared();
    let (_instance, mut client) = alone(ensemble, "zookeeper-mutex").await;
    let asked = request("a/deep/lock", 0, 1);
    let mut last = 0;
    for _ in 0..3 {
        let lease = granted(client.acquire(&asked).await);
        assert!(lease.owner.ends_with("-lock-0000000000"), "{}", lease.owner);
        assert!(lease.owner.starts_with("_c_"), "{}", lease.owner);
        assert!(lease.token > Some(last));
        last = lease.token.unwrap();
        client.release(lease).await.unwrap();
        ensemble.delete("/a/deep/lock");
    }
}

#[tokio::test(flavor = "local")]
async fn server_clamps_the_session_timeout() {
    let ensemble = ZooKeeperEnsemble::shared();
    for (asked, granted) in [("60s", 40), ("3s", 4), ("10s", 10)] {
        let options = json!({ "session-timeout": asked });
        let instance = open(ensemble, "zookeeper-mutex", options, Rc::new(Silent)).await;
        assert_eq!(instance.session_timeout(), Some(Duration::from_secs(granted)));
        instance.close().await.unwrap();
    }
}

#[tokio::test(flavor = "local")]
async fn closing_releases_held_locks_immediately() {
    let ensemble = ZooKeeperEnsemble::shared();
    let (instance, mut holder) = alone(ensemble, "zookeeper-mutex").await;
    let lease = granted(holder.acquire(&request("closed", 0, 1)).await);
    drop((holder, lease));
    instance.close().await.unwrap();
    let (_instance, mut next) = alone(ensemble, "zookeeper-mutex").await;
    // No wait is needed: `close` ends the 40 s session before it returns.
    let lease = granted(next.acquire(&request("closed", 0, 1)).await);
    next.release(lease).await.unwrap();
}

/// A crashed client holds its lock until its session expires. Closing the connection does not
/// release it.
#[test]
fn a_dead_holder_keeps_the_lock_until_its_session_expires() {
    let ensemble = ZooKeeperEnsemble::start(1, Duration::from_millis(100));
    let options = json!({ "session-timeout": "4s" });
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let runtime = builder.enable_all().build_local(tokio::runtime::LocalOptions::default());
    let runtime = runtime.unwrap();
    let crashed = runtime.block_on(async {
        let instance = open(&ensemble, "zookeeper-mutex", options, Rc::new(Silent)).await;
        let mut client = instance.client(0).await.unwrap();
        let lease = granted(client.acquire(&request("orphan", 0, 1)).await);
        (instance, client, lease)
    });
    // Drop the runtime, so that no task can close the session.
    drop(runtime);
    let died = Instant::now();
    drop(crashed);
    block_on(async {
        let (_instance, mut next) = alone(&ensemble, "zookeeper-mutex").await;
        let lease = granted(next.acquire(&request("orphan", 60_000, 1)).await);
        let waited = died.elapsed();
        assert!(waited > Duration::from_secs(1), "freed by the closed connection: {waited:?}");
        // The session timeout, one tick, and slack for a busy machine.
        assert!(waited < time_limit(Duration::from_millis(4_100 + 8_000)), "{waited:?}");
        next.release(lease).await.unwrap();
    });
}

#[tokio::test(flavor = "local")]
async fn any_lease_is_accepted_and_never_expires() {
    let ensemble = ZooKeeperEnsemble::shared();
    let (_instance, mut client) = alone(ensemble, "zookeeper-mutex").await;
    let millisecond = Duration::from_millis(1);
    for lease in [LeasePolicy::Fixed(millisecond), LeasePolicy::Renewed(millisecond)] {
        let wanted = AcquireRequest {
            key: "endless".into(),
            mode: Mode::Exclusive,
            patience: Duration::ZERO,
            lease,
        };
        let mut lease = granted(client.acquire(&wanted).await);
        assert_eq!(lease.valid_until, strategies::clock::Moment::NEVER);
        let extended = client.extend(&mut lease, millisecond).await.unwrap();
        assert_eq!(extended, Extension::Extended);
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    }
}

#[tokio::test(flavor = "local")]
async fn invalid_path_fails_without_effect() {
    let ensemble = ZooKeeperEnsemble::shared();
    let (_instance, mut client) = alone(ensemble, "zookeeper-mutex").await;
    let error = client.acquire(&request("up/../there", 0, 1)).await.unwrap_err();
    assert_eq!(error.class(), "refused", "{error}");
    let endpoints = support::zookeeper(&format!("{}/no/such", ensemble.connect_string()));
    let opened =
        support::open(entry("zookeeper-mutex"), &Value::Null, endpoints, "i", Rc::new(Silent))
            .await;
    let mut client = opened.unwrap().client(0).await.unwrap();
    let error = client.acquire(&request("lost", 0, 1)).await.unwrap_err();
    assert_eq!(error.class(), "refused", "{error}");
    assert!(error.to_string().contains("chroot"), "{error}");
}

fn in_mode(key: &str, mode: Mode, patience: u64) -> AcquireRequest {
    AcquireRequest { mode, ..request(key, patience, 1) }
}

#[tokio::test(flavor = "local")]
async fn readers_share_and_writers_do_not() {
    let ensemble = ZooKeeperEnsemble::shared();
    let (instance, mut writer) = alone(ensemble, "zookeeper-read-write-lock").await;
    let mut one = instance.client(1).await.unwrap();
    let mut two = instance.client(2).await.unwrap();
    let read = in_mode("shared", Mode::Shared, 0);
    let write = in_mode("shared", Mode::Exclusive, 0);
    let first = granted(one.acquire(&read).await);
    let second = granted(two.acquire(&read).await);
    assert!(is_denied(&writer.acquire(&write).await), "readers are there");
    one.release(first).await.unwrap();
    assert!(is_denied(&writer.acquire(&write).await), "one reader is there");
    two.release(second).await.unwrap();
    let alone = granted(writer.acquire(&write).await);
    assert!(is_denied(&one.acquire(&read).await), "a writer is there");
    assert_eq!(writer.release(alone).await.unwrap(), Release::Removed);
    assert_eq!(ensemble.children("/shared"), [""; 0]);
}

#[tokio::test(flavor = "local")]
async fn reader_does_not_wait_for_later_writers() {
    let ensemble = ZooKeeperEnsemble::shared();
    let queued = Rc::new(Queued::default());
    let probe = Rc::clone(&queued) as Rc<dyn Probe>;
    let instance = open(ensemble, "zookeeper-read-write-lock", Value::Null, probe).await;
    let mut clients = Vec::new();
    for worker in 0..3 {
        clients.push(instance.client(worker).await.unwrap());
    }
    let [first, reader, second] = &mut clients[..] else { unreachable!() };
    let write = in_mode("interleaved", Mode::Exclusive, 60_000);
    let read = in_mode("interleaved", Mode::Shared, 60_000);

    let writing = granted(first.acquire(&write).await);
    let mut reads = reader.acquire(&read);
    tokio::select! {
        _ = &mut reads => panic!("granted beside a writer"),
        () = until("the reader queues", || queued.count.get() == 1) => {}
    }

    let mut writes = second.acquire(&write);
    tokio::select! {
        _ = &mut writes => panic!("granted beside a writer"),
        () = until("the writer queues", || queued.count.get() == 2) => {}
    }

    first.release(writing).await.unwrap();
    let reading = granted(reads.await);
    let early = tokio::time::timeout(Duration::from_millis(200), &mut writes).await;
    assert!(early.is_err(), "the reader reads");

    reader.release(reading).await.unwrap();
    let writing = granted(writes.await);
    second.release(writing).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn downgrade_keeps_the_queue_position() {
    let ensemble = ZooKeeperEnsemble::shared();
    let (instance, mut writer) = alone(ensemble, "zookeeper-read-write-lock").await;
    let mut next = instance.client(1).await.unwrap();
    let write = in_mode("downgrade", Mode::Exclusive, 0);
    let writing = granted(writer.acquire(&write).await);
    let reading = granted(writer.acquire(&in_mode("downgrade", Mode::Shared, 0)).await);
    let number = |owner: &str| owner[owner.len() - 10..].to_owned();
    assert_eq!(number(&writing.owner), number(&reading.owner));
    assert_eq!(writer.release(writing).await.unwrap(), Release::Removed);
    assert!(is_denied(&next.acquire(&write).await), "it still reads");
    assert_eq!(writer.release(reading).await.unwrap(), Release::Removed);
    let writing = granted(next.acquire(&write).await);
    next.release(writing).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn semaphore_enforces_its_permits_and_costs_six_requests() {
    let ensemble = ZooKeeperEnsemble::single();
    let instance = open(&ensemble, "zookeeper-semaphore", Value::Null, Rc::new(Silent)).await;
    let mut clients = Vec::new();
    for worker in 0..5 {
        clients.push(instance.client(worker).await.unwrap());
    }
    let of_three = Mode::Permit { of: NonZeroU32::new(3).unwrap() };
    let one = in_mode("permits", of_three, 0);

    let mut leases = Vec::new();
    for client in &mut clients[..3] {
        leases.push(granted(client.acquire(&one).await));
    }
    assert!(is_denied(&clients[3].acquire(&one).await), "three are out");

    let patient = in_mode("permits", of_three, 60_000);
    let (holders, waiters) = clients.split_at_mut(3);
    let mut waiting = waiters[0].acquire(&patient);
    let early = tokio::time::timeout(Duration::from_millis(200), &mut waiting).await;
    assert!(early.is_err());
    let back = leases.pop().unwrap();
    assert_eq!(holders[2].release(back).await.unwrap(), Release::Removed);
    let fourth = granted(waiting.await);
    waiters[0].release(fourth).await.unwrap();

    for (client, lease) in holders.iter_mut().zip(leases) {
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    }

    let client = &mut waiters[1];
    let cycles = requests(&ensemble, async || {
        for _ in 0..20 {
            let lease = granted(client.acquire(&one).await);
            client.release(lease).await.unwrap();
        }
    });
    // Five requests to acquire, one to release, and one in the background to remove the watch.
    let cycles = cycles.await;
    assert!((139..145).contains(&cycles), "{cycles}");

    until("no watch is left", || watches(&ensemble) == 0).await;
    assert_eq!(ensemble.children("/permits/leases"), [""; 0]);
    assert_eq!(ensemble.children("/permits/locks"), [""; 0]);
}

#[tokio::test(flavor = "local")]
async fn single_permit_excludes_workers_of_one_instance() {
    let ensemble = ZooKeeperEnsemble::shared();
    let (instance, mut one) = alone(ensemble, "zookeeper-semaphore").await;
    let mut two = instance.client(1).await.unwrap();
    for _ in 0..10 {
        let lease = granted(one.acquire(&request("of-one", 0, 1)).await);
        assert!(is_denied(&two.acquire(&request("of-one", 0, 1)).await));
        assert!(is_denied(&one.acquire(&request("of-one", 0, 1)).await), "it is not re-entrant");
        assert_eq!(one.release(lease).await.unwrap(), Release::Removed);
        let lease = granted(two.acquire(&request("of-one", 0, 1)).await);
        assert_eq!(two.release(lease).await.unwrap(), Release::Removed);
    }
}
