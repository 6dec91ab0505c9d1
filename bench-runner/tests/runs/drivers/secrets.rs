//! Secrets reach a driver through `env` only, and appear nowhere.

use std::fs;

use nix::sys::signal::Signal;
use test_servers::{RedisServer, eventually};

use super::{cached, edit, exits, missed_keys, write};
use crate::support::single::scenario;
use crate::support::{Bench, Ended, Running, files, lockbench};

const KEY: &str = "hush\"a\\b 'ö/hush";

fn assert_hidden(bench: &Bench, ended: &Ended) {
    assert!(!format!("{ended:?}").contains("hush"), "{ended:?}");
    for file in files(&bench.folder.path().join("runs")) {
        let text = String::from_utf8_lossy(&fs::read(&file).unwrap()).into_owned();
        assert!(!text.contains("hush") && !text.contains("aHVzaC"), "{}", file.display());
    }
}

fn with_key(bench: &Bench, command: &str) -> Running {
    bench.spawn(lockbench().env("API", KEY).args(command.split(' ')))
}

#[test]
fn literal_secrets_for_a_driver_are_rejected_without_being_shown() {
    let bench = Bench::new("");
    for block in [
        "command: [./run], options: { db: { password: hush } }",
        "command: [./run], options: { url: 'redis://:hush@h:1' }",
        "command: [./run], options: { dsn: 'host=h password=hush' }",
        "command: [./run, --password=hush]",
        "command: [./run, --auth-token, hush]",
        "command: [java, -Dredis.password=hush, Main]",
        "command: [./run], env: { DB_PASSWORD: hush }",
        "command: [./run], env: { DB_PASSWORD: '${UNSET:-hush}' }",
    ] {
        write(&bench, &[&format!("strategies: [external: {{ {block} }}]")]);
        let ended = exits(&bench, 2, "plan scenario.yaml");
        assert!(ended.stderr.contains("write env: {"), "{ended:?}");
        assert_hidden(&bench, &ended);
    }
    for (line, error) in [
        ("sweep: { strategies.external.options.pwd: [hush1, hush2] }", "write env: {"),
        ("backends: { redis: { address: 127.0.0.1:1, login: hush } }", "unknown key `login`"),
        ("sweep: { strategies.external.env.KEY: ['${UNSET}'] }", "`UNSET` is not set"),
    ] {
        write(&bench, &["strategies: [external: { command: [./run] }]", line]);
        let ended = exits(&bench, 2, "run scenario.yaml --allow-exec");
        assert!(ended.stderr.contains(error), "{ended:?}");
        assert_hidden(&bench, &ended);
    }
}

#[test]
fn env_reaches_the_driver_after_a_resume_and_is_masked_in_its_log_and_errors() {
    let bench = Bench::new(&scenario(&[
        "strategies: [external: { command: [python3, lock.py], env: { KEY: '${API}', LEVEL: 3.20 } }]",
        "clients: { instances: 1, workers: 2 }",
        "measure: 300ms",
    ]));
    let folder = bench.folder.path();
    fs::write(folder.join("driver.py"), include_str!("../../../../drivers/python/driver.py"))
        .unwrap();
    fs::write(folder.join("lock.py"), include_str!("talkative.py")).unwrap();
    fs::write(folder.join("refuse"), "").unwrap();
    let refused = with_key(&bench, "run scenario.yaml --allow-exec").ends();
    assert!(format!("{refused:?}").contains("bad key"), "{refused:?}");
    assert_hidden(&bench, &refused);

    fs::remove_file(folder.join("refuse")).unwrap();
    let resume = "run runs/latest/scenario.yaml --allow-exec --resume runs/latest";
    assert!(exits(&bench, 2, resume).stderr.contains("`API` is not set"));
    exits(&bench, 0, "clean runs/latest");
    let resumed = with_key(&bench, resume).ends();
    assert_eq!(resumed.code, Some(0), "{resumed:?}");
    assert_hidden(&bench, &resumed);
    let log = fs::read_to_string(bench.latest().join("logs/driver-1.log")).unwrap();
    // The refused client, the one of the load, and the new client after the trial.
    assert_eq!(log.matches("length 16, level 3.20").count(), 3, "{log}");
}

#[test]
fn an_invalid_redisson_configuration_is_named_by_line_and_not_quoted() {
    let bench = cached(&scenario(&[
        "strategies: [java-redisson: { config: team.yaml }]",
        "clients: { instances: 1, workers: 1 }",
    ]));
    assert!(exits(&bench, 2, "plan scenario.yaml").stderr.contains("team.yaml: could not read"));
    for (line, code) in [("login: hush", 3), ("password: *hush", 2)] {
        let config = format!("singleServerConfig:\n  {line}\n");
        fs::write(bench.folder.path().join("team.yaml"), config).unwrap();
        let ended = exits(&bench, code, "run scenario.yaml");
        assert!(format!("{ended:?}").contains("team.yaml:2:"), "{ended:?}");
        assert_hidden(&bench, &ended);
    }
}

#[test]
fn killed_run_is_cleaned_even_if_its_saved_scenario_is_damaged() {
    let redis = RedisServer::start(&[]);
    redis.ask::<()>(&["ACL", "SETUSER", "app", "on", ">hush", "~*", "&*", "+@all"]);
    let text = scenario(&[
        "strategies: [redisson-fenced-lock]",
        "measure: 1h",
        "load: [constant: { rate: 50/s }]",
        "variants:\n  auth-service: { lock: { lease: 5m } }",
        &format!("backends:\n  redis: redis://app:${{PW}}@127.0.0.1:{}", redis.port()),
    ]);
    let bench = Bench::new(&text);
    let start = |command: &str| bench.spawn(lockbench().env("PW", "hush").args(command.split(' ')));

    let running = start("run scenario.yaml").past_preflight();
    eventually("a token exists", || redis.keys().iter().any(|it| it.contains("token")));
    let agents = running.agents();
    running.signal(Signal::SIGKILL);
    running.ends();
    eventually("the agents are gone", || !agents.iter().copied().any(crate::support::alive));
    let saved = bench.latest().join("scenario.yaml");
    assert_eq!(fs::read_to_string(&saved).unwrap(), text);

    edit(&saved, "{ lock: { lease: 5m } }", "*** } }");
    // From now on, connecting requires the credentials in the undamaged part of the scenario.
    let admin = redis.url_as("app:hush");
    redis.ask::<()>(&["CONFIG", "SET", "requirepass", "other"]);

    let cleaned = start("clean runs/latest").ends();
    assert_eq!(cleaned.code, Some(0), "{cleaned:?}");
    assert_eq!(missed_keys(&admin), [""; 0]);
}
