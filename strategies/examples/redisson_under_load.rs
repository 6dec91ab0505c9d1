//! Four measurements of `redisson-lock` that take too long for tests.
//!
//! `cargo run --release -p strategies --example redisson_under_load [NAME]` starts a Redis server
//! on this host and runs the measurement `waiting`, `hand-overs`, `watchdog` or `names`, or else
//! all in sequence. `hand-overs 1000` stops after 1000 handoffs.

#![allow(clippy::unwrap_used, reason = "an example gives up where a program would explain")]
#![allow(clippy::print_stdout, reason = "it is a program")]

use std::cell::{Cell, RefCell};
use std::rc::Rc;
use std::time::{Duration, Instant};

use serde_json::json;
use strategies::catalog::find;
use strategies::lock::{
    AcquireRequest, Acquisition, Lease, LeasePolicy, LockClient, LockError, LockInstance, Mode,
    Release,
};
use strategies::probe::{Probe, WakeUp};
use strategies::strategy::{Endpoints, InstanceSetup, ServerAddress};
use test_servers::RedisServer;
use tokio::runtime::LocalOptions;
use tokio::task::JoinSet;

/// Counts the waiter wake-ups that the locks report, by cause.
#[derive(Default)]
struct WakeUps {
    message: Cell<u64>,
    lease_end: Cell<u64>,
}

impl Probe for WakeUps {
    fn woken(&self, by: WakeUp) {
        let count = if by == WakeUp::Message { &self.message } else { &self.lease_end };
        count.set(count.get() + 1);
    }
}

/// An instance with the maximum connection count of the upstream client library.
async fn instance(server: &RedisServer, probe: &Rc<WakeUps>) -> Box<dyn LockInstance> {
    let options = json!({ "connections": { "pool": 64 } });
    let strategy = (find("redisson-lock").unwrap().build)(&options).unwrap();
    let redis = Some(ServerAddress::new(server.url()));
    let endpoints = Endpoints { redis, ..Endpoints::default() };
    let setup = InstanceSetup { endpoints, identity: "i".into(), workers: 1, seed: 42 };
    strategy.open(&setup, Rc::clone(probe) as _).await.unwrap()
}

fn request(key: &str, patience: u64, lease: LeasePolicy) -> AcquireRequest {
    let patience = Duration::from_secs(patience);
    AcquireRequest { key: key.into(), mode: Mode::Exclusive, patience, lease }
}

const MINUTE: LeasePolicy = LeasePolicy::Fixed(Duration::from_mins(1));

async fn take(client: &mut dyn LockClient, wanted: &AcquireRequest) -> Result<Lease, LockError> {
    match client.acquire(wanted).await? {
        Acquisition::Granted(lease) => Ok(lease),
        Acquisition::Denied => panic!("patience ended"),
    }
}

fn commands(server: &RedisServer) -> u64 {
    let info: String = server.ask(&["INFO", "stats"]);
    let line = info.lines().find_map(|line| line.strip_prefix("total_commands_processed:"));
    line.unwrap().parse().unwrap()
}

/// Counts the keys and channels left on the server, excluding Redisson's unlock latch keys, which
/// expire on their own.
async fn leftovers(server: &RedisServer) -> (usize, usize) {
    tokio::time::sleep(Duration::from_secs(1)).await;
    (server.keys().len(), server.ask::<Vec<String>>(&["PUBSUB", "CHANNELS"]).len())
}

/// 100 waiters of one lock, for ten seconds.
async fn waiting(server: &RedisServer) {
    const WAITERS: u32 = 100;
    const SECONDS: u32 = 10;
    let wake_ups = Rc::new(WakeUps::default());
    let holders = instance(server, &wake_ups).await;
    let mut holder = holders.client(0).await.unwrap();
    let lease = take(&mut *holder, &request("waited-for", 0, MINUTE)).await.unwrap();

    let mut waiters = JoinSet::new();
    let mut instances = Vec::new();
    for number in 0..4 {
        let waiting = instance(server, &wake_ups).await;
        for worker in 0..WAITERS / 4 {
            let mut client = waiting.client(number * 100 + worker).await.unwrap();
            waiters.spawn_local(async move {
                let lease = take(&mut *client, &request("waited-for", 60, MINUTE)).await.unwrap();
                client.release(lease).await.unwrap();
            });
        }
        instances.push(waiting);
    }

    tokio::time::sleep(Duration::from_secs(1)).await;
    let before = commands(server);
    tokio::time::sleep(Duration::from_secs(u64::from(SECONDS))).await;
    // Exclude the command that reads the counter.
    let sent = commands(server) - before - 1;
    println!(
        "waiting: {sent} commands in {SECONDS} s of {WAITERS} waiters: {:.4} per second and waiter",
        f64::from(u32::try_from(sent).unwrap()) / f64::from(WAITERS * SECONDS)
    );

    holder.release(lease).await.unwrap();
    waiters.join_all().await;
}

/// 12 clients in 4 instances contend for each of 20 locks until `count` handoffs, with 10 ms of
/// hold time and 10 ms of think time. Without think time, a client would reacquire before the woken
/// waiter, and no handoff would occur.
async fn hand_overs(server: &RedisServer, count: u64) {
    const LOCKS: u32 = 20;
    let wake_ups = Rc::new(WakeUps::default());
    let began = Instant::now();

    let mut workers = JoinSet::new();
    let mut instances = Vec::new();
    let waits = Rc::new(RefCell::new(Vec::new()));
    for _ in 0..4 {
        let callers = instance(server, &wake_ups).await;
        for worker in 0..LOCKS * 3 {
            let mut client = callers.client(worker).await.unwrap();
            let wake_ups = Rc::clone(&wake_ups);
            let waits = Rc::clone(&waits);
            workers.spawn_local(async move {
                let wanted = request(&format!("busy-{}", worker % LOCKS), 300, MINUTE);
                while wake_ups.message.get() + wake_ups.lease_end.get() < count {
                    let asked = Instant::now();
                    let lease = take(&mut *client, &wanted).await.unwrap();
                    waits.borrow_mut().push(asked.elapsed());
                    tokio::time::sleep(Duration::from_millis(10)).await;
                    assert_eq!(client.release(lease).await.unwrap(), Release::Removed);
                    tokio::time::sleep(Duration::from_millis(10)).await;
                }
            });
        }
        instances.push(callers);
    }
    workers.join_all().await;

    let longest = waits.borrow().iter().max().copied().unwrap();
    println!(
        "hand-overs: {} woken by a message, {} by the end of a lease; longest wait {longest:?}, lease 60 s; {:?}; left: {:?} (keys, channels)",
        wake_ups.message.get(),
        wake_ups.lease_end.get(),
        began.elapsed(),
        leftovers(server).await
    );
}

/// 10,000 locks held by one instance for three leases of 30 s.
async fn watchdog(server: &RedisServer) {
    const LOCKS: u32 = 10_000;
    let wake_ups = Rc::new(WakeUps::default());
    let instance = instance(server, &wake_ups).await;
    let mut client = instance.client(0).await.unwrap();

    let mut leases = Vec::new();
    for number in 0..LOCKS {
        let lease = LeasePolicy::Renewed(Duration::from_secs(30));
        let wanted = request(&format!("held-{number}"), 0, lease);
        leases.push(take(&mut *client, &wanted).await.unwrap());
    }

    let began = Instant::now();
    let mut shortest = i64::MAX;
    while began.elapsed() < Duration::from_secs(90) {
        let place = rand::random_range(0..LOCKS);
        shortest = shortest.min(server.ask::<i64>(&["PTTL", &format!("held-{place}")]));
        tokio::time::sleep(Duration::from_millis(5)).await;
    }

    let told = leases.iter().filter(|lease| lease.lost()).count();
    let mut gone = 0_u32;
    for lease in leases {
        if client.release(lease).await.unwrap() != Release::Removed {
            gone += 1;
        }
    }
    println!(
        "watchdog: {LOCKS} locks for 90 s under a timeout of 30 s: {gone} lost, {told} told; shortest time to live seen {shortest} ms; left: {:?} (keys, channels)",
        leftovers(server).await
    );
}

/// 300 held locks, each requested by one worker of an instance that can subscribe to 250 channels.
async fn names(server: &RedisServer) {
    const NAMES: u32 = 300;
    let wake_ups = Rc::new(WakeUps::default());
    let holders = instance(server, &wake_ups).await;
    let waiting = instance(server, &wake_ups).await;
    let mut holder = holders.client(0).await.unwrap();

    for round in 0..2 {
        let mut leases = Vec::new();
        for number in 0..NAMES {
            let wanted = request(&format!("name-{number}"), 0, MINUTE);
            leases.push(take(&mut *holder, &wanted).await.unwrap());
        }

        let mut waiters = JoinSet::new();
        for number in 0..NAMES {
            let mut client = waiting.client(number).await.unwrap();
            waiters.spawn_local(async move {
                let wanted = request(&format!("name-{number}"), 60, MINUTE);
                let lease = take(&mut *client, &wanted).await?;
                client.release(lease).await
            });
        }

        // The first round releases after the subscription timeout, the second before it.
        tokio::time::sleep(Duration::from_secs(if round == 0 { 9 } else { 1 })).await;
        let channels = server.ask::<Vec<String>>(&["PUBSUB", "CHANNELS"]).len();
        for lease in leases {
            holder.release(lease).await.unwrap();
        }

        let ended = waiters.join_all().await;
        let errors: Vec<_> = ended.iter().filter_map(|ended| ended.as_ref().err()).collect();
        println!(
            "names: round {}: {channels} channels, {} of {NAMES} errors ({}); left: {:?} (keys, channels)",
            round + 1,
            errors.len(),
            errors.first().map_or("none", |error| error.class()),
            leftovers(server).await
        );
    }
}

fn main() {
    let wanted = std::env::args().nth(1);
    let is_wanted = |name: &str| wanted.as_deref().is_none_or(|wanted| wanted == name);
    let mut runtime = tokio::runtime::Builder::new_current_thread();
    runtime.enable_all().build_local(LocalOptions::default()).unwrap().block_on(async {
        let server = RedisServer::start(&[]);
        if is_wanted("waiting") {
            waiting(&server).await;
        }
        if is_wanted("hand-overs") {
            let count = std::env::args().nth(2).map_or(100_000, |count| count.parse().unwrap());
            hand_overs(&server, count).await;
        }
        if is_wanted("watchdog") {
            watchdog(&server).await;
        }
        if is_wanted("names") {
            names(&server).await;
        }
    });
}
