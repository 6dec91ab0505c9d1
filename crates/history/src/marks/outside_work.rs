//! The event that says that an operation has begun its work outside the lock.

use crate::event::{Event, EventKind};

/// The index of the `point` event. No injection point has it.
pub const OUTSIDE_WORK_POINT: u64 = 253;

/// Whether `event` begins that work, which lasts until the operation finishes.
#[inline]
pub fn begins(event: &Event) -> bool {
    event.kind == EventKind::Point && event.arg == OUTSIDE_WORK_POINT
}
