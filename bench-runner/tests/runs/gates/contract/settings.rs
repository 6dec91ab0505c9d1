//! A gate does not pass because the run has ignored a setting.

use crate::support::Bench;

#[test]
fn nodes_that_wait_for_the_lock_of_a_job_run_it_again() {
    for (timeout, code) in [("", 0), (", acquire-timeout: 20s", 1)] {
        let bench = Bench::new(&format!(
            "name: job
strategies: [redis-lua]
workloads: [scheduled-job: {{ every: 10m, work: 2s, skew: 20ms, marker: false }}]
clients: {{ instances: 3, workers: 1 }}
lock: {{ lease: 30s{timeout} }}
warmup: 0s
measure: 8s
trials: 1
controls: false
gates: [double-run == 0]
"
        ));
        let ended = bench.run(&[]).ends();
        assert_eq!(ended.code, Some(code), "{ended:?}");
        let doubled = bench.cells(1)[0]["runs"]["doubled"].as_u64().unwrap();
        assert_eq!(doubled > 0, code == 1, "{ended:?}");
    }
}

#[test]
fn a_bucket_takes_one_swap_in_each_round_trip() {
    let bench = Bench::new(
        "name: bucket
strategies: [no-lock]
guards: [cas]
workloads: [rate-limit: { limit: 10000, window: 1s, algorithm: token-bucket, work: 0ms }]
clients: { instances: 2, workers: 8 }
lock: { acquire-timeout: 3s }
network: { rtt: 40ms }
warmup: 0s
measure: 2s
trials: 1
controls: false
gates: [throughput > 30/s]
",
    );
    let ended = bench.run(&[]).ends();
    let rate = bench.cells(1)[0]["throughput"]["median"].as_f64().unwrap();
    assert!(ended.code == Some(1) && rate > 0.0 && rate <= 26.0, "{ended:?}");
}

#[test]
fn a_setting_without_an_effect_is_a_validation_error() {
    const LAPSE: &str =
        "workloads: [rate-limit: { mode: lapse, limit: 1, algorithm: sliding-log }]";
    const LOCK: &str = "strategies: [redis-lua]";
    const APPLICATION: &str = "strategies: [app: { command: [shop, '{{port}}'] }]
load: [constant: { rate: 5/s }]
workloads: [http-rate-limit: { request: 'GET /?user={{user}}', limit: 5, window: 1s }]";

    for (lines, problem) in [
        ([LOCK, LAPSE, "lock: { acquire-timeout: 3s }"], "has no acquire timeout"),
        ([LOCK, LAPSE, "lock: { lease: 3s }"], "the `window` is the lease"),
        ([APPLICATION, "lock: { acquire-timeout: 3s }", ""], "has its own acquire timeout"),
        (
            [
                "strategies: [app: { urls: ['http://127.0.0.1:1', 'http://localhost:1/'] }]",
                APPLICATION.split_once('\n').unwrap().1,
                "",
            ],
            "is listed twice",
        ),
        ([LOCK, "workloads: [seckill: { retry-pause: 1s }]", ""], "a pause needs retries"),
        (
            [
                "strategies: [redis-lua: { backend: redis-replicated }]",
                "workloads: [lock-only]",
                "faults: [none, failover: { replication: healthy, cut-for: 1s }]",
            ],
            "cut-for requires replication",
        ),
    ] {
        let bench = Bench::new(&format!("name: unused\n{}\n", lines.join("\n")));
        let ended = bench.command(&["plan", "scenario.yaml"]).ends();
        assert!(ended.code == Some(2) && ended.stderr.contains(problem), "{ended:?}");
    }
}
