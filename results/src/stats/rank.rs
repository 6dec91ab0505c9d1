//! The successor of the released [`Percentile`], which cannot get a variant for p95.

use crate::stats::percentiles::Percentile;

/// A percentile that an SLO or a rule can name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Rank {
    /// One that every latency reports.
    Released(Percentile),
    /// 95 %. `Percentiles` has no field for it, so it is saved beside them.
    P95,
}

impl From<Percentile> for Rank {
    fn from(percentile: Percentile) -> Self {
        Self::Released(percentile)
    }
}

impl Rank {
    /// The percentile of an SLO that names none.
    pub const P99: Self = Self::Released(Percentile::P99);

    pub(crate) fn all() -> impl Iterator<Item = Self> {
        Percentile::ALL.into_iter().map(Self::Released).chain([Self::P95])
    }

    /// The percentile called `name`.
    pub(crate) fn named(name: &str) -> Option<Self> {
        let name = if name == "p99.9" { "p999" } else { name };
        Self::all().find(|rank| rank.name() == name)
    }

    /// The percentile of an SLO that gives this `name`, or none.
    pub(crate) fn of_slo(name: Option<&str>) -> Self {
        name.and_then(Self::named).unwrap_or(Self::P99)
    }

    /// The name used in gates and run.json.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Released(percentile) => percentile.name(),
            Self::P95 => "p95",
        }
    }

    /// The fraction of samples above it, as in [`Percentile::beyond`].
    pub const fn beyond(self) -> f64 {
        match self {
            Self::Released(percentile) => percentile.beyond(),
            Self::P95 => 0.05,
        }
    }

    /// The share of the samples that exceed it, which is 0 for the maximum.
    pub(crate) const fn share_above(self) -> f64 {
        if matches!(self, Self::Released(Percentile::Max)) { 0.0 } else { self.beyond() }
    }

    /// The minimum number of samples: enough to expect one above it.
    pub const fn samples_needed(self) -> u64 {
        match self {
            Self::Released(percentile) => percentile.samples_needed(),
            Self::P95 => 20,
        }
    }

    /// Whether an SLO for this percentile is missed if the share `late` of the requests is late.
    pub(crate) fn is_missed_by(self, late: f64) -> bool {
        /// Keeps a share of exactly the allowed size from missing by a rounding error.
        const TOLERANCE: f64 = 1e-12;
        late > self.beyond() + TOLERANCE
    }

    /// Whether such an SLO is met if `late` of the `offered` requests are late. It is not without any.
    pub(crate) fn is_met_by(self, late: u64, offered: u64) -> bool {
        late < offered && !self.is_missed_by(late as f64 / offered as f64)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p95_allows_one_late_request_in_twenty() {
        let rank = Rank::of_slo(Some("p95"));
        assert!(!rank.is_missed_by(1.0 - 19.0 / 20.0));
        assert!(rank.is_missed_by(0.051));
        assert_eq!(rank.samples_needed(), 20);
    }
}
