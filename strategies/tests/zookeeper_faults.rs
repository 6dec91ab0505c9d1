//! Tests the ZooKeeper locks when connections break, servers stop and sessions expire.

use std::rc::Rc;
use std::time::Duration;

use nix::sys::signal::Signal;
use serde_json::{Value, json};
use strategies::lock::{LockClient, LockInstance, Release};
use strategies::probe::Silent;
use test_servers::ZooKeeperEnsemble;

use crate::cable::{Cable, Cut};
use crate::support;
use crate::support::{entry, granted, is_denied, request, until};

async fn open(at: &str, options: Value) -> (Box<dyn LockInstance>, Box<dyn LockClient>) {
    let entry = entry("zookeeper-mutex");
    let endpoints = support::zookeeper(at);
    let opened = support::open(entry, &options, endpoints, "i", Rc::new(Silent)).await;
    let instance = opened.unwrap();
    let client = instance.client(0).await.unwrap();
    (instance, client)
}

/// Options with a session that expires within a test, but survives a busy machine.
fn short(policy: &str) -> Value {
    json!({ "session-timeout": "4s", "retry-base": "10ms", "loss-policy": policy })
}

#[tokio::test(flavor = "local")]
async fn node_is_found_after_a_lost_create_reply() {
    let ensemble = ZooKeeperEnsemble::shared();
    for (key, cut) in [("unheard", Cut::Answer), ("unsaid", Cut::Request)] {
        let cable = Cable::to(ensemble.first().port());
        let options = json!({ "retry-base": "10ms", "loss-policy": "lost" });
        let (_instance, mut client) = open(&cable.address(), options).await;
        let first = granted(client.acquire(&request(key, 0, 1)).await);
        client.release(first).await.unwrap();
        cable.cut(cut);
        let lease = granted(client.acquire(&request(key, 60_000, 1)).await);
        assert!(cable.has_broken());
        assert_eq!(ensemble.children(&format!("/{key}")), [lease.owner.as_ref()]);
        assert!(!lease.lost(), "the session survived");
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        assert_eq!(ensemble.children(&format!("/{key}")), [""; 0]);
    }
}

#[tokio::test(flavor = "local")]
async fn release_with_a_lost_reply_reports_success() {
    let ensemble = ZooKeeperEnsemble::shared();
    for (key, cut) in [("freed", Cut::Answer), ("freed-later", Cut::Request)] {
        let cable = Cable::to(ensemble.first().port());
        let (_instance, mut client) =
            open(&cable.address(), json!({ "retry-base": "10ms", "loss-policy": "suspended" }))
                .await;
        let lease = granted(client.acquire(&request(key, 0, 1)).await);
        let loss = lease.loss_notice();
        cable.cut(cut);
        assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
        assert!(cable.has_broken() && loss.given().is_some(), "the policy tells of every break");
        assert_eq!(ensemble.children(&format!("/{key}")), [""; 0]);
        let again = granted(client.acquire(&request(key, 0, 1)).await);
        assert!(!again.lost(), "what is granted after the break is good");
        client.release(again).await.unwrap();
    }
}

#[tokio::test(flavor = "local")]
async fn failed_release_completes_in_the_background() {
    let ensemble = ZooKeeperEnsemble::shared();
    let cable = Cable::to(ensemble.first().port());
    let options = json!({ "retries": 0, "retry-base": "10ms" });
    let (_instance, mut client) = open(&cable.address(), options).await;
    let lease = granted(client.acquire(&request("guaranteed", 0, 1)).await);
    cable.cut(Cut::Request);
    let error = client.release(lease).await.unwrap_err();
    assert_eq!(error.class(), "lost", "{error}");
    // The client waits behind its own old node until that is deleted.
    let again = granted(client.acquire(&request("guaranteed", 30_000, 1)).await);
    assert_eq!(ensemble.children("/guaranteed"), [again.owner.as_ref()]);
    assert_eq!(client.release(again).await.unwrap(), Release::Removed);
    let (_other_instance, mut other) = open(&ensemble.connect_string(), Value::Null).await;
    let lease = granted(other.acquire(&request("guaranteed", 30_000, 1)).await);
    other.release(lease).await.unwrap();
}

#[tokio::test(flavor = "local")]
async fn failed_acquire_leaves_no_node() {
    let ensemble = ZooKeeperEnsemble::shared();
    let cable = Cable::to(ensemble.first().port());
    let options = json!({ "retries": 0, "retry-base": "10ms" });
    let (_instance, mut client) = open(&cable.address(), options).await;
    let first = granted(client.acquire(&request("given-up", 0, 1)).await);
    client.release(first).await.unwrap();
    cable.cut(Cut::Answer);
    let error = client.acquire(&request("given-up", 60_000, 1)).await.unwrap_err();
    assert_eq!(error.class(), "lost", "{error}");
    until("its node is gone", || ensemble.children("/given-up").is_empty()).await;
}

#[tokio::test(flavor = "local")]
async fn loss_notification_follows_the_policy() {
    let ensemble = ZooKeeperEnsemble::start(1, Duration::from_millis(100));
    let at = ensemble.connect_string();
    let (_wary_instance, mut wary) = open(&at, short("suspended")).await;
    let (_calm_instance, mut calm) = open(&at, short("lost")).await;
    let warned = granted(wary.acquire(&request("wary", 0, 1)).await);
    let patient = granted(calm.acquire(&request("calm", 0, 1)).await);
    assert!(!warned.lost() && !patient.lost());
    ensemble.first().signal(Signal::SIGSTOP);
    until("the broken connection is told", || warned.lost()).await;
    assert!(!patient.lost(), "its session may well survive");
    until("the end of the session is told", || patient.lost()).await;
    ensemble.first().signal(Signal::SIGCONT);
    // The server was paused too. It either expires the session, or hears from the client first and
    // keeps the node.
    let released = calm.release(patient).await.unwrap();
    assert!(matches!(released, Release::NotHeld | Release::Removed), "{released:?}");
    let again = granted(calm.acquire(&request("calm", 60_000, 1)).await);
    assert!(!again.lost(), "a new session, a new grant");
    assert_eq!(calm.release(again).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn lock_survives_a_short_server_pause() {
    let ensemble = ZooKeeperEnsemble::start(1, Duration::from_millis(100));
    let options = json!({ "session-timeout": "20s", "retry-base": "10ms", "loss-policy": "lost" });
    let (instance, mut holder) = open(&ensemble.connect_string(), options).await;
    let mut waiter = instance.client(1).await.unwrap();
    let lease = granted(holder.acquire(&request("silence", 0, 1)).await);
    ensemble.first().signal(Signal::SIGSTOP);
    let asked = request("silence", 60_000, 1);
    let mut waiting = waiter.acquire(&asked);
    let early = tokio::time::timeout(Duration::from_millis(300), &mut waiting).await;
    assert!(early.is_err());
    ensemble.first().signal(Signal::SIGCONT);
    assert!(!lease.lost());
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    let lease = granted(waiting.await);
    assert_eq!(waiter.release(lease).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn waiter_survives_a_server_restart() {
    let mut ensemble = ZooKeeperEnsemble::start(1, Duration::from_millis(100));
    let options = json!({ "session-timeout": "30s", "retry-base": "10ms", "loss-policy": "lost" });
    let at = ensemble.connect_string();
    let (_instance, mut holder) = open(&at, options.clone()).await;
    let (_waiter_instance, mut waiter) = open(&at, options).await;
    let lease = granted(holder.acquire(&request("restart", 0, 1)).await);
    let asked = request("restart", 60_000, 1);
    let mut waiting = waiter.acquire(&asked);
    let early = tokio::time::timeout(Duration::from_millis(300), &mut waiting).await;
    assert!(early.is_err());
    ensemble.servers()[0].restart();
    ensemble.wait_for_all();
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    let lease = granted(waiting.await);
    assert_eq!(waiter.release(lease).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn waiter_queues_again_after_session_expiry() {
    let ensemble = ZooKeeperEnsemble::start(1, Duration::from_millis(100));
    let cable = Cable::to(ensemble.first().port());
    let (_waiter_instance, mut waiter) = open(&cable.address(), short("suspended")).await;
    let long = json!({ "session-timeout": "40s", "loss-policy": "lost" });
    let (_instance, mut holder) = open(&ensemble.connect_string(), long).await;
    let lease = granted(holder.acquire(&request("again", 0, 1)).await);
    let asked = request("again", 60_000, 1);
    let mut waiting = waiter.acquire(&asked);
    // The waiter queues, loses its session while partitioned, and queues again.
    for (cut, queue) in [(Cut::None, 2), (Cut::Silent, 1), (Cut::None, 2)] {
        cable.cut(cut);
        tokio::select! {
            _ = &mut waiting => panic!("granted what another holds"),
            () = until("the queue is so long", || ensemble.children("/again").len() == queue) => {}
        }
    }
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    let lease = granted(waiting.await);
    assert_eq!(waiter.release(lease).await.unwrap(), Release::Removed);
}

#[tokio::test(flavor = "local")]
async fn lock_survives_leader_failure() {
    let mut ensemble = ZooKeeperEnsemble::start(3, Duration::from_millis(100));
    let options = json!({ "session-timeout": "30s", "retry-base": "10ms", "loss-policy": "lost" });
    let at = ensemble.connect_string();
    let (_instance, mut holder) = open(&at, options.clone()).await;
    let (_other_instance, mut other) = open(&at, options).await;
    let lease = granted(holder.acquire(&request("kept", 0, 1)).await);
    let leads = |server: &test_servers::ZooKeeperServer| server.mode().as_deref() == Some("leader");
    let leader = ensemble.servers().iter().position(leads).unwrap();
    ensemble.servers()[leader].stop();
    assert!(is_denied(&other.acquire(&request("kept", 0, 1)).await), "two holders");
    assert!(!lease.lost());
    assert_eq!(holder.release(lease).await.unwrap(), Release::Removed);
    let next = granted(other.acquire(&request("kept", 60_000, 1)).await);
    assert_eq!(other.release(next).await.unwrap(), Release::Removed);
}
