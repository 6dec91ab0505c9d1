//! The backends that a strategy can use besides the one in its entry.

use crate::strategy::BackendKind;

/// The backends on which any single-Redis lock can run.
pub const ONE_MASTER: [BackendKind; 3] =
    [BackendKind::Redis, BackendKind::RedisReplicated, BackendKind::RedisCluster];

/// The further backends of a strategy.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Homes {
    /// Every backend.
    Any,
    /// The listed backends.
    Also(&'static [BackendKind]),
    /// If its option `kind` has this value, independent Redis servers and nothing else.
    QuorumForKind(&'static str),
}
