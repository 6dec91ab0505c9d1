//! The findings of an application's trial.

use itertools::Itertools as _;

use crate::analysis::checker::History;
use crate::analysis::tally::{Tally, epsilon};
use crate::history::event::Nanos;
use crate::history::injection::property::Property;
use crate::history::verdict::{Finding, Proof};
use crate::http::HttpTrial;
use crate::http::balance::{Anomaly, Balance};
use crate::http::limiter::quota::Quota;
use crate::http::rebuilds::CacheLog;
use crate::http::request::{HttpRequest, on_two_instances};
use crate::text::message::text;

/// The most requests in the evidence of a violation.
pub(super) const SHOWN: usize = 6;

pub(crate) fn check(mut tally: Tally, history: &History, anomaly: Anomaly) -> Finding {
    let Some(sale) = history.http_trial() else {
        return tally.undecided(history, &text!("unknown-resource-unreadable"));
    };
    // A missing request may be the one that excuses a missing deduction.
    let excusable = anomaly == Anomaly::LostUpdate && history.truncated.is_some();
    tally.by(Proof::Server).add_opportunities(sale.total(|it| it.opportunities(anomaly)));
    for balance in sale.balances.iter().filter(|balance| !excusable && balance.proves(anomaly)) {
        let describe = || {
            let involved =
                sale.requests.iter().filter(|it| balance.involves(anomaly, &sale.record, it));
            (
                balance.describe(anomaly, &sale.record),
                involved.tail(SHOWN).map(HttpRequest::event).collect(),
            )
        };
        tally.violations_at(balance.count(anomaly), balance.at, describe);
    }
    match breakdown(history, sale).or_else(|| doubt(sale, anomaly)) {
        Some(reason) => tally.undecided(history, &reason),
        None if anomaly == Anomaly::DuplicateOrder && !tally.has_opportunities() => {
            tally.undecided(history, &text!("sale-no-repeated-buyer"))
        }
        None => tally.conclude(history, &text!("unknown-no-decrement")),
    }
}

/// Why it proves nothing that `anomaly` was not seen.
fn doubt(sale: &HttpTrial, anomaly: Anomaly) -> Option<String> {
    let record = &sale.record;
    let log = sale.record.sale()?;
    let undeducted = sale.total(Balance::undeducted);
    Some(if log.rows.is_none() {
        let unread = |error| text!("sale-rows-unread", error);
        record.error.as_ref().map_or_else(|| text!("unknown-resource-unreadable"), unread)
    } else if log.unchanged_ms.is_none() && sale.balances.iter().any(Balance::is_incomplete) {
        text!("sale-unsettled")
    } else if sale.sellers() < 2 {
        text!("sale-too-few-sellers", count = sale.sellers())
    } else if sale.total(|it| it.opportunities(Anomaly::Oversell)) == 0 {
        text!("sale-not-contended")
    } else if anomaly == Anomaly::LostUpdate && undeducted > 0 {
        text!("sale-excused", count = undeducted)
    } else {
        sale.balances
            .iter()
            .filter(|_| anomaly == Anomaly::LostUpdate)
            .find_map(Balance::unexplained)?
    })
}

pub(crate) fn over_admission(
    mut tally: Tally,
    history: &History,
    trial: &HttpTrial,
    quota: &Quota,
) -> Finding {
    let margin = margin(history);
    for requests in trial.groups() {
        if on_two_instances(requests.iter().filter(|request| request.was_answered())) {
            tally.add_opportunities(quota.bound().opportunities(requests, margin));
        }
        let Some(excess) = quota.bound().excess(requests, margin) else { continue };
        let admitted = requests.iter().filter(|request| {
            request.succeeded() && request.sent >= excess.from && request.ended <= excess.to
        });
        tally.by(Proof::ClockBounds).violations_at(excess.count, excess.to, || {
            (
                excess.describe(quota, &trial.record.users),
                admitted.tail(SHOWN).map(HttpRequest::event).collect(),
            )
        });
    }
    if trial.groups().any(|requests| quota.is_undecided(requests, margin)) {
        return tally.undecided(history, &text!("limit-run-too-short"));
    }
    if tally.has_opportunities() && !trial.requests.iter().any(HttpRequest::succeeded) {
        return tally.undecided(history, &text!("limit-none-admitted"));
    }
    conclude(tally, history, trial, &text!("limit-not-tested"))
}

/// By how much the clocks of two requests may differ.
pub(super) fn margin(history: &History) -> Nanos {
    history.clocks.widest + epsilon(history)
}

pub(crate) fn duplicate_rebuild(
    mut tally: Tally,
    history: &History,
    trial: &HttpTrial,
    log: &CacheLog,
) -> Finding {
    for epoch in log.epochs(&trial.requests) {
        tally.add_opportunities(epoch.is_opportunity(log.allowed).into());
        if let Some(last) = epoch.rebuilds.last().filter(|_| epoch.duplicates > 0) {
            tally.by(Proof::Server).violations_at(epoch.duplicates, last.at, || {
                let readers = epoch.readers.iter().take(SHOWN).map(HttpRequest::event);
                (log.describe(epoch.rebuilds.len()), readers.collect())
            });
        }
    }
    conclude(tally, history, trial, &text!("cache-not-tested"))
}

pub(super) fn conclude(
    tally: Tally,
    history: &History,
    trial: &HttpTrial,
    untested: &str,
) -> Finding {
    match trial.record.error.clone().or_else(|| breakdown(history, trial)) {
        Some(reason) => tally.undecided(history, &reason),
        None => tally.conclude(history, untested),
    }
}

/// An application may fail for as long as a fault lasts.
fn breakdown(history: &History, trial: &HttpTrial) -> Option<String> {
    trial.breakdown(healed_at(history)?)
}

/// When the last fault ended, if all did; 0 without faults. A crash or a loss of data lasts no time.
pub(super) fn healed_at(history: &History) -> Option<Nanos> {
    let mut ends = history.injections.iter().filter(|fault| fault.begun.is_some()).map(|fault| {
        let has = |property: Property| property.holds_for(&fault.fault);
        let is_instant = has(Property::KillsClient)
            || has(Property::DropsLocks) && !has(Property::RestartsServer);
        fault.ended.or(fault.begun.filter(|_| is_instant))
    });
    ends.try_fold(0, |latest, end| Some(end?.max(latest)))
}
