//! The end of a trial's measured window: `measure` and `operations`.

use std::time::Duration;

use crate::scenario::Scenario;
use crate::scenario::syntax::diagnostic::ValidationError;
use crate::scenario::syntax::fields::Fields;
use crate::scenario::syntax::reference::OPERATIONS_MAX;
use crate::scenario::syntax::values::{Bounds, count, duration};
use crate::scenario::syntax::yaml::Pair;

const OPERATIONS: &str = "operations";

/// The default of `measure` where it only limits the time for `operations`.
const DEFAULT_TIME_LIMIT: Duration = Duration::from_mins(1);

fn read_operations(pair: &Pair, errors: &mut Vec<ValidationError>) -> Option<u64> {
    count(OPERATIONS, (1, OPERATIONS_MAX), &pair.value, errors)
}

impl Scenario {
    pub(super) fn fill_window(
        &mut self,
        fields: &mut Fields<'_>,
        errors: &mut Vec<ValidationError>,
    ) {
        if let Some(pair) = fields.take_pair(OPERATIONS)
            && read_operations(pair, errors).is_some()
        {
            self.keep_as_written(pair);
            self.measure = DEFAULT_TIME_LIMIT;
        }
        if let Some(measure) = fields.take("measure").and_then(|node| {
            duration("measure", Bounds::from(Duration::from_millis(100)), node, errors)
        }) {
            self.measure = measure;
        }
    }

    /// The number of operations after which a trial ends, if the scenario sets one.
    pub(crate) fn operations(&self) -> Option<u64> {
        read_operations(self.kept(OPERATIONS)?, &mut Vec::new())
    }
}
