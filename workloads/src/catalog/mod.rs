//! The catalogue of workloads. To add one, create its file here, declare the module, and list its
//! entry below.
//!
//! An `Entry` has a workload's name, its documentation, the schema of its options, and a `build`
//! function that validates them and returns a `Workload`. The `operate` method of a lock workload
//! acquires, reads, works, checks the lease, writes and releases, all through a `Session`. A
//! submodule defines its resource: the Lua steps on the Redis resource store, and the code that
//! reads the final state for the checkers. A workload whose `database` names a SQL backend keeps
//! its resource there instead, as `seckill` can.
//!
//! The `http_*` entries only validate their options. Each builds an `HttpWorkload`, which acquires
//! nothing and sends requests to an application.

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
static OVER_HTTP: &[&Entry] =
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
    all().find(|entry| entry.name == name)
}

/// Every workload that a scenario may name.
pub fn all() -> impl Iterator<Item = &'static Entry> {
    WORKLOADS.iter().chain(OVER_HTTP).copied()
}
