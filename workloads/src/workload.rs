//! What a workload is: an entry in the catalogue, its register, its operation, its invariants.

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

/// How the operations of a workload want their lock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Demand {
    /// Each wants it alone.
    Alone,
    /// Some only read, and share it with other readers where the lock has them; the others want it alone.
    ReadWrite,
    /// Each wants one of so many permits.
    Permits(NonZeroU32),
}

/// What one operation does around a lock, and what must stay true.
#[async_trait(?Send)]
pub trait Workload {
    /// Its options with every default filled in.
    fn options(&self) -> Value;

    /// Its option block in the shape that exposes a missing lock: one key, work longer than a round trip.
    fn exposed(&self) -> Value;

    /// How many lock keys it uses, given how many workers there are.
    fn keys(&self, workers: u32) -> u32;

    /// How arrivals choose among them.
    fn pick(&self) -> Pick;

    /// The key of each arrival in a trial with this `seed`.
    fn picker(&self, workers: u32, seed: u64) -> KeyPicker {
        KeyPicker::new(self.pick(), self.keys(workers), seed)
    }

    /// The longest time it means to work under the lock, for the check against the lease.
    fn work(&self) -> Duration;

    /// How its operations want their lock. What is looked for at the lock follows from it.
    fn demand(&self) -> Demand {
        Demand::Alone
    }

    /// Whether its operations keep their lock until its lease has run out, instead of giving it back.
    fn lapses(&self) -> bool {
        false
    }

    /// Whether its operations touch a register.
    fn register(&self) -> bool;

    /// Whether its register keeps books of who did what, which the oracle reads afterwards.
    fn books(&self) -> bool {
        true
    }

    /// Whether `guard` means anything for it; the reason if not.
    fn supports(&self, guard: Guard) -> Result<(), &'static str>;

    /// Opens the resource before the agents start. Called by the controller. Its cost must not depend on the number of keys:
    /// the first operation on a key initializes it.
    async fn prepare(&self, setup: &RegisterSetup) -> Result<(), RegisterError>;

    /// Carries out one operation: acquire, work, release in one stack frame. It ends with the last event that the session
    /// records of it, or when it has waited for something after that.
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

    /// Deletes what [`Workload::prepare`] and operations on `keys` may have written to the witness, and nothing else.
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

    /// Whether the caller behind `arrival` submits the same thing twice at once. Bound to the arrival and the seed of the
    /// trial, so that every strategy meets the same traffic.
    fn doubles(&self, _arrival: u64, _seed: u64) -> bool {
        false
    }

    /// How long the caller behind `op` waits before it tries again, after `op` ended as `outcome`; `None` if it goes away.
    fn again(&self, _op: &Op, _outcome: Outcome) -> Option<Duration> {
        None
    }

    /// The commands that it sends to the witness beside those of every register ([`crate::register::COMMANDS`]) and of
    /// books ([`crate::register::BOOK_COMMANDS`]), those in
    /// its steps included, in upper case, and no others: they are the smallest rights.
    fn commands(&self) -> &'static [&'static str];

    /// What must stay true, besides what every lock must keep that is wanted in this way.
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
    /// Makes it from its option block (`null` or an object); called when the plan is made.
    pub build: fn(&Value) -> Result<Box<dyn Workload>, OptionError>,
}
