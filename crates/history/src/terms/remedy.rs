//! The kinds of remedy that a workload can offer and a run can try.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// What a remedy does. Of two that help equally, the earlier takes less effort.
#[derive(
    Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "kebab-case")]
pub enum RemedyKind {
    /// Acquire several locks in a fixed order.
    OrderedLocks,
    /// Sleep for a shorter time between attempts.
    ShorterRetry,
    /// Open more connections.
    MoreConnections,
    /// Run more workers.
    MoreWorkers,
    /// Wait longer for a lock.
    LongerTimeout,
    /// Keep the lock of a job until every node has woken, and no longer than until its next tick.
    MinimumHold,
    /// Free the lock of a dead node before the next tick of its job.
    ShorterLease,
    /// Renew the lease of a job while it runs.
    Renewal,
    /// Spread the expiries of entries that were loaded together.
    TtlJitter,
    /// Keep the entries of a cache for longer.
    LongerTtl,
    /// Let the readers of a cache sleep and read it again during a rebuild.
    Rereading,
    /// Serve the expired value during a rebuild.
    StaleValues,
    /// Give up at once if the lock is held.
    SingleAttempt,
    /// Decide in one atomic script, without a lock.
    AtomicScript,
    /// Use a lock that its holder can acquire again.
    ReentrantLock,
    /// Use a lock that notifies its waiters.
    NotifyingLock,
    /// Use a lock that serves its waiters in order.
    FairLock,
    /// Split a stock over several locks.
    Segments,
    /// Lower the latency between the clients and the servers.
    NearerServer,
    /// Lower the latency between the servers.
    NearerReplicas,
    /// Use an idle server on this host instead of the external one.
    LocalServer,
    /// Do less work under the lock.
    LessWork,
}

impl RemedyKind {
    /// Its name in `run.json` and in the id of its cell.
    pub fn name(self) -> String {
        serde_json::json!(self).as_str().unwrap_or_default().to_owned()
    }
}
