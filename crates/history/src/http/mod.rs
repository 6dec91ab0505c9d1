//! What a trial of an application records: its requests, and what the controller saw on the servers.

pub mod hold;
pub mod invariants;
pub mod quota;
pub mod rebuilds;
pub mod record;
pub mod request;
pub mod staleness;
