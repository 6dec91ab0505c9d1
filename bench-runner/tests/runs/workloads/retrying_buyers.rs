//! Buyers who retry or submit twice, end to end on a real server.

use serde_json::Value;

use crate::support::Bench;

/// All buyers compete for five units. After the sell-out, they are rejected before taking the lock.
const SCENARIO: &str = "name: an impatient crowd
strategies: [redis-lua]
workloads:
  - seckill: { stock: 5, rounds: 1, work: 50ms, retries: 20, retry-pause: 20ms, duplicates: 0.5 }
load:
  - constant: { rate: 100/s, arrivals: uniform }
clients: { agents: 1, instances: 1, workers: 16 }
lock: { lease: 10s, patience: 0ms }
warmup: 0ms
measure: 2s
trials: 1
controls: false
gates: []
";

#[test]
fn retries_and_duplicate_submissions_are_counted() {
    let bench = Bench::new(SCENARIO);
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let cell = &bench.run_json()["cells"][0];
    let sale = &cell["sale"];
    let count = |name: &str| sale[name].as_u64().unwrap_or_else(|| panic!("{name}: {sale:#}"));
    let retries = count("retries");
    let doubles = count("doubles");
    assert!(retries > 0 && doubles > 0 && count("refused_before_lock") > 0, "{sale:#}");
    let operations = cell["outcomes"].as_object().unwrap().values().filter_map(Value::as_u64);
    assert_eq!(operations.sum::<u64>(), 200 + retries + doubles, "{cell:#}");
    assert_eq!((count("sold"), count("duplicates")), (5, 0), "{sale:#}");
}
