//! How the plan of `lockbench choose` differs from others.

use std::time::Duration;

use results::internal::arrivals::Traffic;
use results::internal::choice::{ChoiceSettings, ChoiceTest};
use results::internal::extension::{Extension as _, RunSettings};

use crate::plan::{Cell, Plan};

/// A test that ends by count may take this much longer than it usually does. Sentinels retry a
/// split vote only after twelve seconds.
pub(crate) const SPARE_TIME: Duration = Duration::from_secs(20);

impl Plan {
    pub(crate) fn is_choice(&self) -> bool {
        ChoiceSettings::is_in(&self.effective)
    }
}

impl Cell {
    /// What it tests, if it belongs to a choice.
    pub(crate) fn choice_test(&self) -> Option<ChoiceTest> {
        ChoiceTest::of_cell(&self.head)
    }

    /// Whether it runs only if this host cannot carry the load of a choice.
    pub(crate) fn is_on_demand(&self) -> bool {
        self.choice_test().is_some_and(ChoiceTest::is_on_demand)
    }

    /// The part of its window that it usually does not need, which estimates leave out.
    pub(crate) fn spare_time(&self) -> Duration {
        let ends_by_count = |test: ChoiceTest| {
            test.has_single_hold() || RunSettings::of(&self.head.options).operations.is_some()
        };
        match self.traffic() {
            _ if self.choice_test().is_some_and(ends_by_count) => SPARE_TIME,
            Some(replay @ Traffic::Replay(_)) if replay.awaits_answers() => {
                self.measure.unwrap_or_default().saturating_sub(replay.span())
            }
            _ => Duration::ZERO,
        }
    }
}
