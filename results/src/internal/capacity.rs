//! What the runner needs for a capacity search.

pub use crate::capacity::forecast::{Forecast, Progress, Search};
pub use crate::capacity::lease::LeaseTerms;
pub use crate::capacity::offline::cache::Cache;
pub use crate::capacity::offline::queue::Request;
pub use crate::capacity::offline::saved::OfflineCell;
pub use crate::capacity::searched::{LoggedWork, Searched};
pub use crate::capacity::timing::Timing;
pub use crate::metrics::rate_bounds::RateBounds;
pub use crate::text::multiple::parse_multiple;
