use plan::demand::Demand;
use strategies::strategy::BackendKind;

use crate::planning;
use crate::scenario::Scenario;

/// The demand of 16 clients on the Redis under test at 100 operations per second.
fn demand(strategy: &str, workload: &str, patience: &str) -> String {
    let more = format!("workloads: [{workload}]\nlock: {{ patience: {patience} }}");
    under("constant: { rate: 100/s }", strategy, &more).expect("there is a schedule")
}

fn under(load: &str, strategy: &str, more: &str) -> Option<String> {
    let text = format!("name: x\nstrategies: [{strategy}]\nload: [{load}]\n{more}\n");
    let plan = planning::plan(&Scenario::parse("s.yaml", &text, &|_| None));
    let demand = Demand::of(&plan.expect("a plan").cells[0], BackendKind::Redis);
    demand.map(|demand| demand.to_string())
}

#[test]
fn think_time_bounds_the_rate() {
    let of = |load: &str| under(load, "redis-lua", "workloads: [lock-only]");
    let thinking = of("closed: { think: 160ms }").expect("16 callers, each 160 ms");
    assert!(thinking.contains("(100 operations/s"), "{thinking}");
    assert_eq!(of("closed"), None);
}

#[test]
fn retries_add_to_the_demand() {
    let lock = "redis-set-nx: { retry: { fixed: 5ms } }";
    for (workload, patience, total) in [
        ("lock-only", "0ms", "up to 200 commands/s"),
        ("lock-only", "500ms", "up to 3400 commands/s"),
        ("seckill: { retries: 3, duplicates: 0.5 }", "0ms", "up to 900 commands/s"),
    ] {
        let told = demand(lock, workload, patience);
        assert!(told.starts_with(total), "{workload}, {patience}: {told}");
    }
    let rarely = demand("redis-set-nx: { retry: { fixed: 50ms } }", "lock-only", "500ms");
    assert!(rarely.starts_with("up to 520 commands/s"), "{rarely}");
}

#[test]
fn notified_waiter_retries_once() {
    let told = demand("redisson-lock", "lock-only", "500ms");
    assert!(told.contains("plus 200/s from waiting clients"), "{told}");
    let spinning = demand("redisson-spin-lock", "lock-only", "500ms");
    assert!(spinning.contains("plus 1600/s from waiting clients"), "{spinning}");
}
