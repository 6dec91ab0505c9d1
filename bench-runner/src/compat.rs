//! Re-exports and wrappers that keep programs written against released versions compiling.
//! lockbench itself does not use them.
#![allow(missing_docs, reason = "hidden from the documentation")]

pub use crate::agent::{driver, pool as agents, protocol as assignment};
#[cfg(feature = "etcd")]
pub use crate::backends::etcd::{
    cluster as etcd_cluster, managed as managed_etcd, metrics as etcd_metrics,
    preflight as etcd_preflight,
};
#[cfg(feature = "postgres")]
pub use crate::backends::postgres::{
    managed as managed_postgres, preflight as postgres_preflight, server as postgres_server,
};
pub use crate::backends::redis::{
    channels as redis_channels, cluster as redis_cluster, managed as managed_redis,
    memory as redis_memory, permissions, preflight, quorum as redis_quorum, replica,
    replicated as redis_replicated, replicated_setup, sentinel, server as redis_server,
    slot_migration,
};
pub use crate::backends::zookeeper::{
    ensemble as zookeeper_ensemble, eviction as zookeeper_eviction,
    four_letter_words as zookeeper_words, managed as managed_zookeeper,
    preflight as zookeeper_preflight,
};
pub use crate::backends::{backend, lock_objects, own_server, server_info, service, several};
pub use crate::cli::docs::{generated_docs, glossary, option_lines};
pub use crate::cli::{arguments, commands, usage, violations, which_violation};
pub use crate::faults::network::{echo, link_fault};
pub use crate::faults::redis::replication_links;
pub use crate::faults::server::outage;
pub use crate::faults::{breakpoint as ambush, fault, injector as threat, nemesis};
pub use crate::network::{links, redis_connection};
pub use crate::os::{local_ports, process, signals, terminal, wall_clock};
pub use crate::plan::{demand, load, redis as own_redis, session_length};
pub use crate::run::{
    cleanup as leftovers, disk, environment, execute, gates, judging, limits, metrics_server,
    rejudging, transport,
};
pub use crate::scenario::schema as scenario_schema;
pub use crate::scenario::syntax::{
    diagnostic as complaint, reference, secrets, value_schema, yaml,
};
pub use crate::store::{run_directory, saved_run};
pub use crate::supervisor::{client as supervisor_link, protocol as supervisor_protocol};
pub use crate::trial::{
    barrier, host_clocks, monitor as view, names as trial_names, neighbour, partial as cut_short,
    permit_count, progress, schedule, status as standing,
};

pub mod setup {
    pub use crate::backends::provider::Setup;
    pub use crate::backends::redis::startup::Needs;
}

pub mod services {
    pub use crate::backends::catalog::find;

    pub const OPTIONAL: [&str; 2] = ["etcd", "postgres"];

    pub static SERVICES: &[&crate::backends::service::Entry] = &[
        crate::backends::zookeeper::PROVIDER.entry,
        #[cfg(feature = "etcd")]
        crate::backends::etcd::PROVIDER.entry,
        #[cfg(feature = "postgres")]
        crate::backends::postgres::PROVIDER.entry,
    ];
}

pub use server_setup::{port, program, tether};

impl links::Links {
    /// Opens and calibrates the links to each of `servers`, if `plan` needs any.
    pub async fn open(
        supervisor: &mut supervisor_link::SupervisorLink,
        plan: &crate::plan::Plan,
        servers: Vec<(String, strategies::strategy::ServerAddress)>,
    ) -> anyhow::Result<Self> {
        let mut all = Self::default();
        let ping = crate::backends::catalog::ping;
        let upstreams = links::Upstreams { servers: &servers, redirect: false, ping };
        all.add(supervisor, &links::LinkPlan::of(plan), upstreams).await?;
        Ok(all)
    }
}
