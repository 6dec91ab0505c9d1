//! lockbench clients that acquire and release as fast as possible, each on its own thread as in an
//! agent.
#![allow(dead_code, reason = "each program uses a part of it")]

use std::rc::Rc;
use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

use serde_json::Value;
use strategies::clock::Moment;
use strategies::lock::{AcquireRequest, Acquisition, LeasePolicy, LockClient, Mode};
use strategies::probe::Silent;
use strategies::strategy::{Endpoints, InstanceSetup};
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::task::JoinSet;

/// One hold of a lock, with times in nanoseconds.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Hold {
    /// When it was acquired.
    pub(crate) granted: u64,
    /// When it was released.
    pub(crate) released: u64,
    /// The worker's index in the list of keys.
    pub(crate) worker: usize,
}

/// Clients that stay idle until `round` starts a period of load.
pub(crate) struct Load {
    rounds: Vec<UnboundedSender<Duration>>,
    holds: Receiver<Vec<Hold>>,
    threads: Vec<JoinHandle<()>>,
}

impl Load {
    /// Starts `clients` clients, and distributes one worker per key among them.
    pub(crate) fn start(
        strategy: &'static str,
        endpoints: &Endpoints,
        clients: usize,
        keys: &[String],
    ) -> Self {
        let (done, holds) = channel();
        let mut rounds = Vec::new();
        let mut threads = Vec::new();
        for number in 0..clients {
            let keys = keys.iter().cloned().enumerate().skip(number).step_by(clients).collect();
            let (round, round_lengths) = unbounded_channel();
            let endpoints = endpoints.clone();
            let done = done.clone();
            rounds.push(round);
            threads.push(std::thread::spawn(move || {
                let mut builder = tokio::runtime::Builder::new_current_thread();
                let options = tokio::runtime::LocalOptions::default();
                let runtime = builder.enable_all().build_local(options).unwrap();
                runtime.block_on(client(strategy, endpoints, keys, (round_lengths, done)));
            }));
        }
        Self { rounds, holds, threads }
    }

    /// Runs for `length` and returns all holds.
    pub(crate) fn round(&self, length: Duration) -> Vec<Hold> {
        self.rounds.iter().for_each(|round| round.send(length).unwrap());
        (0..self.rounds.len()).flat_map(|_| self.holds.recv().unwrap()).collect()
    }

    /// Closes all clients.
    pub(crate) fn end(self) {
        drop(self.rounds);
        self.threads.into_iter().for_each(|thread| thread.join().unwrap());
    }
}

async fn client(
    strategy: &'static str,
    endpoints: Endpoints,
    keys: Vec<(usize, String)>,
    (mut rounds, done): (UnboundedReceiver<Duration>, Sender<Vec<Hold>>),
) {
    // The first worker's index is unique to each client.
    let identity = format!("ours-{}", keys[0].0).into();
    let setup = InstanceSetup { endpoints, identity, workers: 64, seed: 42 };
    let strategy = strategies::catalog::find(strategy).unwrap();
    let strategy = (strategy.build)(&Value::Null).unwrap();
    let instance = strategy.open(&setup, Rc::new(Silent)).await.unwrap();

    let mut workers = Vec::new();
    for (number, (worker, key)) in (0..).zip(keys) {
        workers.push((instance.client(number).await.unwrap(), worker, key));
    }

    while let Some(length) = rounds.recv().await {
        let end = Moment::now() + length;
        let mut working = JoinSet::new();
        for (client, worker, key) in workers.drain(..) {
            working.spawn_local(lock_repeatedly(client, worker, key, end));
        }

        let mut all = Vec::new();
        while let Some(ended) = working.join_next().await {
            let (client, worker, key, mut holds) = ended.unwrap();
            workers.push((client, worker, key));
            all.append(&mut holds);
        }
        done.send(all).unwrap();
    }

    drop(workers);
    instance.close().await.unwrap();
}

async fn lock_repeatedly(
    mut client: Box<dyn LockClient>,
    worker: usize,
    key: String,
    end: Moment,
) -> (Box<dyn LockClient>, usize, String, Vec<Hold>) {
    let request = AcquireRequest {
        key: key.as_str().into(),
        mode: Mode::Exclusive,
        patience: Duration::from_mins(1),
        lease: LeasePolicy::Fixed(Duration::from_secs(30)),
    };
    let mut holds = Vec::new();
    while Moment::now() < end {
        let Acquisition::Granted(lease) = client.acquire(&request).await.unwrap() else {
            panic!("nobody keeps it for a minute");
        };
        let granted = Moment::now().0;
        holds.push(Hold { granted, released: Moment::now().0, worker });
        client.release(lease).await.unwrap();
    }
    (client, worker, key, holds)
}

/// Sorts `values` and returns the median.
pub(crate) fn median(values: &mut [f64]) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

/// Acquisitions per second, between the first and the last.
pub(crate) fn rate(holds: &[Hold]) -> f64 {
    let times = || holds.iter().map(|hold| hold.granted);
    let span = times().max().unwrap() - times().min().unwrap();
    holds.len() as f64 / (span as f64 / 1e9)
}
