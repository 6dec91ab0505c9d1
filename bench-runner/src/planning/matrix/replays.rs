//! What a replayed log changes in a plan: the default number of keys, its rules, and its warnings.

use std::time::Duration;

use applications::kinds;
use history::arrivals::recording::Recording;
use history::arrivals::service::SERVICE_WORKLOAD;
use history::arrivals::traffic::{Copies, Rules, Traffic};
use plan::pattern::Pattern;
use plan::resolved::ResolvedCell;
use plan::{Cell, Plan};
use serde_json::Value;
use text::escape;
use text::message::{Message, message};
use workloads::http::HttpWorkload;
use workloads::http::logged::requests_by_item;
use workloads::http::terms::Terms;
use workloads::workload::{Entry, Workload};

use crate::scenario::Scenario;
use crate::scenario::axes::Wanted;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::values::show;

/// A sale gets a warning if at least this share of a log's requests finds its item sold out.
const SOLD_OUT_SHARE: f64 = 0.2;

/// About the shortest round trip on loopback.
const LOOPBACK_RTT: Duration = Duration::from_micros(100);

/// The option of a workload that sets its number of keys, and its range.
pub(crate) struct KeyOption {
    workload: &'static str,
    pub(crate) name: &'static str,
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

pub(crate) fn key_option(workload: &str) -> Option<&'static KeyOption> {
    KEY_OPTIONS.iter().find(|option| option.workload == workload)
}

/// Rebuilds a workload with as many keys as the logs of `scenario` have, unless its `options` set
/// that number or rule it out. The sale of an application gets a stock for those keys instead.
pub(super) fn with_keys_of_logs(
    scenario: &Scenario,
    entry: &Entry,
    options: &Value,
) -> Option<(Value, Box<dyn Workload>)> {
    let keys =
        scenario.loads.iter().filter_map(|load| load.value.traffic()?.recording()?.keys).max()?;

    let (name, value) = match key_option(entry.name) {
        Some(option) => (option.name, keys.clamp(option.min, option.max).into()),
        None if entry.name == "http-sale" => ("stock", "auto".into()),
        None => return None,
    };
    if options.get(name).is_some() {
        return None;
    }

    let mut options = options.clone();
    options[name] = value;
    let workload = (entry.build)(&options).ok()?;
    Some((options, workload))
}

/// Completes the rules of the replay of `cell`, if it has one, and gives its `workload` the keys for
/// its scale.
pub(super) fn fit_replay(
    cell: &mut Cell,
    scenario: &Scenario,
    wanted: &Wanted,
    workload: &dyn Workload,
) {
    let Some(Traffic::Replay(mut replay)) = cell.traffic() else { return };
    let Some(reading) = cell.reading() else { return };

    let is_stated = |name| wanted.options.as_ref().is_some_and(|it| it.get(name).is_some());
    let has_default_keys = key_option(wanted.name)
        .is_some_and(|it| !is_stated(it.name) && !cell.workload.options[it.name].is_null());
    replay.rules.adds_keys = has_default_keys && replay.rules.copies == Copies::NewUsers;
    replay.rules.awaits_queue &= scenario.has_open_window();

    if reading.recording.has_holds {
        // The reply to the acquire and the request of the release make one round trip. A
        // resource is also read and written during the hold.
        let count = if workload.register() { 3 } else { 1 };
        let rtt = scenario.network.map_or(LOOPBACK_RTT, |it| it.rtt.max(LOOPBACK_RTT));
        replay.rules.round_trips_us = (rtt * count).as_micros().try_into().unwrap_or(u64::MAX);
    }

    let scale = replay.scale;
    cell.set_pattern(Pattern::Listed(Traffic::Replay(replay)));
    add_keys(cell, scale);
}

/// An error if `traffic` is a capture whose locks the `wanted` workload with these `options` cannot take.
pub(super) fn unfit_capture(
    traffic: Option<&Traffic>,
    wanted: &Wanted,
    options: &Value,
) -> Option<ValidationError> {
    let families = &traffic?.recording()?.families;
    let workload = wanted.name;
    if workload != SERVICE_WORKLOAD {
        let name = quoted(&families.iter().find(|it| it.is_inner || it.is_optional)?.name);
        let problem =
            format!("{workload} cannot take {name} inside another lock, or go on without it");
        let remedy = "use lock-only, or select another family with `key`";
        return Some(ValidationError::at(wanted.place, problem).remedy(remedy));
    }

    let mut stated = options["families"].as_object()?.keys();
    let name = quoted(stated.find(|name| families.iter().all(|it| it.name != **name))?);
    let error = ValidationError::at(wanted.place, format!("the replay has no family {name}"));
    Some(error.remedy("remove it from `families`, or write it as `lockbench profile` does"))
}

fn quoted(name: &str) -> String {
    format!("`{}`", escape::plain(name))
}

/// Adapts the replay of `cell` to a capacity search, whose probes have their own windows and scales.
pub(crate) fn fit_to_search(cell: &mut Cell) {
    if let Some(Traffic::Replay(mut replay)) = cell.traffic()
        && let Some(reading) = cell.reading()
    {
        replay.rules.awaits_queue = Rules::of(&reading.recording).awaits_queue;
        cell.set_pattern(Pattern::Listed(Traffic::Replay(replay)));
        add_keys(cell, f64::MAX);
    }
}

/// Gives the workload of `cell` the keys that further users of its replay want, up to this `scale`.
fn add_keys(cell: &mut Cell, scale: f64) -> Option<()> {
    let Traffic::Replay(replay) = cell.traffic()? else { return None };
    if !replay.rules.adds_keys || scale <= 1.0 {
        return None;
    }

    let KeyOption { workload, name, max, .. } = *key_option(&cell.workload.name)?;
    let needed = u64::from(replay.recording.keys?) + cell.reading()?.recording.new_keys(scale);
    let mut options = cell.workload.options.clone();
    options[name] = needed.min(max.into()).max(options[name].as_u64()?).into();

    // Other options, such as a list of segments, can rule out more keys.
    let entry = workloads::catalog::WORKLOADS.iter().find(|entry| entry.name == workload)?;
    cell.head.options.workload = (entry.build)(&options).ok()?.options();
    cell.workload.options = options;
    Some(())
}

/// The warnings about the log that `cell` replays.
pub(super) fn warnings(plan: &Plan, cell: &ResolvedCell) -> Vec<Message> {
    let Some(reading) = cell.reading() else { return Vec::new() };
    let recording = &reading.recording;
    let file = &recording.query.file;
    let mut warnings: Vec<Message> = recording.notes.iter().map(|it| it.as_str().into()).collect();

    warnings.extend(cut_warning(plan, cell));

    let workload = &cell.head.workload;
    if let Some(option) = key_option(workload)
        && let Some(count) = cell.head.options.workload[option.name].as_u64()
        && let Some(keys) = recording.summary.keys.filter(|keys| u64::from(*keys) > count)
    {
        let name = option.name;
        warnings.push(message!(
            "replay-keys-shared",
            file,
            count_keys = keys,
            workload,
            name,
            count
        ));
    }

    if let Some((_, http)) = cell.application() {
        if recording.summary.has_work {
            warnings.push(message!("app-replay-work", file));
        }
        warnings.extend(merged_keys(workload, http, recording));
        warnings.extend(unfit_stock(cell, &http.terms, recording));
    }
    warnings
}

/// A warning if an application cannot tell all keys of `recording` apart.
fn merged_keys(workload: &str, http: &HttpWorkload, recording: &Recording) -> Option<Message> {
    let file = &recording.query.file;
    let count_keys = recording.summary.keys?;

    let is_limiter = http.terms.quota().is_some();
    let names_key = if is_limiter { http.names_user() } else { http.names_item() };
    if !names_key {
        let variable = if is_limiter { "{{user}}" } else { "{{item}}" };
        return Some(message!("app-replay-keys-unused", file, workload, variable));
    }

    let count = kinds::of(http).logged_keys_max();
    (count_keys > count)
        .then(|| message!("app-replay-keys-shared", file, count_keys, workload, count))
}

/// A warning if the `stock` or the `hot-item` of a sale does not suit the keys of `recording`.
fn unfit_stock(cell: &ResolvedCell, terms: &Terms, recording: &Recording) -> Option<Message> {
    let Terms::Sale { stock: count_stock, is_stock_auto, is_hot, .. } = *terms else { return None };
    let Some(Traffic::Replay(replay)) = cell.traffic() else { return None };
    let file = &recording.query.file;
    let keys = recording.summary.keys?;
    if is_hot || is_stock_auto {
        return is_hot.then(|| message!("app-replay-hot-item", file));
    }

    let surplus = |rows: u32| (f64::from(rows) * replay.scale - f64::from(count_stock)).max(0.0);
    let sold_out: f64 = requests_by_item(&recording.rows, keys).into_iter().map(surplus).sum();
    let share = sold_out / (recording.summary.rows as f64 * replay.scale);
    let count = (share * 100.0).floor();
    (share >= SOLD_OUT_SHARE).then(|| message!("app-replay-sold-out", file, count_stock, count))
}

/// The warning that `cell` replays only the start of its log, if it does.
pub(crate) fn cut_warning(plan: &Plan, cell: &Cell) -> Option<Message> {
    let reading = cell.reading()?;
    let file = &reading.recording.query.file;
    let window = reading.recording.summary.window();
    let measure = plan.measure_of(cell);
    (measure < window)
        .then(|| message!("replay-cut", file, length = show(window), measure = show(measure)))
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
