//! The times of a trial, and the pace at which it is monitored.

use std::time::Duration;

use strategies::clock::Moment;

/// How often progress is shown.
pub(crate) const TICK: Duration = Duration::from_millis(250);

/// The shortest window, which is the least `measure`.
pub(super) const WINDOW_MIN: Duration = Duration::from_millis(100);

/// When a trial begins, measures, and must have ended.
#[derive(Debug, Clone, Copy)]
pub struct Timetable {
    /// Load begins.
    pub start: Moment,
    /// The measured window begins.
    pub window_start: Moment,
    /// The measured window ends.
    pub window_end: Moment,
    /// Agents that have not ended are killed.
    pub deadline: Moment,
}

impl Timetable {
    /// This timetable with a window that ends no later than `end`.
    pub fn ending_at(self, end: Option<Moment>) -> Self {
        let Some(end) = end.filter(|end| *end < self.window_end) else { return self };
        let deadline = end + self.deadline.since(self.window_end);
        Self { window_start: self.window_start.min(end), window_end: end, deadline, ..self }
    }
}
