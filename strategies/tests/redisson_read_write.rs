//! Tests `redisson-read-write-lock` against a real server: sharing, downgrades and leases.

use std::rc::Rc;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use strategies::lock::{AcquireRequest, LockClient, LockInstance, Mode, Release};
use strategies::probe::{Probe, Silent, WakeUp};
use tokio::task::JoinSet;

use crate::support::redisson::{RecordingProbe, left, listeners_of, renewed};
use crate::support::{DEADLINE, World, entry, granted, is_denied, request, until};

async fn instance(world: &World, probe: Rc<dyn Probe>) -> Box<dyn LockInstance> {
    world.instance(entry("redisson-read-write-lock"), &Value::Null, probe).await
}

async fn client(world: &World) -> Box<dyn LockClient> {
    instance(world, Rc::new(Silent)).await.client(0).await.unwrap()
}

/// Converts a request to shared mode.
fn reading(request: AcquireRequest) -> AcquireRequest {
    AcquireRequest { mode: Mode::Shared, ..request }
}

fn ttl(world: &World, key: &str) -> i64 {
    world.server.ask(&["PTTL", key])
}

fn listeners(world: &World, key: &str) -> u64 {
    listeners_of(world, &format!("redisson_rwlock:{{{key}}}"))
}

/// Starts four waiting readers in one instance, runs `free` to admit them, and returns what woke
/// each.
async fn admit_readers(
    world: &World,
    key: &'static str,
    free: impl Future<Output = ()>,
) -> Vec<WakeUp> {
    let recorded = Rc::new(RecordingProbe::default());
    let waiting = instance(world, Rc::clone(&recorded) as _).await;
    let mut readers = JoinSet::new();
    world.server.forget_calls();
    for worker in 0..4 {
        let mut reader = waiting.client(worker).await.unwrap();
        readers.spawn_local(async move {
            let lease = granted(reader.acquire(&reading(request(key, 60_000, 60_000))).await);
            (reader, lease)
        });
    }
    // The first attempt, and the one after subscribing.
    until("all wait", || world.server.calls_of("pttl") >= 8).await;
    free.await;
    let mut inside = Vec::new();
    while let Some(entered) = tokio::time::timeout(DEADLINE, readers.join_next()).await.unwrap() {
        inside.push(entered.unwrap());
    }
    for (mut reader, lease) in inside {
        assert_eq!(reader.release(lease).await.unwrap(), Release::Removed);
    }
    until("nobody listens", || listeners(world, key) == 0).await;
    recorded.woken.take()
}

#[tokio::test(flavor = "local")]
async fn write_release_wakes_all_readers() {
    let world = World::new();
    let mut writer = client(&world).await;
    let lease = granted(writer.acquire(&request("written", 0, 60_000)).await);
    let woken = admit_readers(&world, "written", async {
        assert_eq!(writer.release(lease).await.unwrap(), Release::Removed);
    })
    .await;
    assert_eq!(woken, [WakeUp::Message; 4]);
    until("nothing is left", || left(&world.server).is_empty()).await;
}

#[tokio::test(flavor = "local")]
async fn downgrade_wakes_waiting_readers() {
    let world = World::new();
    let mut writer = client(&world).await;
    let written = granted(writer.acquire(&request("downgraded", 0, 60_000)).await);
    let reads = granted(writer.acquire(&reading(request("downgraded", 0, 60_000))).await);
    let woken = admit_readers(&world, "downgraded", async {
        assert_eq!(writer.release(written).await.unwrap(), Release::Removed);
    })
    .await;
    assert_eq!(woken, [WakeUp::Message; 4]);
    assert!(is_denied(&client(&world).await.acquire(&request("downgraded", 0, 60_000)).await));
    assert_eq!(writer.release(reads).await.unwrap(), Release::Removed);
    until("nothing is left", || left(&world.server).is_empty()).await;
}

#[tokio::test(flavor = "local")]
async fn silent_downgrade_does_not_wake_readers() {
    let world = World::new();
    for (silent, woken_by) in [(false, WakeUp::Message), (true, WakeUp::LeaseEnd)] {
        let name = entry("redisson-read-write-lock");
        let options = json!({ "silent-downgrade": silent });
        let mut writer = world.client_with(name, &options, Rc::new(Silent)).await;
        // The waiters observe a short lease.
        let written = granted(writer.acquire(&request("silent", 0, 5_000)).await);
        let mut reads = None;
        let woken = admit_readers(&world, "silent", async {
            let longer = reading(request("silent", 0, 60_000));
            reads = Some(granted(writer.acquire(&longer).await));
            assert_eq!(writer.release(written).await.unwrap(), Release::Removed);
        })
        .await;
        assert_eq!(woken, [woken_by; 4], "silent: {silent}");
        assert_eq!(writer.release(reads.unwrap()).await.unwrap(), Release::Removed);
        until("nothing is left", || left(&world.server).is_empty()).await;
    }
}

#[tokio::test(flavor = "local")]
async fn crashed_reader_is_not_renewed_by_another_reader() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let died = client(&world).await;
    let mut died = died;
    let mut next = client(&world).await;
    drop(granted(died.acquire(&reading(renewed("zombie", 0, 4_000))).await));
    drop(died);
    let mut reader = instance(&world, Rc::clone(&recorded) as _).await.client(0).await.unwrap();
    let lease = granted(reader.acquire(&reading(renewed("zombie", 0, 4_000))).await);
    until("a lease went by", || recorded.renewed.get() >= 4).await;
    assert!(is_denied(&next.acquire(&request("zombie", 0, 60_000)).await));
    assert_eq!(reader.release(lease).await.unwrap(), Release::Removed);
    // Only the live reader was blocking the writer.
    let lease = granted(next.acquire(&request("zombie", 0, 60_000)).await);
    next.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn reader_renewal_stops_at_its_last_release() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut reader = instance(&world, Rc::clone(&recorded) as _).await.client(0).await.unwrap();
    let mut leases = Vec::new();
    for _ in 0..3 {
        leases.push(granted(reader.acquire(&reading(renewed("thrice", 0, 4_000))).await));
    }
    until("it was renewed beyond its lease", || recorded.renewed.get() >= 5).await;
    assert!(leases.iter().all(|lease| !lease.lost()));
    for lease in leases {
        assert_eq!(reader.release(lease).await.unwrap(), Release::Removed);
    }
    until("nothing is left", || left(&world.server).is_empty()).await;
    world.server.forget_calls();
    tokio::time::sleep(Duration::from_secs(2)).await;
    assert_eq!(world.server.calls_of("evalsha"), 0, "{}", world.server.calls());
}

#[tokio::test(flavor = "local")]
async fn writer_stays_renewed_after_its_read_release() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut writer = instance(&world, Rc::clone(&recorded) as _).await.client(0).await.unwrap();
    let written = granted(writer.acquire(&renewed("nested", 0, 4_000)).await);
    let reads = granted(writer.acquire(&reading(renewed("nested", 0, 4_000))).await);
    assert_eq!(writer.release(reads).await.unwrap(), Release::Removed);
    let before = recorded.renewed.get();
    until("it was renewed for a lease", || recorded.renewed.get() >= before + 4).await;
    assert!(world.server.exists("nested") && !written.lost());
    assert_eq!(writer.release(written).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn second_reader_keeps_the_ttl_and_write_reentry_extends_it() {
    let world = World::new();
    let mut long = client(&world).await;
    let mut short = client(&world).await;
    let minute = granted(long.acquire(&reading(request("leases", 0, 60_000))).await);
    let second = granted(short.acquire(&reading(request("leases", 0, 3_000))).await);
    assert!(ttl(&world, "leases") > 30_000);
    // When the long reader releases, the TTL drops to that of the remaining reader.
    assert_eq!(long.release(minute).await.unwrap(), Release::Removed);
    assert!((1..=3_000).contains(&ttl(&world, "leases")));
    drop(second);
    until("the lease of the other ended", || !world.server.exists("leases")).await;
    let outer = granted(long.acquire(&request("leases", 0, 60_000)).await);
    let inner = granted(long.acquire(&request("leases", 0, 60_000)).await);
    assert!(ttl(&world, "leases") > 60_000);
    for lease in [inner, outer] {
        assert_eq!(long.release(lease).await.unwrap(), Release::Removed);
    }
}

#[tokio::test(flavor = "local")]
async fn upgrade_times_out() {
    let world = World::new();
    let mut reader = client(&world).await;
    let reads = granted(reader.acquire(&reading(request("upgraded", 0, 60_000))).await);
    let began = Instant::now();
    assert!(is_denied(&reader.acquire(&request("upgraded", 200, 60_000)).await));
    assert!(began.elapsed() >= Duration::from_millis(200));
    assert_eq!(reader.release(reads).await.unwrap(), Release::Removed);
    let written = granted(reader.acquire(&request("upgraded", 0, 60_000)).await);
    assert_eq!(reader.release(written).await.unwrap(), Release::Removed);
}
