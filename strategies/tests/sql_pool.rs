//! SQL locks whose workers share a pool of connections.

use std::pin::pin;
use std::rc::Rc;
use std::time::Duration;

use futures_util::poll;
use serde_json::json;
use strategies::lock::{Certainty, LockClient, LockInstance, Release};
use strategies::probe::Silent;

use crate::support::{World, entry, granted, is_denied, request};

/// The locks whose holders and waiters keep a connection.
const KEEPERS: [&str; 4] =
    ["mysql-get-lock", "mysql-row-lock", "postgres-row-lock", "postgres-advisory-lock"];

/// An instance with a pool of one connection, and its two workers.
async fn pooled(
    world: &World,
    name: &str,
    timeout: &str,
) -> (Box<dyn LockInstance>, [Box<dyn LockClient>; 2]) {
    let options = json!({ "connections": { "pool": 1 }, "response-timeout": timeout });
    let instance = world.instance(entry(name), &options, Rc::new(Silent)).await;
    let clients = [instance.client(0).await.unwrap(), instance.client(1).await.unwrap()];
    (instance, clients)
}

#[tokio::test(flavor = "local")]
async fn a_holder_keeps_its_connection_until_its_last_release() {
    let world = World::new();
    for name in KEEPERS {
        let (_instance, [mut holder, mut peer]) = pooled(&world, name, "10m").await;
        let first = granted(holder.acquire(&request("kept:a", 0, 60_000)).await);
        let second = granted(holder.acquire(&request("kept:b", 0, 60_000)).await);

        // On the holder's connection, the server would let the peer re-enter the lock.
        let same_key = request("kept:a", 0, 60_000);
        let lease = {
            let mut waiting = pin!(peer.acquire(&same_key));
            assert!(poll!(&mut waiting).is_pending(), "{name}");
            assert_eq!(holder.release(second).await.unwrap(), Release::Removed, "{name}");
            let early = tokio::time::timeout(Duration::from_millis(100), &mut waiting).await;
            assert!(early.is_err(), "{name}");

            assert_eq!(holder.release(first).await.unwrap(), Release::Removed, "{name}");
            granted(waiting.await)
        };
        assert_eq!(peer.release(lease).await.unwrap(), Release::Removed, "{name}");
    }
}

#[tokio::test(flavor = "local")]
async fn a_denied_or_cancelled_acquire_frees_its_place_in_the_pool() {
    let world = World::new();
    for name in KEEPERS {
        let mut holder = world.client(entry(name)).await;
        let _held = granted(holder.acquire(&request("freed:held", 0, 60_000)).await);
        let (_instance, [mut waiter, mut peer]) = pooled(&world, name, "10m").await;

        assert!(is_denied(&waiter.acquire(&request("freed:held", 20, 60_000)).await), "{name}");
        let lease = granted(peer.acquire(&request("freed:a", 0, 60_000)).await);
        peer.release(lease).await.unwrap();

        let endless = request("freed:held", 600_000, 60_000);
        let cancelled = tokio::time::timeout(Duration::from_millis(100), waiter.acquire(&endless));
        assert!(cancelled.await.is_err(), "{name}");
        let lease = granted(peer.acquire(&request("freed:b", 0, 60_000)).await);
        assert_eq!(peer.release(lease).await.unwrap(), Release::Removed, "{name}");
    }
}

#[tokio::test(flavor = "local")]
async fn an_exhausted_pool_is_an_error_without_effect() {
    let world = World::new();
    let acquiring = KEEPERS.map(async |name| {
        let (_instance, [mut holder, mut peer]) = pooled(&world, name, "10s").await;
        let _held = granted(holder.acquire(&request("spent:a", 0, 60_000)).await);
        peer.acquire(&request("spent:b", 0, 60_000)).await.err().unwrap()
    });
    for error in futures_util::future::join_all(acquiring).await {
        assert!(error.to_string().contains("no connection of the pool was free within"), "{error}");
        assert_ne!(error.certainty(), Certainty::Unknown);
    }
}

#[tokio::test(flavor = "local")]
async fn the_holder_of_a_lease_keeps_no_connection() {
    let world = World::new();
    let (_instance, [mut holder, mut peer]) = pooled(&world, "mysql-lease-table", "10m").await;
    let held = granted(holder.acquire(&request("leased:a", 0, 600_000)).await);
    assert!(is_denied(&peer.acquire(&request("leased:a", 0, 600_000)).await));
    let other = granted(peer.acquire(&request("leased:b", 0, 600_000)).await);

    assert_eq!(holder.release(held).await.unwrap(), Release::Removed);
    assert_eq!(peer.release(other).await.unwrap(), Release::Removed);
}
