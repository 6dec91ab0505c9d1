//! The commands that lockbench prints run as printed.

use std::fs;

use nix::sys::signal::Signal;
use test_servers::{RedisServer, eventually};

use crate::support::single::scenario;
use crate::support::{Bench, Ended};

/// The first command in `text` that starts with `lockbench {verb}`.
fn printed<'t>(text: &'t str, verb: &str) -> &'t str {
    let start =
        text.find(&format!("lockbench {verb} ")).unwrap_or_else(|| panic!("{verb}: {text}"));
    text[start..].split(['\n', '`']).next().unwrap()
}

fn paste(bench: &Bench, code: i32, text: &str, verb: &str) -> Ended {
    let command = printed(text, verb);
    let ended = bench.paste(command);
    assert_eq!(ended.code, Some(code), "{command}: {ended:?}");
    ended
}

#[test]
fn evidence_replay_and_reproduce_run_with_a_scenario_that_executes_code() {
    let bench = Bench::new(&scenario(&[
        "strategies: [control-none]",
        "variants: { plain: {}, custom: { strategies: [redis-lua], backends: { redis: { managed: { config: { hz: 20 } } } } } }",
        "measure: 300ms",
    ]));
    let report = bench.run(&["--allow-exec", "--out", "it's here"]).ends();
    assert_eq!(report.code, Some(1), "{report:?}");
    let trace = paste(&bench, 0, &report.stdout, "history");
    paste(&bench, 1, &trace.stdout, "run");
    let custom = &report.stdout[report.stdout.rfind("reproduce:").unwrap()..];
    assert!(printed(custom, "run").contains("--only redis-lua"), "{custom}");
    paste(&bench, 0, custom, "run");
}

#[test]
fn resume_and_reproduce_run_with_a_password_and_a_single_trial() {
    let server = RedisServer::start(&[]);
    server.ask::<()>(&["ACL", "SETUSER", "app", "on", ">c4nary", "~*", "&*", "+@all"]);
    let backends = format!("backends: {{ redis: '{}' }}", server.url_as("app:c4nary"));
    let bench = Bench::new(&scenario(&[&backends, "trials: 3", "measure: 3s"]));
    let running = bench.run(&["--trial", "2"]).past_preflight();
    eventually("the load runs", || server.calls_of("evalsha") > 10);
    running.signal(Signal::SIGINT);
    let interrupted = running.ends().stdout;
    assert!(!interrupted.contains("c4nary"), "{interrupted}");
    paste(&bench, 0, &interrupted[interrupted.find("Resume:").unwrap()..], "run");
    let resumed = bench.run_json();
    assert_eq!(resumed["partial"], false);
    paste(&bench, 0, &interrupted, "run");
    assert_eq!(bench.run_json()["scenario"]["seed"], resumed["scenario"]["seed"]);
}

#[test]
fn the_comparison_of_a_failed_gate_shows_its_metric() {
    let lines = |more| {
        scenario(&[
            "strategies: [redlock: { node-timeout: 1s }]",
            "workloads: [lock-only: { pick: own, hold: 1ms }]",
            "clients: { instances: 1, workers: 1 }",
            "measure: 2s",
            more,
        ])
    };
    let bench = Bench::new(&lines(
        "variants: { base: { backends: { redis-quorum: { managed: { nodes: 3 } } } }, \
         candidate: {} }\n\
         gates: [cost.round-trips +10% versus variant base]",
    ));
    let failed = bench.run(&[]).ends().stdout;
    assert!(failed.contains("FAIL: cost.round-trips"), "{failed}");
    let comparison = paste(&bench, 1, &failed, "compare").stdout;
    assert!(
        comparison.lines().any(|it| it.starts_with("cost.round-trips ") && it.contains(" +6")),
        "{comparison}"
    );

    // A baseline of another scenario is not comparable.
    let gate =
        format!("gates: [cost.round-trips +10% versus baseline {}]", bench.latest().display());
    fs::write(bench.folder.path().join("scenario.yaml"), lines(&gate)).unwrap();
    let comparison = paste(&bench, 1, &bench.run(&[]).ends().stdout, "compare").stdout;
    assert!(comparison.contains("not comparable: scenario.variants"), "{comparison}");
}

#[test]
fn the_first_steps_run_outside_a_checkout() {
    let bench = Bench::new("");
    let doctor = bench.command(&["doctor"]).ends().stdout;
    let (init, run) = printed(&doctor, "init").split_once(" && ").unwrap();
    let created = paste(&bench, 0, init, "init").stderr;
    assert!(paste(&bench, 0, &created, "plan").stdout.contains("quickstart"));
    assert_eq!(run.replace(" run ", " plan "), printed(&created, "plan"));
}
