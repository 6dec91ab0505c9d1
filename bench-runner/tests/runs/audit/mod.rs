//! `lockbench audit`, on the native strategies and on the locks in `locks/`.

mod blame;
mod command;
mod corpus;
mod correct;
mod defects;
mod exploring;
mod fidelity;
mod gating;
mod new_defects;
mod shapes;

use std::process::Command;
use std::sync::LazyLock;

use itertools::Itertools as _;
use serde_json::{Value, json};

use super::applications::PYTHON;
use crate::support::lists::exactly;
use crate::support::{Bench, Ended};

const LOCKS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/runs/audit/locks/main.py");

/// The name, correctness and options of each lock in `locks/`.
fn locks() -> Vec<Value> {
    static ALL: LazyLock<Vec<Value>> = LazyLock::new(|| {
        let listed =
            Command::new("python3").args([LOCKS, "--list"]).output().expect("install python3");
        serde_json::from_slice(&listed.stdout).unwrap()
    });
    ALL.clone()
}

/// The strategy for the lock in `locks/` with this `name`, or else the built-in one.
fn strategy(name: &str) -> Value {
    // This is its TTL. On a slow machine, the default of 50 ms would end during the preconditions.
    if name == "redlock-sketch" {
        return json!({ name: { "node-timeout": "800ms" } });
    }
    let Some(mut lock) = locks().into_iter().find(|it| it["name"] == name) else {
        return name.into();
    };
    let python = if lock["options"]["backend"] == "mysql" { PYTHON } else { "python3" };
    lock["options"]["command"] = json!([python, LOCKS, name]);
    json!({ "external": lock["options"] })
}

fn bench(name: &str, backends: &Value) -> Bench {
    Bench::new(
        &json!({ "name": name, "strategies": [strategy(name)], "backends": backends }).to_string(),
    )
}

/// Audits the properties of the scenario of `bench` that match `only`.
fn audit(bench: &Bench, only: &str) -> Ended {
    let arguments = ["audit", "scenario.yaml", "--allow-exec", "--only", only];
    bench.command(&arguments).ends()
}

fn findings(bench: &Bench) -> Vec<Value> {
    bench.run_json()["audit"].as_array().unwrap().clone()
}

/// The worst finding of each cause in each property, and the findings without a defect.
fn distinct_findings(bench: &Bench) -> impl Iterator<Item = Value> {
    findings(bench).into_iter().unique_by(|it| format!("{} {}", it["property"], it["cause"]))
}

/// The worst finding of `property`, which must not have several causes.
#[track_caller]
fn finding(bench: &Bench, property: &str) -> Value {
    let found = distinct_findings(bench).filter(|it| it["property"] == property);
    exactly(1, found).remove(0)
}

/// The causes of the defects in `property`, in alphabetical order.
fn causes(bench: &Bench, property: &str) -> Vec<String> {
    let found = distinct_findings(bench).filter(|it| it["property"] == property);
    found.filter_map(|it| it["cause"].as_str().map(str::to_owned)).sorted().collect()
}

/// The properties with this `result`, in alphabetical order, and each once for each cause.
fn with_result(bench: &Bench, result: &str) -> Vec<String> {
    let found = distinct_findings(bench).filter(|it| it["result"] == result);
    found.map(|it| it["property"].as_str().unwrap().to_owned()).sorted().collect()
}
