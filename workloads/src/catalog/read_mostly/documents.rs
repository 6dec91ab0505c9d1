//! The document resource: its keys, its steps and its final state.
//!
//! Keys, all under the trial's prefix: `seq` (number of the last step), `revision:<document>` (the current revision),
//! `revisions:<document>` (flat list of each writer's id and the revision it read), `torn:<document>` (list of readers whose
//! revision changed during the read), `present:<document>` (operations in the critical section).

use std::sync::LazyLock;

use results::history::books::{Document, Revision};
use results::history::event::OpId;

use crate::register::ledger;
use crate::register::{Register, RegisterError, RegisterSetup, Step};

/// The steps on the resource. `ARGV[1]` is the operation, followed by the document and step-specific arguments.
#[derive(Debug)]
pub(super) struct Steps {
    /// Takes a document. Enters the critical section and reads the revision.
    pub(super) open: Step,
    /// Takes a document and the revision that was read. Records a torn read if it has changed, and leaves the critical section.
    pub(super) finish: Step,
    /// Takes a document and the revision that was read. Reports whether it is unchanged, and leaves the critical section.
    pub(super) compare: Step,
    /// Takes a document. Reads its revision and leaves immediately.
    pub(super) glance: Step,
    /// Takes a document and the revision that was read. Writes the next one unconditionally and leaves the critical section.
    pub(super) put: Step,
    /// Like `put` if the revision is unchanged; otherwise rejects the write and leaves.
    pub(super) exchange: Step,
    /// Takes a document. Increments its revision atomically.
    pub(super) take: Step,
    /// Takes a document. Leaves the critical section.
    pub(super) leave: Step,
}

/// The steps, whose scripts depend on no option.
pub(super) static STEPS: LazyLock<Steps> = LazyLock::new(|| {
    let step = |piece| Step::new(&[PLACE, piece]);
    Steps {
        open: step(OPEN),
        finish: step(FINISH),
        compare: step("leave() return answer(current == arg(3), true, 0, current, 0)"),
        glance: step("return answer(true, true, 0, current, 0)"),
        put: step("write(arg(3)) leave() return answer(true, true, 0, arg(3) + 1, 0)"),
        exchange: step(EXCHANGE),
        take: step("write(current) return answer(true, true, 0, current + 1, 0)"),
        leave: step("leave() return answer(true, true, 0, current, 0)"),
    }
});

impl Steps {
    fn all(&self) -> [&Step; 8] {
        [
            &self.open,
            &self.finish,
            &self.compare,
            &self.glance,
            &self.put,
            &self.exchange,
            &self.take,
            &self.leave,
        ]
    }
}

const PLACE: &str = r"
local document = ':' .. ARGV[2]
local present = P .. ':present' .. document
local current = stored(P .. ':revision' .. document, 0)
local function write(seen)
  redis.call('SET', P .. ':revision' .. document, string.format('%d', seen + 1))
  redis.call('RPUSH', P .. ':revisions' .. document, ARGV[1], string.format('%d', seen))
end
local function leave() redis.call('SREM', present, ARGV[1]) end
";

const OPEN: &str = r"
redis.call('SADD', present, ARGV[1])
return answer(true, false, redis.call('SCARD', present) - 1, current, 0)
";

const FINISH: &str = r"
if current ~= arg(3) then redis.call('RPUSH', P .. ':torn' .. document, ARGV[1]) end
leave()
return answer(current == arg(3), true, 0, current, 0)
";

const EXCHANGE: &str = r"
leave()
if current ~= arg(3) then return answer(false, true, 0, current, 0) end
write(current)
return answer(true, true, 0, current + 1, 0)
";

/// Opens the resource. Each key is initialized by its first step.
pub(super) async fn open(setup: &RegisterSetup) -> Result<(), RegisterError> {
    ledger::open(setup, &STEPS.all()).await
}

/// Reads all documents.
pub(super) async fn documents(
    setup: &RegisterSetup,
    documents: &[u32],
) -> Result<Vec<Document>, RegisterError> {
    let register = Register::connect(setup).await?;
    let book = |name| ledger::names(name, documents);
    let revisions = ledger::records::<2>(&register, book("revisions")).await?;
    let torn = ledger::records::<1>(&register, book("torn")).await?;
    let mut torn = torn.into_iter();
    let documents = documents.iter().copied().zip(revisions).map(|(key, revisions)| Document {
        name: format!("document {key}"),
        key,
        revisions: revisions
            .into_iter()
            .map(|[op, seen]| Revision { op: OpId(op), seen })
            .collect(),
        torn: torn.next().into_iter().flatten().map(|[op]| OpId(op)).collect(),
    });
    Ok(documents.collect())
}

/// Deletes all keys that [`open`] and the steps created.
pub(super) async fn clear(setup: &RegisterSetup, keys: &[u32]) -> Result<(), RegisterError> {
    let kinds = ["revision", "revisions", "torn", "present"];
    ledger::clear(&Register::connect(setup).await?, &kinds, keys).await
}
