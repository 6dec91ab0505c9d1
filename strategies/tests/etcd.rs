//! `etcd-mutex` against real members of etcd: what it asks, whom it wakes, what it does when a session ends, and that
//! it is the same lock as that of etcd's own client.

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

/// Counts those who queue.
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
async fn alone(cluster: &EtcdCluster) -> (Box<dyn LockInstance>, Box<dyn LockClient>) {
    let instance = open(cluster, Value::Null, Rc::new(Silent)).await;
    let client = instance.client(0).await.unwrap();
    (instance, client)
}

/// What the members received while `work` went on, without signs of life.
async fn asked(cluster: &EtcdCluster, work: impl AsyncFnOnce()) -> String {
    let before = cluster.received();
    work().await;
    let since = |(method, count): (String, u64)| {
        let more = count - before.get(&method).copied().unwrap_or_default();
        (more > 0 && method != "LeaseKeepAlive").then(|| format!("{method}={more}"))
    };
    cluster.received().into_iter().filter_map(since).collect::<Vec<_>>().join(" ")
}

/// How many watches the cluster was told to begin or to end.
fn watches_told(cluster: &EtcdCluster) -> u64 {
    cluster.received().get("Watch").copied().unwrap_or_default()
}

/// The only lease of a key below `queue` that is not `other`.
fn lease_of(cluster: &EtcdCluster, other: Option<i64>) -> i64 {
    let keys: BTreeMap<i64, String> =
        cluster.keys().into_iter().map(|(key, lease)| (lease, key)).collect();
    let mut leases = keys.into_keys().filter(|lease| Some(*lease) != other);
    let lease = leases.next().unwrap();
    assert_eq!(leases.next(), None, "there is another");
    lease
}

#[tokio::test(flavor = "local")]
async fn a_free_lock_costs_two_requests_and_a_taken_one_four_more() {
    let cluster = EtcdCluster::start(1);
    let ((_one, mut holder), (_two, mut waiter)) = (alone(&cluster).await, alone(&cluster).await);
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
            until("it watches", || watches_told(&cluster) == 1).await;
            holder.release(lease).await.unwrap();
        };
        let (answer, ()) = tokio::join!(waiter.acquire(&asked), release);
        drop(granted(answer));
        until("the end of the watch is told aside", || watches_told(&cluster) == 2).await;
    });
    assert_eq!(contended.await, "DeleteRange=1 Range=3 Txn=1 Watch=2");
}

#[tokio::test(flavor = "local")]
async fn waiters_are_served_in_order_and_one_release_wakes_one() {
    let cluster = EtcdCluster::start(1);
    let (_instance, mut holder) = alone(&cluster).await;
    let lease = granted(holder.acquire(&request("order", 0, 1)).await);
    let (queued, served) = (Rc::new(Queued::default()), Rc::new(RefCell::new(Vec::new())));
    let mut waiting = JoinSet::new();
    let go = Rc::new(Cell::new(0));
    for number in 0..20_u32 {
        let instance = open(&cluster, Value::Null, Rc::clone(&queued) as Rc<dyn Probe>).await;
        let mut client = instance.client(number).await.unwrap();
        let (served, go) = (Rc::clone(&served), Rc::clone(&go));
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
    until("each of them watches", || watches_told(&cluster) == 20).await;
    let woken = asked(&cluster, async || {
        holder.release(lease).await.unwrap();
        until("the first is served", || served.borrow().len() == 1).await;
        until("the end of its watch is told", || watches_told(&cluster) == 21).await;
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
    let ((_one, mut holder), (_two, mut waiter)) = (alone(&cluster).await, alone(&cluster).await);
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
    // It comes back with a new session, at the latest when the old one must have ended.
    let came_back = async { while waiter.acquire(&request("k", 0, 1)).await.is_err() {} };
    tokio::time::timeout(support::DEADLINE, came_back).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn a_holder_is_told_when_its_session_ends() {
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
async fn a_holder_behind_a_silent_link_is_told_and_comes_back() {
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
    // Nothing says that the connection is gone.
    until("the holder is told", || lease.lost()).await;
    let (_other, mut next) = alone(&cluster).await;
    let theirs = granted(next.acquire(&request("k", 30_000, 1)).await);
    cable.cut(Cut::None);
    assert_ne!(client.release(lease).await.ok(), Some(Release::Removed), "it is another's now");
    assert_eq!(next.release(theirs).await.unwrap(), Release::Removed);
    let came_back = async {
        while !matches!(client.acquire(&request("k", 0, 1)).await, Ok(Acquisition::Granted(_))) {}
    };
    tokio::time::timeout(support::DEADLINE, came_back).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn a_caller_that_takes_the_lock_again_loses_it_with_its_first_release() {
    let cluster = EtcdCluster::start(1);
    let ((_one, mut holder), (_two, mut next)) = (alone(&cluster).await, alone(&cluster).await);
    let outer = granted(holder.acquire(&request("k", 0, 1)).await);
    let inner = granted(holder.acquire(&request("k", 0, 1)).await);
    assert_eq!(cluster.keys().len(), 1);
    assert_eq!(holder.release(inner).await.unwrap(), Release::Removed);
    let theirs = granted(next.acquire(&request("k", 0, 1)).await);
    assert_eq!(holder.release(outer).await.unwrap(), Release::NotHeld);
    assert_eq!(next.release(theirs).await.unwrap(), Release::Removed);
}

/// etcd-io/etcd#17470.
#[tokio::test(flavor = "local")]
async fn a_caller_that_went_away_keeps_the_lock_for_as_long_as_its_instance_lives() {
    let cluster = EtcdCluster::start(1);
    let instance = open(&cluster, json!({ "session-ttl": "6s" }), Rc::new(Silent)).await;
    let mut gone = instance.client(0).await.unwrap();
    drop(granted(gone.acquire(&request("k", 0, 1)).await));
    drop(gone);
    let (_other, mut next) = alone(&cluster).await;
    // Longer than its session, and than the server may take to notice.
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
async fn a_caller_that_is_cut_short_leaves_nothing_in_the_queue() {
    let cluster = EtcdCluster::start(1);
    let ((_one, mut holder), (_two, mut waiter)) = (alone(&cluster).await, alone(&cluster).await);
    let lease = granted(holder.acquire(&request("k", 0, 1)).await);
    let asked = request("k", 60_000, 1);
    let cut = tokio::time::timeout(Duration::from_millis(50), waiter.acquire(&asked)).await;
    assert!(cut.is_err());
    // It may come again at once, whatever is still being cleared away.
    assert!(is_denied(&waiter.acquire(&request("k", 0, 1)).await));
    until("only the holder is there", || cluster.keys().len() == 1).await;
    holder.release(lease).await.unwrap();
    let lease = granted(waiter.acquire(&request("k", 0, 1)).await);
    assert_eq!(waiter.release(lease).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn members_that_refuse_connections_are_passed_over() {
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
struct Original {
    child: Child,
    lines: BufReader<std::process::ChildStdout>,
}

impl Original {
    fn wants(cluster: &EtcdCluster, name: &str) -> Self {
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

    /// Waits until it holds; the name of its key.
    fn holds(&mut self) -> String {
        let mut line = String::new();
        self.lines.read_line(&mut line).unwrap();
        line.trim().to_owned()
    }

    fn gives_back(mut self) {
        let pid = nix::unistd::Pid::from_raw(i32::try_from(self.child.id()).unwrap());
        nix::sys::signal::kill(pid, nix::sys::signal::Signal::SIGINT).unwrap();
        self.child.wait().unwrap();
    }
}

impl Drop for Original {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

#[tokio::test(flavor = "local")]
async fn ours_and_the_original_keep_each_other_out_and_wake_each_other() {
    let cluster = EtcdCluster::start(1);
    let (_instance, mut client) = alone(&cluster).await;
    let lease = granted(client.acquire(&request("shared", 0, 1)).await);
    assert_eq!(cluster.keys().len(), 1);
    let mut original = Original::wants(&cluster, "shared");
    until("the original queues", || cluster.keys().len() == 2).await;
    client.release(lease).await.unwrap();
    let key = original.holds();
    assert!(key.starts_with("shared/"), "{key}");
    assert_eq!(cluster.keys()[0].0, key);
    assert!(is_denied(&client.acquire(&request("shared", 0, 1)).await));
    let asked = request("shared", 60_000, 1);
    let mut waiting = client.acquire(&asked);
    assert!(tokio::time::timeout(Duration::from_millis(50), &mut waiting).await.is_err());
    original.gives_back();
    let lease = granted(waiting.await);
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
}
