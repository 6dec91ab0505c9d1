//! The keys of a log, and retries, as an application receives them.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use itertools::Itertools as _;
use serde_json::{Value, json};

use crate::runs::applications::invariants::counter;
use crate::runs::applications::{assert_has, exits, options, scenario, write};
use crate::support::faulted::count;
use crate::support::{Bench, files};

/// The rows of each key of the log.
const ROWS: [usize; 3] = [40, 12, 4];

/// A bench that runs `scenario` on a log of one second. The rows come in bursts, so that they race.
fn replaying(mut scenario: Value) -> Bench {
    let mut log = String::from("at,sku\n");
    for (key, rows) in ROWS.into_iter().enumerate() {
        for row in 0..rows {
            writeln!(log, "{},sku-{key}", 1_762_891_200_001 + 90 * (row / 4) + key).unwrap();
        }
    }

    scenario["load"] = json!([{ "replay": { "file": "orders.csv", "time": "at", "key": "sku" } }]);
    scenario["clients"] = json!({ "instances": 2, "workers": 8 });
    scenario["measure"] = "6s".into();
    let bench = Bench::new(&scenario.to_string());
    write(&bench, "orders.csv", log);
    bench
}

/// A request as the design `hesitant` has logged it.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Buyer {
    item: u64,
    user: u64,
}

/// For each buyer of the only trial, the log file of the instance of each request.
fn received(bench: &Bench) -> BTreeMap<Buyer, Vec<usize>> {
    let all = files(&bench.latest());
    let record = all.iter().find(|file| file.ends_with("application.json")).unwrap();
    let first_item = crate::support::json(record)["first_item"].as_u64().unwrap();

    let mut received = BTreeMap::<_, Vec<_>>::new();
    for (file, path) in all.iter().enumerate() {
        let text = std::fs::read_to_string(path).unwrap_or_default();
        for line in text.lines().filter_map(|line| line.strip_prefix("asked ")) {
            let (item, user) = line.split_once(' ').unwrap();
            // The items of the probe come before those of the trial.
            let Some(item) = item.parse::<u64>().unwrap().checked_sub(first_item) else { continue };
            received.entry(Buyer { item, user: user.parse().unwrap() }).or_default().push(file);
        }
    }
    received
}

/// A sale that never sells out, whose buyers all need one retry.
fn retrying() -> Value {
    let mut scenario = scenario(None, &["hesitant"]);
    scenario["gates"] = json!([]);
    let sale = options(&mut scenario);
    sale["stock"] = 1_000.into();
    sale["retries"] = 3.into();
    sale["backoff"] = "exponential".into();
    sale.as_object_mut().unwrap().remove("per-user");
    scenario
}

#[test]
fn each_item_gets_the_buyers_of_its_key_and_each_retries_at_the_other_instance() {
    let bench = replaying(retrying());
    let report = exits(&bench, &["run"], 0);

    let received = received(&bench);
    let buyers = received.keys().dedup_by_with_count(|one, next| one.item == next.item);
    assert_eq!(buyers.map(|(count, _)| count).collect_vec(), ROWS, "{report}");
    assert!(received.values().all(|files| files.len() == 2 && files[0] != files[1]));

    let sale = &bench.cells(1)[0]["sale"];
    assert_eq!([&sale["sold"], &sale["retries"], &sale["rounds"]], [56, 56, 3]);
}

#[test]
fn in_a_closed_loop_a_retry_is_the_same_buyer() {
    let mut scenario = retrying();
    scenario["load"] = json!([{ "closed": { "think": "100ms" } }]);
    scenario["clients"] = json!({ "instances": 2, "workers": 2 });
    let bench = Bench::new(&scenario.to_string());
    let report = exits(&bench, &["run"], 0);

    // The end of the window may come before the retry of each of the four workers.
    let requests = received(&bench).into_values().map(|files| files.len()).counts();
    let retried = requests[&2];
    assert!(requests.values().sum::<usize>() <= retried + 4, "{requests:?}\n{report}");
    assert_eq!(bench.cells(1)[0]["sale"]["sold"], retried);
}

#[test]
fn a_replay_passes_a_correct_shop_and_detects_an_oversell() {
    let mut scenario = scenario(Some("postgres"), &["script", "unlocked"]);
    for workload in scenario["workloads"].as_array_mut().unwrap() {
        workload["http-sale"]["retries"] = 2.into();
    }
    let bench = replaying(scenario);
    let report = exits(&bench, &["run"], 1);

    let cells = bench.cells(2);
    assert_eq!(cells[0]["verdict"], "valid", "{report}");
    assert_eq!(cells[0]["sale"]["sold"], 38 + 11 + 3);
    assert!(count(&cells[1], "oversell") > 0, "{report}");
}

#[test]
fn an_audit_ignores_the_replay_and_a_plan_warns_of_a_small_stock() {
    let mut scenario = scenario(None, &["script"]);
    options(&mut scenario)["stock"] = 5.into();
    let bench = replaying(scenario);
    assert_has(&exits(&bench, &["plan"], 0), &["with `stock: 5`, 75% of the requests"]);
    crate::runs::applications::sells(&bench);
}

#[test]
fn the_other_workloads_pass_on_the_keys_of_a_log() {
    let mut scenario = scenario(Some("postgres"), &[]);
    scenario["gates"] = json!([]);
    scenario["workloads"] = json!([
        { "http-rate-limit": {
            "request": "POST /lua-limiter?user={{user}}",
            "admitted": { "$.code": 0 }, "limited": { "$.code": 42900 },
            "limit": 5, "window": "1h",
        } },
        { "http-invariant": counter("count") },
        { "http-cache": {
            "request": "POST /mutex-cache?item={{item}}&user=1",
            "served": { "$.code": 0 }, "busy": { "$.code": 42900 },
            "each-item": "INSERT INTO goods VALUES ({{item}}, 5)",
            "expire": { "redis": "DEL goods:{{item}}" },
            "rebuild": "select * from `goods`",
            "every": "200ms",
        } },
    ]);
    scenario["strategies"][0]["app"]["env"]["WINDOW"] = "3600".into();
    let bench = replaying(scenario);
    let report = exits(&bench, &["run"], 0);

    let cells = bench.cells(3);
    let admission = &cells[0]["admission"];
    assert_eq!([&admission["users"], &admission["admitted"]], [3, 5 + 5 + 4], "{report}");
    assert_eq!([&cells[0]["verdict"], &cells[1]["verdict"]], ["valid"; 2], "{report}");

    // The first reads of the other two items also query the database, and are no duplicates.
    let cache = &cells[2]["cache"];
    assert_eq!(count(&cells[2], "duplicate-rebuild"), 0, "{report}");
    let reads = cache["hits"].as_u64().unwrap() + cache["missed"].as_u64().unwrap();
    assert!((1..=40).contains(&reads), "only the first key counts: {cache}");
}
