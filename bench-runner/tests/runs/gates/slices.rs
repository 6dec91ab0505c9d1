//! Compared cells take turns in slices.

use std::fs;

use nix::sys::signal::Signal;
use serde_json::Value;
use test_servers::{PATIENCE, within};

use crate::support::Bench;

fn scenario(strategies: &str, workload: &str) -> String {
    format!(
        "name: slices\nstrategies: [{strategies}]\nworkloads: [{workload}]\nclients: {{ agents: 1, instances: 2, workers: 2 }}\nwarmup: 0s\nmeasure: 500ms\ntrials: 3\ncontrols: false\ngates: []\n"
    )
}

/// When each turn of a trial resumed, started to measure, ended and had drained.
fn slices(bench: &Bench, cell: &Value, trial: u32) -> Vec<[u64; 4]> {
    let path = format!("cells/{}/{trial}/slices.json", cell["id"].as_str().unwrap());
    let saved: Vec<Value> =
        serde_json::from_slice(&fs::read(bench.latest().join(path)).unwrap()).unwrap();
    saved
        .iter()
        .map(|slice| ["resumed", "start", "end", "drained"].map(|key| slice[key].as_u64().unwrap()))
        .collect()
}

#[test]
fn turns_fill_the_window_and_each_cell_is_charged_its_own_commands() {
    let bench =
        Bench::new(&scenario("redis-lua, redis-set-nx", "lock-only: { pick: own, hold: 1ms }"));
    let ended = bench.run(&[]).ends();
    assert_eq!(ended.code, Some(0), "{ended:?}");
    let cells = bench.cells(2);
    for trial in 1..=3 {
        let [one, other] = [0, 1].map(|index| slices(&bench, &cells[index], trial));
        for own in [&one, &other] {
            assert_eq!(own.iter().map(|slice| slice[2] - slice[1]).sum::<u64>(), 500_000_000);
        }
        let rounds =
            one.iter().zip(&other).flat_map(|(one, other)| [one.min(other), one.max(other)]);
        assert!(one.len() == other.len() && rounds.flatten().is_sorted(), "{one:?} {other:?}");
    }
    // An operation outside its slice would move commands from one cell to the other.
    assert_eq!(
        [0, 1].map(|index| cells[index]["cost"]["commands_per_grant"].as_f64()),
        [Some(4.0), Some(2.0)]
    );
    assert!(cells[0]["cost"]["agent_cpu_us_per_grant"].as_f64() > Some(0.0));
}

#[test]
fn a_violation_belongs_to_the_cell_that_caused_it() {
    let text = scenario("redis-lua, local-mutex", "seckill: { stock: 5, work: 5ms }");
    let bench = Bench::new(&(text + "load: [closed: { think: 2ms }]"));
    let ended = bench.run(&[]).ends();
    let cells = bench.cells(2);
    assert_eq!([&cells[0]["verdict"], &cells[1]["verdict"]], ["valid", "violated"], "{ended:?}");
    assert!(slices(&bench, &cells[1], 3).len() > 2);
}

#[test]
fn an_interrupt_saves_every_trial_of_the_block_and_deletes_their_keys() {
    let text = scenario("redis-lua, redisson-lock", "lock-only: { hold: 1ms }");
    let bench = Bench::new(&text.replace("500ms", "10m"));
    let running = bench.run(&[]);
    let have = |file: &str| {
        let cells =
            fs::read_dir(bench.folder.path().join("runs/latest/cells")).into_iter().flatten();
        cells.flatten().filter(|cell| cell.path().join("1").join(file).exists()).count()
    };
    within(PATIENCE, "both trials have begun", || have("trial.json") == 2);
    running.signal(Signal::SIGINT);
    let ended = running.ends();
    assert_eq!((ended.code, have("result.json"), have("cleaned")), (Some(130), 2, 2), "{ended:?}");
    assert!(bench.cells(2).iter().all(|cell| cell["served"].is_null()));
}
