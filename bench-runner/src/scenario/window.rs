//! The end of a trial's measured window: `measure`, `operations`, and the loads that bring their
//! own window.

use std::time::Duration;

use history::arrivals::traffic::Traffic;

use crate::scenario::loads::LoadAt;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::reference::OPERATIONS_MAX;
use crate::scenario::syntax::values::{Bounds, count, duration};
use crate::scenario::{DEFAULT_MEASURE, Scenario};

const MEASURE: &str = "measure";
const OPERATIONS: &str = "operations";

/// The default of `measure` where it only limits the time for `operations`, and the default time
/// that a replay or a crowd has for its answers after its last arrival.
const DEFAULT_TIME_LIMIT: Duration = Duration::from_mins(1);

impl Scenario {
    /// Reads the window, after the loads.
    pub(super) fn fill_window(
        &mut self,
        fields: &mut Fields<'_>,
        errors: &mut Vec<ValidationError>,
    ) {
        if let Some(pair) = fields.take_pair(OPERATIONS)
            && let Some(operations) = count(OPERATIONS, (1, OPERATIONS_MAX), &pair.value, errors)
        {
            self.operations = Some(operations);
            if self.has_only_crowds() {
                let error = ValidationError::at(pair.place, "a crowd does not end by `operations`");
                errors.push(error.remedy("remove `operations`, and set the `users` of the crowd"));
            }
        }

        let bounds = Bounds::from(Duration::from_millis(100));
        if let Some(pair) = fields.take_pair(MEASURE)
            && let Some(measure) = duration(MEASURE, bounds, &pair.value, errors)
        {
            self.has_measure = true;
            self.measure = measure;
            return;
        }

        // Faults are planned for this window, so it is the shortest that any load has.
        let windows = self.loads.iter().map(|load| self.faulted_window(load));
        self.measure = windows.min().unwrap_or_else(|| self.basic_measure());
    }

    fn has_only_crowds(&self) -> bool {
        let is_crowd = |load: &LoadAt| matches!(load.value.traffic(), Some(Traffic::Crowd(_)));
        !self.loads.is_empty() && self.loads.iter().all(is_crowd)
    }

    /// The measured window of the cells with this `load`.
    pub(crate) fn measure_for(&self, load: &LoadAt) -> Duration {
        if self.has_measure || self.loads.iter().all(|it| it.value.traffic().is_none()) {
            return self.measure;
        }
        self.default_measure(load)
    }

    fn default_measure(&self, load: &LoadAt) -> Duration {
        match load.value.traffic() {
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
    fn faulted_window(&self, load: &LoadAt) -> Duration {
        match load.value.traffic() {
            Some(replay @ Traffic::Replay(_)) => replay.span(),
            _ => self.default_measure(load),
        }
    }

    /// Whether neither a time nor a count ends its trials, which may then wait for their queue.
    pub(crate) const fn has_open_window(&self) -> bool {
        !self.has_measure && self.operations.is_none()
    }

    /// The default of `measure` for a load that does not bring its own window.
    const fn basic_measure(&self) -> Duration {
        if self.operations.is_some() { DEFAULT_TIME_LIMIT } else { DEFAULT_MEASURE }
    }
}
