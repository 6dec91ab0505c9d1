//! What fits the period of a workload into a trial.

pub use crate::period::cache::{CacheCycle, CacheStaging, CacheStart, StagedExpiry};
pub use crate::period::conditions::{Conditions, seconds_since};
pub use crate::period::quota::QuotaStaging;
pub use crate::period::ticks::{JobCycle, SKEW_SHARE, TickStaging};
pub use crate::period::{Cycle, PERIOD_FILE, Staging};
pub use crate::run::extension::period::LowestRate;
