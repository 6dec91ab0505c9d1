//! Reconstructs operations from events, and provides the analyses that the checkers share.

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
pub(crate) mod open_operation;
pub(crate) mod overlaps;
pub(crate) mod partition;
pub(crate) mod stopped;
pub(crate) mod tally;
pub mod token_grant;
pub mod wait;
pub(crate) mod window;
