//! Uses the lock of a driver once before the load. A library loads classes, opens connections and
//! sends its scripts on first use, which can take longer than a short window.

use std::rc::Rc;
use std::time::Duration;

use futures_util::future::join_all;
use strategies::lock::{AcquireRequest, Acquisition, LockClient, LockError, Mode};
use strategies::probe::Silent;
use strategies::strategy::{InstanceSetup, Strategy};
use tokio::time::timeout;
use workloads::workload::{Demand, Workload};

use crate::assignment::Assignment;
use crate::parts::setup;

/// The most workers of an instance that take part.
const WORKERS_MAX: usize = 8;

/// The acquire timeout of the clients that wait for the holder.
const WAIT: Duration = Duration::from_millis(20);

/// The timeout of a rehearsal. After it the load starts anyway, and shows what is wrong with the
/// driver.
const LIMIT: Duration = Duration::from_secs(15);

/// The key on which `instance` rehearses. It follows the `keys` of the workload, so that nothing
/// that a broken lock leaves there affects the load.
pub const fn key(keys: u32, instance: u32) -> u32 {
    keys.saturating_add(instance)
}

/// The rehearsal of one instance.
pub(super) struct Rehearsal<'a> {
    pub(super) assignment: &'a Assignment,
    pub(super) instance: u32,
    pub(super) strategy: &'a dyn Strategy,
    pub(super) workload: &'a dyn Workload,
}

impl Rehearsal<'_> {
    /// One of `clients` acquires a lock, others wait for it, and it is released. Nothing is
    /// recorded, and errors are ignored, because the load reports any that persist.
    pub(super) async fn run(&self, clients: &mut [Box<dyn LockClient>]) {
        let count = clients.len().min(WORKERS_MAX);
        let Some((holder, waiters)) = clients[..count].split_first_mut() else { return };

        let rehearsing = async {
            let _ = self.contend(&mut **holder, waiters).await;
            if self.strategy.subscribes_between_instances() {
                let _ = self.wait_for_another_instance(holder).await;
            }
        };
        let _ = timeout(LIMIT, rehearsing).await;
    }

    /// Lets `holder` acquire the lock, and release it after all `waiters` have tried to acquire it.
    async fn contend(
        &self,
        holder: &mut dyn LockClient,
        waiters: &mut [Box<dyn LockClient>],
    ) -> Result<(), LockError> {
        let holding = self.request(Duration::ZERO);
        let waiting = self.request(WAIT);
        let held = holder.acquire(&holding).await?;

        let wait = async |waiter: &mut Box<dyn LockClient>| {
            let acquired = waiter.acquire(&waiting).await?;
            release(&mut **waiter, acquired).await
        };
        join_all(waiters.iter_mut().map(wait)).await;

        release(holder, held).await
    }

    /// Lets `waiter` wait for a holder in a temporary second instance, for locks that subscribe to
    /// releases only between instances.
    async fn wait_for_another_instance(
        &self,
        waiter: &mut Box<dyn LockClient>,
    ) -> Result<(), LockError> {
        let own_setup = setup(self.assignment, self.instance);
        let identity = format!("{}-rehearsal", own_setup.identity).into();
        let setup = InstanceSetup { identity, workers: 1, ..own_setup };
        let other = self.strategy.open(&setup, Rc::new(Silent)).await?;
        let mut holder = other.client(0).await?;

        let contended = self.contend(&mut *holder, std::slice::from_mut(waiter)).await;
        other.close().await.and(contended)
    }

    /// The request for the rehearsal key. Only waiters have an acquire timeout, and in a read-write
    /// workload they are readers if the lock supports that.
    fn request(&self, patience: Duration) -> AcquireRequest {
        let Assignment { lock_prefix, clients, lock, .. } = self.assignment;
        let key = key(self.workload.keys(clients.total()), self.instance);

        let reads = !patience.is_zero() && self.strategy.modes().shared;
        let mode = match self.workload.demand() {
            Demand::Permits(of) => Mode::Permit { of },
            Demand::ReadWrite if reads => Mode::Shared,
            Demand::Alone | Demand::ReadWrite => Mode::Exclusive,
        };

        let key = format!("{lock_prefix}:{key}").into();
        AcquireRequest { key, mode, patience, lease: lock.policy() }
    }
}

async fn release(client: &mut dyn LockClient, acquired: Acquisition) -> Result<(), LockError> {
    match acquired {
        Acquisition::Granted(lease) => client.release(lease).await.map(drop),
        Acquisition::Denied => Ok(()),
    }
}
