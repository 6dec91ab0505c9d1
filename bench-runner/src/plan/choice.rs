//! How the plan of `lockbench choose` differs from others.

use results::run::extension::choice::{ChoiceSettings, ChoiceTest};
use results::run::extension::keyed::Extension as _;

use crate::plan::{Cell, Plan};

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
}
