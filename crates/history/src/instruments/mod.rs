//! `instruments.json`: measurements that tell where the time of a request went, and that
//! `trial.json` has no fields for.

pub mod responses;
pub mod samples;

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::event::Nanos;

/// The file of the [`Instruments`]. Trials of 0.4.0 and earlier do not have it.
pub const INSTRUMENTS_FILE: &str = "instruments.json";

/// What the controller measured beside the load of one trial.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Instruments {
    /// The backends that the trial used, by name, such as `redis-quorum` or `witness`.
    pub servers: BTreeMap<String, ServerReadings>,
    /// The CPU time of each instance of an application between the two samples of the server
    /// counters, in microseconds. Empty unless lockbench started the instances.
    pub application_cpu_us: Vec<u64>,
    /// Whether the declared ceiling of an external server delayed commands of this trial.
    pub ceiling_delayed: bool,
    /// The name in `servers` of the SQL database that holds the protected resource. `None` if the
    /// resource is in the Redis named `witness`, or if there is none.
    pub database: Option<String>,
}

/// The measurements of one backend, which may have several nodes.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ServerReadings {
    /// One entry for each node that answered a ping before the load. Sentinels are not pinged.
    pub pings: Vec<Pings>,
    /// The CPU time of the busiest node between the two samples of its counters, in microseconds.
    /// For Redis, it is that of the main thread if the server reports it.
    pub busiest_cpu_us: Option<u64>,
    /// The commands between the two samples, by their names in upper case and without those of
    /// the controller. They are summed over the nodes, and include those in scripts, of replication
    /// and of Sentinels. `None` if the server does not count them by name.
    pub commands: Option<BTreeMap<String, u64>>,
    /// Whether the server is external, so that its counters include the work of other users.
    pub external: bool,
    /// The time that its sessions waited for row locks between the two samples, in microseconds, if
    /// the server counts that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub row_lock_wait_us: Option<u64>,
    /// The names of the commands that its slow log has for the trial, the slowest first. The log is
    /// read only if a ping was slow.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub slow_commands: Vec<String>,
}

/// The round-trip times of pings to one node, along the route of the clients.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Pings {
    /// The pings before the load began.
    pub idle_ns: Vec<Nanos>,
    /// The pings that were sent within the measurement window. One that was never answered counts
    /// with the time for which it was awaited.
    pub loaded_ns: Vec<Nanos>,
    /// When each of `loaded_ns` was sent.
    #[serde(default)]
    pub sent_at: Vec<Nanos>,
}
