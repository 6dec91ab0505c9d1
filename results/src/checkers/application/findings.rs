//! The findings of an application's trial.

use history::event::Nanos;
use history::http::quota::Quota;
use history::http::rebuilds::CacheLog;
use history::http::request::{HttpRequest, on_two_instances};
use history::injection::property::Property;
use history::verdict::{Finding, Proof};
use itertools::Itertools as _;
use text::message::{Message, message};

use crate::analysis::checker::History;
use crate::analysis::tally::{Tally, epsilon};
use crate::http::HttpTrial;
use crate::http::balance::{Anomaly, Balance};
use crate::http::limiter::excess::{Bound, is_undecided};

/// The most requests in the evidence of a violation.
pub(super) const SHOWN: usize = 6;

/// Checks the sale of an application for `anomaly`.
pub(crate) fn check(mut tally: Tally, history: &History, anomaly: Anomaly) -> Finding {
    let Some(sale) = history.http_trial.as_deref() else {
        return tally.undecided(history, &message!("unknown-resource-unreadable"));
    };

    // A missing request may be the one that excuses a missing deduction.
    let excusable = anomaly == Anomaly::LostUpdate && history.truncated.is_some();
    tally.by(Proof::Server).add_opportunities(sale.total(|it| it.opportunities(anomaly)));
    for balance in sale.balances.iter().filter(|balance| !excusable && balance.proves(anomaly)) {
        let describe = || {
            let involved =
                sale.requests.iter().filter(|it| balance.involves(anomaly, &sale.record, it));
            let what = balance.describe(anomaly);
            (what, involved.tail(SHOWN).map(HttpRequest::event).collect())
        };
        tally.violations_at(balance.count(anomaly), balance.at, describe);
    }

    match breakdown(history, sale).or_else(|| doubt(sale, anomaly)) {
        Some(reason) => tally.undecided(history, &reason),
        None if sale.total(|it| it.opportunities(Anomaly::Oversell)) == 0 => {
            let reason = if sale.sells_logged_items() {
                message!("sale-replay-not-contended")
            } else {
                message!("sale-not-contended")
            };
            without_race(tally, history, sale, &reason)
        }
        None if anomaly == Anomaly::DuplicateOrder && !tally.has_opportunities() => {
            without_race(tally, history, sale, &message!("sale-no-repeated-buyer"))
        }
        None => tally.conclude(history, &message!("unknown-no-decrement")),
    }
}

/// The reason why the absence of `anomaly` proves nothing even if requests raced, if there is one.
fn doubt(sale: &HttpTrial, anomaly: Anomaly) -> Option<Message> {
    let log = sale.record.sale()?;
    let undeducted = sale.total(Balance::undeducted);

    if log.rows.is_none() {
        return Some(match &sale.record.error {
            Some(error) => message!("sale-rows-unread", error),
            None => message!("unknown-resource-unreadable"),
        });
    }
    if log.unchanged_ms.is_none() && sale.balances.iter().any(Balance::is_incomplete) {
        return Some(message!("sale-unsettled"));
    }
    if sale.successful_instances() < 2 {
        return Some(message!("sale-too-few-sellers", count = sale.successful_instances()));
    }

    if anomaly != Anomaly::LostUpdate {
        return None;
    }
    if undeducted > 0 {
        return Some(message!("sale-excused", count = undeducted));
    }
    sale.balances.iter().find_map(Balance::unexplained)
}

/// Checks the requests that an application's rate limiter admitted against its `quota`.
pub(crate) fn over_admission(
    mut tally: Tally,
    history: &History,
    trial: &HttpTrial,
    quota: &Quota,
) -> Finding {
    let margin = margin(history);
    for requests in trial.groups() {
        if on_two_instances(requests.iter().filter(|request| request.was_answered())) {
            tally.add_opportunities(Bound::of(quota).opportunities(requests, margin));
        }

        let Some(excess) = Bound::of(quota).excess(requests, margin) else { continue };
        let admitted = requests.iter().filter(|request| {
            request.succeeded() && request.sent >= excess.from && request.ended <= excess.to
        });
        tally.by(Proof::ClockBounds).violations_at(excess.count, excess.to, || {
            let what = excess.describe(quota);
            (what, admitted.tail(SHOWN).map(HttpRequest::event).collect())
        });
    }

    if trial.groups().any(|requests| is_undecided(quota, requests, margin)) {
        return tally.undecided(history, &message!("limit-run-too-short"));
    }
    if tally.has_opportunities() && !trial.requests.iter().any(HttpRequest::succeeded) {
        return tally.undecided(history, &message!("limit-none-admitted"));
    }
    conclude(tally, history, trial, &message!("limit-not-tested"))
}

/// By how much the clocks of two requests may differ.
pub(super) fn margin(history: &History) -> Nanos {
    history.clocks.widest + epsilon(history)
}

/// Counts the rebuilds of an application's cache beyond those allowed for each expiry.
pub(crate) fn duplicate_rebuild(
    mut tally: Tally,
    history: &History,
    trial: &HttpTrial,
    log: &CacheLog,
) -> Finding {
    for epoch in log.epochs(trial.expired_item_requests()) {
        if epoch.is_opportunity(log.allowed) {
            tally.add_opportunities(1);
        }
        if epoch.duplicates > 0
            && let Some(last) = epoch.rebuilds.last()
        {
            tally.by(Proof::Server).violations_at(epoch.duplicates, last.at, || {
                let readers = epoch.readers.iter().take(SHOWN).map(HttpRequest::event);
                (log.describe(epoch.rebuilds.len()), readers.collect())
            });
        }
    }
    conclude(tally, history, trial, &message!("cache-not-tested"))
}

/// Returns the finding. It cannot be `valid` if the record has an error or the application broke
/// down. `untested` is the reason to give if there was no opportunity for a violation.
pub(super) fn conclude(
    tally: Tally,
    history: &History,
    trial: &HttpTrial,
    untested: &Message,
) -> Finding {
    match trial.record.error.clone().map(Message::from).or_else(|| breakdown(history, trial)) {
        Some(reason) => tally.undecided(history, &reason),
        None if trial.is_in_search && !tally.has_opportunities() => {
            without_race(tally, history, trial, untested)
        }
        None => tally.conclude(history, untested),
    }
}

/// Returns the finding of a trial whose requests did not race. `reason` advises a higher load. The
/// user cannot choose the load of a capacity search, so a healthy application then only lacks
/// contention, like a lock.
pub(super) fn without_race(
    tally: Tally,
    history: &History,
    trial: &HttpTrial,
    reason: &Message,
) -> Finding {
    let is_healthy = || {
        trial.successful_instances() >= 2
            && trial.record.error.is_none()
            && breakdown(history, trial).is_none()
    };
    if trial.is_in_search && is_healthy() {
        return tally.uncontended(history, &message!("search-without-race"));
    }
    tally.undecided(history, reason)
}

/// Describes how the application broke down, if it did. It may fail for as long as a fault lasts,
/// so only the time after the last fault counts.
fn breakdown(history: &History, trial: &HttpTrial) -> Option<Message> {
    trial.breakdown(healed_at(history)?)
}

/// When the last fault ended, if all did; 0 without faults. A crash or a loss of data lasts no
/// time.
pub(super) fn healed_at(history: &History) -> Option<Nanos> {
    let mut ends = history.injections.iter().filter(|fault| fault.begun.is_some()).map(|fault| {
        let has = |property: Property| property.holds_for(&fault.fault);
        let is_instant = has(Property::KillsClient)
            || has(Property::DropsLocks) && !has(Property::RestartsServer);
        if is_instant { fault.ended.or(fault.begun) } else { fault.ended }
    });
    ends.try_fold(0, |latest, end| Some(end?.max(latest)))
}
