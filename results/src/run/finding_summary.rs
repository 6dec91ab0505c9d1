//! The findings of a cell for one kind of violation.

pub use crate::metrics::finding_summary::{FindingSummary, Place};
