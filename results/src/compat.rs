//! Keeps the paths of released versions compiling. Nothing in this workspace uses them.

pub use crate::analysis::{assemble, checker, encounters, token_grant, wait};
pub use crate::check::{figures, hdr_log, judgement, neighbour, trial_result};
pub use crate::comparison::trend;
pub use crate::fs::{atomic_file, regular_file};
pub use crate::gate::{rule, versus};
pub use crate::history::{
    aftermath, books, event, hold, host, injection, operation, reader as history_reader,
    request_errors, session_timeout, trial, verdict, wake_ups, writer as history_writer,
};
pub use crate::metrics::{availability, cost, latency, per_outcome};
pub use crate::report::{columns, exposition, reporter, reporters};
pub use crate::run::{cell, control_result, file as run_file, finding_summary, left_out, metric};
pub use crate::stats::{change_points, percentiles, rate};
pub use crate::summary::cell_summary;
pub use crate::text::{duration, escape as harmless, nearest, quantity};
pub use crate::trace::{fault_window, lane, ruler, swim_lanes, testimony, text as trace_text};
pub use crate::workload::{
    admission, allowance, business, cache, jobs as runs, numbers, permits, reading, reentry, sale,
    stale_writes, transfers, transitions,
};
