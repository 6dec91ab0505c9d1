//! The tests and the gates of a choice that did not run.

use crate::run::scenario::choice::ChoiceTest;
use crate::run::{CellResult, RunResult};

impl RunResult {
    /// The gates that its choice did not test.
    pub fn skipped_gates(&self) -> Vec<String> {
        self.choice.as_ref().map_or_default(|choice| choice.skipped_gates.clone())
    }
}

impl CellResult {
    /// Whether it is a test of a choice that was planned in case it is needed, and has not run.
    pub fn is_unneeded(&self) -> bool {
        self.trials == 0 && self.head.options.choose.is_some_and(ChoiceTest::is_on_demand)
    }
}
