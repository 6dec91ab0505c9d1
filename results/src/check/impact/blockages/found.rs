//! A blockage as a search finds it.

use history::event::Nanos;

use crate::metrics::partial_outage::{Blocked, Reason};

/// A time in which a key or an instance was not served.
#[derive(Clone, Copy)]
pub(super) struct Found {
    pub(super) blocked: Blocked,
    pub(super) from: Nanos,
    pub(super) to: Nanos,
    /// Whether it was more than a delay: a request failed, timed out or waited long.
    pub(super) is_proved: bool,
    /// Whether that still happened once other locks were acquired again.
    pub(super) outlasts_resumption: bool,
    /// Whether the trial ended before it was seen to end.
    pub(super) is_unfinished: bool,
    pub(super) reason: Reason,
}
