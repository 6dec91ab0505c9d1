//! Tests Redisson's multi-server locks: which nodes they need, and that they leave nothing behind.

use std::rc::Rc;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use serde_json::Value;
use strategies::lock::{AcquireRequest, Certainty, LockClient, Release};
use strategies::probe::Silent;
use strategies::strategy::Endpoints;
use test_servers::RedisServer;

use crate::support::redisson::{left, renewed};
use crate::support::{DEADLINE, address, entry, granted, is_denied, open, request, until};

const MULTI: &str = "redisson-multi-lock";
const RED: &str = "redisson-red-lock";

async fn client(name: &str, nodes: &[RedisServer]) -> Box<dyn LockClient> {
    let redis_quorum = nodes.iter().map(address).collect();
    let endpoints = Endpoints { redis_quorum, ..Endpoints::default() };
    let opened = open(entry(name), &Value::Null, endpoints, "i", Rc::new(Silent)).await;
    opened.unwrap().client(0).await.unwrap()
}

async fn assert_no_leaks(nodes: &[RedisServer]) {
    for node in nodes {
        until("nothing is left", || left(node).is_empty()).await;
    }
}

#[tokio::test(flavor = "local")]
async fn free_lock_is_acquired_with_any_timeout() {
    let nodes = RedisServer::start_several(3);
    for name in [MULTI, RED] {
        let mut client = client(name, &nodes).await;
        for wanted in [
            request("free", 0, 60_000),
            request("free", 5_000, 60_000),
            renewed("free", 0, 60_000),
            renewed("free", 5_000, 60_000),
        ] {
            let lease = granted(client.acquire(&wanted).await);
            assert!(nodes.iter().all(|node| node.exists("free")), "{name}");
            // The provisional TTL of twice the acquire timeout must have been replaced.
            let ttl: i64 = nodes[0].ask(&["PTTL", "free"]);
            assert!((30_000..=60_000).contains(&ttl), "{name}: {ttl}");
            assert_eq!(client.release(lease).await.unwrap(), Release::Removed, "{name}");
            assert_no_leaks(&nodes).await;
        }
    }
}

#[tokio::test(flavor = "local")]
async fn one_held_node_blocks_only_the_multi_lock() {
    let nodes = RedisServer::start_several(3);
    for taken in 0..3 {
        let mut other = client(MULTI, &nodes[taken..=taken]).await;
        let lease = granted(other.acquire(&request("one", 0, 60_000)).await);
        let mut all = client(MULTI, &nodes).await;
        assert!(is_denied(&all.acquire(&request("one", 0, 60_000)).await));
        assert!(is_denied(&all.acquire(&request("one", 200, 60_000)).await));
        let mut most = client(RED, &nodes).await;
        let held = granted(most.acquire(&request("one", 0, 60_000)).await);
        assert_eq!(most.release(held).await.unwrap(), Release::Removed);
        assert_eq!(other.release(lease).await.unwrap(), Release::Removed);
        assert_no_leaks(&nodes).await;
    }
}

#[tokio::test(flavor = "local")]
async fn held_majority_blocks_both_locks() {
    let nodes = RedisServer::start_several(3);
    let mut other = client(MULTI, &nodes[1..]).await;
    let lease = granted(other.acquire(&request("two", 0, 60_000)).await);
    for name in [MULTI, RED] {
        let mut client = client(name, &nodes).await;
        for patience in [0, 200] {
            assert!(is_denied(&client.acquire(&request("two", patience, 60_000)).await), "{name}");
            until("it gave the first back", || !nodes[0].exists("two")).await;
        }
    }
    assert_eq!(other.release(lease).await.unwrap(), Release::Removed);
    assert_no_leaks(&nodes).await;
}

#[tokio::test(flavor = "local")]
async fn a_dead_node_blocks_the_multi_lock_and_two_also_block_the_red_lock() {
    let mut nodes = RedisServer::start_several(3);
    let mut all = client(MULTI, &nodes).await;
    let mut most = client(RED, &nodes).await;
    nodes[0].stop();
    // The first request may be sent before the client notices the broken connection.
    let _ = all.acquire(&request("dead", 0, 60_000)).await.unwrap_err();
    let began = Instant::now();
    let error = all.acquire(&request("dead", 300, 60_000)).await.unwrap_err();
    assert_eq!((error.class(), error.certainty()), ("no-quorum", Certainty::NotApplied));
    assert!(began.elapsed() >= Duration::from_millis(300), "{:?}", began.elapsed());
    let lease = granted(most.acquire(&request("dead", 5_000, 60_000)).await);
    assert_eq!(most.release(lease).await.unwrap(), Release::Removed);
    assert_no_leaks(&nodes[1..]).await;
    nodes[1].stop();
    let _ = most.acquire(&request("dead", 0, 60_000)).await.unwrap_err();
    let error = most.acquire(&request("dead", 300, 60_000)).await.unwrap_err();
    assert_eq!((error.class(), error.certainty()), ("no-quorum", Certainty::NotApplied));
    assert_no_leaks(&nodes[2..]).await;
}

#[tokio::test(flavor = "local")]
async fn late_acquire_on_a_paused_node_is_released() {
    let nodes = RedisServer::start_several(3);
    let redis_quorum = nodes.iter().map(address).collect();
    let endpoints = Endpoints { redis_quorum, ..Endpoints::default() };
    let options = serde_json::json!({ "response-timeout": "2s" });
    let opened = open(entry(RED), &options, endpoints, "i", Rc::new(Silent)).await;
    let mut client = opened.unwrap().client(0).await.unwrap();
    let lease = granted(client.acquire(&request("silent", 0, 60_000)).await);
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    assert_no_leaks(&nodes).await;
    nodes[1].signal(Signal::SIGSTOP);
    let lease = granted(client.acquire(&request("silent", 0, 60_000)).await);
    nodes[1].signal(Signal::SIGCONT);
    until("it heard of it late", || nodes[1].calls_of("evalsha") >= 5).await;
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    assert_no_leaks(&nodes).await;
}

#[tokio::test(flavor = "local")]
async fn nodes_are_locked_sequentially() {
    let nodes = RedisServer::start_several(3);
    for name in [MULTI, RED] {
        let mut client = client(name, &nodes).await;
        nodes.iter().for_each(RedisServer::forget_calls);
        nodes[1].signal(Signal::SIGSTOP);
        let asking = tokio::task::spawn_local(async move {
            let lease = granted(client.acquire(&request("in-turn", 0, 60_000)).await);
            client.release(lease).await.unwrap();
        });
        until("the first was asked", || nodes[0].exists("in-turn")).await;
        tokio::time::sleep(Duration::from_millis(100)).await;
        assert_eq!(nodes[2].calls_of("evalsha"), 0, "{name}");
        nodes[1].signal(Signal::SIGCONT);
        tokio::time::timeout(DEADLINE, asking).await.unwrap().unwrap();
        assert_no_leaks(&nodes).await;
    }
}

#[tokio::test(flavor = "local")]
async fn holder_is_notified_after_losing_too_many_nodes() {
    let nodes = RedisServer::start_several(3);
    for (name, harmless) in [(MULTI, 0), (RED, 1)] {
        let mut client = client(name, &nodes).await;
        let lease = granted(client.acquire(&renewed("lost", 0, 4_000)).await);
        for node in &nodes[..harmless] {
            node.ask::<()>(&["DEL", "lost"]);
        }
        nodes[2].forget_calls();
        until("it was renewed twice", || nodes[2].calls_of("pexpire") >= 2).await;
        assert!(!lease.lost() && nodes[2].exists("lost"), "{name}");
        nodes[harmless].ask::<()>(&["DEL", "lost"]);
        until("the holder knows", || lease.lost()).await;
        assert_eq!(client.release(lease).await.unwrap(), Release::NotHeld, "{name}");
        assert_no_leaks(&nodes).await;
    }
}

#[tokio::test(flavor = "local")]
async fn waiter_acquires_after_release() {
    let nodes = RedisServer::start_several(3);
    for name in [MULTI, RED] {
        let mut holder = client(name, &nodes).await;
        let mut waiter = client(name, &nodes).await;
        let lease = granted(holder.acquire(&request("next", 0, 60_000)).await);
        let wanted = AcquireRequest { ..request("next", 15_000, 60_000) };
        let waiting = tokio::task::spawn_local(async move {
            let lease = granted(waiter.acquire(&wanted).await);
            waiter.release(lease).await.unwrap()
        });
        until("it waits", || nodes[0].calls_of("subscribe") >= 1).await;
        assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
        let released = tokio::time::timeout(DEADLINE, waiting).await.unwrap().unwrap();
        assert_eq!(released, Release::Removed, "{name}");
        assert_no_leaks(&nodes).await;
        nodes.iter().for_each(RedisServer::forget_calls);
    }
}
