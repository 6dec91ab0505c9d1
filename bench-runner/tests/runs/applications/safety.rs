//! What an application's scenario may not do, and what its results may not show.

use std::fs;

use itertools::Itertools as _;
use serde_json::{Value, json};
use test_servers::RedisServer;

use super::{Instance, assert_has, assert_no_saved_secret, exits, options, scenario};
use crate::runs::redis::transport::certificates;
use crate::support::{Bench, alive, files, lockbench};

/// The errors of `plan`, which connects to nothing.
fn rejection(change: impl FnOnce(&mut Value)) -> String {
    let mut scenario = scenario(None, &["script"]);
    change(&mut scenario);
    let ended = Bench::new(&scenario.to_string()).command(&["plan", "scenario.yaml"]).ends();
    assert_eq!(ended.code, Some(2), "{ended:?}");
    ended.stderr
}

#[test]
fn a_scenario_that_could_do_harm_is_rejected() {
    let shared = rejection(|it| it["backends"] = json!({ "redis": "redis://127.0.0.1:1" }));
    assert_has(&shared, &["which is not disposable"]);
    let remote = json!({ "urls": ["http://a.invalid", "http://b.invalid"] });
    assert_has(
        &rejection(|it| it["strategies"][0]["app"] = remote.clone()),
        &["is not on this host", "ceiling"],
    );
    let too_fast = rejection(|it| {
        it["strategies"][0]["app"] = remote;
        it["strategies"][0]["app"]["ceiling"] = json!({ "operations": "50/s", "connections": 8 });
    });
    assert_has(&too_fast, &["a load of 60/s is above the 37/s that this ceiling allows"]);
    let token =
        rejection(|it| options(it)["headers"] = json!({ "Authorization": "Bearer hush-1234" }));
    assert!(token.contains("looks like a secret") && !token.contains("hush"), "{token}");

    let bench = Bench::new(&scenario(None, &["script"]).to_string());
    let ended = bench.run(&[]).ends();
    assert!(ended.code == Some(2) && ended.stderr.contains("--allow-exec"), "{ended:?}");
}

#[test]
fn a_schema_command_needs_every_server_to_be_disposable() {
    let error = rejection(|it| {
        it["backends"] = json!({ "redis": "redis://127.0.0.1:1" });
        it["workloads"] = json!([{ "http-rate-limit": { "request": "GET /{{user}}", "limit": 9, "window": "1s" } }]);
        exits(&Bench::new(&it.to_string()), &["plan"], 0);
        it["strategies"][0]["app"]["schema"] = json!({ "command": ["migrate"] });
    });
    assert_has(&error, &["this would run on redis at", "which is not disposable"]);
}

#[test]
fn tokens_are_sent_and_never_shown_and_odd_users_stay_text() {
    let mut scenario = scenario(Some("mysql"), &["error-after-commit"]);
    let sale = options(&mut scenario);
    sale["request"] = "POST /error-after-commit".into();
    sale["json"] = json!({ "item": "{{item}}", "name": "{{user}}" });
    sale["headers"] = json!({ "Authorization": "Bearer {{token}}" });
    sale["users"] = "users.csv".into();
    sale["each-user"] =
        json!(["DO {{user}}", "DO '{{user}}'", { "redis": "SET session:{{token}} {{user}}" }]);
    let bench = Bench::new(&scenario.to_string());
    let rows = (0..40).map(|it| format!("o'{it}\\ &;hush-o'{it}\\ &")).join("\r\n");
    let saved = format!("\u{feff}sep=;\r\nUser;token\r\n{rows}\r\n;\r\n");
    let bytes = saved.encode_utf16().flat_map(u16::to_le_bytes).collect_vec();
    fs::write(bench.folder.path().join("users.csv"), bytes).unwrap();

    let output = exits(&bench, &["run", "--details"], 0);
    assert!(output.contains("HTTP 500 errors") && !output.contains("hush"), "{output}");
    assert_eq!(bench.cells(1)[0]["verdict"], "valid");
    let saved = files(&bench.latest());
    assert!(saved.iter().any(|it| it.ends_with("app-A.log")));
    assert_no_saved_secret(&bench);
}

#[test]
fn running_instances_are_reached_over_https_within_their_ceiling() {
    let redis = RedisServer::start(&[]);
    let certificates = certificates();
    let instances = [(); 2].map(|()| Instance::start(&redis.url(), Some(certificates.path())));
    let mut scenario = scenario(None, &["script"]);
    scenario["strategies"][0]["app"] = json!({
        "urls": instances.each_ref().map(|it| &it.url),
        "ceiling": { "operations": "60/s", "connections": 16 },
    });
    scenario["backends"] = json!({ "redis": { "address": redis.url(), "disposable": true } });
    scenario["load"] = json!(["closed"]);
    scenario["measure"] = "4s".into();
    let untrusted = exits(&Bench::new(&scenario.to_string()), &["run"], 3);
    assert_has(&untrusted, &["invalid peer certificate", "app: { ca: FILE }"]);

    scenario["strategies"][0]["app"]["ca"] = json!(certificates.path().join("ca.crt"));
    let bench = Bench::new(&scenario.to_string());
    exits(&bench, &["run"], 0);
    let log = |it: &Instance| fs::read_to_string(it.home.folder.path().join("stdout")).unwrap();
    let requests = instances.iter().map(log).join("").lines().count();
    assert!((40..=4 + 60 * 5).contains(&requests), "{requests}");

    exits(&bench, &["audit"], 0);
    let results = bench.run_json()["audit"].as_array().unwrap().clone();
    assert_eq!(results.iter().filter(|it| it["result"] == "pass").count(), 2, "{results:?}");
}

#[test]
fn an_application_that_fails_for_good_is_not_valid_and_its_secret_is_masked() {
    let mut scenario = scenario(None, &["failing"]);
    scenario["strategies"][0]["app"]["env"]["PAY_KEY"] = "${PAY_KEY}".into();
    scenario["measure"] = "6s".into();
    let bench = Bench::new(&scenario.to_string());
    let mut command = lockbench();
    command.args(["run", "scenario.yaml", "--allow-exec", "--details"]).env("PAY_KEY", "hush-1234");
    let report = bench.spawn(&mut command).ends().stdout;
    assert_has(&report, &["the key *** was rejected", "served none of its last"]);
    assert_eq!(bench.cells(1)[0]["verdict"], "unknown");
    assert_no_saved_secret(&bench);
}

#[test]
fn a_listener_outside_its_group_is_ended_and_gets_no_pause() {
    let mut scenario = scenario(None, &["script"]);
    let command = scenario["strategies"][0]["app"]["command"].as_array_mut().unwrap();
    command.splice(
        ..0,
        ["sh", "-c", r#"timeout 3600 "$@" & echo $! >pid; wait"#, "sh"].map(Value::from),
    );
    scenario["faults"] = json!([{ "pause-client": { "for": "1s" } }]);
    scenario["measure"] = "4s".into();
    scenario["gates"] = json!([]);
    let bench = Bench::new(&scenario.to_string());
    assert_has(&exits(&bench, &["run"], 3), &["outside the process group"]);
    let pid = fs::read_to_string(bench.folder.path().join("pid")).unwrap();
    test_servers::eventually("it has ended", || !alive(pid.trim().parse().unwrap()));
}

#[test]
fn requests_that_a_ceiling_keeps_apart_prove_nothing() {
    let redis = RedisServer::start(&[]);
    let instances = [(); 2].map(|()| Instance::start(&redis.url(), None));
    let mut scenario = scenario(None, &["coupon"]);
    scenario["strategies"][0]["app"] = json!({
        "urls": instances.each_ref().map(|instance| &instance.url),
        "ceiling": { "operations": "100/s", "connections": 2 },
    });
    let ceiling = json!({ "operations": "4000/s", "connections": 200 });
    scenario["backends"] =
        json!({ "redis": { "address": redis.url(), "disposable": true, "ceiling": ceiling } });
    scenario["load"] = json!([{ "closed": { "think": "50ms" } }]);
    scenario["clients"] = json!({ "agents": 1, "instances": 1, "workers": 60 });
    scenario["operations"] = 60.into();
    scenario["measure"] = "10s".into();
    assert_has(
        &exits(&Bench::new(&scenario.to_string()), &["run", "--details"], 1),
        &["while its requests overlapped"],
    );
}

#[test]
fn one_url_passes_only_if_it_is_said_to_have_several_instances() {
    let redis = RedisServer::start(&[]);
    let instance = Instance::start(&redis.url(), None);
    let mut scenario = super::load::crowded(scenario(None, &["script"]));
    *super::app(&mut scenario) = json!({ "urls": [instance.url] });
    scenario["backends"] = json!({ "redis": { "address": redis.url(), "disposable": true } });
    scenario["operations"] = 300.into();
    scenario["measure"] = "1m".into();

    let bench = Bench::new(&scenario.to_string());
    assert_has(&exits(&bench, &["run"], 1), &["`load-balanced: true`"]);
    assert_eq!(bench.cells(1)[0]["verdict"], "unknown");
    assert_has(&exits(&bench, &["audit"], 1), &["`load-balanced: true`"]);
    assert_eq!(bench.run_json()["audit"][0]["result"], "inconclusive");

    super::app(&mut scenario)["load-balanced"] = true.into();
    let bench = Bench::new(&scenario.to_string());
    exits(&bench, &["run"], 0);
    super::sells(&bench);

    let started = rejection(|scenario| super::app(scenario)["load-balanced"] = true.into());
    assert_has(&started, &["describes a single URL"]);
}

#[test]
fn a_header_of_variables_is_no_secret_unless_it_has_one() {
    for value in ["sid=hush-1234; u={{user}}", "hush0123456789abcdef{{user}}"] {
        assert_has(
            &rejection(|scenario| options(scenario)["headers"] = json!({ "Cookie": value })),
            &["looks like a secret"],
        );
    }
    let mut scenario = scenario(None, &["script"]);
    options(&mut scenario)["headers"] =
        json!({ "Cookie": "lang=zh; sid=s-{{user}}", "authorization": "t{{user}}" });
    exits(&Bench::new(&scenario.to_string()), &["plan"], 0);
}

#[test]
fn a_body_as_text_may_have_variables_under_secret_names_and_nothing_else() {
    for (option, accepted, rejected) in [
        (
            "json",
            r#"{"token":{"a":"${A}","b":[${B}]},"n":1}"#,
            r#"{"token":{"a":"${A}","b":["hush"]},"n":1}"#,
        ),
        (
            "json",
            r#"{"password": "${A}", "n": 1}"#,
            r#"{"n":1,"token":"${A}","password":"${A}hush"}"#,
        ),
        ("form", "password=${A}&n=1&n=2", "password=${A}&hush"),
    ] {
        let mut scenario = scenario(None, &["script"]);
        options(&mut scenario)[option] = accepted.into();
        exits(&Bench::new(&scenario.to_string()), &["plan"], 0);

        let error = rejection(|scenario| options(scenario)[option] = rejected.into());
        assert!(error.contains("looks like a secret") && !error.contains("hush"), "{error}");
    }
}
