//! The values that the `backend` option of a strategy can have.

use crate::catalog::homes;
use crate::homes::Homes;
pub use crate::homes::ONE_MASTER;
use crate::strategy::{BackendKind, Entry};

/// Whether `entry` runs on `backend`, unless it has its [`quorum_kind`].
pub fn runs_on(entry: &Entry, backend: BackendKind) -> bool {
    match (homes(entry), entry.backends()) {
        (Homes::Any, _) => true,
        (Homes::Also(others), _) if others.contains(&backend) => true,
        (_, [BackendKind::Redis]) => ONE_MASTER.contains(&backend),
        // The masters of a Cluster have replicas too.
        (_, [BackendKind::RedisReplicated]) if backend == BackendKind::RedisCluster => true,
        (_, needs) => needs == [backend],
    }
}

/// The value of its option `kind` with which `entry` runs only on independent Redis servers.
pub fn quorum_kind(entry: &Entry) -> Option<&'static str> {
    if let Homes::QuorumForKind(kind) = homes(entry) { Some(kind) } else { None }
}
