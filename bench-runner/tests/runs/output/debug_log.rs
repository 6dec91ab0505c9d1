//! `-v` and `LOCKBENCH_LOG`.

use std::fs;

use test_servers::RedisServer;

use crate::support::single::scenario;
use crate::support::{Bench, Ended, files, lockbench};

fn logged(bench: &Bench, setting: &str, command: &str) -> Ended {
    let mut program = lockbench();
    program.env("LOCKBENCH_LOG", setting).env("API", "hush-driver").args(command.split(' '));
    bench.spawn(&mut program).ends()
}

/// Asserts that `log` contains `steps` in this order.
pub(in crate::runs) fn assert_steps(log: &str, steps: &[&str]) {
    steps.iter().fold(log, |rest, step| {
        rest.split_once(step).unwrap_or_else(|| panic!("`{step}` is missing:\n{log}")).1
    });
}

#[test]
fn log_is_off_by_default_and_leaves_standard_output_unchanged() {
    let bench = Bench::new(&scenario(&[]));
    let plain = logged(&bench, "", "plan scenario.yaml --format json");
    assert_eq!((plain.code, &*plain.stderr), (Some(0), ""));
    for (setting, before, after) in [("", "-v ", ""), ("", "", " --verbose"), ("cli=info", "", "")]
    {
        let command = format!("{before}plan scenario.yaml --format json{after}");
        let verbose = logged(&bench, setting, &command);
        assert_eq!(verbose.stdout, plain.stdout);
        assert!(verbose.stderr.contains(" INFO cli: lockbench "), "{verbose:?}");
    }
}

#[test]
fn invalid_setting_is_a_usage_error_with_a_remedy() {
    let bench = Bench::new("");
    for (setting, error) in [
        ("1", "unknown level `1`; use one of off,"),
        ("faults=loud", "unknown level `loud`"),
        ("info,h2=trace", "unknown target `h2`; use one of agent,"),
    ] {
        let ended = logged(&bench, setting, "list");
        assert_eq!((ended.code, &*ended.stdout), (Some(2), ""));
        assert!(ended.stderr.contains(&format!("LOCKBENCH_LOG: {error}")), "{ended:?}");
    }
}

#[test]
fn most_verbose_log_shows_each_step_and_no_secret() {
    let redis = RedisServer::start(&[]);
    redis.ask::<()>(&["ACL", "SETUSER", "hush-user", "on", ">hush-redis", "~*", "&*", "+@all"]);
    let text = scenario(&[
        "strategies: [redis-lua, external: { command: [python3, lock.py], env: { KEY: '${API}', LEVEL: 1 } }]",
        "clients: { instances: 1, workers: 2 }",
        "load: [constant: { rate: 50/s }]",
        "measure: 300ms",
        "gates: []",
        &format!("backends: {{ redis: '{}' }}", redis.url_as("hush-user:hush-redis")),
    ]);
    let bench = Bench::new(&text);
    let write = |name, text: &str| fs::write(bench.folder.path().join(name), text).unwrap();
    write("driver.py", include_str!("../../../../drivers/python/driver.py"));
    write("lock.py", include_str!("../drivers/talkative.py"));

    let run = |code| {
        let ended = logged(&bench, "trace", "run scenario.yaml --allow-exec -vv");
        assert!(ended.code == Some(code) && !ended.stderr.contains("hush"), "{ended:?}");
        ended.stderr
    };

    let log = run(0);
    let address = format!("address=redis://127.0.0.1:{}", redis.port());
    assert_steps(&log, &[&address, "preflight: trying commands", "server ready server=redis"]);
    assert_steps(&log, &["server process started", "startup_ms=", "agent ready", "stopping the"]);
    assert_steps(&log, &["driver started", "library=\"talkative\"", "driver is being stopped"]);
    for file in files(&bench.latest().join("cells")) {
        let is_agent_log = file.extension().is_some_and(|it| it == "log");
        assert!(!is_agent_log || fs::read(&file).unwrap().is_empty(), "{}", file.display());
    }

    write("refuse", "");
    assert_steps(&run(3), &["agent failed", "bad key"]);
    write("scenario.yaml", &text.replace("hush-redis", "hush%41"));
    assert_steps(&run(3), &["preflight: connecting", "login rejected", "wrong user or password"]);
}
