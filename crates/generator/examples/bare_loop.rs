//! Sends the same two commands as `redis-lua` over the same connections, without history, clock reads or unique owner values.
//! `make perf` compares lockbench with this baseline to show the measurement overhead.
//!
//! ```text
//! bare_loop redis://127.0.0.1:6379 WORKERS CONNECTIONS SECONDS
//! ```
//!
//! Prints the completed pairs (SET NX PX, then the compare-and-delete script) per second.

use std::cell::Cell;
use std::rc::Rc;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use strategies::redis::client::link::{RedisLink, Transport};
use strategies::redis::client::script::Script;
use strategies::strategy::ServerAddress;
use tokio::runtime::{Builder, LocalOptions};
use tokio::task::JoinSet;

const COMPARE_AND_DELETE: &str =
    "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0";

fn main() -> Result<()> {
    let mut arguments = std::env::args().skip(1);
    let url = arguments.next().context("first argument: the URL of a Redis")?;
    let workers: usize = arguments.next().context("second argument: workers")?.parse()?;
    let connections: usize = arguments.next().context("third argument: connections")?.parse()?;
    let seconds: f64 = arguments.next().context("fourth argument: seconds")?.parse()?;
    let runtime = Builder::new_current_thread().enable_all().build_local(LocalOptions::default())?;
    let pairs = runtime.block_on(run(&ServerAddress::new(url), (workers, connections), seconds))?;
    anstream::println!("{pairs:.0}");
    Ok(())
}

async fn run(
    address: &ServerAddress,
    (workers, connections): (usize, usize),
    seconds: f64,
) -> Result<f64> {
    let script = Rc::new(Script::new(COMPARE_AND_DELETE));
    let mut links = Vec::new();
    for _ in 0..connections {
        let link = RedisLink::open(address, Transport::default()).await?;
        link.load(&script).await?;
        links.push(Rc::new(link));
    }
    let pairs = Rc::new(Cell::new(0_u64));
    let start = Instant::now();
    let end = start + Duration::from_secs_f64(seconds);
    let mut tasks = JoinSet::new();
    for worker in 0..workers {
        let link = Rc::clone(&links[worker % connections]);
        tasks.spawn_local(loop_until(end, link, worker, Rc::clone(&script), Rc::clone(&pairs)));
    }
    while let Some(task) = tasks.join_next().await {
        task??;
    }
    Ok(pairs.get() as f64 / start.elapsed().as_secs_f64())
}

async fn loop_until(
    end: Instant,
    link: Rc<RedisLink>,
    worker: usize,
    script: Rc<Script>,
    pairs: Rc<Cell<u64>>,
) -> Result<()> {
    // Same key length as in lockbench, because server cost depends on it.
    let key = format!("lockbench:bare-loop:0:1:lock:{worker}");
    let owner = format!("4c9a8978d9ca6a41-bare-0:{worker}:1");
    while Instant::now() < end {
        let mut set = redis::cmd("SET");
        set.arg(&key).arg(&owner).arg("NX").arg("PX").arg(10_000);
        link.query::<redis::Value>(&set).await?;
        link.run_known::<redis::Value>(&script, &[&key], &[&owner]).await?;
        pairs.set(pairs.get() + 1);
    }
    Ok(())
}
