//! Tests `redisson-lock` against a real server: handoff, watchdog, re-entry and reported upstream
//! defects.

use std::rc::Rc;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use strategies::lock::{AcquireRequest, LeasePolicy, LockClient, LockError, LockInstance, Release};
use strategies::probe::{Probe, Silent, WakeUp};
use strategies::strategy::Entry;
use tokio::task::JoinSet;

use crate::support::redisson::{RecordingProbe, listeners, renewed};
use crate::support::{DEADLINE, World, entry, granted, is_denied, request, until};

fn lock() -> &'static Entry {
    entry("redisson-lock")
}

async fn instance(world: &World, probe: Rc<dyn Probe>) -> Box<dyn LockInstance> {
    world.instance(lock(), &Value::Null, probe).await
}

/// The TTL of `key` in milliseconds: -1 without expiry, and -2 if it does not exist.
fn ttl(world: &World, key: &str) -> i64 {
    world.server.ask(&["PTTL", key])
}

/// Starts an acquire of `wanted`, and returns once the waiter is asleep until a message or lease
/// expiry.
async fn waiting(
    world: &World,
    mut client: Box<dyn LockClient>,
    wanted: AcquireRequest,
) -> tokio::task::JoinHandle<Result<Box<dyn LockClient>, LockError>> {
    let task = tokio::task::spawn_local(async move {
        let lease = granted(client.acquire(&wanted).await);
        client.release(lease).await?;
        Ok(client)
    });
    // The first attempt, and the one after subscribing.
    until("it waits", || world.server.calls_of("pttl") >= 2).await;
    task
}

#[tokio::test(flavor = "local")]
async fn release_message_wakes_the_waiter_before_the_lease_expires() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = world.client(lock()).await;
    let waiter = world.client_with(lock(), &Value::Null, Rc::clone(&recorded) as _).await;
    let lease = granted(holder.acquire(&request("handed-over", 0, 60_000)).await);
    let task = waiting(&world, waiter, request("handed-over", 60_000, 60_000)).await;
    holder.release(lease).await.unwrap();
    tokio::time::timeout(DEADLINE, task).await.unwrap().unwrap().unwrap();
    // A message that arrives between the second attempt and the sleep is not lost.
    assert_eq!(*recorded.woken.borrow(), [WakeUp::Message]);
    until("nobody listens", || listeners(&world, "handed-over") == 0).await;
}

#[tokio::test(flavor = "local")]
async fn waiter_wakes_when_an_unreleased_lease_expires() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = world.client(lock()).await;
    let mut waiter = world.client_with(lock(), &Value::Null, Rc::clone(&recorded) as _).await;
    drop(granted(holder.acquire(&request("lapsed", 0, 3_000)).await));
    let lease = granted(waiter.acquire(&request("lapsed", 20_000, 60_000)).await);
    assert_eq!(*recorded.woken.borrow(), [WakeUp::LeaseEnd]);
    waiter.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn watchdog_renews_a_lock_until_its_release() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = world.client_with(lock(), &Value::Null, Rc::clone(&recorded) as _).await;
    let lease = granted(holder.acquire(&renewed("watched", 0, 4_000)).await);
    until("it was renewed five times", || recorded.renewed.get() >= 5).await;
    assert!(world.server.exists("watched"));
    assert!((1..=4_000).contains(&ttl(&world, "watched")));
    assert!(!lease.lost());
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    let renewals = recorded.renewed.get();
    world.server.forget_calls();
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(recorded.renewed.get(), renewals);
    assert_eq!(world.server.calls_of("evalsha"), 0, "{}", world.server.calls());
}

#[tokio::test(flavor = "local")]
async fn lock_of_a_crashed_instance_expires_with_its_lease() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = world.client_with(lock(), &Value::Null, Rc::clone(&recorded) as _).await;
    drop(granted(holder.acquire(&renewed("orphaned", 0, 4_000)).await));
    until("it was renewed", || recorded.renewed.get() >= 2).await;
    drop(holder);
    until("the lease has ended", || !world.server.exists("orphaned")).await;
}

#[tokio::test(flavor = "local")]
async fn a_fixed_lease_is_not_renewed() {
    let world = World::new();
    let mut holder = world.client(lock()).await;
    let lease = granted(holder.acquire(&request("fixed", 0, 500)).await);
    until("the lease has ended", || !world.server.exists("fixed")).await;
    assert_eq!(holder.release(lease).await.unwrap(), Release::NotHeld);
}

#[tokio::test(flavor = "local")]
async fn watchdog_reports_a_lost_lock() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = world.client_with(lock(), &Value::Null, Rc::clone(&recorded) as _).await;
    let lease = granted(holder.acquire(&renewed("deleted", 0, 4_000)).await);
    world.server.ask::<()>(&["DEL", "deleted"]);
    until("the loss is known", || lease.lost()).await;
    assert_eq!(recorded.gone.get(), 1);
    assert_eq!(holder.release(lease).await.unwrap(), Release::NotHeld);
}

#[tokio::test(flavor = "local")]
async fn renewed_leases_of_two_lengths_are_refused() {
    let world = World::new();
    let mut client = world.client(lock()).await;
    let lease = granted(client.acquire(&renewed("one", 0, 30_000)).await);
    let error = client.acquire(&renewed("other", 0, 20_000)).await.unwrap_err();
    assert_eq!(error.class(), "unsupported");
    client.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn reentry_needs_one_release_per_acquire() {
    let world = World::new();
    let instance = instance(&world, Rc::new(Silent)).await;
    let mut holder = instance.client(0).await.unwrap();
    let mut other = instance.client(1).await.unwrap();
    let outer = granted(holder.acquire(&request("nested", 0, 60_000)).await);
    let inner = granted(holder.acquire(&request("nested", 0, 60_000)).await);
    let holds: Vec<u32> = world.server.ask(&["HVALS", "nested"]);
    assert_eq!(holds, [2]);
    assert!(is_denied(&other.acquire(&request("nested", 0, 60_000)).await));
    assert_eq!(holder.release(inner).await.unwrap(), Release::Removed);
    assert!(is_denied(&other.acquire(&request("nested", 0, 60_000)).await));
    assert_eq!(holder.release(outer).await.unwrap(), Release::Removed);
    let lease = granted(other.acquire(&request("nested", 0, 60_000)).await);
    other.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn expired_holder_cannot_release_another_workers_lock() {
    let world = World::new();
    let instance = instance(&world, Rc::new(Silent)).await;
    let mut late = instance.client(0).await.unwrap();
    let mut holder = instance.client(1).await.unwrap();
    let stale = granted(late.acquire(&request("foreign", 0, 100)).await);
    until("the lease has ended", || !world.server.exists("foreign")).await;
    let lease = granted(holder.acquire(&request("foreign", 0, 60_000)).await);
    assert_eq!(late.release(stale).await.unwrap(), Release::NotHeld);
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn workers_of_an_instance_share_one_subscription() {
    let world = World::new();
    let mut holder = world.client(lock()).await;
    let lease = granted(holder.acquire(&request("shared", 0, 60_000)).await);
    let instance = instance(&world, Rc::new(Silent)).await;
    let mut waiters = JoinSet::new();
    for worker in 0..8 {
        let mut client = instance.client(worker).await.unwrap();
        waiters.spawn_local(async move {
            let lease = granted(client.acquire(&request("shared", 60_000, 60_000)).await);
            client.release(lease).await.unwrap();
        });
    }
    // Each worker makes one attempt before subscribing and one after, then sleeps.
    until("all wait", || world.server.calls_of("pttl") == 16).await;
    assert_eq!(world.server.calls_of("subscribe"), 1);
    assert_eq!(listeners(&world, "shared"), 1);
    holder.release(lease).await.unwrap();
    while let Some(ended) = waiters.join_next().await {
        ended.unwrap();
    }
    until("nobody listens", || listeners(&world, "shared") == 0).await;
    assert_eq!(world.server.calls_of("unsubscribe"), 1);
}

#[tokio::test(flavor = "local")]
async fn sleeping_waiters_send_no_commands() {
    let world = World::new();
    let mut holder = world.client(lock()).await;
    let lease = granted(holder.acquire(&request("crowded", 0, 60_000)).await);
    let options = json!({ "connections": { "shared": 4 } });
    let instance = world.instance(lock(), &options, Rc::new(Silent)).await;
    let mut waiters = JoinSet::new();
    for worker in 0..100 {
        let mut client = instance.client(worker).await.unwrap();
        waiters.spawn_local(async move {
            client.acquire(&request("crowded", 30_000, 60_000)).await.unwrap();
        });
    }
    until("all wait", || world.server.calls_of("pttl") == 200).await;
    world.server.forget_calls();
    let began = Instant::now();
    tokio::time::sleep(Duration::from_secs(2)).await;
    let evals = world.server.calls_of("evalsha");
    let seconds = began.elapsed().as_secs();
    assert!(evals <= 100 * seconds, "{evals} scripts in {seconds}s: {}", world.server.calls());
    assert_eq!(evals, 0, "{}", world.server.calls());
    holder.release(lease).await.unwrap();
}

/// Two instances of three workers, all on one key.
async fn contend(world: &World, cycles: u32, lease: LeasePolicy) {
    let mut instances = Vec::new();
    let mut workers = JoinSet::new();
    for _ in 0..2 {
        let instance = instance(world, Rc::new(Silent)).await;
        for worker in 0..3 {
            let mut client = instance.client(worker).await.unwrap();
            workers.spawn_local(async move {
                for _ in 0..cycles {
                    let wanted = AcquireRequest { lease, ..request("contended", 60_000, 0) };
                    let lease = granted(client.acquire(&wanted).await);
                    tokio::task::yield_now().await;
                    client.release(lease).await.unwrap();
                }
            });
        }
        instances.push(instance);
    }
    while let Some(ended) = workers.join_next().await {
        ended.unwrap();
    }
    for instance in instances {
        instance.close().await.unwrap();
    }
}

#[tokio::test(flavor = "local")]
async fn no_key_and_no_channel_is_left_after_many_contended_cycles() {
    let world = World::new();
    for lease in [LeasePolicy::Fixed, LeasePolicy::Renewed] {
        contend(&world, 100, lease(Duration::from_mins(1))).await;
        until("no key is left", || world.server.keys().is_empty()).await;
        until("no channel is left", || {
            world.server.ask::<Vec<String>>(&["PUBSUB", "CHANNELS"]).is_empty()
        })
        .await;
    }
}

#[tokio::test(flavor = "local")]
async fn waiter_that_misses_the_message_wakes_at_lease_expiry() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = world.client(lock()).await;
    let waiter = world.client_with(lock(), &Value::Null, Rc::clone(&recorded) as _).await;
    let lease = granted(holder.acquire(&request("missed", 0, 3_000)).await);
    let task = waiting(&world, waiter, request("missed", 60_000, 3_000)).await;
    // Run atomically, so that the waiter cannot resubscribe in time for the message.
    let mut server = redis::Client::open(world.server.url()).unwrap().get_connection().unwrap();
    redis::pipe()
        .atomic()
        .cmd("CLIENT")
        .arg(&["KILL", "TYPE", "pubsub"])
        .cmd("DEL")
        .arg("missed")
        .cmd("PUBLISH")
        .arg(&["redisson_lock__channel:{missed}", "0"])
        .exec(&mut server)
        .unwrap();
    tokio::time::timeout(DEADLINE, task).await.unwrap().unwrap().unwrap();
    assert_eq!(*recorded.woken.borrow(), [WakeUp::LeaseEnd]);
    assert_eq!(holder.release(lease).await.unwrap(), Release::NotHeld);
}

#[tokio::test(flavor = "local")]
async fn subscription_is_restored_after_a_reconnect() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = world.client(lock()).await;
    let waiter = world.client_with(lock(), &Value::Null, Rc::clone(&recorded) as _).await;
    let lease = granted(holder.acquire(&request("again", 0, 60_000)).await);
    let task = waiting(&world, waiter, request("again", 60_000, 60_000)).await;
    world.server.forget_calls();
    world.server.ask::<()>(&["CLIENT", "KILL", "TYPE", "pubsub"]);
    until("it subscribed again", || world.server.calls_of("subscribe") == 1).await;
    holder.release(lease).await.unwrap();
    tokio::time::timeout(DEADLINE, task).await.unwrap().unwrap().unwrap();
    assert_eq!(*recorded.woken.borrow(), [WakeUp::Message]);
}

#[tokio::test(flavor = "local")]
async fn waiter_without_a_slot_does_not_block_resubscription() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = world.client(lock()).await;
    let heard_lock = granted(holder.acquire(&request("heard", 0, 60_000)).await);
    let unheard_lock = granted(holder.acquire(&request("unheard", 0, 60_000)).await);
    let options = json!({
        "subscriptions-per-connection": 1,
        "subscription-connection-pool-size": 1,
        "subscription-timeout": "60s",
    });
    let instance = world.instance(lock(), &options, Rc::clone(&recorded) as _).await;
    let first = instance.client(0).await.unwrap();
    let mut second = instance.client(1).await.unwrap();
    let first = waiting(&world, first, request("heard", 60_000, 60_000)).await;
    let second = tokio::task::spawn_local(async move {
        drop(granted(second.acquire(&request("unheard", 60_000, 60_000)).await));
    });
    until("it found the lock taken", || world.server.calls_of("pttl") == 3).await;
    world.server.forget_calls();
    world.server.ask::<()>(&["CLIENT", "KILL", "TYPE", "pubsub"]);
    until("the first subscribed again", || world.server.calls_of("subscribe") == 1).await;
    holder.release(heard_lock).await.unwrap();
    tokio::time::timeout(DEADLINE, first).await.unwrap().unwrap().unwrap();
    assert_eq!(*recorded.woken.borrow(), [WakeUp::Message]);
    holder.release(unheard_lock).await.unwrap();
    tokio::time::timeout(DEADLINE, second).await.unwrap().unwrap();
}

#[tokio::test(flavor = "local")]
async fn scripts_are_loaded_once_and_after_a_flush() {
    let world = World::new();
    let mut client = world.client(lock()).await;
    for (loads, evals) in [(2, 4), (0, 2)] {
        world.server.forget_calls();
        let lease = granted(client.acquire(&request("taught", 0, 60_000)).await);
        client.release(lease).await.unwrap();
        assert_eq!(world.server.calls_of("script|load"), loads);
        assert_eq!(world.server.calls_of("evalsha"), evals);
    }
    world.server.ask::<()>(&["SCRIPT", "FLUSH"]);
    world.server.forget_calls();
    let lease = granted(client.acquire(&request("taught", 0, 60_000)).await);
    assert_eq!(world.server.calls_of("evalsha"), 2);
    client.release(lease).await.unwrap();
}
