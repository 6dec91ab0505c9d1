//! The candidate that needs no lock. It has a guard of its own, and the locks keep the scenario's.

use plan::{Cell, Plan};
use results::run::scenario::choice::NO_LOCK;
use serde_json::json;
use workloads::register::guard::Guard;

use crate::planning;
use crate::scenario::backends::addresses::Environment;
use crate::scenario::editable::Editable;

/// The gate that holds it to its invariants under faults, as no gate on the lock does.
pub(super) const GATE: &str = "violations == 0 where strategy == no-lock";

/// The guards of the two kinds of candidate.
pub(super) struct Guards {
    of_locks: String,
    without_lock: &'static str,
}

impl Guards {
    pub(super) fn of(file: &Editable<'_>) -> Self {
        let listed = file.names("guards");
        let atomic = Guard::Atomic.name();
        let of_locks = listed.iter().find(|name| **name != atomic).copied();
        let without_lock = if listed == [Guard::Cas.name()] { Guard::Cas.name() } else { atomic };
        Self { of_locks: of_locks.unwrap_or(Guard::None.name()).to_owned(), without_lock }
    }

    /// Adds the candidate without a lock to `file`, together with both guards.
    pub(super) fn add_to(&self, file: &mut Editable<'_>) {
        file.include("strategies", NO_LOCK);
        file.include("guards", &self.of_locks);
        file.include("guards", self.without_lock);
    }

    /// Whether the workload of `file` can run with the guard of the candidate without a lock.
    pub(super) fn suffice(&self, file: &Editable<'_>, environment: Environment<'_>) -> bool {
        let mut file = file.clone();
        self.add_to(&mut file);
        file.set(&json!({ "gates": [] }));
        planning::plan(&file.read(environment)).is_ok_and(|outline| {
            self.select(outline).resolved().any(|cell| cell.head.strategy == NO_LOCK)
        })
    }

    /// Leaves one cell for each candidate in `outline`.
    pub(super) fn select(&self, mut outline: Plan) -> Plan {
        let guard = |cell: &Cell| match cell.head.strategy.as_str() {
            NO_LOCK => self.without_lock,
            _ => &self.of_locks,
        };
        outline.cells.retain(|cell| cell.guard == guard(cell));
        outline
    }
}
