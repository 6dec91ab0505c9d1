//! How many watches contention leaves on a ZooKeeper server:
//! `cargo run --release -p strategies --example zookeeper_watches`.

#![allow(clippy::unwrap_used, reason = "an example gives up where a program would explain")]
#![allow(clippy::print_stdout, reason = "it is a program")]

#[path = "../tests/support/load.rs"]
mod load;

use std::time::Duration;

use load::Load;
use strategies::strategy::{BackendKind, Endpoints};
use test_servers::ZooKeeperEnsemble;

const CALLERS: usize = 32;
const CLIENTS: usize = 4;

const ROUND: Duration = Duration::from_secs(1);

/// Lets the JVM fully optimise hot code, as it does by default.
const WARM: &[&str] = &["-XX:TieredStopAtLevel=4"];

/// The number of contended cycles, after which no watch may remain.
const CYCLES: usize = 100_000;

/// Counts the watches left on the server after clients have contended for one lock, while all are
/// still connected.
fn main() {
    let ensemble = ZooKeeperEnsemble::start_with(WARM, 1, Duration::from_secs(2));
    let url = format!("zookeeper://{}", ensemble.connect_string());
    let endpoints = Endpoints::of_service(BackendKind::ZooKeeper, url);
    let load =
        Load::start("zookeeper-mutex", &endpoints, CLIENTS, &vec!["one".to_owned(); CALLERS]);
    let mut cycles = 0;
    while cycles < CYCLES {
        cycles += load.round(ROUND).len();
    }
    let left = ensemble.first().figure("watch_count");
    println!("watches left after {cycles} contended cycles: {left} (asked: 0)");
    load.end();
}
