//! Compares lockbench with the real Curator: they exclude each other and send the same number of
//! requests.

use std::num::NonZeroU32;
use std::rc::Rc;
use std::time::Duration;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use strategies::lock::{AcquireRequest, Acquisition, LockClient, LockInstance, Mode, Release};
use strategies::probe::Silent;
use test_servers::{ZooKeeperEnsemble, ZooKeeperServer};

use crate::cable::{Cable, Cut};
use crate::original::UpstreamProcess;
use crate::support;
use crate::support::{DEADLINE, entry, granted, is_denied, request, until};

/// The name of each lock in the Curator peer and in lockbench.
const KINDS: [(&str, &str); 3] = [
    ("mutex", "zookeeper-mutex"),
    ("write", "zookeeper-read-write-lock"),
    ("semaphore", "zookeeper-semaphore"),
];

async fn native(
    ensemble: &ZooKeeperEnsemble,
    name: &str,
) -> (Box<dyn LockInstance>, Box<dyn LockClient>) {
    native_at(&ensemble.connect_string(), name, &Value::Null).await
}

async fn native_at(
    servers: &str,
    name: &str,
    options: &Value,
) -> (Box<dyn LockInstance>, Box<dyn LockClient>) {
    let endpoints = support::zookeeper(servers);
    let opened = support::open(entry(name), options, endpoints, "i", Rc::new(Silent)).await;
    let instance = opened.unwrap();
    let client = instance.client(0).await.unwrap();
    (instance, client)
}

#[tokio::test(flavor = "local")]
async fn excludes_and_wakes_curator() {
    let ensemble = ZooKeeperEnsemble::shared();
    let mut curator = UpstreamProcess::curator(&ensemble.connect_string());
    for (kind, name) in KINDS {
        let (_instance, mut client) = native(ensemble, name).await;
        let take = format!("try-lock {kind} both-{kind}");
        let give = format!("unlock {kind} both-{kind}");
        let key = format!("both-{kind}");
        let lease = granted(client.acquire(&request(&key, 0, 1)).await);
        assert_eq!(curator.ask(1, &format!("{take} 0")), "denied", "{kind}");
        let waits = curator.tell(1, &format!("{take} 30000"));
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        assert_eq!(curator.answer(waits), "ok", "{kind}");
        assert!(is_denied(&client.acquire(&request(&key, 0, 1)).await), "{kind}");
        let asked = request(&key, 30_000, 1);
        let mut waiting = client.acquire(&asked);
        let early = tokio::time::timeout(Duration::from_millis(200), &mut waiting).await;
        assert!(early.is_err(), "{kind}: two holders");
        assert_eq!(curator.ask(1, &give), "ok", "{kind}");
        let lease = granted(waiting.await);
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    }
}

#[tokio::test(flavor = "local")]
async fn waiters_of_both_clients_share_one_order() {
    let ensemble = ZooKeeperEnsemble::shared();
    let mut curator = UpstreamProcess::curator(&ensemble.connect_string());
    let (instance, mut holder) = native(ensemble, "zookeeper-mutex").await;
    let lease = granted(holder.acquire(&request("queue", 0, 1)).await);
    let queued_at = async |place: usize| {
        until("it stands in the queue", || ensemble.children("/queue").len() > place).await;
    };
    // Queue Curator's and lockbench's waiters alternately.
    let mut pairs = Vec::new();
    for pair in 1..=3 {
        let upstream = curator.tell(pair, "try-lock mutex queue 60000");
        queued_at(2 * pair as usize - 1).await;
        let mut client = instance.client(pair).await.unwrap();
        let native = tokio::task::spawn_local(async move {
            let lease = granted(client.acquire(&request("queue", 60_000, 1)).await);
            (client, lease)
        });
        queued_at(2 * pair as usize).await;
        pairs.push((pair, upstream, native));
    }
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    // A waiter served out of order would keep the lock, so the expected one would never get it.
    for (worker, upstream, native) in pairs {
        assert_eq!(curator.answer(upstream), "ok");
        assert_eq!(curator.ask(worker, "unlock mutex queue"), "ok");
        let (mut client, lease) = tokio::time::timeout(DEADLINE, native).await.unwrap().unwrap();
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    }
}

#[tokio::test(flavor = "local")]
async fn shares_semaphore_permits_with_curator() {
    let ensemble = ZooKeeperEnsemble::shared();
    let mut curator = UpstreamProcess::curator(&ensemble.connect_string());
    let (_instance, mut client) = native(ensemble, "zookeeper-semaphore").await;
    let mode = Mode::Permit { of: NonZeroU32::new(3).unwrap() };
    let one = |patience| AcquireRequest { mode, ..request("permits", patience, 1) };
    let first = granted(client.acquire(&one(0)).await);
    for worker in [1, 2] {
        assert_eq!(curator.ask(worker, "try-lock semaphore/3 permits 0"), "ok");
    }
    assert!(is_denied(&client.acquire(&one(0)).await), "all three are taken");
    assert_eq!(curator.ask(3, "try-lock semaphore/3 permits 0"), "denied");
    assert_eq!(curator.ask(1, "unlock semaphore/3 permits"), "ok");
    let second = granted(client.acquire(&one(30_000)).await);
    let waits = curator.tell(3, "try-lock semaphore/3 permits 30000");
    assert_eq!(client.release(first).await.unwrap(), Release::Removed);
    assert_eq!(curator.answer(waits), "ok");
    assert!(is_denied(&client.acquire(&one(0)).await), "all three are taken again");
    assert_eq!(client.release(second).await.unwrap(), Release::Removed);
}

/// The minimum session timeout of a default server, in milliseconds.
const SESSION: u64 = 4_000;

#[tokio::test(flavor = "local")]
async fn crashed_curator_holder_expires_with_its_session() {
    let ensemble = ZooKeeperEnsemble::shared();
    let mut curator = UpstreamProcess::curator_for_a_session(&ensemble.connect_string(), SESSION);
    for (kind, _) in KINDS {
        assert_eq!(curator.ask(1, &format!("try-lock {kind} crashed-{kind} 0")), "ok");
    }
    drop(curator);
    for (kind, name) in KINDS {
        let (_instance, mut client) = native(ensemble, name).await;
        let lease = client.acquire(&request(&format!("crashed-{kind}"), 60_000, 1)).await;
        assert_eq!(client.release(granted(lease)).await.unwrap(), Release::Removed, "{kind}");
    }
}

#[tokio::test(flavor = "local")]
async fn crashed_lockbench_holder_expires_with_its_session() {
    let ensemble = ZooKeeperEnsemble::shared();
    let mut curator = UpstreamProcess::curator(&ensemble.connect_string());
    let cable = Cable::to(ensemble.first().port());
    let options = json!({ "session-timeout": format!("{SESSION}ms") });
    let mut crashed = Vec::new();
    for (kind, name) in KINDS {
        let (instance, mut client) = native_at(&cable.address(), name, &options).await;
        let lease = granted(client.acquire(&request(&format!("gone-{kind}"), 0, 1)).await);
        assert_eq!(curator.ask(1, &format!("try-lock {kind} gone-{kind} 0")), "denied");
        crashed.push((instance, client, lease));
    }
    // Simulate a crash: close the connections without closing the session.
    cable.cut(Cut::Refused);
    cable.break_all();
    for (kind, _) in KINDS {
        assert_eq!(curator.ask(1, &format!("try-lock {kind} gone-{kind} 30000")), "ok");
        assert_eq!(curator.ask(1, &format!("unlock {kind} gone-{kind}")), "ok");
    }
}

#[tokio::test(flavor = "local")]
async fn readers_share_with_curator() {
    let ensemble = ZooKeeperEnsemble::shared();
    let mut curator = UpstreamProcess::curator(&ensemble.connect_string());
    let (_instance, mut client) = native(ensemble, "zookeeper-read-write-lock").await;
    let read = AcquireRequest { mode: Mode::Shared, ..request("read", 0, 1) };
    let reading = granted(client.acquire(&read).await);
    assert_eq!(curator.ask(1, "try-lock read read 0"), "ok");
    assert_eq!(curator.ask(2, "try-lock write read 0"), "denied");
    assert!(is_denied(&client.acquire(&request("read", 0, 1)).await), "readers are there");
    assert_eq!(client.release(reading).await.unwrap(), Release::Removed);
    assert_eq!(curator.ask(1, "unlock read read"), "ok");
    assert_eq!(curator.ask(2, "try-lock write read 0"), "ok");
    assert!(is_denied(&client.acquire(&read).await), "a writer is there");
    assert_eq!(curator.ask(2, "unlock write read"), "ok");
}

/// The requests that the server received during `work`, excluding those that read the counter.
async fn requests(ensemble: &ZooKeeperEnsemble, work: impl AsyncFnOnce()) -> u64 {
    let received = || ensemble.first().figure("packets_received");
    let own = received().abs_diff(received());
    let before = received();
    work().await;
    received() - before - own
}

/// The number of measured cycles. The count may include a ping every few seconds.
const CYCLES: u64 = 20;

#[tokio::test(flavor = "local")]
async fn request_counts_match_curator() {
    let ensemble = ZooKeeperEnsemble::single();
    let mut curator = UpstreamProcess::curator(&ensemble.connect_string());
    for (kind, name) in KINDS {
        let (_instance, mut client) = native(&ensemble, name).await;
        let mut upstream = async |key: &str, rounds: u64| {
            requests(&ensemble, async || {
                for _ in 0..rounds {
                    assert_eq!(curator.ask(1, &format!("try-lock {kind} {key} 0")), "ok");
                    assert_eq!(curator.ask(1, &format!("unlock {kind} {key}")), "ok");
                }
            })
            .await
        };
        let mut native = async |key: &str, rounds: u64| {
            requests(&ensemble, async || {
                for _ in 0..rounds {
                    let lease = granted(client.acquire(&request(key, 0, 1)).await);
                    client.release(lease).await.unwrap();
                }
            })
            .await
        };

        let first_upstream = upstream(&format!("t-{kind}"), 1).await;
        let first_native = native(&format!("o-{kind}"), 1).await;
        let upstream = upstream(&format!("t-{kind}"), CYCLES).await;
        let native = native(&format!("o-{kind}"), CYCLES).await;

        eprintln!(
            "{kind}: first cycle {first_upstream} and {first_native}, {CYCLES} cycles {upstream} and {native}"
        );
        assert!(upstream.abs_diff(native) < CYCLES / 4, "{kind}: {upstream} and {native}");
        assert!(
            first_upstream.abs_diff(first_native) < 3,
            "{kind}: {first_upstream} and {first_native}"
        );
    }
}

/// Curator leaves the watch of a timed-out waiter until it fires. lockbench removes it in the
/// background.
#[tokio::test(flavor = "local")]
async fn timeout_removes_its_watch_unlike_curator() {
    let ensemble = ZooKeeperEnsemble::single();
    let watches = || ensemble.first().figure("watch_count");
    let mut curator = UpstreamProcess::curator(&ensemble.connect_string());
    let (instance, mut holder) = native(&ensemble, "zookeeper-mutex").await;
    let mut client = instance.client(1).await.unwrap();
    let asked = request("denied", 0, 1);
    let lease = granted(holder.acquire(&asked).await);
    let native = requests(&ensemble, async || {
        for _ in 0..CYCLES {
            assert!(is_denied(&client.acquire(&asked).await));
        }
    });
    let native = native.await;
    until("our watches are taken away", || watches() == 0).await;
    let upstream = requests(&ensemble, async || {
        for _ in 0..CYCLES {
            assert_eq!(curator.ask(1, "try-lock mutex denied 0"), "denied");
        }
    });
    let upstream = upstream.await;
    assert!((4 * CYCLES..4 * CYCLES + 5).contains(&upstream), "{upstream}");
    // The last background request may not have been counted yet.
    assert!((5 * CYCLES - 1..5 * CYCLES + 5).contains(&native), "{native}");
    assert_eq!(watches(), 1, "all of Curator's watches are of the same node");
    holder.release(lease).await.unwrap();
    until("their watch has fired", || watches() == 0).await;
}

/// After an unanswered create, both clients search the next server, which does not have the node
/// yet, and create another.
#[tokio::test(flavor = "local")]
async fn both_clients_create_a_duplicate_node_on_a_slow_ensemble() {
    let mut ensemble = ZooKeeperEnsemble::with_observers(Duration::from_millis(400));
    let ports: Vec<_> = ensemble.servers().iter().map(ZooKeeperServer::port).collect();
    let observers = format!("127.0.0.1:{},127.0.0.1:{}", ports[2], ports[3]);
    let mut curator = UpstreamProcess::curator_for_a_session(&observers, 6_000);
    assert_eq!(curator.ask(1, "try-lock mutex theirs 30000"), "ok");
    assert_eq!(curator.ask(1, "unlock mutex theirs"), "ok");

    let options = json!({ "session-timeout": "6s" });
    let (_instance, mut client) = native_at(&observers, "zookeeper-mutex", &options).await;
    let lease = granted(client.acquire(&request("ours", 30_000, 1)).await);
    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);

    let follows = |server: &ZooKeeperServer| server.mode().as_deref() == Some("follower");
    let follower = ensemble.servers().iter().position(follows).unwrap();
    ensemble.servers()[follower].signal(Signal::SIGSTOP);
    let upstream = curator.tell(1, "try-lock mutex theirs 30000");
    let asked = request("ours", 30_000, 1);
    let mut native = client.acquire(&asked);

    // Longer than the response timeout plus the retry delay, but shorter than the leader lasts
    // without a quorum.
    let early = tokio::time::timeout(Duration::from_secs(12), &mut native).await;
    ensemble.servers()[follower].signal(Signal::SIGCONT);
    assert!(early.is_err(), "nothing can be written");

    for key in ["/ours", "/theirs"] {
        until("a second node", || ensemble.children(key).len() > 1).await;
    }
    if let Ok(Acquisition::Granted(lease)) = native.await {
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
    }
    assert!(!ensemble.children("/ours").is_empty(), "nobody knows of the spare node");
    curator.answer(upstream);
}
