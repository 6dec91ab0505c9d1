//! No gate passes on something that it did not test.
//!
//! The fixture `gate-contract` has three real trials of every workload: `good` with a correct lock under
//! contention, `broken` without one, and `idle` with one client, whose window has no expiry, tick,
//! admission or sale. They are checked again from their histories. `metrics` then gives each metric a
//! good value, a bad one, and a good one without its evidence, and `commands` applies its gate.
//!
//! For a new workload, add its three variants to `scenario.yaml` of a run in the fixture, and repeat that
//! run. The application is the shop of `runs/applications`.

mod commands;
mod live;
mod metrics;
mod settings;

use itertools::Itertools as _;
use results::gate::metric_names;
use serde_json::{Value, json};

use self::commands::Commands;
use self::metrics::Entry;
use crate::runs::lifecycle::saved_runs::{output, unpacked};
use crate::support::json;

/// What the trials of a workload show.
struct Expected {
    /// The kinds of violation that its `broken` trial has.
    broken: &'static [&'static str],
    /// Whether its `idle` trial has no work under the lock.
    is_periodic: bool,
}

fn expected(workload: &str) -> Expected {
    let (broken, is_periodic): (&[_], _) = match workload {
        "lock-only" | "reentrant" => (&["mutual-exclusion"], false),
        "seckill" => (&["mutual-exclusion", "oversell", "lost-update", "damage"], true),
        "rate-limit" | "http-rate-limit" => (&["over-admission", "damage"], true),
        "cache-rebuild" | "http-cache" => (&["duplicate-rebuild", "damage"], true),
        "scheduled-job" => (&["double-run", "damage"], true),
        "serial-number" | "order-states" | "transfer" => (&["lost-update", "damage"], false),
        "read-mostly" => (&["reader-writer-overlap", "lost-update", "damage"], false),
        "concurrency-limit" => (&["permit-over-issue", "over-admission", "damage"], false),
        "http-sale" => (&["oversell", "lost-update", "duplicate-order", "damage"], false),
        "http-invariant" => (&["broken-invariant", "damage"], false),
        _ => panic!("the workload {workload} has no entry in the contract of gates"),
    };
    Expected { broken, is_periodic }
}

/// A cell of `run.json` that a gate is applied to.
struct Input {
    /// What is wrong with it; `None` if it must pass.
    flaw: Option<&'static str>,
    cell: Value,
}

/// The cells of the fixture, checked by this build.
fn recorded() -> Vec<Value> {
    let bench = unpacked("gate-contract");
    let cells = ["locks", "applications"].into_iter().flat_map(|run| {
        output(&bench, &["judge", run], 0);
        json(&bench.folder.path().join(run).join("run.json"))["cells"].as_array().unwrap().clone()
    });
    cells.collect()
}

/// `base` with the fields of `patch`.
fn patched(base: &Value, patch: &Value) -> Value {
    fn merge(target: &mut Value, patch: &Value) {
        match patch.as_object() {
            Some(fields) => fields.iter().for_each(|(key, value)| merge(&mut target[key], value)),
            None => *target = patch.clone(),
        }
    }

    let mut cell = base.clone();
    merge(&mut cell, patch);
    cell
}

/// The inputs of the metric of `entry` on `workload`.
fn inputs(entry: &Entry, workload: &str, cells: &[Value]) -> Vec<Input> {
    let trial = |name: &str| {
        let found =
            cells.iter().find(|cell| cell["variant"] == json!(format!("{name}-{workload}")));
        found.unwrap_or_else(|| panic!("the fixture has no {name} trial of {workload}"))
    };
    let Expected { broken, is_periodic } = expected(workload);
    let good = patched(trial("good"), &entry.good);

    let flawed = entry.flaws.iter().map(|(flaw, patch)| (Some(*flaw), patched(&good, patch)));
    let mut all = flawed.collect_vec();
    all.push((None, good));
    if is_periodic && entry.needs_work {
        all.push((Some("no work in the window"), patched(trial("idle"), &entry.good)));
    }

    let counted = entry.metric.trim_end_matches(".trials");
    if counted == "violations" || broken.contains(&counted) {
        all.push((None, trial("good").clone()));
        all.push((Some("no lock"), trial("broken").clone()));
        all.push((Some("one client"), trial("idle").clone()));
    }
    all.into_iter().map(|(flaw, cell)| Input { flaw, cell }).collect()
}

#[test]
fn every_metric_passes_only_a_good_value_with_its_evidence() {
    let cells = recorded();
    let mut commands = Commands::new();
    let mut wrong = Vec::new();
    let mut count = 0;

    for workload in workloads::catalog::all().map(|entry| entry.name) {
        for entry in metric_names().iter().filter_map(|metric| Entry::of(metric, workload)) {
            for input in inputs(&entry, workload, &cells) {
                for (command, passes) in commands.apply(&entry, &input) {
                    count += 1;
                    if passes != input.flaw.is_none() {
                        let flaw = input.flaw.unwrap_or("good");
                        wrong.push(format!("{command} | {workload} | {} | {flaw}", entry.metric));
                    }
                }
            }
        }
    }
    assert!(wrong.is_empty(), "{} of {count} are wrong:\n{}", wrong.len(), wrong.join("\n"));
    assert!(count > 15_000, "{count}");
}
