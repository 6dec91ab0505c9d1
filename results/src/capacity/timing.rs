//! How long a probe runs. A probe is one trial of a capacity search, at one arrival rate.

use std::time::Duration;

use history::arrivals::traffic::Traffic;

use crate::run::capacity::{ProbeSpec, Stage};
use crate::run::scenario::search::Settings;

/// The stages after the initial search measure this many times as long, and a low rate extends any
/// probe by up to the same factor.
const WINDOW_FACTOR: f64 = 4.0;
/// The operations beyond the percentile that a probe of the initial search should have.
const SEARCH_TAIL_SAMPLES: f64 = 0.2;
/// The operations beyond the percentile that a later probe should have.
const LATER_TAIL_SAMPLES: f64 = 20.0;
/// A window lasts at least this many times the work under the lock.
const HOLDS_MIN: f64 = 10.0;
/// After its last arrival, a replay or a crowd has this many times the SLO for its answers. Later ones
/// are late in any case.
const ANSWER_SLOS: f64 = 2.0;

/// The warm-up and the measurement window of a probe.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Timing {
    /// The warm-up.
    pub warmup: Duration,
    /// The window.
    pub measure: Duration,
}

impl Timing {
    /// The timing of `probe`, in a workload whose operations hold their lock for `work` on average.
    /// `traffic` is the replay or the crowd that the search multiplies, if any.
    pub fn of(
        probe: ProbeSpec,
        settings: &Settings,
        work: Duration,
        traffic: Option<&Traffic>,
    ) -> Self {
        let unit = (settings.probe_us / 1e6).max(HOLDS_MIN * work.as_secs_f64());
        let samples = settings.percentile().samples_needed() as f64;
        let window = |tail: f64, shortest: f64| {
            (tail * samples / probe.rate).clamp(shortest, WINDOW_FACTOR * shortest)
        };

        let (warmup, measure) = match (probe.stage, traffic) {
            (Stage::Search | Stage::Calibration, _) => {
                (unit / 5.0, window(SEARCH_TAIL_SAMPLES, unit))
            }
            (Stage::ClosedLoop, _) => (unit / 5.0, WINDOW_FACTOR * unit),
            (_, Some(traffic)) if traffic.awaits_answers() => {
                let answers = unit.max(ANSWER_SLOS * settings.slo_us / 1e6);
                (unit / 5.0, traffic.span().as_secs_f64() + answers)
            }
            (_, Some(traffic)) => (unit / 5.0, traffic.span().as_secs_f64()),
            // A queue that has just started is shorter than in its steady state.
            (_, None) => (unit, window(LATER_TAIL_SAMPLES, WINDOW_FACTOR * unit)),
        };
        Self { warmup: Duration::from_secs_f64(warmup), measure: Duration::from_secs_f64(measure) }
    }
}
