//! Evaluates several probes of one load together. A probe is one trial of a capacity search.

use crate::run::capacity::{Capacity, ProbeResult, Stage};
use crate::stats::percentiles::Percentile;

/// The fewest probes that confirm a load.
const PROBES_MIN: u64 = 2;
/// The most probes that a load gets to make up for one that missed the SLO.
const PROBES_MAX: u64 = 4;

/// The totals of some probes.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Pool {
    probes: u64,
    offered: u64,
    /// Operations that were not served within the SLO.
    missed: u64,
    /// The number of probes whose backlog grew.
    backlogs: u64,
    violated: bool,
}

impl Pool {
    pub(super) fn of<'p>(probes: impl IntoIterator<Item = &'p ProbeResult>) -> Self {
        probes.into_iter().fold(Self::default(), |sum, probe| Self {
            probes: sum.probes + 1,
            offered: sum.offered.saturating_add(probe.offered),
            missed: sum.missed.saturating_add(missed(probe)),
            backlogs: sum.backlogs + u64::from(probe.backlog_grew),
            violated: sum.violated || probe.violated,
        })
    }

    /// Whether the probes confirm their load; `None` if that takes another probe.
    pub(super) fn confirms(self, percentile: Percentile) -> Option<bool> {
        if self.violated {
            return Some(false);
        }
        if self.probes < PROBES_MIN {
            return None;
        }

        // A single probe can mistake a burst of arrivals for a growing backlog.
        if self.meets_slo(percentile) && 2 * self.backlogs < self.probes {
            return Some(true);
        }

        // Give up once even `PROBES_MAX` probes could not make up for the misses so far.
        let allowed_at_most = self.allowed(percentile).saturating_mul(PROBES_MAX) / self.probes;
        let hopeless = 2 * self.backlogs > self.probes || self.missed > allowed_at_most;
        (hopeless || self.probes >= PROBES_MAX).then_some(false)
    }

    fn meets_slo(self, percentile: Percentile) -> bool {
        percentile.is_met_by(self.missed, self.offered)
    }

    /// How many of the offered operations may miss the SLO.
    const fn allowed(self, percentile: Percentile) -> u64 {
        self.offered / percentile.samples_needed()
    }
}

/// The number of operations of `probe` that were not served within the SLO.
#[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "it is a count")]
fn missed(probe: &ProbeResult) -> u64 {
    probe.offered.saturating_sub((probe.attainment * probe.offered as f64).round() as u64)
}

impl Capacity {
    /// The probes that confirmed `rate`.
    pub(super) fn confirming(&self) -> impl Iterator<Item = &ProbeResult> {
        self.probes.iter().filter(|probe| {
            probe.spec.stage == Stage::Confirm && probe.spec.rate.total_cmp(&self.rate).is_eq()
        })
    }

    /// Whether the probes at `rate`, taken together, missed the SLO. Versions up to 0.2.0 could
    /// save such a rate, because they counted only the probes that passed.
    pub fn is_refuted(&self, percentile: Percentile) -> bool {
        let pool = Pool::of(self.confirming());
        pool.probes > 0 && !pool.meets_slo(percentile)
    }
}
