//! The paths that exist only while `run --base` has its checkout.

use std::path::Path;

use itertools::Itertools;
use plan::Plan;
use text::message::{Message, message};

/// Where the checkout is created, relative to the current directory.
pub(crate) const BASE: &str = "base";

/// Whether `path` is in the checkout, and the checkout does not exist yet.
pub(crate) fn is_pending(path: &str) -> bool {
    Path::new(path.trim_start_matches("./")).starts_with(BASE) && !Path::new(BASE).exists()
}

/// Whether the gate `rule` compares with a baseline that is pending.
pub(crate) fn has_pending_baseline(rule: &str) -> bool {
    pending_baseline(rule).is_some()
}

fn pending_baseline(rule: &str) -> Option<&str> {
    let mut words = rule.split_whitespace().skip_while(|word| *word != "baseline");
    words.nth(1).filter(|path| is_pending(path))
}

/// A warning for each driver configuration and baseline of `plan` that is pending.
pub(crate) fn warnings(plan: &Plan) -> Vec<Message> {
    let configs = plan.resolved().filter_map(|cell| cell.strategy.driver()?.config.clone());
    let baselines = plan.gates.iter().filter_map(|rule| pending_baseline(rule)).map(str::to_owned);
    let paths = configs.filter(|path| is_pending(path)).chain(baselines).unique();
    paths.map(|path| message!("plan-base-unchecked", path)).collect()
}
