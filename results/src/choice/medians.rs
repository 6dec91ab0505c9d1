//! Whether one candidate is faster than another.
//!
//! Each candidate is measured in its own minutes, on a host that its clients and servers share with
//! whatever else runs there. A lower median alone is therefore no proof.

use crate::cause::host;
use crate::run::CellResult;
use crate::run::latency::Latency;
use crate::stats::margins::LEAD_MIN;

/// The median response time of a cell, and the range in which it would be on an idle host.
#[derive(Clone, Copy)]
pub struct Median {
    pub measured_us: f64,
    /// Whether its servers were cold, so that warm ones may be faster by any amount.
    pub is_upper_bound: bool,
    least_us: f64,
    most_us: f64,
}

impl Median {
    pub(super) fn of(cell: &CellResult) -> Option<Self> {
        let measured_us = cell.latency(Latency::Response)?.p50?;
        let trials = cell.trial_values("response.p50");
        let lowest_us = trials.iter().copied().fold(measured_us, f64::min);
        let most_us = trials.iter().copied().fold(measured_us, f64::max);

        let least_us = lowest_us - host::delay_us(cell, lowest_us);
        Some(Self { measured_us, is_upper_bound: cell.cold_servers, least_us, most_us })
    }

    /// Whether it exceeds `other` by more than the trials and the host's load can explain.
    pub fn is_clearly_above(self, other: Self) -> bool {
        self.least_us > other.most_us * LEAD_MIN
    }
}
