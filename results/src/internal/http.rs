//! What the runner and the workload need to record and check a trial of an application.

pub use crate::http::balance::{Anomaly, Balance, overlap};
pub use crate::http::hold::{TracedCommand, TracedHold};
pub use crate::http::invariants::{
    BROKEN_INVARIANT, InvariantLog, QueryResult, races, rows_in_line,
};
pub use crate::http::limiter::excess::{Bound, Excess};
pub use crate::http::limiter::quota::{Limiting, Quota, Scope};
pub use crate::http::limiter::refill::{Edges, Refill};
pub use crate::http::limiter::shortfall::{LOCK_OUT, Shortfall, readmissions};
pub use crate::http::rebuilds::{CacheLog, Rebuild};
pub use crate::http::record::{HttpRecord, Log, RECORD_FILE, Rows, SaleLog, Unloaded};
pub use crate::http::request::{HttpRequest, ITEMS_MAX};
pub use crate::http::requests;
pub use crate::http::staleness::{STALE_READ, StaleRead, Update, Updates};
pub use crate::run::extension::workload::endpoint;

/// `time` as one word with at most one decimal.
pub fn rounded(time: std::time::Duration) -> String {
    crate::text::duration::rounded(time)
}
