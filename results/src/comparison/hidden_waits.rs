//! Detects a closed-loop p99 that is low only because waiters sleep.
//!
//! A worker that waits sends no further request. If a few requests wait very long while the others
//! find the key free, the long waits stay below 1% of the requests, and p99 does not see them.

use crate::run::CellResult;
use crate::run::latency::Latency;
use crate::run::queries::serving::WORKER_UTILISATION;

/// A p99 misleads if requests spend this share of the workers' time beyond it.
const BEYOND_SHARE_MIN: f64 = 1.0 / 3.0;
/// The slowest requests are waiters if they spend more than this share of their time in acquire.
const WAITING_SHARE_MIN: f64 = 0.5;

/// Whether the p99 of `cell` leaves out waits for the key that take much of the workers' time.
pub fn p99_hides_waits(cell: &CellResult) -> bool {
    let p99 = cell.latency(Latency::Response).and_then(|latency| latency.p99);
    let (Some(account), Some(p99)) = (cell.time_account.as_deref(), p99) else { return false };
    if cell.head.load != "closed" || cell.head.has_fault() {
        return false;
    }

    let all = &account.requests;
    let slowest = &account.slowest;
    let waiting_us = slowest.key_held_us + slowest.key_free_us;
    let are_waiters = waiting_us > WAITING_SHARE_MIN * slowest.total_us();

    // The slowest requests can be more than 1%, so only their time beyond p99 counts.
    let beyond_us = slowest.count * (slowest.total_us() - p99);
    let utilisation = cell.trial_median(WORKER_UTILISATION).unwrap_or(1.0);
    let beyond_share = utilisation * beyond_us / (all.count * all.total_us());

    are_waiters && (beyond_share >= BEYOND_SHARE_MIN || all.total_us() > p99)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::comparison::difference::sample::{edit, sleeping};

    #[test]
    fn long_waits_beyond_p99_are_detected_under_closed_loop_load_only() {
        assert!(p99_hides_waits(&sleeping(2_800.0)));

        let mut open = sleeping(2_800.0);
        open.head.load = "constant".into();
        assert!(!p99_hides_waits(&open));
    }

    #[test]
    fn a_p99_that_includes_the_waits_is_sound() {
        assert!(!p99_hides_waits(&sleeping(90_000.0)));
    }

    #[test]
    fn a_slow_tail_that_is_not_waiting_is_not_blamed_on_waiters() {
        let mut cell = sleeping(2_800.0);
        edit(&mut cell, |account| {
            account.slowest.release_us = std::mem::take(&mut account.slowest.key_free_us);
        });
        assert!(!p99_hides_waits(&cell));
    }

    #[test]
    fn with_think_time_it_takes_a_mean_above_p99() {
        let paced = |p99| {
            let mut cell = sleeping(p99);
            cell.per_trial.insert(WORKER_UTILISATION.into(), vec![Some(0.1)]);
            p99_hides_waits(&cell)
        };
        assert_eq!([2_800.0, 1_000.0].map(paced), [false, true]);
    }
}
