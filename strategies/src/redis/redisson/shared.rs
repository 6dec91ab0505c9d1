//! The state that all callers of one Redisson client share.

use std::rc::Rc;
use std::time::Duration;

use super::call::Call;
use super::channels::Channels;
use super::hash_lock::Expiry;
use super::options::RedissonOptions;
use super::replicas::Replicas;
use super::retry::{is_retryable, is_transient, is_unsynced, retrying};
use super::tasks::Tasks;
use super::watchdog::Watchdog;
use crate::lock::{LockError, Mode};
use crate::probe::Probe;
use crate::redis::client::links::WorkerLink;

/// Per-client state, shared by its workers.
pub(super) struct Core<W> {
    pub(super) wire: W,
    pub(super) options: RedissonOptions,
    pub(super) id: String,
    pub(super) probe: Rc<dyn Probe>,
    pub(super) channels: Channels,
    pub(super) replicas: Rc<Replicas>,
    /// Whether the servers are masters with replicas.
    pub(super) replicated: bool,
    /// Renews exclusive holds.
    pub(super) watchdog: Rc<Watchdog>,
    /// Renews shared holds.
    pub(super) readers: Rc<Watchdog>,
    /// Tasks that run for the lifetime of the client.
    pub(super) background_tasks: Tasks,
    /// Short tasks, which are awaited on close.
    pub(super) cleanup_tasks: Tasks,
}

impl<W> Core<W> {
    /// Sends `request` over `link`, with retries. A pooled connection is returned between attempts.
    ///
    /// With replicas, Redisson sends each script as a batch, and resends a batch that gets no
    /// reply. The script may then run twice.
    pub(super) async fn send<T>(
        &self,
        link: &WorkerLink,
        request: impl AsyncFn(&Call<'_>) -> Result<T, LockError>,
    ) -> Result<T, LockError> {
        let attempt = async || {
            let link = link.borrow(&*self.probe).await;
            request(&Call::new(&link, &*self.probe, &self.replicas)).await
        };
        let again = if self.replicated { is_transient } else { is_retryable };
        retrying(&self.options, &*self.probe, again, attempt).await
    }

    /// Runs `step`. With `repeat`, runs it again while no replica acknowledges it, up to
    /// `retry-attempts` times.
    pub(super) async fn until_synced<T>(
        &self,
        repeat: bool,
        step: impl AsyncFn() -> Result<T, LockError>,
    ) -> Result<T, LockError> {
        retrying(&self.options, &*self.probe, |error| repeat && is_unsynced(error), step).await
    }

    /// Sets the length of renewed leases. Fails if the lock cannot renew, or already uses another
    /// length.
    pub(super) fn set_lease_length(
        &self,
        timeout: Duration,
        expiry: Expiry,
    ) -> Result<(), LockError> {
        match expiry {
            Expiry::Watched => {
                self.watchdog.set_lease_length(timeout)?;
                self.readers.set_lease_length(timeout)
            }
            Expiry::Lease => {
                Err(LockError::Unsupported("this lock does not renew leases: use a fixed lease"))
            }
            Expiry::Never => Ok(()),
        }
    }

    pub(super) fn watchdog(&self, mode: Mode) -> &Rc<Watchdog> {
        if mode == Mode::Shared { &self.readers } else { &self.watchdog }
    }
}
