//! Tests against real servers that each lock supports exactly the modes that it declares.

use std::num::NonZeroU32;
use std::time::Duration;

use serde_json::Value;
use strategies::catalog::STRATEGIES;
use strategies::lock::{AcquireRequest, Certainty, LockClient, Mode, Modes, Release};
use strategies::probe::Silent;
use strategies::strategy::Entry;

use crate::support;
use crate::support::{World, granted, is_denied, request};

const OF_TWO: Mode = Mode::Permit { of: NonZeroU32::new(2).unwrap() };

fn modes(entry: &Entry) -> Modes {
    (entry.build)(&Value::Null).unwrap().modes()
}

/// The locks that support `mode` between instances.
fn with(mode: Mode) -> impl Iterator<Item = &'static Entry> {
    let locks = STRATEGIES.iter().copied().filter(|entry| entry.claims.mutual_exclusion);
    let locks = locks.filter(|entry| entry.name != "local-mutex");
    locks.filter(move |entry| modes(entry).lack(mode).is_none())
}

fn wanted(key: &str, mode: Mode, patience: u64) -> AcquireRequest {
    AcquireRequest { mode, ..request(key, patience, 60_000) }
}

/// Three workers of two instances.
async fn three_clients(world: &World, entry: &Entry) -> [Box<dyn LockClient>; 3] {
    let instance =
        world.instance(entry, &support::generous_options(entry), std::rc::Rc::new(Silent)).await;
    let one = instance.client(1).await.unwrap();
    let two = instance.client(2).await.unwrap();
    [one, two, world.client(entry).await]
}

#[tokio::test(flavor = "local")]
async fn locks_support_exactly_their_declared_modes() {
    let world = World::new();
    for entry in STRATEGIES {
        let mut client = world.client(entry).await;
        for mode in [Mode::Exclusive, Mode::Shared, OF_TWO] {
            let lacking = modes(entry).lack(mode);
            match client.acquire(&wanted(&format!("{mode:?}"), mode, 0)).await {
                Err(error) => {
                    assert!(lacking.is_some(), "{}: {mode:?}: {error}", entry.name);
                    assert_eq!(error.certainty(), Certainty::NotApplied, "{}", entry.name);
                }
                answer => {
                    assert!(lacking.is_none(), "{}: {mode:?}", entry.name);
                    client.release(granted(answer)).await.unwrap();
                }
            }
        }
        world.clear(entry);
    }
}

#[tokio::test(flavor = "local")]
async fn readers_share_a_lock_and_a_writer_is_exclusive() {
    let world = World::new();
    for entry in with(Mode::Shared) {
        let [mut one, mut two, mut writer] = three_clients(&world, entry).await;
        let read = wanted("shared", Mode::Shared, 0);
        let write = wanted("shared", Mode::Exclusive, 0);
        let first = granted(one.acquire(&read).await);
        let second = granted(two.acquire(&read).await);
        assert!(is_denied(&writer.acquire(&write).await), "{}: readers are there", entry.name);
        assert_eq!(one.release(first).await.unwrap(), Release::Removed, "{}", entry.name);
        assert!(is_denied(&writer.acquire(&write).await), "{}: one reader is there", entry.name);
        two.release(second).await.unwrap();
        let alone = granted(writer.acquire(&write).await);
        assert!(is_denied(&one.acquire(&read).await), "{}: a writer is there", entry.name);
        assert!(is_denied(&two.acquire(&write).await), "{}: a writer is there", entry.name);
        assert_eq!(writer.release(alone).await.unwrap(), Release::Removed, "{}", entry.name);
        world.clear(entry);
    }
}

#[tokio::test(flavor = "local")]
async fn waiting_writer_acquires_after_the_last_reader() {
    let world = World::new();
    for entry in with(Mode::Shared) {
        let [mut one, mut two, mut writer] = three_clients(&world, entry).await;
        let read = wanted("awaited", Mode::Shared, 0);
        let first = granted(one.acquire(&read).await);
        let second = granted(two.acquire(&read).await);
        let write = wanted("awaited", Mode::Exclusive, 60_000);
        let mut waiting = writer.acquire(&write);
        one.release(first).await.unwrap();
        let early = tokio::time::timeout(Duration::from_millis(30), &mut waiting).await;
        assert!(early.is_err(), "{}: granted beside a reader", entry.name);
        two.release(second).await.unwrap();
        let alone = granted(waiting.await);
        writer.release(alone).await.unwrap();
        world.clear(entry);
    }
}

#[tokio::test(flavor = "local")]
async fn semaphore_grants_exactly_the_configured_permits() {
    let world = World::new();
    for entry in with(OF_TWO) {
        let [mut one, mut two, mut other] = three_clients(&world, entry).await;
        let take = wanted("permits", OF_TWO, 0);
        let first = granted(one.acquire(&take).await);
        let second = granted(two.acquire(&take).await);
        assert!(is_denied(&other.acquire(&take).await), "{}: both are out", entry.name);
        assert_eq!(one.release(first).await.unwrap(), Release::Removed, "{}", entry.name);
        let third = granted(other.acquire(&take).await);
        assert!(is_denied(&one.acquire(&take).await), "{}: both are out again", entry.name);
        let patient = wanted("permits", OF_TWO, 60_000);
        let mut waits = one.acquire(&patient);
        let early = tokio::time::timeout(Duration::from_millis(30), &mut waits).await;
        assert!(early.is_err(), "{}: a permit too many", entry.name);
        two.release(second).await.unwrap();
        let fourth = granted(waits.await);
        one.release(fourth).await.unwrap();
        other.release(third).await.unwrap();
        world.clear(entry);
    }
}
