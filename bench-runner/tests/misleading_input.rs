//! Scenarios that are easy to misread, and text that could deceive a reader.

use serde_json::Value;

use crate::support::Bench;
use crate::support::single::scenario;

fn plan(bench: &Bench) -> (String, Value) {
    let text = bench.command(&["plan", "scenario.yaml"]).ends();
    assert_eq!(text.code, Some(0), "{text:?}");
    let json = bench.command(&["plan", "scenario.yaml", "--format", "json"]).ends().stdout;
    assert!(!json.contains('\u{202e}'));
    (text.stdout, serde_json::from_str(&json).unwrap())
}

#[test]
fn a_share_of_1_without_its_percent_sign_is_rejected() {
    let bench = Bench::new(
        "name: orders\nstrategies: [redis-lua]\nworkloads: [lock-only]\ngates: [error-share < 1]",
    );
    let ended = bench.command(&["plan", "scenario.yaml"]).ends();
    assert!(ended.code == Some(2) && ended.stderr.contains("write 1% or 100%"), "{ended:?}");
}

#[test]
fn plan_names_a_gate_that_cannot_fail() {
    let (text, json) = plan(&Bench::new(
        "name: orders
strategies:
  - redis-lua
workloads: [lock-only: { keys: 4, hold: 5ms }]
gates: [error-share <= 100%]",
    ));
    let warning = "the gate `error-share <= 100%` cannot fail: a share never exceeds 100%";
    assert!(text.contains(&format!("warning: {warning}")), "{text}");
    assert_eq!(json["warnings"][0], warning);
}

#[test]
fn plan_keeps_the_digits_of_driver_options() {
    let (text, json) = plan(&Bench::new(
        "name: orders
strategies:
  - external: { command: [./run, 2.10], options: { version: 3.20, build: 1.10, ratio: 0.5 } }
workloads: [lock-only: { keys: 4, hold: 5ms }]",
    ));
    let options = &json["cells"][0]["strategy"]["options"];
    assert_eq!(options["options"].to_string(), r#"{"version":"3.20","build":"1.10","ratio":0.5}"#);
    assert_eq!(options["command"][1], "2.10");
    assert!(text.contains("may read as 3.2; if it is text, write \"3.20\""), "{text}");

    for strategy in ["java-redisson", "java-curator", "java-spring", "go-redsync", "node-redlock"] {
        let bench =
            Bench::new(&scenario(&[&format!("strategies: [{strategy}: {{ version: 3.20 }}]")]));
        let ended = bench.command(&["plan", "scenario.yaml"]).ends();
        assert!(ended.stderr.contains("`3.20` is not a version"), "{ended:?}");
    }
}

#[test]
fn a_direction_override_is_escaped_in_plans_and_errors() {
    let bench = Bench::new(
        "name: \"orders \\u202e peak\"\nstrategies: [redis-lua]\nworkloads: [lock-only]",
    );
    let (text, json) = plan(&bench);
    assert!(text.starts_with("orders \\u{202e} peak\n"), "{text}");
    assert_eq!(json["name"], "orders \u{202e} peak");

    let server =
        "{ address: 'redis://NAME:6379', ceiling: { operations: 900000/s, connections: 200 } }";
    let [redis, witness] = ["redis", "witness"].map(|name| server.replace("NAME", name));
    let address = &format!("backends: {{ redis: {redis}, witness: {witness} }}");
    let bench =
        Bench::new(&scenario(&["name: a\u{202e}b", "load: [constant: { rate: 10/s }]", address]));
    let pods =
        bench.command(&["kubernetes", "scenario.yaml", "--hosts", "1", "--image", "x"]).ends();
    assert!(pods.stdout.contains("name: a\\u202eb"), "{pods:?}");

    let bench = Bench::new(&scenario(&["strategies: [\"redis\u{202e}lua\"]"]));
    for command in [
        &["plan", "scenario.yaml"][..],
        &["plan", "a\u{202e}b.yaml"],
        &["report", "a\u{202e}b"],
        &["explain", "a\u{202e}b"],
        &["list", "a\u{202e}b"],
    ] {
        let ended = bench.command(command).ends();
        assert!(
            ended.stderr.contains("\\u{202e}") && !ended.stderr.contains('\u{202e}'),
            "{ended:?}"
        );
    }
}
