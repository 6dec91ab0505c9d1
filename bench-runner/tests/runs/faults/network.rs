//! `network` adds the configured latency to every cell, on managed and external servers.

use std::ops::Range;
use std::time::Duration;

use serde_json::Value;
use test_servers::{RedisServer, eventually, time_limit};

use crate::support::faulted::calibrated_delay_us;
use crate::support::{Bench, alive};

/// The accepted median, in microseconds, for a round trip of `rtt_us` in `run`.
fn expected_us(run: &Value, rtt_us: f64, limit_ms: u64) -> Range<f64> {
    calibrated_delay_us(run, rtt_us)
        ..time_limit(Duration::from_millis(limit_ms)).as_secs_f64() * 1e6
}

fn scenario(extra: &str) -> String {
    format!(
        "name: far away
strategies: [redis-lua]
workloads:
  - lock-only: {{ keys: 1, hold: 0ms }}
clients: {{ agents: 1, instances: 1, workers: 1 }}
lock: {{ lease: 2s, patience: 100ms }}
warmup: 200ms
operations: 30
trials: 1
controls: false
gates: []
{extra}"
    )
}

fn measured(extra: &str) -> Value {
    let bench = Bench::new(&scenario(extra));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    bench.run_json()
}

/// The median of one round trip in a cell, as the strategy saw it: a release by compare-and-delete.
fn round_trip_us(run: &Value, cell: usize) -> f64 {
    run["cells"][cell]["release_us"]["granted"]["p50"].as_f64().unwrap()
}

#[test]
fn measured_rtt_matches_the_scenario() {
    let run = measured("network: { rtt: 20ms, jitter: 1ms }\n");
    let seen = round_trip_us(&run, 0);
    let Range { start, end } = expected_us(&run, 20_000.0, 40);
    // Jitter moves the median of these few samples by up to a quarter of itself.
    assert!((start - 250.0..end).contains(&seen), "{seen} µs");
    let network = &run["environment"]["networks"][0];
    assert_eq!((&network["rtt_us"], &network["jitter_us"]), (&20_000.0.into(), &1_000.0.into()));
    for server in ["redis", "witness"] {
        let ping = network["links"][server]["round_trip_us"].as_f64().unwrap();
        assert!(expected_us(&run, 20_000.0, 40).contains(&ping), "{server}: {ping} µs");
        assert!(network["links"][server]["own_cost_us"].is_number());
    }
    assert_eq!(run["scenario"]["network"]["rtt"], "20ms");
    assert_eq!(run["cells"][0]["options"]["network"]["rtt"], "20ms");
    let warnings = run["warnings"].to_string();
    assert!(warnings.contains("use a proxy"), "{warnings}");
}

#[test]
fn sweep_sets_the_rtt_of_each_cell() {
    let run = measured("sweep: { network.rtt: [5ms, 20ms] }\n");
    let seen = [0, 1].map(|cell| round_trip_us(&run, cell));
    assert!(
        expected_us(&run, 5_000.0, 19).contains(&seen[0])
            && expected_us(&run, 20_000.0, 40).contains(&seen[1]),
        "{seen:?}"
    );
    let networks = run["environment"]["networks"].as_array().unwrap();
    let rtts: Vec<_> = networks.iter().map(|network| network["rtt_us"].as_f64()).collect();
    assert_eq!(rtts, [Some(5_000.0), Some(20_000.0)]);
}

#[test]
fn latency_also_applies_to_the_resource_store() {
    let text = scenario("network: { rtt: 10ms }\n")
        .replace("lock-only: { keys: 1, hold: 0ms }", "seckill: { work: 0ms }");
    let bench = Bench::new(&text);
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    // A sale reads and writes the resource under the lock: at least two round trips.
    let hold = bench.run_json()["cells"][0]["hold_us"]["granted"]["p50"].as_f64().unwrap();
    assert!(hold >= 2.0 * calibrated_delay_us(&bench.run_json(), 10_000.0), "{hold} µs");
}

#[test]
fn external_servers_are_also_reached_through_proxies() {
    let redis = RedisServer::start(&["--requirepass", "hush"]);
    let witness = RedisServer::start(&[]);
    let run = measured(&format!(
        "network: {{ rtt: 20ms }}\nbackends:\n  redis: {}\n  witness: {}\n",
        redis.url_as(":hush"),
        witness.url()
    ));
    let seen = round_trip_us(&run, 0);
    assert!(expected_us(&run, 20_000.0, 40).contains(&seen), "{seen} µs");
    assert_eq!(run["environment"]["servers"]["redis"]["address"], redis.url());
    assert!(!run.to_string().contains("hush"));
}

#[test]
fn error_names_the_unreachable_server_instead_of_its_proxy() {
    let port = test_servers::free_port();
    let text = scenario(&format!(
        "network: {{ rtt: 5ms }}\nbackends:\n  redis: redis://127.0.0.1:{port}\n"
    ));
    let ended = Bench::new(&text).run(&[]).ends();
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stderr.contains(&format!("redis at redis://127.0.0.1:{port}")), "{ended:?}");
}

#[test]
fn controls_give_the_expected_verdict_at_the_highest_rtt() {
    let text = scenario("network: { rtt: 250ms }\n")
        .replace("lock-only: { keys: 1, hold: 0ms }", "seckill: { work: 0ms }")
        .replace("operations: 30", "operations: 1")
        .replace("controls: false", "controls: true");
    let bench = Bench::new(&text);
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert_eq!(bench.run_json()["trusted"], true);
}

#[test]
fn proxies_end_with_the_run_even_when_it_is_killed() {
    let text = scenario("network: { rtt: 5ms }\n").replace("operations: 30", "measure: 1h");
    let bench = Bench::new(&text);
    let running = bench.run(&[]);
    eventually("an agent works", || !running.agents().is_empty());
    let children: Vec<u32> = running.children().into_iter().map(|(pid, _)| pid).collect();
    assert!(children.len() >= 4, "{children:?}");
    running.signal(nix::sys::signal::Signal::SIGKILL);
    eventually("everything is gone", || !children.iter().any(|pid| alive(*pid)));
}
