//! The conformance checks of `lockbench driver check`, which test a driver: a process that runs a
//! real lock client library. Each check opens two new clients in the same driver.

use std::rc::Rc;
use std::time::Duration;

use anyhow::{Context as _, Result, bail, ensure};
use strategies::clock::Moment;
use strategies::lock::{
    AcquireRequest, Acquisition, Lease, LeasePolicy, LockClient, Mode, Release,
};
use strategies::probe::Silent;
use strategies::program::GRACE;
use strategies::strategy::{Endpoints, InstanceSetup, Strategy};
use tokio::time::{sleep, timeout};

use crate::drivers::process::DriverProcess;

const LONG: Duration = Duration::from_secs(30);
const SHORT: Duration = Duration::from_millis(500);
/// The lease of all clients, if the lock has one for all. It must end while a rival waits.
const COMMON: Duration = Duration::from_secs(5);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Check {
    Exclusion,
    Timeout,
    Handoff,
    Expiry,
}

pub const CHECKS: [(Check, &str); 4] = [
    (Check::Exclusion, "a held key is denied to others, and other keys are not"),
    (Check::Timeout, "acquire waits for its timeout, and no longer"),
    (Check::Handoff, "a waiter acquires the key after its release"),
    (Check::Expiry, "a lease expires, and a late release leaves the next holder alone"),
];

struct Worker {
    client: Box<dyn LockClient>,
    key: Rc<str>,
    /// Replaces the lease of each request.
    common_lease: Option<Duration>,
}

impl Worker {
    async fn acquire(&mut self, patience: Duration, lease: Duration) -> Result<Option<Lease>> {
        let request = AcquireRequest {
            key: Rc::clone(&self.key),
            mode: Mode::Exclusive,
            patience,
            lease: LeasePolicy::Fixed(self.common_lease.unwrap_or(lease)),
        };
        Ok(match self.client.acquire(&request).await? {
            Acquisition::Granted(lease) => Some(lease),
            Acquisition::Denied => None,
        })
    }

    async fn release(&mut self, lease: Lease) -> Result<()> {
        ensure!(
            self.client.release(lease).await? != Release::NotHeld,
            "the release of a held lock answered not-held"
        );
        Ok(())
    }
}

impl Check {
    pub async fn run(self, strategy: &dyn Strategy, endpoints: &Endpoints) -> Result<()> {
        let open = async |name: &str| {
            let setup = InstanceSetup {
                endpoints: endpoints.clone(),
                identity: format!("{self:?}-{name}").into(),
                workers: 2,
                seed: 0,
            };
            strategy.open(&setup, Rc::new(Silent)).await
        };

        let has_one_lease = strategy.driver().is_some_and(|driver| driver.one_lease);
        let common_lease =
            has_one_lease.then_some(if self == Self::Expiry { COMMON } else { LONG });

        let checking = async {
            let first = open("a").await?;
            let second = open("b").await?;
            let clients = [first.client(0).await?, first.client(1).await?, second.client(2).await?];
            let key = format!("lockbench:{self:?}");
            let workers =
                clients.map(|client| Worker { client, key: key.as_str().into(), common_lease });

            self.exercise(workers).await?;

            first.close().await?;
            Ok(second.close().await?)
        };
        timeout(2 * GRACE, checking).await.context("the driver hung")?
    }

    /// Lets `holder` acquire the key, and then runs the check. `sibling` is another worker of the
    /// holder's client, and `rival` belongs to the other client.
    async fn exercise(self, [mut holder, mut sibling, mut rival]: [Worker; 3]) -> Result<()> {
        let lease = if self == Self::Expiry { SHORT } else { LONG };
        let held = holder.acquire(Duration::ZERO, lease).await?.context("a free key was denied")?;

        match self {
            Self::Exclusion => {
                ensure!(
                    rival.acquire(Duration::ZERO, LONG).await?.is_none(),
                    "another client acquired a held key"
                );
                ensure!(
                    sibling.acquire(Duration::ZERO, LONG).await?.is_none(),
                    "another worker of the same client acquired a held key"
                );

                rival.key = "lockbench:other".into();
                let other =
                    rival.acquire(Duration::ZERO, LONG).await?.context("another key was denied")?;
                rival.release(other).await?;
                holder.release(held).await
            }
            Self::Timeout => {
                let called = Moment::now();
                ensure!(
                    rival.acquire(SHORT, LONG).await?.is_none(),
                    "a waiter acquired a held key"
                );

                let waited = Moment::now().since(called);
                ensure!(
                    (SHORT / 2..SHORT * 10).contains(&waited),
                    "a timeout of {SHORT:?} took {waited:?}"
                );
                holder.release(held).await
            }
            Self::Handoff => {
                let releasing = async {
                    sleep(SHORT).await;
                    holder.release(held).await
                };
                let (next, ()) = tokio::try_join!(rival.acquire(GRACE, LONG), releasing)?;

                let next =
                    next.context("the waiter timed out; serve each connection on its own thread")?;
                rival.release(next).await
            }
            Self::Expiry => {
                let Some(next) = rival.acquire(GRACE, LONG).await? else {
                    ensure!(
                        sibling.acquire(Duration::ZERO, LONG).await?.is_none(),
                        "the lease expired, but the waiter did not notice; try again when the lease ends"
                    );
                    bail!(
                        "the lease did not expire; use lease_ms, or ignore this if the lock has a \
                         constant lease or always renews"
                    );
                };

                let late = holder.client.release(held).await?;
                ensure!(
                    sibling.acquire(Duration::ZERO, LONG).await?.is_none(),
                    "the late release removed another client's lock; check the owner"
                );
                ensure!(late != Release::Removed, "the late release answered removed");
                rival.release(next).await
            }
        }
    }
}

/// Checks that the driver exits when its standard input closes.
pub async fn exits(process: &mut DriverProcess) -> Result<()> {
    if let Some(how) = process.ended() {
        bail!("the driver {how} earlier");
    }

    process.close_input();
    let exited = async {
        while process.ended().is_none() {
            sleep(Duration::from_millis(10)).await;
        }
    };
    timeout(GRACE, exited).await.context("it kept running")
}
