use itertools::Itertools as _;
use plan::blocks::peers;

use crate::planning;
use crate::scenario::Scenario;

/// The size of each set of peers, and whether it is sliced.
fn blocks(workloads: &str, more: &str) -> Vec<(usize, bool)> {
    let text = format!(
        "name: x\nstrategies: [redis-lua, redisson-lock]\nworkloads: [{workloads}]\n{more}\n"
    );
    let plan = planning::plan(&Scenario::parse("s.yaml", &text, &|_| None)).expect(&text);
    peers(&plan).iter().map(|set| (set.cells.len(), set.is_sliced)).sorted().collect()
}

#[test]
fn strategies_and_variants_of_one_workload_take_turns() {
    assert_eq!(blocks("seckill, rate-limit, cache-rebuild", ""), [(2, true); 3]);
    let variants = "variants: { a: {}, b: { lock: { lease: 3s } } }";
    assert_eq!(blocks("lock-only, lock-only: { keys: 9 }", variants), [(4, true); 2]);
    assert_eq!(blocks("lock-only", "faults: [none, flush-all]"), [(2, true)]);
    assert_eq!(blocks("lock-only", "trials: 2"), []);
    let external = format!("{variants}\nbackends: {{ redis: 'redis://127.0.0.1:1' }}");
    assert_eq!(blocks("lock-only", &external), [(2, true); 2], "too many connections for all four");
}

#[test]
fn what_a_pause_would_distort_runs_in_whole_trials() {
    for workload in [
        "seckill: { rounds: 1 }",
        "scheduled-job",
        "rate-limit: { window: 1s }",
        "cache-rebuild: { expire-after: 1s }",
    ] {
        assert_eq!(blocks(workload, ""), [(2, false)], "{workload}");
    }
    for more in [
        "slices: false",
        "operations: 100",
        "neighbour: {}",
        "load: [constant: { rate: 10/s }]",
        "load: [closed: { think: 1s }]",
        "clients: { workers: 400 }",
        "backends: { redis: { address: 'redis://127.0.0.1:1', ceiling: { operations: 9000/s, connections: 99 } } }",
    ] {
        assert_eq!(blocks("lock-only", more), [(2, false)], "{more}");
    }
}

#[test]
fn the_variants_of_an_application_take_turns_on_servers_of_their_own() {
    let is_sliced = |workload: &str, more: &str| {
        let text = format!(
            "name: x\nstrategies: [app: {{ command: [shop, '{{{{port}}}}'], env: {{ R: '{{{{redis.url}}}}' }} }}]\n\
             workloads: [{workload}]\nvariants: {{ a: {{}}, b: {{}} }}\n{more}\n"
        );
        let plan = planning::plan(&Scenario::parse("s.yaml", &text, &|_| None)).expect(&text);
        peers(&plan)[0].is_sliced
    };
    let limiter = |window| {
        format!("http-rate-limit: {{ request: 'GET /{{{{user}}}}', limit: 5, window: {window} }}")
    };

    assert!(is_sliced(&limiter("200ms"), ""));
    assert!(!is_sliced(&limiter("2s"), ""));
    let external = "backends: { redis: { address: 'redis://127.0.0.1:1', disposable: true } }";
    assert!(!is_sliced(&limiter("200ms"), external));
}
