//! Tests locks on a Redis master with replicas: acknowledgements and failover.

use std::rc::Rc;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use strategies::lock::{Certainty, LockClient, LockError, LockInstance, Release};
use strategies::probe::Silent;
use strategies::strategy::{Endpoints, ServerAddress};
use test_servers::{Daemon, RedisServer, ReplicatedRedis, ask};

use crate::cable::{Cable, Cut};
use crate::support;
use crate::support::{granted, is_denied, open, request, until};

async fn instance(strategy: &str, options: &Value, url: &str) -> Box<dyn LockInstance> {
    let endpoints = Endpoints { redis: Some(ServerAddress::new(url)), ..Endpoints::default() };
    open(support::entry(strategy), options, endpoints, "i", Rc::new(Silent)).await.unwrap()
}

/// One worker of `strategy` that finds the master of `redis` by its role.
async fn client(strategy: &str, options: Value, redis: &ReplicatedRedis) -> Box<dyn LockClient> {
    instance(strategy, &options, &redis.url()).await.client(0).await.unwrap()
}

/// Acquires and releases `key`.
async fn cycle(client: &mut dyn LockClient, key: &str) {
    let lease = granted(client.acquire(&request(key, 0, 60_000)).await);
    client.release(lease).await.unwrap();
}

fn quick_retries() -> Value {
    json!({ "retry-delay": { "from": "1ms", "to": "2ms" } })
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

#[tokio::test(flavor = "local")]
async fn redisson_keeps_one_replica_count_for_all_workers_and_connections() {
    let redis = ReplicatedRedis::start(0);
    let early = instance("redisson-lock", &quick_retries(), &redis.url()).await;
    let mut first = early.client(0).await.unwrap();
    cycle(&mut *first, "k").await;
    let replica = RedisServer::start(&[]);
    replica.follow(&redis.master);
    redis.master.ask::<()>(&["CLIENT", "KILL", "TYPE", "normal"]);
    cycle(&mut *first, "k").await;
    cycle(&mut *early.client(1).await.unwrap(), "other").await;
    assert_eq!(redis.master.calls_of("wait"), 0);
    cycle(&mut *client("redisson-lock", Value::Null, &redis).await, "k").await;
    assert_ne!(redis.master.calls_of("wait"), 0);
}

#[tokio::test(flavor = "local")]
async fn redisson_follows_its_sentinel_while_the_old_master_still_accepts_writes() {
    let [old, new] = [(); 2].map(|()| RedisServer::start(&[]));
    let config =
        format!("bind 127.0.0.1\nport PORT\nsentinel monitor shop 127.0.0.1 {} 1", old.port());
    let sentinel = Daemon::start("redis-server config --sentinel", &config);
    let at = format!("127.0.0.1:{}", sentinel.port);
    let url = format!("redis-sentinel://127.0.0.1:{},{at}/shop", test_servers::free_port());
    let instance = instance("redisson-lock", &Value::Null, &url).await;
    let mut holder = instance.client(0).await.unwrap();
    let mut waiter = instance.client(1).await.unwrap();
    let lease = granted(holder.acquire(&request("k", 0, 600_000)).await);
    let is_awaited_at = |server: &RedisServer| {
        server.ask::<(String, u32)>(&["PUBSUB", "NUMSUB", "redisson_lock__channel:{k}"]).1 == 1
    };
    let fail_over = async {
        until("the waiter has subscribed", || is_awaited_at(&old)).await;
        let sentinel = format!("redis://{at}");
        ask::<()>(&sentinel, &["SENTINEL", "REMOVE", "shop"]);
        let port = new.port().to_string();
        ask::<()>(&sentinel, &["SENTINEL", "MONITOR", "shop", "127.0.0.1", &port, "1"]);
        until("the subscription has moved", || is_awaited_at(&new) && !is_awaited_at(&old)).await;
        assert_eq!(holder.release(lease).await.unwrap(), Release::NotHeld);
        // This wakes the waiter.
        cycle(&mut *holder, "k").await;
    };
    let waiting = request("k", 600_000, 60_000);
    let (acquired, ()) = tokio::join!(waiter.acquire(&waiting), fail_over);
    let _held = granted(acquired);
    assert!(old.exists("k") && new.exists("k"));
}

#[tokio::test(flavor = "local")]
async fn with_replicas_redisson_resends_an_acquire_whose_reply_is_lost() {
    let master = RedisServer::start(&[]);
    let cable = Cable::to(master.port());
    let url = format!("redis-replicated://{}", cable.address());
    let instance = instance("redisson-lock", &quick_retries(), &url).await;
    let mut client = instance.client(0).await.unwrap();
    // This loads the script.
    let _held = granted(client.acquire(&request("before", 0, 60_000)).await);
    cable.cut(Cut::Answer);
    let _held = granted(client.acquire(&request("k", 0, 60_000)).await);
    assert_eq!(master.ask::<Vec<u32>>(&["HVALS", "k"]), [2]);
}

#[tokio::test(flavor = "local")]
async fn unacknowledged_spin_and_fenced_acquires_fail_without_a_retry() {
    let redis = ReplicatedRedis::start(1);
    redis.replicas[0].signal(Signal::SIGSTOP);
    for (strategy, stays_held) in [("redisson-spin-lock", false), ("redisson-fenced-lock", true)] {
        let mut client = client(strategy, json!({ "slaves-sync-timeout": "20ms" }), &redis).await;
        redis.master.forget_calls();
        let error = client.acquire(&request(strategy, 0, 60_000)).await.unwrap_err();
        assert!(matches!(error, LockError::NoQuorum { .. }), "{error}");
        assert_eq!(redis.master.exists(strategy), stays_held, "{strategy}");
        assert_eq!(redis.master.calls_of("pexpire"), 1, "{strategy}");
    }
}

#[tokio::test(flavor = "local")]
async fn an_unacknowledged_denial_creates_a_permit() {
    let redis = ReplicatedRedis::start(1);
    let mut client = client("redisson-semaphore", Value::Null, &redis).await;
    let only_permit = request("k", 0, 60_000);
    let _held = granted(client.acquire(&only_permit).await);
    let other = granted(client.acquire(&request("other", 0, 60_000)).await);
    redis.replicas[0].signal(Signal::SIGSTOP);
    // `WAIT` concerns the earlier writes of its connection too, such as this one.
    client.release(other).await.unwrap_err();
    assert_eq!(redis.master.ask::<u32>(&["GET", "other"]), 1, "a release is not repeated");
    let thawing = async {
        until("the denial is rolled back", || redis.master.calls_of("incrby") >= 2).await;
        redis.replicas[0].signal(Signal::SIGCONT);
    };
    let (second, ()) = tokio::join!(client.acquire(&only_permit), thawing);
    let _held = granted(second);
}
