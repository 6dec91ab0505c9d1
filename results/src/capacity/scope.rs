//! The rates that the search of one cell may try, and what tells it where to begin.

use serde::{Deserialize, Serialize};
use text::quantity::significant;

use crate::run::capacity::{ProbeSpec, Stage};
use crate::run::scenario::search::Shape;

/// The factor by which a rate is lowered after a failure. The estimate is lowered by it too, to
/// give the first rate to confirm.
pub(super) const STEP_DOWN: f64 = 0.95;
/// A rate that the first wave of probes has confirmed replaces one within this factor of it.
pub(super) const WAVE_TOLERANCE: f64 = 1.03;
/// The lowest steady rate tried, per second, unless a quarter of the starting rate is lower still.
const RATE_MIN: f64 = 2.0;
/// The lowest rate at which the reads of a probe soon find its staged expiries.
const CACHE_RATE_MIN: f64 = 10.0;
/// The search of a cache stays this factor above its lower limit, and begins this factor higher again.
const CACHE_MARGIN: f64 = 1.4;

/// What the search of one cell knows beside its probes (its trials, each at one arrival rate).
#[derive(Debug, Clone, Copy)]
pub(super) struct Scope<'a> {
    pub(super) shape: &'a Shape,
    /// Set if its load is a replay or a crowd. Its rates are then mean rates.
    pub(super) listed: Option<Listed>,
    /// What the offline replay expects, which is known after the first probe.
    pub(super) prediction: Option<Prediction>,
    /// Set for a cache with a long period: below this rate, its rebuilds alone miss the SLO.
    pub(super) lowest: Option<f64>,
    /// The rate that the user needs.
    pub(super) target: Option<f64>,
}

/// What an offline replay expects of a search.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
pub(crate) struct Prediction {
    /// The rate at which as many operations are late as the SLO allows.
    pub(super) rate: f64,
    /// Raising that rate by this share multiplies the late operations by about e.
    pub(super) gain: f64,
    /// The rate that was predicted first, at which a short probe tests the model of a steady load.
    pub(super) first_rate: f64,
    /// The number of probes in the first wave; 0 if the search takes one probe at a time.
    #[serde(default)]
    pub(super) wave: usize,
}

impl Prediction {
    pub(super) const fn new(rate: f64, gain: f64) -> Self {
        Self { rate, gain, first_rate: rate, wave: 0 }
    }
}

/// The rates of a search that scales a replay or a crowd.
#[derive(Debug, Clone, Copy)]
pub(super) struct Listed {
    /// The rate that the scenario states, where a search without a prediction begins.
    pub(super) stated: f64,
    /// The lowest rate to try.
    pub(super) floor: f64,
    /// Whether a short probe measures the costs for an offline replay first.
    pub(super) calibrates: bool,
}

impl Scope<'_> {
    /// The first probe of the search.
    pub(super) fn first_probe(&self) -> ProbeSpec {
        match self.listed {
            None => self.shape.probe(Stage::Search, self.start()),
            Some(Listed { calibrates: true, .. }) => {
                self.shape.probe(Stage::Calibration, self.shape.start)
            }
            Some(_) => self.long_probe(self.start()),
        }
    }

    /// The rate at which a search without a prediction begins.
    pub(super) fn start(&self) -> f64 {
        let usual = self.listed.map_or(self.shape.start, |listed| listed.stated);
        match self.lowest {
            Some(_) => usual.max(round(CACHE_MARGIN * self.floor()).min(self.shape.max_rate)),
            None => usual,
        }
    }

    /// A long probe at the allowed rate that is closest to `rate`.
    pub(super) fn long_probe(&self, rate: f64) -> ProbeSpec {
        self.shape.probe(Stage::Confirm, round(rate).max(self.floor()).min(self.shape.max_rate))
    }

    /// The lowest rate to try.
    pub(super) fn floor(&self) -> f64 {
        if let Some(lowest) = self.lowest {
            return round(CACHE_MARGIN * lowest).max(CACHE_RATE_MIN).min(self.shape.max_rate);
        }
        match self.listed {
            Some(listed) => listed.floor.min(self.shape.max_rate),
            None => RATE_MIN.min(self.shape.start / 4.0),
        }
    }

    /// Lowers `rate` by a step that is doubled `doublings` times.
    pub(super) fn lowered(&self, rate: f64, doublings: i32) -> f64 {
        round(rate * STEP_DOWN.powf(2_f64.powi(doublings))).max(self.floor())
    }
}

impl Shape {
    /// A probe with the keys and workers of the scenario.
    pub(super) const fn probe(&self, stage: Stage, rate: f64) -> ProbeSpec {
        ProbeSpec { stage, rate, keys: self.keys, workers: self.workers }
    }
}

/// Rounds to three significant digits.
pub(super) fn round(value: f64) -> f64 {
    significant(value, 3)
}
