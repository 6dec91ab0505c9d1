//! How large a difference must be before a report calls one lock faster than another. No gate passes
//! by these margins. `docs/reference/reports.md` lists them.

/// The least ratio that counts as a lead in a ranking or a choice, however steady the trials are.
pub const LEAD_MIN: f64 = 1.05;

/// A comparison calls two sides the same only if it excludes a relative change beyond this.
pub const NEGLIGIBLE: f64 = 0.1;

/// In a sweep, locks are alike if the slowest is within this many percent of the best.
pub const ALIKE_PERCENT: f64 = 20.0;
