//! Problems that Redisson users reported when a connection, server or key fails.

use std::rc::Rc;
use std::time::Duration;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use strategies::lock::{AcquireRequest, LockClient, Mode, Release};
use strategies::probe::Request;
use strategies::strategy::{Endpoints, ServerAddress};
use test_servers::ClusteredRedis;

use crate::cable::{Cable, Cut};
use crate::support::redisson::{RecordingProbe, renewed};
use crate::support::{World, entry, granted, is_denied, open, request, until};

/// One worker of `strategy` that finds its server at `url`.
async fn client(strategy: &str, url: String, recorded: &Rc<RecordingProbe>) -> Box<dyn LockClient> {
    let endpoints = Endpoints { redis: Some(ServerAddress::new(url)), ..Endpoints::default() };
    let probe = Rc::clone(recorded) as _;
    let opened = open(entry(strategy), &Value::Null, endpoints, "i", probe).await;
    opened.unwrap().client(0).await.unwrap()
}

#[tokio::test(flavor = "local")]
async fn lost_release_stops_renewal_and_the_lock_expires() {
    let world = World::new();
    // The connection breaks, or it drops traffic and the worker cancels the release.
    for cut in [Cut::Request, Cut::Silent] {
        let cable = Cable::to(world.server.port());
        let recorded = Rc::new(RecordingProbe::default());
        let url = format!("redis://{}", cable.address());
        let mut client = client("redisson-lock", url, &recorded).await;
        let lease = granted(client.acquire(&renewed("cut-off", 0, 5_000)).await);
        // The next renewal is now more than a second away.
        until("it was renewed", || recorded.renewed.get() >= 1).await;
        let renewed = recorded.renewed.get();
        cable.cut(cut);
        let waited = Duration::from_millis(200);
        let released = tokio::time::timeout(waited, client.release(lease)).await;
        assert!(!matches!(released, Ok(Ok(_))), "{released:?}");
        cable.cut(Cut::None);
        until("its lease has ended", || !world.server.exists("cut-off")).await;
        assert_eq!(recorded.renewed.get(), renewed);
    }
}

#[tokio::test(flavor = "local")]
async fn fair_lock_waiter_leaves_the_queue_after_a_lost_reply() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let cable = Cable::to(world.server.port());
    let fair = "redisson-fair-lock";
    let mut holder = client(fair, world.server.url(), &recorded).await;
    let mut waiter = client(fair, format!("redis://{}", cable.address()), &recorded).await;
    let lease = granted(holder.acquire(&request("stalled", 0, 60_000)).await);
    // This loads the scripts.
    assert!(is_denied(&waiter.acquire(&request("stalled", 0, 60_000)).await));
    world.server.forget_calls();
    cable.cut(Cut::Answer);
    let error = waiter.acquire(&request("stalled", 300_000, 60_000)).await.unwrap_err();
    assert!(error.class() == "lost" && cable.has_broken(), "{error}");
    assert_eq!(world.server.calls_of("rpush"), 1, "it stood in the queue");
    assert_eq!(world.server.keys(), ["stalled"]);
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    let lease = granted(holder.acquire(&request("stalled", 0, 60_000)).await);
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn holder_is_notified_after_a_lease_without_renewal() {
    let world = World::new();
    let recorded = Rc::new(RecordingProbe::default());
    let mut client = client("redisson-lock", world.server.url(), &recorded).await;
    let lease = granted(client.acquire(&renewed("unanswered", 0, 5_000)).await);
    until("it was renewed", || recorded.renewed.get() >= 1).await;
    world.server.signal(Signal::SIGSTOP);
    assert!(!lease.lost());
    until("the holder knows", || lease.lost()).await;
    // The server reported no loss. The first renewal came after a third of the lease and lasted a
    // whole lease.
    assert_eq!(recorded.gone.get(), 0);
    let notified_after = lease.lost_at().unwrap().since(lease.request_sent);
    assert!(notified_after >= Duration::from_secs(6), "{notified_after:?}");
    world.server.signal(Signal::SIGCONT);
}

#[tokio::test(flavor = "local")]
async fn key_of_the_wrong_type_does_not_block_other_renewals() {
    let kinds = [("redisson-lock", Mode::Exclusive), ("redisson-read-write-lock", Mode::Shared)];
    for (strategy, mode) in kinds {
        let world = World::new();
        let recorded = Rc::new(RecordingProbe::default());
        let mut client = client(strategy, world.server.url(), &recorded).await;
        let mut leases = Vec::new();
        // They are renewed in this order.
        for key in ["first", "second"] {
            let wanted = AcquireRequest { mode, ..renewed(key, 0, 5_000) };
            leases.push(granted(client.acquire(&wanted).await));
        }
        world.server.ask::<()>(&["SET", "first", "no lock"]);
        until("its holder knows", || leases[0].lost()).await;
        assert_eq!(recorded.gone.get(), 1, "{strategy}: the server was asked");
        let before = recorded.renewed.get();
        until("the other was renewed for a lease", || recorded.renewed.get() >= before + 4).await;
        let second = leases.remove(1);
        assert!(!second.lost(), "{strategy}");
        assert_eq!(client.release(second).await.unwrap(), Release::Removed, "{strategy}");
    }
}

#[tokio::test(flavor = "local")]
async fn failing_master_does_not_block_renewal_of_other_slots() {
    let cluster = ClusteredRedis::start();
    let recorded = Rc::new(RecordingProbe::default());
    let mut keys = ["one", "two", "three"];
    // Slots are renewed in ascending order.
    keys.sort_by_key(|key| cluster.first.ask::<u16>(&["CLUSTER", "KEYSLOT", key]));
    cluster.begin_to_move(keys[0]);
    cluster.end_to_move(keys[0]);
    let mut client = client("redisson-lock", cluster.url(), &recorded).await;
    let mut leases = Vec::new();
    for key in keys {
        leases.push(granted(client.acquire(&renewed(key, 0, 5_000)).await));
    }
    assert!(cluster.second.exists(keys[0]));
    cluster.second.ask::<()>(&["ACL", "SETUSER", "default", "-evalsha"]);
    until("its holder knows", || leases[0].lost()).await;
    assert_eq!(recorded.gone.get(), 0, "nobody could say so");
    let before = recorded.renewed.get();
    until("the others were renewed for a lease", || recorded.renewed.get() >= before + 8).await;
    for lease in leases.drain(1..) {
        assert!(!lease.lost(), "{lease:?}");
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    }
}

#[tokio::test(flavor = "local")]
async fn a_release_is_retried_while_its_slot_migrates() {
    let cluster = ClusteredRedis::start();
    let recorded = Rc::new(RecordingProbe::default());
    let mut client = client("redisson-lock", cluster.url(), &recorded).await;
    let lease = granted(client.acquire(&request("moving", 0, 60_000)).await);
    cluster.begin_to_move("moving");
    let finish = async {
        until("TRYAGAIN", || recorded.failed_with(Request::Retried, "TRYAGAIN") > 0).await;
        cluster.end_to_move("moving");
    };
    let (released, ()) = tokio::join!(client.release(lease), finish);
    assert_eq!(released.unwrap(), Release::Removed);
    assert!(!cluster.second.exists("moving"));
}

#[tokio::test(flavor = "local")]
async fn only_retryable_replies_are_retried_and_only_as_often_as_configured() {
    let options = json!({ "retry-attempts": 2, "retry-delay": { "from": "1ms", "to": "2ms" } });
    let closed = test_servers::free_port().to_string();
    for (setup, code, retries) in [
        (&["REPLICAOF", "127.0.0.1", &closed][..], "READONLY", 2),
        (&["CONFIG", "SET", "min-replicas-to-write", "1"], "NOREPLICAS", 2),
        (&["CONFIG", "SET", "maxmemory", "1"], "OOM", 0),
    ] {
        let world = World::new();
        let recorded = Rc::new(RecordingProbe::default());
        let mut client =
            world.client_with(entry("redisson-lock"), &options, recorded.clone()).await;
        world.server.ask::<()>(setup);
        let error = client.acquire(&request("rejected", 0, 60_000)).await.unwrap_err();
        assert!(error.to_string().contains(code), "{error}");
        assert_eq!(recorded.failed_with(Request::Retried, code), retries, "{code}");
    }
}

#[tokio::test(flavor = "local")]
async fn behind_a_sharding_proxy_locks_are_renewed_slot_by_slot() {
    // To a standalone client, a node that owns every slot behaves like such a proxy.
    let cluster = ClusteredRedis::start();
    let recorded = Rc::new(RecordingProbe::default());
    let mut client = client("redisson-lock", cluster.first.url(), &recorded).await;
    let one = granted(client.acquire(&renewed("one", 0, 2_000)).await);
    let two = granted(client.acquire(&renewed("two", 0, 2_000)).await);
    until("both outlived their lease", || recorded.renewed.get() >= 8).await;
    assert_eq!(recorded.failed_with(Request::Renewal, "CROSSSLOT"), 1);
    for lease in [one, two] {
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    }
}

#[tokio::test(flavor = "local")]
async fn rejected_renewals_are_reported() {
    for name in ["redisson-lock", "redis-pubsub-lock"] {
        let world = World::new();
        let recorded = Rc::new(RecordingProbe::default());
        let mut client = client(name, world.server.url(), &recorded).await;
        let _lease = granted(client.acquire(&renewed("rejected", 0, 1_500)).await);
        world.server.ask::<()>(&["ACL", "SETUSER", "default", "resetkeys"]);
        until(name, || recorded.failed_with(Request::Renewal, "NOPERM") > 0).await;
    }
}

#[tokio::test(flavor = "local")]
async fn a_release_reports_a_leftover_hold() {
    let world = World::new();
    for kind in [
        "lock",
        "fair-lock",
        "fenced-lock",
        "spin-lock",
        "read-write-lock",
        "multi-lock",
        "red-lock",
    ] {
        let name = format!("redisson-{kind}");
        let recorded = Rc::new(RecordingProbe::default());
        let mut client = world.client_with(entry(&name), &Value::Null, recorded.clone()).await;
        let leftover = granted(client.acquire(&request(kind, 0, 60_000)).await);
        let reentry = granted(client.acquire(&request(kind, 0, 60_000)).await);
        for lease in [reentry, leftover] {
            client.release(lease).await.unwrap();
            assert_eq!(recorded.still_held.get(), 1, "{name}");
        }
    }
}
