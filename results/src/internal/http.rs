//! What the runner and the workload need to record and check a trial of an application.

pub use crate::http::balance::{Anomaly, Balance, overlap};
pub use crate::http::hold::{TracedCommand, TracedHold};
pub use crate::http::quota::{Excess, Limiting, Quota};
pub use crate::http::rebuilds::{CacheLog, Rebuild};
pub use crate::http::record::{HttpRecord, Log, RECORD_FILE, Rows, SaleLog, Unloaded};
pub use crate::http::request::{HttpRequest, ITEMS_MAX};
pub use crate::http::requests;
pub use crate::run::extension::workload::endpoint;
