//! The three questions of the README, each answered by a live run whose right answer is known.
//! Long holds or a lost key decide them, so a slow host does not.

use rand::{RngExt as _, SeedableRng as _};
use rand_xoshiro::SplitMix64;
use serde_json::Value;
use test_servers::PATIENCE;

use super::choice::ONE_REDIS;
use crate::support::Bench;
use crate::support::lists::exactly;

/// The `run.json` of `command` for `scenario`, which must exit with `code`.
fn answer(command: &str, scenario: &str, code: i32) -> Value {
    let bench = Bench::new(scenario);
    let ended = bench.command(&[command, "scenario.yaml"]).ends_within(10 * PATIENCE);
    assert_eq!(ended.code, Some(code), "{ended:?}");
    bench.run_json()
}

/// PostgreSQL serves the waiters of an advisory lock in order.
const CROWD: &str = "name: crowd
strategies: [postgres-advisory-lock]
workloads: [lock-only: { keys: 1, hold: 200ms }]
load: [crowd: { users: 10, within: 2s }]
clients: { instances: 1, workers: 48 }
lock: { acquire-timeout: 1m }
slo: { response: 4s, percentile: p90 }
controls: false
";

/// The most users of [`CROWD`] that one queue serves within its SLO, if each takes `turn` seconds.
/// This shares no code with the model of the search.
fn simulated_users(turn: f64) -> f64 {
    const CROWDS: u32 = 200;
    const WITHIN: f64 = 2.0;
    const SLO: f64 = 4.0;

    let mut random = SplitMix64::seed_from_u64(1);
    let meets_slo = |users: &u32| {
        let mut late = 0;
        for _ in 0..CROWDS {
            let mut arrivals: Vec<f64> =
                (0..*users).map(|_| random.random_range(0.0..WITHIN)).collect();
            arrivals.sort_by(f64::total_cmp);

            let mut free_at = 0.0;
            for arrival in arrivals {
                free_at = arrival.max(free_at) + turn;
                late += u32::from(free_at - arrival > SLO);
            }
        }
        10 * late <= CROWDS * users
    };
    (1..100).take_while(meets_slo).last().unwrap().into()
}

#[test]
fn a_search_finds_the_capacity_of_a_simulated_queue() {
    const HOLD: f64 = 0.2;

    let run = answer("capacity", CROWD, 0);
    let found = &run["capacity"][0];
    assert!(found["limited_by"] == "hot-key" && found["at_least"] == false, "{found}");

    // No host beats a queue without handoffs. The lower bound has those of the probes that failed,
    // up to half a hold. It allows for a search that aims 5% low and counts whole users.
    let turn = found["time_account"]["busiest_key"]["per_second"].as_f64().unwrap().recip();
    let expected = 0.85 * simulated_users(turn.min(1.5 * HOLD))..=simulated_users(HOLD) + 1.0;
    let users = (10.0 * found["scale"].as_f64().unwrap()).round();
    assert!(expected.contains(&users), "{users} is not in {expected:?}: {found}");
}

#[test]
fn a_choice_recommends_the_lock_that_survives_a_restart() {
    // Redis is listed first and is the faster, so only its lost key can decide against it.
    let scenario = ONE_REDIS.replace("redis-lua-fenced", "redis-lua, mysql-lease-table")
        + "repeat: 1\ngates: [double-grants == 0 where fault == restart-server]\n";
    let choice = &answer("choose", &scenario, 0)["choice"];
    assert_eq!(choice["recommended"], "mysql-lease-table");

    let candidates = exactly(2, choice["candidates"].as_array().unwrap());
    assert_eq!([&candidates[0]["outcome"], &candidates[1]["outcome"]], ["fail", "pass"]);
}

/// A waiter that retries at once uses the key while its last holder thinks. One that sleeps leaves
/// it free for nearly half of the time.
const RETRY_DELAYS: &str = "name: change
strategies: [redis-lua: { retry: { fixed: 10ms } }]
variants:
  base: {}
  same: {}
  slower: { strategies: [redis-lua: { retry: { fixed: 2s } }] }
workloads: [lock-only: { keys: 1, hold: 200ms }]
load: [closed: { think: 190ms }]
clients: { instances: 1, workers: 2 }
lock: { lease: 1m, acquire-timeout: 1m }
warmup: 0ms
measure: 3s
slices: false
controls: false
gates: [throughput -20% versus variant base]
";

#[test]
fn a_gate_stops_a_slower_lock_and_passes_an_unchanged_one() {
    let run = answer("run", RETRY_DELAYS, 1);
    let gate = &run["gates"][0];
    assert_eq!(gate["outcome"], "fail");

    let compared = exactly(2, gate["cells"].as_array().unwrap());
    let stopped = exactly(1, gate["details"].as_array().unwrap());
    assert_eq!(*compared[1], "redis-lua.lock-only.closed.naive.none.none.slower");
    assert_eq!(stopped[0]["cell"], *compared[1]);
}
