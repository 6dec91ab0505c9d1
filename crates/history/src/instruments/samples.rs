//! `samples.json`: what the clients and servers of a trial used, about once a second.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::event::Nanos;

/// The file of the [`Samples`]. Trials of 0.4.0 and earlier do not have it.
pub const SAMPLES_FILE: &str = "samples.json";

/// The connections that the controller may have opened to a node between its first and last sample.
pub const OWN_CONNECTIONS: u64 = 2;

/// The samples of one trial.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Samples {
    /// One series for each quantity of each process or node.
    pub series: Vec<SampleSeries>,
    /// The series that tell whether the growth of a quantity is a leak, and why requests waited.
    pub details: Vec<SampleSeries<Detail>>,
    /// The measured time between two samples. The first is taken after half of it.
    pub period_ns: Nanos,
    /// The runtime of the drivers or of the application, if it has a heap that fills.
    pub runtime: Option<Runtime>,
    /// The backends whose nodes all hold the same keys or znodes.
    pub replicated: Vec<String>,
}

/// One quantity of one process or node.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SampleSeries<Q = Quantity> {
    /// What kind of process it belongs to.
    pub owner: Owner,
    /// The name of the backend, as in `instruments.json`; empty for other owners.
    pub name: String,
    /// What was sampled.
    pub quantity: Q,
    /// The time and the value of each sample, in order. A reading that failed is left out.
    pub samples: Vec<(Nanos, u64)>,
    /// The value before the clients connected; `None` for an external server.
    pub before: Option<u64>,
    /// The value after the clients had closed, and before the keys of the trial were deleted.
    pub after: Option<u64>,
}

/// A runtime whose memory grows with garbage. Of several, the last in this list counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Runtime {
    Go,
    Node,
    Jvm,
}

/// What a series among the details measures.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Detail {
    /// The keys that have a TTL.
    ExpiringKeys,
    /// The bytes in the heap of a JVM that have survived a collection.
    SurvivingHeap,
    /// The garbage collections of a JVM so far.
    Collections,
    /// Those of them that covered the old generation.
    OldCollections,
    /// The microseconds for which the threads of the run have waited for a CPU, in all.
    CpuWait,
    /// The same for only the thread that waited longest between each two samples.
    LongestCpuWait,
    /// The sessions that wait for a row lock.
    RowLockWaiters,
}

/// What kind of process a series belongs to.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Owner {
    /// The process of a client library.
    Driver,
    /// An instance of an application.
    Application,
    /// A node of a backend.
    Server,
    /// The host of the load generator.
    Host,
}

/// What a series measures.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum Quantity {
    /// Bytes of memory: what a server reports, or else the resident and swapped memory of a process
    /// without its mapped files.
    Memory,
    /// The threads of a process.
    Threads,
    /// The open file descriptors of a process.
    Descriptors,
    /// The client connections of a server.
    Connections,
    /// The keys of a server.
    Keys,
    /// The channels and patterns that have subscribers.
    Subscriptions,
    /// The znodes of ZooKeeper.
    Znodes,
    /// The watches of a server.
    Watches,
    /// The CPU time so far, in microseconds. For Redis, it is that of the main thread if the server
    /// reports it.
    CpuTime,
    /// The CPU utilisation of the host since the previous sample, in percent.
    CpuPercent,
}
