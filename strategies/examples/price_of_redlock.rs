//! Compares the cost of a Redlock acquisition with a single-server one: commands, and the latency
//! of one uncontended client.
//!
//! `cargo run --release -p strategies --example price_of_redlock` starts six Redis servers on this
//! host and alternates the locks.

#![allow(clippy::unwrap_used, reason = "an example gives up where a program would explain")]
#![allow(clippy::print_stdout, reason = "it is a program")]

use std::rc::Rc;
use std::time::{Duration, Instant};

use serde_json::json;
use strategies::catalog::find;
use strategies::lock::{AcquireRequest, Acquisition, LeasePolicy, LockClient, Mode};
use strategies::probe::Silent;
use strategies::strategy::{Endpoints, InstanceSetup, ServerAddress};
use test_servers::RedisServer;

const ROUNDS: usize = 21;
const GRANTS: u32 = 500;

struct Candidate {
    name: &'static str,
    client: Box<dyn LockClient>,
    /// The median time of each round from acquire call to completed release, in microseconds.
    medians: Vec<f64>,
    commands: f64,
}

async fn candidate(name: &'static str, options: &str, endpoints: &Endpoints) -> Candidate {
    let strategy = find(name.split(' ').next().unwrap()).unwrap();
    let strategy = (strategy.build)(&serde_json::from_str(options).unwrap()).unwrap();
    let endpoints = endpoints.clone();
    let setup = InstanceSetup { endpoints, identity: name.into(), workers: 1, seed: 42 };
    let instance = strategy.open(&setup, Rc::new(Silent)).await.unwrap();
    let client = instance.client(0).await.unwrap();
    Candidate { name, client, medians: Vec::new(), commands: 0.0 }
}

async fn round(candidate: &mut Candidate, servers: &[RedisServer]) {
    let request = AcquireRequest {
        key: "price".into(),
        mode: Mode::Exclusive,
        patience: Duration::ZERO,
        lease: LeasePolicy::Fixed(Duration::from_secs(30)),
    };
    for server in servers {
        server.forget_calls();
    }

    let mut took = Vec::new();
    for _ in 0..GRANTS {
        let began = Instant::now();
        let Acquisition::Granted(lease) = candidate.client.acquire(&request).await.unwrap() else {
            panic!("nobody else wants it");
        };
        candidate.client.release(lease).await.unwrap();
        took.push(began.elapsed().as_secs_f64() * 1e6);
    }

    candidate.medians.push(median(&mut took));
    let sent = |server: &RedisServer| server.calls_of("set") + server.calls_of("evalsha");
    candidate.commands = servers.iter().map(sent).sum::<u64>() as f64 / f64::from(GRANTS);
}

fn median(values: &mut [f64]) -> f64 {
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

#[tokio::main(flavor = "current_thread")]
async fn main() {
    let servers = RedisServer::start_several(6);
    let address = |server: &RedisServer| ServerAddress::new(server.url());
    let endpoints = Endpoints {
        redis: Some(address(&servers[0])),
        redis_quorum: servers[1..].iter().map(address).collect(),
        ..Endpoints::default()
    };

    let sequential = json!({ "fan-out": "sequential" }).to_string();
    let mut candidates = [
        candidate("redis-lua", "null", &endpoints).await,
        candidate("redlock (parallel)", "null", &endpoints).await,
        candidate("redlock (sequential)", &sequential, &endpoints).await,
    ];

    for _ in 0..ROUNDS {
        for candidate in &mut candidates {
            round(candidate, &servers).await;
        }
    }
    for candidate in &mut candidates {
        let median = median(&mut candidate.medians);
        println!(
            "{:22} {:5.1} requests a grant, {median:6.1} us",
            candidate.name, candidate.commands
        );
    }
}
