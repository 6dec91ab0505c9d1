//! Compares the server-side cost of each lock operation with that of the real Curator.

use std::cell::Cell;
use std::fmt::Write as _;
use std::rc::Rc;
use std::time::Duration;

use serde_json::Value;
use strategies::lock::{Acquisition, Lease, LockClient, LockInstance};
use strategies::probe::Silent;
use test_servers::ZooKeeperEnsemble;

use crate::original::UpstreamProcess;
use crate::support;
use crate::support::{entry, request, until};

/// Server counters: requests received, transactions written and events sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Counted {
    requests: i64,
    writes: i64,
    events: i64,
}

/// A server whose counters are read, with the number of reads so far.
struct Server {
    ensemble: ZooKeeperEnsemble,
    reads: Cell<i64>,
    /// The cost of one read of the counters.
    read_cost: Counted,
}

impl Server {
    fn start() -> Self {
        let none = Counted { requests: 0, writes: 0, events: 0 };
        let ensemble = ZooKeeperEnsemble::single();
        let mut server = Self { ensemble, reads: Cell::new(0), read_cost: none };
        let first = server.counted();
        server.read_cost = server.counted().since(first);
        server
    }

    /// The current counters, excluding the cost of reading them.
    fn counted(&self) -> Counted {
        let answer = self.ensemble.first().ask("srvr");
        let counter = |name: &str, radix| {
            let line = answer.lines().find_map(|line| line.strip_prefix(name)).unwrap();
            i64::from_str_radix(line.trim_start_matches("0x"), radix).unwrap()
        };
        let reads = self.reads.replace(self.reads.get() + 1);
        let requests = counter("Received: ", 10);
        let sent = counter("Sent: ", 10);
        Counted {
            requests: requests - reads * self.read_cost.requests,
            writes: counter("Zxid: ", 16),
            events: sent - requests - reads * self.read_cost.events,
        }
    }

    /// Whether any watch is set.
    fn is_watched(&self) -> bool {
        self.reads.set(self.reads.get() + 1);
        !self.ensemble.first().ask("wchs").contains("Total watches:0")
    }

    /// The cost of `act`, including its background requests.
    async fn cost(&self, act: impl AsyncFnOnce()) -> Counted {
        let before = self.counted();
        act().await;
        let mut last = self.counted();
        loop {
            tokio::time::sleep(Duration::from_millis(30)).await;
            let now = self.counted();
            if now == last {
                return now.since(before);
            }
            last = now;
        }
    }
}

impl Counted {
    fn since(self, before: Self) -> Self {
        Self {
            requests: self.requests - before.requests,
            writes: self.writes - before.writes,
            events: self.events - before.events,
        }
    }
}

/// A sequential lock client, either lockbench's or Curator's.
enum Caller {
    Native { _instance: Box<dyn LockInstance>, client: Box<dyn LockClient>, held: Vec<Lease> },
    Upstream { curator: Box<UpstreamProcess>, kind: &'static str },
}

impl Caller {
    async fn native(server: &Server, name: &str) -> Self {
        let endpoints = support::zookeeper(&server.ensemble.connect_string());
        let opened = support::open(entry(name), &Value::Null, endpoints, "i", Rc::new(Silent));
        let instance = opened.await.unwrap();
        let client = instance.client(0).await.unwrap();
        Self::Native { _instance: instance, client, held: Vec::new() }
    }

    fn upstream(server: &Server, kind: &'static str) -> Self {
        let curator = Box::new(UpstreamProcess::curator(&server.ensemble.connect_string()));
        Self::Upstream { curator, kind }
    }

    /// Returns whether the lock was acquired within `patience` milliseconds. Runs `meanwhile`
    /// during the wait.
    async fn acquire(&mut self, key: &str, patience: u64, meanwhile: impl AsyncFnOnce()) -> bool {
        match self {
            Self::Native { client, held, .. } => {
                let asked = request(key, patience, 1);
                let (answer, ()) = tokio::join!(client.acquire(&asked), meanwhile());
                let lease = match answer.unwrap() {
                    Acquisition::Granted(lease) => lease,
                    Acquisition::Denied => return false,
                };
                held.push(lease);
                true
            }
            Self::Upstream { curator, kind } => {
                let request_number = curator.tell(1, &format!("try-lock {kind} {key} {patience}"));
                meanwhile().await;
                curator.answer(request_number) == "ok"
            }
        }
    }

    async fn release(&mut self, key: &str) {
        match self {
            Self::Native { client, held, .. } => {
                client.release(held.pop().unwrap()).await.unwrap();
            }
            Self::Upstream { curator, kind } => {
                assert_eq!(curator.ask(1, &format!("unlock {kind} {key}")), "ok");
            }
        }
    }
}

/// The measured operations, as named in the snapshot.
const OPERATIONS: [&str; 8] = [
    "acquire a free lock",
    "acquire a free lock, two levels of parents missing",
    "wait and acquire",
    "wait and time out",
    "try a held lock without waiting",
    "nested acquire",
    "nested release",
    "release",
];

/// The number of repetitions. The median counts, because an idle client occasionally pings.
const TIMES: usize = 3;

/// The costs of [`OPERATIONS`] for `caller`, with another client contending on the same server.
async fn measure(server: &Server, caller: &mut Caller, who: &str) -> Vec<Counted> {
    let mut other = Caller::native(server, "zookeeper-mutex").await;
    let known = format!("known-{who}");
    let no_op = async || ();

    // The first acquire creates the parent.
    assert!(caller.acquire(&known, 0, no_op).await);
    caller.release(&known).await;

    let mut all = Vec::new();
    for time in 0..TIMES {
        let new = format!("new-{who}-{time}/lock");
        let free = server.cost(async || assert!(caller.acquire(&known, 0, no_op).await)).await;
        let again = server.cost(async || assert!(caller.acquire(&known, 0, no_op).await)).await;
        let inner = server.cost(async || caller.release(&known).await).await;
        let outer = server.cost(async || caller.release(&known).await).await;
        let first = server.cost(async || assert!(caller.acquire(&new, 0, no_op).await)).await;
        caller.release(&new).await;

        assert!(other.acquire(&known, 0, no_op).await);
        // Long enough for Curator to start waiting on a busy machine. It then lists the queue once
        // more.
        let denied = server.cost(async || assert!(!caller.acquire(&known, 500, no_op).await));
        let denied = denied.await;
        let asked = server.cost(async || assert!(!caller.acquire(&known, 0, no_op).await)).await;

        // Fire the watch that Curator left behind now, so that it is not counted in the next
        // operation.
        other.release(&known).await;
        assert!(other.acquire(&known, 0, no_op).await);
        let release = async || {
            until("it waits", || server.is_watched()).await;
            other.release(&known).await;
        };
        let waited = server.cost(async || assert!(caller.acquire(&known, 30_000, release).await));
        let waited = waited.await.since(outer);
        caller.release(&known).await;
        all.push([free, first, waited, denied, asked, again, inner, outer]);
    }

    // Take the median: a ping adds a request, and a delayed client may skip one.
    let usual = |act: usize| {
        let mut costs: Vec<Counted> = all.iter().map(|costs| costs[act]).collect();
        costs.sort_unstable();
        costs[TIMES / 2]
    };
    (0..OPERATIONS.len()).map(usual).collect()
}

/// Formats the counts as the snapshot's table.
fn table(native: &[Counted], upstream: &[Counted]) -> String {
    let mut table = "| operation | requests | writes | events | Curator: requests | writes | \
        events |\n| --- | --- | --- | --- | --- | --- | --- |\n"
        .to_owned();
    for ((act, native), upstream) in OPERATIONS.iter().zip(native).zip(upstream) {
        let columns = |it: &Counted| format!("{} | {} | {}", it.requests, it.writes, it.events);
        writeln!(table, "| {act} | {} | {} |", columns(native), columns(upstream)).unwrap();
    }
    table
}

/// The operations that differ. On timeout lockbench removes its watch, whereas Curator leaves it
/// and lists the queue once more.
const GIVING_UP: [&str; 2] = [OPERATIONS[3], OPERATIONS[4]];

#[tokio::test(flavor = "local")]
async fn operation_costs_match_curator() {
    let server = Server::start();
    let mut native = Caller::native(&server, "zookeeper-mutex").await;
    let native = measure(&server, &mut native, "ours").await;
    let mut upstream = Caller::upstream(&server, "mutex");
    let upstream = measure(&server, &mut upstream, "theirs").await;
    for ((act, native), upstream) in OPERATIONS.iter().zip(&native).zip(&upstream) {
        assert!(
            native == upstream || GIVING_UP.contains(act),
            "{act}: {native:?} and {upstream:?}"
        );
    }
    support::snapshot::check("zookeeper-mutex", &table(&native, &upstream));
}
