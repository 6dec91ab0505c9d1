//! What limited a capacity search, from the time accounts of its failed probes.

use crate::capacity::limit::Limit;
use crate::capacity::probe::Probe;
use crate::metrics::account::Account;
use crate::run::capacity::{Bottleneck, Stage};

/// Probes up to this many times the lowest failed rate show the same limit. Further up, an overload
/// brings limits of its own, such as a server that is flooded with retries.
const NEARBY: f64 = 1.25;

/// The limit of a search, and the account that shows it.
pub(super) struct Explained {
    pub(super) limit: Limit,
    pub(super) account: Option<Account>,
}

/// Explains a search that confirmed the probe `low`, and failed at the probe `high`.
pub(super) fn explain(probes: &[Probe], low: Option<&Probe>, high: Option<&Probe>) -> Explained {
    let without_account = |limit| Explained { limit, account: None };
    let Some(failed) = high else { return without_account(Limit::unmeasured(Bottleneck::Ceiling)) };
    if !failed.was_only_slow() {
        return without_account(failed.limit);
    }

    // A probe has few late requests, which one stall can cause, so all that failed nearby count.
    let confirmed = low.map_or(0.0, |probe| probe.result.spec.rate);
    let nearby = probes.iter().filter(|probe| {
        let spec = probe.result.spec;
        matches!(spec.stage, Stage::Search | Stage::Confirm)
            && spec.rate > confirmed
            && spec.rate <= NEARBY * failed.result.spec.rate
            && !probe.result.passed
            && probe.was_only_slow()
    });
    let accounts: Vec<&Account> = nearby.filter_map(|probe| probe.account.as_ref()).collect();

    match Account::merge(&accounts) {
        Some(account) => Explained { limit: Limit::of(&account), account: Some(account) },
        None if low.is_none() => without_account(Limit::unmeasured(Bottleneck::Slo)),
        None => without_account(failed.limit),
    }
}
