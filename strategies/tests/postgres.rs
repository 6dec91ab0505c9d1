//! Tests `postgres-advisory-lock` against a real server: queueing, lost connections and
//! interoperability with plain SQL.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::Duration;

use serde_json::{Value, json};
use strategies::lock::{Certainty, LockClient, Release};
use strategies::probe::Silent;
use test_servers::PostgresServer;
use tokio::task::JoinSet;

use crate::support;
use crate::support::{entry, granted, is_denied, locked_numbers, request, until};

const LEVELS: [&str; 2] = ["session", "transaction"];

/// Creates a private database for one test.
fn database(name: &str) -> (&'static PostgresServer, &str) {
    let server = PostgresServer::shared();
    server.ask("postgres", &format!("CREATE DATABASE {name}"));
    (server, name)
}

/// A caller in an instance of its own.
async fn caller(at: (&PostgresServer, &str), options: Value) -> Box<dyn LockClient> {
    let endpoints = support::postgres(&at.0.url(at.1));
    let entry = entry("postgres-advisory-lock");
    let opened = support::open(entry, &options, endpoints, "i", Rc::new(Silent)).await;
    opened.unwrap().client(0).await.unwrap()
}

/// The number of sessions waiting for an advisory lock.
fn waiting(server: &PostgresServer, database: &str) -> usize {
    let waiting = "SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND NOT granted
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())";
    server.ask(database, waiting).len()
}

#[tokio::test(flavor = "local")]
async fn waiters_queue_in_the_server_and_are_served_in_order() {
    for level in LEVELS {
        let name = format!("order_{level}");
        let (server, name) = database(&name);
        let mut holder = caller((server, name), json!({ "level": level })).await;
        let lease = granted(holder.acquire(&request("order", 0, 1)).await);
        let order = Rc::new(RefCell::new(Vec::new()));
        let mut all = JoinSet::new();
        for number in 0..10 {
            let mut client = caller((server, name), json!({ "level": level })).await;
            let order = Rc::clone(&order);
            all.spawn_local(async move {
                let lease = granted(client.acquire(&request("order", 60_000, 1)).await);
                order.borrow_mut().push(number);
                assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
            });
            until("the next one waits", || waiting(server, name) == number + 1).await;
        }
        assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
        while let Some(ended) = all.join_next().await {
            ended.unwrap();
        }
        assert!(order.take().is_sorted(), "{level}");
        assert_eq!(locked_numbers(server, name), [""; 0]);
    }
}

#[tokio::test(flavor = "local")]
async fn lock_conflicts_with_plain_advisory_locks() {
    let (server, name) = database("by_hand");
    let number = (entry("postgres-advisory-lock").build)(&Value::Null).unwrap().objects("k");
    for level in LEVELS {
        let mut client = caller((server, name), json!({ "level": level })).await;
        let lease = granted(client.acquire(&request("k", 0, 1)).await);
        assert_eq!(locked_numbers(server, name), number, "{level}");
        let by_hand = format!("SELECT pg_try_advisory_lock({})", number[0]);
        assert_eq!(server.ask(name, &by_hand), ["f"], "{level}");
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        assert_eq!(server.ask(name, &by_hand), ["t"], "{level}");
        until("the other session has ended", || locked_numbers(server, name).is_empty()).await;
    }
}

#[tokio::test(flavor = "local")]
async fn terminated_holder_is_notified_and_its_lock_is_freed() {
    let (server, name) = database("ended");
    for level in LEVELS {
        let mut client = caller((server, name), json!({ "level": level })).await;
        let lease = granted(client.acquire(&request("k", 0, 1)).await);
        let end = "SELECT pg_terminate_backend(pid) FROM pg_locks WHERE locktype = 'advisory'
            AND database = (SELECT oid FROM pg_database WHERE datname = current_database())";
        server.ask(name, end);
        until("the holder is told", || lease.lost()).await;
        let mut next = caller((server, name), json!({ "level": level })).await;
        let taken = granted(next.acquire(&request("k", 5_000, 1)).await);
        assert_eq!(client.release(lease).await.unwrap(), Release::NotHeld, "{level}");
        assert!(is_denied(&client.acquire(&request("k", 0, 1)).await), "it is back");
        assert_eq!(next.release(taken).await.unwrap(), Release::Removed, "{level}");
    }
}

#[tokio::test(flavor = "local")]
async fn cancelled_acquire_holds_nothing() {
    let (server, name) = database("cut");
    for level in LEVELS {
        let mut holder = caller((server, name), json!({ "level": level })).await;
        let mut waiter = caller((server, name), json!({ "level": level })).await;
        let lease = granted(holder.acquire(&request("k", 0, 1)).await);
        let asked = request("k", 60_000, 1);
        let cut = tokio::time::timeout(Duration::from_millis(50), waiter.acquire(&asked)).await;
        assert!(cut.is_err());
        holder.release(lease).await.unwrap();
        until("nobody holds it", || locked_numbers(server, name).is_empty()).await;
        let lease = granted(waiter.acquire(&request("k", 5_000, 1)).await);
        assert_eq!(waiter.release(lease).await.unwrap(), Release::Removed, "{level}");
    }
}

#[tokio::test(flavor = "local")]
async fn failed_acquire_keeps_other_locks() {
    let (server, name) = database("two");
    for level in LEVELS {
        let mut one = caller((server, name), json!({ "level": level })).await;
        let mut two = caller((server, name), json!({ "level": level })).await;
        // The timeout of one acquire must not carry over to the next.
        let first = granted(one.acquire(&request("a", 60_000, 1)).await);
        let taken = granted(two.acquire(&request("b", 60_000, 1)).await);
        for patience in [0, 100] {
            assert!(is_denied(&one.acquire(&request("b", patience, 1)).await), "{level}");
            assert!(is_denied(&two.acquire(&request("a", patience, 1)).await), "{level}");
        }
        two.release(taken).await.unwrap();
        let second = granted(one.acquire(&request("b", 100, 1)).await);
        assert_eq!(locked_numbers(server, name).len(), 2, "{level}");
        one.release(second).await.unwrap();
        one.release(first).await.unwrap();
        assert_eq!(locked_numbers(server, name), [""; 0], "{level}");
    }
}

#[tokio::test(flavor = "local")]
async fn unreachable_server_fails_without_effect() {
    let endpoints =
        support::postgres(&format!("postgres://me@127.0.0.1:{}/x", test_servers::free_port()));
    let entry = entry("postgres-advisory-lock");
    let instance =
        support::open(entry, &Value::Null, endpoints, "i", Rc::new(Silent)).await.unwrap();
    let error = instance.client(0).await.err().unwrap();
    assert_eq!((error.class(), error.certainty()), ("unreachable", Certainty::NotApplied));
}
