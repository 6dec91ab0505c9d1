//! The latency percentiles that results report.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// Percentiles of one latency.
///
/// # Shape and units
///
/// Microseconds. A percentile is `null` where fewer than one sample is expected beyond it: `p50` needs 2 samples,
/// `p90` 10, `p95` 20, `p99` 100, `p999` 1000. `max` is exact. Samples above 120 s are counted in `clipped`; a percentile that
/// falls among them is given as 120 s and means "at least".
#[derive(Debug, Clone, Copy, Default, PartialEq, Serialize, Deserialize, JsonSchema)]
pub struct Percentiles {
    /// Number of samples.
    pub count: u64,
    /// Half of the samples are at most this.
    pub p50: Option<f64>,
    /// 90 % of the samples are at most this.
    pub p90: Option<f64>,
    /// 95 % of the samples are at most this; omitted if there are too few.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub p95: Option<f64>,
    /// 99 % of the samples are at most this.
    pub p99: Option<f64>,
    /// 99.9 % of the samples are at most this.
    pub p999: Option<f64>,
    /// The largest sample, exactly.
    pub max: Option<f64>,
    /// Samples above 120 s.
    #[serde(default)]
    pub clipped: u64,
}

/// A percentile that an SLO or a rule can name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Percentile {
    /// The median.
    P50,
    /// 90 %.
    P90,
    /// 95 %.
    P95,
    /// 99 %.
    P99,
    /// 99.9 %.
    P999,
    /// The largest.
    Max,
}

impl Percentile {
    /// All percentiles, in ascending order.
    pub const ALL: [Self; 6] = [Self::P50, Self::P90, Self::P95, Self::P99, Self::P999, Self::Max];

    /// Those that a chart shows, and that have a column in CSV.
    pub const TABULATED: [Self; 5] = [Self::P50, Self::P90, Self::P99, Self::P999, Self::Max];

    /// The percentile called `name`.
    pub(crate) fn named(name: &str) -> Option<Self> {
        let name = if name == "p99.9" { "p999" } else { name };
        Self::ALL.into_iter().find(|percentile| percentile.name() == name)
    }

    /// The percentile of an SLO that gives this `name`, or none.
    pub(crate) fn of_slo(name: Option<&str>) -> Self {
        name.and_then(Self::named).unwrap_or(Self::P99)
    }

    /// The name used in gates and run.json.
    pub const fn name(self) -> &'static str {
        match self {
            Self::P50 => "p50",
            Self::P90 => "p90",
            Self::P95 => "p95",
            Self::P99 => "p99",
            Self::P999 => "p999",
            Self::Max => "max",
        }
    }

    /// The fraction of samples above this percentile. For `Max` it is 1, because the maximum
    /// describes only the observed samples and makes no claim about the rest.
    pub const fn beyond(self) -> f64 {
        match self {
            Self::P50 => 0.5,
            Self::P90 => 0.1,
            Self::P95 => 0.05,
            Self::P99 => 0.01,
            Self::P999 => 0.001,
            Self::Max => 1.0,
        }
    }

    /// The minimum number of samples: enough to expect one above this percentile.
    pub const fn samples_needed(self) -> u64 {
        match self {
            Self::P50 => 2,
            Self::P90 => 10,
            Self::P95 => 20,
            Self::P99 => 100,
            Self::P999 => 1_000,
            Self::Max => 1,
        }
    }

    /// The share of the samples that exceed it, which is 0 for the maximum.
    pub(crate) const fn share_above(self) -> f64 {
        if matches!(self, Self::Max) { 0.0 } else { self.beyond() }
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

impl Percentiles {
    /// The value at `percentile`, microseconds; `None` if there are not enough samples.
    pub const fn at(&self, percentile: Percentile) -> Option<f64> {
        match percentile {
            Percentile::P50 => self.p50,
            Percentile::P90 => self.p90,
            Percentile::P95 => self.p95,
            Percentile::P99 => self.p99,
            Percentile::P999 => self.p999,
            Percentile::Max => self.max,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn p95_allows_one_late_request_in_twenty() {
        let percentile = Percentile::of_slo(Some("p95"));
        assert!(!percentile.is_missed_by(1.0 - 19.0 / 20.0));
        assert!(percentile.is_missed_by(0.051));
        assert_eq!(percentile.samples_needed(), 20);
    }
}
