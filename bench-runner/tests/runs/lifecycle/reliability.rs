//! Failures during a run: their exit codes, their messages and what is saved.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, Instant};
use std::{fs, thread};

use bench_runner::planning;
use bench_runner::run::audits::Audits;
use bench_runner::run::execute::{Order, execute};
use bench_runner::scenario::Scenario;
use history::HEADER_BYTES;
use history::event::{Event, EventKind, StepOutcome};
use nix::sys::signal::{Signal, kill};
use nix::unistd::Pid;
use plan::Chosen;
use reports::model::View;
use reports::reporters::REPORTERS;
use serde_json::Value;
use strategies::clock::Moment;
use system::exit::Exit;
use system::signals::Signals;
use test_servers::{PATIENCE, RedisServer, try_ask, within};
use tokio::runtime::Builder;
use tokio::task::JoinSet;
use trials::trial::progress::Loudness;

use crate::support::faulted::final_acquisitions;
use crate::support::{Bench, Running, files, json, promised, single};

const CANARY: &str = "canary-91c7e2";

/// One cell of `redis-lua` on an external server.
fn scenario(address: &str, measure: &str) -> String {
    format!(
        "name: reliability
strategies: [redis-lua]
workloads:
  - lock-only: {{ keys: 2, hold: 1ms }}
clients: {{ instances: 2, workers: 3 }}
lock: {{ lease: 500ms, patience: 100ms }}
warmup: 0ms
measure: {measure}
trials: 1
controls: false
gates: []
backends:
  redis: {{ address: \"{address}\" }}
"
    )
}

/// Like `scenario`, with a lease that outlasts any stall of a busy machine, so that violations come from the server.
fn steady(address: &str, measure: &str) -> String {
    scenario(address, measure).replace("lease: 500ms", "lease: 5s")
}

/// Waits until the server has seen more releases than agent start-up alone causes.
fn under_load(server: &RedisServer, running: &Running) {
    within(PATIENCE, "agents carry load", || {
        !running.agents().is_empty() && server.calls_of("evalsha") >= 100
    });
}

fn cell(bench: &Bench) -> Value {
    bench.run_json()["cells"][0].clone()
}

fn outcome(cell: &Value, name: &str) -> u64 {
    cell["outcomes"][name].as_u64().unwrap()
}

/// The events of the first trial of the only cell.
fn events(bench: &Bench) -> Vec<Event> {
    let run = bench.latest();
    let id = cell(bench)["id"].as_str().unwrap().to_owned();
    let events = bench.command(&["history", run.to_str().unwrap(), &id]).ends().stdout;
    events.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
}

/// CPU seconds of a process and the children that it waited for.
fn cpu_seconds(pid: u32) -> f64 {
    let stat = fs::read_to_string(format!("/proc/{pid}/stat")).unwrap_or_default();
    let fields: Vec<&str> = stat.rsplit(')').next().unwrap_or("").split_whitespace().collect();
    let ticks: f64 =
        fields.get(11..13).into_iter().flatten().filter_map(|f| f.parse::<f64>().ok()).sum();
    ticks / 100.0
}

#[test]
fn killed_server_gives_a_partial_run_without_a_busy_loop() {
    let server = RedisServer::start(&[]);
    let bench = Bench::new(&scenario(&server.url(), "4s"));
    let running = bench.run(&[]);
    under_load(&server, &running);
    kill(Pid::from_raw(server.pid().try_into().unwrap()), Signal::SIGKILL).unwrap();
    let agents = running.agents();
    let before: f64 = agents.iter().map(|pid| cpu_seconds(*pid)).sum();
    let mut after = before;
    within(PATIENCE, "agents have ended", || {
        let now: f64 = agents.iter().map(|pid| cpu_seconds(*pid)).sum();
        after = after.max(now);
        running.agents().is_empty()
    });
    // Four seconds at less than one core.
    assert!(after - before < 4.0, "{} s of CPU", after - before);
    let ended = running.ends();
    assert_eq!(ended.code, Some(4), "{ended:?}");
    assert!(ended.stderr.contains("redis stopped responding"), "{ended:?}");
    let cell = cell(&bench);
    assert!(outcome(&cell, "granted") > 0 && outcome(&cell, "error") > 0, "{}", cell["outcomes"]);
    assert!(cell["errors"]["unreachable"].as_u64() > Some(0), "{}", cell["errors"]);
}

#[test]
fn every_worker_reconnects_to_a_restarted_server() {
    let server = RedisServer::start(&[]);
    let port = server.port();
    let url = server.url();
    let bench = Bench::new(&scenario(&url, "8s").replace("keys: 2", "pick: own"));
    let running = bench.run(&[]);
    under_load(&server, &running);
    drop(server);
    let back = RedisServer::start_at(port);
    let returned = Moment::now().0;
    let ended = running.ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let cell = cell(&bench);
    let errors = outcome(&cell, "error") + outcome(&cell, "unknown");
    assert!(outcome(&cell, "granted") > 0 && errors > 0, "{}", cell["outcomes"]);
    let granted = cell["series"][0]["granted"].as_array().unwrap();
    assert!(final_acquisitions(&cell) > 0, "grants in the end: {granted:?}");
    let granted = |event: &Event| {
        let answer = (event.kind, event.outcome);
        answer == (EventKind::AcquireReturn, StepOutcome::Ok) && event.at > returned
    };
    let events = events(&bench);
    let alive = events.iter().filter(|event| granted(event)).map(|event| event.op.worker());
    assert_eq!(alive.collect::<BTreeSet<_>>(), (0..6).collect(), "all workers live");
    drop(back);
}

#[test]
fn flushed_scripts_are_reloaded_without_errors() {
    let server = RedisServer::start(&[]);
    let bench = Bench::new(&steady(&server.url(), "5s"));
    let running = bench.run(&[]);
    under_load(&server, &running);
    server.ask::<()>(&["SCRIPT", "FLUSH"]);
    let ended = running.ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let cell = cell(&bench);
    assert_eq!(outcome(&cell, "error") + outcome(&cell, "unknown"), 0, "{}", cell["outcomes"]);
    assert_eq!(cell["verdict"], "valid");
    let reloaded: u64 = json(&first_trial(&bench))["agents"]
        .as_array()
        .unwrap()
        .iter()
        .map(|agent| agent["scripts_reloaded"].as_u64().unwrap())
        .sum();
    assert!(reloaded >= 1, "the reload is counted");
}

#[test]
fn worker_panic_gives_a_partial_run_and_other_workers_continue() {
    let server = RedisServer::start(&[]);
    let text = scenario(&server.url(), "3s");
    let mut plan = planning::plan(&Scenario::parse("s.yaml", &text, &|_| None)).unwrap();
    // A mutant, which no scenario can select: its bug panics one worker of each instance.
    plan.cells[0].strategy = Chosen { name: "mutant-panics".to_owned(), options: Value::Null };
    let folder = tempfile::tempdir().unwrap();
    let order = Order {
        plan: &plan,
        scenario: &text,
        out: Some(folder.path()),
        resume: None,
        metrics: None,
        jobs: 1,
        loudness: Loudness::Quiet,
        program: env!("CARGO_BIN_EXE_lockbench").into(),
    };
    let exit = Builder::new_current_thread().enable_all().build().unwrap().block_on(async {
        let mut listeners = JoinSet::new();
        let signals = Signals::listen(&mut listeners).unwrap();
        Box::pin(execute(order, &Audits::default(), signals, View::default(), None)).await.unwrap()
    });
    assert_eq!((exit, exit.code()), (Exit::Partial, 4));
    let run = json(&folder.path().join("latest/run.json"));
    assert_eq!(run["partial"], true);
    assert!(run["warnings"].to_string().contains("1 worker of agent 0 panicked"), "{run}");
    // One worker of an instance panics on its twentieth attempt.
    assert!(outcome(&run["cells"][0], "granted") > 40, "{}", run["cells"][0]["outcomes"]);
}

#[test]
fn soft_open_file_limit_is_raised() {
    let server = RedisServer::start(&[]);
    let text = scenario(&server.url(), "1s").replace("workers: 3", "workers: 60");
    let bench = Bench::new(&text.replace("keys: 2", "pick: own"));
    let mut command = Command::new("sh");
    let script = "ulimit -Sn 64 && exec \"$0\" \"$@\"";
    command.args(["-c", script, env!("CARGO_BIN_EXE_lockbench")]);
    let ended = bench.start(&mut command, &[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    assert!(bench.run_json()["environment"]["open_files"][0].as_u64() > Some(120));
    let cell = cell(&bench);
    assert!(outcome(&cell, "granted") > 0, "{}", cell["outcomes"]);
    assert_eq!(cell["errors"], serde_json::json!({}), "no file that is missing looks like a lock");
}

#[test]
fn lagging_generator_is_reported_as_saturated() {
    let server = RedisServer::start(&[]);
    let gates = "load: [constant: { rate: 200/s }]\ngates: [\"response.p99 < 10m\"]";
    let bench = Bench::new(&scenario(&server.url(), "8s").replace("gates: []", gates));
    let running = bench.run(&[]);
    under_load(&server, &running);
    // Operations scheduled during the pause start late, through no fault of the lock.
    let agents = running.agents();
    let signal_all = |signal: Signal| {
        for pid in &agents {
            kill(Pid::from_raw((*pid).try_into().unwrap()), signal).unwrap();
        }
    };
    signal_all(Signal::SIGSTOP);
    let until = Instant::now() + Duration::from_secs(1);
    within(PATIENCE, "they have stood still for long enough", || Instant::now() > until);
    signal_all(Signal::SIGCONT);
    let ended = running.ends();
    assert_eq!(ended.code, Some(1), "{ended:?}");
    let run = bench.run_json();
    assert_eq!(run["cells"][0]["saturated"]["generator"], true, "{}", run["cells"][0]);
    let measured = run["gates"][0]["details"][0]["measured"].as_str().unwrap();
    assert!(measured.contains("the load generator was saturated"), "{measured}");
    assert!(ended.stdout.contains("generator saturated: pacer-lag p99"), "{}", ended.stdout);
}

#[test]
fn a_stalled_agent_loses_no_wake_up() {
    let server = RedisServer::start(&[]);
    // The lock is nearly always free, while the workers that have missed it sleep.
    let bench = Bench::new(&single::scenario(&[
        "strategies: [redis-lua: { retry: { fixed: 20ms } }]",
        "workloads: [lock-only: { keys: 1, hold: 1ms }]",
        "clients: { instances: 1, workers: 8 }",
        "load: [closed: { think: 20ms }]",
        "lock: { lease: 1m, acquire-timeout: 1m }",
        &format!("backends: {{ redis: '{}' }}", server.url()),
        "measure: 8s",
    ]));
    let running = bench.run(&[]);
    under_load(&server, &running);
    let agents = running.agents();
    for (signal, millis) in [(Signal::SIGSTOP, 500), (Signal::SIGCONT, 100)].repeat(8) {
        // On a slow machine, the trial may be over.
        for pid in &agents {
            _ = kill(Pid::from_raw(pid.cast_signed()), signal);
        }
        let until = Instant::now() + Duration::from_millis(millis);
        within(PATIENCE, "that has lasted for long enough", || Instant::now() > until);
    }

    let ended = running.ends();
    let found = &bench.cells(1)[0]["violations"]["lost-wake-up"];
    assert!(found["count"] == 0 && found["exposures"].as_u64() > Some(0), "{found}: {ended:?}");
}

/// Applies `spoil` to the server under load, and asserts that its rejections count as errors, never as successes.
fn refuses(spoil: impl FnOnce(&RedisServer)) {
    let server = RedisServer::start(&["--lua-time-limit", "50"]);
    let bench = Bench::new(&steady(&server.url(), "5s"));
    let running = bench.run(&[]);
    under_load(&server, &running);
    spoil(&server);
    let ended = running.ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let cell = cell(&bench);
    assert!(outcome(&cell, "granted") > 0, "{}", cell["outcomes"]);
    assert!(outcome(&cell, "error") > 0, "{}", cell["outcomes"]);
    assert!(cell["errors"]["refused"].as_u64() > Some(0), "{}", cell["errors"]);
    assert_ne!(cell["verdict"], "violated", "{cell}");
}

#[test]
fn out_of_memory_rejections_count_as_errors() {
    refuses(|server| server.ask(&["CONFIG", "SET", "maxmemory", "1"]));
}

#[test]
fn read_only_replica_rejections_count_as_errors() {
    let other = RedisServer::start(&[]);
    refuses(|server| server.ask(&["REPLICAOF", "127.0.0.1", &other.port().to_string()]));
}

#[test]
fn too_few_replicas_rejections_count_as_errors() {
    refuses(|server| server.ask(&["CONFIG", "SET", "min-replicas-to-write", "3"]));
}

#[test]
fn failed_snapshot_rejections_count_as_errors() {
    refuses(|server| {
        server.ask::<()>(&["CONFIG", "SET", "save", "1 1"]);
        fs::remove_dir_all(server.folder()).unwrap();
        within(PATIENCE, "a snapshot has failed", || {
            // This fails if a snapshot is already in progress.
            let _ = server.try_ask::<String>(&["BGSAVE"]);
            server.ask::<String>(&["INFO", "persistence"]).contains("rdb_last_bgsave_status:err")
        });
    });
}

#[test]
fn busy_script_rejections_count_as_errors() {
    refuses(|server| {
        let url = server.url();
        let script =
            thread::spawn(move || try_ask::<()>(&url, &["EVAL", "while true do end", "0"]));
        let busy = || server.try_ask::<String>(&["GET", "any"]).is_err();
        within(PATIENCE, "the server is busy", busy);
        // Each reply takes one iteration of the server's event loop, so the agents get rejections
        // meanwhile too.
        assert!((0..20).all(|_| busy()), "nothing but SCRIPT KILL ends this script");
        server.ask::<()>(&["SCRIPT", "KILL"]);
        assert!(script.join().unwrap().is_err(), "it was killed");
    });
}

#[test]
fn unreachable_rate_leaves_latency_gates_without_data() {
    let text = "name: too fast
strategies: [redis-lua]
workloads: [lock-only]
load:
  - constant: { rate: 200000/s }
clients: { instances: 1, workers: 2 }
lock: { lease: 500ms, patience: 10ms }
warmup: 0ms
measure: 500ms
trials: 1
controls: false
gates: [\"response.p99 < 10s\"]
";
    let bench = Bench::new(text);
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(1), "{ended:?}");
    let run = bench.run_json();
    assert_eq!(run["gates"][0]["outcome"], "no-data", "{}", run["gates"]);
    // Whether the generator or the lock is the limit depends on the machine; either way, most requests go unserved.
    assert_eq!(run["cells"][0]["offered"], 200_000.0, "{}", run["cells"][0]);
    let measured = run["gates"][0]["details"][0]["measured"].as_str().unwrap();
    let why = ["the load generator was saturated", "unfinished when the trial ended"];
    assert!(why.iter().any(|why| measured.contains(why)), "{measured}");
    assert!(
        run["cells"][0]["lower_bounds"].to_string().contains("response.p50"),
        "{}",
        ended.stdout
    );
}

#[test]
fn controller_stall_is_reported() {
    let server = RedisServer::start(&[]);
    let bench = Bench::new(&scenario(&server.url(), "4s"));
    let running = bench.run(&[]);
    under_load(&server, &running);
    running.signal(Signal::SIGSTOP);
    let until = Instant::now() + Duration::from_millis(2_500);
    within(PATIENCE, "it has stood still for long enough", || Instant::now() > until);
    running.signal(Signal::SIGCONT);
    let ended = running.ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let warnings = bench.run_json()["warnings"].to_string();
    assert!(warnings.contains("the controller stalled for"), "{warnings}");
}

/// The path of trial.json for the first trial of the only cell.
fn first_trial(bench: &Bench) -> PathBuf {
    let id = cell(bench)["id"].as_str().unwrap().to_owned();
    bench.latest().join("cells").join(id).join("1/trial.json")
}

/// The scheduled start of each operation, as an offset into the window, and its key.
fn arrivals(bench: &Bench) -> Vec<(u64, u32)> {
    let begin = json(&first_trial(bench))["window_start"].as_u64().unwrap();
    let events = events(bench);
    let starts = events.iter().filter(|event| event.kind == EventKind::Start);
    let mut arrivals: Vec<(u64, u32)> =
        starts.map(|event| (event.arg - begin, event.key)).collect();
    arrivals.sort_by_key(|(at, _)| *at);
    arrivals
}

#[test]
fn same_seed_gives_the_same_operations() {
    let server = RedisServer::start(&[]);
    let text = scenario(&server.url(), "500ms").replace("keys: 2", "keys: 50");
    let with = |seed: u32| {
        let load = "load: [constant: { rate: 400/s, arrivals: poisson }]";
        let bench = Bench::new(&format!("seed: {seed}\n{load}\n{text}"));
        assert_eq!(bench.run(&[]).ends().code, Some(0));
        arrivals(&bench)
    };
    let first = with(7);
    assert!(first.len() > 100, "{}", first.len());
    assert_eq!(first, with(7));
    assert_ne!(first, with(8));
}

#[test]
fn damaged_files_are_rejected_quickly_and_never_valid() {
    let server = RedisServer::start(&[]);
    let bench = Bench::new(&scenario(&server.url(), "300ms"));
    assert_eq!(bench.run(&[]).ends().code, Some(0));
    let run = bench.latest();
    let whole = fs::read_to_string(run.join("run.json")).unwrap();
    let report = |content: &str, format: &str| {
        fs::write(run.join("run.json"), content).unwrap();
        let path = run.to_str().unwrap();
        let begun = Instant::now();
        let ended = bench.command(&["report", path, "--format", format]).ends();
        assert!(begun.elapsed() < promised(3), "{:?}", begun.elapsed());
        ended
    };
    let half = &whole[..whole.len() / 2];
    let deep = "[".repeat(1_000_000);
    let huge = whole.replacen("\"trials\": 1", "\"trials\": 1e400", 1);
    let newer = whole.replacen("\"format\": 1", "\"format\": 99", 1);
    let negative = whole.replacen("\"granted\": ", "\"granted\": -", 1);
    let long = format!("{{ \"format\": 1, \"run\": \"{}\"", "x".repeat(20_000_000));
    for broken in ["", "null", half, &deep, &huge, &newer, &negative, &long, "\u{0}\u{1}"] {
        let start: String = broken.chars().take(40).collect();
        assert!(broken != whole, "the damage did nothing: {start}");
        let ended = report(broken, "text");
        assert_eq!(ended.code, Some(2), "{start}: {ended:?}");
        assert!(ended.stderr.contains("run.json"), "{start}: {ended:?}");
    }
    fs::write(run.join("run.json"), &whole).unwrap();
    damage_history(&bench, &run);
}

fn damage_history(bench: &Bench, run: &Path) {
    let history = files(run).into_iter().find(|file| file.extension().is_some_and(|e| e == "lbh"));
    let history = history.expect("a history");
    let bytes = fs::read(&history).unwrap();
    let path = run.to_str().unwrap();
    let mut flipped = bytes.clone();
    // In the middle of the events.
    let middle = HEADER_BYTES.midpoint(bytes.len());
    flipped[middle] ^= 0x55;
    for damaged in [&bytes[..middle], &flipped] {
        fs::write(&history, damaged).unwrap();
        let judged = bench.command(&["judge", path]).ends();
        assert_eq!(judged.code, Some(4), "{judged:?}");
        let cell = &json(&run.join("run.json"))["cells"][0];
        assert_eq!(cell["verdict"], "unknown", "{cell}");
    }
    fs::write(&history, b"no history").unwrap();
    let judged = bench.command(&["judge", path]).ends();
    assert!(matches!(judged.code, Some(2 | 3)), "{judged:?}");
    assert!(judged.stderr.contains("is not a valid history"), "{judged:?}");
}

#[test]
fn hostile_names_are_harmless_in_every_format() {
    let name = "=cmd|' /C calc'!A0 <img src=x onerror=alert(1)> </script> `x` \\u2028 \\u202e \
        \\u001b[2J | **b**";
    let server = RedisServer::start(&[]);
    let text =
        scenario(&server.url(), "200ms").replace("name: reliability", &format!("name: \"{name}\""));
    let bench = Bench::new(&text);
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let path = bench.latest();
    assert!(path.starts_with(fs::canonicalize(bench.folder.path().join("runs")).unwrap()));
    for format in REPORTERS.iter().map(|entry| entry.name) {
        let report = bench.command(&["report", path.to_str().unwrap(), "--format", format]).ends();
        assert_eq!(report.code, Some(0), "{report:?}");
        let text = report.stdout;
        for letter in ['\u{1b}', '\u{202e}', '\u{2028}'] {
            assert!(format == "json" || !text.contains(letter), "{format}: {letter:?}");
        }
        assert!(!text.contains('\u{1b}'), "{format}");
        match format {
            "markdown" | "junit" => {
                assert!(!text.contains("<img") && !text.contains("</script"), "{text}");
            }
            "csv" => assert!(!text.lines().any(|line| line.starts_with('=')), "{text}"),
            "json" => assert!(serde_json::from_str::<Value>(&text).is_ok()),
            _ => {}
        }
    }
}

#[test]
fn password_appears_in_no_report_or_plan() {
    let server = RedisServer::start(&["--requirepass", CANARY]);
    let bench = Bench::new(&scenario(&server.url_as(&format!(":{CANARY}")), "200ms"));
    assert_eq!(bench.run(&[]).ends().code, Some(0));
    let run = bench.latest();
    let run = run.to_str().unwrap();
    let cell = cell(&bench)["id"].as_str().unwrap().to_owned();
    let reports = REPORTERS.iter().map(|entry| vec!["report", run, "--format", entry.name]);
    let others = [
        &["plan", "scenario.yaml"][..],
        &["plan", "scenario.yaml", "--format", "json"],
        &["plan", "scenario.yaml", "--acl"],
        &["judge", run],
        &["gate", run],
        &["history", run, &cell],
        &["clean", run],
        &["clean", run, "--scenario", "scenario.yaml"],
        &["trend", "throughput", run, run],
        &["compare", run, run],
        &["doctor"],
    ];
    for arguments in reports.chain(others.map(<[&str]>::to_vec)) {
        let ended = bench.command(&arguments).ends();
        assert!(!ended.stdout.contains(CANARY), "{arguments:?}");
        assert!(!ended.stderr.contains(CANARY), "{arguments:?}: {}", ended.stderr);
    }
}

#[test]
fn inconsistent_operation_counts_are_an_internal_error() {
    let server = RedisServer::start(&[]);
    let bench = Bench::new(&scenario(&server.url(), "300ms"));
    assert_eq!(bench.run(&[]).ends().code, Some(0));
    // Imitates the result that the checker saves when outcomes contradict the recorded events.
    let saved = first_trial(&bench).with_file_name("result.json");
    let mut result = json(&saved);
    result["imbalance"] = "3 operations ended as granted and got no lock".into();
    fs::write(&saved, result.to_string()).unwrap();
    let resumed = bench.run(&["--resume", "runs/latest"]).ends();
    assert_eq!(resumed.code, Some(70), "{resumed:?}");
    assert!(resumed.stdout.contains("internal error: "), "{resumed:?}");
    assert_eq!(bench.run_json()["trusted"], false);
}

#[test]
fn tail_percentiles_need_enough_samples() {
    let text = "name: few
strategies: [redis-lua]
workloads: [lock-only]
load:
  - constant: { rate: 100/s, arrivals: uniform }
clients: { instances: 1, workers: 2 }
lock: { lease: 500ms }
warmup: 0ms
measure: 500ms
trials: 1
controls: false
gates: [\"response.p999 < 10s\"]
";
    let bench = Bench::new(text);
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(1), "a gate without data: {ended:?}");
    let granted = &bench.run_json()["cells"][0]["response_us"]["granted"];
    let count = granted["count"].as_u64().unwrap();
    assert!((40..=60).contains(&count), "{granted}");
    assert!(granted["p50"].is_number() && granted["p99"].is_null() && granted["p999"].is_null());
    assert!(ended.stdout.contains("few"), "{}", ended.stdout);
}
