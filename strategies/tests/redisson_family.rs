//! Tests how the other Redisson locks differ from `redisson-lock`, against a real server.

use std::rc::Rc;
use std::time::{Duration, Instant};

use serde_json::Value;
use strategies::lock::Release;
use strategies::probe::Silent;

use crate::support::redisson::renewed;
use crate::support::{DEADLINE, World, entry, granted, is_denied, request, until};

#[tokio::test(flavor = "local")]
async fn a_spin_lock_neither_publishes_nor_subscribes() {
    let world = World::new();
    let spin = entry("redisson-spin-lock");
    let mut holder = world.client(spin).await;
    let mut waiter = world.client(spin).await;
    let lease = granted(holder.acquire(&request("spun", 0, 60_000)).await);
    let waiting = tokio::task::spawn_local(async move {
        let lease = granted(waiter.acquire(&request("spun", 60_000, 60_000)).await);
        waiter.release(lease).await.unwrap()
    });
    // The waiter polls at least every 128 ms.
    until("it looked ten times", || world.server.calls_of("pttl") >= 10).await;
    holder.release(lease).await.unwrap();
    let released = tokio::time::timeout(DEADLINE, waiting).await.unwrap().unwrap();
    assert_eq!(released, Release::Removed);
    for command in ["publish", "subscribe"] {
        assert_eq!(world.server.calls_of(command), 0, "{}", world.server.calls());
    }
}

#[tokio::test(flavor = "local")]
async fn spin_lock_times_out_at_most_one_delay_late() {
    let world = World::new();
    let spin = entry("redisson-spin-lock");
    let mut holder = world.client(spin).await;
    let mut waiter = world.client(spin).await;
    let lease = granted(holder.acquire(&request("late", 0, 60_000)).await);
    let mut shortest = Duration::MAX;
    for _ in 0..5 {
        let began = Instant::now();
        assert!(is_denied(&waiter.acquire(&request("late", 500, 60_000)).await));
        shortest = shortest.min(began.elapsed());
    }
    // The last delay is at most 128 ms. The rest is slack for a busy machine, which is unlikely to
    // delay all five attempts.
    let bounds = Duration::from_millis(500)..Duration::from_millis(500 + 128 + 500);
    assert!(bounds.contains(&shortest), "{shortest:?}");
    holder.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn fenced_lock_tokens_increase_on_every_acquire_and_reentry() {
    let world = World::new();
    let fenced = entry("redisson-fenced-lock");
    let instance = world.instance(fenced, &Value::Null, Rc::new(Silent)).await;
    let mut one = instance.client(0).await.unwrap();
    let mut other = instance.client(1).await.unwrap();
    let mut tokens = Vec::new();
    for _ in 0..3 {
        let outer = granted(one.acquire(&request("fenced", 0, 60_000)).await);
        let inner = granted(one.acquire(&request("fenced", 0, 60_000)).await);
        assert!(is_denied(&other.acquire(&request("fenced", 0, 60_000)).await));
        tokens.extend([outer.token, inner.token]);
        one.release(inner).await.unwrap();
        one.release(outer).await.unwrap();
        let lease = granted(other.acquire(&request("fenced", 0, 60_000)).await);
        tokens.push(lease.token);
        other.release(lease).await.unwrap();
    }
    assert_eq!(tokens, (1..=9).map(Some).collect::<Vec<_>>());
    // The counter never expires, by design.
    let counter = "redisson_lock_token:{fenced}";
    assert_eq!(world.server.ask::<(u64, i64)>(&["EVAL", VALUE_AND_TTL, "1", counter]), (9, -1));
}

/// The value of a counter and its time to live.
const VALUE_AND_TTL: &str =
    "return {tonumber(redis.call('GET', KEYS[1])), redis.call('PTTL', KEYS[1])}";

#[tokio::test(flavor = "local")]
async fn the_watchdog_renews_every_lock_of_the_family() {
    let world = World::new();
    let mut held = Vec::new();
    for name in ["redisson-spin-lock", "redisson-fair-lock", "redisson-fenced-lock"] {
        let mut holder = world.client(entry(name)).await;
        let lease = granted(holder.acquire(&renewed(name, 0, 4_000)).await);
        held.push((name, holder, lease));
    }
    world.server.forget_calls();
    // Each is renewed every third of its lease, so 15 renewals outlast even the last lease.
    until("all were renewed", || world.server.calls_of("pexpire") >= 15).await;
    for (name, mut holder, lease) in held {
        assert!(world.server.exists(name) && !lease.lost(), "{name}");
        assert_eq!(holder.release(lease).await.unwrap(), Release::Removed, "{name}");
    }
}

#[tokio::test(flavor = "local")]
async fn reentry_with_a_shorter_lease_shortens_the_ttl() {
    let world = World::new();
    let mut holder = world.client(entry("redisson-lock")).await;
    let outer = granted(holder.acquire(&request("shortened", 0, 60_000)).await);
    let inner = granted(holder.acquire(&request("shortened", 0, 5_000)).await);
    assert!(world.server.ask::<i64>(&["PTTL", "shortened"]) <= 5_000);
    for lease in [inner, outer] {
        assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    }
}

#[tokio::test(flavor = "local")]
async fn hash_lock_is_reentrant_and_string_lock_is_not() {
    let world = World::new();
    for (name, again, asks) in [("redisson-lock", true, "evalsha"), ("redis-lua", false, "set")] {
        let mut holder = world.client(entry(name)).await;
        let outer = granted(holder.acquire(&request(name, 0, 2_000)).await);
        world.server.forget_calls();
        let inner = granted(holder.acquire(&request(name, 20_000, 60_000)).await);
        let tries = world.server.calls_of(asks);
        assert_eq!(tries == 1, again, "{name}: {tries} tries");
        assert_eq!(holder.release(inner).await.unwrap(), Release::Removed, "{name}");
        let left = if again { Release::Removed } else { Release::NotHeld };
        assert_eq!(holder.release(outer).await.unwrap(), left, "{name}");
    }
}
