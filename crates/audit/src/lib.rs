//! The checks of `lockbench audit`: generated cases and short scripts that direct a few real
//! clients, and the proxies in front of them.
//!
//! An audit is a run whose plan has one short cell for each lock (`plan.rs`). Before the trials of
//! those cells, `runner.rs` tests the properties of each lock (docs/decisions/0017-audit.md). A
//! unit of `Work` is either a script from `checks/` or a generated `Case` from `cases/`. Both use a
//! `Rig`, which opens clients behind tapped proxies, and are written as the steps of its `Actor`s.
//!
//! `Attempts` begins by measuring the `Traits` of the lock, such as a constant lease, for which the
//! rig then allows. The `Worker` first tests each `Premise` that the work relies on, and skips the work if one
//! fails. `Attempts` repeats the work until a stall of the machine cannot explain its result.
//! `Rounds` repeats it further if two locks are compared.
//! `Tally` keeps each `Verdict` that no other of the same property and cause covers.
//!
//! `application/` audits an application instead of a lock, and has an engine of its own.

pub mod application;
mod attempts;
mod cases;
mod checks;
pub mod keys;
mod places;
pub mod plan;
mod rig;
mod rounds;
pub mod runner;
mod selection;
mod tally;
mod verdict;
mod work;
