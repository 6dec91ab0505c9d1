//! `run --metrics-address`: the page while a run is under way.

use std::net::{TcpListener, TcpStream};
use std::time::Duration;

use nix::sys::signal::Signal;
use test_servers::within;

use crate::support::metrics::{announced, get, value};
use crate::support::{Bench, Running};

const SCENARIO: &str = "name: watched
strategies: [redis-lua]
workloads: [ lock-only: { keys: 1, pick: uniform, hold: 1ms } ]
clients: { agents: 1, instances: 1, workers: 2 }
warmup: 0ms
measure: 400ms
trials: 30
controls: false
gates: []
";

const TIMEOUT: Duration = Duration::from_secs(30);

fn stop(running: Running) {
    running.signal(Signal::SIGINT);
    assert_eq!(running.ends().code, Some(130));
}

#[test]
fn running_benchmark_exposes_progress_and_metrics() {
    let bench = Bench::new(SCENARIO);
    let running = bench.run(&["--metrics-address", "127.0.0.1:0"]);
    let address = announced(&bench);
    let mut page = String::new();
    within(TIMEOUT, "a cell has figures", || {
        let (head, body) = get(address, "/metrics");
        assert!(head.starts_with("HTTP/1.1 200 "), "{head}");
        assert!(head.contains("application/openmetrics-text; version=1.0.0"), "{head}");
        assert!(body.ends_with("# EOF\n") && body.matches("# EOF").count() == 1, "{body}");
        assert_eq!(value(&body, "lockbench_progress_trials"), Some(30.0), "{body}");
        page = body;
        value(&page, "lockbench_throughput").is_some()
    });
    assert!(value(&page, "lockbench_progress_trial").unwrap() >= 1.0, "{page}");
    assert!(value(&page, "lockbench_progress_grants_total").unwrap() > 0.0, "{page}");
    assert_eq!(value(&page, "lockbench_partial"), Some(1.0), "{page}");
    assert!(page.contains("lockbench_progress_now_info{trial=\"redis-lua."), "{page}");
    assert!(get(address, "/").0.starts_with("HTTP/1.1 404 "));
    stop(running);
}

#[test]
fn metrics_endpoint_closes_when_the_run_ends() {
    let bench = Bench::new(&SCENARIO.replace("trials: 30", "trials: 2"));
    let running = bench.run(&["--metrics-address", "127.0.0.1:0"]);
    let address = announced(&bench);
    assert_eq!(running.ends().code, Some(0));
    assert!(TcpStream::connect(address).is_err());
}

#[test]
fn a_port_that_is_taken_stops_the_run_before_it_begins() {
    let taken = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = taken.local_addr().unwrap().to_string();
    let bench = Bench::new(SCENARIO);
    let ended = bench.run(&["--metrics-address", &address]).ends();
    assert_eq!(ended.code, Some(3), "{ended:?}");
    assert!(ended.stderr.contains(&format!("cannot serve metrics at {address}")), "{ended:?}");
    assert!(!bench.folder.path().join("runs").exists());
}

#[test]
fn address_without_a_port_is_a_usage_error() {
    let bench = Bench::new(SCENARIO);
    let ended = bench.run(&["--metrics-address", "localhost"]).ends();
    assert_eq!(ended.code, Some(2), "{ended:?}");
    assert!(ended.stderr.contains("--metrics-address"), "{ended:?}");
}
