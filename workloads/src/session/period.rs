//! Where an operation stands in the staged period of its trial.

use history::event::Nanos;
use history::period::Staging;
use history::period::conditions::seconds_since;
use strategies::clock::Moment;

/// The staging of a trial that has begun.
pub struct StagedPeriod {
    /// What the controller has planned.
    pub staging: Staging,
    /// The start of the measured window.
    pub window: Moment,
    /// The share of the requests that each key gets.
    pub shares: Vec<f64>,
}

impl StagedPeriod {
    /// `at` in the seconds of the staging.
    pub(crate) fn moment(&self, at: Nanos) -> f64 {
        seconds_since(self.window.0, at)
    }

    pub(crate) fn now(&self) -> f64 {
        self.moment(Moment::now().0)
    }
}
