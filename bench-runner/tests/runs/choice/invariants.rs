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

#[test]
fn a_script_without_a_lock_keeps_a_quota_through_the_faults_of_its_clients() {
    let scenario = super::ONE_REDIS.replace("seckill: { items: 20, work: 5ms }", "rate-limit");
    let bench = Bench::new(&(scenario.replace("redis-lua-fenced", "no-lock") + "repeat: 1\n"));
    let ended = bench.command(&["choose", "scenario.yaml"]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");

    let run = bench.run_json();
    assert_eq!(run["choice"]["recommended"], "no-lock");
    assert_eq!(cell(&run, "holder-pause-key-held")["verdict"], "valid");
    let answer = ended.stdout.split_whitespace().collect::<Vec<_>>().join(" ");
    assert!(answer.contains("the redis that stores the data, which was not faulted"), "{answer}");
}

mod slow {
    use test_servers::PATIENCE;

    use super::{Bench, assert_ruled_out, cell};

    /// A paused node overlaps with the next tick under either lock, but only Redis forgets a held one.
    #[test]
    fn a_job_without_a_rate_or_an_slo_gets_the_lock_that_survives_a_restart() {
        let bench = Bench::new(
            "name: job\nstrategies: [redis-lua, mysql-lease-table]\nlock: { lease: 3s }\nrepeat: 1
workloads: [scheduled-job: { every: 2s, skew: 100ms, work: 1500ms, marker: false }]
gates: [double-run == 0]",
        );
        let ended = bench.command(&["choose", "scenario.yaml"]).ends_within(10 * PATIENCE);
        let run = bench.run_json();
        assert_eq!(run["choice"]["recommended"], "mysql-lease-table", "{ended:?}");
        assert_eq!(run["choice"]["candidates"][0]["outcome"], "fail");
        assert_eq!(cell(&run, "holder-crash")["runs"]["missed"], 2, "its own tick, and the next");
    }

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
