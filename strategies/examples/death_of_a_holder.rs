//! Measures how long a ZooKeeper lock stays held after its holder terminates, for each kind of
//! termination.
//!
//! `cargo run --release -p strategies --example death_of_a_holder` starts a server and alternates
//! between the kinds. The session timeout is one second, and the server checks for expired sessions
//! ten times a second.

#![allow(clippy::unwrap_used, reason = "an example gives up where a program would explain")]
#![allow(clippy::print_stdout, reason = "it is a program")]

#[path = "../tests/support/cable.rs"]
mod cable;

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::rc::Rc;
use std::time::{Duration, Instant};

use cable::{Cable, Cut};
use serde_json::json;
use strategies::lock::{AcquireRequest, Acquisition, LeasePolicy, LockClient, LockInstance, Mode};
use strategies::probe::Silent;
use strategies::strategy::{BackendKind, Endpoints, InstanceSetup};
use test_servers::ZooKeeperEnsemble;

const SESSION: Duration = Duration::from_secs(1);
const TICK: Duration = Duration::from_millis(100);
const ROUNDS: usize = 10;

async fn open(at: &str) -> (Box<dyn LockInstance>, Box<dyn LockClient>) {
    let strategy = strategies::catalog::find("zookeeper-mutex").unwrap();
    let options = json!({ "session-timeout": "1s", "retry-base": "10ms" });
    let strategy = (strategy.build)(&options).unwrap();
    let url = format!("zookeeper://{at}");
    let endpoints = Endpoints::of_service(BackendKind::ZooKeeper, url);
    let setup = InstanceSetup { endpoints, identity: "i".into(), workers: 1, seed: 42 };
    let instance = strategy.open(&setup, Rc::new(Silent)).await.unwrap();
    let client = instance.client(0).await.unwrap();
    (instance, client)
}

/// Whether the lock was acquired within `patience`.
async fn take(client: &mut dyn LockClient, patience: Duration) -> bool {
    let request = AcquireRequest {
        key: "estate".into(),
        mode: Mode::Exclusive,
        patience,
        lease: LeasePolicy::Renewed(SESSION),
    };
    match client.acquire(&request).await.unwrap() {
        Acquisition::Denied => false,
        Acquisition::Granted(lease) => {
            // Only the next holder releases the lock. The others must terminate while holding it.
            if !patience.is_zero() {
                client.release(lease).await.unwrap();
            }
            true
        }
    }
}

#[derive(Clone, Copy)]
enum Termination {
    Close,
    Kill,
    ResetForGood,
    Reset,
}

/// Milliseconds from a holder's termination to the next acquisition. `None` if that takes more than
/// three session timeouts.
async fn time_to_next_holder(
    termination: Termination,
    ensemble: &ZooKeeperEnsemble,
) -> Option<f64> {
    let at = ensemble.connect_string();
    let (next_instance, mut next) = open(&at).await;
    let cable = Cable::to(ensemble.first().port());

    let ended;
    let mut alive = None;
    match termination {
        Termination::Close => {
            let (instance, mut client) = open(&at).await;
            assert!(take(&mut *client, Duration::ZERO).await);
            drop(client);
            ended = Instant::now();
            instance.close().await.unwrap();
        }
        Termination::Kill => {
            let me = std::env::current_exe().unwrap();
            let mut child = Command::new(me).arg(&at).stdout(Stdio::piped()).spawn().unwrap();
            let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
            assert_eq!(lines.next().unwrap().unwrap(), "held");
            ended = Instant::now();
            child.kill().unwrap();
            child.wait().unwrap();
        }
        Termination::Reset | Termination::ResetForGood => {
            let (instance, mut client) = open(&cable.address()).await;
            assert!(take(&mut *client, Duration::ZERO).await);
            alive = Some((instance, client));
            if matches!(termination, Termination::ResetForGood) {
                cable.cut(Cut::Refused);
            }
            ended = Instant::now();
            cable.break_all();
        }
    }

    let granted = take(&mut *next, 3 * SESSION).await;
    let took = ended.elapsed().as_secs_f64() * 1e3;

    cable.cut(Cut::None);
    drop(next);
    next_instance.close().await.unwrap();
    if let Some((instance, client)) = alive {
        drop(client);
        instance.close().await.unwrap();
    }
    granted.then_some(took)
}

/// Holds the lock until it is killed.
async fn hold(at: &str) {
    let (_instance, mut client) = open(at).await;
    assert!(take(&mut *client, Duration::ZERO).await);
    println!("held");
    std::future::pending::<()>().await;
}

fn main() {
    let mut builder = tokio::runtime::Builder::new_current_thread();
    let options = tokio::runtime::LocalOptions::default();
    let runtime = builder.enable_all().build_local(options).unwrap();
    runtime.block_on(async {
        // With an address, this is the child process that `Termination::Kill` kills.
        if let Some(at) = std::env::args().nth(1) {
            return hold(&at).await;
        }

        let ensemble = ZooKeeperEnsemble::start(1, TICK);
        for (termination, words) in [
            (Termination::Close, "it closes its session"),
            (Termination::Kill, "its process is killed"),
            (Termination::ResetForGood, "its connection breaks, and it finds no other"),
            (Termination::Reset, "its connection breaks, and it connects again"),
        ] {
            let mut took = Vec::new();
            for _ in 0..ROUNDS {
                took.extend(time_to_next_holder(termination, &ensemble).await);
            }

            took.sort_by(f64::total_cmp);
            match took.as_slice() {
                [] => println!("{words}: kept in {ROUNDS} of {ROUNDS}"),
                [first, .., last] | [first @ last] => println!(
                    "{words}: granted again in {} of {ROUNDS}, after {first:.0} to {last:.0} ms, \
                     median {:.0}",
                    took.len(),
                    took[took.len() / 2]
                ),
            }
        }
    });
}
