//! Decides whether anything but its load limited a cell, and names that.

use crate::cause::diagnose;
use crate::comparison::pace::{Pace, shortfall};
use crate::metrics::account::Account;
use crate::metrics::bottleneck::Bottleneck;
use crate::run::CellResult;

/// Requests queue if the slowest take this many times as long as a request needs for itself.
const QUEUEING_FACTOR: f64 = 10.0;
/// A shorter response time may be a stall of the host, in microseconds.
const QUEUEING_MIN_US: f64 = 100_000.0;

/// Why `cell`, which has this `account`, is not faster; `None` if it has a fault, which explains
/// more than any resource.
pub(super) fn limited_by(cell: &CellResult, account: &Account) -> Option<Bottleneck> {
    if cell.head.has_fault() {
        return None;
    }
    if cell.head.waits_for_ticks() {
        return Some(Bottleneck::OfferedLoad);
    }

    let is_limited = if account.evidence.open_load {
        shortfall(cell).is_some() || cell.missed_own_slo() || has_long_queues(account)
    } else {
        match Pace::of(cell) {
            Some(Pace::Ceiling) => return Some(Bottleneck::Ceiling),
            pace => pace != Some(Pace::ThinkTime) || cell.missed_own_slo(),
        }
    };
    let deciding = cell.account_of_miss().unwrap_or(account);
    Some(if is_limited { diagnose(deciding).cause.bottleneck() } else { Bottleneck::OfferedLoad })
}

/// Whether the slowest requests of a load without an SLO mostly waited.
fn has_long_queues(account: &Account) -> bool {
    let least_us = QUEUEING_MIN_US.max(QUEUEING_FACTOR * account.own_work_us());
    account.evidence.slo_us.is_none() && account.slowest.total_us() >= least_us
}
