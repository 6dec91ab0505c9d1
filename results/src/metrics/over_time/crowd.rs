//! How a crowd fared.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The final answers that the users of a crowd had in one trial.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CrowdAnswers {
    /// The trial. In a cell, it is the one with the most unanswered users, or else the slowest.
    pub trial: u32,
    /// The users of the crowd.
    pub users: u64,
    /// When the last answer came. All users had theirs by then only if `unanswered` is 0.
    pub last_answer_us: u64,
    /// The users whose request succeeded.
    pub succeeded: u64,
    /// Those whom the workload rejected, for example because the item was sold out.
    pub rejected: u64,
    /// Those whose last attempt timed out, or was rejected as busy.
    pub timed_out: u64,
    /// Those whose last attempt ended with an error or without a reply.
    pub failed: u64,
    /// All others: they still waited at the end, were dropped, or their client was killed.
    pub unanswered: u64,
    /// Those of `unanswered` whom the load generator dropped because its queue was full.
    pub dropped: u64,
    /// Whether a client was killed or lost, and its users with it.
    pub lost_client: bool,
}
