//! A report can be posted: no output has a user's value, a stored value or an inherited secret.

use itertools::Itertools as _;
use serde_json::{Value, json};

use super::load::crowded;
use super::{assert_has, options, prepend, scenario, write};
use crate::support::{Bench, files, lockbench};

/// Parts of the users, of their stored profiles, and of the inherited secret.
const PRIVATE: [&str; 6] =
    ["jane.doe", "@example", "4111111111111111", "Main St", "'902114", "_hush"];

/// A sale without a lock, which reads the profile of its buyer, stores a copy and replies with it.
fn shop(database: &str) -> Value {
    let mut scenario = crowded(scenario(Some(database), &["personal"]));
    options(&mut scenario)["users"] = "users.csv".into();
    prepend(&mut scenario, r#"echo "settings: $STRIPE_SK""#);
    scenario["operations"] = 200.into();
    scenario["measure"] = "1m".into();
    scenario
}

/// Runs `arguments` on `scenario`, and returns all that it prints, reports and saves. None of that
/// may be private.
fn everything(scenario: &Value, arguments: &[&str], code: i32) -> String {
    let bench = Bench::new(&scenario.to_string());
    let users = (1..=40).map(|number| format!("jane.doe{number}@example.com")).join("\n");
    write(&bench, "users.csv", format!("user\n{users}"));

    let mut command = lockbench();
    command.args(arguments).args(["scenario.yaml", "--allow-exec", "--details"]);
    let ended = bench.spawn(command.env("STRIPE_SK", "sk_test_hush51")).ends();
    assert_eq!(ended.code, Some(code), "{ended:?}");

    let mut outputs = vec![ended.stdout, ended.stderr];
    for format in ["markdown", "html", "junit"] {
        outputs.push(bench.command(&["report", "runs/latest", "--format", format]).ends().stdout);
    }
    for file in files(&bench.latest()) {
        outputs.push(String::from_utf8_lossy(&std::fs::read(file).unwrap()).into());
    }

    let all = outputs.join("\n");
    let leaks = all.lines().filter(|line| PRIVATE.iter().any(|part| line.contains(part)));
    assert_eq!(leaks.take(3).collect_vec(), [""; 0]);
    all
}

#[test]
fn an_audit_shows_users_by_number_and_no_stored_value() {
    assert_has(
        &everything(&shop("postgres"), &["audit", "--only", "race.commit"], 1),
        &["&user=<user-", "SET receipt:<user-", "UPDATE goods SET stock = $1", "settings: ***"],
    );
}

#[test]
fn a_traced_run_shows_users_by_number_and_no_stored_value() {
    assert_has(
        &everything(&shop("mysql"), &["run", "--trace-wire"], 1),
        &["SET receipt:<user-", "SELECT '<value-", "orders for a stock of 5"],
    );
}

#[test]
fn a_failed_probe_shows_the_code_of_the_reply_and_no_stored_value() {
    let mut scenario = shop("postgres");
    options(&mut scenario)["sold"] = json!({ "$.code": 200 });
    options(&mut scenario)["settle"] = "200ms".into();
    assert_has(
        &everything(&scenario, &["run"], 3),
        &[r#"← 200 {"code":0,"#, r#""card":<value>"#, "orders: [(", ", <user-"],
    );
}
