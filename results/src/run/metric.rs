//! The metrics that gates can test: their names, their units, and how to read them from a result.

use crate::history::event::Outcome;
use crate::history::verdict::ViolationKind;
use crate::history::verdict::kind::Kind;
use crate::run::CellResult;
use crate::run::censoring::PER_TRIAL;
use crate::stats::percentiles::{Percentile, Percentiles};
use crate::stats::rank::Rank;
use crate::text::message::text;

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
}

/// A latency that a gate can test. Latencies that are split by outcome use only the operations that
/// acquired the lock and completed their work.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Latency {
    /// From the scheduled start to the reply to the release.
    Response,
    /// From the acquire call to acquisition.
    Wait,
    /// From acquisition to the release call.
    Hold,
    /// From the release call to its reply.
    Release,
    /// From the scheduled start until the pacer, which generates open-loop load, dispatches the
    /// operation.
    PacerLag,
    /// From dispatch by the pacer until a worker takes the operation.
    Queue,
    /// Handoff latency: from a release call to the acquisition by a waiting client.
    HandOver,
    /// From a fault injection to the next acquisition of a key that was held.
    Recovery,
    /// From a fault taking effect until the holder is notified that it has lost its lock.
    LossNotice,
}

impl Latency {
    /// Every latency.
    pub const ALL: [Self; 9] = [
        Self::Response,
        Self::Wait,
        Self::Hold,
        Self::Release,
        Self::PacerLag,
        Self::Queue,
        Self::HandOver,
        Self::Recovery,
        Self::LossNotice,
    ];

    /// The name used in gates.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Response => "response",
            Self::Wait => "wait",
            Self::Hold => "hold",
            Self::Release => "release",
            Self::PacerLag => "pacer-lag",
            Self::Queue => "queue",
            Self::HandOver => "hand-over",
            Self::Recovery => "recovery",
            Self::LossNotice => "loss-notice",
        }
    }

    pub(crate) fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|known| known.name() == name)
    }

    /// Its percentiles in `cell`; `None` if it was not measured.
    pub fn of(self, cell: &CellResult) -> Option<&Percentiles> {
        let by_outcome = match self {
            Self::Response => &cell.response_us,
            Self::Wait => &cell.wait_us,
            Self::Hold => &cell.hold_us,
            Self::Release => &cell.release_us,
            Self::PacerLag => return cell.pacer_lag_us.as_ref(),
            Self::Queue => return cell.queue_us.as_ref(),
            Self::HandOver => return cell.hand_over_us.as_ref(),
            Self::Recovery => return cell.recovery_us.as_ref(),
            Self::LossNotice => return cell.loss_notice_us.as_ref(),
        };
        by_outcome.as_ref()?.get(Outcome::Granted).as_ref()
    }

    /// Describes what was still pending when a trial ended, if that makes `percentile` only a lower
    /// bound: keys that had not recovered, holders not yet notified of a lost lock, or unfinished
    /// operations.
    pub(crate) fn unfinished(self, percentile: Rank, cell: &CellResult) -> Option<String> {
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
    pub(crate) fn scarcity(self, percentile: Rank, cell: &CellResult) -> Option<String> {
        let name = percentile.name();
        let needed = percentile.samples_needed();
        let seen = self.of(cell)?.count;
        let scarce = seen > 0 && seen < needed * u64::from(cell.trials.max(1));
        scarce.then(|| text!("metric-too-few-samples", percentile = name, count = needed))
    }

    /// Like [`Metric::distrust`].
    pub(crate) fn distrust(self, percentile: Rank, cell: &CellResult) -> Option<String> {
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
    /// A plain number.
    Number,
}

impl Unit {
    pub(super) fn show(self, value: f64) -> String {
        match self {
            Self::Count => format!("{value:.0}"),
            Self::Rate => format!("{value:.1}/s"),
            Self::Share => format!("{:.3}%", value * 100.0),
            Self::Number => format!("{value:.2}"),
            Self::Micros if value >= 1e6 => format!("{:.3}s", value / 1e6),
            Self::Micros if value >= 1e3 => format!("{:.2}ms", value / 1e3),
            Self::Micros => format!("{value:.0}µs"),
        }
    }
}

/// The suffix of metrics that count trials, as in `oversell.trials`.
pub(super) const TRIALS: &str = "trials";

impl Metric {
    /// The metric called `name`.
    pub fn named(name: &str) -> Option<Self> {
        match name {
            "violations" => return Some(Self::Violations),
            "double-grants" => return Some(Self::DoubleGrants),
            "outage" => return Some(Self::Outage),
            "cost.round-trips" => return Some(Self::RoundTrips),
            "damage" => return Some(Self::Damage),
            "throughput" => return Some(Self::Throughput),
            "capacity" => return Some(Self::Capacity),
            "goodput" => return Some(Self::Goodput),
            "cost.commands" => return Some(Self::CostCommands),
            "error-share" => return Some(Self::ErrorShare),
            _ => {}
        }

        let kind = |name| ViolationKind::ALL.into_iter().find(|kind| kind.name() == name);
        if let Some(kind) = kind(name) {
            return Some(Self::Kind(kind));
        }

        // The remaining names are `KIND.trials` and `LATENCY.PERCENTILE`.
        let (subject, suffix) = name.split_once('.')?;
        if suffix == TRIALS {
            let kind = if subject == "violations" { None } else { Some(kind(subject)?) };
            return Some(Self::BrokenTrials(kind));
        }

        let Rank::Released(percentile) = Rank::named(suffix)? else { return None };
        Some(Self::Latency(Latency::named(subject)?, percentile))
    }

    /// Every name that [`named`](Self::named) accepts, except those with `p99.9`, an alias of
    /// `p999`.
    pub fn names() -> Vec<String> {
        let single = [
            "violations",
            "damage",
            "throughput",
            "goodput",
            "cost.commands",
            "cost.round-trips",
            "error-share",
            "capacity",
            "double-grants",
            "outage",
        ];
        let kinds = ViolationKind::ALL.into_iter().map(ViolationKind::name);
        let broken = kinds.clone().chain(["violations"]).map(|name| format!("{name}.{TRIALS}"));
        let latencies = Latency::ALL.into_iter().flat_map(|latency| {
            Percentile::ALL
                .into_iter()
                .map(move |percentile| format!("{}.{}", latency.name(), percentile.name()))
        });

        single.into_iter().chain(kinds).map(str::to_owned).chain(broken).chain(latencies).collect()
    }

    /// The unit of its values.
    pub const fn unit(self) -> Unit {
        match self {
            Self::Violations
            | Self::Kind(_)
            | Self::BrokenTrials(_)
            | Self::DoubleGrants
            | Self::Damage => Unit::Count,
            Self::Capacity | Self::Throughput => Unit::Rate,
            Self::Goodput | Self::ErrorShare => Unit::Share,
            Self::Outage | Self::Latency(..) => Unit::Micros,
            Self::RoundTrips | Self::CostCommands => Unit::Number,
        }
    }

    /// Formats `value` with the unit of this metric.
    pub fn show(self, value: f64) -> String {
        self.unit().show(value)
    }

    /// Its value in `cell`; `None` if it was not measured.
    pub fn measure(self, cell: &CellResult) -> Option<f64> {
        match self {
            Self::Capacity => None,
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
            Self::Latency(latency, percentile) => latency.of(cell)?.at(percentile),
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
        latency.scarcity(percentile.into(), cell)
    }

    /// Explains why a latency of `cell` may not be what clients experienced: the load generator was
    /// saturated, or operations were unfinished. `None` if it is reliable.
    pub fn distrust(self, cell: &CellResult) -> Option<String> {
        let Self::Latency(latency, percentile) = self else { return None };
        latency.distrust(percentile.into(), cell)
    }

    /// Explains why the value in `cell` is only a lower bound, or returns `None` if it is exact.
    /// For example, a violation kind was not checked in every trial, or a timed interval was still
    /// open when its trial ended.
    pub fn doubt(self, cell: &CellResult) -> Option<String> {
        if let Self::Latency(latency, percentile) = self {
            return latency.unfinished(percentile.into(), cell);
        }

        if self == Self::Outage && cell.impact?.outage?.at_least {
            return Some(text!("metric-outage-unfinished"));
        }
        if self == Self::Outage
            && let Some(why) = Latency::Recovery.unfinished(Percentile::Max.into(), cell)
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
                let exposures_of = |kind| Some(cell.finding_of(kind)?.exposures);
                self.kinds(cell).into_iter().filter_map(exposures_of).min()
            }
            _ => cell.exposures(),
        }
    }

    /// The kinds of violation that it counts.
    pub(super) fn kinds(self, cell: &CellResult) -> Vec<Kind<'_>> {
        match self {
            Self::Violations | Self::BrokenTrials(None) => cell.counted_kinds().collect(),
            Self::Kind(kind) | Self::BrokenTrials(Some(kind)) => vec![kind.into()],
            Self::DoubleGrants => {
                let kinds = ViolationKind::ALL
                    .into_iter()
                    .rev()
                    .filter(|kind| kind.is_overlap() || *kind == ViolationKind::SplitGrant);
                kinds.filter(|kind| cell.finding(*kind).is_some()).map(Kind::from).collect()
            }
            Self::Damage => {
                cell.findings().map(|(kind, _)| kind).filter(|kind| kind.is_damage()).collect()
            }
            _ => Vec::new(),
        }
    }
}
