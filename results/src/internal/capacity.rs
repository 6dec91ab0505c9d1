//! What the runner needs for a capacity search.

pub use crate::capacity::forecast::{Forecast, Progress, Search};
pub use crate::capacity::timing::Timing;
pub use crate::metrics::rate_bounds::RateBounds;
