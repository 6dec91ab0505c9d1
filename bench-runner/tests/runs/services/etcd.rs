//! Locks on etcd: managed and external clusters, unusable addresses, and faults.

use std::net::TcpListener;
use std::process::Command;

use etcd_client::{Client, Error};
use serde_json::Value;
use test_servers::{EtcdCluster, RedisServer, free_port};

use crate::support::faulted::{assert_harmless, counted, proved};
use crate::support::lists::non_empty;
use crate::support::{Bench, Ended, files, service_scenario};

fn scenario(more: &str) -> String {
    service_scenario("etcd", "etcd-mutex", more)
}

fn run(more: &str) -> (Bench, Ended) {
    let bench = Bench::new(&scenario(more));
    let ended = bench.run(&[]).ends();
    (bench, ended)
}

fn cell(bench: &Bench) -> Value {
    bench.run_json()["cells"][0].clone()
}

#[test]
fn managed_cluster_is_started_measured_and_stopped() {
    let (bench, ended) = run("");
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let run = bench.run_json();
    for number in 1..=3 {
        let server = &run["environment"]["servers"][format!("etcd-{number}")];
        assert_eq!((&server["managed"], &server["product"]), (&true.into(), &"etcd".into()));
        let settings = server["settings"].to_string();
        assert!(settings.contains("fsync=always"), "{server}");
        assert!(server["ready_ms"].is_u64(), "{server}");
    }
    let cell = cell(&bench);
    assert_eq!(cell["violations"]["mutual-exclusion"]["verdict"], "valid", "{cell:#}");
    // One transaction to acquire, and one deletion to release.
    assert!(cell["cost"]["commands_per_grant"].as_f64().unwrap() >= 2.0, "{}", cell["cost"]);
    for metric in ["bytes_per_grant", "syncs_per_grant", "sync_us_per_grant", "watches_per_grant"] {
        assert!(cell["cost"][metric].as_f64().unwrap() > 0.0, "{metric}: {}", cell["cost"]);
    }
    let session = &cell["options"]["strategy"]["session-ttl"];
    assert_eq!(session, "4s", "the lease is the length of the session");
    for (name, pid) in non_empty(run["environment"]["processes"].as_object().unwrap()) {
        let gone = !std::path::Path::new(&format!("/proc/{pid}")).exists();
        assert!(gone, "{name} still runs as {pid}");
    }
}

#[test]
fn external_cluster_is_used_and_keeps_other_keys() {
    let cluster = EtcdCluster::start(1);
    for key in ["lockbench", "lockbench:precious", "somebody"] {
        cluster.ask(async |client| client.put(key, "mine", None).await);
    }
    let (bench, ended) = run(&format!("backends: {{ etcd: \"{}\" }}", cluster.url()));
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let cell = cell(&bench);
    assert_eq!(cell["violations"]["mutual-exclusion"]["verdict"], "valid");
    assert_eq!(cell["violations"]["leak"]["verdict"], "valid", "{cell:#}");
    assert!(cell["cost"]["commands_per_grant"].is_null(), "others use it too");
    let warnings = bench.run_json()["warnings"].to_string();
    assert!(warnings.contains("whether servers fsync each write"), "{warnings}");
    let left: Vec<String> = cluster.keys().into_iter().map(|(key, _)| key).collect();
    assert_eq!(left, ["lockbench", "lockbench:precious", "somebody"]);
}

/// Runs against `address`, and asserts exit code 3 with `words` in the error.
fn refused(address: &str, words: &str) {
    let (bench, ended) = run(&format!("backends: {{ etcd: \"{address}\" }}"));
    assert_eq!(ended.code, Some(3), "{address}: {ended:?}");
    assert!(ended.stderr.contains(words), "{address}: no `{words}` in {ended:?}");
    assert!(ended.stderr.contains("etcd"), "the server is named: {ended:?}");
    assert!(!ended.stderr.contains("canary"), "no password is shown: {ended:?}");
    let files = files(bench.folder.path());
    assert!(!files.iter().any(|file| file.ends_with("trial.json")), "no load was started");
}

#[test]
fn address_without_etcd_is_rejected_before_any_load() {
    refused(&format!("etcd://127.0.0.1:{}", free_port()), "connection refused");
    let redis = RedisServer::start(&[]);
    let address = format!("etcd://127.0.0.1:{}", redis.port());
    refused(&address, "does not speak the etcd protocol");
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = silent.local_addr().unwrap().port();
    refused(&format!("etcd://127.0.0.1:{port}"), "no answer within 5 s");
}

/// Requests are spread over all members, so some try the dead one first.
#[test]
fn a_cluster_is_used_while_one_of_three_members_is_dead() {
    let mut cluster = EtcdCluster::start(3);
    cluster.stop(1);
    cluster.wait_for_all();
    let (bench, ended) = run(&format!("backends: {{ etcd: \"{}\" }}", cluster.url()));
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert_eq!(cell(&bench)["violations"]["mutual-exclusion"]["verdict"], "valid");
}

#[test]
fn a_cluster_without_a_quorum_is_refused() {
    let mut cluster = EtcdCluster::start(3);
    cluster.stop(1);
    cluster.stop(2);
    refused(&cluster.url(), "quorum");
}

/// Enables authentication, with `root` as the only user.
async fn enable_auth(client: &mut Client) -> Result<(), Error> {
    client.user_add("root", "canary", None).await?;
    client.role_add("root").await?;
    client.user_grant_role("root", "root").await?;
    client.auth_enable().await.map(|_| ())
}

#[test]
fn auth_errors_are_explained_and_the_printed_acl_suffices() {
    let cluster = EtcdCluster::start(1);
    let as_user = |user: &str| cluster.url().replace("etcd://", &format!("etcd://{user}@"));
    refused(&as_user("root:canary"), "authentication is disabled");
    cluster.ask(enable_auth);
    refused(&cluster.url(), "authentication required");
    refused(&as_user("root:canary-wrong"), "wrong user or password");
    let backends = format!("backends: {{ etcd: \"{}\" }}", as_user("root:canary"));
    let bench = Bench::new(&scenario(&backends));
    let printed = bench.command(&["plan", "scenario.yaml", "--acl"]).ends();
    assert_eq!(printed.code, Some(0), "{printed:?}");
    let endpoints = cluster.url().replace("etcd://", "");
    let commands = printed.stdout.lines().filter(|line| line.starts_with("etcdctl "));
    for (number, command) in commands.enumerate() {
        if number == 2 {
            // The user exists now, but has no permissions yet.
            refused(&as_user("lockbench:PASSWORD"), "has no write permission");
        }
        let words = command.split(' ').skip(1);
        let done = Command::new("etcdctl")
            .args(["--endpoints", &endpoints, "--user", "root:canary"])
            .args(words)
            .env("ETCDCTL_API", "3")
            .output()
            .expect("etcdctl is missing: apt-get install etcd-client");
        assert!(done.status.success(), "{command}: {done:?}");
    }
    let (_, ended) = run(&format!("backends: {{ etcd: \"{}\" }}", as_user("lockbench:PASSWORD")));
    assert_eq!(ended.code, Some(0), "{ended:?}");
}

#[test]
fn invalid_addresses_and_node_counts_are_rejected() {
    for (backend, words) in [
        ("{ managed: { nodes: 2 } }", "nodes"),
        ("\"redis://127.0.0.1:1\"", "must start with etcd://"),
        ("\"etcd://etcd.example.com:2379\"", "has no ceiling"),
        ("\"etcd://127.0.0.1:99999\"", "127.0.0.1:99999 has no port from 1 to 65535"),
    ] {
        let bench = Bench::new(&scenario(&format!("backends: {{ etcd: {backend} }}")));
        let ended = bench.command(&["plan", "scenario.yaml"]).ends();
        assert_eq!(ended.code, Some(2), "{backend}: {ended:?}");
        assert!(ended.stderr.contains(words), "{backend}: {ended:?}");
    }
}

#[test]
fn lock_survives_a_leader_kill_right_after_the_acquisition() {
    let fault = "kill-leader: { point: after-grant, at: 500ms, for: 500ms }";
    let text = crate::support::faulted::scenario("etcd-mutex", "300ms", fault);
    let text = text.replace("lease: 400ms", "lease: { renewed: 8s }");
    let (_bench, cell) = counted(2, &text);
    assert_eq!(proved(&cell), (1, 1), "{cell}");
    assert_harmless(&cell);
}

/// etcd-io/etcd#11457: the lock alone does not protect what is outside of etcd.
#[test]
fn pause_longer_than_the_session_breaks_the_lock_but_not_revision_fencing() {
    let bench = Bench::new(
        "name: paused
strategies: [etcd-mutex]
workloads:
  - seckill: { items: 1, stock: 100000, work: 5ms }
guards: [none, fence]
clients: { agents: 2, instances: 2, workers: 2 }
lock: { lease: { renewed: 1s }, patience: 5s }
faults:
  - pause-client: { point: before-write, at: 200ms, for: 4s }
warmup: 0ms
operations: 20
trials: 1
controls: false
gates: []
backends: { etcd: { managed: { nodes: 1 } } }
",
    );
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let run = bench.run_json();
    let [open, fenced] = run["cells"].as_array().unwrap().as_slice() else { panic!("two cells") };
    assert!(open["stale_writes"]["accepted"].as_u64().unwrap() > 0, "{open:#}");
    assert_eq!(fenced["stale_writes"]["accepted"], 0, "{fenced:#}");
    assert!(fenced["stale_writes"]["rejected"].as_u64().unwrap() > 0, "{fenced:#}");
    assert_eq!(fenced["damage"], 0, "{fenced:#}");
}
