//! Problems that users of Curator, Kazoo and other ZooKeeper clients reported, tested against
//! lockbench's locks.
//!
//! Lost replies, restarts and expired sessions are in `zookeeper_faults.rs`. The herd effect,
//! watches and the order of readers and writers are in `zookeeper.rs`.

use std::rc::Rc;
use std::time::Duration;

use serde_json::{Value, json};
use strategies::clock::Moment;
use strategies::lock::{AcquireRequest, LockClient, LockInstance, Mode, Release};
use strategies::probe::Silent;
use test_servers::ZooKeeperEnsemble;

use crate::cable::{Cable, Cut};
use crate::support;
use crate::support::{entry, granted, is_denied, request, until};

async fn open(
    name: &str,
    at: &str,
    options: Value,
) -> (Box<dyn LockInstance>, Box<dyn LockClient>) {
    let endpoints = support::zookeeper(at);
    let opened = support::open(entry(name), &options, endpoints, "i", Rc::new(Silent)).await;
    let instance = opened.unwrap();
    let client = instance.client(0).await.unwrap();
    (instance, client)
}

/// CURATOR-307: a reader found its own node gone and failed with an index out of bounds.
#[tokio::test(flavor = "local")]
async fn a_reader_whose_node_is_gone_queues_again() {
    let ensemble = ZooKeeperEnsemble::shared();
    let options = json!({ "retry-base": "10ms" });
    let (instance, mut writer) =
        open("zookeeper-read-write-lock", &ensemble.connect_string(), options).await;
    let mut reader = instance.client(1).await.unwrap();
    let writing = granted(writer.acquire(&request("vanished", 0, 1)).await);
    let read = AcquireRequest { mode: Mode::Shared, ..request("vanished", 30_000, 1) };
    let mut reads = reader.acquire(&read);
    let vanishes = async {
        let mut node = None;
        until("it queues", || {
            let names = ensemble.children("/vanished");
            node = names.into_iter().find(|name| name.contains("__READ__"));
            node.is_some()
        })
        .await;
        ensemble.delete(&format!("/vanished/{}", node.unwrap()));
    };
    tokio::select! {
        _ = &mut reads => panic!("granted beside a writer"),
        () = vanishes => {}
    }
    writer.release(writing).await.unwrap();
    let reading = granted(reads.await);
    assert_eq!(reader.release(reading).await.unwrap(), Release::Removed);
}

/// Netflix/curator#75 and #117, CURATOR-347: only the holder may re-enter or release a lock.
#[tokio::test(flavor = "local")]
async fn another_client_cannot_reenter_or_release() {
    let ensemble = ZooKeeperEnsemble::shared();
    let (instance, mut one) =
        open("zookeeper-mutex", &ensemble.connect_string(), Value::Null).await;
    let mut other = instance.client(0).await.unwrap();
    let asked = request("objects", 0, 1);
    let lease = granted(one.acquire(&asked).await);
    assert!(is_denied(&other.acquire(&asked).await), "the same worker through another client");
    assert_eq!(other.release(lease).await.unwrap(), Release::NotHeld);
    assert_eq!(ensemble.children("/objects").len(), 1, "it is still held");
    let again = granted(one.acquire(&asked).await);
    one.release(again).await.unwrap();
}

/// Netflix/curator#29: the parent nodes of old locks accumulate until the server is full.
#[tokio::test(flavor = "local")]
async fn server_deletes_empty_parent_nodes() {
    let ensemble = ZooKeeperEnsemble::tidy();
    let (_instance, mut client) =
        open("zookeeper-mutex", &ensemble.connect_string(), Value::Null).await;
    for number in 0..20 {
        let lease = granted(client.acquire(&request(&format!("orders/{number}"), 0, 1)).await);
        client.release(lease).await.unwrap();
    }
    until("all of them are gone", || !ensemble.exists("/orders")).await;
    let lease = granted(client.acquire(&request("orders/1", 0, 1)).await);
    client.release(lease).await.unwrap();
}

/// zalando/nakadi#1257 and #1263: nodes and watches pile up when connections break again and again.
#[tokio::test(flavor = "local")]
async fn broken_connections_leave_neither_nodes_nor_watches() {
    let ensemble = ZooKeeperEnsemble::single();
    let cable = Cable::to(ensemble.first().port());
    let options = json!({ "retry-base": "5ms" });
    let (_instance, mut client) = open("zookeeper-mutex", &cable.address(), options).await;
    let (_other_instance, mut other) =
        open("zookeeper-mutex", &ensemble.connect_string(), Value::Null).await;
    for round in 0..30 {
        let held = granted(other.acquire(&request("shaky", 30_000, 1)).await);
        cable.cut(if round % 2 == 0 { Cut::Request } else { Cut::Answer });
        let asked = request("shaky", 30_000, 1);
        let waits = client.acquire(&asked);
        let release = async {
            until("it queues", || ensemble.children("/shaky").len() == 2).await;
            other.release(held).await.unwrap();
        };
        let (answer, ()) = tokio::join!(waits, release);
        assert!(cable.has_broken());
        client.release(granted(answer)).await.unwrap();
    }
    until("no node is left", || ensemble.children("/shaky").is_empty()).await;
    until("no watch is left", || ensemble.first().figure("watch_count") == 0).await;
}

mod slow {
    use super::*;

    /// CURATOR-206, CURATOR-460: two leaders, because the partitioned one was notified too late.
    #[tokio::test(flavor = "local")]
    async fn partitioned_holder_is_notified_in_time_unless_it_waits_for_session_expiry() {
        let ensemble = ZooKeeperEnsemble::start(1, Duration::from_millis(100));
        let cable = Cable::to(ensemble.first().port());

        let mut holders = Vec::new();
        let mut waiting = tokio::task::JoinSet::new();
        for (key, policy, percent) in
            [("wary", "suspended", 100), ("early", "lost", 5), ("late", "lost", 100)]
        {
            let options = json!({ "session-timeout": "12s", "loss-policy": policy, "expiration-percent": percent });
            let (instance, mut client) = open("zookeeper-mutex", &cable.address(), options).await;
            let lease = granted(client.acquire(&request(key, 0, 1)).await);
            holders.push((instance, client, lease));

            let (next_instance, mut next) =
                open("zookeeper-mutex", &ensemble.connect_string(), Value::Null).await;
            waiting.spawn_local(async move {
                let lease = granted(next.acquire(&request(key, 60_000, 1)).await);
                let begun = Moment::now();
                (key, begun, lease.token, next_instance, next)
            });
        }

        cable.cut(Cut::Silent);
        let mut next = Vec::new();
        while let Some(granted) = waiting.join_next().await {
            next.push(granted.unwrap());
        }
        until("the last one is told", || holders.iter().all(|(_, _, lease)| lease.lost())).await;
        cable.cut(Cut::None);

        for (_, _, lease) in &holders {
            let (key, begun, token, ..) = next.iter().find(|it| *it.0 == *lease.key).unwrap();
            let notified = lease.loss_notice().given().unwrap();
            assert_eq!(
                notified < *begun,
                *key != "late",
                "{key}: told {notified:?}, next {begun:?}"
            );
            assert!(*token > lease.token, "a fence tells them apart");
        }
    }
}
