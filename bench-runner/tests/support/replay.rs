//! A small log of orders, and the arrivals that a run made of it.

use std::fmt::Write as _;
use std::fs;

use history::event::EventKind;
use history::reader::HistoryReader;
use history::trial::TrialFacts;
use serde_json::Value;

use crate::support::{Bench, json};

/// The rows in each second of the log. Its busiest three seconds are `BUSIEST`.
const ROWS: [u64; 6] = [2, 1, 24, 0, 40, 3];
pub(crate) const BUSIEST: [u64; 3] = [24, 0, 40];

/// The buyer of three in four rows, and of the others.
pub(crate) const BUYERS: [&str; 2] = ["zhang.wei@example.com", "li.na@example.com"];

/// The load that replays the busiest three seconds at this `scale`.
pub(crate) fn load(scale: &str) -> String {
    format!(
        "load: [replay: {{ file: orders.csv, time: at, key: buyer, busiest: 3s, scale: {scale} }}]"
    )
}

/// Writes `orders.csv`, with the latest row first and times in whole seconds.
pub(crate) fn write_log(bench: &Bench) {
    let mut text = String::from("at,buyer\n");
    for (second, rows) in ROWS.into_iter().enumerate().rev() {
        for row in 0..rows {
            let buyer = BUYERS[usize::from(row % 4 == 3)];
            writeln!(text, "2025-11-11 20:00:0{second},{buyer}").unwrap();
        }
    }
    fs::write(bench.folder.path().join("orders.csv"), text).unwrap();
}

/// An operation as its history has it.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Arrival {
    /// Its scheduled start after the start of the window.
    pub(crate) due_ns: u64,
    pub(crate) key: u32,
}

/// The operations of the first trial of `cell`, in order. None may precede the window.
pub(crate) fn arrivals(bench: &Bench, cell: &Value) -> Vec<Arrival> {
    let folder = bench.latest().join("cells").join(cell["id"].as_str().unwrap()).join("1");
    let facts: TrialFacts = serde_json::from_value(json(&folder.join("trial.json"))).unwrap();

    let mut arrivals = Vec::new();
    for agent in &facts.agents {
        let host = facts.host.remote.iter().find(|host| host.agents.contains(&agent.agent));
        let offset_ns = host.map_or(0, |host| host.offset_ns);
        let window_start = facts.window_start.checked_add_signed(offset_ns).unwrap();

        let histories = agent.histories.iter().map(|name| folder.join(name));
        let events = histories.flat_map(|path| HistoryReader::open(&path).unwrap());
        for start in events.filter(|event| event.kind == EventKind::Start) {
            let due_ns = start.arg.checked_sub(window_start).expect("no arrival in the warm-up");
            arrivals.push(Arrival { due_ns, key: start.key });
        }
    }
    arrivals.sort();
    arrivals
}

/// The number of `arrivals` in each second of the window.
pub(crate) fn per_second(arrivals: &[Arrival]) -> [u64; 3] {
    let mut counts = [0; 3];
    for arrival in arrivals {
        counts[usize::try_from(arrival.due_ns / 1_000_000_000).unwrap()] += 1;
    }
    counts
}
