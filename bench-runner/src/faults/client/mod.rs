//! Faults of agent processes and their sessions.

pub(crate) mod expire_session;
pub(crate) mod kill_client;
pub(crate) mod pause_client;
pub(crate) mod slow_client;
