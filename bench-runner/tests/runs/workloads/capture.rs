//! `lockbench profile` on the capture of a live Redis, and the replay of its scenario.

use std::fs;
use std::io::{BufRead as _, BufReader, Write as _};
use std::net::TcpStream;

use itertools::Itertools as _;
use serde_json::Value;
use test_servers::PATIENCE;

use crate::runs::drivers::cached;
use crate::runs::lifecycle::saved_runs::output;
use crate::support::replay::arrivals;
use crate::support::{Bench, files, single};

/// The commands that the server at `url` gets during `load`.
fn monitor(url: &str, load: impl FnOnce()) -> String {
    let connect = || TcpStream::connect(url.trim_start_matches("redis://").trim_end_matches('/'));
    let mut stream = BufReader::new(connect().unwrap());
    stream.get_mut().write_all(b"MONITOR\r\n").unwrap();
    let mut lines = stream.lines().map(Result::unwrap);
    assert_eq!(lines.next().unwrap(), "+OK");

    load();
    connect().unwrap().write_all(b"ECHO the-end\r\n").unwrap();
    lines.take_while(|line| !line.contains("the-end")).map(|line| line + "\n").collect()
}

#[test]
fn the_scenario_of_a_capture_replays_its_requests() {
    let server = test_servers::RedisServer::start(&[]);
    let backends = format!(
        "backends: {{ redis: {{ address: '{}', ceiling: {{ operations: 4000/s, connections: 100 }} }} }}",
        server.url()
    );
    let scenario = single::scenario(&[
        &backends,
        "strategies: [redisson-lock]",
        "workloads: [lock-only: { keys: 3, hold: 5ms }]",
        "load: [crowd: { users: 60, within: 1s }]",
        "lock: { lease: 50s, acquire-timeout: 50s }",
    ]);
    let bench = cached(&scenario.replace("measure: 1s\n", ""));
    let capture = monitor(&server.url(), || drop(output(&bench, &["run", "scenario.yaml"], 0)));
    fs::write(bench.folder.path().join("capture.txt"), capture).unwrap();

    let arguments = ["profile", "capture.txt", "--scenario", "sale.yaml", "--format", "json"];
    let found: Value = serde_json::from_str(&output(&bench, &arguments, 0)).unwrap();
    let family = &found["families"][0];
    assert!(family["client"] == "redisson" && family["lease_ms"] == 50_000, "{found}");
    assert!(family["hold"]["count"].as_u64() >= Some(60), "{found}");
    assert!(family["hold"]["max_ms"].as_f64() >= Some(5.0), "{found}");
    output(&bench, &arguments, 2);

    let path = bench.folder.path().join("sale.yaml");
    let once = "trials: 1\ncontrols: false\nserver-warmup: 0s\nwarmup: 0s\ngates: []\n";
    fs::write(&path, fs::read_to_string(&path).unwrap() + once).unwrap();
    test_servers::reserve_jvm_slot();
    let ended = bench.command(&["run", "sale.yaml"]).ends_within(20 * PATIENCE);
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let cell = &bench.cells(1)[0];
    assert_eq!(cell["strategy"], "java-redisson");
    assert_eq!(family["requests"], arrivals(&bench, cell).len());
    assert!(files(&bench.latest()).iter().all(|file| !file.ends_with("capture.txt")));
}

#[test]
fn every_captured_client_gets_a_valid_scenario_and_every_format_its_lock() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/replay/tests/captures/redis-7.0");
    let bench = Bench::new("");
    for (prefix, expected) in [
        ("lock:item", "- java-redisson "),
        ("once", "acquire-timeout: 0s"),
        ("dog", "lease: { renewed: 900ms }"),
        ("short", "allow-short-lease: true"),
        ("fair", "- java-redisson: { kind: fair } "),
        ("spin", "- redis-lua: { retry: { fixed: 100ms } }"),
        ("py_lock", "- redis-lua: { retry: { fixed: 10"),
        ("quorum", "- redlock: { retry: { jitter:"),
    ] {
        let select = format!("zgrep -h '[\"{{]{prefix}[:_]' {folder}/node$n.txt.gz > {prefix}$n");
        let nodes = if prefix == "quorum" { "1 2 3" } else { "1" };
        let profile = format!("lockbench profile {prefix}? --scenario {prefix}.yaml");
        let script = format!(
            "for n in {nodes}; do {select}; done; {profile} && lockbench plan {prefix}.yaml"
        );
        let ended = bench.shell(&script).ends();
        assert_eq!(ended.code, Some(0), "{ended:?}");

        let scenario =
            fs::read_to_string(bench.folder.path().join(format!("{prefix}.yaml"))).unwrap();
        assert!(scenario.contains(expected), "{scenario}");
    }

    for format in ["text", "markdown", "csv", "json", "html"] {
        let report = output(&bench, &["profile", "short1", "--format", format, "--lang", "zh"], 0);
        assert!(report.contains("short:"), "{report}");
    }
}

#[test]
fn a_lease_of_30_seconds_is_fixed_if_a_long_hold_had_no_renewal() {
    let bench = Bench::new("");
    for (seconds, expected) in [
        (2, "lease: { renewed: 30s }   # a guess"),
        (12, "lease: 30s\n  acquire-timeout"),
        (34, "lease: 30s\n  allow-short-lease"),
    ] {
        let hold = r#""lock:7" "11111111-2222-3333-4444-555555555555:1""#;
        let owner = hold.split_once(' ').unwrap().1;
        let acquire = [
            format!(r#"[0 192.0.2.1:5000] "EVALSHA" "aa" "1" "lock:7" "30000" {owner}"#),
            r#"[0 lua] "exists" "lock:7""#.to_owned(),
            format!(r#"[0 lua] "hincrby" {hold} "1""#),
            r#"[0 lua] "pexpire" "lock:7" "30000""#.to_owned(),
        ];
        let mut release = vec![
            format!(
                r#"[0 192.0.2.1:5000] "EVALSHA" "bb" "2" "lock:7" "redisson_lock__channel:{{lock:7}}" "0" "30000" {owner}"#
            ),
            format!(r#"[0 lua] "hexists" {hold}"#),
        ];
        if seconds < 30 {
            release.push(format!(r#"[0 lua] "hincrby" {hold} "-1""#));
            release.push(r#"[0 lua] "del" "lock:7""#.to_owned());
        }
        let lines = [(0, &acquire[..]), (seconds, &release)].map(|(at, lines)| {
            lines.iter().map(|line| format!("{}.000000 {line}", 1_700_000_000 + at)).join("\n")
        });
        fs::write(bench.folder.path().join("capture.txt"), lines.join("\n") + "\n").unwrap();

        let name = format!("{seconds}.yaml");
        output(&bench, &["profile", "capture.txt", "--scenario", &name], 0);
        let scenario = fs::read_to_string(bench.folder.path().join(name)).unwrap();
        assert!(scenario.contains(expected), "{scenario}");
    }
}

#[test]
fn a_scenario_has_only_the_slo_that_the_user_gave() {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/replay/tests/captures/redis-7.0");
    let bench = Bench::new("");
    let slo_of = |name: &str, flags: &[&str]| {
        let profile = ["profile", &format!("{folder}/node1.txt.gz"), "--scenario", name];
        output(&bench, &[&profile, flags].concat(), 0);
        let text = fs::read_to_string(bench.folder.path().join(name)).unwrap();
        text.lines().find(|line| line.starts_with("slo:")).map(str::to_owned)
    };
    assert_eq!(slo_of("a.yaml", &[]), None);
    assert_eq!(
        slo_of("b.yaml", &["--slo", "2s"]).unwrap(),
        "slo: { response: 2s, percentile: p99 }"
    );
}

#[test]
fn a_local_queue_leaves_the_slo_and_its_gate_unknown() {
    let bench = Bench::new(
        "name: queue\nstrategies: [redis-lua]\nworkloads: [lock-only]\nload: [replay: { file: c.txt }]
slo: { response: 10s }\ngates: [slo-attainment >= 50%]\ntrials: 1\ncontrols: false\nwarmup: 0s
server-warmup: 0s\n",
    );
    let line =
        |at_us: u32, command| format!("1700000000.{at_us:06} [0 192.0.2.1:5000] {command}\n");
    let hold = |index: u32| {
        line(10_100 * index, r#""SETNX" "k" "1""#) + &line(10_100 * index + 10_000, r#""DEL" "k""#)
    };
    let capture = (0..20).map(hold).join("") + &line(900_000, r#""PING""#);
    fs::write(bench.folder.path().join("c.txt"), capture).unwrap();

    let ended = bench.run(&[]).ends();
    let report = ended.stdout.split_whitespace().join(" ");
    assert!(report.contains("is not confirmed") && report.contains("a local queue"), "{report}");
    assert_ne!(ended.code, Some(0), "{report}");
}
