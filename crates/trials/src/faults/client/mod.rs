//! Faults of agents (the processes that generate load) and of their server sessions.

pub(crate) mod expire_session;
pub(crate) mod kill_client;
pub(crate) mod pause_client;
pub(crate) mod slow_client;
