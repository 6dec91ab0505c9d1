//! Locks on each Redis topology, managed and external.

mod cluster;
mod endpoints;
mod external_servers;
mod failover;
mod quorum;
mod quorum_faults;
mod server_variants;
pub(super) mod transport;
