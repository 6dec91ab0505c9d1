//! Tries the locks of a driver with a new client after the load, to find those that are stuck.
//!
//! The client acquires and releases each key twice, as two workers. It retries a key that is denied
//! for as long as a correct lock may need to become free.

use std::collections::{BTreeMap, HashMap};
use std::rc::Rc;
use std::time::Duration;

use agents::ceilings::guard::Guard;
use anyhow::{Context as _, Result};
use history::aftermath::Leftover;
use itertools::Itertools as _;
use plan::resolved::ResolvedCell;
use plan::session_length::asked;
use results::check::fresh_client::{Attempt, FreshClient};
use servers::backends::lock_objects::Locks;
use servers::network::links::Reach;
use strategies::clock::Moment;
use strategies::lock::{AcquireRequest, Acquisition, LeasePolicy, LockClient, Mode};
use strategies::probe::Silent;
use strategies::program::GRACE;
use strategies::strategy::{BackendKind, InstanceSetup};
use tokio::time::{sleep, timeout};
use workloads::workload::Demand;

use crate::testbed::Testbed;
use crate::trial::timing::nanos;

/// How many keys are tried among those that have the same objects.
const SAMPLE: usize = 16;

/// How long a free lock may be denied on a busy machine.
const SETTLE: Duration = Duration::from_secs(1);
/// How often a key must be denied before it can count as stuck.
const DENIALS_MIN: u32 = 3;

/// The longest lease whose end is awaited.
const EXPIRY_MAX: Duration = Duration::from_secs(30);

/// The acquire timeout of each attempt, and the pause before a retry.
const RETRY: Duration = Duration::from_millis(50);

/// The client's shortest lease. It outlasts `SETTLE`, so that a release without effect shows.
const LEASE_MIN: Duration = Duration::from_secs(5);

/// The locks of one trial.
pub(super) struct Visit<'a> {
    pub(super) testbed: &'a mut Testbed,
    pub(super) cell: &'a ResolvedCell,
    pub(super) prefix: &'a str,
    pub(super) keys: &'a [u32],
}

/// The attempts on one key.
struct Progress {
    attempt: Attempt,
    /// The denials since the last acquisition, if any.
    denials: Option<Denials>,
    done: bool,
}

#[derive(Clone, Copy)]
struct Denials {
    first: Moment,
    count: u32,
}

/// The evidence for `cell` before any attempt; `None` if it has no driver.
pub(super) fn untried(cell: &ResolvedCell) -> Option<FreshClient> {
    Some(FreshClient {
        declared: cell.strategy.driver()?.command().is_some(),
        quorum: cell.needs.contains(&BackendKind::RedisQuorum),
        expiry_ns: nanos(cell.lock.lease.max(asked(&*cell.strategy).unwrap_or_default())),
        ..FreshClient::default()
    })
}

impl Visit<'_> {
    /// Tries a sample of the keys, if a driver is running on this host.
    pub(super) async fn attempts(mut self, evidence: &FreshClient) -> Vec<Attempt> {
        if self.testbed.drivers.active.is_empty() {
            return Vec::new();
        }

        let mut found = self.look(self.keys).await.unwrap_or_default();
        if !evidence.declared {
            // A library's objects are known. Those without expiry are leaks, and an acquire might
            // remove them.
            let expiring = |it: &Leftover| it.expires_in_ms.is_some();
            found.retain(|it| it.expires() && it.objects.iter().all(expiring));
        }

        let progress = |attempt| Progress { attempt, denials: None, done: false };
        let mut keys = sample(found).map(progress).collect_vec();
        if !keys.is_empty()
            && let Err(error) = self.try_all(&mut keys, evidence).await
        {
            // A request that is still running could create its key after the clean-up.
            self.testbed.drivers.active.remove(0);
            for key in keys.iter_mut().filter(|it| !it.done) {
                key.attempt.error = Some(format!("{error:#}"));
            }
        }
        keys.into_iter().map(|it| it.attempt).collect()
    }

    /// Reads the objects of each of `keys`.
    async fn look(&mut self, keys: &[u32]) -> Result<Vec<Attempt>> {
        let strategy = &*self.cell.strategy;
        let prefix = format!("{}:", self.prefix);
        let locks = Locks::new(strategy, self.prefix, keys);
        let left =
            self.testbed.list_leftovers(&self.cell.needs, locks.objects(), Duration::ZERO).await;

        let mut attempts = BTreeMap::new();
        let mut owners = HashMap::new();
        for &key in keys {
            let names = strategy.objects(&format!("{prefix}{key}"));
            let names = names.iter().map(|it| it.replace(&prefix, "")).collect_vec();
            let attempt: &mut Attempt = attempts.entry(key).or_default();
            attempt.key = key;
            attempt.marker = names.first().cloned().unwrap_or_default();
            owners.extend(names.into_iter().map(|name| (name, key)));
        }

        for object in left.context("the server did not list its objects")? {
            if object.as_channel().is_some() {
                continue;
            }
            let key = owners.get(&object.name).copied().or_else(|| object.key());
            if let Some(attempt) = key.and_then(|key| attempts.get_mut(&key)) {
                attempt.objects.push(object);
            }
        }
        Ok(attempts.into_values().collect())
    }

    /// Opens the new client, and tries `keys` in rounds until all are done.
    async fn try_all(&mut self, keys: &mut [Progress], evidence: &FreshClient) -> Result<()> {
        let mut endpoints = self.testbed.endpoints(&self.cell.needs, Reach::Direct);
        let _proxies = Guard::for_controller(std::slice::from_mut(&mut endpoints), true).await?;
        let identity = format!("{}:fresh", self.prefix).into();
        let setup = InstanceSetup { endpoints, identity, workers: 2, seed: 0 };
        let instance = answer(self.cell.strategy.open(&setup, Rc::new(Silent))).await?;
        let mut workers = [instance.client(0).await?, instance.client(1).await?];

        while keys.iter().any(|it| !it.done) {
            for key in keys.iter_mut().filter(|it| !it.done) {
                // The second worker takes over once the first has released the key.
                let worker = &mut *workers[usize::from(key.attempt.released)];
                self.try_once(worker, key, evidence).await?;
            }
            if keys.iter().any(|it| !it.done && it.denials.is_some()) {
                sleep(RETRY).await;
            }
        }
        Ok(instance.close().await?)
    }

    /// Acquires and releases one key. The key is done after its second release, or if it is still
    /// denied after its time limit.
    async fn try_once(
        &mut self,
        worker: &mut dyn LockClient,
        Progress { attempt, denials, done }: &mut Progress,
        evidence: &FreshClient,
    ) -> Result<()> {
        let mut denied_for = None;
        if let Some(Denials { first, count }) = *denials
            && count >= DENIALS_MIN
            && let waited = Moment::now().since(first)
            && waited > retry_limit(attempt, evidence)
        {
            // The objects are read first, because one that blocks may expire just after a denial.
            attempt.objects = self.look(&[attempt.key]).await?.remove(0).objects;
            denied_for = Some(waited).filter(|it| *it > retry_limit(attempt, evidence));
        }

        match answer(worker.acquire(&self.request(attempt.key))).await? {
            Acquisition::Granted(lease) => {
                answer(worker.release(lease)).await?;
                *done = attempt.released;
                *denials = None;
                attempt.released = true;
            }
            Acquisition::Denied => {
                denials.get_or_insert(Denials { first: Moment::now(), count: 0 }).count += 1;
                *done = denied_for.is_some();
                attempt.denied_ns = denied_for.map(nanos);
            }
        }
        Ok(())
    }

    fn request(&self, key: u32) -> AcquireRequest {
        AcquireRequest {
            key: format!("{}:{key}", self.prefix).into(),
            mode: match self.cell.workload.demand() {
                Demand::Permits(of) => Mode::Permit { of },
                Demand::Alone | Demand::ReadWrite => Mode::Exclusive,
            },
            patience: RETRY,
            lease: match self.cell.lock.policy() {
                LeasePolicy::Fixed(lease) => LeasePolicy::Fixed(lease.max(LEASE_MIN)),
                renewed @ LeasePolicy::Renewed(_) => renewed,
            },
        }
    }
}

/// How long a denied key is retried. An object without expiry may hold the end of a lease in its
/// value, so it is a leak only if it still blocks after that.
fn retry_limit(attempt: &Attempt, evidence: &FreshClient) -> Duration {
    let expiry = Duration::from_nanos(evidence.expiry_ns);
    let may_leak = evidence.declared && !attempt.released && !attempt.expires();
    if may_leak && expiry <= EXPIRY_MAX { expiry + SETTLE } else { SETTLE }
}

/// At most `SAMPLE` of the keys that have the same objects, so that a few stuck keys are found
/// among many that only have a counter.
fn sample(keys: Vec<Attempt>) -> impl Iterator<Item = Attempt> {
    let mut seen = HashMap::new();
    keys.into_iter().filter(move |attempt| {
        let marked = attempt.objects.iter().any(|it| it.name == attempt.marker);
        let count = seen.entry((marked, attempt.expires(), attempt.objects.len())).or_insert(0);
        *count += 1;
        *count <= SAMPLE
    })
}

/// Awaits a call to the driver, with a timeout.
async fn answer<T, E: Into<anyhow::Error>>(call: impl Future<Output = Result<T, E>>) -> Result<T> {
    timeout(GRACE, call).await.context("the driver did not answer")?.map_err(Into::into)
}
