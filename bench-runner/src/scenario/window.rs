//! The end of a trial's measured window: `measure`, `operations`, and the loads that bring their
//! own window.

use std::time::Duration;

use results::arrivals::traffic::Traffic;

use crate::scenario::loads::LoadEntry;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::reference::OPERATIONS_MAX;
use crate::scenario::syntax::values::{Bounds, count, duration};
use crate::scenario::syntax::yaml::Pair;
use crate::scenario::{DEFAULT_MEASURE, Scenario};

const MEASURE: &str = "measure";
const OPERATIONS: &str = "operations";

/// The default of `measure` where it only limits the time for `operations`, and the default time
/// that a replay or a crowd has for its answers after its last arrival.
const DEFAULT_TIME_LIMIT: Duration = Duration::from_mins(1);

fn read_operations(pair: &Pair, errors: &mut Vec<ValidationError>) -> Option<u64> {
    count(OPERATIONS, (1, OPERATIONS_MAX), &pair.value, errors)
}

impl Scenario {
    /// Reads the window, after the loads.
    pub(super) fn fill_window(
        &mut self,
        fields: &mut Fields<'_>,
        errors: &mut Vec<ValidationError>,
    ) {
        if let Some(pair) = fields.take_pair(OPERATIONS)
            && read_operations(pair, errors).is_some()
        {
            self.keep_as_written(pair);
            if self.has_only_crowds() {
                let error = ValidationError::at(pair.place, "a crowd does not end by `operations`");
                errors.push(error.remedy("remove `operations`, and set the `users` of the crowd"));
            }
        }

        let bounds = Bounds::from(Duration::from_millis(100));
        if let Some(pair) = fields.take_pair(MEASURE)
            && let Some(measure) = duration(MEASURE, bounds, &pair.value, errors)
        {
            self.keep_as_written(pair);
            self.measure = measure;
            return;
        }

        // Faults are planned for this window, so it is the shortest that any load has.
        let windows = self.load_entries().into_iter().map(|entry| self.faulted_window(&entry));
        self.measure = windows.min().unwrap_or_else(|| self.basic_measure());
    }

    fn has_only_crowds(&self) -> bool {
        let is_crowd = |entry: &LoadEntry| {
            entry.listed.as_ref().is_some_and(|listed| matches!(listed.traffic, Traffic::Crowd(_)))
        };
        let entries = self.load_entries();
        !entries.is_empty() && entries.iter().all(is_crowd)
    }

    /// The measured window of the cells with this `load`.
    pub(crate) fn measure_for(&self, load: &LoadEntry) -> Duration {
        if self.kept("load").is_none() || self.kept(MEASURE).is_some() {
            return self.measure;
        }
        self.default_measure(load)
    }

    fn default_measure(&self, load: &LoadEntry) -> Duration {
        match load.listed.as_ref().map(|listed| &listed.traffic) {
            Some(replay @ Traffic::Replay(_)) => {
                let awaits_queue = replay.awaits_answers() && self.has_open_window();
                if awaits_queue { replay.span() + DEFAULT_TIME_LIMIT } else { replay.span() }
            }
            Some(Traffic::Crowd(crowd)) => {
                Duration::from_millis(crowd.within_ms) + DEFAULT_TIME_LIMIT
            }
            None => self.basic_measure(),
        }
    }

    /// The part of the default window of `load` in which faults may be injected.
    fn faulted_window(&self, load: &LoadEntry) -> Duration {
        match load.listed.as_ref().map(|listed| &listed.traffic) {
            Some(replay @ Traffic::Replay(_)) => replay.span(),
            _ => self.default_measure(load),
        }
    }

    /// Whether neither a time nor a count ends its trials, which may then wait for their queue.
    pub(crate) fn has_open_window(&self) -> bool {
        self.kept(MEASURE).is_none() && self.kept(OPERATIONS).is_none()
    }

    /// The default of `measure` for a load that does not bring its own window.
    fn basic_measure(&self) -> Duration {
        if self.kept(OPERATIONS).is_some() { DEFAULT_TIME_LIMIT } else { DEFAULT_MEASURE }
    }

    /// The number of operations after which a trial ends, if the scenario sets one.
    pub(crate) fn operations(&self) -> Option<u64> {
        read_operations(self.kept(OPERATIONS)?, &mut Vec::new())
    }
}
