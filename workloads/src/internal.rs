//! Items for the other crates of this workspace. They are not part of the released API.

pub use crate::catalog::http_sale::HttpSale;
pub use crate::catalog::http_sale::briefing::Briefing;
pub use crate::catalog::http_sale::shop::{Answer, Shop};
pub use crate::catalog::http_sale::statements::{Statement, Statements};
pub use crate::catalog::http_sale::users::{USER, Users};
use crate::catalog::{OVER_HTTP, WORKLOADS};
use crate::workload::{Entry, Workload};

/// Every workload that a scenario may name.
pub fn all() -> impl Iterator<Item = &'static Entry> {
    WORKLOADS.iter().chain(OVER_HTTP).copied()
}

/// `workload`, if it is `http-sale`.
pub fn http_sale(workload: &dyn Workload) -> Option<&HttpSale> {
    workload.as_any()?.downcast_ref()
}
