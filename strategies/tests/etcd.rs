//! Tests `etcd-mutex` against a real cluster: requests, wake-ups, session expiry and
//! interoperability with etcd's own client.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::process::{Child, Command, Stdio};
use std::rc::Rc;
use std::time::Duration;

use serde_json::{Value, json};
use strategies::lock::{Acquisition, Certainty, LockClient, LockInstance, Release};
use strategies::probe::{Probe, Silent};
use strategies::strategy::{BackendKind, Endpoints};
use test_servers::{EtcdCluster, free_port};
use tokio::task::JoinSet;

use crate::cable::{Cable, Cut};
use crate::support;
use crate::support::{entry, granted, is_denied, request, until};

/// Records the queue positions of waiters.
#[derive(Default)]
struct Queued {
    places: RefCell<Vec<u64>>,
}

impl Probe for Queued {
    fn enqueued(&self, place: u64) {
        self.places.borrow_mut().push(place);
    }
}

async fn open(
    cluster: &EtcdCluster,
    options: Value,
    probe: Rc<dyn Probe>,
) -> Box<dyn LockInstance> {
    support::open(entry("etcd-mutex"), &options, support::etcd(cluster), "i", probe).await.unwrap()
}

/// One worker in an instance of its own.
async fn single_client(cluster: &EtcdCluster) -> (Box<dyn LockInstance>, Box<dyn LockClient>) {
    let instance = open(cluster, Value::Null, Rc::new(Silent)).await;
    let client = instance.client(0).await.unwrap();
    (instance, client)
}

/// The requests that the cluster received during `work`, excluding keep-alives.
async fn asked(cluster: &EtcdCluster, work: impl AsyncFnOnce()) -> String {
    let before = cluster.received();
    work().await;
    let since = |(method, count): (String, u64)| {
        let more = count - before.get(&method).copied().unwrap_or_default();
        (more > 0 && method != "LeaseKeepAlive").then(|| format!("{method}={more}"))
    };
    cluster.received().into_iter().filter_map(since).collect::<Vec<_>>().join(" ")
}

/// The number of watch create and cancel requests so far.
fn watch_requests(cluster: &EtcdCluster) -> u64 {
    cluster.received().get("Watch").copied().unwrap_or_default()
}

/// The only lease with a key, apart from `other`.
fn lease_of(cluster: &EtcdCluster, other: Option<i64>) -> i64 {
    let keys: BTreeMap<i64, String> =
        cluster.keys().into_iter().map(|(key, lease)| (lease, key)).collect();
    let mut leases = keys.into_keys().filter(|lease| Some(*lease) != other);
    let lease = leases.next().unwrap();
    assert_eq!(leases.next(), None, "there is another");
    lease
}

#[tokio::test(flavor = "local")]
async fn a_free_lock_costs_two_requests_and_a_contended_one_four_more() {
    let cluster = EtcdCluster::start(1);
    let (_one, mut holder) = single_client(&cluster).await;
    let (_two, mut waiter) = single_client(&cluster).await;
    let free = asked(&cluster, async || {
        let lease = granted(holder.acquire(&request("k", 0, 1)).await);
        assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    });
    assert_eq!(free.await, "DeleteRange=1 Txn=1");
    let refused = asked(&cluster, async || {
        let lease = granted(holder.acquire(&request("k", 0, 1)).await);
        assert!(is_denied(&waiter.acquire(&request("k", 0, 1)).await));
        holder.release(lease).await.unwrap();
    });
    assert_eq!(refused.await, "DeleteRange=2 Txn=2");
    let lease = granted(holder.acquire(&request("k", 0, 1)).await);
    let contended = asked(&cluster, async || {
        let asked = request("k", 60_000, 1);
        let release = async {
            until("it watches", || watch_requests(&cluster) == 1).await;
            holder.release(lease).await.unwrap();
        };
        let (answer, ()) = tokio::join!(waiter.acquire(&asked), release);
        drop(granted(answer));
        until("the end of the watch is told aside", || watch_requests(&cluster) == 2).await;
    });
    assert_eq!(contended.await, "DeleteRange=1 Range=3 Txn=1 Watch=2");
}

#[tokio::test(flavor = "local")]
async fn waiters_are_served_in_order_and_one_release_wakes_one() {
    let cluster = EtcdCluster::start(1);
    let (_instance, mut holder) = single_client(&cluster).await;
    let lease = granted(holder.acquire(&request("order", 0, 1)).await);

    let queued = Rc::new(Queued::default());
    let served = Rc::new(RefCell::new(Vec::new()));
    let mut waiting = JoinSet::new();
    let go = Rc::new(Cell::new(0));
    for number in 0..20_u32 {
        let instance = open(&cluster, Value::Null, Rc::clone(&queued) as Rc<dyn Probe>).await;
        let mut client = instance.client(number).await.unwrap();
        let served = Rc::clone(&served);
        let go = Rc::clone(&go);
        waiting.spawn_local(async move {
            let lease = granted(client.acquire(&request("order", 60_000, 1)).await);
            served.borrow_mut().push((number, lease.token.unwrap()));
            until("it may go on", || go.get() > number).await;
            assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
            instance.close().await.unwrap();
        });
        let place = u64::from(number) + 1;
        until("the next one queues", || queued.places.borrow().last() == Some(&place)).await;
    }

    until("each of them watches", || watch_requests(&cluster) == 20).await;
    let woken = asked(&cluster, async || {
        holder.release(lease).await.unwrap();
        until("the first is served", || served.borrow().len() == 1).await;
        until("the end of its watch is told", || watch_requests(&cluster) == 21).await;
    });
    assert_eq!(woken.await, "DeleteRange=1 Range=2 Watch=1", "the others sleep on");

    go.set(20);
    while let Some(ended) = waiting.join_next().await {
        ended.unwrap();
    }

    let served = served.take();
    assert!(served.is_sorted(), "numbers and tokens rise together: {served:?}");
    assert_eq!(served.len(), 20);
    assert_eq!(cluster.keys(), []);
}

/// etcd-io/etcd#11456.
#[tokio::test(flavor = "local")]
async fn a_waiter_whose_session_ended_is_not_granted_the_lock() {
    let cluster = EtcdCluster::start(1);
    let (_one, mut holder) = single_client(&cluster).await;
    let (_two, mut waiter) = single_client(&cluster).await;
    let lease = granted(holder.acquire(&request("k", 0, 1)).await);
    let held = lease_of(&cluster, None);
    let asked = request("k", 60_000, 1);
    let mut waiting = waiter.acquire(&asked);
    tokio::select! {
        _ = &mut waiting => panic!("granted while taken"),
        () = until("it queues", || cluster.keys().len() == 2) => {}
    }
    let waits = lease_of(&cluster, Some(held));
    cluster.ask(async |client| client.lease_revoke(waits).await);
    holder.release(lease).await.unwrap();
    let error = waiting.await.unwrap_err();
    assert!(error.to_string().contains("session is expired"), "{error}");
    assert_eq!(error.certainty(), Certainty::NotApplied);
    assert_eq!(cluster.keys(), []);
    // The client recovers with a new session, at the latest when the old one has expired.
    let came_back = async { while waiter.acquire(&request("k", 0, 1)).await.is_err() {} };
    tokio::time::timeout(support::DEADLINE, came_back).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn holder_is_notified_of_session_expiry() {
    let cluster = EtcdCluster::start(1);
    let instance = open(&cluster, json!({ "session-ttl": "9500ms" }), Rc::new(Silent)).await;
    assert_eq!(instance.session_timeout(), Some(Duration::from_secs(10)), "whole seconds");
    let mut client = instance.client(0).await.unwrap();
    let lease = granted(client.acquire(&request("k", 0, 1)).await);
    assert!(!lease.lost());
    let held = lease_of(&cluster, None);
    cluster.ask(async |client| client.lease_revoke(held).await);
    until("the holder is told", || lease.lost()).await;
    assert_eq!(client.release(lease).await.unwrap(), Release::NotHeld);
    let lease = granted(client.acquire(&request("k", 0, 1)).await);
    assert!(!lease.lost(), "it has a new session");
}

#[tokio::test(flavor = "local")]
async fn partitioned_holder_is_notified_and_recovers() {
    let cluster = EtcdCluster::start(1);
    let port = cluster.url().rsplit_once(':').unwrap().1.parse().unwrap();
    let cable = Cable::to(port);
    let endpoints = Endpoints::of_service(BackendKind::Etcd, format!("etcd://{}", cable.address()));
    let options = json!({ "session-ttl": "3s", "response-timeout": "8s" });
    let opened =
        support::open(entry("etcd-mutex"), &options, endpoints, "i", Rc::new(Silent)).await;
    let instance = opened.unwrap();
    let mut client = instance.client(0).await.unwrap();
    let lease = granted(client.acquire(&request("k", 0, 1)).await);
    assert!(!lease.lost());
    cable.cut(Cut::Silent);
    // The client gets no signal that the connection is gone.
    until("the holder is told", || lease.lost()).await;
    let (_other, mut next) = single_client(&cluster).await;
    let next_lease = granted(next.acquire(&request("k", 30_000, 1)).await);
    cable.cut(Cut::None);
    assert_ne!(client.release(lease).await.ok(), Some(Release::Removed), "it is another's now");
    assert_eq!(next.release(next_lease).await.unwrap(), Release::Removed);
    let came_back = async {
        while !matches!(client.acquire(&request("k", 0, 1)).await, Ok(Acquisition::Granted(_))) {}
    };
    tokio::time::timeout(support::DEADLINE, came_back).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn first_release_frees_a_nested_lock() {
    let cluster = EtcdCluster::start(1);
    let (_one, mut holder) = single_client(&cluster).await;
    let (_two, mut next) = single_client(&cluster).await;
    let outer = granted(holder.acquire(&request("k", 0, 1)).await);
    let inner = granted(holder.acquire(&request("k", 0, 1)).await);
    assert_eq!(cluster.keys().len(), 1);
    assert_eq!(holder.release(inner).await.unwrap(), Release::Removed);
    let next_lease = granted(next.acquire(&request("k", 0, 1)).await);
    assert_eq!(holder.release(outer).await.unwrap(), Release::NotHeld);
    assert_eq!(next.release(next_lease).await.unwrap(), Release::Removed);
}

/// etcd-io/etcd#17470.
#[tokio::test(flavor = "local")]
async fn dropped_client_keeps_the_lock_until_its_instance_closes() {
    let cluster = EtcdCluster::start(1);
    let instance = open(&cluster, json!({ "session-ttl": "6s" }), Rc::new(Silent)).await;
    let mut gone = instance.client(0).await.unwrap();
    drop(granted(gone.acquire(&request("k", 0, 1)).await));
    drop(gone);
    let (_other, mut next) = single_client(&cluster).await;
    // Longer than the session TTL plus the server's delay in expiring it.
    assert!(is_denied(&next.acquire(&request("k", 10_000, 1)).await));
    instance.close().await.unwrap();
    let lease = granted(next.acquire(&request("k", 0, 1)).await);
    next.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn callers_that_share_a_session_share_the_lock() {
    let cluster = EtcdCluster::start(1);
    for (session, apart) in [("worker", true), ("instance", false)] {
        let instance = open(&cluster, json!({ "session": session }), Rc::new(Silent)).await;
        let mut one = instance.client(0).await.unwrap();
        let mut two = instance.client(1).await.unwrap();
        let lease = granted(one.acquire(&request(session, 0, 1)).await);
        let answer = two.acquire(&request(session, 0, 1)).await;
        assert_eq!(is_denied(&answer), apart, "{session}");
        one.release(lease).await.unwrap();
        instance.close().await.unwrap();
    }
}

#[tokio::test(flavor = "local")]
async fn cancelled_acquire_leaves_the_queue() {
    let cluster = EtcdCluster::start(1);
    let (_one, mut holder) = single_client(&cluster).await;
    let (_two, mut waiter) = single_client(&cluster).await;
    let lease = granted(holder.acquire(&request("k", 0, 1)).await);
    let asked = request("k", 60_000, 1);
    let cut = tokio::time::timeout(Duration::from_millis(50), waiter.acquire(&asked)).await;
    assert!(cut.is_err());
    // It can retry immediately, even while the background deletion is pending.
    assert!(is_denied(&waiter.acquire(&request("k", 0, 1)).await));
    until("only the holder is there", || cluster.keys().len() == 1).await;
    holder.release(lease).await.unwrap();
    let lease = granted(waiter.acquire(&request("k", 0, 1)).await);
    assert_eq!(waiter.release(lease).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn unreachable_members_are_skipped() {
    let cluster = EtcdCluster::start(1);
    let dead = || format!("127.0.0.1:{}", free_port());
    let address = format!("{},{},{}", cluster.url(), dead(), dead());
    let endpoints = Endpoints::of_service(BackendKind::Etcd, address);
    let opened =
        support::open(entry("etcd-mutex"), &Value::Null, endpoints, "i", Rc::new(Silent)).await;
    let instance = opened.unwrap();
    let mut client = instance.client(0).await.unwrap();
    for _ in 0..20 {
        let lease = granted(client.acquire(&request("k", 0, 1)).await);
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    }
    instance.close().await.unwrap();
}

/// `etcdctl lock`: `concurrency.Mutex` itself, held until it is interrupted.
struct Etcdctl {
    child: Child,
    lines: BufReader<std::process::ChildStdout>,
}

impl Etcdctl {
    fn start_lock(cluster: &EtcdCluster, name: &str) -> Self {
        let endpoints = cluster.url().replace("etcd://", "");
        let mut child = Command::new("etcdctl")
            .args(["--endpoints", &endpoints, "lock", name])
            .env("ETCDCTL_API", "3")
            .stdout(Stdio::piped())
            .spawn()
            .expect("etcdctl is missing: apt-get install etcd-client");
        let lines = BufReader::new(child.stdout.take().unwrap());
        Self { child, lines }
    }

    /// Waits until it holds the lock, and returns its key.
    fn holds(&mut self) -> String {
        let mut line = String::new();
        self.lines.read_line(&mut line).unwrap();
        line.trim().to_owned()
    }

    fn unlock(mut self) {
        let pid = nix::unistd::Pid::from_raw(i32::try_from(self.child.id()).unwrap());
        nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGINT).unwrap();
        self.child.wait().unwrap();
    }
}

impl Drop for Etcdctl {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[tokio::test(flavor = "local")]
async fn excludes_and_wakes_etcdctl() {
    let cluster = EtcdCluster::start(1);
    let (_instance, mut client) = single_client(&cluster).await;
    let lease = granted(client.acquire(&request("shared", 0, 1)).await);
    assert_eq!(cluster.keys().len(), 1);
    let mut original = Etcdctl::start_lock(&cluster, "shared");
    until("the original queues", || cluster.keys().len() == 2).await;
    client.release(lease).await.unwrap();
    let key = original.holds();
    assert!(key.starts_with("shared/"), "{key}");
    assert_eq!(cluster.keys()[0].0, key);
    assert!(is_denied(&client.acquire(&request("shared", 0, 1)).await));
    let asked = request("shared", 60_000, 1);
    let mut waiting = client.acquire(&asked);
    assert!(tokio::time::timeout(Duration::from_millis(50), &mut waiting).await.is_err());
    original.unlock();
    let lease = granted(waiting.await);
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
}
