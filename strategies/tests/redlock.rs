//! What Redlock does on five real servers while some of them are killed, stopped or forgetful.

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
use test_servers::RedisServer;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinSet;

use crate::support;
use crate::support::{address, entry, granted, is_denied, open, request, until};

/// Five servers that know nothing of each other.
struct Five {
    nodes: Vec<RedisServer>,
    opened: Cell<u32>,
}

impl Five {
    fn start() -> Self {
        Self { nodes: RedisServer::start_several(5), opened: Cell::new(0) }
    }

    /// One worker of a new instance of `name` with its defaults, except for what a busy machine needs.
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

    /// Who holds `key` according to these nodes.
    fn owners(&self, nodes: &[usize], key: &str) -> Vec<Option<String>> {
        nodes.iter().map(|node| self.nodes[*node].ask(&["GET", key])).collect()
    }

    fn nothing_is_on(&self, nodes: &[usize]) {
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

/// A node that is late counts as silent after this long.
fn hasty() -> Value {
    json!({ "node-timeout": "2s" })
}

#[tokio::test]
async fn every_node_is_asked_once_for_each_step() {
    let five = Five::start();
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
    let five = Five::start();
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
async fn a_lease_is_good_for_less_than_the_nodes_keep_it() {
    let five = Five::start();
    let mut client = five.client("redlock").await;
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    let good_for = lease.valid_until.since(lease.request_sent);
    // 1 % and 2 ms of a minute.
    assert!(good_for <= Duration::from_millis(59_398), "{good_for:?}");
    for node in &five.nodes {
        let left: i64 = node.ask(&["PTTL", "k"]);
        let ends = Moment::now() + Duration::from_millis(left.unsigned_abs());
        assert!(ends > lease.valid_until, "a node forgets the lease before its holder does");
    }
    client.release(lease).await.unwrap();
}

#[tokio::test]
async fn a_dead_minority_does_not_matter() {
    let mut five = Five::start();
    let mut before = five.client("redlock").await;
    five.kill(&[1, 3]);
    let mut after = five.client("redlock").await;
    for client in [&mut before, &mut after] {
        let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        assert_eq!(five.owners(&[0, 2, 4], "k"), vec![Some(lease.owner.to_string()); 3]);
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        five.nothing_is_on(&[0, 2, 4]);
    }
    let lease = granted(before.acquire(&request("k", 0, 60_000)).await);
    assert!(is_denied(&after.acquire(&request("k", 0, 60_000)).await));
    assert_eq!(before.release(lease).await.unwrap(), Release::Removed);
}

#[tokio::test]
async fn a_node_that_comes_back_is_asked_again() {
    let mut five = Five::start();
    five.kill(&[2]);
    let mut client = five.client("redlock").await;
    five.nodes[2].restart();
    let until_when = Instant::now() + support::DEADLINE;
    loop {
        let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        let holds = five.nodes[2].exists("k");
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        if holds {
            break;
        }
        assert!(Instant::now() < until_when, "the node was never asked again");
    }
    five.nothing_is_on(&ALL);
}

/// A way to `server` on which every answer takes so long.
async fn far_away(server: &RedisServer, delay: Duration) -> SocketAddr {
    let door = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (address, server) = (door.local_addr().unwrap(), ("127.0.0.1", server.port()));
    tokio::task::spawn_local(async move {
        while let Ok((client, _)) = door.accept().await {
            let server = TcpStream::connect(server).await.unwrap();
            let (mut from_client, mut to_client) = client.into_split();
            let (mut from_server, mut to_server) = server.into_split();
            // Both end with the connection.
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
async fn a_node_comes_back_that_takes_longer_to_connect_to_than_to_answer() {
    let nodes = RedisServer::start_several(3);
    let far = far_away(&nodes[2], Duration::from_millis(1_200)).await;
    // It is greeted in two steps, of which the second selects the database.
    let mut redis_quorum: Vec<_> = nodes.iter().map(address).collect();
    redis_quorum[2] = ServerAddress::new(format!("redis://{far}/1"));
    let endpoints = Endpoints { redis_quorum, ..Endpoints::default() };
    let options = json!({ "node-timeout": "2s", "connect-timeout": "20s" });
    let opened = open(entry("redlock"), &options, endpoints, "i", Rc::new(Silent)).await;
    let mut client = opened.unwrap().client(0).await.unwrap();
    nodes[2].ask::<()>(&["CLIENT", "KILL", "TYPE", "normal"]);
    let until_when = Instant::now() + support::DEADLINE;
    loop {
        let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        let holds = test_servers::ask::<bool>(&format!("{}/1", nodes[2].url()), &["EXISTS", "k"]);
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        if holds {
            break;
        }
        assert!(Instant::now() < until_when, "the node was never asked again");
    }
}

/// The majority is one of all nodes that there are: two that answer are not two of two.
#[tokio::test]
async fn with_a_dead_majority_nothing_is_granted_and_nothing_left() {
    let mut five = Five::start();
    let mut client = five.client("redlock").await;
    five.kill(&[0, 1, 2]);
    // The first request may have left before the connections were known to be broken.
    let error = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
    assert_eq!(error.class(), "no-quorum", "{error}");
    five.nothing_is_on(&[3, 4]);
    for patience in [0, 60] {
        let error = client.acquire(&request("k", patience, 60_000)).await.unwrap_err();
        assert!(matches!(error, LockError::NoQuorum { answered: 2, nodes: 5, .. }), "{error}");
        assert_eq!(error.certainty(), Certainty::NotApplied, "{error}");
        five.nothing_is_on(&[3, 4]);
    }
}

#[tokio::test]
async fn when_no_node_can_be_reached_nothing_was_done() {
    let mut five = Five::start();
    let mut client = five.client("redlock").await;
    five.kill(&ALL);
    // The first request may have left before the connection was known to be broken.
    let _ = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
    let error = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
    assert!(matches!(error, LockError::NoQuorum { answered: 0, nodes: 5, .. }), "{error}");
    assert_eq!(error.certainty(), Certainty::NotApplied, "{error}");
}

#[tokio::test]
async fn when_all_nodes_are_silent_the_outcome_is_unknown_and_the_wait_bounded() {
    let five = Five::start();
    for fan_out in ["parallel", "sequential"] {
        let options = json!({ "fan-out": fan_out, "node-timeout": "50ms" });
        let mut client = five.client_with("redlock", &options).await;
        five.signal(&ALL, Signal::SIGSTOP);
        let began = Instant::now();
        let error = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
        let lasted = began.elapsed();
        five.signal(&ALL, Signal::SIGCONT);
        assert_eq!(error.certainty(), Certainty::Unknown, "{fan_out}: {error}");
        // Asked and taken back, all at once or one after the other.
        let rounds = if fan_out == "parallel" { 2 } else { 10 };
        assert!(lasted >= Duration::from_millis(50) * rounds, "{fan_out}: {lasted:?}");
        assert!(lasted < Duration::from_secs(2), "{fan_out}: {lasted:?}");
        everything_is_taken_back(&five).await;
    }
}

/// Stopped nodes take the key when they wake up, and give it back, because both went by one connection.
async fn everything_is_taken_back(five: &Five) {
    for node in &five.nodes {
        until("the node has seen the unlock", || node.calls_of("evalsha") > 0).await;
        assert!(node.calls_of("set") > 0, "the request had not left");
        node.forget_calls();
    }
    five.nothing_is_on(&ALL);
}

#[tokio::test]
async fn a_request_that_arrives_late_is_taken_back() {
    let five = Five::start();
    let mut client = five.client_with("redlock", &hasty()).await;
    five.forget_calls();
    five.signal(&[0, 1, 2], Signal::SIGSTOP);
    let error = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
    assert_eq!(error.certainty(), Certainty::Unknown, "three nodes may take it yet: {error}");
    five.nothing_is_on(&[3, 4]);
    five.signal(&[0, 1, 2], Signal::SIGCONT);
    everything_is_taken_back(&five).await;
}

#[tokio::test]
async fn a_release_reaches_the_nodes_that_were_silent_when_the_lock_was_taken() {
    let five = Five::start();
    let mut client = five.client_with("redlock", &hasty()).await;
    five.forget_calls();
    five.signal(&[1, 2], Signal::SIGSTOP);
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    five.signal(&[1, 2], Signal::SIGCONT);
    everything_is_taken_back(&five).await;
}

#[tokio::test]
async fn a_majority_that_took_longer_than_the_lease_is_no_grant() {
    let five = Five::start();
    let options = json!({ "fan-out": "sequential", "node-timeout": "2s" });
    let mut client = five.client_with("redlock", &options).await;
    // Two silent nodes use up four seconds of a lease of 3900 ms; the three others take the key.
    five.signal(&[0, 4], Signal::SIGSTOP);
    five.forget_calls_of(&[1, 2, 3]);
    let answer = client.acquire(&request("k", 0, 3_900)).await;
    assert!(is_denied(&answer), "{answer:?}");
    for node in [1, 2, 3] {
        assert_eq!(five.nodes[node].calls_of("set"), 1, "node {node} was asked");
    }
    five.nothing_is_on(&[1, 2, 3]);
    five.signal(&[0, 4], Signal::SIGCONT);
}

#[tokio::test]
async fn a_silent_minority_costs_no_more_than_its_time_out() {
    let five = Five::start();
    let mut client = five.client_with("redlock", &hasty()).await;
    five.signal(&[0, 1], Signal::SIGSTOP);
    let began = Instant::now();
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    let lasted = began.elapsed();
    assert!(lasted >= Duration::from_secs(2), "all answers are waited for: {lasted:?}");
    assert!(lasted < Duration::from_secs(4), "the timeouts must overlap: {lasted:?}");
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    five.signal(&[0, 1], Signal::SIGCONT);
}

#[tokio::test]
async fn who_finds_the_nodes_divided_is_denied_and_leaves_nothing() {
    let five = Five::start();
    let mut client = five.client("redlock").await;
    for node in [0, 2, 4] {
        five.nodes[node].ask::<()>(&["SET", "k", if node == 4 { "b" } else { "a" }]);
    }
    assert!(is_denied(&client.acquire(&request("k", 30, 60_000)).await));
    five.nothing_is_on(&[1, 3]);
    let others: Vec<_> = ["a", "a", "b"].map(|owner| Some(owner.to_owned())).to_vec();
    assert_eq!(five.owners(&[0, 2, 4], "k"), others, "what others hold is theirs");
}

/// A lease that has ended on all nodes, and the lease of its successor.
async fn expired_and_succeeded(
    five: &Five,
    holder: &mut dyn LockClient,
    successor: &mut dyn LockClient,
) -> (strategies::lock::Lease, strategies::lock::Lease) {
    let expired = granted(holder.acquire(&request("k", 0, 60_000)).await);
    // As if the time were over.
    for node in &five.nodes {
        node.ask::<()>(&["PEXPIRE", "k", "1"]);
    }
    until("the first lease has ended", || five.nodes.iter().all(|node| !node.exists("k"))).await;
    let current = granted(successor.acquire(&request("k", 0, 60_000)).await);
    (expired, current)
}

#[tokio::test]
async fn releasing_an_expired_lock_says_so_at_once_and_spares_the_successor() {
    let five = Five::start();
    let (mut holder, mut successor) = (five.client("redlock").await, five.client("redlock").await);
    let (expired, current) = expired_and_succeeded(&five, &mut *holder, &mut *successor).await;
    five.forget_calls();
    assert_eq!(holder.release(expired).await.unwrap(), Release::NotHeld);
    assert_eq!(five.calls(), vec!["evalsha=1 get=1"; 5], "one question to each node, no more");
    assert_eq!(five.owners(&ALL, "k"), vec![Some(current.owner.to_string()); 5]);
    assert_eq!(successor.release(current).await.unwrap(), Release::Removed);
}

/// A key that outlived the others on one node is no grant: somebody else may hold the majority by now.
#[tokio::test]
async fn a_rest_on_a_minority_is_removed_and_not_called_held() {
    let five = Five::start();
    let mut client = five.client("redlock").await;
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    for node in [0, 1, 2, 3] {
        five.nodes[node].ask::<()>(&["DEL", "k"]);
    }
    assert_eq!(client.release(lease).await.unwrap(), Release::NotHeld);
    five.nothing_is_on(&ALL);
}

#[tokio::test]
async fn a_release_that_too_few_nodes_answer_is_unknown() {
    let mut five = Five::start();
    let mut client = five.client("redlock").await;
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    five.kill(&[0, 1, 2]);
    let error = client.release(lease).await.unwrap_err();
    assert_eq!((error.class(), error.certainty()), ("no-quorum", Certainty::Unknown), "{error}");
    five.nothing_is_on(&[3, 4]);
}

#[tokio::test]
async fn a_majority_can_extend() {
    let mut five = Five::start();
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

/// Restarts one node after the other without its data while a holder goes on extending; whether it holds the lock to the end.
async fn outlives_a_restart_of_all(restores: bool) -> bool {
    let mut five = Five::start();
    let options = json!({
        "set-nx-on-extend": restores,
        "extensions": 1_000_000,
        "node-timeout": "5s",
    });
    let mut client = five.client_with("redlock", &options).await;
    let mut lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    for node in ALL {
        five.nodes[node].restart();
        let until_when = Instant::now() + support::DEADLINE;
        // Until it was asked too.
        while five.nodes[node].calls_of("evalsha") == 0 {
            if !matches!(client.extend(&mut lease, MINUTE).await, Ok(Extension::Extended)) {
                return false;
            }
            assert!(Instant::now() < until_when, "node {node} was never asked again");
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    }
    assert_eq!(five.owners(&ALL, "k"), vec![Some(lease.owner.to_string()); 5]);
    true
}

#[tokio::test]
async fn nodes_that_restart_in_turn_use_up_a_majority_unless_extending_restores_it() {
    assert!(!outlives_a_restart_of_all(false).await);
    assert!(outlives_a_restart_of_all(true).await);
}

#[tokio::test]
async fn extending_restores_no_key_that_is_somebody_elses() {
    let five = Five::start();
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
    five.nothing_is_on(&[3, 4]);
}

#[tokio::test]
async fn a_minority_cannot_extend() {
    let mut five = Five::start();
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
async fn a_lease_is_extended_so_often_and_only_while_it_is_good() {
    let five = Five::start();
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
async fn a_time_out_that_the_lease_does_not_outlast_is_refused() {
    let five = Five::start();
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
    let five = Five::start();
    let mut client = five.client("redlock").await;
    let before = five.connections_ever();
    let counted = five.connections_ever();
    for _ in 0..20 {
        let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        client.release(lease).await.unwrap();
    }
    let after = five.connections_ever();
    // Looking opens one connection itself.
    let number = |line: &String| line.split_once(':').unwrap().1.parse::<u32>().unwrap();
    for node in ALL {
        let looked = number(&counted[node]) - number(&before[node]);
        assert_eq!(number(&after[node]) - number(&counted[node]), looked, "node {node}");
    }
}

#[tokio::test]
async fn cancelling_an_acquire_leaves_no_more_than_a_key_that_ends() {
    let five = Five::start();
    let mut client = five.client_with("redlock", &hasty()).await;
    five.signal(&[0], Signal::SIGSTOP);
    let asked = request("k", 0, 3_000);
    let cancelled = tokio::time::timeout(Duration::from_millis(20), client.acquire(&asked)).await;
    five.signal(&[0], Signal::SIGCONT);
    assert!(cancelled.is_err(), "it should have waited for the silent node");
    let lease = granted(client.acquire(&request("k", 20_000, 60_000)).await);
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
}

/// What the algorithm does not promise: three of five, and one of the three forgets.
#[tokio::test]
async fn a_bare_majority_that_forgets_lets_in_a_second_holder() {
    let mut five = Five::start();
    let (mut first, mut second) = (five.client("redlock").await, five.client("redlock").await);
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

/// The cure: a node that lost its data stays away until every lease of that time is over.
#[tokio::test]
async fn a_node_that_forgot_and_stays_away_for_a_lease_lets_in_no_second_holder() {
    let mut five = Five::start();
    let (mut first, mut second) = (five.client("redlock").await, five.client("redlock").await);
    five.kill(&[3, 4]);
    let held = granted(first.acquire(&request("k", 0, 5_000)).await);
    five.kill(&[2]);
    for node in [3, 4] {
        five.nodes[node].restart();
    }
    let until_when = Instant::now() + support::DEADLINE;
    let next = loop {
        if let Ok(Acquisition::Granted(lease)) = second.acquire(&request("k", 0, 60_000)).await {
            break lease;
        }
        assert!(Instant::now() < until_when, "nobody is let in any more");
        tokio::time::sleep(Duration::from_millis(5)).await;
    };
    assert!(Moment::now() >= held.valid_until, "two hold it by the rules");
    five.nodes[2].restart();
    assert!(is_denied_or_undecided(&mut *first).await);
    assert_eq!(second.release(next).await.unwrap(), Release::Removed);
}

/// How many callers want one key at once, and how often each of them.
const CALLERS: usize = 20;
const ROUNDS: usize = 5;

/// One that begins with another node than the one before it, so that they divide the nodes among themselves.
async fn beginning_elsewhere(five: &Five, number: usize) -> Box<dyn LockClient> {
    let mut redis_quorum: Vec<_> = five.nodes.iter().map(address).collect();
    redis_quorum.rotate_left(number % five.nodes.len());
    let endpoints = Endpoints { redis_quorum, ..Endpoints::default() };
    let options = json!({ "fan-out": "sequential", "node-timeout": "2s" });
    let identity = format!("caller-{number}");
    let opened = open(entry("redlock"), &options, endpoints, &identity, Rc::new(Silent)).await;
    opened.unwrap().client(0).await.unwrap()
}

#[tokio::test(flavor = "local")]
async fn many_callers_of_one_key_get_on_although_they_divide_the_nodes() {
    let five = Five::start();
    let mut clients = Vec::new();
    for number in 0..CALLERS {
        clients.push(beginning_elsewhere(&five, number).await);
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
    // A key is deleted by who took it, whether he had a majority or not.
    let (tries, taken) = (of_all("set") / 5, of_all("del"));
    eprintln!("{grants} of {} asked for, {tries} tries, {taken} keys taken", CALLERS * ROUNDS);
    assert!(grants >= CALLERS * ROUNDS / 2, "too many were turned away: {grants}");
    assert!(taken > 5 * grants as u64, "nobody had a part of the nodes in vain: {taken}");
    five.nothing_is_on(&ALL);
}

async fn is_denied_or_undecided(client: &mut dyn LockClient) -> bool {
    match client.acquire(&request("k", 0, 60_000)).await {
        Ok(answer) => is_denied(&Ok(answer)),
        Err(error) => error.certainty() == Certainty::NotApplied,
    }
}

#[tokio::test]
async fn the_sketch_is_forgotten_by_the_nodes_while_its_holder_believes_in_it() {
    let five = Five::start();
    let (mut first, mut second) =
        (five.client_with("redlock-sketch", &hasty()).await, five.client("redlock-sketch").await);
    let held = granted(first.acquire(&request("k", 0, 60_000)).await);
    let left: i64 = five.nodes[0].ask(&["PTTL", "k"]);
    assert!(left <= 2_000, "the key lives as long as the time-out of a node: {left} ms");
    let beside = granted(second.acquire(&request("k", 20_000, 60_000)).await);
    assert!(Moment::now() < held.valid_until, "the first still believes in its lease");
    // All the rest is right: it does not take what is another's.
    assert_eq!(first.release(held).await.unwrap(), Release::NotHeld);
    assert_eq!(second.release(beside).await.unwrap(), Release::Removed);
}

#[tokio::test]
async fn after_a_plain_del_the_loser_has_freed_the_winners_lock() {
    let five = Five::start();
    let name = "redlock-plain-del";
    let (mut winner, mut loser) = (five.client(name).await, five.client(name).await);
    let held = granted(winner.acquire(&request("k", 0, 60_000)).await);
    assert!(is_denied(&loser.acquire(&request("k", 0, 60_000)).await));
    five.nothing_is_on(&ALL);
    let beside = granted(loser.acquire(&request("k", 0, 60_000)).await);
    assert!(Moment::now() < held.valid_until);
    // All the rest is right: its release asks for the owner.
    assert_eq!(winner.release(held).await.unwrap(), Release::NotHeld);
    assert_eq!(loser.release(beside).await.unwrap(), Release::Removed);
}
