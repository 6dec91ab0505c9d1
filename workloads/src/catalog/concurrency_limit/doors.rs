//! A resource that counts its concurrent clients.
//!
//! Keys, all under the trial's prefix: `seq` (number of the last step), `present:<resource>` (operations using the resource).

use std::sync::LazyLock;

use crate::register::ledger;
use crate::register::{Register, RegisterError, RegisterSetup, Step};

/// The steps on the resource. `ARGV[1]` is the operation, followed by the resource and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Takes a resource. Enters it regardless of the number of clients.
    pub(super) come: Step,
    /// Takes a resource and a limit. Enters if the number of clients is below the limit; otherwise is rejected.
    pub(super) squeeze: Step,
    /// Takes a resource and leaves it.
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

/// Loads the steps into the resource store. An unused resource has no key.
pub(super) async fn open(setup: &RegisterSetup) -> Result<(), RegisterError> {
    let register = Register::connect(setup).await?;
    ledger::load(&register, &[&STEPS.come, &STEPS.squeeze, &STEPS.go]).await
}

/// Deletes all keys that the steps created.
pub(super) async fn clear(setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
    let kinds = ["present"];
    ledger::clear(&Register::connect(setup).await?, &kinds, keys).await
}
