//! The part of a window that a trial usually does not need, because it ends early.

use std::time::Duration;

use history::arrivals::traffic::Traffic;
use results::run::scenario::choice::ChoiceTest;

use crate::Cell;

/// A test of a choice that ends by count may take this much longer than it usually does. Sentinels
/// retry a split vote only after twelve seconds.
pub const SPARE_TIME: Duration = Duration::from_secs(20);

impl Cell {
    /// The part of its window that estimates leave out.
    pub fn spare_time(&self) -> Duration {
        let ends_by_count =
            |test: ChoiceTest| test.has_single_hold() || self.head.options.operations.is_some();
        match self.traffic() {
            _ if self.choice_test().is_some_and(ends_by_count) => SPARE_TIME,
            Some(replay @ Traffic::Replay(_)) if replay.awaits_answers() => {
                self.measure.unwrap_or_default().saturating_sub(replay.span())
            }
            _ => Duration::ZERO,
        }
    }
}
