//! The document resource: its Redis keys, the steps (atomic Lua scripts) that access them, and the
//! code that reads the final state.
//!
//! Keys, all under the trial's prefix: `seq` (sequence number of the last step run),
//! `revision:<document>` (the current revision), `revisions:<document>` (flat list of each writer's
//! id and the revision it read), `torn:<document>` (list of readers whose revision changed during
//! the read), `present:<document>` (operations in the critical section).

use std::sync::LazyLock;

use history::books::{Document, Revision};
use history::event::OpId;

use crate::register::{Register, RegisterError, RegisterSetup, Step, ledger};

/// The kinds of Redis keys that the steps create for each lock key.
pub(super) const KINDS: &[&str] = &["revision", "revisions", "torn", "present"];

/// The Lua scripts that access the resource. `ARGV[1]` is the operation id, followed by the
/// document and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Takes a document. Enters the critical section and reads the revision.
    pub(super) read: Step,
    /// Takes a document and the revision that was read. Records a torn read if it has changed, and
    /// leaves the critical section.
    pub(super) reread: Step,
    /// Takes a document and the revision that was read. Reports whether it is unchanged, and leaves
    /// the critical section.
    pub(super) compare: Step,
    /// Takes a document. Reads its revision and leaves immediately.
    pub(super) atomic_read: Step,
    /// Takes a document and the revision that was read. Writes the next one unconditionally and
    /// leaves the critical section.
    pub(super) put: Step,
    /// Like `put` if the revision is unchanged; otherwise rejects the write and leaves.
    pub(super) cas: Step,
    /// Takes a document. Increments its revision atomically.
    pub(super) atomic_write: Step,
    /// Takes a document. Leaves the critical section.
    pub(super) leave: Step,
}

/// The scripts do not depend on the workload options, so they are built once per process.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| {
    let step = |piece| Step::new(&[HELPERS, piece]);
    Steps {
        read: step(READ),
        reread: step(REREAD),
        compare: step("leave() return answer(current == arg(3), true, 0, current, 0)"),
        atomic_read: step("return answer(true, true, 0, current, 0)"),
        put: step("write(arg(3)) leave() return answer(true, true, 0, arg(3) + 1, 0)"),
        cas: step(CAS),
        atomic_write: step("write(current) return answer(true, true, 0, current + 1, 0)"),
        leave: step("leave() return answer(true, true, 0, current, 0)"),
    }
});

impl Steps {
    pub(super) fn all(&self) -> [&Step; 8] {
        [
            &self.read,
            &self.reread,
            &self.compare,
            &self.atomic_read,
            &self.put,
            &self.cas,
            &self.atomic_write,
            &self.leave,
        ]
    }
}

const HELPERS: &str = r"
local document = ':' .. ARGV[2]
local present = P .. ':present' .. document
local current = stored(P .. ':revision' .. document, 0)
local function write(seen)
  redis.call('SET', P .. ':revision' .. document, string.format('%d', seen + 1))
  redis.call('RPUSH', P .. ':revisions' .. document, ARGV[1], string.format('%d', seen))
end
local function leave() redis.call('SREM', present, ARGV[1]) end
";

const READ: &str = r"
redis.call('SADD', present, ARGV[1])
return answer(true, false, redis.call('SCARD', present) - 1, current, 0)
";

const REREAD: &str = r"
if current ~= arg(3) then redis.call('RPUSH', P .. ':torn' .. document, ARGV[1]) end
leave()
return answer(current == arg(3), true, 0, current, 0)
";

const CAS: &str = r"
leave()
if current ~= arg(3) then return answer(false, true, 0, current, 0) end
write(current)
return answer(true, true, 0, current + 1, 0)
";

/// Reads the written revisions and the torn reads of each of `documents`.
pub(super) async fn documents(
    setup: &RegisterSetup,
    documents: &[u32],
) -> Result<Vec<Document>, RegisterError> {
    let register = Register::connect(setup).await?;
    let names_of = |name| ledger::names(name, documents);
    let revision = |[op, seen]: [u64; 2]| Revision { op: OpId(op), seen };
    let revisions = ledger::records(&register, names_of("revisions"), revision).await?;
    let torn = ledger::records(&register, names_of("torn"), |[op]| OpId(op)).await?;

    let document = |(key, (revisions, torn))| Document {
        name: format!("document {key}"),
        key,
        revisions,
        torn,
    };
    Ok(documents.iter().copied().zip(revisions.into_iter().zip(torn)).map(document).collect())
}
