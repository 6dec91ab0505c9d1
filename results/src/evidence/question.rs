//! What a gate or a comparison wants to know.

use std::ops::RangeInclusive;

use text::message::text;

use crate::metrics::cell_metrics::LatencyRange;
use crate::run::CellResult;
use crate::run::capacity::Capacity;
use crate::run::metric::Metric;
use crate::run::wording::multiple;

/// Asks for one metric of one cell.
#[derive(Clone, Copy)]
pub struct Question<'a> {
    pub(crate) metric: Metric,
    pub(crate) cell: &'a CellResult,
    /// The threshold that the value is for. A comparison has none, and takes the value at the
    /// resolution that both of its sides have.
    pub(crate) limit: Option<f64>,
    pub(crate) search: Option<Search<'a>>,
}

/// The finished capacity search of a cell.
#[derive(Clone, Copy)]
pub(crate) struct Search<'a> {
    pub(crate) found: &'a Capacity,
    /// Whether the capacity is wanted as a multiple of the cell's traffic.
    pub(crate) as_multiple: bool,
    /// Whether the probes at its rate together missed the SLO.
    pub(crate) is_refuted: bool,
}

impl<'a> Question<'a> {
    pub const fn new(metric: Metric, cell: &'a CellResult) -> Self {
        Self { metric, cell, limit: None, search: None }
    }

    /// Adds the search of its cell, if that is one of `searches`.
    pub(crate) fn among(self, searches: &'a [Capacity]) -> Self {
        let found = searches.iter().find(|it| it.cell == self.cell.head.id);
        let search = found.map(|found| Search { found, as_multiple: false, is_refuted: false });
        Self { search, ..self }
    }

    pub(super) fn value(self) -> Option<f64> {
        match self.metric {
            Metric::Capacity => {
                let Search { found, as_multiple, .. } = self.search?;
                if as_multiple { found.scale } else { Some(found.rate) }
            }
            Metric::Growth(gate) => Some(self.cell.over_time.as_deref()?.growth.bounds(gate).least),
            metric => {
                // A request that timed out after a long wait breaks a threshold as a slow one does.
                let range = self.limit.and_then(|_| self.range_with_unserved());
                let value = metric.measure(self.cell)?;
                Some(range.map_or(value, |it| it.least.max(value)))
            }
        }
    }

    /// The range of a latency with the requests that timed out or failed.
    pub(super) fn range_with_unserved(self) -> Option<LatencyRange> {
        let (latency, rank) = self.metric.latency()?;
        self.cell.range_with_unserved(latency.name(), rank)
    }

    /// `value` with the unit of the metric.
    pub(crate) fn show(self, value: f64) -> String {
        let count = self.metric.show(value);
        match self.metric {
            _ if self.search.is_some_and(|it| it.as_multiple) => format!("{}x", multiple(value)),
            Metric::Growth(_) if self.cell.head.is_application() => {
                text!("growth-per-requests", count)
            }
            Metric::Growth(_) => text!("growth-per-acquisitions", count),
            _ => count,
        }
    }

    /// Shows `value`, and says `why` it may be another.
    pub(super) fn in_doubt(self, value: f64, why: &str) -> String {
        text!("gate-value-in-doubt", count = self.show(value), why)
    }

    /// `value`, and every worse one.
    pub(super) const fn or_worse(self, value: f64) -> RangeInclusive<f64> {
        if self.metric.more_is_better() { 0.0..=value } else { value..=f64::INFINITY }
    }
}
