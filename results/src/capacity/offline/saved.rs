//! Runs the offline replay of a cell with the costs that its saved probes measured, and keeps its
//! prediction.
//!
//! A prediction is saved with the probe that it follows, so the search stays a pure function of saved data.
//! A search without that file, such as one of a release up to 0.4.0, takes its course without it.

use std::path::{Path, PathBuf};
use std::time::Duration;

use history::fs::atomic_file;
use serde::{Deserialize, Serialize};

use crate::capacity::offline::cache::Cache;
use crate::capacity::offline::queue::Queue;
use crate::capacity::offline::request::Costs;
pub use crate::capacity::offline::sampling::Halves;
use crate::capacity::offline::{Offline, RATE_MAX, Requests, families, sampling, saturation};
use crate::capacity::probe;
use crate::capacity::scope::{Prediction, Scope, round};
use crate::capacity::searched::is_modelled;
use crate::capacity::timing::Timing;
use crate::check::checked_trial::{self, CheckError, RESULT_FILE};
use crate::run::capacity::{
    FamilyLimit, ModelledLatency, ProbeSpec, SamplingError, SaturatedLoad, Stage,
};
use crate::run::cell::CellHead;
use crate::run::scenario::search::{Searched, Settings, Shape};

const PREDICTION_FILE: &str = "prediction.json";
/// The trial that first measures the costs, and the one that tests the prediction of a steady load.
const CALIBRATION: u32 = 1;
const CHECK: u32 = 2;

/// The most operations of a steady load that one replay has.
const STEADY_OPERATIONS_MAX: f64 = 2e6;
/// A probe with more operations than this is typical with any seed.
const TYPICAL_OPERATIONS: f64 = 50_000.0;

/// The curve of a prediction ends at its target, or at this multiple of its rate.
const CURVE_REACH: f64 = 5.0;

/// One cell of a run, and its arrivals.
pub struct OfflineCell<'a> {
    /// The directory of the run.
    pub directory: &'a Path,
    /// The settings of its searches.
    pub settings: &'a Settings,
    /// The cell.
    pub head: &'a CellHead,
    /// The acquire timeout of the cell.
    pub timeout: Duration,
    /// The connections of each instance, if holders and waiters keep one.
    pub pool: Option<u32>,
    pub requests: &'a Requests<'a>,
    /// Its cache, if that has a long period and a constant load.
    pub cache: Option<Cache>,
}

/// The folder of a probe in the `folder` of its cell.
fn trial_folder(folder: &Path, trial: u32) -> PathBuf {
    folder.join(trial.to_string())
}

/// The content of a prediction's file.
#[derive(Serialize, Deserialize)]
struct Saved {
    #[serde(flatten)]
    prediction: Prediction,
    #[serde(flatten)]
    figures: Simulated,
}

/// What the offline replay adds to the result of a search.
#[derive(Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Simulated {
    pub(crate) curve: Vec<ModelledLatency>,
    pub(crate) sampling_error: Option<SamplingError>,
    pub(crate) saturation: Option<SaturatedLoad>,
    pub(crate) families: Vec<FamilyLimit>,
}

/// The latest prediction that is saved in the `folder` of a cell, if any, and its figures.
pub(crate) fn latest(folder: &Path) -> Result<(Option<Prediction>, Simulated), CheckError> {
    let paths = [CHECK, CALIBRATION].map(|trial| trial_folder(folder, trial).join(PREDICTION_FILE));
    let saved =
        paths.into_iter().find(|path| path.exists()).map(checked_trial::read).transpose()?;
    Ok(saved.map_or_default(|it: Saved| (Some(it.prediction), it.figures)))
}

impl OfflineCell<'_> {
    /// Predicts the capacity and saves that, if the first probe has just run. For a steady load it
    /// does so again after the second, because the handoff of many locks depends on the load. Returns
    /// the rate of a new prediction. `lanes` tells how many long probes at a rate can run side by side.
    /// A cell that replays a log has `halves`.
    pub fn predict(
        &self,
        seed: u64,
        lanes: &dyn Fn(f64) -> usize,
        halves: Option<&Halves<'_>>,
    ) -> Result<Option<f64>, CheckError> {
        let Some(shape) = self.settings.cells.get(&self.head.id) else { return Ok(None) };
        let folder = self.folder();
        let scope = Scope::of(shape, self.settings, self.head, latest(&folder)?.0);

        let is_revision = scope.prediction.is_some() && scope.listed.is_none();
        let trial = if is_revision { CHECK } else { CALIBRATION };
        let path = trial_folder(&folder, trial).join(PREDICTION_FILE);
        let has_run = path.with_file_name(RESULT_FILE).exists();
        if !has_run || path.exists() || trial_folder(&folder, trial + 1).exists() {
            return Ok(None);
        }
        let Some(queue) = self.queue(shape.workers)? else { return Ok(None) };
        let Some(mut saved) = self.prediction(queue, &scope, halves, seed) else { return Ok(None) };

        saved.prediction.first_rate = scope.prediction.unwrap_or(saved.prediction).first_rate;
        saved.prediction = saved.prediction.in_lanes(lanes(saved.prediction.rate));
        atomic_file::write(&path, serde_json::json!(saved).to_string().as_bytes())
            .map_err(|source| CheckError::File { path, source })?;
        Ok(Some(saved.prediction.rate))
    }

    fn prediction(
        &self,
        queue: Queue,
        scope: &Scope<'_>,
        halves: Option<&Halves<'_>>,
        seed: u64,
    ) -> Option<Saved> {
        let shape = scope.shape;
        if let Some(cache) = &self.cache {
            let prediction =
                cache.predict(&queue, scope.floor()..=shape.max_rate, scope.start(), seed)?;
            return Some(Saved { prediction, figures: Simulated::default() });
        }

        let (start, ceiling) = self.start_and_ceiling(scope);
        let offline = Offline { queue, requests: self.requests };
        let prediction = offline.predict(scope.floor()..=ceiling, start, seed)?;

        let target = Searched::of_cell(self.head).target_rate(self.settings).unwrap_or(start);
        let lowest = start.min(prediction.rate / 2.0);
        let highest = target.clamp(prediction.rate, CURVE_REACH * prediction.rate).min(ceiling);
        let curve = offline.curve(lowest..=highest, seed);

        let rates = (prediction.rate, ceiling);
        let halves = halves.filter(|_| prediction.rate < ceiling);
        let sampling_error = halves.and_then(|it| sampling::error(&offline, it, rates, seed));
        let saturation =
            self.settings.is_slo_assumed.then(|| saturation::find(&offline, rates, seed));
        let families =
            Some(self.head.families()).filter(|it| it.len() > 1 && prediction.rate < ceiling);
        let families = families.and_then(|it| families::limits(&offline, it, rates, seed));
        let figures = Simulated {
            curve,
            sampling_error,
            saturation: saturation.flatten(),
            families: families.unwrap_or_default(),
        };
        Some(Saved { prediction, figures })
    }

    /// The rate at which a prediction begins, and the highest that it replays.
    fn start_and_ceiling(&self, scope: &Scope<'_>) -> (f64, f64) {
        let shape = scope.shape;
        if let Some(listed) = scope.listed {
            let highest = round(CURVE_REACH * listed.stated).max(RATE_MAX);
            return (listed.stated, shape.max_rate.min(highest));
        }
        let fastest = shape.probe(Stage::Confirm, shape.max_rate);
        let window = Timing::of(fastest, self.settings, Duration::ZERO, None).measure;
        (shape.start, shape.max_rate.min((STEADY_OPERATIONS_MAX / window.as_secs_f64()).ceil()))
    }

    /// A prediction before any probe, for a lock whose every request takes this `round_trip`. It serves
    /// only to estimate the duration of the search.
    pub(crate) fn guess(&self, round_trip: Duration, seed: u64) -> Option<Prediction> {
        let shape = self.settings.cells.get(&self.head.id).filter(|_| is_modelled(self.head))?;
        let scope = Scope::of(shape, self.settings, self.head, None);
        let (start, ceiling) = self.start_and_ceiling(&scope);

        let queue = self.queue_with(Costs::assumed(round_trip), shape, shape.workers);
        Offline { queue, requests: self.requests }.predict(scope.floor()..=ceiling, start, seed)
    }

    /// A seed that gives `probe` typical arrivals, in place of `seed`. It has about this many
    /// `operations`.
    pub fn typical_seed(
        &self,
        probe: ProbeSpec,
        operations: f64,
        seed: u64,
    ) -> Result<u64, CheckError> {
        let is_long = matches!(probe.stage, Stage::Confirm | Stage::Target | Stage::ShorterHold);
        if !is_long || operations > TYPICAL_OPERATIONS || self.cache.is_some() {
            return Ok(seed);
        }
        let offline =
            self.queue(probe.workers)?.map(|queue| Offline { queue, requests: self.requests });
        Ok(offline.map_or(seed, |offline| offline.typical_seed(probe.rate, seed)))
    }

    fn folder(&self) -> PathBuf {
        self.directory.join("cells").join(&self.head.id)
    }

    /// The model with this many `workers` and the latest costs; `None` if the cell has no model, or
    /// no probe has measured them.
    fn queue(&self, workers: u32) -> Result<Option<Queue>, CheckError> {
        let Some(shape) = self.settings.cells.get(&self.head.id) else { return Ok(None) };
        if !is_modelled(self.head) && self.cache.is_none() {
            return Ok(None);
        }

        let probes = probe::load(&self.folder(), self.settings, self.head)?;
        let costs = probes.iter().rev().find_map(|probe| probe.costs);
        Ok(costs.map(|costs| self.queue_with(costs, shape, workers)))
    }

    fn queue_with(&self, costs: Costs, shape: &Shape, workers: u32) -> Queue {
        Queue {
            costs,
            instances: shape.instances,
            workers,
            pool: self.pool,
            slo_ns: Costs::nanos(self.settings.slo_us),
            samples: self.settings.percentile().samples_needed(),
            timeout_ns: i64::try_from(self.timeout.as_nanos()).unwrap_or(i64::MAX),
            is_steady: Scope::of(shape, self.settings, self.head, None).listed.is_none(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::capacity::offline::request::Request;
    use crate::capacity::sample::{cell, log, sale, settings};

    #[test]
    fn a_log_that_no_key_limits_is_replayed_only_up_to_a_bound() {
        // The log has 30 rows per second.
        for (scale, bound) in [(1.0, 10_000.0), (100.0, 15_000.0)] {
            let head = cell(&sale(), &log(scale));
            let shape = Shape { max_rate: 500_000.0, instances: 1, workers: 8, ..Shape::default() };
            let cells = [(head.id.clone(), shape)].into();
            let offline = OfflineCell {
                directory: Path::new(""),
                settings: &Settings { cells, ..settings(2e5, None) },
                head: &head,
                timeout: Duration::ZERO,
                pool: None,
                requests: &|rate, _| {
                    assert!(rate <= bound, "{rate}");
                    vec![Request::default()]
                },
                cache: None,
            };
            assert_eq!(offline.guess(Duration::ZERO, 1).map(|it| it.rate), Some(bound));
        }
    }
}
