//! The metrics that gates and trends accept. `Measure` extends [`Metric`], which is part of the
//! released API and cannot gain variants.

use std::ops::Deref;
use std::sync::LazyLock;

use crate::run::extension::serving::{SERVED, SLO_ATTAINMENT};
use crate::run::metric::Metric;
use crate::run::{CellResult, RunResult};

/// A metric. The variants that `Metric` lacks dereference to a [`Metric`] with the same unit and
/// reliability checks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Measure {
    Released(Metric),
    Served,
    SloAttainment,
}

impl Deref for Measure {
    type Target = Metric;

    fn deref(&self) -> &Metric {
        match self {
            Self::Released(metric) => metric,
            Self::Served => &Metric::Throughput,
            Self::SloAttainment => &Metric::Goodput,
        }
    }
}

const ADDED: [(&str, Measure); 2] =
    [(SERVED, Measure::Served), (SLO_ATTAINMENT, Measure::SloAttainment)];

/// Whether `sign` ends a word of a gate rule.
pub(crate) const fn ends_word(sign: char) -> bool {
    sign.is_whitespace() || matches!(sign, '<' | '>' | '=' | '!')
}

impl Measure {
    pub(crate) fn named(name: &str) -> Option<Self> {
        let added = ADDED.into_iter().find(|(known, _)| *known == name);
        added.map(|(_, it)| it).or_else(|| Metric::named(name).map(Self::Released))
    }

    pub(crate) fn names() -> Vec<String> {
        ADDED.into_iter().map(|(name, _)| name.to_owned()).chain(Metric::names()).collect()
    }

    /// The metric that the gate `rule` tests, which is its first word, and the name of that metric.
    pub(crate) fn of_rule(rule: &str) -> Option<(&'static str, Self)> {
        static NAMES: LazyLock<Vec<String>> = LazyLock::new(Measure::names);
        let metric = Self::named(rule.trim_start().split(ends_word).next()?)?;
        Some((NAMES.iter().find(|name| Self::named(name) == Some(metric))?, metric))
    }

    /// Its value in `cell`; `None` if it was not measured.
    pub(crate) fn measure(self, cell: &CellResult) -> Option<f64> {
        match self {
            Self::Released(metric) => metric.measure(cell),
            Self::Served => Some(cell.served()?.median),
            Self::SloAttainment => cell.slo_attainment(),
        }
    }

    /// Like [`Self::measure`], but also supports the capacity, which is stored in `run`. A capacity
    /// that is only a lower bound gives `None`.
    pub(crate) fn measure_in(self, run: &RunResult, cell: &CellResult) -> Option<f64> {
        if *self != Metric::Capacity {
            return self.measure(cell);
        }
        run.capacity.iter().find(|it| it.cell == cell.head.id && !it.at_least).map(|it| it.rate)
    }
}
