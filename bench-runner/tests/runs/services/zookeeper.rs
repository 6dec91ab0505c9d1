//! Locks on ZooKeeper: managed and external ensembles, and unusable addresses.

use std::io::{Read, Write, copy};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::time::Duration;

use serde_json::Value;
use test_servers::{RedisServer, ZooKeeperEnsemble, free_port};

use crate::support::lists::non_empty;
use crate::support::{Bench, Ended, files, json, promised, service_scenario};

fn scenario(more: &str) -> String {
    service_scenario("zookeeper", "zookeeper-mutex", more)
}

fn run(more: &str) -> (Bench, Ended) {
    let bench = Bench::new(&scenario(more));
    let ended = bench.run(&[]).ends();
    (bench, ended)
}

fn exclusion(cell: &Value) -> &Value {
    &cell["violations"]["mutual-exclusion"]["verdict"]
}

fn cell(bench: &Bench) -> Value {
    bench.run_json()["cells"][0].clone()
}

#[test]
fn managed_ensemble_is_started_measured_and_stopped() {
    let (bench, ended) = run("");
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let run = bench.run_json();
    for number in 1..=3 {
        let server = &run["environment"]["servers"][format!("zookeeper-{number}")];
        assert_eq!((&server["managed"], &server["product"]), (&true.into(), &"zookeeper".into()));
        let settings = server["settings"].as_array().unwrap();
        assert!(settings.contains(&"forceSync=yes".into()), "{server}");
        let ready = Duration::from_millis(server["ready_ms"].as_u64().unwrap());
        assert!(!ready.is_zero() && ready < promised(5), "{server}");
    }
    let cell = cell(&bench);
    assert_eq!(exclusion(&cell), "valid", "{cell:#}");
    // A queue lock needs at least two requests to acquire and one to release.
    assert!(cell["cost"]["commands_per_grant"].as_f64().unwrap() >= 3.0, "{}", cell["cost"]);
    // A majority syncs each change to disk, and waiters are notified by watches.
    for metric in ["syncs_per_grant", "watches_per_grant"] {
        assert!(cell["cost"][metric].as_f64().unwrap() > 0.0, "{metric}: {}", cell["cost"]);
    }
    assert!(cell["cost"]["sync_us_per_grant"].is_number(), "{}", cell["cost"]);
    let session = &cell["options"]["strategy"]["session-timeout"];
    assert_eq!(session, "4s", "the lease is the timeout of the session");
    for (name, pid) in non_empty(run["environment"]["processes"].as_object().unwrap()) {
        let gone = !std::path::Path::new(&format!("/proc/{pid}")).exists();
        assert!(gone, "{name} still runs as {pid}");
    }
}

#[test]
fn external_ensemble_is_used_and_keeps_other_nodes() {
    let ensemble = ZooKeeperEnsemble::start(1, Duration::from_millis(200));
    ensemble.create("/somebody");
    let (bench, ended) =
        run(&format!("backends: {{ zookeeper: \"zookeeper://{}\" }}", ensemble.connect_string()));
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert_eq!(exclusion(&cell(&bench)), "valid");
    let warnings = bench.run_json()["warnings"].to_string();
    assert!(warnings.contains("whether servers fsync each write"), "{warnings}");
    let mut left = ensemble.children("/");
    left.sort_unstable();
    assert_eq!(left, ["somebody", "zookeeper"]);
}

#[test]
fn negotiated_session_timeout_is_reported_and_used_by_the_checkers() {
    // By default, the shortest session is two ticks of two seconds.
    let ensemble = ZooKeeperEnsemble::start(1, Duration::from_secs(2));
    let backends =
        format!("backends: {{ zookeeper: \"zookeeper://{}\" }}", ensemble.connect_string());
    let bench = Bench::new(&scenario(&backends).replace("renewed: 4s", "renewed: 1s"));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert!(
        ended.stdout.contains("session timeout of 4.00s instead of the requested 1.00s"),
        "{ended:?}"
    );
    let cell = cell(&bench);
    let timeout = &cell["session_timeout"];
    assert_eq!(
        (&timeout["granted_us"], &timeout["asked_us"]),
        (&4_000_000.into(), &1_000_000.into())
    );
    let trial = format!("cells/{}/1/trial.json", cell["id"].as_str().unwrap());
    let checks = json(&bench.latest().join(trial))["checks"].to_string();
    assert!(checks.contains("{\"bound_ns\":6250000000}"), "{checks}");
}

/// Runs against `address`, and asserts exit code 3 with `words` in the error.
fn refused(address: &str, words: &str) {
    let (bench, ended) = run(&format!("backends: {{ zookeeper: \"zookeeper://{address}\" }}"));
    assert_eq!(ended.code, Some(3), "{address}: {ended:?}");
    assert!(ended.stderr.contains(words), "{address}: no `{words}` in {ended:?}");
    assert!(ended.stderr.contains("zookeeper"), "the server is named: {ended:?}");
    assert!(!ended.stderr.contains("canary"), "no password is shown: {ended:?}");
    let files = files(bench.folder.path());
    assert!(!files.iter().any(|file| file.ends_with("trial.json")), "no load was started");
}

#[test]
fn unusable_address_is_rejected_before_any_load() {
    let ensemble = ZooKeeperEnsemble::start(1, Duration::from_millis(200));
    refused(&format!("{}/nowhere", ensemble.connect_string()), "does not exist; create it");
    refused(&format!("127.0.0.1:{}", free_port()), "connection refused");
    // Redis waits for a line ending that never comes.
    let redis = RedisServer::start(&[]);
    refused(&format!("127.0.0.1:{}", redis.port()), "check that ZooKeeper is listening");
    let chatty = mock_server(|_, client| {
        let _ = client.write_all(b"HTTP/1.1 400 Bad Request\r\n\r\n");
    });
    refused(&chatty, "not a ZooKeeper server");
}

#[test]
fn an_ensemble_without_a_quorum_is_refused() {
    let mut ensemble = ZooKeeperEnsemble::start(3, Duration::from_millis(200));
    ensemble.servers()[1].stop();
    ensemble.servers()[2].stop();
    refused(&ensemble.connect_string(), "quorum");
}

#[test]
fn printed_acl_suffices_and_does_not_affect_other_users() {
    let ensemble = ZooKeeperEnsemble::start(1, Duration::from_millis(200));
    let at = ensemble.connect_string();
    let bench = Bench::new(&scenario(&format!("backends: {{ zookeeper: \"zookeeper://{at}\" }}")));
    let printed = bench.command(&["plan", "scenario.yaml", "--acl"]).ends();
    assert_eq!(printed.code, Some(0), "{printed:?}");
    let answer = ensemble.first().type_in(&printed.stdout);
    assert!(answer.contains("Created /lockbench"), "{printed:?}: {answer}");
    let address = format!("lockbench:PASSWORD@{at}/lockbench");
    assert!(printed.stderr.contains(&format!("address: zookeeper://{address}")), "{printed:?}");
    let (bench, ended) = run(&format!("backends: {{ zookeeper: \"zookeeper://{address}\" }}"));
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert_eq!(exclusion(&cell(&bench)), "valid");
    refused(&address.replace("PASSWORD", "canary"), "the user may not create nodes");
    // The rest of the tree is still open to other clients.
    ensemble.create("/somebody");
}

/// Starts a mock server and returns its address. `answer` gets the first four bytes of each client, and its stream.
fn mock_server(answer: impl Fn([u8; 4], &mut TcpStream) + Clone + Send + 'static) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    std::thread::spawn(move || {
        for mut client in listener.incoming().flatten() {
            let answer = answer.clone();
            std::thread::spawn(move || {
                let mut word = [0; 4];
                if client.read_exact(&mut word).is_ok() {
                    answer(word, &mut client);
                }
                let _ = client.shutdown(Shutdown::Both);
            });
        }
    });
    address
}

#[test]
fn ensemble_without_srvr_is_used_with_a_warning() {
    let ensemble = ZooKeeperEnsemble::start(1, Duration::from_millis(200));
    let port = ensemble.first().port();
    // Some versions, and compatible servers, can also disable the `srvr` command.
    let without_srvr = mock_server(move |word, client| {
        if &word == b"srvr" {
            let _ = client.write_all(b"srvr is not executed because it is not in the whitelist.\n");
            return;
        }
        let mut server = TcpStream::connect(("127.0.0.1", port)).unwrap();
        server.write_all(&word).unwrap();
        let mut from = server.try_clone().unwrap();
        let mut to = client.try_clone().unwrap();
        std::thread::spawn(move || {
            let _ = copy(&mut from, &mut to);
            to.shutdown(Shutdown::Both)
        });
        let _ = copy(client, &mut server);
        let _ = server.shutdown(Shutdown::Both);
    });
    let server = format!("address: \"zookeeper://{without_srvr}\", disposable: true");
    let (bench, ended) = run(&format!("backends: {{ zookeeper: {{ {server} }} }}"));
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert_eq!(exclusion(&cell(&bench)), "valid");
    let run = bench.run_json();
    assert!(run["environment"]["servers"]["zookeeper-1"]["version"].is_null());
    let warnings = run["warnings"].to_string();
    assert!(warnings.contains("does not answer `srvr`"), "{warnings}");
}

#[test]
fn invalid_addresses_and_node_counts_are_rejected() {
    for (backend, words) in [
        ("{ managed: { nodes: 2 } }", "nodes"),
        ("\"redis://127.0.0.1:1\"", "must start with zookeeper://"),
        ("\"zookeeper://zk.example.com:2181\"", "has no ceiling"),
        ("\"zookeeper://127.0.0.1:99999\"", "127.0.0.1:99999 has no port from 1 to 65535"),
        ("{ managed: {}, disposable: true }", "does not apply to a managed server"),
    ] {
        let bench = Bench::new(&scenario(&format!("backends: {{ zookeeper: {backend} }}")));
        let ended = bench.command(&["plan", "scenario.yaml"]).ends();
        assert_eq!(ended.code, Some(2), "{backend}: {ended:?}");
        assert!(ended.stderr.contains(words), "{backend}: {ended:?}");
    }
}
