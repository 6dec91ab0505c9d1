//! The catalogue of workloads. To add one, create its file here, declare the module, and list its
//! entry below.

use crate::workload::Entry;

mod cache_rebuild;
mod concurrency_limit;
mod http_cache;
mod http_invariant;
mod http_rate_limit;
mod http_sale;
mod lock_only;
mod order_states;
mod rate_limit;
mod read_mostly;
mod reentrant;
mod scheduled_job;
mod seckill;
mod serial_number;
mod transfer;

/// The workloads of an application.
pub(crate) static OVER_HTTP: &[&Entry] =
    &[&http_sale::ENTRY, &http_rate_limit::ENTRY, &http_cache::ENTRY, &http_invariant::ENTRY];

/// Every workload of a lock, in display order.
pub static WORKLOADS: &[&Entry] = &[
    &lock_only::ENTRY,
    &seckill::ENTRY,
    &rate_limit::ENTRY,
    &cache_rebuild::ENTRY,
    &serial_number::ENTRY,
    &scheduled_job::ENTRY,
    &order_states::ENTRY,
    &transfer::ENTRY,
    &read_mostly::ENTRY,
    &concurrency_limit::ENTRY,
    &reentrant::ENTRY,
];

/// The entry of that name.
pub fn find(name: &str) -> Option<&'static Entry> {
    WORKLOADS.iter().chain(OVER_HTTP).copied().find(|entry| entry.name == name)
}
