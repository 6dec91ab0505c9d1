//! The metrics that gates and trends accept. `Measure` extends [`Metric`], which is part of the
//! released API and cannot gain variants.

use std::sync::LazyLock;

use crate::checkers::open::open_kinds;
use crate::history::verdict::kind::Kind;
use crate::metrics::over_time::growth::GrowthGate;
use crate::run::extension::serving::{SERVED, SLO_ATTAINMENT, STALL_MAX, TIMEOUT_SHARE};
use crate::run::finding_summary::Place;
use crate::run::metric::{Latency, Metric, TRIALS, Unit};
use crate::run::{CellResult, RunResult};
use crate::stats::rank::Rank;
use crate::text::message::text;
use crate::text::size;

/// A metric. Its methods mean what those of [`Metric`] do.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Measure {
    Released(Metric),
    Served,
    SloAttainment,
    TimeoutShare,
    /// The ticks for which no run of a job took effect.
    MissedTicks,
    /// The defects that an audit finds in the lock of a cell, and not in its base.
    NewDefects,
    /// The 95th percentile of a latency.
    P95(Latency),
    /// The longest stall.
    Stall,
    /// Growth for each 1,000 acquisitions.
    Growth(GrowthGate),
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
    let single = [
        (SERVED, Measure::Served),
        (SLO_ATTAINMENT, Measure::SloAttainment),
        (TIMEOUT_SHARE, Measure::TimeoutShare),
        (STALL_MAX, Measure::Stall),
        ("new-defects", Measure::NewDefects),
        ("missed-ticks", Measure::MissedTicks),
    ];
    let growth = GrowthGate::ALL.map(|gate| (gate.name().to_owned(), Measure::Growth(gate)));
    let p95 =
        Latency::ALL.map(|it| (format!("{}.{}", it.name(), Rank::P95.name()), Measure::P95(it)));

    let single = single.into_iter().map(|(name, measure)| (name.to_owned(), measure));
    single.chain(growth).chain(open).chain(p95)
}

/// Why the longest stall of `cell` is unknown or only a lower bound; `None` if it is exact.
fn stall_doubt(cell: &CellResult) -> Option<String> {
    match cell.stalls() {
        Some(stalls) if stalls.is_lower_bound() => Some(text!("metric-stall-unfinished")),
        Some(stalls) => stalls.longest_us().is_none().then(|| text!("metric-stall-no-waiter")),
        None if cell.head.is_application() => Some(text!("metric-stall-application")),
        None => (cell.trials > 0).then(|| text!("metric-stall-earlier-version")),
    }
}

/// Whether `sign` ends a word of a gate rule.
pub(crate) const fn ends_word(sign: char) -> bool {
    sign.is_whitespace() || matches!(sign, '<' | '>' | '=' | '!')
}

impl RunResult {
    /// Whether one of its gates tests the metric with this `name`.
    pub(crate) fn is_gated_by(&self, name: &str) -> bool {
        let mut tested = self.gates.iter().filter_map(|gate| Measure::of_rule(&gate.rule));
        tested.any(|(metric, _)| metric == name)
    }
}

impl Measure {
    pub(crate) const CAPACITY: Self = Self::Released(Metric::Capacity);
    /// The only metric whose values are sizes, which the released `Unit` lacks.
    pub(crate) const CLIENT_MEMORY: Self = Self::Growth(GrowthGate::ClientMemory);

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

    /// The latency and its percentile, if it is one.
    pub(crate) const fn latency(self) -> Option<(Latency, Rank)> {
        match self {
            Self::Released(Metric::Latency(latency, at)) => Some((latency, Rank::Released(at))),
            Self::P95(latency) => Some((latency, Rank::P95)),
            _ => None,
        }
    }

    pub(crate) const fn unit(self) -> Unit {
        match self {
            Self::Released(metric) => metric.unit(),
            Self::Served => Unit::Rate,
            Self::SloAttainment | Self::TimeoutShare => Unit::Share,
            Self::Stall | Self::P95(_) => Unit::Micros,
            Self::Growth(_) | Self::MissedTicks | Self::NewDefects => Unit::Number,
            Self::Open(_) | Self::OpenTrials(_) => Unit::Count,
        }
    }

    pub(crate) fn show(self, value: f64) -> String {
        match self {
            Self::CLIENT_MEMORY => size::show(value),
            Self::MissedTicks | Self::NewDefects => Unit::Count.show(value),
            _ => self.unit().show(value),
        }
    }

    pub(crate) const fn counts_trials(self) -> bool {
        matches!(self, Self::Released(Metric::BrokenTrials(_)) | Self::OpenTrials(_))
    }

    /// Whether it describes a lock or its servers, and so means nothing without one.
    pub(crate) const fn is_of_lock(self) -> bool {
        use Metric::{BrokenTrials, CostCommands, DoubleGrants, Outage, RoundTrips};
        if let Some((latency, _)) = self.latency() {
            return !matches!(latency, Latency::Response | Latency::PacerLag | Latency::Queue);
        }
        match self {
            Self::Released(Metric::Kind(kind) | BrokenTrials(Some(kind))) => !kind.is_damage(),
            Self::Open(kind) | Self::OpenTrials(kind) => !kind.is_damage(),
            Self::Released(DoubleGrants | Outage | CostCommands | RoundTrips)
            | Self::Stall
            | Self::Growth(_) => true,
            _ => false,
        }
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
            Self::TimeoutShare => cell.timeout_share(),
            Self::MissedTicks => Some(cell.business.runs?.missed as f64),
            // An audit belongs to the run, and not to a cell.
            Self::NewDefects => None,
            Self::P95(latency) => {
                cell.activity.as_ref()?.extras.p95_us.get(latency.name()).copied()
            }
            Self::Growth(gate) => cell.over_time()?.growth.bounds(gate).rate(),
            Self::Stall => Some(cell.stalls()?.longest_us()? as f64),
            Self::Open(kind) => Some(cell.finding_of(kind)?.count as f64),
            Self::OpenTrials(kind) => Some(cell.finding_of(kind)?.trials?.seen.into()),
        }
    }

    pub(crate) fn doubt(self, cell: &CellResult) -> Option<String> {
        match self {
            Self::Stall => stall_doubt(cell),
            Self::P95(latency) => latency.unfinished(Rank::P95, cell),
            Self::Released(metric) => metric.doubt(cell),
            _ => cell.undecided(&self.kinds(cell)),
        }
    }

    pub(crate) fn exposures(self, cell: &CellResult) -> Option<u64> {
        match self {
            Self::Released(metric) => metric.exposures(cell),
            Self::Served
            | Self::SloAttainment
            | Self::TimeoutShare
            | Self::P95(_)
            | Self::NewDefects
            | Self::Growth(_) => cell.exposures(),
            Self::Stall => Some(cell.stalls()?.opportunities),
            Self::MissedTicks => cell.business.runs.map(|it| it.ticks.saturating_add(it.missed)),
            Self::Open(kind) | Self::OpenTrials(kind) => Some(cell.finding_of(kind)?.exposures),
        }
    }

    /// The location of the first violation that it counts.
    pub(crate) fn first_violation(self, cell: &CellResult) -> Option<Place> {
        let mut kinds = self.kinds(cell).into_iter();
        kinds.find_map(|kind| cell.finding_of(kind)?.places.first().copied())
    }

    /// The kinds of violation that it counts.
    pub(crate) fn kinds(self, cell: &CellResult) -> Vec<Kind<'_>> {
        match self {
            Self::Released(metric) => metric.kinds(cell),
            Self::Served
            | Self::SloAttainment
            | Self::TimeoutShare
            | Self::P95(_)
            | Self::Stall
            | Self::MissedTicks
            | Self::NewDefects
            | Self::Growth(_) => Vec::new(),
            Self::Open(kind) | Self::OpenTrials(kind) => vec![kind],
        }
    }
}
