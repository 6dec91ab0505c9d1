//! Unrecorded lock traffic that warms a server.

use std::rc::Rc;
use std::time::Duration;

use anyhow::Result;
use plan::Clients;
use strategies::clock::Moment;
use strategies::lock::{AcquireRequest, Acquisition, LeasePolicy, LockClient, Mode};
use strategies::probe::Silent;
use strategies::strategy::{Endpoints, InstanceSetup, Strategy};
use tokio::task::JoinSet;

const ACQUIRE_TIMEOUT: Duration = Duration::from_millis(200);
const LEASE: LeasePolicy = LeasePolicy::Fixed(Duration::from_secs(10));

/// Acquires and releases locks of `strategy` for `length`, over new connections, and returns the
/// number of acquisitions. Keys are named `<prefix>:<number>`. Half of the workers contend for
/// shared keys. Must run in a `LocalSet`.
pub(crate) async fn round(
    strategy: &dyn Strategy,
    prefix: &str,
    endpoints: Endpoints,
    clients: Clients,
    length: Duration,
) -> Result<u64> {
    let mut instances = Vec::new();
    let mut callers = Vec::new();
    for number in 0..clients.instances {
        let setup = InstanceSetup {
            endpoints: endpoints.clone(),
            identity: format!("warmup-{number}").into(),
            workers: clients.workers,
            seed: number.into(),
        };
        let instance = strategy.open(&setup, Rc::new(Silent)).await?;
        for worker in 0..clients.workers {
            let key = if worker % 2 == 0 {
                number * clients.workers + worker
            } else {
                // Every instance uses this key.
                worker % (2 * clients.instances)
            };
            let key = format!("{prefix}:{key}");
            callers.push((instance.client(worker).await?, key));
        }
        instances.push(instance);
    }

    let end = Moment::now() + length;
    let mut workers = JoinSet::new();
    for (client, key) in callers {
        workers.spawn_local(work(client, key, end));
    }
    let acquisitions = workers.join_all().await.into_iter().sum();

    for instance in instances {
        instance.close().await?;
    }
    acquisitions
}

async fn work(mut client: Box<dyn LockClient>, key: String, end: Moment) -> Result<u64> {
    let request = AcquireRequest {
        key: key.into(),
        mode: Mode::Exclusive,
        patience: ACQUIRE_TIMEOUT,
        lease: LEASE,
    };
    let mut acquisitions = 0;
    while Moment::now() < end {
        if let Acquisition::Granted(lease) = client.acquire(&request).await? {
            client.release(lease).await?;
            acquisitions += 1;
        }
    }
    Ok(acquisitions)
}
