//! Tests Redlock on five real servers, some of which are killed, paused or lose their data.

use std::cell::Cell;
use std::net::SocketAddr;
use std::rc::Rc;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use strategies::clock::Moment;
use strategies::lock::{
    Acquisition, Certainty, Extension, LeasePolicy, LockClient, LockError, Release,
};
use strategies::probe::Silent;
use strategies::strategy::{Endpoints, ServerAddress};
use test_servers::{RedisServer, time_limit};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use crate::support;
use crate::support::{address, entry, granted, is_denied, open, request, until};

/// Five independent servers.
struct FiveNodes {
    nodes: Vec<RedisServer>,
    opened: Cell<u32>,
}

impl FiveNodes {
    fn start() -> Self {
        Self { nodes: RedisServer::start_several(5), opened: Cell::new(0) }
    }

    /// One worker of a new instance of `name`, with a node timeout long enough for a busy machine.
    async fn client(&self, name: &str) -> Box<dyn LockClient> {
        self.client_with(name, &json!({ "node-timeout": "2s" })).await
    }

    async fn client_with(&self, name: &str, options: &Value) -> Box<dyn LockClient> {
        self.opened.set(self.opened.get() + 1);
        let redis_quorum = self.nodes.iter().map(address).collect();
        let endpoints = Endpoints { redis_quorum, ..Endpoints::default() };
        let identity = format!("i{}", self.opened.get());
        let opened = open(entry(name), options, endpoints, &identity, Rc::new(Silent)).await;
        opened.unwrap().client(7).await.unwrap()
    }

    fn kill(&mut self, nodes: &[usize]) {
        for node in nodes {
            self.nodes[*node].stop();
        }
    }

    fn signal(&self, nodes: &[usize], signal: Signal) {
        for node in nodes {
            self.nodes[*node].signal(signal);
        }
    }

    /// The owner of `key` on each of `nodes`.
    fn owners(&self, nodes: &[usize], key: &str) -> Vec<Option<String>> {
        nodes.iter().map(|node| self.nodes[*node].ask(&["GET", key])).collect()
    }

    fn assert_empty(&self, nodes: &[usize]) {
        for node in nodes {
            assert_eq!(self.nodes[*node].keys(), Vec::<String>::new(), "node {node}");
        }
    }

    fn calls(&self) -> Vec<String> {
        self.nodes.iter().map(RedisServer::calls).collect()
    }

    fn forget_calls(&self) {
        self.forget_calls_of(&ALL);
    }

    fn forget_calls_of(&self, nodes: &[usize]) {
        for node in nodes {
            self.nodes[*node].forget_calls();
        }
    }

    fn connections_ever(&self) -> Vec<String> {
        let ever = |node: &RedisServer| {
            let stats: String = node.ask(&["INFO", "stats"]);
            let line = stats.lines().find(|line| line.starts_with("total_connections_received"));
            line.unwrap().to_owned()
        };
        self.nodes.iter().map(ever).collect()
    }
}

const ALL: [usize; 5] = [0, 1, 2, 3, 4];
const MINUTE: Duration = Duration::from_mins(1);

/// Options with a node timeout of two seconds.
fn node_timeout_options() -> Value {
    json!({ "node-timeout": "2s" })
}

#[tokio::test]
async fn each_step_sends_one_request_per_node() {
    let five = FiveNodes::start();
    for fan_out in ["parallel", "sequential"] {
        let options = json!({ "fan-out": fan_out, "node-timeout": "2s" });
        let mut client = five.client_with("redlock", &options).await;
        let mut other = five.client_with("redlock", &options).await;
        let each = |calls: &str| vec![calls.to_owned(); 5];
        five.forget_calls();
        let mut lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        assert_eq!(five.calls(), each("set=1"), "{fan_out}: acquire");
        five.forget_calls();
        assert!(is_denied(&other.acquire(&request("k", 0, 60_000)).await));
        assert_eq!(five.calls(), each("evalsha=1 get=1 set=1"), "{fan_out}: a try in vain");
        five.forget_calls();
        assert_eq!(client.extend(&mut lease, MINUTE).await.unwrap(), Extension::Extended);
        assert_eq!(five.calls(), each("evalsha=1 get=1 pexpire=1"), "{fan_out}: extend");
        five.forget_calls();
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        assert_eq!(five.calls(), each("del=1 evalsha=1 get=1"), "{fan_out}: release");
    }
}

#[tokio::test]
async fn each_acquisition_has_one_owner_value_on_all_nodes() {
    let five = FiveNodes::start();
    let mut client = five.client("redlock").await;
    let mut seen = Vec::new();
    for _ in 0..3 {
        let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        let owner = lease.owner.to_string();
        assert_eq!(five.owners(&ALL, "k"), vec![Some(owner.clone()); 5]);
        assert!(!seen.contains(&owner), "{owner} was used before");
        seen.push(owner);
        client.release(lease).await.unwrap();
    }
}

#[tokio::test]
async fn validity_is_shorter_than_the_key_ttl() {
    let five = FiveNodes::start();
    let mut client = five.client("redlock").await;
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    let good_for = lease.valid_until.since(lease.request_sent);
    // One minute, less 1 % and 2 ms of drift.
    assert!(good_for <= Duration::from_millis(59_398), "{good_for:?}");
    for node in &five.nodes {
        let left: i64 = node.ask(&["PTTL", "k"]);
        let ends = Moment::now() + Duration::from_millis(left.unsigned_abs());
        assert!(ends > lease.valid_until, "a node forgets the lease before its holder does");
    }
    client.release(lease).await.unwrap();
}

#[tokio::test]
async fn a_dead_minority_is_tolerated() {
    let mut five = FiveNodes::start();
    let mut before = five.client("redlock").await;
    five.kill(&[1, 3]);
    let mut after = five.client("redlock").await;
    for client in [&mut before, &mut after] {
        let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        assert_eq!(five.owners(&[0, 2, 4], "k"), vec![Some(lease.owner.to_string()); 3]);
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        five.assert_empty(&[0, 2, 4]);
    }
    let lease = granted(before.acquire(&request("k", 0, 60_000)).await);
    assert!(is_denied(&after.acquire(&request("k", 0, 60_000)).await));
    assert_eq!(before.release(lease).await.unwrap(), Release::Removed);
}

#[tokio::test]
async fn restarted_node_is_used_again() {
    let mut five = FiveNodes::start();
    five.kill(&[2]);
    let mut client = five.client("redlock").await;
    five.nodes[2].restart();
    let deadline = Instant::now() + support::DEADLINE;
    loop {
        let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        let holds = five.nodes[2].exists("k");
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        if holds {
            break;
        }
        assert!(Instant::now() < deadline, "the node was never asked again");
    }
    five.assert_empty(&ALL);
}

/// A proxy to `server` that delays every reply by `delay`.
async fn delaying_proxy(server: &RedisServer, delay: Duration) -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    let server = ("127.0.0.1", server.port());
    tokio::task::spawn_local(async move {
        while let Ok((client, _)) = listener.accept().await {
            let server = TcpStream::connect(server).await.unwrap();
            let (mut from_client, mut to_client) = client.into_split();
            let (mut from_server, mut to_server) = server.into_split();
            // Both tasks end when the connection closes.
            tokio::task::spawn_local(async move {
                tokio::io::copy(&mut from_client, &mut to_server).await
            });
            tokio::task::spawn_local(async move {
                let mut bytes = vec![0; 65_536];
                while let Ok(length @ 1..) = from_server.read(&mut bytes).await {
                    tokio::time::sleep(delay).await;
                    to_client.write_all(&bytes[..length]).await?;
                }
                std::io::Result::Ok(())
            });
        }
    });
    address
}

#[tokio::test(flavor = "local")]
async fn node_reconnects_although_the_handshake_exceeds_its_timeout() {
    let nodes = RedisServer::start_several(3);
    let far = delaying_proxy(&nodes[2], Duration::from_millis(1_200)).await;
    // Selecting a database makes the handshake take two round trips.
    let mut redis_quorum: Vec<_> = nodes.iter().map(address).collect();
    redis_quorum[2] = ServerAddress::new(format!("redis://{far}/1"));
    let endpoints = Endpoints { redis_quorum, ..Endpoints::default() };
    let options = json!({ "node-timeout": "2s", "connect-timeout": "20s" });
    let opened = open(entry("redlock"), &options, endpoints, "i", Rc::new(Silent)).await;
    let mut client = opened.unwrap().client(0).await.unwrap();
    nodes[2].ask::<()>(&["CLIENT", "KILL", "TYPE", "normal"]);
    let deadline = Instant::now() + support::DEADLINE;
    loop {
        let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        let holds = test_servers::ask::<bool>(&format!("{}/1", nodes[2].url()), &["EXISTS", "k"]);
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        if holds {
            break;
        }
        assert!(Instant::now() < deadline, "the node was never asked again");
    }
}

/// A quorum is a majority of all nodes, not of those that respond.
#[tokio::test]
async fn with_a_dead_majority_nothing_is_granted_and_nothing_left() {
    let mut five = FiveNodes::start();
    let mut client = five.client("redlock").await;
    five.kill(&[0, 1, 2]);
    // The first request may be sent before the client notices the broken connections.
    let error = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
    assert_eq!(error.class(), "no-quorum", "{error}");
    five.assert_empty(&[3, 4]);
    for patience in [0, 60] {
        let error = client.acquire(&request("k", patience, 60_000)).await.unwrap_err();
        assert!(matches!(error, LockError::NoQuorum { answered: 2, nodes: 5, .. }), "{error}");
        assert_eq!(error.certainty(), Certainty::NotApplied, "{error}");
        five.assert_empty(&[3, 4]);
    }
}

#[tokio::test]
async fn unreachable_nodes_fail_without_effect() {
    let mut five = FiveNodes::start();
    let mut client = five.client("redlock").await;
    five.kill(&ALL);
    // The first request may be sent before the client notices the broken connections.
    let _ = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
    let error = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
    assert!(matches!(error, LockError::NoQuorum { answered: 0, nodes: 5, .. }), "{error}");
    assert_eq!(error.certainty(), Certainty::NotApplied, "{error}");
}

#[tokio::test]
async fn unresponsive_nodes_give_an_unknown_outcome_in_bounded_time() {
    let five = FiveNodes::start();
    for fan_out in ["parallel", "sequential"] {
        let options = json!({ "fan-out": fan_out, "node-timeout": "50ms" });
        let mut client = five.client_with("redlock", &options).await;
        five.signal(&ALL, Signal::SIGSTOP);
        let began = Instant::now();
        let error = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
        let lasted = began.elapsed();
        five.signal(&ALL, Signal::SIGCONT);
        assert_eq!(error.certainty(), Certainty::Unknown, "{fan_out}: {error}");
        // One round to acquire and one to roll back, in parallel or node by node.
        let rounds = if fan_out == "parallel" { 2 } else { 10 };
        assert!(lasted >= Duration::from_millis(50) * rounds, "{fan_out}: {lasted:?}");
        assert!(lasted < time_limit(Duration::from_secs(2)), "{fan_out}: {lasted:?}");
        assert_rolled_back(&five).await;
    }
}

/// Checks that resumed nodes set the key and then delete it, because both requests used one
/// connection.
async fn assert_rolled_back(five: &FiveNodes) {
    for node in &five.nodes {
        until("the node has seen the unlock", || node.calls_of("evalsha") > 0).await;
        assert!(node.calls_of("set") > 0, "the request had not left");
        node.forget_calls();
    }
    five.assert_empty(&ALL);
}

#[tokio::test]
async fn late_request_is_rolled_back() {
    let five = FiveNodes::start();
    let mut client = five.client_with("redlock", &node_timeout_options()).await;
    five.forget_calls();
    five.signal(&[0, 1, 2], Signal::SIGSTOP);
    let error = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
    assert_eq!(error.certainty(), Certainty::Unknown, "three nodes may take it yet: {error}");
    five.assert_empty(&[3, 4]);
    five.signal(&[0, 1, 2], Signal::SIGCONT);
    assert_rolled_back(&five).await;
}

#[tokio::test]
async fn release_reaches_nodes_that_did_not_answer_the_acquire() {
    let five = FiveNodes::start();
    let mut client = five.client_with("redlock", &node_timeout_options()).await;
    five.forget_calls();
    five.signal(&[1, 2], Signal::SIGSTOP);
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    five.signal(&[1, 2], Signal::SIGCONT);
    assert_rolled_back(&five).await;
}

#[tokio::test]
async fn majority_after_lease_expiry_is_denied() {
    let five = FiveNodes::start();
    let options = json!({ "fan-out": "sequential", "node-timeout": "2s" });
    let mut client = five.client_with("redlock", &options).await;
    // Two paused nodes use up 4 s of a 3900 ms lease, although the other three accept.
    five.signal(&[0, 4], Signal::SIGSTOP);
    five.forget_calls_of(&[1, 2, 3]);
    let answer = client.acquire(&request("k", 0, 3_900)).await;
    assert!(is_denied(&answer), "{answer:?}");
    for node in [1, 2, 3] {
        assert_eq!(five.nodes[node].calls_of("set"), 1, "node {node} was asked");
    }
    five.assert_empty(&[1, 2, 3]);
    five.signal(&[0, 4], Signal::SIGCONT);
}

#[tokio::test]
async fn unresponsive_minority_costs_at_most_the_node_timeout() {
    let five = FiveNodes::start();
    let mut client = five.client_with("redlock", &node_timeout_options()).await;
    five.signal(&[0, 1], Signal::SIGSTOP);
    let began = Instant::now();
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    let lasted = began.elapsed();
    assert!(lasted >= Duration::from_secs(2), "all answers are waited for: {lasted:?}");
    assert!(lasted < time_limit(Duration::from_secs(4)), "the timeouts must overlap: {lasted:?}");
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    five.signal(&[0, 1], Signal::SIGCONT);
}

#[tokio::test]
async fn split_vote_is_denied_and_rolled_back() {
    let five = FiveNodes::start();
    let mut client = five.client("redlock").await;
    for node in [0, 2, 4] {
        five.nodes[node].ask::<()>(&["SET", "k", if node == 4 { "b" } else { "a" }]);
    }
    assert!(is_denied(&client.acquire(&request("k", 30, 60_000)).await));
    five.assert_empty(&[1, 3]);
    let others: Vec<_> = ["a", "a", "b"].map(|owner| Some(owner.to_owned())).to_vec();
    assert_eq!(five.owners(&[0, 2, 4], "k"), others, "what others hold is theirs");
}

/// Returns a lease that has expired on all nodes, and its successor's lease.
async fn expired_and_succeeded(
    five: &FiveNodes,
    holder: &mut dyn LockClient,
    successor: &mut dyn LockClient,
) -> (strategies::lock::Lease, strategies::lock::Lease) {
    let expired = granted(holder.acquire(&request("k", 0, 60_000)).await);
    // Force the lease to expire.
    for node in &five.nodes {
        node.ask::<()>(&["PEXPIRE", "k", "1"]);
    }
    until("the first lease has ended", || five.nodes.iter().all(|node| !node.exists("k"))).await;
    let current = granted(successor.acquire(&request("k", 0, 60_000)).await);
    (expired, current)
}

#[tokio::test]
async fn expired_release_reports_not_held_at_once_and_spares_the_successor() {
    let five = FiveNodes::start();
    let mut holder = five.client("redlock").await;
    let mut successor = five.client("redlock").await;
    let (expired, current) = expired_and_succeeded(&five, &mut *holder, &mut *successor).await;
    five.forget_calls();
    assert_eq!(holder.release(expired).await.unwrap(), Release::NotHeld);
    assert_eq!(five.calls(), vec!["evalsha=1 get=1"; 5], "one question to each node, no more");
    assert_eq!(five.owners(&ALL, "k"), vec![Some(current.owner.to_string()); 5]);
    assert_eq!(successor.release(current).await.unwrap(), Release::Removed);
}

/// A key left on one node is not a held lock: another client may hold the majority by now.
#[tokio::test]
async fn release_of_a_minority_removes_it_and_reports_not_held() {
    let five = FiveNodes::start();
    let mut client = five.client("redlock").await;
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    for node in [0, 1, 2, 3] {
        five.nodes[node].ask::<()>(&["DEL", "k"]);
    }
    assert_eq!(client.release(lease).await.unwrap(), Release::NotHeld);
    five.assert_empty(&ALL);
}

#[tokio::test]
async fn release_with_too_few_replies_has_an_unknown_outcome() {
    let mut five = FiveNodes::start();
    let mut client = five.client("redlock").await;
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    five.kill(&[0, 1, 2]);
    let error = client.release(lease).await.unwrap_err();
    assert_eq!((error.class(), error.certainty()), ("no-quorum", Certainty::Unknown), "{error}");
    five.assert_empty(&[3, 4]);
}

#[tokio::test]
async fn a_majority_can_extend() {
    let mut five = FiveNodes::start();
    let mut client = five.client("redlock").await;
    let mut lease = granted(client.acquire(&request("k", 0, 30_000)).await);
    five.kill(&[0]);
    five.nodes[1].ask::<()>(&["DEL", "k"]);
    let before = lease.valid_until;
    assert_eq!(client.extend(&mut lease, MINUTE).await.unwrap(), Extension::Extended);
    assert!(lease.valid_until > before);
    assert!(lease.valid_until <= Moment::now() + Duration::from_millis(59_398), "less the drift");
    for node in [2, 3, 4] {
        assert!(five.nodes[node].ask::<i64>(&["PTTL", "k"]) > 30_000, "node {node}");
    }
    assert!(!five.nodes[1].exists("k"), "extending does not bring back what a node has lost");
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
}

/// Restarts each node in turn without its data while a holder keeps extending. Returns whether the
/// holder keeps the lock.
async fn survives_a_rolling_restart(restores: bool) -> bool {
    let mut five = FiveNodes::start();
    let options = json!({
        "set-nx-on-extend": restores,
        "extensions": 1_000_000,
        "node-timeout": "5s",
    });
    let mut client = five.client_with("redlock", &options).await;
    let mut lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    for node in ALL {
        five.nodes[node].restart();
        let deadline = Instant::now() + support::DEADLINE;
        // Extend until the restarted node has received a request.
        while five.nodes[node].calls_of("evalsha") == 0 {
            if !matches!(client.extend(&mut lease, MINUTE).await, Ok(Extension::Extended)) {
                return false;
            }
            assert!(Instant::now() < deadline, "node {node} was never asked again");
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }
    assert_eq!(five.owners(&ALL, "k"), vec![Some(lease.owner.to_string()); 5]);
    true
}

#[tokio::test]
async fn rolling_restart_loses_the_lock_unless_extend_restores_keys() {
    assert!(!survives_a_rolling_restart(false).await);
    assert!(survives_a_rolling_restart(true).await);
}

#[tokio::test]
async fn extend_does_not_overwrite_another_clients_key() {
    let five = FiveNodes::start();
    let options = json!({ "set-nx-on-extend": true, "node-timeout": "2s" });
    let mut client = five.client_with("redlock", &options).await;
    let mut lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    for node in [0, 1, 2] {
        five.nodes[node].ask::<()>(&["SET", "k", "somebody"]);
    }
    five.nodes[3].ask::<()>(&["DEL", "k"]);
    assert_eq!(client.extend(&mut lease, MINUTE).await.unwrap(), Extension::Gone);
    assert_eq!(five.owners(&[0, 1, 2], "k"), vec![Some("somebody".to_owned()); 3]);
    assert_eq!(client.release(lease).await.unwrap(), Release::NotHeld);
    five.assert_empty(&[3, 4]);
}

#[tokio::test]
async fn a_minority_cannot_extend() {
    let mut five = FiveNodes::start();
    let mut client = five.client("redlock").await;
    let mut lease = granted(client.acquire(&request("k", 0, 30_000)).await);
    let before = lease.valid_until;
    for node in [0, 1] {
        five.nodes[node].ask::<()>(&["DEL", "k"]);
    }
    five.kill(&[2]);
    let error = client.extend(&mut lease, MINUTE).await.unwrap_err();
    assert!(matches!(error, LockError::NoQuorum { answered: 4, nodes: 5, .. }), "{error}");
    assert_eq!((error.certainty(), lease.valid_until), (Certainty::Unknown, before));
    five.nodes[3].ask::<()>(&["SET", "k", "somebody"]);
    assert_eq!(client.extend(&mut lease, MINUTE).await.unwrap(), Extension::Gone);
    assert_eq!(lease.valid_until, before);
    assert_eq!(five.nodes[3].ask::<i64>(&["PTTL", "k"]), -1, "a stranger's key was extended");
}

#[tokio::test]
async fn extensions_are_limited_and_need_a_valid_lease() {
    let five = FiveNodes::start();
    let options = json!({ "extensions": 2, "node-timeout": "2s" });
    let mut client = five.client_with("redlock", &options).await;
    let mut lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    for _ in 0..2 {
        assert_eq!(client.extend(&mut lease, MINUTE).await.unwrap(), Extension::Extended);
    }
    five.forget_calls();
    let error = client.extend(&mut lease, MINUTE).await.unwrap_err();
    assert_eq!(error.certainty(), Certainty::NotApplied, "{error}");
    client.release(lease).await.unwrap();

    let mut lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    lease.valid_until = Moment::now();
    five.forget_calls();
    assert_eq!(client.extend(&mut lease, MINUTE).await.unwrap(), Extension::Gone);
    assert_eq!(five.calls(), vec![""; 5], "nobody had to be asked");
    client.release(lease).await.unwrap();
}

#[tokio::test]
async fn lease_must_outlast_the_node_timeout() {
    let five = FiveNodes::start();
    let options = json!({ "node-timeout": "50ms" });
    let mut client = five.client_with("redlock", &options).await;
    let error = client.acquire(&request("k", 0, 50)).await.unwrap_err();
    assert!(matches!(error, LockError::Unsupported(words) if words.contains("node-timeout")));
    let strategy = (entry("redlock").build)(&options).unwrap();
    let suits = |lease| strategy.suits(LeasePolicy::Fixed(Duration::from_millis(lease)));
    assert_eq!(suits(50).unwrap_err().path, "node-timeout");
    assert!(suits(500).is_ok());
}

#[tokio::test]
async fn grants_need_no_new_connections() {
    let five = FiveNodes::start();
    let mut client = five.client("redlock").await;
    let before = five.connections_ever();
    let counted = five.connections_ever();
    for _ in 0..20 {
        let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        client.release(lease).await.unwrap();
    }
    let after = five.connections_ever();
    // Reading the counter opens a connection itself.
    let number = |line: &String| line.split_once(':').unwrap().1.parse::<u32>().unwrap();
    for node in ALL {
        let opened_by_reading = number(&counted[node]) - number(&before[node]);
        assert_eq!(number(&after[node]) - number(&counted[node]), opened_by_reading, "node {node}");
    }
}

#[tokio::test]
async fn cancelled_acquire_leaves_only_expiring_keys() {
    let five = FiveNodes::start();
    let mut client = five.client_with("redlock", &node_timeout_options()).await;
    five.signal(&[0], Signal::SIGSTOP);
    let asked = request("k", 0, 3_000);
    let cancelled = tokio::time::timeout(Duration::from_millis(20), client.acquire(&asked)).await;
    five.signal(&[0], Signal::SIGCONT);
    assert!(cancelled.is_err(), "it should have waited for the silent node");
    let lease = granted(client.acquire(&request("k", 20_000, 60_000)).await);
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
}

/// A known limitation: the holder has three of five nodes, and one of them loses its data.
#[tokio::test]
async fn data_loss_in_a_bare_majority_admits_a_second_holder() {
    let mut five = FiveNodes::start();
    let mut first = five.client("redlock").await;
    let mut second = five.client("redlock").await;
    five.kill(&[3, 4]);
    let held = granted(first.acquire(&request("k", 0, 60_000)).await);
    assert!(is_denied_or_undecided(&mut *second).await);
    for node in [2, 3, 4] {
        five.nodes[node].restart();
    }
    let beside = granted(second.acquire(&request("k", 20_000, 60_000)).await);
    assert!(Moment::now() < held.valid_until, "both hold it by the rules");
    assert_eq!(five.owners(&[0, 1], "k"), vec![Some(held.owner.to_string()); 2]);
    assert_eq!(five.owners(&[2, 3, 4], "k"), vec![Some(beside.owner.to_string()); 3]);
}

/// The mitigation: a node that lost its data stays down until all earlier leases have expired.
#[tokio::test]
async fn delayed_restart_prevents_a_second_holder() {
    let mut five = FiveNodes::start();
    let mut first = five.client("redlock").await;
    let mut second = five.client("redlock").await;
    five.kill(&[3, 4]);
    let held = granted(first.acquire(&request("k", 0, 5_000)).await);
    five.kill(&[2]);
    for node in [3, 4] {
        five.nodes[node].restart();
    }
    let deadline = Instant::now() + support::DEADLINE;
    let next = loop {
        if let Ok(Acquisition::Granted(lease)) = second.acquire(&request("k", 0, 60_000)).await {
            break lease;
        }
        assert!(Instant::now() < deadline, "nobody is let in any more");
        tokio::time::sleep(Duration::from_millis(5)).await;
    };
    assert!(Moment::now() >= held.valid_until, "two hold it by the rules");
    five.nodes[2].restart();
    assert!(is_denied_or_undecided(&mut *first).await);
    assert_eq!(second.release(next).await.unwrap(), Release::Removed);
}

/// The number of clients that contend for one key, and the acquires of each.
const CALLERS: usize = 20;
const ROUNDS: usize = 5;

/// A client whose node order is rotated by `number`, so that clients split the vote.
async fn rotated_client(five: &FiveNodes, number: usize) -> Box<dyn LockClient> {
    let mut redis_quorum: Vec<_> = five.nodes.iter().map(address).collect();
    redis_quorum.rotate_left(number % five.nodes.len());
    let endpoints = Endpoints { redis_quorum, ..Endpoints::default() };
    let options = json!({ "fan-out": "sequential", "node-timeout": "2s" });
    let identity = format!("caller-{number}");
    let opened = open(entry("redlock"), &options, endpoints, &identity, Rc::new(Silent)).await;
    opened.unwrap().client(0).await.unwrap()
}

#[tokio::test(flavor = "local")]
async fn clients_make_progress_despite_split_votes() {
    let five = FiveNodes::start();
    let mut clients = Vec::new();
    for number in 0..CALLERS {
        clients.push(rotated_client(&five, number).await);
    }
    five.forget_calls();

    let mut asking = JoinSet::new();
    for mut client in clients {
        asking.spawn_local(async move {
            let mut grants = 0;
            for _ in 0..ROUNDS {
                let answer = client.acquire(&request("k", 15_000, 60_000)).await.unwrap();
                if let Acquisition::Granted(lease) = answer {
                    grants += 1;
                    client.release(lease).await.unwrap();
                }
            }
            grants
        });
    }
    let grants: usize = asking.join_all().await.into_iter().sum();

    let of_all = |command| five.nodes.iter().map(|node| node.calls_of(command)).sum::<u64>();
    // Every key that was set is deleted by its owner, with or without a majority.
    let tries = of_all("set") / 5;
    let taken = of_all("del");
    eprintln!("{grants} of {} asked for, {tries} tries, {taken} keys taken", CALLERS * ROUNDS);
    assert!(grants >= CALLERS * ROUNDS / 2, "too many were turned away: {grants}");
    assert!(taken > 5 * grants as u64, "nobody had a part of the nodes in vain: {taken}");
    five.assert_empty(&ALL);
}

async fn is_denied_or_undecided(client: &mut dyn LockClient) -> bool {
    match client.acquire(&request("k", 0, 60_000)).await {
        Ok(answer) => is_denied(&Ok(answer)),
        Err(error) => error.certainty() == Certainty::NotApplied,
    }
}

#[tokio::test]
async fn sketch_keys_expire_before_the_lease() {
    let five = FiveNodes::start();
    let mut first = five.client_with("redlock-sketch", &node_timeout_options()).await;
    let mut second = five.client("redlock-sketch").await;
    let held = granted(first.acquire(&request("k", 0, 60_000)).await);
    let left: i64 = five.nodes[0].ask(&["PTTL", "k"]);
    assert!(left <= 2_000, "the key lives as long as the time-out of a node: {left} ms");
    let beside = granted(second.acquire(&request("k", 20_000, 60_000)).await);
    assert!(Moment::now() < held.valid_until, "the first still believes in its lease");
    // Otherwise it is correct: it does not release another client's lock.
    assert_eq!(first.release(held).await.unwrap(), Release::NotHeld);
    assert_eq!(second.release(beside).await.unwrap(), Release::Removed);
}

#[tokio::test]
async fn plain_del_rollback_deletes_the_holders_lock() {
    let five = FiveNodes::start();
    let name = "redlock-plain-del";
    let mut winner = five.client(name).await;
    let mut loser = five.client(name).await;
    let held = granted(winner.acquire(&request("k", 0, 60_000)).await);
    assert!(is_denied(&loser.acquire(&request("k", 0, 60_000)).await));
    five.assert_empty(&ALL);
    let beside = granted(loser.acquire(&request("k", 0, 60_000)).await);
    assert!(Moment::now() < held.valid_until);
    // Otherwise it is correct: its release checks the owner.
    assert_eq!(winner.release(held).await.unwrap(), Release::NotHeld);
    assert_eq!(loser.release(beside).await.unwrap(), Release::Removed);
}
