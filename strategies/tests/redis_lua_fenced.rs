//! Tests the tokens of `redis-lua-fenced`, including after the server loses its data.

use strategies::lock::{LockClient, Release};

use crate::support::{World, entry, granted, is_denied, request, until};

async fn token(client: &mut dyn LockClient, key: &str) -> u64 {
    let lease = granted(client.acquire(&request(key, 0, 60_000)).await);
    let token = lease.token.unwrap();
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    token
}

#[tokio::test]
async fn tokens_increase_across_clients() {
    let world = World::new();
    let fenced = entry("redis-lua-fenced");
    let mut one = world.client(fenced).await;
    let mut other = world.client(fenced).await;
    let mut drawn = Vec::new();
    for _ in 0..3 {
        drawn.push(token(&mut *one, "k").await);
        drawn.push(token(&mut *other, "k").await);
    }
    assert_eq!(drawn, [1, 2, 3, 4, 5, 6]);
    assert_eq!(token(&mut *one, "another").await, 1, "each lock counts for itself");
}

#[tokio::test]
async fn denied_acquire_consumes_no_token() {
    let world = World::new();
    let fenced = entry("redis-lua-fenced");
    let mut holder = world.client(fenced).await;
    let mut other = world.client(fenced).await;
    let held = granted(holder.acquire(&request("k", 0, 60_000)).await);
    assert!(is_denied(&other.acquire(&request("k", 20, 60_000)).await));
    assert_eq!(world.server.ask::<u64>(&["GET", "k:token"]), 1);
    holder.release(held).await.unwrap();
}

#[tokio::test]
async fn expired_holder_has_the_lower_token() {
    let world = World::new();
    let fenced = entry("redis-lua-fenced");
    let mut late = world.client(fenced).await;
    let mut next = world.client(fenced).await;
    let expired = granted(late.acquire(&request("k", 0, 30)).await);
    until("the lease has run out", || !world.server.exists("k")).await;
    let held = granted(next.acquire(&request("k", 0, 60_000)).await);
    assert!(expired.token < held.token, "{expired:?} {held:?}");
    assert_eq!(late.release(expired).await.unwrap(), Release::NotHeld);
    assert_eq!(next.release(held).await.unwrap(), Release::Removed);
}

#[tokio::test]
async fn tokens_restart_after_data_loss() {
    let world = World::new();
    let mut client = world.client(entry("redis-lua-fenced")).await;
    assert_eq!((token(&mut *client, "k").await, token(&mut *client, "k").await), (1, 2));
    world.server.ask::<()>(&["FLUSHALL"]);
    assert_eq!(token(&mut *client, "k").await, 1);
}
