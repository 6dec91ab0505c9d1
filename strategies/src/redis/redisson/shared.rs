//! The state that all callers of one Redisson client share.

use std::rc::Rc;
use std::time::Duration;

use super::call::Call;
use super::channels::Channels;
use super::errands::Errands;
use super::hash_lock::Ending;
use super::options::RedissonOptions;
use super::retry::retrying;
use super::watchdog::Watchdog;
use crate::lock::{LockError, Mode};
use crate::probe::Probe;
use crate::redis::client::links::WorkerLink;

/// What a client owns once, shared by its callers.
pub(super) struct Core<W> {
    pub(super) wire: W,
    pub(super) options: RedissonOptions,
    pub(super) id: String,
    pub(super) probe: Rc<dyn Probe>,
    pub(super) channels: Channels,
    /// Renews what is held alone.
    pub(super) watchdog: Rc<Watchdog>,
    /// Renews what is held together with others.
    pub(super) readers: Rc<Watchdog>,
    /// What goes on for as long as the client lives.
    pub(super) services: Errands,
    /// What ends by itself.
    pub(super) errands: Errands,
}

impl<W> Core<W> {
    /// Sends `request` over `link`, with retries. A pooled connection is returned between attempts.
    pub(super) async fn send<T>(
        &self,
        link: &WorkerLink,
        request: impl AsyncFn(&Call<'_>) -> Result<T, LockError>,
    ) -> Result<T, LockError> {
        let attempt = async || {
            let link = link.borrow(&*self.probe).await;
            request(&Call::new(&link, &*self.probe, &self.options)).await
        };
        retrying(&self.options, &*self.probe, attempt).await
    }

    /// Agrees to renew leases of this length, or says why not.
    pub(super) fn agree(&self, timeout: Duration, ending: Ending) -> Result<(), LockError> {
        match ending {
            Ending::Watched => {
                self.watchdog.agree(timeout)?;
                self.readers.agree(timeout)
            }
            Ending::Lease => {
                Err(LockError::Unsupported("this lock does not renew leases: use a fixed lease"))
            }
            Ending::Never => Ok(()),
        }
    }

    pub(super) fn watchdog(&self, mode: Mode) -> &Rc<Watchdog> {
        if mode == Mode::Shared { &self.readers } else { &self.watchdog }
    }
}
