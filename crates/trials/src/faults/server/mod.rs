//! Faults of server processes.

pub(crate) mod kill_leader;
pub(crate) mod kill_server;
pub(crate) mod lose_quorum;
pub mod outage;
pub(crate) mod pause_server;
pub(crate) mod restart_server;
