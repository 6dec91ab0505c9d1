//! What must have happened for each metric to fail. `docs/reference/ci.md` has this
//! table for users.

use std::ops::RangeInclusive;

use crate::run::latency::Latency;
use crate::run::metric::Metric;

/// Something without which a good value proves nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Need {
    /// The metric was measured. Every metric needs that.
    Sample,
    /// Every trial had an opportunity for each violation that the metric counts.
    Opportunity,
    /// A test of repeated isolations had enough of them.
    Series,
    /// If a key had two holders and nothing else protects the data, their writes met.
    WriteByEachHolder,
    /// The window had work under the lock: an expiry, a tick, an admission or a sale. If that was
    /// read from a capture, the reading is not in doubt.
    Work,
    /// What the metric times had ended when the trial did.
    Completion,
    /// The load generator kept its schedule.
    Pace,
    /// No backlog was growing for as long as the load lasted.
    SteadyState,
    /// The requests that timed out or failed, which a latency omits, were too few to change it.
    FewUnserved,
    /// The workload reports an acquire that timed out as such.
    ReportedTimeouts,
    /// The observation was finer than the limit.
    Resolution,
    /// The probes of a search confirmed its rate, and were checked for violations.
    Confirmation,
    /// The events of a period came no more often than they really do. This concerns a metric without weights.
    RealPeriod,
    /// A tick of a job followed another, and the job had recovered from any fault.
    SecondTick,
}

/// A need that a cell does not meet.
pub(crate) struct Gap {
    pub(crate) need: Need,
    /// The values that the run cannot exclude.
    pub(crate) possible: RangeInclusive<f64>,
    /// What is missing, and which setting supplies it.
    pub(crate) why: String,
}

impl Metric {
    /// Its needs besides a sample. No pattern here is a wildcard, so that a new metric does not
    /// compile without its own.
    pub(super) const fn needs(self) -> &'static [Need] {
        use Need::{
            Completion, Confirmation, FewUnserved, Opportunity, Pace, RealPeriod, ReportedTimeouts,
            Resolution, SecondTick, Series, SteadyState, Work, WriteByEachHolder,
        };
        const OF_LOCK: &[Need] = &[Opportunity, Series];
        const OF_DATA: &[Need] = &[WriteByEachHolder, Opportunity, Series];

        match self {
            Self::Kind(kind) | Self::BrokenTrials(Some(kind)) => {
                if kind.is_damage() {
                    OF_DATA
                } else {
                    OF_LOCK
                }
            }
            Self::Damage => OF_DATA,
            Self::Violations | Self::BrokenTrials(None) | Self::DoubleGrants => OF_LOCK,

            Self::Latency(latency, _) => match latency {
                Latency::Response | Latency::Wait => {
                    &[Pace, Completion, Work, FewUnserved, SteadyState]
                }
                Latency::Queue => &[Pace, Completion, Work, SteadyState, RealPeriod],
                Latency::Hold | Latency::Release | Latency::HandOver => &[Pace, Completion, Work],
                Latency::PacerLag | Latency::Recovery | Latency::LossNotice => &[Pace, Completion],
            },
            Self::Stall | Self::Outage => &[Completion, Resolution],

            Self::SloAttainment | Self::Goodput => &[Work, SteadyState, Resolution],
            Self::TimeoutShare => &[ReportedTimeouts, Work, Resolution, SteadyState],
            Self::ErrorShare => &[Work, Resolution],
            Self::Served | Self::CostCommands | Self::RoundTrips => &[Work],
            Self::Capacity => &[Confirmation, Resolution, Work],
            Self::Throughput => &[Work, RealPeriod],
            Self::MissedTicks => &[SecondTick, RealPeriod],
            Self::Growth(_) => &[Resolution],
            Self::NewDefects => &[],
        }
    }
}
