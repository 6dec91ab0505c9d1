//! A scenario that does not fit its application ends before the load, and says what does not fit.

use serde_json::{Value, json};

use super::{assert_has, exits, options, scenario};
use crate::support::Bench;

fn failure(change: impl FnOnce(&mut Value)) -> String {
    let mut scenario = scenario(None, &["script"]);
    options(&mut scenario)["settle"] = "200ms".into();
    change(&mut scenario);
    exits(&Bench::new(&scenario.to_string()), &["run"], 3)
}

#[test]
fn a_wrong_rule_or_query_is_named_with_the_request_the_reply_and_the_rows() {
    for (option, value, expected) in [
        ("sold", json!({ "$.code": 200 }), "must match `sold`, and matches no rule"),
        ("refused", json!({ "status": 409 }), "must match `refused`"),
        ("refused", json!({ "status": 200 }), "matches: sold, refused"),
        ("orders", json!({ "redis": "SMEMBERS other:{{item}}" }), "`orders` shows no order"),
    ] {
        let output = failure(|it| options(it)[option] = value);
        assert_has(
            &output,
            &[expected, "→ POST /script?item=", "← 200 {\"code\":0", "remaining: [("],
        );
    }
    let output = failure(|it| options(it)["remaining"] = json!({ "redis": "GET other:{{item}}" }));
    assert_has(&output, &["`remaining` does not show that unit"]);
    let output = failure(|it| options(it)["reset"] = json!({ "redis": "FLUSHSOME" }));
    assert_has(&output, &["a statement of `reset` failed", "FLUSHSOME"]);
}

#[test]
fn an_application_that_fails_shows_its_log() {
    let output =
        failure(|it| it["strategies"][0]["app"]["env"]["REDIS_URL"] = "{{redis.port}}".into());
    assert_has(&output, &["instance A of the application", "Redis URL must specify"]);
    let mut scenario = scenario(None, &["script"]);
    options(&mut scenario)["request"] = "POST /none?item={{item}}&user={{user}}".into();
    let bench = Bench::new(&scenario.to_string());
    let _running = bench.run(&["--allow-exec"]);
    let printed =
        || std::fs::read_to_string(bench.folder.path().join("stderr")).unwrap_or_default();
    test_servers::eventually("the wait for a 5xx is explained", || {
        printed().contains("KeyError: ")
    });
    assert_has(&printed(), &["← 500", "in case instance A is still starting"]);
}

#[test]
fn a_reply_has_a_size_limit() {
    let request = "POST /script?item={{item}}&user={{user}}&pad=2000000";
    let output = failure(|it| options(it)["request"] = request.into());
    assert_has(&output, &["the reply is longer than 1048576 bytes"]);
}

#[test]
fn a_failed_probe_is_printed_once_and_saved() {
    let mut scenario = scenario(None, &["script"]);
    options(&mut scenario)["sold"] = json!({ "$.code": 200 });
    let bench = Bench::new(&scenario.to_string());
    for command in ["run", "audit"] {
        let output = exits(&bench, &[command], 3);
        assert_eq!(output.matches('←').count(), 1, "{output}");
        assert!(bench.run_json()["warnings"].to_string().contains("matches no rule"));
    }
}
