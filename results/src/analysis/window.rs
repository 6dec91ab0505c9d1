//! The measured part of a trial.

use crate::history::event::Nanos;

/// Nanoseconds per second.
pub(crate) const SECOND: Nanos = 1_000_000_000;

/// The measurement window of a trial.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Window {
    pub(crate) start: Nanos,
    pub(crate) end: Nanos,
}

impl Window {
    /// Whether `at` is in `start..end`.
    #[inline]
    pub(crate) const fn holds(self, at: Nanos) -> bool {
        at >= self.start && at < self.end
    }

    /// The length in nanoseconds.
    pub(crate) const fn length(self) -> Nanos {
        self.end.saturating_sub(self.start)
    }

    /// The length in seconds.
    pub(crate) fn seconds(self) -> f64 {
        self.length() as f64 / SECOND as f64
    }

    /// The length of the intersection with `from..to`, in nanoseconds.
    pub(crate) fn share(self, from: Nanos, to: Nanos) -> Nanos {
        to.min(self.end).saturating_sub(from.max(self.start))
    }
}
