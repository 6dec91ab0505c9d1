//! A lost lock breaks the invariant of the user's own workload.

use super::cell;
use crate::support::Bench;

/// Asserts that a restart of Redis without persistence gives `workload` a violation of `kind`.
fn assert_ruled_out(workload: &str, kind: &str) {
    let scenario = super::ONE_REDIS.replace("seckill: { items: 20, work: 5ms }", workload);
    let scenario = scenario.replace("redis-lua-fenced", "redis-lua");
    let bench = Bench::new(&format!(
        "{scenario}repeat: 1\ngates: [{kind} == 0 where fault == restart-server]\n"
    ));
    let ended = bench.command(&["choose", "scenario.yaml"]).ends();
    assert_eq!(ended.code, Some(1), "{ended:?}");

    let run = bench.run_json();
    assert_eq!(run["choice"]["candidates"][0]["outcome"], "fail", "{ended:?}");
    assert_eq!(cell(&run, "restart-key-held")["violations"][kind]["verdict"], "violated");
}

#[test]
fn a_job_runs_twice() {
    assert_ruled_out("scheduled-job: { every: 500ms, marker: false }", "double-run");
}

mod slow {
    use super::assert_ruled_out;

    #[test]
    fn a_cache_is_rebuilt_twice() {
        assert_ruled_out("cache-rebuild: { others: stale }", "duplicate-rebuild");
    }

    #[test]
    fn a_limiter_admits_too_many() {
        assert_ruled_out("rate-limit: { limit: 1000, algorithm: sliding-log }", "over-admission");
    }

    #[test]
    fn the_other_workloads_lose_an_update() {
        for workload in ["serial-number", "order-states", "transfer"] {
            assert_ruled_out(workload, "lost-update");
        }
    }
}
