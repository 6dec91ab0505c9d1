//! Tests `redisson-fair-lock` against a real server: ordering, and waiters that time out or crash.

use std::cell::RefCell;
use std::rc::Rc;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use strategies::lock::{AcquireRequest, LockClient, Release};
use strategies::probe::Silent;
use tokio::task::JoinSet;

use crate::support::redisson::renewed;
use crate::support::{DEADLINE, World, entry, granted, is_denied, request, until};

fn queue(world: &World, key: &str) -> Vec<String> {
    world.server.ask(&["LRANGE", &format!("redisson_lock_queue:{{{key}}}"), "0", "-1"])
}

fn timeouts(world: &World, key: &str) -> Vec<String> {
    world.server.ask(&["ZRANGE", &format!("redisson_lock_timeout:{{{key}}}"), "0", "-1"])
}

async fn fair(world: &World) -> Box<dyn LockClient> {
    world.client(entry("redisson-fair-lock")).await
}

/// Starts an acquire of `wanted`, and returns once it is queued.
async fn queued<T: 'static>(
    world: &World,
    wanted: AcquireRequest,
    mut client: Box<dyn LockClient>,
    tasks: &mut JoinSet<T>,
    then: impl AsyncFnOnce(Box<dyn LockClient>, strategies::lock::Lease) -> T + 'static,
) {
    let key = Rc::clone(&wanted.key);
    let before = queue(world, &wanted.key).len();
    tasks.spawn_local(async move {
        let lease = granted(client.acquire(&wanted).await);
        then(client, lease).await
    });
    until("it stands in the queue", || queue(world, &key).len() > before).await;
}

async fn all_end<T: 'static>(mut tasks: JoinSet<T>) {
    while let Some(ended) = tokio::time::timeout(DEADLINE, tasks.join_next()).await.unwrap() {
        ended.unwrap();
    }
}

#[tokio::test(flavor = "local")]
async fn waiters_are_served_in_fifo_order() {
    let world = World::new();
    let mut holder = fair(&world).await;
    let lease = granted(holder.acquire(&request("in-order", 0, 60_000)).await);
    let served = Rc::new(RefCell::new(Vec::new()));
    let mut tasks = JoinSet::new();
    for number in 0..8 {
        let client = fair(&world).await;
        let served = Rc::clone(&served);
        let wanted = request("in-order", 60_000, 60_000);
        queued(&world, wanted, client, &mut tasks, async move |mut client, lease| {
            served.borrow_mut().push(number);
            client.release(lease).await.unwrap();
        })
        .await;
    }
    // Each waiter has its own channel.
    until("each listens", || world.server.ask::<Vec<String>>(&["PUBSUB", "CHANNELS"]).len() == 8)
        .await;
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    all_end(tasks).await;
    assert_eq!(*served.borrow(), [0, 1, 2, 3, 4, 5, 6, 7]);
    assert!(queue(&world, "in-order").is_empty() && timeouts(&world, "in-order").is_empty());
}

#[tokio::test(flavor = "local")]
async fn order_is_kept_when_leases_expire() {
    let world = World::new();
    let mut holder = fair(&world).await;
    drop(granted(holder.acquire(&request("lapsing", 0, 5_000)).await));
    let served = Rc::new(RefCell::new(Vec::new()));
    let mut tasks = JoinSet::new();
    for number in 0..4 {
        let client = fair(&world).await;
        let served = Rc::clone(&served);
        let wanted = request("lapsing", 30_000, 500);
        queued(&world, wanted, client, &mut tasks, async move |client, _lapses| {
            served.borrow_mut().push(number);
            client
        })
        .await;
    }
    all_end(tasks).await;
    assert_eq!(*served.borrow(), [0, 1, 2, 3]);
}

#[tokio::test(flavor = "local")]
async fn repeated_timeouts_leave_the_queue_empty() {
    let world = World::new();
    let mut holder = fair(&world).await;
    let lease = granted(holder.acquire(&request("given-up", 0, 60_000)).await);
    let mut tasks = JoinSet::new();
    for _ in 0..5 {
        let mut client = fair(&world).await;
        tasks.spawn_local(async move {
            for _ in 0..5 {
                assert!(is_denied(&client.acquire(&request("given-up", 50, 60_000)).await));
                assert!(is_denied(&client.acquire(&request("given-up", 0, 60_000)).await));
                assert!(is_denied(&client.acquire(&renewed("given-up", 0, 30_000)).await));
            }
        });
    }
    all_end(tasks).await;
    assert!(queue(&world, "given-up").is_empty() && timeouts(&world, "given-up").is_empty());
    holder.release(lease).await.unwrap();
    let lease = granted(fair(&world).await.acquire(&request("given-up", 0, 60_000)).await);
    assert_eq!(lease.token, None);
}

/// Returns each waiter's deadline in queue order, in milliseconds after the lease's expiry.
const BEYOND: &str = "local time = redis.call('TIME') \
     local ends = time[1] * 1000 + math.floor(time[2] / 1000) + redis.call('PTTL', KEYS[1]) \
     local beyond = {} \
     for place, waiter in ipairs(redis.call('LRANGE', KEYS[2], 0, -1)) do \
     beyond[place] = redis.call('ZSCORE', KEYS[3], waiter) - ends end \
     return beyond";

#[tokio::test(flavor = "local")]
async fn repeated_timeouts_do_not_extend_deadlines() {
    let world = World::new();
    let mut holder = fair(&world).await;
    let lease = granted(holder.acquire(&request("pushed", 0, 60_000)).await);

    let mut patient = JoinSet::new();
    let mut short_waiters = JoinSet::new();
    let wanted = request("pushed", 50_000, 60_000);
    queued(&world, wanted, fair(&world).await, &mut patient, async |mut client, lease| {
        client.release(lease).await.unwrap();
    })
    .await;
    for _ in 0..4 {
        let mut client = fair(&world).await;
        short_waiters.spawn_local(async move {
            for _ in 0..8 {
                assert!(is_denied(&client.acquire(&request("pushed", 500, 60_000)).await));
            }
        });
    }

    let keys = ["pushed", "redisson_lock_queue:{pushed}", "redisson_lock_timeout:{pushed}"];
    let read_deadlines = [&["EVAL", BEYOND, "3"][..], &keys].concat();
    let mut most = 0;
    while !short_waiters.is_empty() {
        let beyond: Vec<i64> = world.server.ask(&read_deadlines);
        for (place, beyond) in (0..).zip(&beyond) {
            // Its own timeout plus those of its predecessors, with slack for clock rounding.
            assert!(*beyond <= 50_000 + place * 500 + 10, "waiter {place}: {beyond} ms");
        }
        most = most.max(beyond.len());
        tokio::time::sleep(Duration::from_millis(20)).await;
        while let Some(ended) = short_waiters.try_join_next() {
            ended.unwrap();
        }
    }
    assert!(most > 2, "they never waited at once");

    holder.release(lease).await.unwrap();
    all_end(patient).await;
}

#[tokio::test(flavor = "local")]
async fn crashed_head_blocks_the_queue_until_its_deadline() {
    let world = World::new();
    let mut holder = fair(&world).await;
    let mut head = fair(&world).await;
    let lease = granted(holder.acquire(&request("dead-head", 0, 2_000)).await);
    let began = Instant::now();
    let dying = tokio::task::spawn_local(async move {
        let _ = head.acquire(&request("dead-head", 1_500, 60_000)).await;
    });
    until("it stands in the queue", || queue(&world, "dead-head").len() == 1).await;
    dying.abort();
    assert!(dying.await.unwrap_err().is_cancelled());
    holder.release(lease).await.unwrap();
    let kept = (entry("redisson-fair-lock").build)(&Value::Null).unwrap().keeps("dead-head");
    until("only his place in the queue is left, which is no leak", || {
        let mut names: Vec<String> = world.server.ask(&["KEYS", "*dead-head*"]);
        names.sort();
        names == kept
    })
    .await;
    let mut next = fair(&world).await;
    assert!(is_denied(&next.acquire(&renewed("dead-head", 0, 60_000)).await), "free, but not ours");
    let lease = granted(next.acquire(&request("dead-head", 20_000, 60_000)).await);
    // The head's deadline is the remaining lease plus its acquire timeout.
    assert!(began.elapsed() >= Duration::from_millis(1_500), "{:?}", began.elapsed());
    next.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn waiters_behind_a_crashed_head_spin_only_with_hot_spin() {
    for (options, spins) in [(Value::Null, false), (json!({ "hot-spin": true }), true)] {
        let world = World::new();
        let mut holder = fair(&world).await;
        let mut head = fair(&world).await;
        let lease = granted(holder.acquire(&request("spun", 0, 60_000)).await);
        let dying = tokio::task::spawn_local(async move {
            let _ = head.acquire(&request("spun", 300_000, 60_000)).await;
        });
        until("it stands in the queue", || queue(&world, "spun").len() == 1).await;
        dying.abort();
        assert!(dying.await.unwrap_err().is_cancelled());
        holder.release(lease).await.unwrap();
        let name = entry("redisson-fair-lock");
        let mut next = world.client_with(name, &options, Rc::new(Silent)).await;
        let waiting = tokio::task::spawn_local(async move {
            let _ = next.acquire(&request("spun", 300_000, 60_000)).await;
        });
        until("it stands behind", || queue(&world, "spun").len() == 2).await;
        world.server.forget_calls();
        let began = Instant::now();
        // With a delay of 100 ms, a thousand attempts would exceed the test's deadline.
        let scripts = if spins { 1_000 } else { 20 };
        until("it asked so often", || world.server.calls_of("evalsha") >= scripts).await;
        assert!(spins || began.elapsed() >= Duration::from_millis(1_800), "{:?}", began.elapsed());
        waiting.abort();
    }
}

#[tokio::test(flavor = "local")]
async fn no_starvation_under_contention_with_renewed_leases() {
    const WORKERS: u32 = 60;
    let world = World::new();
    let grants = Rc::new(RefCell::new(Vec::new()));

    let mut instances = Vec::new();
    let mut tasks = JoinSet::new();
    for number in 0..3 {
        let name = entry("redisson-fair-lock");
        let instance = world.instance(name, &Value::Null, Rc::new(Silent)).await;
        for worker in (number..WORKERS).step_by(3) {
            let mut client = instance.client(worker).await.unwrap();
            let grants = Rc::clone(&grants);
            tasks.spawn_local(async move {
                for _ in 0..10 {
                    let lease = granted(client.acquire(&renewed("crowded", 300_000, 30_000)).await);
                    grants.borrow_mut().push((worker, Instant::now()));
                    client.release(lease).await.unwrap();
                }
            });
        }
        instances.push(instance);
    }
    all_end(tasks).await;

    let grants = grants.borrow();
    assert_eq!(grants.len(), 600);
    // A waiter that missed a message would sleep for the rest of the 30 s lease.
    let longest = grants.windows(2).map(|pair| pair[1].1 - pair[0].1).max();
    assert!(longest < Some(Duration::from_secs(10)), "{longest:?}");

    for worker in 0..WORKERS {
        let places = (0..).zip(&*grants).filter(|(_, grant)| grant.0 == worker);
        let places: Vec<u32> = places.map(|(place, _)| place).collect();
        // Each other worker goes first once, or twice if this one is slow to rejoin the queue.
        let passed = places.windows(2).map(|pair| pair[1] - pair[0]).max();
        assert!(passed <= Some(2 * WORKERS), "worker {worker}: {passed:?}");
    }
}

#[tokio::test(flavor = "local")]
async fn failed_waiter_leaves_the_queue() {
    let world = World::new();
    let mut holder = fair(&world).await;
    let lease = granted(holder.acquire(&request("unheard", 0, 60_000)).await);
    // Each waiter needs its own channel, but the client has only one subscription slot.
    let options = json!({
        "subscriptions-per-connection": 1,
        "subscription-connection-pool-size": 1,
        "subscription-timeout": "2s",
    });
    let name = entry("redisson-fair-lock");
    let instance = world.instance(name, &options, Rc::new(Silent)).await;
    let first = instance.client(0).await.unwrap();
    let mut second = instance.client(1).await.unwrap();
    let mut tasks = JoinSet::new();
    let wanted = request("unheard", 60_000, 60_000);
    queued(&world, wanted.clone(), first, &mut tasks, async |mut client, lease| {
        client.release(lease).await.unwrap();
    })
    .await;
    until("it listens", || world.server.ask::<Vec<String>>(&["PUBSUB", "CHANNELS"]).len() == 1)
        .await;
    let error = second.acquire(&wanted).await.unwrap_err();
    assert_eq!(queue(&world, "unheard").len(), 1, "{error}");
    holder.release(lease).await.unwrap();
    all_end(tasks).await;
}

#[tokio::test(flavor = "local")]
async fn releasing_an_expired_lock_reports_not_held() {
    let world = World::new();
    let mut late = fair(&world).await;
    let mut next = fair(&world).await;
    let mut stale = Vec::new();
    for _ in 0..3 {
        stale.push(granted(late.acquire(&request("expired", 0, 100)).await));
        until("the lease has ended", || !world.server.exists("expired")).await;
    }
    assert_eq!(late.release(stale.remove(0)).await.unwrap(), Release::NotHeld);
    let lease = granted(next.acquire(&request("expired", 0, 60_000)).await);
    assert_eq!(late.release(stale.remove(0)).await.unwrap(), Release::NotHeld);
    assert_eq!(next.release(lease).await.unwrap(), Release::Removed);
    // The successor has released, so no lock exists. This release must still report that it held
    // nothing.
    assert_eq!(late.release(stale.remove(0)).await.unwrap(), Release::NotHeld);
}
