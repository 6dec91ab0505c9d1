//! Verdicts and totals of an application under load.

mod comparisons;
mod replays;

use serde_json::{Value, json};
use test_servers::mysql_database;

use super::{assert_has, exits, options, scenario};
use crate::support::Bench;
use crate::support::faulted::{count, proved};

/// Enough workers without pauses for every race to occur.
pub(super) fn crowded(mut scenario: Value) -> Value {
    scenario["load"] = json!([{ "closed": { "think": "20ms" } }]);
    scenario["clients"] = json!({ "instances": 2, "workers": 4 });
    scenario["measure"] = "3s".into();
    scenario
}

pub(super) fn open_count(cell: &Value, kind: &str) -> u64 {
    let found = cell["open_violations"].as_array().unwrap().iter().find(|it| it["kind"] == kind);
    found.and_then(|it| it["count"].as_u64()).unwrap_or_else(|| panic!("{kind}: {cell}"))
}

#[test]
fn totals_equal_an_independent_query() {
    let server = mysql_database();
    let mut scenario = crowded(scenario(Some("mysql"), &["unlocked"]));
    scenario["backends"] =
        json!({ "mysql": { "address": super::confined(&server), "disposable": true } });
    options(&mut scenario)["reset"] = json!(["DELETE FROM orders", "DELETE FROM goods"]);
    let bench = Bench::new(&scenario.to_string());
    exits(&bench, &["run"], 1);

    let ask = |query: &str| server.ask(query)[0].parse::<u64>().unwrap();
    let excess = |over: &str, group: &str| {
        ask(&format!(
            "SELECT SUM(GREATEST(n, 0)) FROM (SELECT COUNT(*) - {over} AS n \
             FROM orders JOIN goods ON id = goods_id GROUP BY {group}) AS groups_of_orders"
        ))
    };
    let cell = &bench.cells(1)[0];
    assert_eq!(cell["sale"]["sold"], ask("SELECT COUNT(*) FROM orders"));
    let reported =
        [count(cell, "oversell"), count(cell, "lost-update"), open_count(cell, "duplicate-order")];
    let stored = [excess("5", "id"), excess("(5 - MIN(stock))", "id"), excess("1", "id, user_id")];
    assert!(reported == stored && !stored.contains(&0), "{reported:?} and {stored:?}");

    let id = cell["id"].as_str().unwrap();
    let trace = bench.command(&["history", "runs/latest", id, "--trial", "1", "--violation", "1"]);
    let expected = ["orders for a stock of 5", "asks instance 2", "the request succeeds"];
    assert_has(&trace.ends().stdout, &expected);
    let judged = bench.command(&["judge", "runs/latest"]).ends();
    assert!(judged.code == Some(1) && bench.cells(1)[0]["violations"] == cell["violations"]);
}

#[test]
fn failed_replies_and_queued_orders_are_no_violations_and_lost_orders_are() {
    let designs = ["error-after-commit", "queued", "forgetful"];
    let bench = Bench::new(&crowded(scenario(Some("postgres"), &designs)).to_string());
    let report = exits(&bench, &["run"], 1);
    let cells = bench.cells(3);
    for cell in &cells[..2] {
        assert_eq!(cell["verdict"], "valid", "{cell}");
    }
    assert!(open_count(&cells[2], "lost-order") > 0, "{}", cells[2]);
    assert_has(&report, &["http-sale+post-forgetful", "HTTP 500 errors", "could not be sent"]);
}

#[test]
fn a_sale_that_cannot_show_an_oversell_is_unknown() {
    let mut plenty = scenario(None, &["script"]);
    options(&mut plenty)["stock"] = 5_000.into();
    options(&mut plenty)["buyers"] = 9_000.into();
    let mut alone = scenario(None, &["script"]);
    alone["clients"] = json!({ "agents": 1 });
    for (scenario, reason) in [(plenty, "no item sold out"), (alone, "two instances must sell")] {
        let bench = Bench::new(&scenario.to_string());
        assert_has(&exits(&bench, &["run", "--details"], 1), &[reason]);
        assert_eq!(bench.cells(1)[0]["verdict"], "unknown");
    }
}

#[test]
fn a_search_passes_a_sale_without_a_race_and_says_so() {
    let mut plenty = scenario(None, &["script"]);
    options(&mut plenty)["stock"] = 5_000.into();
    options(&mut plenty)["buyers"] = 9_000.into();
    let bench = Bench::new(&plenty.to_string());
    exits(&bench, &["run"], 1);

    // This file makes the saved trial a probe, without the minutes that a search takes.
    let id = bench.cells(1)[0]["id"].as_str().unwrap().to_owned();
    let trial = bench.folder.path().join("runs/latest/cells").join(id).join("1");
    std::fs::write(trial.join(results::capacity::PROBE_FILE), "{}").unwrap();

    let judged = bench.command(&["judge", "runs/latest"]).ends();
    assert_eq!(judged.code, Some(0), "{judged:?}");
    assert_has(&judged.stdout, &["safety was not exercised in 1 cell", "use `lockbench audit`"]);
    assert!(!judged.stdout.contains("raise the load"), "{judged:?}");
    assert_eq!(bench.cells(1)[0]["verdict"], "unknown");
}

#[test]
fn a_pause_past_the_lease_oversells_and_a_kill_does_not() {
    let mut scenario = crowded(scenario(Some("postgres"), &["short-lease"]));
    scenario["lock"] = json!({ "lease": "2s" });
    scenario["measure"] = "8s".into();
    scenario["faults"] = json!([
        { "pause-client": { "point": "before-write", "at": "1s", "for": "2.5x lease" } },
        { "kill-client": { "point": "before-write", "at": "4s" } },
    ]);
    scenario["gates"] = json!([]);
    let bench = Bench::new(&scenario.to_string());
    let report = exits(&bench, &["run", "--details"], 0);
    let cells = bench.cells(2);
    assert!(count(&cells[0], "oversell") > 0 && proved(&cells[0]) == (1, 1), "{report}");
    assert!(cells[1]["verdict"] == "valid" && proved(&cells[1]) == (1, 1), "{report}");
}

#[test]
fn a_change_that_oversells_fails_against_its_base_also_after_a_resume() {
    let mut scenario = crowded(scenario(Some("postgres"), &["deployed"]));
    let mut base = scenario["strategies"].clone();
    base[0]["app"]["env"]["CHECKOUT"] = "base".into();
    scenario["variants"] = json!({ "base": { "strategies": base }, "candidate": {} });
    scenario["gates"] = json!(["violations == 0 where variant == candidate"]);
    let bench = Bench::new(&scenario.to_string());
    let commit = "git init -q && echo /locked > design && git add design && \
                  git -c user.name=test -c user.email=test@test.invalid commit -qm base";
    assert_eq!(bench.paste(&format!("{commit} && echo /local-lock > design")).code, Some(0));
    let verdicts = || bench.cells(2).iter().map(|it| it["verdict"].clone()).collect::<Vec<_>>();

    exits(&bench, &["run", "--base", "HEAD", "--no-audit"], 1);
    assert_eq!(verdicts(), ["valid", "violated"]);
    let id = bench.cells(2)[1]["id"].as_str().unwrap().to_owned();
    std::fs::remove_dir_all(bench.latest().join("cells").join(id)).unwrap();
    exits(&bench, &["run", "--base", "HEAD", "--no-audit", "--resume", "runs/latest"], 1);
    assert_eq!(verdicts(), ["valid", "violated"]);
}

#[test]
fn plain_load_reaches_the_servers_without_taps_after_the_probe() {
    let server = test_servers::RedisServer::start(&[]);
    let mut scenario = scenario(None, &["script"]);
    scenario["backends"] = json!({ "redis": { "address": server.url(), "disposable": true } });
    scenario["strategies"][0]["app"]["other-databases"] = json!(["*"]);
    scenario["operations"] = 20.into();
    scenario["measure"] = "1m".into();
    let command = scenario["strategies"][0]["app"]["command"].as_array_mut().unwrap();
    command
        .splice(..0, ["sh", "-c", r#"echo "$REDIS_URL" >>urls; exec "$@""#, "sh"].map(Value::from));
    let bench = Bench::new(&scenario.to_string());
    exits(&bench, &["run", "--server-warmup", "1s"], 0);
    let urls = std::fs::read_to_string(bench.folder.path().join("urls")).unwrap();
    let is_direct: Vec<_> = urls.lines().map(|url| url.starts_with(&server.url())).collect();
    assert_eq!(is_direct, [false, false, true, true], "{urls}");
}

#[test]
fn each_variant_has_its_own_database() {
    let mut scenario = crowded(scenario(Some("postgres"), &["local-user-lock"]));
    let mut keyed = scenario["strategies"].clone();
    keyed[0]["app"]["schema"] = "unique.sql".into();
    scenario["variants"] = json!({ "base": {}, "keyed": { "strategies": keyed } });
    scenario["operations"] = 300.into();
    scenario["measure"] = "1m".into();
    let bench = Bench::new(&scenario.to_string());
    let schema = include_str!("shop/schema.sql")
        .replace("INDEX", "UNIQUE INDEX")
        .replace("(goods_id)", "(goods_id, user_id)");
    std::fs::write(bench.folder.path().join("unique.sql"), schema).unwrap();
    let report = exits(&bench, &["run", "--details"], 1);
    let cells = bench.cells(2);
    assert_eq!([&cells[0]["verdict"], &cells[1]["verdict"]], ["violated", "valid"], "{report}");
}

#[test]
fn a_trace_has_the_commands_for_its_item_and_the_numbers_of_its_users() {
    let mut scenario = crowded(scenario(Some("postgres"), &["unlocked"]));
    options(&mut scenario)["users"] = "users.csv".into();
    let bench = Bench::new(&scenario.to_string());
    let users: Vec<_> = ('a'..='z').map(|letter| format!("buyer-{letter}")).collect();
    std::fs::write(bench.folder.path().join("users.csv"), format!("user\n{}", users.join("\n")))
        .unwrap();
    exits(&bench, &["run", "--trace-wire"], 1);
    let cell = &bench.cells(1)[0];
    let trace = bench.command(&[
        "history",
        "runs/latest",
        cell["id"].as_str().unwrap(),
        "--violation",
        "1",
    ]);
    assert_has(&trace.ends().stdout, &["asks instance", "'<user-", "UPDATE goods SET stock"]);
}
