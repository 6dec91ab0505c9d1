//! The register of a resource that counts its visitors.
//!
//! Keys, all under the prefix of the trial: `seq` (number of the last step), `present:<resource>` (who is there).

use std::sync::LazyLock;

use crate::register::ledger;
use crate::register::{Register, RegisterError, RegisterSetup, Step};

/// What callers do at the register. Arguments: `ARGV[1]` the operation, then resource and more.
#[derive(Debug)]
pub(super) struct Steps {
    /// Resource: comes in, however many are there.
    pub(super) come: Step,
    /// Resource, limit: comes in if fewer than that are there, else is refused.
    pub(super) squeeze: Step,
    /// Resource: goes.
    pub(super) go: Step,
}

/// The steps, whose scripts depend on no option.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| Steps {
    come: Step::new(&[PLACE, "come() return answer(true, false, others, others, 0)"]),
    squeeze: Step::new(&[PLACE, SQUEEZE]),
    go: Step::new(&[
        PLACE,
        "redis.call('SREM', present, ARGV[1]) return answer(true, true, 0, 0, 0)",
    ]),
});

const PLACE: &str = r"
local present = P .. ':present:' .. ARGV[2]
local others = redis.call('SCARD', present)
local function come() redis.call('SADD', present, ARGV[1]) end
";

const SQUEEZE: &str = r"
if others >= arg(3) then return answer(false, false, others, others, 0) end
come()
return answer(true, false, others, others, 0)
";

/// Makes the witness know the steps; a resource that nobody visits has no key.
pub(super) async fn open(setup: &RegisterSetup) -> Result<(), RegisterError> {
    let register = Register::connect(setup).await?;
    ledger::load(&register, &[&STEPS.come, &STEPS.squeeze, &STEPS.go]).await
}

/// Deletes everything that the steps made.
pub(super) async fn clear(setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
    let kinds = ["present"];
    ledger::clear(&Register::connect(setup).await?, &kinds, keys).await
}
