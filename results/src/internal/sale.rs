//! What the runner and the workload need to record and check the sale of an application.

pub use crate::http_sale::balance::{Anomaly, Balance};
pub use crate::http_sale::books::{BOOKS_FILE, Books, Rows};
pub use crate::http_sale::purchase::{ITEMS_MAX, Purchase, purchases};
pub use crate::run::extension::workload::endpoint;
