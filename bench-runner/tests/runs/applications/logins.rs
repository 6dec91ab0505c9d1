//! Users who log in before they buy.

use serde_json::{Value, json};

use super::invariants::counter;
use super::{app, assert_has, assert_no_saved_secret, options, scenario, write};
use crate::support::{Bench, files, lockbench};

fn with_login() -> Value {
    let mut scenario = scenario(None, &["script"]);
    let sale = options(&mut scenario);
    sale["request"] = "POST /script?item={{item}}".into();
    sale["headers"] = json!({ "X-Token": "{{token}}", "X-Request": "{{uuid}}" });
    sale["login"] = json!([
     { "request": "POST /form", "capture": { "csrf": "header.x-csrf" } },
     {
         "request": "POST /login",
         "form": { "user": "{{user}}", "csrf": "{{csrf}}", "password": "${PASSWORD}" },
         "capture": { "token": "$.data.token" },
     },
    ]);
    scenario
}

/// The output of `arguments`, which must have this exit `code` and reveal no secret.
fn discreet(bench: &Bench, arguments: &[&str], code: i32) -> String {
    let mut command = lockbench();
    command
        .args(arguments)
        .args(["scenario.yaml", "--allow-exec", "--details"])
        .env("PASSWORD", "hush \"&");
    let ended = bench.spawn(&mut command).ends_within(5 * test_servers::PATIENCE);
    let output = ended.stdout + &ended.stderr;
    assert!(ended.code == Some(code) && !output.contains("hush"), "{output}");
    assert_no_saved_secret(bench);
    output
}

#[test]
fn the_load_has_the_cookies_and_values_of_each_user() {
    let mut scenario = with_login();
    options(&mut scenario)["users"] = "users.csv".into();
    options(&mut scenario)["headers"]["X-Name"] = "{{name}}".into();
    let bench = Bench::new(&scenario.to_string());
    write(
        &bench,
        "users.csv",
        (0..30).fold("USER,Name\n".to_owned(), |rows, user| format!("{rows}u{user},张三\n")),
    );
    discreet(&bench, &["run", "--trace-wire"], 0);
    let wire =
        files(&bench.latest()).into_iter().find(|file| file.ends_with("wire.jsonl")).unwrap();
    let wire = std::fs::read_to_string(wire).unwrap();
    // Every request looks its session up, also on a connection from before the trial.
    assert!(
        wire.matches("*** ***").count() as u64
            >= bench.cells(1)[0]["outcomes"]["granted"].as_u64().unwrap().max(1),
        "{wire}"
    );
    assert_eq!(bench.cells(1)[0]["verdict"], "valid");
}

#[test]
fn sessions_in_memory_are_created_on_each_instance_and_after_a_crash() {
    let mut scenario = with_login();
    app(&mut scenario)["env"]["LOCAL_SESSIONS"] = "true".into();
    let bench = Bench::new(&scenario.to_string());
    let output = discreet(&bench, &["audit", "--only", "holder.crash"], 0);
    assert_eq!(bench.run_json()["audit"][0]["result"], "pass", "{output}");
}

#[test]
fn a_failed_login_shows_its_step_and_no_token() {
    for (option, name, value, expected) in [
        ("capture", "token", "$.token", "no value for `token`"),
        ("form", "password", "p{{user}}", "wrong password"),
    ] {
        let mut scenario = with_login();
        options(&mut scenario)["login"][1][option][name] = value.into();
        assert_has(
            &discreet(&Bench::new(&scenario.to_string()), &["run"], 3),
            &["request 2 of `login` failed for the user 1", expected],
        );
    }
}

#[test]
fn an_unset_variable_in_a_header_is_a_validation_error() {
    let mut scenario = with_login();
    options(&mut scenario)["login"][1]["headers"] = json!({ "X-Key": "${UNSET_IN_TESTS}" });
    assert_has(
        &super::exits(&Bench::new(&scenario.to_string()), &["run"], 2),
        &["scenario.yaml:1", "`UNSET_IN_TESTS` is not set"],
    );
}

#[test]
fn an_unset_variable_in_a_path_or_a_body_is_text_with_a_warning() {
    let mut scenario = scenario(None, &["script"]);
    let sale = options(&mut scenario);
    sale["request"] = "POST /script?item={{item}}&a=${UNSET_IN_TESTS}&b=$${PATH}".into();
    sale["json"] = json!({ "user": "{{user}}", "note": "${UNSET_IN_TESTS}" });
    // The probe shows a request whose reply matches no rule.
    sale["sold"] = json!({ "status": 299 });
    assert_has(
        &super::exits(&Bench::new(&scenario.to_string()), &["run"], 3),
        &[
            "UNSET_IN_TESTS is not set",
            "write $${UNSET_IN_TESTS}",
            "&b=$%7BPATH%7D",
            r#""note":"${UNSET_IN_TESTS}""#,
        ],
    );
}

#[test]
fn each_cookie_of_a_header_is_masked() {
    let mut counter = counter("count");
    counter["headers"] = json!({ "Cookie": "${SENT}", "X-Token": "none", "X-Request": "{{uuid}}" });
    let mut scenario = scenario(None, &[]);
    scenario["workloads"] = json!([{ "http-invariant": counter }]);
    scenario["gates"] = json!([]);
    let create_session = r#"redis-cli -u "$REDIS_URL" SET "${SENT##*=} none" 1"#;
    app(&mut scenario)["schema"] = json!({ "command": ["sh", "-c", create_session] });
    let bench = Bench::new(&scenario.to_string());

    let mut command = lockbench();
    command.env("SENT", "sid=hush-ExampleValue91");
    let ended = bench.start(&mut command, &["--allow-exec", "--trace-wire"]).ends();
    assert!(ended.code == Some(0) && !format!("{ended:?}").contains("hush"), "{ended:?}");
    assert_no_saved_secret(&bench);

    let wire = files(&bench.latest()).into_iter().find(|file| file.ends_with("wire.jsonl"));
    assert!(std::fs::read_to_string(wire.unwrap()).unwrap().contains("*** none"));
}
