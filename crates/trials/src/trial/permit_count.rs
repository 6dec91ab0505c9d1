//! Counts the available permits of a semaphore after the load has settled, by acquiring all of them
//! and releasing them again.
//!
//! This uses only ordinary client requests, so it works for every lock with permits.

use std::num::NonZeroU32;
use std::rc::Rc;
use std::time::Duration;

use history::books::PermitPool;
use plan::checks::{PERMITS_COUNTED_MAX, PERMITS_COUNTED_WITHIN};
use serde_json::Value;
use strategies::clock::Moment;
use strategies::lock::{
    AcquireRequest, Acquisition, LeasePolicy, LockClient, LockError, LockInstance, Mode,
};
use strategies::probe::Silent;
use strategies::strategy::{Endpoints, Entry, InstanceSetup};
use tokio::runtime::Builder;
use tokio::task::LocalSet;

/// The delay before retrying a count that found too few permits.
const RETRY_DELAY: Duration = Duration::from_millis(100);

/// The lock whose permits are counted, and how to reach it.
pub(crate) struct Census {
    /// The lock.
    pub entry: &'static Entry,
    /// Its options.
    pub options: Value,
    /// The endpoints of its servers.
    pub endpoints: Endpoints,
    /// The prefix of all its lock names.
    pub locks: String,
    /// The lease policy for acquiring a permit.
    pub lease: LeasePolicy,
    /// How long the permit of a crashed holder may take to become available.
    pub patience: Duration,
}

/// Returns `pools` with the number of free permits in each. The number is unknown if the lock is in
/// the memory of another process, or if there are too many to count.
pub(super) async fn count(
    pools: Vec<PermitPool>,
    census: Census,
) -> anyhow::Result<Vec<PermitPool>> {
    let permits: u64 = pools.iter().map(|pool| u64::from(pool.limit)).sum();
    if census.entry.one_process
        || !census.entry.claims.mutual_exclusion
        || permits > PERMITS_COUNTED_MAX
    {
        return Ok(pools);
    }

    let counted = tokio::task::spawn_blocking(move || {
        // The clients of a lock live on one thread, together with their background tasks.
        let runtime = Builder::new_current_thread().enable_all().build()?;
        let within = census.patience + PERMITS_COUNTED_WITHIN;
        let counting = async { tokio::time::timeout(within, census.count_pools(pools)).await };
        anyhow::Ok(LocalSet::new().block_on(&runtime, Box::pin(counting))??)
    });
    counted.await?
}

impl Census {
    async fn count_pools(&self, mut pools: Vec<PermitPool>) -> Result<Vec<PermitPool>, LockError> {
        let setup = InstanceSetup {
            endpoints: self.endpoints.clone(),
            identity: format!("{}:count", self.locks).into(),
            workers: 1,
            seed: 0,
        };
        let strategy = (self.entry.build)(&self.options)
            .map_err(|_| LockError::Unsupported("previously validated options are invalid"))?;
        let instance: Box<dyn LockInstance> = strategy.open(&setup, Rc::new(Silent)).await?;
        let mut client = instance.client(0).await?;

        // A driver does not report when its leases end.
        let hidden = (strategy.driver().is_some() && strategy.lapses()).then(|| self.lease.ttl());
        let give_up = Moment::now() + self.patience;
        for pool in &mut pools {
            let Some(of) = NonZeroU32::new(pool.limit) else { continue };
            let mut free = self.take_all(&mut *client, pool.key, of, hidden).await?;
            while free.is_some_and(|free| free < u64::from(pool.limit)) && Moment::now() < give_up {
                tokio::time::sleep(RETRY_DELAY).await;
                free = self.take_all(&mut *client, pool.key, of, hidden).await?;
            }
            pool.free = free;
        }

        drop(client);
        // The count is valid even if closing the instance fails.
        let _ = instance.close().await;
        Ok(pools)
    }

    /// Counts the permits of `key` that can be held at once, up to twice the expected number.
    /// Returns `None` if a permit expired before the last was acquired, because it may have been
    /// counted twice. `hidden` is the length of leases whose end is not reported.
    async fn take_all(
        &self,
        client: &mut dyn LockClient,
        key: u32,
        of: NonZeroU32,
        hidden: Option<Duration>,
    ) -> Result<Option<u64>, LockError> {
        let request = AcquireRequest {
            key: format!("{}:{key}", self.locks).into(),
            mode: Mode::Permit { of },
            patience: Duration::ZERO,
            lease: self.lease,
        };

        let started = Moment::now();
        let mut leases = Vec::new();
        while leases.len() < 2 * of.get() as usize {
            match client.acquire(&request).await? {
                Acquisition::Granted(lease) => leases.push(lease),
                Acquisition::Denied => break,
            }
        }

        let at_once = leases.iter().all(|lease| Moment::now() < lease.valid_until)
            && hidden.is_none_or(|length| Moment::now() < started + length);
        let free = at_once.then_some(leases.len() as u64);
        for lease in leases {
            client.release(lease).await?;
        }
        Ok(free)
    }
}
