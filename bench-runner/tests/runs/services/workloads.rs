//! ZooKeeper, etcd and PostgreSQL: every workload runs on them, and `clean` deletes what a killed run leaves.

use std::fs;
use std::time::Duration;

use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use serde_json::Value;
use test_servers::{EtcdCluster, PostgresServer, ZooKeeperEnsemble, eventually};

use crate::support::{Bench, alive};

/// `workload` with options that make it do its work within a short trial.
fn quick_workload(workload: &str) -> String {
    match workload {
        "cache-rebuild" => {
            "cache-rebuild: { keys: 1, expire-after: 20ms, rebuild: 2ms }".to_owned()
        }
        "scheduled-job" => "scheduled-job: { every: 20ms, work: 1ms }".to_owned(),
        other => other.to_owned(),
    }
}

/// The kinds of violation found in `cell`, except those that a busy machine can cause.
fn wrong(cell: &Value) -> Vec<&String> {
    let kinds = cell["violations"].as_object().unwrap().iter();
    let proved = kinds.filter(|(_, found)| found["count"].as_u64() > Some(0));
    proved
        .map(|(kind, _)| kind)
        .filter(|kind| !["starvation", "lost-wake-up"].contains(&kind.as_str()))
        .collect()
}

/// Runs `text` until `is_there` sees a lock, then kills the controller and its agents.
fn killed(text: &str, only: &str, is_there: &dyn Fn() -> bool) -> Bench {
    let bench = Bench::new(text);
    let running = bench.run(&["--only", only]);
    eventually("an agent holds a lock", || !running.agents().is_empty() && is_there());
    let agents = running.agents();
    let signal_agents = |signal| {
        let agents = agents.iter().map(|pid| Pid::from_raw(i32::try_from(*pid).unwrap()));
        agents.for_each(|agent| kill(agent, signal).unwrap());
    };
    // Stop the agents first, or they would release their locks when the controller dies.
    signal_agents(Signal::SIGSTOP);
    running.signal(Signal::SIGKILL);
    signal_agents(Signal::SIGKILL);
    running.ends();
    eventually("agents are gone", || !agents.iter().any(|pid| alive(*pid)));
    bench
}

#[test]
fn leftovers_of_a_killed_run_are_reported_and_cleaned_exactly() {
    let zookeeper = ZooKeeperEnsemble::single();
    let etcd = EtcdCluster::start(1);
    let postgres = PostgresServer::start();
    zookeeper.create("/lockbench:precious");
    etcd.ask(async |client| client.put("lockbench:precious", "mine", None).await);

    let nodes = || {
        let mut nodes = zookeeper.children("/");
        nodes.sort_unstable();
        nodes
    };
    let keys = || etcd.keys().into_iter().map(|(key, _)| key).collect::<Vec<_>>();
    let numbers =
        || postgres.ask("postgres", "SELECT objid::text FROM pg_locks WHERE locktype = 'advisory'");

    let text = format!(
        "name: killed
strategies: [zookeeper-mutex, etcd-mutex, postgres-advisory-lock]
workloads: [lock-only: {{ keys: 1, hold: 200ms }}]
clients: {{ instances: 2, workers: 2 }}
lock: {{ lease: {{ renewed: 60s }}, patience: 3s }}
warmup: 0ms
measure: 60s
trials: 1
controls: false
gates: []
backends:
  zookeeper: \"zookeeper://{}\"
  etcd: \"{}\"
  postgres: \"{}\"
",
        zookeeper.connect_string(),
        etcd.url(),
        postgres.url("postgres")
    );
    let short = text.replace("60s\ntrials", "100ms\ntrials").replace("killed", "short");

    let is_there: [(&str, &dyn Fn() -> bool); 3] = [
        ("zookeeper-mutex*", &|| nodes().len() > 2),
        ("etcd-mutex*", &|| keys().len() > 1),
        ("postgres-advisory-lock*", &|| !numbers().is_empty()),
    ];
    for (only, is_there) in is_there {
        let bench = killed(&text, only, is_there);
        fs::write(bench.folder.path().join("short.yaml"), &short).unwrap();
        let folder = bench.latest();

        let next_run = bench.command(&["run", "short.yaml", "--only", only]).ends();
        assert!(
            next_run.stderr.contains("was aborted") && next_run.stderr.contains("clean"),
            "{next_run:?}"
        );

        let cleaned = bench.command(&["clean", folder.to_str().unwrap()]).ends();
        assert_eq!(cleaned.code, Some(0), "{cleaned:?}");
        assert!(cleaned.stdout.contains("aborted: 1 trial;"), "{cleaned:?}");
        // PostgreSQL releases a lock when its holder disconnects.
        let none = cleaned.stdout.contains(": 0 locks");
        assert!(!none || only.starts_with("postgres"), "{cleaned:?}");

        assert_eq!(nodes(), ["lockbench:precious", "zookeeper"]);
        assert_eq!(keys(), ["lockbench:precious"]);
        assert_eq!(numbers(), [""; 0]);
    }
}

mod slow {
    use super::*;

    #[test]
    fn every_workload_runs_on_every_service() {
        // This workload needs permits, which a mutex does not have.
        let apart = "concurrency-limit";
        let names = workloads::catalog::WORKLOADS.iter().map(|entry| entry.name);
        let workloads: Vec<String> =
            names.filter(|name| *name != apart).map(quick_workload).collect();
        let bench = Bench::new(&format!(
            "name: services
strategies: [zookeeper-mutex, etcd-mutex, postgres-advisory-lock]
workloads: [{}]
variants:
  alone: {{}}
  several: {{ strategies: [zookeeper-semaphore], workloads: [{apart}] }}
clients: {{ instances: 2, workers: 2 }}
lock: {{ lease: {{ renewed: 10s }}, patience: 5s }}
warmup: 0ms
measure: 1s
trials: 1
controls: false
gates: []
backends: {{ zookeeper: {{ managed: {{ nodes: 1 }} }}, etcd: {{ managed: {{ nodes: 1 }} }} }}
",
            workloads.join(", ")
        ));

        let ended = bench.run(&[]).ends_within(Duration::from_mins(8));
        assert_eq!(ended.code, Some(0), "{ended:?}");

        let run = bench.run_json();
        let cells = run["cells"].as_array().unwrap();
        assert_eq!(cells.len(), workloads.len() * 3 + 1);
        for cell in cells {
            let id = cell["id"].as_str().unwrap();
            assert!(cell["outcomes"]["granted"].as_u64() > Some(0), "{id}: {cell}");
            // `etcd-mutex` unlocks on the first of two nested releases, as the upstream client does.
            if !id.starts_with("etcd-mutex.reentrant") {
                assert_eq!(wrong(cell), [""; 0], "{id}: {cell}");
            }
        }
    }
}
