//! Tests locks on a Redis master with replicas: acknowledgements and failover.

use std::rc::Rc;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use strategies::lock::{Certainty, LockClient, LockError, Release};
use strategies::probe::Silent;
use strategies::strategy::{Endpoints, ServerAddress};
use test_servers::ReplicatedRedis;

use crate::support;
use crate::support::{granted, is_denied, open, request, until};

/// One worker of `strategy` that finds the master of `redis` by its role.
async fn client(strategy: &str, options: Value, redis: &ReplicatedRedis) -> Box<dyn LockClient> {
    let address = ServerAddress::new(redis.url());
    let endpoints = Endpoints { redis: Some(address), ..Endpoints::default() };
    let entry = support::entry(strategy);
    let instance = open(entry, &options, endpoints, "i", Rc::new(Silent)).await.unwrap();
    instance.client(0).await.unwrap()
}

/// Options that wait for `replicas` replicas, with timeouts long enough for a busy machine.
fn confirmed_by(replicas: u32) -> Value {
    json!({ "replicas": replicas, "replicas-timeout": "3s", "response-timeout": "6s" })
}

#[tokio::test(flavor = "local")]
async fn acknowledged_lock_is_on_the_replicas() {
    let redis = ReplicatedRedis::start(2);
    let mut client = client("redis-lua-wait", confirmed_by(2), &redis).await;
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    assert!(redis.replicas.iter().all(|replica| replica.exists("k")));
    redis.master.forget_calls();
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    assert_eq!(redis.master.calls_of("wait"), 0, "a release waits for nobody");
}

#[tokio::test(flavor = "local")]
async fn too_few_acknowledgements_roll_back_and_fail() {
    let redis = ReplicatedRedis::start(1);
    let mut client = client("redis-lua-wait", confirmed_by(1), &redis).await;
    redis.replicas[0].signal(Signal::SIGSTOP);
    let error = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
    assert!(matches!(error, LockError::NoQuorum { answered: 0, nodes: 1, .. }), "{error}");
    assert_eq!(error.certainty(), Certainty::NotApplied);
    assert!(!redis.master.exists("k"));
    redis.replicas[0].signal(Signal::SIGCONT);
    let mut lease = granted(client.acquire(&request("k", 1_000, 60_000)).await);
    // An unreplicated extension would be lost in a failover.
    redis.replicas[0].signal(Signal::SIGSTOP);
    let until = lease.valid_until;
    let error = client.extend(&mut lease, Duration::from_secs(90)).await.unwrap_err();
    assert_eq!((error.certainty(), lease.valid_until), (Certainty::Unknown, until));
    redis.replicas[0].signal(Signal::SIGCONT);
    client.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn client_finds_the_promoted_replica() {
    for strategy in ["redis-lua", "redisson-lock"] {
        let mut redis = ReplicatedRedis::start(1);
        let mut client = client(strategy, Value::Null, &redis).await;
        let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        client.release(lease).await.unwrap();
        redis.master.stop();
        let error = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
        assert!(["lost", "unreachable"].contains(&error.class()), "{strategy}: {error}");
        redis.replicas[0].lead();
        let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
        assert!(redis.replicas[0].exists("k"), "{strategy}");
        client.release(lease).await.unwrap();
    }
}

#[tokio::test(flavor = "local")]
async fn client_leaves_a_demoted_master() {
    let redis = ReplicatedRedis::start(1);
    let mut client = client("redis-lua", Value::Null, &redis).await;
    let replica = &redis.replicas[0];
    replica.lead();
    redis.master.follow(replica);
    let error = client.acquire(&request("k", 0, 60_000)).await.unwrap_err();
    assert_eq!((error.class(), error.certainty()), ("refused", Certainty::NotApplied), "{error}");
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    assert!(replica.exists("k"));
    let mut other = self::client("redis-lua", Value::Null, &redis).await;
    assert!(is_denied(&other.acquire(&request("k", 0, 60_000)).await));
    client.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn redisson_waits_for_all_replicas_but_accepts_one() {
    let redis = ReplicatedRedis::start(2);
    let mut client = client("redisson-lock", json!({ "slaves-sync-timeout": "3s" }), &redis).await;
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    until("both have it", || redis.replicas.iter().all(|replica| replica.exists("k"))).await;
    client.release(lease).await.unwrap();
    redis.master.forget_calls();
    redis.replicas[0].signal(Signal::SIGSTOP);
    let began = Instant::now();
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    assert!(began.elapsed() >= Duration::from_secs(3), "{:?}", began.elapsed());
    assert!(redis.replicas[1].exists("k"));
    assert_eq!((redis.master.calls_of("evalsha"), redis.master.calls_of("wait")), (1, 1));
    client.release(lease).await.unwrap();
    // A longer timeout waits longer for the paused replica.
    let patient = json!({ "slaves-sync-timeout": "4s" });
    let mut client = self::client("redisson-lock", patient, &redis).await;
    let began = Instant::now();
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    assert!(began.elapsed() >= Duration::from_secs(4), "{:?}", began.elapsed());
    redis.replicas[0].signal(Signal::SIGCONT);
    client.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn unacknowledged_release_is_retried_idempotently() {
    let redis = ReplicatedRedis::start(1);
    let mut client = client("redisson-lock", Value::Null, &redis).await;
    // This loads the scripts.
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    until("nothing is left", || redis.master.keys().is_empty()).await;
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    redis.master.forget_calls();
    redis.replicas[0].signal(Signal::SIGSTOP);
    let thawing = async {
        until("it was asked again", || redis.master.calls_of("evalsha") >= 2).await;
        // The lock is gone, and the latch still holds the first result.
        let latches = redis.master.keys();
        assert!(latches.len() == 1 && latches[0].contains("latch"), "{latches:?}");
        assert!((1..=20_000).contains(&redis.master.ask::<i64>(&["PTTL", &latches[0]])));
        redis.replicas[0].signal(Signal::SIGCONT);
    };
    let (released, ()) = tokio::join!(client.release(lease), thawing);
    assert_eq!(released.unwrap(), Release::Removed);
    until("the latch is gone", || redis.master.keys().is_empty()).await;
}

#[tokio::test(flavor = "local")]
async fn redisson_rolls_back_an_unacknowledged_acquire() {
    let redis = ReplicatedRedis::start(1);
    let mut no_retries = client("redisson-lock", json!({ "retry-attempts": 0 }), &redis).await;
    redis.replicas[0].signal(Signal::SIGSTOP);
    let error = no_retries.acquire(&request("k", 0, 60_000)).await.unwrap_err();
    assert!(matches!(error, LockError::NoQuorum { answered: 0, nodes: 1, .. }), "{error}");
    assert!(!redis.master.exists("k"));
    redis.replicas[0].signal(Signal::SIGCONT);
    let mut client = client("redisson-lock", Value::Null, &redis).await;
    let lease = granted(client.acquire(&request("k", 0, 60_000)).await);
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
}
