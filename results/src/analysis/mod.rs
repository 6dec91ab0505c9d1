//! Reconstructs operations from events, and provides the analyses that the checkers share.
//!
//! [`assemble`] reads the histories of a trial and feeds each event to the `OpenOperation` of its
//! worker. When that operation ends, it is passed on to the metrics, and only a compact hold or
//! wait is kept for each of its locks. These are sorted by key, marked as contended or not, and
//! become the [`History`](checker::History) that every [`Checker`](checker::Checker) reads. A
//! checker counts violations, and the opportunities for them, in a `Tally`, which derives the
//! verdict.
//!
//! The other modules answer questions about a history: which holds overlap, when clients were
//! locked out of a key, and what happened on each side of a partition. In a distributed trial,
//! `Clocks` has the margin by which times of two hosts must differ to be ordered. Metrics ask a
//! `Window` what was measured, because the window has gaps if the trial took turns with other
//! trials.

pub(crate) mod across;
pub(crate) mod arrays;
pub mod assemble;
pub(crate) mod by_key;
pub mod checker;
pub(crate) mod clocks;
pub(crate) mod contention;
pub mod encounters;
pub(crate) mod evidence;
pub(crate) mod lockouts;
pub(crate) mod obstruction;
pub(crate) mod op_set;
pub mod open_operation;
pub(crate) mod overlaps;
pub(crate) mod partition;
pub(crate) mod stopped;
pub mod tally;
pub mod token_grant;
pub mod wait;
pub mod window;
