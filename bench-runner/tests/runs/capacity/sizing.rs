//! `capacity --target` keeps the scenario's distribution of requests over items, and `segments`
//! splits an item's stock over several locks.

use std::collections::BTreeMap;

use crate::support::faulted::count;
use crate::support::single::{run, scenario};
use crate::support::{Bench, json};

const SPLIT: &str = "workloads: [seckill: { items: 3, stock: 10, segments: [3, 2], work: 20ms, \
    pick: zipf, duplicates: 0.2 }]";

#[test]
fn segments_add_up_to_the_stock_and_are_checked_one_by_one() {
    let (bench, cell) = run(0, &[SPLIT, "lock: { lease: 30s }", "operations: 150"]);
    assert!(cell["verdict"] == "valid" && cell["sale"]["duplicates"] == 0, "{cell}");

    let trial = bench.latest().join("cells").join(cell["id"].as_str().unwrap()).join("1");
    assert_eq!(json(&trial.join("trial.json"))["keys"], 6);
    let aftermath = json(&trial.join("aftermath.json"));
    let first_round: BTreeMap<_, _> = (aftermath["pools"].as_array().unwrap().iter())
        .filter_map(|it| {
            Some((it["name"].as_str()?.strip_suffix(", round 1")?, it["initial"].as_u64()?))
        })
        .collect();
    let expected = [
        ("item 0, segment 0", 4),
        ("item 0, segment 1", 3),
        ("item 0, segment 2", 3),
        ("item 1, segment 0", 5),
        ("item 1, segment 1", 5),
        ("item 2", 10),
    ];
    assert_eq!(first_round, expected.into());

    let (_, cell) = run(
        1,
        &[
            SPLIT,
            "lock: { lease: 1ms, allow-short-lease: true }",
            "clients: { instances: 2, workers: 8 }",
            "operations: 300",
        ],
    );
    assert!(count(&cell, "oversell") > 0 && count(&cell, "lost-update") > 0, "{cell}");
}

#[test]
fn invalid_segments_are_rejected_with_their_position() {
    for (options, cause) in [
        ("segments: 0", "from 1 to 100"),
        ("segments: 11, stock: 10", "each segment needs a unit"),
        ("segments: [2, 2]", "`items` is 1"),
        ("segments: many", "a list of them such as [3, 2]"),
        ("segments: 11, items: 100000", "more than 1000000 segments"),
    ] {
        let bench = Bench::new(&format!(
            "workloads: [seckill: {{ {options} }}]\nname: x\nstrategies: [redis-lua]"
        ));
        let ended = bench.command(&["plan", "scenario.yaml"]).ends();
        assert!(ended.code == Some(2) && ended.stderr.contains(cause), "{ended:?}");
        assert!(ended.stderr.contains("scenario.yaml:1:34: seckill: segments"), "{ended:?}");
    }
    let plan = Bench::new(&scenario(&["workloads: [seckill]"]))
        .command(&["plan", "scenario.yaml", "--format", "json"])
        .ends();
    assert!(plan.code == Some(0) && !plan.stdout.contains("segments"), "{plan:?}");
}

mod slow {
    use serde_json::Value;
    use test_servers::PATIENCE;

    use super::{Bench, json, scenario};
    use crate::support::lists::non_empty;

    fn size(bench: &Bench, flags: &[&str]) -> (Value, String) {
        let command = [&["capacity", "scenario.yaml", "--details"], flags].concat();
        let ended = bench.with_default_lanes(&command).ends_within(20 * PATIENCE);
        assert_eq!(ended.code, Some(0), "{ended:?}");
        (bench.run_json()["capacity"][0].clone(), ended.stdout)
    }

    #[test]
    fn sizing_splits_hot_items_and_keeps_the_item_count() {
        let bench = Bench::new(
            "name: orders with a hot item
strategies: [redis-lua]
workloads: [seckill: { items: 50, stock: 1000, work: 20ms, pick: zipf }]
slo: { response: 200ms }",
        );
        let (found, report) = size(&bench, &["--target", "300/s", "--probe", "500ms"]);
        let target = &found["target"];
        let segments: Vec<u64> = serde_json::from_value(target["segments"].clone()).unwrap();
        // One key carries at most 50/s, and the first item gets 67/s.
        assert!(segments[0] >= 2 && segments.is_sorted_by(|a, b| a >= b), "{report}");
        let advised = report.contains(&format!("`segments: {segments:?}`"));
        assert!(target["verified"] == true && advised, "{report}");
        let last = found["probes"].as_array().unwrap().last().unwrap();
        assert_eq!(last["stage"], "target");
        let trial = format!("cells/{}/{}", found["cell"].as_str().unwrap(), last["trial"]);
        let aftermath = json(&bench.latest().join(trial).join("aftermath.json"));
        let last_pool = aftermath["pools"].as_array().unwrap().last().unwrap();
        assert!(last_pool["name"].as_str().unwrap().starts_with("item 49,"), "{last_pool}");
    }

    #[test]
    fn sizing_advises_a_shorter_hold_for_a_serial_number() {
        let bench = Bench::new(&scenario(&[
            "strategies: [redisson-lock]",
            "workloads: [serial-number: { series: 1, work: 100ms }]",
            "load: [constant: { rate: 1/s, arrivals: uniform }]",
            "clients: { instances: 2, workers: 8 }",
            "lock: { lease: 10s, acquire-timeout: 5s }",
            "slo: { response: 1s, percentile: p90 }",
            "gates: []",
        ]));
        let (found, report) = size(&bench, &["--target", "20/s", "--probe", "500ms"]);
        let target = &found["target"];
        let hold = &found["target"]["shorter_hold"];
        assert!(target["keys"].is_null() && target["verified"] == false, "{target}");
        assert!(hold["verified"] == true && hold["work_us"].as_f64() < Some(55e3), "{target}");
        assert!(non_empty(found["probes"].as_array().unwrap()).iter().all(|it| it["keys"] == 1));
        assert!(report.contains("out of reach") && report.contains("set `work: "), "{report}");
        let chinese = bench.command(&["report", "runs/latest", "--lang", "zh"]).ends().stdout;
        assert!(chinese.contains("热点键不能再拆分"), "{chinese}");
    }
}
