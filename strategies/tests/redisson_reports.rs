//! Minimal reproductions of problems that Redisson users reported, which need no fault injection.

use std::cell::Cell;
use std::rc::Rc;
use std::time::{Duration, Instant};

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use strategies::lock::{Acquisition, Certainty, LockClient, LockInstance, Release};
use strategies::probe::{Silent, WakeUp};
use strategies::strategy::{Endpoints, Entry, ServerAddress};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Notify;
use tokio::task::JoinSet;

use crate::support::redisson::{RecordingProbe, left, renewed};
use crate::support::{DEADLINE, World, entry, granted, is_denied, open, request, until};

fn lock() -> &'static Entry {
    entry("redisson-lock")
}

async fn instance(world: &World, recorded: &Rc<RecordingProbe>) -> Box<dyn LockInstance> {
    world.instance(lock(), &Value::Null, Rc::clone(recorded) as _).await
}

/// Repeatedly locks and unlocks many keys until `stop` is set.
async fn churn(mut client: Box<dyn LockClient>, lease: u64, stop: Rc<Cell<bool>>) {
    for number in (0..200).cycle().take_while(|_| !stop.get()) {
        let wanted = renewed(&format!("churned-{number}"), 20_000, lease);
        let lease = granted(client.acquire(&wanted).await);
        let released = tokio::time::timeout(DEADLINE, client.release(lease)).await;
        released.expect("a release that a renewal meets comes to its end").unwrap();
    }
}

#[tokio::test(flavor = "local")]
async fn releasing_an_inner_hold_keeps_the_outer_one_renewed() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let instance = instance(&world, &recorded).await;
    let mut holder = instance.client(0).await.unwrap();
    let outer = granted(holder.acquire(&renewed("nested", 0, 4_000)).await);
    let inner = granted(holder.acquire(&renewed("nested", 0, 4_000)).await);
    assert_eq!(holder.release(inner).await.unwrap(), Release::Removed);
    // Longer than the lease.
    tokio::time::sleep(Duration::from_secs(6)).await;
    assert!(world.server.exists("nested") && !outer.lost());
    assert_eq!(holder.release(outer).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn churn_on_other_keys_does_not_stop_renewal() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let instance = instance(&world, &recorded).await;
    let mut holder = instance.client(0).await.unwrap();
    let lease = granted(holder.acquire(&renewed("long", 0, 4_000)).await);
    let mut churning = JoinSet::new();
    let stop = Rc::new(Cell::new(false));
    for worker in 1..3 {
        let client = instance.client(worker).await.unwrap();
        churning.spawn_local(churn(client, 4_000, Rc::clone(&stop)));
    }
    let began = Instant::now();
    // Longer than the lease.
    while began.elapsed() < Duration::from_secs(6) {
        assert!(world.server.exists("long") && !lease.lost());
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    stop.set(true);
    while let Some(ended) = churning.join_next().await {
        ended.unwrap();
    }
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn cancelled_acquire_leaves_no_renewed_lock() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let instance = instance(&world, &recorded).await;
    let mut client = instance.client(0).await.unwrap();
    // Load the script, so that the next acquire is a single request.
    let lease = granted(client.acquire(&renewed("cancelled", 0, 4_000)).await);
    client.release(lease).await.unwrap();
    until("the latch is gone", || world.server.keys().is_empty()).await;
    let renewed_before = recorded.renewed.get();
    world.server.signal(Signal::SIGSTOP);
    let wanted = renewed("cancelled", 0, 4_000);
    let cancelled = tokio::time::timeout(Duration::from_millis(100), client.acquire(&wanted)).await;
    assert!(cancelled.is_err(), "answered by a server that stands still");
    world.server.signal(Signal::SIGCONT);
    until("the request arrived", || world.server.exists("cancelled")).await;
    until("its lease ended", || !world.server.exists("cancelled")).await;
    assert_eq!(recorded.renewed.get(), renewed_before);
}

#[tokio::test(flavor = "local")]
async fn cancelled_waiter_holds_nothing_and_consumes_no_wake_up() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = world.client(lock()).await;
    let lease = granted(holder.acquire(&request("slept", 0, 60_000)).await);
    let instance = instance(&world, &recorded).await;
    let mut first = instance.client(0).await.unwrap();
    let mut second = instance.client(1).await.unwrap();
    // Each makes one attempt before subscribing and one after.
    let cancelled = tokio::task::spawn_local(async move {
        let _ = first.acquire(&request("slept", 60_000, 60_000)).await;
    });
    until("the first sleeps", || world.server.calls_of("pttl") == 2).await;
    let waiting = tokio::task::spawn_local(async move {
        let lease = granted(second.acquire(&request("slept", 60_000, 60_000)).await);
        second.release(lease).await.unwrap()
    });
    until("both sleep", || world.server.calls_of("pttl") == 4).await;
    cancelled.abort();
    assert!(cancelled.await.unwrap_err().is_cancelled());
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    let released = tokio::time::timeout(DEADLINE, waiting).await.unwrap().unwrap();
    assert_eq!(released, Release::Removed);
    assert_eq!(*recorded.woken.borrow(), [WakeUp::Message]);
    until("nothing is left", || left(&world.server).is_empty()).await;
}

#[tokio::test(flavor = "local")]
async fn one_tick_renews_many_locks_in_batches_and_loses_none() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let options = json!({ "watchdog-batch-size": 100 });
    let instance = world.instance(lock(), &options, Rc::clone(&recorded) as _).await;
    let mut client = instance.client(0).await.unwrap();
    let mut leases = Vec::new();
    for number in 0..250 {
        // The lease is long enough to acquire them all before the first renewal.
        let wanted = renewed(&format!("many-{number}"), 0, 20_000);
        leases.push(granted(client.acquire(&wanted).await));
    }
    world.server.forget_calls();
    until("all were renewed", || recorded.renewed.get() == 250).await;
    // Three batches, plus one retry after loading the script.
    assert_eq!(world.server.calls_of("evalsha"), 4, "{}", world.server.calls());
    assert!(leases.iter().all(|lease| !lease.lost()));
    for lease in leases {
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    }
}

#[tokio::test(flavor = "local")]
async fn lock_of_a_crashed_worker_is_renewed_while_its_process_lives() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let instance = instance(&world, &recorded).await;
    let mut client = instance.client(0).await.unwrap();
    let worker = tokio::task::spawn_local(async move {
        let lease = granted(client.acquire(&renewed("crashed", 0, 4_000)).await);
        assert!(lease.lost(), "this worker panics while it holds the lock");
    });
    assert!(worker.await.unwrap_err().is_panic());
    until("it was renewed for a lease", || recorded.renewed.get() >= 4).await;
    assert!(world.server.exists("crashed"));
    instance.close().await.unwrap();
    until("its lease ended", || !world.server.exists("crashed")).await;
}

#[tokio::test(flavor = "local")]
async fn a_lock_that_was_deleted_and_taken_again_is_renewed_again() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut client = instance(&world, &recorded).await.client(0).await.unwrap();
    let first = granted(client.acquire(&renewed("taken-again", 0, 4_000)).await);
    world.server.ask::<()>(&["DEL", "taken-again"]);
    until("the loss is known", || first.lost()).await;
    let second = granted(client.acquire(&renewed("taken-again", 0, 4_000)).await);
    let before = recorded.renewed.get();
    until("it was renewed for a lease", || recorded.renewed.get() >= before + 4).await;
    assert!(world.server.exists("taken-again") && !second.lost());
    assert_eq!(client.release(second).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn unreleased_renewed_lock_outlives_its_lease() {
    let world = World::new();
    let mut forgetful = world.client(lock()).await;
    drop(granted(forgetful.acquire(&renewed("forgotten", 0, 4_000)).await));
    let mut waiter = world.client(lock()).await;
    assert!(is_denied(&waiter.acquire(&request("forgotten", 6_000, 60_000)).await));
    drop(forgetful);
    let lease = granted(waiter.acquire(&request("forgotten", 20_000, 60_000)).await);
    waiter.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn handoff_under_contention_never_waits_for_expiry() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut workers = JoinSet::new();
    let mut instances = Vec::new();
    for _ in 0..3 {
        let instance = instance(&world, &recorded).await;
        for worker in 0..4 {
            let mut client = instance.client(worker).await.unwrap();
            workers.spawn_local(async move {
                for _ in 0..25 {
                    let lease = granted(client.acquire(&request("busy", 300_000, 60_000)).await);
                    tokio::time::sleep(Duration::from_millis(1)).await;
                    client.release(lease).await.unwrap();
                }
            });
        }
        instances.push(instance);
    }
    while let Some(ended) = tokio::time::timeout(DEADLINE, workers.join_next()).await.unwrap() {
        ended.unwrap();
    }
    let woken = recorded.woken.borrow();
    assert!(!woken.is_empty() && woken.iter().all(|by| *by == WakeUp::Message), "{woken:?}");
}

/// A proxy to `server` that holds back `SUBSCRIBE` until `resume` is notified.
async fn held_subscriptions(server: String, resume: Rc<Notify>) -> ServerAddress {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = ServerAddress::new(format!("redis://{}", listener.local_addr().unwrap()));
    tokio::task::spawn_local(async move {
        while let Ok((client, _)) = listener.accept().await {
            let server = TcpStream::connect(server.clone()).await.unwrap();
            let (mut from_client, mut to_client) = client.into_split();
            let (mut from_server, mut to_server) = server.into_split();
            let resume = Rc::clone(&resume);
            tokio::task::spawn_local(async move {
                let mut bytes = vec![0; 65_536];
                while let Ok(length @ 1..) = from_client.read(&mut bytes).await {
                    if bytes[..length].windows(10).any(|word| word == b"\nSUBSCRIBE") {
                        resume.notified().await;
                    }
                    to_server.write_all(&bytes[..length]).await.unwrap();
                }
            });
            tokio::task::spawn_local(async move {
                // Ends when the connection closes.
                let _ = tokio::io::copy(&mut from_server, &mut to_client).await;
            });
        }
    });
    address
}

#[tokio::test(flavor = "local")]
async fn a_release_before_the_subscription_is_live_is_not_missed() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut holder = world.client(lock()).await;
    let server = format!("127.0.0.1:{}", world.server.port());
    let may_subscribe = Rc::new(Notify::new());
    let address = held_subscriptions(server, Rc::clone(&may_subscribe)).await;
    let endpoints = Endpoints { redis: Some(address), ..Endpoints::default() };
    let opened = open(lock(), &Value::Null, endpoints, "held", Rc::clone(&recorded) as _).await;
    let mut waiter = opened.unwrap().client(0).await.unwrap();
    let lease = granted(holder.acquire(&request("early", 0, 60_000)).await);
    let task = tokio::task::spawn_local(async move {
        granted(waiter.acquire(&request("early", 60_000, 60_000)).await)
    });
    until("it found the lock taken", || world.server.calls_of("pttl") == 1).await;
    holder.release(lease).await.unwrap();
    may_subscribe.notify_one();
    drop(tokio::time::timeout(DEADLINE, task).await.unwrap().unwrap());
    assert!(recorded.woken.borrow().is_empty(), "{recorded:?}");
}

#[tokio::test(flavor = "local")]
async fn exhausted_subscription_slots_time_out_and_are_reused() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let options = json!({
        "subscriptions-per-connection": 1,
        "subscription-connection-pool-size": 2,
        "subscription-timeout": "2s",
    });
    let instance = world.instance(lock(), &options, Rc::clone(&recorded) as _).await;
    let mut holder = world.client(lock()).await;
    let channels = || world.server.ask::<Vec<String>>(&["PUBSUB", "CHANNELS"]).len();

    for _ in 0..2 {
        let mut leases = Vec::new();
        let mut waiting = JoinSet::new();
        for number in 0..4 {
            let wanted = request(&format!("name-{number}"), 60_000, 60_000);
            leases.push(granted(holder.acquire(&wanted).await));
            let mut client = instance.client(number).await.unwrap();
            waiting.spawn_local(async move {
                match client.acquire(&wanted).await {
                    Ok(Acquisition::Granted(lease)) => client.release(lease).await.is_ok(),
                    Ok(Acquisition::Denied) => panic!("patience cannot have ended"),
                    Err(error) => error.certainty() != Certainty::NotApplied,
                }
            });
        }

        // Only two of the four waiters get a subscription slot. The others time out.
        let mut next = async || tokio::time::timeout(DEADLINE, waiting.join_next()).await;
        let without_place = [next().await, next().await];
        assert_eq!(without_place.map(|ended| ended.unwrap().unwrap().unwrap()), [false; 2]);
        assert_eq!(channels(), 2);

        for lease in leases {
            holder.release(lease).await.unwrap();
        }
        let with_place = [next().await, next().await];
        assert_eq!(with_place.map(|ended| ended.unwrap().unwrap().unwrap()), [true; 2]);
        until("no channel is left", || channels() == 0).await;
    }
}

#[tokio::test(flavor = "local")]
async fn another_worker_cannot_release_the_lock() {
    let world = World::new();
    let instance = world.instance(lock(), &Value::Null, Rc::new(Silent)).await;
    let mut one = instance.client(0).await.unwrap();
    let mut other = instance.client(1).await.unwrap();
    let mut lease = granted(one.acquire(&request("own", 0, 60_000)).await);
    let owner = Rc::clone(&lease.owner);
    lease.owner = owner.replace(":0", ":1").into();
    assert_eq!(other.release(lease).await.unwrap(), Release::NotHeld);
    assert!(world.server.ask::<bool>(&["HEXISTS", "own", &owner]));
}
