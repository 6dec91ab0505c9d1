//! The probes of a search that can run side by side, because none depends on the result of another.
//! A probe is one trial of the search, at one arrival rate.
//!
//! The *first wave* surrounds the prediction. It probes each likely answer twice, so a good prediction
//! needs no further probe. Later, only two probes of the same load run together.

use std::iter::repeat_n;

use crate::capacity::scope::{Prediction, Scope, WAVE_TOLERANCE};
use crate::capacity::search::Replay;
use crate::run::capacity::{ProbeResult, ProbeSpec, Stage};
use crate::stats::percentiles::Percentile;

/// The rates of a first wave below its highest, as shares of the prediction. The widest comes first.
const SHARES: [&[f64]; 2] = [&[0.925, 0.925, 0.98, 0.98, 1.02], &[0.95, 0.95, 1.01]];
/// The highest rate must fail even if the prediction is too low, as for a lock that serves some waiters out
/// of turn. It exceeds the prediction by this share of its gain, and by at least [`REACH_MIN`].
const REACH_OF_GAIN: f64 = 0.7;
const REACH_MIN: f64 = 0.1;
/// A lower target takes its place if that has this share of the prediction, because only a failure at or
/// below the target shows that it is missed.
const TARGET_MIN: f64 = 1.05;
/// This share of a target is still below it after rounding.
const BELOW_TARGET: f64 = 0.995;

impl Prediction {
    /// The same, with the widest first wave that fits into this many `lanes`, if any does.
    pub(super) fn in_lanes(self, lanes: usize) -> Self {
        let widths = SHARES.into_iter().map(|shares| shares.len() + 1);
        Self { wave: widths.filter(|width| *width <= lanes).max().unwrap_or(0), ..self }
    }
}

impl Scope<'_> {
    /// The probes of the first wave, by ascending rate. There are none at the end of the allowed rates.
    pub(super) fn first_wave(&self) -> Vec<ProbeSpec> {
        let Some(Prediction { rate, gain, wave, .. }) = self.prediction else { return Vec::new() };
        let Some(shares) = SHARES.into_iter().find(|shares| shares.len() + 1 == wave) else {
            return Vec::new();
        };

        let reach = REACH_MIN.max(REACH_OF_GAIN * gain).exp();
        let highest = match self.target.map(|target| BELOW_TARGET * target / rate) {
            Some(target) if target >= TARGET_MIN => reach.min(target),
            _ => reach,
        };
        if rate * shares[0] <= self.floor() * WAVE_TOLERANCE
            || rate * highest * WAVE_TOLERANCE >= self.shape.max_rate
        {
            return Vec::new();
        }
        shares.iter().chain([&highest]).map(|share| self.long_probe(rate * share)).collect()
    }

    /// `next`, which follows the probes `done`, and those that follow it whatever its result is, unless
    /// that is a violation.
    pub(super) fn wave_of(
        &self,
        next: ProbeSpec,
        done: &[ProbeResult],
        percentile: Percentile,
    ) -> Vec<ProbeSpec> {
        let mut first = self.first_wave();
        let long_probes = done.iter().filter(|probe| probe.spec.stage == Stage::Confirm).count();
        if first.get(long_probes) == Some(&next) {
            return first.split_off(long_probes);
        }

        let is_asked_again = |passed| {
            let probes = [done, &[ProbeResult::assumed(next, 1, passed)]].concat();
            Replay::new(&probes, percentile).search(self).err() == Some(next)
        };
        let is_pair = match next.stage {
            _ if done.iter().any(|probe| probe.spec == next) => false,
            Stage::Target | Stage::ShorterHold => true,
            Stage::Confirm => is_asked_again(true) && is_asked_again(false),
            Stage::Calibration | Stage::Search | Stage::ClosedLoop => false,
        };
        repeat_n(next, if is_pair { 2 } else { 1 }).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::scenario::search::Shape;

    #[test]
    fn the_first_wave_probes_a_target_that_its_highest_rate_would_leave_undecided() {
        let shape = Shape { start: 50.0, max_rate: 1e6, ..Shape::default() };
        let prediction = Some(Prediction::new(274.0, 0.1).in_lanes(4));
        let highest = |target| {
            let scope = Scope { shape: &shape, listed: None, prediction, lowest: None, target };
            scope.first_wave().pop().unwrap().rate.to_string()
        };

        assert_eq!(highest(Some(295.8)), "294");
        for target in [None, Some(100.0), Some(280.0), Some(400.0)] {
            assert_eq!(highest(target), "303");
        }
    }
}
