//! A lock that panics in a worker.

use std::cell::Cell;
use std::rc::Rc;

use crate::lock::{Lease, LockError, Release};
use crate::mutants::mutant::{Mutant, mutant_entry};
use crate::redis::client::script::Script;
use crate::redis::line::{Line, compare_and_delete};
use crate::redis::polling::{AcquireArgs, PollingStrategy, Wire, set_nx};

pub(super) static PANICS: Mutant = Mutant {
    entry: mutant_entry("mutant-panics", "panics in the middle of an acquire", |block| {
        let wire = Panics { tries: Rc::default(), compare_and_delete: compare_and_delete() };
        PollingStrategy::build(wire, block)
    }),
    shows: "partial",
};

/// The nth acquire attempt of an instance panics.
const PANIC_AT: u32 = 20;

#[derive(Clone)]
struct Panics {
    tries: Rc<Cell<u32>>,
    compare_and_delete: Script,
}

impl Wire for Panics {
    fn scripts(&self) -> Vec<Script> {
        vec![self.compare_and_delete.clone()]
    }

    async fn take(&self, line: &Line<'_>, args: &AcquireArgs) -> Result<Option<Lease>, LockError> {
        self.tries.set(self.tries.get() + 1);
        assert!(self.tries.get() != PANIC_AT, "deliberately injected panic");
        set_nx(line, args).await
    }

    async fn release(&self, line: &Line<'_>, lease: &Lease) -> Result<Release, LockError> {
        let removed = line.run(&self.compare_and_delete, lease, &[]).await?;
        Ok(if removed { Release::Removed } else { Release::NotHeld })
    }
}
