//! What a replayed log changes in a plan: the default number of keys, and its warnings.

use results::text::message::text;
use serde_json::Value;
use workloads::workload::{Entry, Workload};

use crate::plan::Plan;
use crate::plan::resolved::ResolvedCell;
use crate::scenario::Scenario;
use crate::scenario::syntax::values::show;

/// The option of a workload that sets its number of keys, and its range.
struct KeyOption {
    workload: &'static str,
    name: &'static str,
    min: u32,
    max: u32,
}

const fn option(workload: &'static str, name: &'static str) -> KeyOption {
    KeyOption { workload, name, min: 1, max: 100_000 }
}

const KEY_OPTIONS: [KeyOption; 11] = [
    option("cache-rebuild", "keys"),
    option("concurrency-limit", "resources"),
    KeyOption { max: 1_000_000, ..option("lock-only", "keys") },
    option("order-states", "orders"),
    option("rate-limit", "users"),
    option("read-mostly", "documents"),
    KeyOption { max: 1_000_000, ..option("reentrant", "keys") },
    option("scheduled-job", "jobs"),
    option("seckill", "items"),
    option("serial-number", "series"),
    KeyOption { min: 2, ..option("transfer", "accounts") },
];

fn key_option(workload: &str) -> Option<&'static KeyOption> {
    KEY_OPTIONS.iter().find(|option| option.workload == workload)
}

/// Rebuilds a workload with as many keys as the logs of `scenario` have, unless its `options` set
/// that number or rule it out.
pub(super) fn with_keys_of_logs(
    scenario: &Scenario,
    entry: &Entry,
    options: &Value,
) -> Option<(Value, Box<dyn Workload>)> {
    let option = key_option(entry.name).filter(|option| options.get(option.name).is_none())?;
    let loads = scenario.load_entries().into_iter();
    let keys = loads.filter_map(|load| load.listed?.traffic.recording()?.keys).max()?;

    let mut options = options.clone();
    options[option.name] = keys.clamp(option.min, option.max).into();
    let workload = (entry.build)(&options).ok()?;
    Some((options, workload))
}

/// The warnings about the log that `cell` replays.
pub(super) fn warnings(plan: &Plan, cell: &ResolvedCell) -> Vec<String> {
    let Some(reading) = cell.reading() else { return Vec::new() };
    let recording = &reading.recording;
    let file = &recording.query.file;
    let mut warnings = recording.notes.clone();

    let window = recording.summary.window();
    let measure = plan.measure_of(cell);
    if measure < window {
        warnings.push(text!("replay-cut", file, length = show(window), measure = show(measure)));
    }

    let workload = &cell.head.workload;
    if let Some(option) = key_option(workload)
        && let Some(count) = cell.head.options["workload"][option.name].as_u64()
        && let Some(keys) = recording.summary.keys.filter(|keys| u64::from(*keys) > count)
    {
        let name = option.name;
        warnings.push(text!("replay-keys-shared", file, count_keys = keys, workload, name, count));
    }
    warnings
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_lock_workload_has_its_option_with_its_range() {
        assert_eq!(workloads::catalog::WORKLOADS.len(), KEY_OPTIONS.len());
        for entry in workloads::catalog::WORKLOADS {
            let KeyOption { name, min, max, .. } = *key_option(entry.name).unwrap();
            let keys = |count: u32| Some((entry.build)(&json!({ name: count })).ok()?.keys(1));

            assert!(keys(min).is_some() && keys(max) >= Some(max), "{}", entry.name);
            assert_eq!((keys(min - 1), keys(max + 1)), (None, None), "{}", entry.name);
        }
    }
}
