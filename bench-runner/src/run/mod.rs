//! A whole run, from its first trial to run.json.
//!
//! `execute` has the main sequence. It opens the run directory, follows the `Course`, and adds the
//! `audits` that a gate needs. A course builds the drivers, starts and warms up the `Testbeds`, and
//! hands over to `Trials`, the trial loop. That loop asks each
//! `TrialSource` for batches, which the source chooses from the results so far. The planned
//! schedule, the further trials of an undecided rule, the capacity search and the rounds of a choice
//! are sources. An audit runs its checks before the first batch, and `explore/` after the last, as
//! `advice/` does its experiments.
//!
//! The trials of a batch run side by side in lanes, if `planning/overlap.rs` allows that, and
//! otherwise alone. Trials of cells that are compared with each other (`plan/blocks/` finds them)
//! form a block instead, and `trials/block.rs` lets them take turns in short slices
//! (docs/decisions/0024-slices.md). Comparisons later pair the trials by their index in
//! `per_trial`.
//!
//! Each saved trial is checked and entered into the `Ledger`, which merges the trials of each cell,
//! applies the gates and rewrites run.json at checkpoints. A resumed run goes through the same
//! loop, and skips the trials that `judging/reuse.rs` keeps. `rejudging` and `cleanup` work
//! afterwards from the saved files.

pub(crate) mod admission;
pub(crate) mod advice;
pub mod audits;
pub(crate) mod capacity;
mod choice;
pub(crate) mod cleanup;
mod course;
pub(crate) mod disk;
pub(crate) mod distribute;
pub(crate) mod drivers;
pub(crate) mod environment;
pub mod execute;
mod explore;
pub(crate) mod filesystem;
pub(crate) mod gates;
pub(crate) mod jit;
pub(crate) mod judging;
pub(crate) mod limits;
pub(crate) mod metrics_server;
pub(crate) mod output;
pub(crate) mod rejudging;
mod source;
mod testbeds;
pub(crate) mod transport;
mod trials;
pub(crate) mod warmup;
