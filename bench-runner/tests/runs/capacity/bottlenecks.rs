//! Provokes each bottleneck that a capacity search can report as `limited_by`, in a real run.
//! `capacity.rs` covers `hot-key` and `ceiling`.

use serde_json::Value;
use test_servers::PATIENCE;

use crate::support::single::scenario;
use crate::support::{Bench, lockbench};

const SLO: &str = "slo: { response: 600ms, percentile: p50 }";
const STEADY: &str = "load: [constant: { rate: 1/s, arrivals: uniform }]";

fn bench(lines: &[&str]) -> Bench {
    Bench::new(&scenario(&[lines, &[SLO, STEADY, "gates: []"]].concat()))
}

/// Runs a capacity search with these environment variables, and returns its result and the report.
fn search(bench: &Bench, variables: &[(&str, &str)]) -> (Value, String) {
    let mut command = lockbench();
    command
        .args(["capacity", "scenario.yaml", "--probe", "400ms", "--allow-exec"])
        .envs(variables.iter().copied());
    let ended = bench.spawn(&mut command).ends_within(10 * PATIENCE);
    assert_eq!(ended.code, Some(0), "{ended:?}");
    (bench.run_json()["capacity"][0].clone(), ended.stdout)
}

fn assert_limit((found, report): &(Value, String), limit: &str, at_least: bool, words: &str) {
    assert!(found["limited_by"] == limit && found["at_least"] == at_least, "{report}{found}");
    assert!(report.replace('\n', " ").contains(words), "{report}");
}

#[test]
fn no_rate_meets_an_slo_shorter_than_the_work() {
    let bench = Bench::new(&scenario(&[
        "workloads: [lock-only: { hold: 20ms }]",
        "slo: { response: 5ms, percentile: p50 }",
        "gates: []",
    ]));
    assert_limit(&search(&bench, &[]), "slo", false, "No: redis-lua misses the SLO even at");
}

mod slow {
    use std::fs;
    use std::os::unix::fs::PermissionsExt;
    use std::process::Command;
    use std::sync::atomic::{AtomicBool, Ordering};

    use super::{Bench, Value, assert_limit, bench, search};

    /// A disk that needs 40 ms for a log sync.
    const SLOW_DISK: &str = "int fdatasync(int fd) { usleep(40000); return fsync(fd); }";
    /// A server that needs 5 ms of CPU for each request.
    const SLOW_CPU: &str = "ssize_t read(int fd, void *to, size_t most) {
        for (clock_t start = clock(); clock() - start < CLOCKS_PER_SEC / 200;) {}
        return syscall(SYS_read, fd, to, most);
    }";

    /// Compiles `function` into a library for `LD_PRELOAD`, and returns its path.
    fn library(bench: &Bench, function: &str) -> String {
        let folder = bench.folder.path();
        let headers = "#include <sys/syscall.h>\n#include <time.h>\n#include <unistd.h>\n";
        fs::write(folder.join("slow.c"), format!("{headers}{function}\n")).unwrap();
        let mut cc = Command::new("cc");
        cc.args(["-shared", "-fPIC", "-o", "slow.so", "slow.c"]).current_dir(folder);
        assert!(cc.status().unwrap().success());
        folder.join("slow.so").display().to_string()
    }

    fn with_slow_redis(backend: &str, workloads: &str) -> (Bench, (Value, String)) {
        let bench = bench(&[
            &format!("backends: {{ {backend}: {{ managed: {{ binary: ./slow-redis }} }} }}"),
            workloads,
            "clients: { instances: 2, workers: 8 }",
        ]);
        let path = bench.folder.path().join("slow-redis");
        let library = library(&bench, SLOW_CPU);
        fs::write(&path, format!("#!/bin/sh\nLD_PRELOAD={library} exec redis-server \"$@\"\n"))
            .unwrap();
        fs::set_permissions(path, fs::Permissions::from_mode(0o755)).unwrap();
        let answer = search(&bench, &[]);
        (bench, answer)
    }

    /// Like `assert_limit`, but also accepts `host-cpu`: while other tests use all cores, no
    /// process gets a whole core, and the host really is the bottleneck.
    fn assert_cpu_limit(answer: &(Value, String), limit: &str, at_least: bool, words: &str) {
        if answer.0["limited_by"] == "host-cpu" {
            assert!(answer.0["utilisation"].as_f64() >= Some(0.9), "{}", answer.1);
            return assert_limit(answer, "host-cpu", true, "limited by this host's CPUs");
        }
        assert_limit(answer, limit, at_least, words);
    }

    #[test]
    fn lock_server_cpu_limits_capacity() {
        let (_, answer) =
            with_slow_redis("redis", "workloads: [lock-only: { pick: own, hold: 40ms }]");
        assert_cpu_limit(&answer, "server-cpu", false, "limited by server CPU");
    }

    #[test]
    fn resource_store_cpu_limits_capacity() {
        let sale = "workloads: [seckill: { items: 100, stock: 100000, work: 40ms }]";
        let (_, answer) = with_slow_redis("witness", sale);
        assert_cpu_limit(&answer, "resource-store", true, "limited by the resource store");
    }

    #[test]
    fn load_generator_cpu_limits_capacity() {
        let bench = bench(&[
            "strategies: [control-in-process]",
            "workloads: [lock-only: { pick: own }]",
            "clients: { instances: 1, workers: 8 }",
        ]);
        assert_cpu_limit(&search(&bench, &[]), "generator", true, "limited by the load generator");
    }

    /// Stops the competing threads, also after a panic.
    struct Stop<'a>(&'a AtomicBool);

    impl Drop for Stop<'_> {
        fn drop(&mut self) {
            self.0.store(true, Ordering::Relaxed);
        }
    }

    #[test]
    fn host_cpus_limit_capacity() {
        let bench = bench(&[
            "workloads: [lock-only: { pick: own }]",
            "clients: { instances: 8, workers: 8 }",
        ]);
        let done = AtomicBool::new(false);
        let answer = std::thread::scope(|scope| {
            let _stop = Stop(&done);
            for _ in 0..std::thread::available_parallelism().unwrap().get() * 2 {
                scope.spawn(|| {
                    while !done.load(Ordering::Relaxed) {
                        std::hint::spin_loop();
                    }
                });
            }
            search(&bench, &[])
        });
        assert_limit(&answer, "host-cpu", true, "limited by this host's CPUs");
    }

    #[test]
    fn slow_disk_limits_capacity() {
        let bench = bench(&[
            "strategies: [zookeeper-mutex]",
            "workloads: [lock-only: { pick: own, hold: 40ms }]",
            "lock: { lease: { renewed: 10s }, acquire-timeout: 2s }",
        ]);
        let library = library(&bench, SLOW_DISK);
        assert_limit(
            &search(&bench, &[("LD_PRELOAD", &library)]),
            "fsync",
            false,
            "limited by fsync",
        );
    }

    #[test]
    fn small_connection_pool_limits_capacity() {
        let bench = bench(&[
            "strategies: [redis-lua: { connections: { pool: 1 } }]",
            "workloads: [lock-only: { pick: own, hold: 40ms }]",
            "clients: { instances: 1, workers: 8 }",
            "network: { rtt: 30ms }",
        ]);
        assert_limit(&search(&bench, &[]), "connections", false, "limited by too few connections");
    }

    #[test]
    fn violations_from_a_short_lease_limit_capacity() {
        let bench = bench(&[
            "workloads: [lock-only: { hold: 60ms }]",
            "lock: { lease: 40ms, allow-short-lease: true }",
        ]);
        assert_limit(&search(&bench, &[]), "violation", false, "violation");
    }

    #[test]
    fn semaphore_permits_and_document_writers_limit_capacity() {
        for (strategy, workload) in [
            ("redisson-semaphore", "concurrency-limit: { limit: 2, work: 50ms }"),
            ("redisson-read-write-lock", "read-mostly: { reads: 0.2, work: 50ms }"),
        ] {
            let bench = bench(&[
                &format!("strategies: [{strategy}]"),
                &format!("workloads: [{workload}]"),
                "clients: { instances: 2, workers: 16 }",
            ]);
            assert_limit(&search(&bench, &[]), "hot-key", false, "limited by the hottest key");
        }
    }

    #[test]
    fn too_few_workers_limit_capacity() {
        let bench = bench(&["workloads: [lock-only: { pick: own, hold: 40ms }]"]);
        assert_limit(&search(&bench, &[]), "workers", true, "limited by too few workers");
    }
}
