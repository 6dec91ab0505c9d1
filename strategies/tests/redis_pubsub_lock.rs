//! Tests `redis-pubsub-lock` against a real server: local locking, wake-ups and renewal.

use std::rc::Rc;
use std::time::Duration;

use serde_json::{Value, json};
use strategies::lock::{LockInstance, Release};
use strategies::probe::WakeUp;
use strategies::strategy::Entry;

use crate::support::redisson::{RecordingProbe, renewed};
use crate::support::{DEADLINE, World, entry, granted, is_denied, request, until};

fn lock() -> &'static Entry {
    entry("redis-pubsub-lock")
}

async fn instance(world: &World, recorded: &Rc<RecordingProbe>) -> Box<dyn LockInstance> {
    world.instance(lock(), &Value::Null, Rc::clone(recorded) as _).await
}

/// The number of pattern subscriptions.
fn patterns(world: &World) -> u64 {
    world.server.ask(&["PUBSUB", "NUMPAT"])
}

#[tokio::test(flavor = "local")]
async fn only_one_worker_per_instance_contacts_the_server() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let instance = instance(&world, &recorded).await;
    let mut holder = instance.client(0).await.unwrap();
    let lease = granted(holder.acquire(&request("local", 0, 60_000)).await);
    world.server.forget_calls();
    let mut waiting = tokio::task::JoinSet::new();
    for worker in 1..5 {
        let mut client = instance.client(worker).await.unwrap();
        assert!(is_denied(&client.acquire(&request("local", 0, 60_000)).await));
        assert!(is_denied(&client.acquire(&request("local", 30, 60_000)).await));
        waiting.spawn_local(async move {
            let lease = granted(client.acquire(&request("local", 60_000, 60_000)).await);
            client.release(lease).await.unwrap()
        });
    }
    assert_eq!(world.server.calls_of("evalsha"), 0, "{}", world.server.calls());
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    while let Some(ended) = tokio::time::timeout(DEADLINE, waiting.join_next()).await.unwrap() {
        assert_eq!(ended.unwrap(), Release::Removed);
    }
    assert_eq!(patterns(&world), 0, "nobody waited for the server");
}

#[tokio::test(flavor = "local")]
async fn waiter_wakes_only_for_its_own_lock() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = world.client(lock()).await;
    let mut waiter = instance(&world, &recorded).await.client(0).await.unwrap();
    let lease = granted(holder.acquire(&request("told", 0, 60_000)).await);
    let waiting = tokio::task::spawn_local(async move {
        let lease = granted(waiter.acquire(&request("told", 60_000, 60_000)).await);
        (waiter, lease)
    });
    until("it listens", || patterns(&world) == 1).await;
    until("it looked again", || world.server.calls_of("get") >= 3).await;
    let gets_before = world.server.calls_of("get");
    for _ in 0..10 {
        let elsewhere = granted(holder.acquire(&request("elsewhere", 0, 60_000)).await);
        holder.release(elsewhere).await.unwrap();
    }
    assert_eq!(world.server.calls_of("get"), gets_before + 20, "nobody but the holder asked");
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    let (mut waiter, lease) = tokio::time::timeout(DEADLINE, waiting).await.unwrap().unwrap();
    assert_eq!(*recorded.woken.borrow(), [WakeUp::Message]);
    assert_eq!(waiter.release(lease).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn waiter_retries_after_a_lease_without_a_message() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    drop(granted(world.client(lock()).await.acquire(&request("died", 0, 60_000)).await));
    let mut waiter = instance(&world, &recorded).await.client(0).await.unwrap();
    let wanted = request("died", 60_000, 2_000);
    let ends = async {
        // One attempt by the holder, and the waiter's attempts before and after subscribing.
        until("it sleeps", || world.server.calls_of("get") >= 3).await;
        world.server.ask::<()>(&["DEL", "died"]);
    };
    let waiting = async { tokio::join!(waiter.acquire(&wanted), ends).0 };
    let answer = tokio::time::timeout(DEADLINE, waiting).await;
    let lease = granted(answer.expect("it slept through its patience"));
    assert_eq!(*recorded.woken.borrow(), [WakeUp::LeaseEnd]);
    waiter.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn expired_lock_is_not_held_and_can_be_reacquired() {
    let world = World::new();
    let mut late = world.client(lock()).await;
    let mut next = world.client(lock()).await;
    let lease = granted(late.acquire(&request("expired", 0, 50)).await);
    until("it expired", || !world.server.exists("expired")).await;
    let others = granted(next.acquire(&request("expired", 0, 60_000)).await);
    assert_eq!(late.release(lease).await.unwrap(), Release::NotHeld);
    assert!(world.server.exists("expired"));
    assert_eq!(next.release(others).await.unwrap(), Release::Removed);
    let again = granted(late.acquire(&request("expired", 0, 60_000)).await);
    assert_eq!(late.release(again).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn renewal_continues_until_the_last_release() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = instance(&world, &recorded).await.client(0).await.unwrap();
    let outer = granted(holder.acquire(&renewed("renewed", 0, 4_000)).await);
    let inner = granted(holder.acquire(&renewed("renewed", 0, 4_000)).await);
    assert_eq!(holder.release(inner).await.unwrap(), Release::Removed);
    until("it was renewed beyond its lease", || recorded.renewed.get() >= 5).await;
    assert!(world.server.exists("renewed") && !outer.lost());
    assert_eq!(holder.release(outer).await.unwrap(), Release::Removed);
    assert!(!world.server.exists("renewed"));
    world.server.forget_calls();
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(world.server.calls_of("evalsha"), 0, "{}", world.server.calls());
    let lease = granted(holder.acquire(&renewed("renewed", 0, 4_000)).await);
    world.server.ask::<()>(&["DEL", "renewed"]);
    until("the holder knows", || lease.lost()).await;
    assert_eq!(holder.release(lease).await.unwrap(), Release::NotHeld);
}

#[test]
fn registry_key_rejects_patterns() {
    for name in ["", "a*", "a?"] {
        let error = (lock().build)(&json!({ "registry-key": name })).err().unwrap();
        assert_eq!(error.path, "registry-key", "{error}");
    }
}
