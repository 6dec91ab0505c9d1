//! Follows the advice on a lease, and injects the pause that it claims to cover.

use serde_json::Value;
use test_servers::PATIENCE;

use crate::runs::drivers::cached;
use crate::support::Bench;
use crate::support::faulted::proved;
use crate::support::single::scenario;

const SERVERS: &str =
    "backends: { zookeeper: { managed: { nodes: 1 } }, etcd: { managed: { nodes: 1 } } }";

/// Pauses the first holder at `point` for a second, while another client waits. Returns the cell.
fn paused(strategy: &str, workload: &str, lease: &str, point: &str) -> Value {
    let bench = cached(&scenario(&[
        &format!("strategies: [{strategy}]"),
        &format!("workloads: [{workload}]"),
        &format!("lock: {{ lease: {lease}, acquire-timeout: 30s }}"),
        &format!("faults: [pause-client: {{ point: {point}, at: 0ms, for: 1s }}]"),
        "clients: { agents: 2, instances: 2, workers: 1 }",
        "operations: 1",
        "server-warmup: 0s",
        "gates: []",
        SERVERS,
    ]));
    succeed(&bench, &["run", "scenario.yaml"]);

    let cell = bench.cells(1).remove(0);
    assert_eq!(proved(&cell), (1, 1), "{cell}");
    cell
}

fn succeed(bench: &Bench, command: &[&str]) {
    let ended = bench.command(command).ends_within(10 * PATIENCE);
    assert_eq!(ended.code, Some(0), "{ended:?}");
}

fn overlaps(cell: &Value) -> u64 {
    let count = |kind: &str| cell["violations"][kind]["count"].as_u64();
    count("mutual-exclusion").or_else(|| count("permit-over-issue")).unwrap()
}

#[test]
fn the_fixed_lease_that_a_search_suggests_for_redisson_covers_the_hold_and_the_pause() {
    let server = test_servers::RedisServer::start(&[]);
    let ceiling = "ceiling: { operations: 500/s, connections: 200 }";
    let bench = cached(&scenario(&[
        "strategies: [java-redisson]",
        "workloads: [lock-only: { pick: own, hold: 50ms }]",
        &format!("backends: {{ redis: {{ address: '{}', {ceiling} }} }}", server.url()),
        "load: [constant: { rate: 1/s, arrivals: uniform }]",
        "clients: { instances: 1, workers: 32 }",
        "lock: { lease: 30s }",
        "slo: { response: 20s, percentile: p50 }",
        "server-warmup: 0s",
        "gates: []",
    ]));
    succeed(&bench, &["capacity", "scenario.yaml", "--probe", "500ms"]);

    let run = bench.run_json();
    let id = run["cells"][0]["id"].as_str().unwrap();
    assert_eq!(run["scenario"]["capacity"]["cells"][id]["lease"], "fixed");
    let advice = &run["capacity"][0]["lease"];
    let lease_us = advice["lease_us"].as_f64().unwrap();
    assert!(lease_us > advice["longest_hold_us"].as_f64().unwrap() + 1e6, "{advice}");

    let workload = "lock-only: { keys: 1, hold: 50ms }";
    let cell = paused("java-redisson", workload, &format!("{lease_us}us"), "before-release");
    // A busy host can stretch the pause beyond what the advice claims to cover.
    let hold_us = &cell["hold_us"]["granted"]["max"];
    assert!(overlaps(&cell) == 0 || hold_us.as_f64() > Some(lease_us - 5e4), "{cell}");
}

/// These take the terms of each lease from the plan of a search, which they need not run.
mod slow {
    use results::run::scenario::search::LeaseTerms;
    use serde_json::Value;
    use strategies::catalog::{DRIVERS, STRATEGIES};
    use strategies::strategy::{Entry, Role};

    use super::{Bench, overlaps, paused, scenario};
    use crate::support::lists::non_empty;

    const HOLD_US: f64 = 8e5;
    const PAUSE_US: f64 = 1e6;
    /// The time in which any waiter takes a lock that has expired.
    const TAKEOVER_US: f64 = 4e5;

    const NEED_A_PROGRAM: [&str; 2] = ["app", "external"];

    /// The locks that no time limit takes from a holder, and those that no lease protects.
    const WITHOUT_LEASE: [&str; 9] = [
        "local-mutex",
        "mysql-get-lock",
        "mysql-row-lock",
        "postgres-advisory-lock",
        "postgres-row-lock",
        "redisson-semaphore",
        "redlock-plain-del",
        "redlock-sketch",
        "java-redisson: { kind: semaphore }",
    ];

    /// The options that select another lock or another watchdog of a library.
    const VARIANTS: [&str; 10] = [
        "java-redisson: { kind: fair }",
        "java-redisson: { kind: fenced }",
        "java-redisson: { kind: read-write }",
        "java-redisson: { kind: semaphore }",
        "java-curator: { kind: read-write }",
        "java-curator: { kind: semaphore }",
        "java-spring: { kind: pub-sub }",
        "node-redlock: { version: 4.2.0 }",
        "node-redis-semaphore: { kind: semaphore }",
        "node-redis-semaphore: { kind: redlock, backend: redis-quorum }",
    ];

    fn workload(strategy: &str, hold_us: f64) -> String {
        let is_native = !strategy.starts_with("node-");
        if strategy.contains("kind: semaphore") || is_native && strategy.ends_with("semaphore") {
            format!("concurrency-limit: {{ limit: 1, work: {hold_us}us }}")
        } else {
            format!("lock-only: {{ keys: 1, hold: {hold_us}us }}")
        }
    }

    fn terms(strategy: &str, lease: &str) -> Option<LeaseTerms> {
        let bench = Bench::new(&scenario(&[
            &format!("strategies: [{strategy}]"),
            &format!("workloads: [{}]", workload(strategy, HOLD_US)),
            &format!("lock: {{ lease: {lease} }}"),
            "slo: { response: 5s }",
        ]));
        let ended =
            bench.command(&["plan", "scenario.yaml", "--capacity", "--format", "json"]).ends();
        assert_eq!(ended.code, Some(0), "{ended:?}");
        let plan: Value = serde_json::from_str(&ended.stdout).unwrap();
        serde_json::from_value(plan["cells"][0]["head"]["options"]["lease-terms"].clone()).unwrap()
    }

    /// Describes the pause in which `strategy` lost its suggested lease, if it did.
    fn loss(strategy: &str, is_renewed: bool) -> Option<String> {
        let policy = |micros: f64| {
            if is_renewed { format!("{{ renewed: {micros}us }}") } else { format!("{micros}us") }
        };
        let terms = terms(strategy, &policy(1e7));
        assert_eq!(terms.is_none(), WITHOUT_LEASE.contains(&strategy), "{strategy}");
        let terms = terms?;

        // A search measures the round trips in a hold too.
        let lease_us = terms.lease_us(1.05 * HOLD_US, PAUSE_US);
        // If the advice relies on a renewal, the pause ends after a lease that has had none.
        let relies_on_renewal = terms.share_left.is_some();
        let hold_us = if relies_on_renewal { lease_us - PAUSE_US + TAKEOVER_US } else { HOLD_US };
        // A session is the same under both policies, so one of them tests its life after a pause.
        let point = if relies_on_renewal && !is_renewed { "after-grant" } else { "before-release" };

        let lease = policy(lease_us);
        let cell = paused(strategy, &workload(strategy, hold_us), &lease, point);
        (overlaps(&cell) > 0).then(|| format!("{strategy}, {lease}: {}", cell["hold_us"]))
    }

    fn assert_survived(catalogue: &[&Entry], is_renewed: bool) {
        let locks = catalogue.iter().filter(|entry| {
            entry.role == Role::Lock
                && !NEED_A_PROGRAM.contains(&entry.name)
                && (entry.renews || !is_renewed)
        });
        let strategies = locks.flat_map(|entry| {
            let variants = VARIANTS.into_iter().filter(|variant| variant.starts_with(entry.name));
            variants.chain([entry.name])
        });

        let losses = non_empty(strategies).into_iter().filter_map(|it| loss(it, is_renewed));
        assert_eq!(losses.collect::<Vec<_>>(), [""; 0]);
    }

    #[test]
    fn every_strategy_survives_the_pause_with_a_fixed_lease() {
        assert_survived(STRATEGIES, false);
    }

    #[test]
    fn every_strategy_survives_the_pause_with_a_renewed_lease() {
        assert_survived(STRATEGIES, true);
    }

    #[test]
    fn every_driver_survives_the_pause_with_a_fixed_lease() {
        assert_survived(DRIVERS, false);
    }

    #[test]
    fn every_driver_survives_the_pause_with_a_renewed_lease() {
        assert_survived(DRIVERS, true);
    }
}
