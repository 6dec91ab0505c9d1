//! A cell with its strategy and workload built. The controller turns a cell's names and options
//! into objects only here.

use std::ops::Deref;

use anyhow::anyhow;
use serde_json::Value;
use strategies::application::Application;
use strategies::catalog::roster;
use strategies::sql::names::kind_of_table;
use strategies::strategy::{BackendKind, Entry, Strategy};
use system::failure::Failure;
use workloads::http::HttpWorkload;
use workloads::register::guard::Guard;
use workloads::register::{BOOK_COMMANDS, COMMANDS, FENCE_COMMANDS};
use workloads::workload::Workload;

use crate::{Cell, Plan};

/// A cell with its strategy and workload. Dereferences to the saved `Cell`.
pub struct ResolvedCell {
    pub saved: Cell,
    pub entry: &'static Entry,
    pub strategy: Box<dyn Strategy>,
    pub workload: Box<dyn Workload>,
}

impl Cell {
    /// Builds the strategy and the workload. Cannot fail for a cell from this build's planner.
    pub fn resolve(&self) -> Result<ResolvedCell, Failure> {
        let unknown = |name: &str| Failure::usage(anyhow!("{name} is not in this build"));
        let entry =
            roster::find(&self.strategy.name).ok_or_else(|| unknown(&self.strategy.name))?;
        let workload = workloads::catalog::find(&self.workload.name)
            .ok_or_else(|| unknown(&self.workload.name))?;

        Ok(ResolvedCell {
            saved: self.clone(),
            entry,
            strategy: (entry.build)(&self.strategy.options).map_err(Failure::usage)?,
            workload: (workload.build)(&self.workload.options).map_err(Failure::usage)?,
        })
    }
}

impl Plan {
    /// The cells that will run, including controls, for sizing and checking servers. A cell that
    /// does not resolve is skipped here, and fails later when it is scheduled.
    pub fn resolved(&self) -> impl Iterator<Item = ResolvedCell> {
        let cells = self.cells.iter().filter(|cell| cell.head.applicable);
        cells.chain(self.controls.iter().map(|control| &control.cell)).flat_map(Cell::resolve)
    }
}

impl ResolvedCell {
    /// Its application and workload, if it tests a whole application.
    pub fn application(&self) -> Option<(&Application, &HttpWorkload)> {
        self.strategy.application().zip(self.workload.over_http())
    }

    /// The backend that stores its protected resource.
    pub fn store(&self) -> BackendKind {
        self.workload.database().unwrap_or(BackendKind::Witness)
    }

    /// Whether its clients may connect to the Redis resource store.
    pub fn uses_witness(&self) -> bool {
        self.workload.database().is_none() && self.application().is_none()
    }

    /// Whether its lock or its database is on the backend `kind`.
    pub fn uses(&self, kind: BackendKind) -> bool {
        self.needs.contains(&kind) || self.workload.database() == Some(kind)
    }

    /// Whether it creates tables on the backend `kind`.
    pub fn has_tables_on(&self, kind: BackendKind) -> bool {
        let is_table = |name: &String| kind_of_table(name).is_some();
        self.workload.database() == Some(kind)
            || self.needs.contains(&kind) && self.strategy.objects("").iter().any(is_table)
    }

    /// Whether its writes are in the transaction that holds its lock.
    pub fn writes_in_lock(&self) -> bool {
        shares_transaction(&*self.strategy, &self.needs, &*self.workload)
    }

    /// The number of connections from all clients to each server of `kind`, for the lock and for
    /// the database.
    pub fn connections_to(&self, kind: BackendKind) -> u64 {
        let lock = if self.needs.contains(&kind) { self.connections() } else { 0 };
        let has_own_connections = self.workload.database() == Some(kind) && !self.writes_in_lock();
        let database =
            if has_own_connections { self.clients.total() + self.contenders() } else { 0 };
        lock + u64::from(database)
    }

    /// Under faults, each agent process also runs a contender, an extra client that competes for
    /// keys in use. It counts as one more instance with one worker.
    const fn contenders(&self) -> u32 {
        if self.saved.faults.is_empty() { 0 } else { self.saved.clients.agents }
    }

    /// The Redis commands that its lock sends, those in scripts included.
    pub fn lock_commands(&self) -> &'static [&'static str] {
        (self.entry.commands)(&self.saved.strategy.options)
    }

    /// The commands that its workload sends to the resource store.
    pub fn register_commands(&self) -> Vec<&'static str> {
        if !self.workload.register() || self.workload.database().is_some() {
            return Vec::new();
        }

        let fence = if self.guard == Guard::Fence.name() { FENCE_COMMANDS } else { &[] };
        let books = if self.workload.books() { BOOK_COMMANDS } else { &[] };
        [COMMANDS, books, self.workload.commands(), fence].concat()
    }

    /// The number of connections from one instance to each lock server: one per worker unless the
    /// scenario sets `connections`, plus those for pub/sub and renewals.
    pub fn connections_per_instance(&self) -> u64 {
        self.connections_of(self.clients.workers)
    }

    /// Like [`Self::connections_per_instance`], for an instance with this number of `workers`.
    fn connections_of(&self, workers: u32) -> u64 {
        let configured = match &self.saved.strategy.options["connections"] {
            Value::Object(shared) => shared.values().find_map(Value::as_u64),
            other => other.as_u64(),
        };
        configured.unwrap_or(workers.into()) + u64::from(self.strategy.connections_aside())
    }

    /// The number of connections from all clients to each lock server.
    pub fn connections(&self) -> u64 {
        u64::from(self.clients.instances) * self.connections_per_instance()
            + u64::from(self.contenders()) * self.connections_of(1)
    }
}

/// Whether `workload` writes in the transaction by which `strategy` holds a lock on one of `kinds`.
pub fn shares_transaction(
    strategy: &dyn Strategy,
    kinds: &[BackendKind],
    workload: &dyn Workload,
) -> bool {
    strategy.is_transaction() && workload.database().is_some_and(|it| kinds.contains(&it))
}

impl Deref for ResolvedCell {
    type Target = Cell;

    fn deref(&self) -> &Cell {
        &self.saved
    }
}
