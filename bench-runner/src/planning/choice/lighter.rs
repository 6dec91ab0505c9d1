//! The user's traffic to a part of the keys, for a lock whose whole load this host cannot carry.
//!
//! It keeps the most popular keys, and their share of the rate. Each then has the same load as
//! before, so only the servers have less to do.

use plan::resolved::ResolvedCell;
use results::run::scenario::choice::ChoiceTest;
use serde_json::Value;
use workloads::workload::Pick;

use crate::planning::matrix::replays::key_option;

pub(super) struct Lighter {
    /// The options of the workload with fewer keys.
    pub(super) options: Value,
    /// The share of the requests that those keys get.
    pub(super) share: f64,
    /// It keeps one in this many keys.
    pub(super) divisor: u32,
}

impl Lighter {
    /// The traffic of `cell` in `test`; `None` if that has all keys, if there are too few, or if a log
    /// or the workers decide them.
    pub(super) fn of(cell: &ResolvedCell, test: ChoiceTest) -> Option<Self> {
        let ChoiceTest::FewerKeys(divisor) = test else { return None };
        let shares = cell.workload.picker(cell.clients.total(), 0).item_shares();
        let has_log = cell.traffic().is_some_and(|traffic| traffic.recording().is_some());
        if has_log || cell.workload.pick() == Pick::Own || shares.len() < divisor as usize {
            return None;
        }

        let (kept, dropped) = shares.split_at(shares.len().div_ceil(divisor as usize));
        let hottest = |shares: &[f64]| shares.iter().copied().fold(0.0, f64::max);
        if hottest(dropped) > hottest(kept) * (1.0 + 1e-6) {
            return None;
        }

        let mut options = cell.saved.workload.options.clone();
        options[key_option(&cell.saved.workload.name)?.name] = kept.len().into();
        if options["pick"].is_array() {
            let share: f64 = kept.iter().sum();
            options["pick"] = kept.iter().map(|own| own / share).collect();
        }
        if let Some(Value::Array(segments)) = options.get_mut("segments") {
            segments.truncate(kept.len());
        }
        Some(Self { options, share: kept.iter().sum(), divisor })
    }
}
