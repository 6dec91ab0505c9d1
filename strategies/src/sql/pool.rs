//! The connections that the workers of an instance share, as in the pool of a JDBC application.

use std::cell::RefCell;
use std::num::NonZeroU32;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::timeout;

use crate::connecting::together;
use crate::lock_error::LockError;
use crate::probe::{Probe, wait_for_pool};

/// How the workers of an instance get their connections to a database.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum SqlConnections {
    /// One connection per worker.
    #[default]
    PerWorker,
    /// A pool of this size. A worker waits up to `response-timeout` for one of its connections.
    Pool(NonZeroU32),
}

impl SqlConnections {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    pub(crate) fn is_per_worker(&self) -> bool {
        *self == Self::PerWorker
    }

    pub(crate) const fn pool_size(self) -> Option<u32> {
        match self {
            Self::PerWorker => None,
            Self::Pool(size) => Some(size.get()),
        }
    }
}

/// The right to use one connection of a pool. Whoever drops it must return or close that connection.
pub(crate) type Slot = OwnedSemaphorePermit;

/// No connection became free in time.
#[derive(Debug, thiserror::Error)]
#[error("no connection of the pool was free within {} ms", .0.as_millis())]
pub(crate) struct Exhausted(Duration);

/// Lends each connection to one worker at a time, in the order of their requests.
pub(crate) struct Pool<C> {
    slots: Arc<Semaphore>,
    idle: RefCell<Vec<C>>,
    probe: Rc<dyn Probe>,
}

impl<C> Pool<C> {
    /// Opens the pool that `connections` asks for, if any, for this number of `workers`.
    pub(crate) async fn open<F: Future<Output = Result<C, LockError>>>(
        connections: SqlConnections,
        workers: u32,
        probe: &Rc<dyn Probe>,
        connect: impl Fn() -> F,
    ) -> Result<Option<Rc<Self>>, LockError> {
        let Some(size) = connections.pool_size() else { return Ok(None) };
        let idle = together(0..size.min(workers), |_| connect()).await?;
        Ok(Some(Rc::new(Self {
            slots: Arc::new(Semaphore::new(size as usize)),
            idle: RefCell::new(idle),
            probe: Rc::clone(probe),
        })))
    }

    /// Waits up to `limit` for a slot. It has no connection if its previous one was closed.
    pub(crate) async fn borrow(&self, limit: Duration) -> Result<(Slot, Option<C>), Exhausted> {
        let slot = if let Ok(slot) = Arc::clone(&self.slots).try_acquire_owned() {
            slot
        } else {
            let slot = timeout(limit, Arc::clone(&self.slots).acquire_owned());
            let acquired = wait_for_pool(&*self.probe, slot).await;
            acquired.map_err(|_| Exhausted(limit))?.expect("the semaphore is never closed")
        };
        Ok((slot, self.idle.borrow_mut().pop()))
    }

    /// Returns a `connection` that holds nothing on the server.
    pub(crate) fn give_back(&self, connection: C, slot: Option<Slot>) {
        self.idle.borrow_mut().push(connection);
        drop(slot);
    }
}
