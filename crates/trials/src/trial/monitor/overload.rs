//! Tells when a probe of a capacity search has certainly failed, so that it can end.

use std::time::Duration;

use history::instruments::responses::Responses;
use results::capacity::EXCESS_MAX;
use results::run::capacity::Stage;
use results::stats::percentiles::Percentile;

use crate::trial::spec::TrialSpec;

/// A probe measures for at least this long, so that its samples can explain its failure.
const MEASURED_MIN: Duration = Duration::from_secs(3);

/// The most late requests that matter in a probe. With more, no further probe can make up for it, and the
/// search only notes that it was overloaded.
#[derive(Debug, Clone)]
pub(crate) struct Overload {
    slo_us: f64,
    late_max: f64,
    /// The responses of the warm-up; `None` until it is over.
    before: Option<Responses>,
}

impl Overload {
    /// That of `job` under an `slo` at this `percentile`; `None` unless it is a long probe in which every
    /// request counts the same.
    pub(crate) fn of(
        job: &TrialSpec,
        slo: Option<Duration>,
        percentile: Percentile,
    ) -> Option<Self> {
        let probe = job.probe?;
        let is_long = matches!(probe.stage, Stage::Confirm | Stage::Target | Stage::ShorterHold);
        let is_plain = job.cell.cycle().is_none()
            && job.cell.application().is_none()
            && job.answered_window().is_none();

        let steady = || probe.rate * job.measure.as_secs_f64();
        let offered = job.cell.traffic().map_or_else(steady, |traffic| traffic.arrivals());
        (is_long && is_plain).then_some(Self::new(slo?, offered * percentile.beyond()))
    }

    /// `allowed` requests may miss the `slo`. Random arrivals may allow one more.
    fn new(slo: Duration, allowed: f64) -> Self {
        Self {
            slo_us: slo.as_secs_f64() * 1e6,
            late_max: EXCESS_MAX * (allowed + 1.0),
            before: None,
        }
    }

    /// Whether it is certain from the responses of the `whole` load, after the window has lasted for the
    /// time `measured`.
    pub(super) fn is_certain(&mut self, whole: &Responses, measured: Duration) -> bool {
        if measured.is_zero() {
            return false;
        }
        let before = self.before.get_or_insert_with(|| whole.clone());
        let late = whole.since(before).count_slow(|time_us| time_us > self.slo_us);
        measured >= MEASURED_MIN && late as f64 > self.late_max
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_late_requests_of_the_window_count() {
        let mut overload = Overload::new(Duration::from_millis(100), 19.0);
        let mut after = |seconds, late, waiting| {
            let ended_us = [(100_000, 5_000), (101_000, late)].into();
            let whole = Responses {
                ended_us,
                waiting_us: [(150_000, waiting)].into(),
                ..Responses::default()
            };
            overload.is_certain(&whole, Duration::from_secs(seconds))
        };

        assert!(!after(0, 500, 0) && !after(1, 500, 0), "the warm-up was late");
        assert!(!after(2, 900, 0), "too little was measured");
        assert_eq!([after(3, 590, 0), after(4, 590, 1)], [false, true]);
    }
}
