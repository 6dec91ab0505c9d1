//! The metrics that gates can test: their names, their units, and how to read them from a result.

use std::sync::LazyLock;

use history::verdict::ViolationKind;
use text::message::text;
use text::size;

use crate::metrics::finding_summary::Place;
use crate::metrics::over_time::growth::GrowthGate;
use crate::run::latency::Latency;
use crate::run::queries::censoring::PER_TRIAL;
use crate::run::queries::serving::{SERVED, SLO_ATTAINMENT, STALL_MAX, TIMEOUT_SHARE};
use crate::run::{CellResult, RunResult};
use crate::stats::percentiles::Percentile;

/// A quantity that a gate compares.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Metric {
    /// Violations of the kinds that decide the verdict of the cell.
    Violations,
    /// Violations of one kind.
    Kind(ViolationKind),
    /// Trials with a violation of this kind or, with `None`, of any kind that decides the verdict.
    BrokenTrials(Option<ViolationKind>),
    /// Data anomalies in the protected resource.
    Damage,
    /// Requests per second that acquired the lock and were not then rejected by the workload's
    /// business logic; the median over the trials.
    Throughput,
    /// Share of offered operations that succeeded within the SLO.
    Goodput,
    /// A percentile of a latency.
    Latency(Latency, Percentile),
    /// Commands executed by the lock's server per acquisition.
    CostCommands,
    /// Share of operations that ended with an error or an unknown outcome, or whose release failed.
    ErrorShare,
    /// The result of a capacity search. It is stored in `RunResult`, not in `CellResult`.
    Capacity,
    /// Overlaps in which the service granted the lock twice.
    DoubleGrants,
    /// The longest time in which some key or instance was not served under a server fault.
    Outage,
    /// Requests to the lock servers per acquisition.
    RoundTrips,
    /// Requests answered per second, including rejections and cache hits.
    Served,
    /// Share of offered requests that were served within the SLO.
    SloAttainment,
    /// Share of requests that timed out.
    TimeoutShare,
    /// The ticks for which no run of a job took effect.
    MissedTicks,
    /// The defects that an audit finds in the lock of a cell, and not in its base.
    NewDefects,
    /// The longest stall.
    Stall,
    /// Growth for each 1,000 acquisitions.
    Growth(GrowthGate),
}

/// Every metric, with its name in gates.
static NAMED: LazyLock<Vec<(String, Metric)>> = LazyLock::new(|| {
    let single = [
        (SERVED, Metric::Served),
        (SLO_ATTAINMENT, Metric::SloAttainment),
        (TIMEOUT_SHARE, Metric::TimeoutShare),
        (STALL_MAX, Metric::Stall),
        ("new-defects", Metric::NewDefects),
        ("missed-ticks", Metric::MissedTicks),
        ("violations", Metric::Violations),
        ("violations.trials", Metric::BrokenTrials(None)),
        ("damage", Metric::Damage),
        ("throughput", Metric::Throughput),
        ("goodput", Metric::Goodput),
        ("cost.commands", Metric::CostCommands),
        ("cost.round-trips", Metric::RoundTrips),
        ("error-share", Metric::ErrorShare),
        ("capacity", Metric::Capacity),
        ("double-grants", Metric::DoubleGrants),
        ("outage", Metric::Outage),
    ];
    let mut all = Vec::from(single.map(|(name, metric)| (name.to_owned(), metric)));
    all.extend(GrowthGate::ALL.map(|gate| (gate.name().to_owned(), Metric::Growth(gate))));

    for kind in ViolationKind::ALL {
        all.push((kind.name().to_owned(), Metric::Kind(kind)));
        all.push((format!("{}.trials", kind.name()), Metric::BrokenTrials(Some(kind))));
    }
    for latency in Latency::ALL {
        let name = |at: Percentile| format!("{}.{}", latency.name(), at.name());
        all.extend(Percentile::ALL.map(|at| (name(at), Metric::Latency(latency, at))));
    }
    all
});

/// The unit of a metric, which determines how its values are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Unit {
    /// A whole number.
    Count,
    /// A number per second; `/s` may follow it.
    Rate,
    /// A number between 0 and 1, or a percentage.
    Share,
    /// A duration with its unit, kept in microseconds.
    Micros,
    /// A number of bytes, with its unit.
    Size,
    /// A plain number.
    Number,
}

impl Unit {
    pub(super) fn show(self, value: f64) -> String {
        match self {
            Self::Count => format!("{value:.0}"),
            Self::Rate => format!("{value:.1}/s"),
            Self::Share => format!("{:.3}%", value * 100.0),
            Self::Size => size::show(value),
            Self::Number => format!("{value:.2}"),
            Self::Micros if value >= 1e6 => format!("{:.3}s", value / 1e6),
            Self::Micros if value >= 1e3 => format!("{:.2}ms", value / 1e3),
            Self::Micros => format!("{value:.0}µs"),
        }
    }
}

impl Metric {
    /// The metric called `name`. `p99.9` is an alias of `p999`.
    pub fn named(name: &str) -> Option<Self> {
        Self::entry(name).map(|(_, metric)| metric)
    }

    fn entry(name: &str) -> Option<(&'static str, Self)> {
        let name = name.replace(".p99.9", ".p999");
        NAMED.iter().find(|(known, _)| *known == name).map(|(known, metric)| (&**known, *metric))
    }

    /// The name of every metric.
    pub fn names() -> Vec<String> {
        NAMED.iter().map(|(name, _)| name.clone()).collect()
    }

    /// The metric that the gate `rule` tests, which is its first word, and the name of that metric.
    pub fn of_rule(rule: &str) -> Option<(&'static str, Self)> {
        Self::entry(rule.trim_start().split(ends_word).next()?)
    }

    /// The latency and its percentile, if it is one.
    pub const fn latency(self) -> Option<(Latency, Percentile)> {
        if let Self::Latency(latency, at) = self { Some((latency, at)) } else { None }
    }

    /// The unit of its values.
    pub const fn unit(self) -> Unit {
        match self {
            Self::Violations
            | Self::Kind(_)
            | Self::BrokenTrials(_)
            | Self::DoubleGrants
            | Self::Damage => Unit::Count,
            Self::Capacity | Self::Throughput | Self::Served => Unit::Rate,
            Self::Goodput | Self::ErrorShare | Self::SloAttainment | Self::TimeoutShare => {
                Unit::Share
            }
            Self::Outage | Self::Latency(..) | Self::Stall => Unit::Micros,
            Self::Growth(GrowthGate::ClientMemory) => Unit::Size,
            Self::RoundTrips
            | Self::CostCommands
            | Self::Growth(_)
            | Self::MissedTicks
            | Self::NewDefects => Unit::Number,
        }
    }

    /// Formats `value` with the unit of this metric.
    pub fn show(self, value: f64) -> String {
        match self {
            Self::MissedTicks | Self::NewDefects => Unit::Count.show(value),
            _ => self.unit().show(value),
        }
    }

    pub(crate) const fn counts_trials(self) -> bool {
        matches!(self, Self::BrokenTrials(_))
    }

    /// Whether it describes a lock or its servers, and so means nothing without one.
    pub(crate) const fn is_of_lock(self) -> bool {
        match self {
            Self::Latency(latency, _) => {
                !matches!(latency, Latency::Response | Latency::PacerLag | Latency::Queue)
            }
            Self::Kind(kind) | Self::BrokenTrials(Some(kind)) => !kind.is_damage(),
            Self::DoubleGrants
            | Self::Outage
            | Self::CostCommands
            | Self::RoundTrips
            | Self::Stall
            | Self::Growth(_) => true,
            _ => false,
        }
    }

    pub const fn more_is_better(self) -> bool {
        matches!(
            self,
            Self::Throughput | Self::Goodput | Self::Capacity | Self::Served | Self::SloAttainment
        )
    }

    /// Its value in `cell`; `None` if it was not measured.
    pub fn measure(self, cell: &CellResult) -> Option<f64> {
        match self {
            // These belong to the run, and not to a cell.
            Self::Capacity | Self::NewDefects => None,
            Self::Served => Some(cell.served()?.median),
            Self::SloAttainment => cell.slo_attainment(),
            Self::TimeoutShare => cell.timeout_share(),
            Self::MissedTicks => Some(cell.business.runs?.missed as f64),
            Self::Growth(gate) => cell.over_time.as_deref()?.growth.bounds(gate).rate(),
            Self::Stall => Some(cell.stalls()?.longest_us()? as f64),
            Self::RoundTrips => cell.round_trips_per_grant,
            Self::DoubleGrants => Some(cell.causes()?.double_grants.count as f64),
            Self::Outage => Some(cell.impact?.outage?.us as f64),
            Self::Violations => cell.violation_count().map(|count| count as f64),
            Self::Kind(kind) => cell.finding(kind).map(|finding| finding.count as f64),
            Self::BrokenTrials(None) => cell.broken_trials.map(|rate| f64::from(rate.seen)),
            Self::BrokenTrials(Some(kind)) => {
                cell.finding(kind)?.trials.map(|rate| f64::from(rate.seen))
            }
            Self::Damage => cell.damage.map(|damage| damage as f64),
            Self::Throughput => cell.throughput.as_ref().map(|spread| spread.median),
            Self::Goodput => cell.goodput,
            Self::Latency(latency, percentile) => cell.latency(latency)?.at(percentile),
            Self::CostCommands => cell.cost?.commands_per_grant,
            Self::ErrorShare => {
                let outcomes = cell.outcomes?;
                let bad = outcomes.error.saturating_add(outcomes.unknown);
                let bad = bad.saturating_add(cell.failed_releases.unwrap_or(0));
                (outcomes.total() > 0).then(|| bad as f64 / outcomes.total() as f64)
            }
        }
    }

    /// Explains a missing percentile if the cause is too few samples.
    pub fn scarcity(self, cell: &CellResult) -> Option<String> {
        let Self::Latency(latency, percentile) = self else { return None };
        latency.scarcity(percentile, cell)
    }

    /// Explains why a latency of `cell` may not be what clients experienced: the load generator was
    /// saturated, or operations were unfinished. `None` if it is reliable.
    pub fn distrust(self, cell: &CellResult) -> Option<String> {
        let Self::Latency(latency, percentile) = self else { return None };
        latency.distrust(percentile, cell)
    }

    /// Explains why the value in `cell` is only a lower bound, or returns `None` if it is exact.
    /// For example, a violation kind was not checked in every trial, or a timed interval was still
    /// open when its trial ended.
    pub fn doubt(self, cell: &CellResult) -> Option<String> {
        if let Self::Latency(latency, percentile) = self {
            return latency.unfinished(percentile, cell);
        }

        if self == Self::Stall {
            return stall_doubt(cell);
        }
        if self == Self::Outage && cell.impact?.outage?.at_least {
            return Some(text!("metric-outage-unfinished"));
        }
        if self == Self::Outage
            && let Some(why) = Latency::Recovery.unfinished(Percentile::Max, cell)
        {
            return Some(why);
        }
        if self == Self::DoubleGrants && cell.causes().is_some_and(|it| it.unattributed.count > 0) {
            return Some(text!("metric-overlap-unattributed"));
        }

        let kinds = self.kinds(cell);
        cell.undecided(&kinds).or_else(|| match self {
            Self::Violations | Self::BrokenTrials(None) if kinds.is_empty() => {
                Some(text!("metric-no-kind-counted"))
            }
            _ => None,
        })
    }

    /// The number of opportunities for a violation that the metric's value in `cell` is based on;
    /// `None` if nothing was checked.
    pub fn exposures(self, cell: &CellResult) -> Option<u64> {
        match self {
            Self::Kind(_) | Self::BrokenTrials(Some(_)) | Self::Damage => {
                let exposures_of = |kind| Some(cell.finding(kind)?.exposures);
                self.kinds(cell).into_iter().filter_map(exposures_of).min()
            }
            Self::Stall => Some(cell.stalls()?.opportunities),
            Self::MissedTicks => cell.business.runs.map(|it| it.ticks.saturating_add(it.missed)),
            _ => cell.exposures(),
        }
    }

    /// The location of the first violation that it counts.
    pub(crate) fn first_violation(self, cell: &CellResult) -> Option<Place> {
        let mut kinds = self.kinds(cell).into_iter();
        kinds.find_map(|kind| cell.finding(kind)?.places.first().copied())
    }

    /// The kinds of violation that it counts.
    pub(crate) fn kinds(self, cell: &CellResult) -> Vec<ViolationKind> {
        match self {
            Self::Violations | Self::BrokenTrials(None) => cell.counted.clone(),
            Self::Kind(kind) | Self::BrokenTrials(Some(kind)) => vec![kind],
            Self::DoubleGrants => {
                let kinds = ViolationKind::ALL
                    .into_iter()
                    .rev()
                    .filter(|kind| kind.is_overlap() || *kind == ViolationKind::SplitGrant);
                kinds.filter(|kind| cell.finding(*kind).is_some()).collect()
            }
            Self::Damage => {
                cell.findings().map(|(kind, _)| kind).filter(|kind| kind.is_damage()).collect()
            }
            _ => Vec::new(),
        }
    }
}

impl Latency {
    /// Describes what was still pending when a trial ended, if that makes `percentile` only a lower
    /// bound: keys that had not recovered, holders not yet notified of a lost lock, or unfinished
    /// operations.
    pub fn unfinished(self, percentile: Percentile, cell: &CellResult) -> Option<String> {
        let count = match self {
            Self::Recovery => cell.injections?.stuck,
            Self::LossNotice => cell.injections?.untold,
            _ if cell.is_lower_bound(self.name(), percentile) => cell.unfinished(),
            _ => return None,
        };
        (count > 0).then(|| match self {
            Self::Recovery => text!("metric-keys-not-recovered", count),
            Self::LossNotice => text!("metric-holders-not-notified", count),
            _ => text!("metric-operations-unfinished", count),
        })
    }

    /// Explains a missing `percentile` if the cause is too few samples.
    pub(crate) fn scarcity(self, percentile: Percentile, cell: &CellResult) -> Option<String> {
        let name = percentile.name();
        let needed = percentile.samples_needed();
        let seen = cell.latency(self)?.count;
        let scarce = seen > 0 && seen < needed * u64::from(cell.trials.max(1));
        scarce.then(|| text!("metric-too-few-samples", percentile = name, count = needed))
    }

    /// Explains why a percentile may not be what clients experienced.
    pub(crate) fn distrust(self, percentile: Percentile, cell: &CellResult) -> Option<String> {
        let names = [self.name().to_owned(), format!("{PER_TRIAL}{}", self.name())];
        let bound = names.iter().any(|name| cell.is_lower_bound(name, percentile));
        Self::saturation(cell).or_else(|| {
            bound.then(|| {
                let share = 100.0 * cell.unanswered();
                text!("metric-lower-bound", percent = format_args!("{share:.1}"))
            })
        })
    }

    /// A warning if the load generator was saturated, which distorts every latency.
    pub(crate) fn saturation(cell: &CellResult) -> Option<String> {
        cell.saturated?.generator?.then(|| text!("metric-generator-saturated"))
    }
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
    pub fn is_gated_by(&self, name: &str) -> bool {
        let mut tested = self.gates.iter().filter_map(|gate| Metric::of_rule(&gate.rule));
        tested.any(|(metric, _)| metric == name)
    }
}
