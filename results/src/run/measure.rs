//! The metrics that gates and trends accept. `Measure` extends [`Metric`], which is part of the
//! released API and cannot gain variants.

use std::sync::LazyLock;

use crate::checkers::open::open_kinds;
use crate::history::verdict::kind::Kind;
use crate::run::extension::serving::{SERVED, SLO_ATTAINMENT};
use crate::run::finding_summary::Place;
use crate::run::metric::{Metric, TRIALS, Unit};
use crate::run::{CellResult, RunResult};

/// A metric. Its methods mean what those of [`Metric`] do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Measure {
    Released(Metric),
    Served,
    SloAttainment,
    /// Violations of an open kind.
    Open(Kind<'static>),
    /// Trials with such a violation.
    OpenTrials(Kind<'static>),
}

/// The metrics that `Metric` lacks, with their names.
fn added() -> impl Iterator<Item = (String, Measure)> {
    let open = open_kinds().flat_map(|kind| {
        let name = kind.name().to_owned();
        let trials = format!("{}.{TRIALS}", kind.name());
        [(name, Measure::Open(kind)), (trials, Measure::OpenTrials(kind))]
    });
    let rates = [(SERVED, Measure::Served), (SLO_ATTAINMENT, Measure::SloAttainment)];
    rates.into_iter().map(|(name, measure)| (name.to_owned(), measure)).chain(open)
}

/// Whether `sign` ends a word of a gate rule.
pub(crate) const fn ends_word(sign: char) -> bool {
    sign.is_whitespace() || matches!(sign, '<' | '>' | '=' | '!')
}

impl Measure {
    pub(crate) const CAPACITY: Self = Self::Released(Metric::Capacity);

    pub(crate) fn named(name: &str) -> Option<Self> {
        let added = added().find_map(|(known, measure)| (known == name).then_some(measure));
        added.or_else(|| Metric::named(name).map(Self::Released))
    }

    pub(crate) fn names() -> Vec<String> {
        added().map(|(name, _)| name).chain(Metric::names()).collect()
    }

    /// The metric that the gate `rule` tests, which is its first word, and the name of that metric.
    pub(crate) fn of_rule(rule: &str) -> Option<(&'static str, Self)> {
        static NAMES: LazyLock<Vec<String>> = LazyLock::new(Measure::names);
        let metric = Self::named(rule.trim_start().split(ends_word).next()?)?;
        Some((NAMES.iter().find(|name| Self::named(name) == Some(metric))?, metric))
    }

    /// The released metric, if this is one. Every latency is a released metric.
    pub(crate) const fn released(self) -> Option<Metric> {
        if let Self::Released(metric) = self { Some(metric) } else { None }
    }

    pub(crate) const fn unit(self) -> Unit {
        match self {
            Self::Released(metric) => metric.unit(),
            Self::Served => Unit::Rate,
            Self::SloAttainment => Unit::Share,
            Self::Open(_) | Self::OpenTrials(_) => Unit::Count,
        }
    }

    pub(crate) fn show(self, value: f64) -> String {
        self.unit().show(value)
    }

    pub(crate) const fn counts_trials(self) -> bool {
        matches!(self, Self::Released(Metric::BrokenTrials(_)) | Self::OpenTrials(_))
    }

    pub(crate) const fn more_is_better(self) -> bool {
        use Metric::{Capacity, Goodput, Throughput};
        matches!(
            self,
            Self::Released(Throughput | Goodput | Capacity) | Self::Served | Self::SloAttainment
        )
    }

    pub(crate) fn measure(self, cell: &CellResult) -> Option<f64> {
        match self {
            Self::Released(metric) => metric.measure(cell),
            Self::Served => Some(cell.served()?.median),
            Self::SloAttainment => cell.slo_attainment(),
            Self::Open(kind) => Some(cell.finding_of(kind)?.count as f64),
            Self::OpenTrials(kind) => Some(cell.finding_of(kind)?.trials?.seen.into()),
        }
    }

    /// Like [`Self::measure`], but also supports the capacity, which is stored in `run`. A capacity
    /// that is only a lower bound gives `None`.
    pub(crate) fn measure_in(self, run: &RunResult, cell: &CellResult) -> Option<f64> {
        if self != Self::CAPACITY {
            return self.measure(cell);
        }
        run.capacity.iter().find(|it| it.cell == cell.head.id && !it.at_least).map(|it| it.rate)
    }

    pub(crate) fn doubt(self, cell: &CellResult) -> Option<String> {
        match self.released() {
            Some(metric) => metric.doubt(cell),
            None => cell.undecided(&self.kinds(cell)),
        }
    }

    pub(crate) fn exposures(self, cell: &CellResult) -> Option<u64> {
        match self {
            Self::Released(metric) => metric.exposures(cell),
            Self::Served | Self::SloAttainment => cell.exposures(),
            Self::Open(kind) | Self::OpenTrials(kind) => Some(cell.finding_of(kind)?.exposures),
        }
    }

    /// The location of the first violation that it counts.
    pub(crate) fn first_violation(self, cell: &CellResult) -> Option<Place> {
        let mut kinds = self.kinds(cell).into_iter();
        kinds.find_map(|kind| cell.finding_of(kind)?.places.first().copied())
    }

    fn kinds(self, cell: &CellResult) -> Vec<Kind<'_>> {
        match self {
            Self::Released(metric) => metric.kinds(cell),
            Self::Served | Self::SloAttainment => Vec::new(),
            Self::Open(kind) | Self::OpenTrials(kind) => vec![kind],
        }
    }
}
