//! What the server counts for each act of a lock, ours beside the real Curator.

use std::cell::Cell;
use std::fmt::Write as _;
use std::rc::Rc;
use std::time::Duration;

use serde_json::Value;
use strategies::lock::{Acquisition, Lease, LockClient, LockInstance};
use strategies::probe::Silent;
use test_servers::ZooKeeperEnsemble;

use crate::original::Original;
use crate::support;
use crate::support::{entry, request, until};

/// What a server has counted: requests that it received, transactions that it wrote, events that it sent.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Counted {
    requests: i64,
    writes: i64,
    events: i64,
}

/// A server that counts, and what it was asked by those who look at its counters.
struct Server {
    ensemble: ZooKeeperEnsemble,
    looks: Cell<i64>,
    /// What one look costs.
    look: Counted,
}

impl Server {
    fn start() -> Self {
        let none = Counted { requests: 0, writes: 0, events: 0 };
        let ensemble = ZooKeeperEnsemble::single();
        let mut server = Self { ensemble, looks: Cell::new(0), look: none };
        let first = server.counted();
        server.look = server.counted().since(first);
        server
    }

    /// The counters of all others until now.
    fn counted(&self) -> Counted {
        let answer = self.ensemble.first().ask("srvr");
        let figure = |name: &str, radix| {
            let line = answer.lines().find_map(|line| line.strip_prefix(name)).unwrap();
            i64::from_str_radix(line.trim_start_matches("0x"), radix).unwrap()
        };
        let looks = self.looks.replace(self.looks.get() + 1);
        let (requests, sent) = (figure("Received: ", 10), figure("Sent: ", 10));
        Counted {
            requests: requests - looks * self.look.requests,
            writes: figure("Zxid: ", 16),
            events: sent - requests - looks * self.look.events,
        }
    }

    /// Whether somebody waits for a node to change.
    fn is_watched(&self) -> bool {
        self.looks.set(self.looks.get() + 1);
        !self.ensemble.first().ask("wchs").contains("Total watches:0")
    }

    /// What `act` costs, once nothing of it is under way any more.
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

/// Somebody who takes one lock after the other: ours or the original's.
enum Caller {
    Ours { _instance: Box<dyn LockInstance>, client: Box<dyn LockClient>, held: Vec<Lease> },
    Theirs { curator: Box<Original>, kind: &'static str },
}

impl Caller {
    async fn ours(server: &Server, name: &str) -> Self {
        let endpoints = support::zookeeper(&server.ensemble.connect_string());
        let opened = support::open(entry(name), &Value::Null, endpoints, "i", Rc::new(Silent));
        let instance = opened.await.unwrap();
        let client = instance.client(0).await.unwrap();
        Self::Ours { _instance: instance, client, held: Vec::new() }
    }

    fn theirs(server: &Server, kind: &'static str) -> Self {
        let curator = Box::new(Original::curator(&server.ensemble.connect_string()));
        Self::Theirs { curator, kind }
    }

    /// Whether it was granted within `patience` milliseconds; `meanwhile` is done while it waits.
    async fn acquire(&mut self, key: &str, patience: u64, meanwhile: impl AsyncFnOnce()) -> bool {
        match self {
            Self::Ours { client, held, .. } => {
                let asked = request(key, patience, 1);
                let (answer, ()) = tokio::join!(client.acquire(&asked), meanwhile());
                let lease = match answer.unwrap() {
                    Acquisition::Granted(lease) => lease,
                    Acquisition::Denied => return false,
                };
                held.push(lease);
                true
            }
            Self::Theirs { curator, kind } => {
                let told = curator.tell(1, &format!("try-lock {kind} {key} {patience}"));
                meanwhile().await;
                curator.answer(told) == "ok"
            }
        }
    }

    async fn release(&mut self, key: &str) {
        match self {
            Self::Ours { client, held, .. } => {
                client.release(held.pop().unwrap()).await.unwrap();
            }
            Self::Theirs { curator, kind } => {
                assert_eq!(curator.ask(1, &format!("unlock {kind} {key}")), "ok");
            }
        }
    }
}

/// What is played, as the snapshot names it.
const ACTS: [&str; 8] = [
    "acquire a free lock",
    "acquire a free lock, two levels of parents missing",
    "wait and acquire",
    "wait and time out",
    "try a held lock without waiting",
    "nested acquire",
    "nested release",
    "release",
];

/// Repetitions, of which the cheapest counts: an idle client pings now and then.
const TIMES: usize = 3;

/// Costs of [`ACTS`], played by `caller` against somebody else on the same server.
async fn play(server: &Server, caller: &mut Caller, who: &str) -> Vec<Counted> {
    let mut other = Caller::ours(server, "zookeeper-mutex").await;
    let (known, nobody) = (format!("known-{who}"), async || ());
    // The first of all makes the parent.
    assert!(caller.acquire(&known, 0, nobody).await);
    caller.release(&known).await;
    let mut all = Vec::new();
    for time in 0..TIMES {
        let new = format!("new-{who}-{time}/lock");
        let free = server.cost(async || assert!(caller.acquire(&known, 0, nobody).await)).await;
        let again = server.cost(async || assert!(caller.acquire(&known, 0, nobody).await)).await;
        let inner = server.cost(async || caller.release(&known).await).await;
        let outer = server.cost(async || caller.release(&known).await).await;
        let first = server.cost(async || assert!(caller.acquire(&new, 0, nobody).await)).await;
        caller.release(&new).await;
        assert!(other.acquire(&known, 0, nobody).await);
        // Long enough for the original to fall asleep on a busy machine: then it looks once more.
        let denied = server.cost(async || assert!(!caller.acquire(&known, 500, nobody).await));
        let denied = denied.await;
        let asked = server.cost(async || assert!(!caller.acquire(&known, 0, nobody).await)).await;
        // The watch that the original leaves behind fires with this, and not in the next act.
        other.release(&known).await;
        assert!(other.acquire(&known, 0, nobody).await);
        let release = async || {
            until("it waits", || server.is_watched()).await;
            other.release(&known).await;
        };
        let waited = server.cost(async || assert!(caller.acquire(&known, 30_000, release).await));
        let waited = waited.await.since(outer);
        caller.release(&known).await;
        all.push([free, first, waited, denied, asked, again, inner, outer]);
    }
    // A sign of life in between costs a request more, and a caller held up by the machine may spare one.
    let usual = |act: usize| {
        let mut costs: Vec<Counted> = all.iter().map(|costs| costs[act]).collect();
        costs.sort_unstable();
        costs[TIMES / 2]
    };
    (0..ACTS.len()).map(usual).collect()
}

/// The snapshot, made of what was counted.
fn table(ours: &[Counted], theirs: &[Counted]) -> String {
    let mut table = "| operation | requests | writes | events | Curator: requests | writes | events |\n| --- | --- | --- | --- | --- | --- | --- |\n".to_owned();
    for ((act, ours), theirs) in ACTS.iter().zip(ours).zip(theirs) {
        let figures = |it: &Counted| format!("{} | {} | {}", it.requests, it.writes, it.events);
        writeln!(table, "| {act} | {} | {} |", figures(ours), figures(theirs)).unwrap();
    }
    table
}

/// Ours takes the watch of a waiter that gave up along; the original leaves it, and looks once more before it gives up.
const GIVING_UP: [&str; 2] = [ACTS[3], ACTS[4]];

#[tokio::test(flavor = "local")]
async fn each_act_costs_the_server_what_it_costs_with_curator() {
    let server = Server::start();
    let mut ours = Caller::ours(&server, "zookeeper-mutex").await;
    let ours = play(&server, &mut ours, "ours").await;
    let mut theirs = Caller::theirs(&server, "mutex");
    let theirs = play(&server, &mut theirs, "theirs").await;
    for ((act, ours), theirs) in ACTS.iter().zip(&ours).zip(&theirs) {
        assert!(ours == theirs || GIVING_UP.contains(act), "{act}: {ours:?} and {theirs:?}");
    }
    support::snapshot::check("zookeeper-mutex", &table(&ours, &theirs));
}
