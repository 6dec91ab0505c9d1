//! Reads what earlier releases saved. Every reader of a saved file calls this first, so that no other
//! code knows where a release kept a value.
//!
//! A migration only moves values. It accepts any JSON, and leaves what is malformed to the parser.

use std::collections::BTreeMap;

use history::trial::{Check, TrialFacts};
use serde_json::{Map, Value};

/// Up to 0.6.0, the checks of an application were the keys of this file, beside `trial.json`.
pub(crate) const OPEN_CHECKS_FILE: &str = "open-checks.json";

/// Adds the checks of [`OPEN_CHECKS_FILE`] to `facts`. They all decide the verdict.
pub(crate) fn trial_facts(facts: &mut TrialFacts, checks: BTreeMap<CheckName, Value>) {
    for check in checks.into_keys().map(CheckName::check) {
        facts.counted.push(check.kind());
        facts.checks.push(check);
    }
}

/// A key of [`OPEN_CHECKS_FILE`]. Violations were numbered in this order.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum CheckName {
    BrokenInvariant,
    DuplicateOrder,
    LockOut,
    LostOrder,
    StaleRead,
}

impl CheckName {
    const fn check(self) -> Check {
        match self {
            Self::BrokenInvariant => Check::BrokenInvariant,
            Self::DuplicateOrder => Check::DuplicateOrder,
            Self::LockOut => Check::LockOut,
            Self::LostOrder => Check::LostOrder,
            Self::StaleRead => Check::StaleRead,
        }
    }
}

/// Migrates the `result.json` of a trial. Up to 0.6.0, its `activity` held more than a time series.
pub(crate) fn trial_result(result: &mut Value) {
    let Some(figures) = result.get_mut("figures").and_then(Value::as_object_mut) else { return };
    if let Some(p95) = take(figures, "service", "response_p95_us") {
        insert_at(figures, "service", "/response", "p95", p95);
    }
    for key in ["time_account", "over_time", "period", "counts"] {
        if let Some(value) = take(figures, "activity", key) {
            figures.insert(key.to_owned(), value);
        }
    }

    // Such a finding and its violations had the kind of a lock whose rules they followed.
    for mut open in items(take(figures, "activity", "open_findings")) {
        let kind = open["kind"].clone();
        let Some(finding) = open.get_mut("finding").filter(|it| it.is_object()) else { continue };
        let violations = finding["violations"].as_array_mut().into_iter().flatten();
        for violation in violations.filter(|it| it.is_object()) {
            violation["kind"] = kind.clone();
        }
        finding["kind"] = kind;
        push(result.get_mut("findings"), finding.take());
    }
}

/// Migrates `run.json`.
pub(crate) fn run(run: &mut Value) {
    let cells = run.get_mut("cells").and_then(Value::as_array_mut).into_iter().flatten();
    for cell in cells.filter_map(Value::as_object_mut) {
        merge_open_violations(cell);
        distribute_p95(cell);
    }
}

/// Every release lists the findings of an application apart from the others.
fn merge_open_violations(cell: &mut Map<String, Value>) {
    for summary in items(cell.remove("open_violations")) {
        let Some(kind) = summary["kind"].as_str().map(str::to_owned) else { continue };
        push(cell.get_mut("counted"), kind.as_str().into());
        insert_at(cell, "violations", "", &kind, summary);
    }
}

/// Up to 0.6.0, the 95th percentiles were saved only in `p95_us`, by the names that gates use.
fn distribute_p95(cell: &mut Map<String, Value>) {
    let Some(Value::Object(all)) = cell.remove("p95_us") else { return };
    for (latency, p95) in all {
        let field = format!("{}_us", latency.replace('-', "_"));
        let is_by_outcome = cell.get(&field).is_some_and(|it| it.get("granted").is_some());
        insert_at(cell, &field, if is_by_outcome { "/granted" } else { "" }, "p95", p95);
    }
}

/// Removes `key` from the object `field` of `parent`.
fn take(parent: &mut Map<String, Value>, field: &str, key: &str) -> Option<Value> {
    parent.get_mut(field)?.as_object_mut()?.remove(key)
}

/// Sets `key` in the object at `pointer` within the `field` of `parent`, if there is one.
fn insert_at(parent: &mut Map<String, Value>, field: &str, pointer: &str, key: &str, value: Value) {
    let target = parent.get_mut(field).and_then(|it| it.pointer_mut(pointer));
    if let Some(Value::Object(object)) = target {
        object.insert(key.to_owned(), value);
    }
}

fn push(list: Option<&mut Value>, item: Value) {
    if let Some(list) = list.and_then(Value::as_array_mut) {
        list.push(item);
    }
}

fn items(list: Option<Value>) -> Vec<Value> {
    if let Some(Value::Array(items)) = list { items } else { Vec::new() }
}
