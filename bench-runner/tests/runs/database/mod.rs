//! Locks and stock in SQL databases, and the mistakes around a correct lock.

mod backend;
mod ceilings;
mod deadlocks;
mod mistakes;
mod sale;
mod slow;

use serde_json::Value;
use test_servers::PATIENCE;

use crate::support::Bench;
use crate::support::single::scenario;

/// A small stock, so that it sells out even if commits are slow.
const ON_MYSQL: &str = "workloads: [seckill: { store: mysql, stock: 5 }]";
const ON_POSTGRES: &str = "workloads: [seckill: { store: postgres, stock: 5 }]";

/// A scenario with `lines`, in which no acquire times out and no lease expires by default.
fn bench(lines: &[&str]) -> Bench {
    let end = *lines.iter().find(|line| line.starts_with("measure:")).unwrap_or(&"operations: 100");
    let defaults = ["lock: { lease: 30s, acquire-timeout: 10s }", end, "gates: []"];
    let key = |line: &str| line.split(':').next().map(str::to_owned);
    let unset = defaults.into_iter().filter(|it| !lines.iter().any(|line| key(line) == key(it)));
    Bench::new(&scenario(&unset.chain(lines.iter().copied()).collect::<Vec<_>>()))
}

/// Runs the scenario that `bench` builds from `lines`. Returns its `count` applicable cells, and
/// its report on one line.
fn run(count: usize, lines: &[&str]) -> (Vec<Value>, String) {
    let bench = bench(lines);
    let ended = bench.run(&[]).ends_within(30 * PATIENCE);
    assert_eq!(ended.code, Some(0), "{}{}", ended.stdout, ended.stderr);
    let mut cells = bench.run_json()["cells"].as_array().unwrap().clone();
    cells.retain(|it| it["applicable"] == true);
    assert_eq!(cells.len(), count, "{}", ended.stdout);
    (cells, ended.stdout.split_whitespace().collect::<Vec<_>>().join(" "))
}

fn assert_verdict(cell: &Value, verdict: &str) {
    assert_eq!(cell["verdict"], verdict, "{}: {:#}", cell["id"], cell["violations"]);
}
