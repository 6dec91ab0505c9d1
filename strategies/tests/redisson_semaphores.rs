//! Tests Redisson's semaphores against a real server: the permit limit, and the permits of crashed
//! holders.

use std::cell::Cell;
use std::rc::Rc;
use std::time::{Duration, Instant};

use serde_json::Value;
use strategies::lock::{AcquireRequest, LeasePolicy, LockClient, Mode, Release};
use strategies::probe::{Silent, WakeUp};
use tokio::task::JoinSet;

use crate::support::redisson::RecordingProbe;
use crate::support::{DEADLINE, World, entry, granted, is_denied, request, until};

const BOTH: [&str; 2] = ["redisson-semaphore", "redisson-permit-semaphore"];

async fn client(world: &World, name: &str) -> Box<dyn LockClient> {
    world.client(entry(name)).await
}

/// A request for one of `of` permits. Times are in milliseconds.
fn permit(of: u32, key: &str, patience: u64, lease: u64) -> AcquireRequest {
    let mode = Mode::Permit { of: of.try_into().unwrap() };
    AcquireRequest { mode, ..request(key, patience, lease) }
}

fn free(world: &World, key: &str) -> u32 {
    world.server.ask(&["GET", key])
}

#[tokio::test(flavor = "local")]
async fn holders_never_exceed_the_permits() {
    let world = World::new();
    for name in BOTH {
        let inside = Rc::new(Cell::new(0));
        let most = Rc::new(Cell::new(0));
        let mut workers = JoinSet::new();
        for _ in 0..3 {
            let instance = world.instance(entry(name), &Value::Null, Rc::new(Silent)).await;
            for worker in 0..4 {
                let mut client = instance.client(worker).await.unwrap();
                let inside = Rc::clone(&inside);
                let most = Rc::clone(&most);
                workers.spawn_local(async move {
                    for _ in 0..25 {
                        let lease = granted(client.acquire(&permit(3, name, 60_000, 60_000)).await);
                        inside.set(inside.get() + 1);
                        most.set(most.get().max(inside.get()));
                        tokio::time::sleep(Duration::from_millis(1)).await;
                        inside.set(inside.get() - 1);
                        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
                    }
                });
            }
        }
        while let Some(ended) = tokio::time::timeout(DEADLINE, workers.join_next()).await.unwrap() {
            ended.unwrap();
        }
        assert_eq!((most.get(), free(&world, name)), (3, 3), "{name}");
    }
}

#[tokio::test(flavor = "local")]
async fn a_dead_holder_keeps_its_permit_forever_unless_permits_expire() {
    let world = World::new();
    for (name, left) in BOTH.into_iter().zip([1, 3]) {
        for mut dying in [client(&world, name).await, client(&world, name).await] {
            drop(granted(dying.acquire(&permit(3, name, 0, 2_000)).await));
        }
        assert_eq!(free(&world, name), 1, "{name}");
        let mut next = client(&world, name).await;
        let mut leases = Vec::new();
        for _ in 0..left {
            leases.push(granted(next.acquire(&permit(3, name, 20_000, 60_000)).await));
        }
        assert!(is_denied(&next.acquire(&permit(3, name, 600, 60_000)).await), "{name}");
        for lease in leases {
            assert_eq!(next.release(lease).await.unwrap(), Release::Removed);
        }
        assert_eq!(free(&world, name), left, "{name}");
    }
}

#[tokio::test(flavor = "local")]
async fn waiter_wakes_when_the_permit_of_a_dead_holder_expires() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let name = "redisson-permit-semaphore";
    let mut waiter = world.client_with(entry(name), &Value::Null, Rc::clone(&recorded) as _).await;
    let mut dying = client(&world, name).await;
    let began = Instant::now();
    drop(granted(dying.acquire(&permit(1, "ended", 0, 2_000)).await));
    let lease = granted(waiter.acquire(&permit(1, "ended", 20_000, 60_000)).await);
    // Expiry uses the wall clock, in whole milliseconds.
    assert!(began.elapsed() >= Duration::from_millis(1_900), "{:?}", began.elapsed());
    assert_eq!(*recorded.woken.borrow(), [WakeUp::LeaseEnd]);
    waiter.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn expired_permit_is_not_released_twice() {
    let world = World::new();
    let name = "redisson-permit-semaphore";
    let mut late = client(&world, name).await;
    let mut next = client(&world, name).await;
    let lease = granted(late.acquire(&permit(1, "late", 0, 50)).await);
    let lent = granted(next.acquire(&permit(1, "late", 20_000, 60_000)).await);
    assert_eq!(late.release(lease).await.unwrap(), Release::NotHeld);
    assert_eq!(free(&world, "late"), 0);
    assert_eq!(next.release(lent).await.unwrap(), Release::Removed);
    assert_eq!(free(&world, "late"), 1);
}

#[tokio::test(flavor = "local")]
async fn leftover_keys_match_the_declared_ones() {
    let world = World::new();
    for name in BOTH {
        let strategy = (entry(name).build)(&Value::Null).unwrap();
        let mut dying = client(&world, name).await;
        let keys: Vec<String> = (0..20).map(|number| format!("{name}-{number}")).collect();
        for key in &keys {
            drop(granted(dying.acquire(&permit(2, key, 0, 20)).await));
        }
        drop(dying);
        tokio::time::sleep(Duration::from_millis(40)).await;
        // The permits have expired but were not reclaimed. As upstream, both keys remain forever.
        let mut left = world.server.keys();
        let mut said: Vec<_> = keys.iter().flat_map(|key| strategy.keeps(key)).collect();
        left.sort_unstable();
        said.sort_unstable();
        assert_eq!(left, said, "{name}");
        world.server.ask::<()>(&["FLUSHALL"]);
    }
}

#[tokio::test(flavor = "local")]
async fn expirable_permits_reject_a_renewed_lease() {
    let world = World::new();
    let lease = LeasePolicy::Renewed(Duration::from_secs(30));
    let wanted = AcquireRequest { lease, ..permit(1, "renewed", 0, 0) };
    let error = client(&world, BOTH[1]).await.acquire(&wanted).await.unwrap_err();
    assert_eq!(error.class(), "unsupported");
}

#[tokio::test(flavor = "local")]
async fn one_release_wakes_no_more_waiters_than_there_are_permits() {
    let world = World::new();
    for name in BOTH {
        let recorded = Rc::new(RecordingProbe::default());
        let mut holder = client(&world, name).await;
        let lease = granted(holder.acquire(&permit(1, name, 0, 60_000)).await);
        let instance = world.instance(entry(name), &Value::Null, Rc::clone(&recorded) as _).await;
        // An instance's first acquire also reads the number of permits.
        let mut first = instance.client(5).await.unwrap();
        assert!(is_denied(&first.acquire(&permit(1, name, 0, 60_000)).await));
        let mut waiters = JoinSet::new();
        world.server.forget_calls();
        for worker in 0..5 {
            let mut client = instance.client(worker).await.unwrap();
            waiters.spawn_local(async move {
                let lease = granted(client.acquire(&permit(1, name, 60_000, 60_000)).await);
                client.release(lease).await.unwrap();
            });
        }
        // Each makes one attempt before subscribing and one after.
        until("all wait", || world.server.calls_of("get") == 10).await;
        holder.release(lease).await.unwrap();
        while let Some(ended) = tokio::time::timeout(DEADLINE, waiters.join_next()).await.unwrap() {
            ended.unwrap();
        }
        assert_eq!(*recorded.woken.borrow(), [WakeUp::Message; 5], "{name}");
    }
}
