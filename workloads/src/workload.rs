//! The definition of a workload: its catalogue entry, resource, operation and invariants.

use std::num::NonZeroU32;
use std::time::Duration;

use async_trait::async_trait;
use results::history::aftermath::Aftermath;
use results::history::event::Outcome;
use results::history::trial::Check;
use serde_json::Value;
use strategies::strategy::OptionError;

use crate::keys::KeyPicker;
pub use crate::keys::Pick;
pub use crate::op::Op;
use crate::register::RegisterError;
pub use crate::register::RegisterSetup;
use crate::register::guard::Guard;
use crate::session::Session;

/// The lock mode that a workload's operations need.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Demand {
    /// Every operation needs exclusive access.
    Alone,
    /// Readers share the lock if it supports that; writers need exclusive access.
    ReadWrite,
    /// Every operation needs one of this many permits.
    Permits(NonZeroU32),
}

/// An operation that uses a lock, and the invariants that must hold.
#[async_trait(?Send)]
pub trait Workload {
    /// Its options with every default filled in.
    fn options(&self) -> Value;

    /// The options that expose a missing lock: one key, and work longer than a round trip.
    fn exposed(&self) -> Value;

    /// The number of lock keys for this number of workers.
    fn keys(&self, workers: u32) -> u32;

    /// The distribution of arrivals over the keys.
    fn pick(&self) -> Pick;

    /// The key of each arrival in a trial with this `seed`.
    fn picker(&self, workers: u32, seed: u64) -> KeyPicker {
        KeyPicker::new(self.pick(), self.keys(workers), seed)
    }

    /// The longest intended work time under the lock, which is validated against the lease.
    fn work(&self) -> Duration;

    /// The lock mode that its operations need. It determines which checks apply to the lock.
    fn demand(&self) -> Demand {
        Demand::Alone
    }

    /// Whether its operations let the lease expire instead of releasing the lock.
    fn lapses(&self) -> bool {
        false
    }

    /// Whether its operations access a protected resource.
    fn register(&self) -> bool;

    /// Whether its resource keeps a ledger of operations, which the oracle reads afterwards.
    fn books(&self) -> bool {
        true
    }

    /// Whether it supports `guard`; the reason if not.
    fn supports(&self, guard: Guard) -> Result<(), &'static str>;

    /// Opens the resource before the agents start. Called by the controller. Its cost must not depend on the number of keys:
    /// the first operation on a key initializes it.
    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError>;

    /// Runs one operation: acquire, work and release in one stack frame. The operation ends at its last event recorded by the
    /// session, or at the end of any wait that follows that event.
    ///
    /// # Cancellation
    ///
    /// May be dropped at any await when the run ends; the session then records the operation as cancelled.
    async fn operate(&self, op: &Op, session: &mut Session) -> Outcome;

    /// Reads the resource of `keys` after all operations have ended, over a connection of its own. Fills in the parts of the
    /// aftermath that this workload knows.
    async fn aftermath_of(
        &self,
        _setup: &RegisterSetup,
        _keys: &[u32],
    ) -> Result<Aftermath, RegisterError> {
        Ok(Aftermath::default())
    }

    /// Deletes only what [`Workload::prepare`] and operations on `keys` may have written to the resource store.
    async fn clear_keys(&self, _setup: &RegisterSetup, _keys: &[u32]) -> Result<(), RegisterError> {
        Ok(())
    }

    /// [`Workload::aftermath_of`] every key.
    async fn aftermath(&self, setup: &RegisterSetup) -> Result<Aftermath, RegisterError> {
        self.aftermath_of(setup, &(0..self.keys(0)).collect::<Vec<_>>()).await
    }

    /// [`Workload::clear_keys`] for every key.
    async fn clear(&self, setup: &RegisterSetup) -> Result<(), RegisterError> {
        self.clear_keys(setup, &(0..self.keys(0)).collect::<Vec<_>>()).await
    }

    /// Whether the client of `arrival` submits the same request twice concurrently. Determined by the arrival and the trial's
    /// seed, so that every strategy receives the same traffic.
    fn doubles(&self, _arrival: u64, _seed: u64) -> bool {
        false
    }

    /// How long the client waits before retrying after `op` ended with `outcome`; `None` if it does not retry.
    fn again(&self, _op: &Op, _outcome: Outcome) -> Option<Duration> {
        None
    }

    /// The commands that it sends to the resource store, including from its steps, in addition to [`crate::register::COMMANDS`]
    /// and [`crate::register::BOOK_COMMANDS`]. List exactly those used, in upper case: they define the minimum permissions.
    fn commands(&self) -> &'static [&'static str];

    /// Its invariants, in addition to those of every lock used in this mode.
    fn checks(&self) -> Vec<Check>;
}

/// An entry of the catalogue.
pub struct Entry {
    /// Kebab-case, unique, the name of its file.
    pub name: &'static str,
    /// One line, for `lockbench list`.
    pub summary: &'static str,
    /// For `lockbench explain` and the docs (Markdown): what one operation does, and the exact invariant.
    pub page: &'static str,
    /// JSON Schema of its option block.
    pub schema: fn() -> Value,
    /// Builds the workload from its option block (`null` or an object). Called during planning.
    pub build: fn(&Value) -> Result<Box<dyn Workload>, OptionError>,
}
