//! Compares lockbench's locks with their upstream libraries on the same servers, in alternating
//! rounds.
//!
//! `cargo bench -p strategies --bench beside_original [-- redisson|curator] [ROUNDS]` starts a
//! server and a JVM, and warms up the JVM first.

#![allow(clippy::unwrap_used, reason = "a measurement gives up where a program would explain")]
#![allow(clippy::print_stdout, reason = "it is a program")]

#[path = "../tests/support/load.rs"]
mod load;
#[path = "../tests/support/original.rs"]
mod original;

use std::collections::BTreeMap;
use std::time::Duration;

use load::{Hold, Load, median, rate};
use original::UpstreamProcess;
use strategies::strategy::{BackendKind, Endpoints, ServerAddress};
use test_servers::{RedisServer, ZooKeeperEnsemble, cpu_us};

const WORKERS: usize = 16;
const ROUND: Duration = Duration::from_millis(1500);

/// The JVM is warm after this many consecutive rounds that barely beat the best so far.
const STEADY: usize = 5;
const MIN_SPEEDUP: f64 = 1.03;

/// A command is listed if it is sent more often than this per acquisition.
const FREQUENT: f64 = 0.05;

/// JVM flags of the ZooKeeper server: full compilation, and no I/O worker threads, which cost more
/// than they save on two cores.
const SERVER: &[&str] = &["-XX:TieredStopAtLevel=4", "-Dzookeeper.nio.numWorkerThreads=0"];

/// Request counts by command name.
type RequestCounts = BTreeMap<String, u64>;

/// A strategy and its upstream library, on one server.
struct Pair<'a> {
    strategy: &'static str,
    /// The lock's name in the upstream driver.
    kind: &'static str,
    endpoints: Endpoints,
    /// Starts the given number of upstream clients.
    original: &'a dyn Fn(usize) -> UpstreamProcess,
    /// The server's process id.
    server: u32,
    /// Reads the server's cumulative request counts.
    request_counts: &'a dyn Fn() -> RequestCounts,
}

/// The results of all rounds for one of the two implementations.
#[derive(Default)]
struct Side {
    /// Acquisitions per second, for each round.
    rates: Vec<f64>,
    /// The median handoff latency in microseconds, for each round.
    handoffs: Vec<f64>,
    grants: u64,
    /// The number of acquisitions in which the lock passed to a different worker.
    changes: u64,
    request_counts: RequestCounts,
    /// CPU time of the clients and of the server, in microseconds.
    cpu_us: [f64; 2],
}

impl Side {
    /// Measures one round, in which the process `client` runs `work`.
    fn measure(&mut self, pair: &Pair<'_>, client: u32, work: impl FnOnce() -> Vec<Hold>) {
        let before = (pair.request_counts)();
        let processes = [client, pair.server];
        let used = processes.map(cpu_us);
        let mut holds = work();

        for (place, process) in processes.into_iter().enumerate() {
            self.cpu_us[place] += cpu_us(process) - used[place];
        }
        for (command, calls) in (pair.request_counts)() {
            *self.request_counts.entry(command.clone()).or_default() +=
                calls - before.get(&command).copied().unwrap_or_default();
        }

        holds.sort_unstable();
        let pairs = holds.windows(2).filter(|two| two[0].worker != two[1].worker);
        let waits = pairs.map(|two| two[1].granted.saturating_sub(two[0].released) as f64 / 1e3);
        let mut waits: Vec<f64> = waits.collect();

        self.rates.push(rate(&holds));
        self.grants += holds.len() as u64;
        self.changes += waits.len() as u64;
        self.handoffs.push(median(&mut waits));
    }

    fn per_grant(&self, count: u64) -> f64 {
        count as f64 / self.grants as f64
    }

    /// Commands per acquisition: the total, and each frequent command.
    fn commands(&self) -> String {
        let all = self.per_grant(self.request_counts.values().sum());
        let each = self.request_counts.iter().map(|(name, calls)| (name, self.per_grant(*calls)));
        let each = each.filter(|(_, calls)| *calls > FREQUENT);
        let each: Vec<String> = each.map(|(name, calls)| format!("{name} {calls:.2}")).collect();
        format!("{all:.2} ({})", each.join(", "))
    }
}

/// Formats the median and range of `values`.
fn spread(mut values: Vec<f64>) -> String {
    let middle = median(&mut values);
    format!("{middle:.2} ({:.2} to {:.2})", values[0], values[values.len() - 1])
}

/// The ratios of each lockbench round to the upstream round that followed it.
fn ratio(native: &[f64], upstream: &[f64]) -> String {
    spread(native.iter().zip(upstream).map(|(native, upstream)| native / upstream).collect())
}

/// Runs one round of the upstream library.
fn round(original: &mut UpstreamProcess, kind: &str, keys: &[String]) -> Vec<Hold> {
    let length = ROUND.as_millis();
    let tell = |(worker, key): (u32, &String)| {
        original.tell(worker, &format!("keep-on {kind} {key} {length}"))
    };
    let told: Vec<u32> = (0..).zip(keys).map(tell).collect();

    let mut holds = Vec::new();
    for (worker, number) in told.into_iter().enumerate() {
        let answer = original.answer(number);
        let moments = answer.strip_prefix("ok").unwrap_or_else(|| panic!("{answer}"));
        let moments: Vec<u64> = moments.split_whitespace().map(|it| it.parse().unwrap()).collect();
        let of_worker = |pair: &[u64]| Hold { granted: pair[0], released: pair[1], worker };
        holds.extend(moments.chunks(2).map(of_worker));
    }
    holds
}

/// Runs rounds until the throughput stops improving.
fn warm_up(mut round: impl FnMut() -> Vec<Hold>) {
    let mut best = 0.0;
    let mut slower = 0;
    while slower < STEADY {
        let rate = rate(&round());
        slower = if rate > best * MIN_SPEEDUP { 0 } else { slower + 1 };
        best = rate.max(best);
    }
}

fn compare(pair: &Pair<'_>, what: &str, clients: usize, keys: &[String], rounds: usize) {
    let mut original = (pair.original)(clients);
    let load = Load::start(pair.strategy, &pair.endpoints, clients, keys);
    warm_up(|| round(&mut original, pair.kind, keys));
    load.round(ROUND);

    let mut native = Side::default();
    let mut upstream = Side::default();
    for _ in 0..rounds {
        native.measure(pair, std::process::id(), || load.round(ROUND));
        upstream.measure(pair, original.pid(), || round(&mut original, pair.kind, keys));
    }
    load.end();

    println!("{} and its original, {what}", pair.strategy);
    println!(
        "  ratio of grants/s: {} (asked: 1.5 at least)",
        ratio(&native.rates, &upstream.rates)
    );
    let one_lock = keys.iter().all(|key| *key == keys[0]);
    if one_lock {
        let ratio = ratio(&native.handoffs, &upstream.handoffs);
        println!("  ratio of hand-over p50: {ratio} (asked: 1.0 at most)");
    }

    for (who, side) in [("ours", native), ("original", upstream)] {
        println!("  {who}:");
        println!("    commands per grant: {}", side.commands());
        if one_lock {
            let changes = 100.0 * side.per_grant(side.changes);
            println!("    hand-over p50 in us: {}", spread(side.handoffs));
            println!("    granted to another worker than before: {changes:.0} %");
        }
        let [client, server] = side.cpu_us.map(|used| used / side.grants as f64);
        println!("    CPU in us per grant: {client:.0} of the client, {server:.0} of the server");
        println!("    grants/s: {}", spread(side.rates));
    }
}

fn in_both_shapes(pair: &Pair<'_>, rounds: usize) {
    let own: Vec<String> = (0..WORKERS).map(|number| format!("own-{number}")).collect();
    let one = vec!["one".to_owned(); WORKERS];
    compare(pair, "16 workers on a lock each, one client", 1, &own, rounds);
    compare(pair, "4 x 4 workers on one lock", 4, &one, rounds);
}

fn redisson(rounds: usize) {
    let server = RedisServer::start(&[]);
    let request_counts = || {
        let calls = server.calls();
        let calls = calls.split(' ').filter_map(|call| call.split_once('='));
        calls.map(|(name, count)| (name.to_owned(), count.parse().unwrap())).collect()
    };
    let redis = Some(ServerAddress::new(server.url()));
    let pair = Pair {
        strategy: "redisson-lock",
        kind: "lock",
        endpoints: Endpoints { redis, ..Endpoints::default() },
        original: &|clients| UpstreamProcess::fast_redisson(&server.url(), clients),
        server: server.pid(),
        request_counts: &request_counts,
    };
    in_both_shapes(&pair, rounds);
}

fn curator(rounds: usize) {
    let ensemble = ZooKeeperEnsemble::start_with(SERVER, 1, Duration::from_secs(2));
    let servers = ensemble.connect_string();
    let url = format!("zookeeper://{servers}");
    let pair = Pair {
        strategy: "zookeeper-mutex",
        kind: "mutex",
        endpoints: Endpoints::of_service(BackendKind::ZooKeeper, url),
        original: &|clients| UpstreamProcess::fast_curator(&servers, clients),
        server: ensemble.first().pid(),
        request_counts: &|| {
            [("requests".to_owned(), ensemble.first().figure("packets_received"))].into()
        },
    };
    in_both_shapes(&pair, rounds);
}

fn main() {
    let words: Vec<String> = std::env::args().skip(1).collect();
    let rounds = words.iter().find_map(|word| word.parse().ok()).unwrap_or(9);
    let wanted = |name: &str| words.iter().any(|word| word == name);
    if wanted("redisson") || !wanted("curator") {
        redisson(rounds);
    }
    if wanted("curator") || !wanted("redisson") {
        curator(rounds);
    }
}
