//! A resource in Redis that counts its concurrent clients. Each access is a step: an atomic Lua
//! script.
//!
//! Keys, all under the trial's prefix: `seq` (sequence number of the last step run),
//! `present:<resource>` (operations using the resource).

use std::sync::LazyLock;

use crate::register::Step;

/// The kinds of Redis keys that the steps create for each lock key.
pub(super) const KINDS: &[&str] = &["present"];

/// The Lua scripts that access the resource. `ARGV[1]` is the operation id, followed by the
/// resource and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Takes a resource. Enters it regardless of the number of clients.
    pub(super) enter: Step,
    /// Takes a resource and a limit. Enters if the number of clients is below the limit; otherwise
    /// rejects the client.
    pub(super) enter_below_limit: Step,
    /// Takes a resource. Removes the operation from its current users.
    pub(super) leave: Step,
}

/// The scripts do not depend on the workload options, so they are built once per process.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    enter: Step::new(&[HELPERS, "come() return answer(true, false, others, others, 0)"]),
    enter_below_limit: Step::new(&[HELPERS, ENTER_BELOW_LIMIT]),
    leave: Step::new(&[
        HELPERS,
        "redis.call('SREM', present, ARGV[1]) return answer(true, true, 0, 0, 0)",
    ]),
});

const HELPERS: &str = r"
local present = P .. ':present:' .. ARGV[2]
local others = redis.call('SCARD', present)
local function come() redis.call('SADD', present, ARGV[1]) end
";

const ENTER_BELOW_LIMIT: &str = r"
if others >= arg(3) then return answer(false, false, others, others, 0) end
come()
return answer(true, false, others, others, 0)
";
