//! `zookeeper-semaphore`: a semaphore that issues permits in FIFO order.

use zookeeper_client::Error;

use crate::lock::{Mode, Modes};
use crate::strategy::Entry;
use crate::zookeeper::context::{AcquireContext, Outcome};
use crate::zookeeper::locks::{BASE, CLAIMS, Recipe, ZooKeeperStrategy};
use crate::zookeeper::node::Number;

pub(super) const ENTRY: Entry = Entry {
    name: "zookeeper-semaphore",
    summary: "Curator's InterProcessSemaphoreV2: permits issued in order through an internal lock",
    page: PAGE,
    claims: CLAIMS,
    build: |block| ZooKeeperStrategy::build(Semaphore, block),
    ..BASE
};

const PAGE: &str = "\
Limits concurrent holders. As upstream, each client supplies the number of permits. An exclusive request uses a single
permit, which gives a mutex without reentrancy: Curator's `InterProcessSemaphoreMutex`.

**On the wire.** Acquire: take the internal lock `/<key>/locks` as in `zookeeper-mutex` (`create2`, `getChildren`), then
`create2` of `/<key>/leases/_c_<uuid>-lease-<number>` and `getChildren` on the leases with a watch. If the leases do not
exceed the permits, the client releases the internal lock (`delete`) and removes the watch: 5 round trips, plus 1 in the
background. Otherwise each lease event triggers another `getChildren`. Only the holder of the internal lock watches the
leases, so there is no herd effect and waiters are served in order. Release: `delete` of the lease (1 round trip). Everything
else is as in `zookeeper-mutex`.

**Based on.** `InterProcessSemaphoreV2` of Apache Curator (5.9.1-SNAPSHOT, `88dee99a`), with the same differences as
`zookeeper-mutex`.

**Limitations.** Those of `zookeeper-mutex`. The internal lock serializes all acquires, even when permits are free. A nested
acquire takes a second permit or blocks on its own.
";

#[derive(Clone)]
struct Semaphore;

const LOCK: &str = "lock-";

const LEASE: &str = "lease-";

impl Recipe for Semaphore {
    const REENTRANT: bool = false;

    const MODES: Modes = Modes::PERMITS;

    fn containers(&self, path: &str) -> Vec<String> {
        vec![path.to_owned(), format!("{path}/locks"), format!("{path}/leases")]
    }

    async fn take(&self, context: &AcquireContext<'_>) -> Result<Outcome, Error> {
        let locks = format!("{}/locks", context.parent);
        let lock = match context.wait_until_first(&locks, LOCK, &[LOCK]).await? {
            Outcome::First(lock, _) => lock,
            not_acquired => return Ok(not_acquired),
        };

        let outcome = lease(context).await?;
        lock.give_up().await?;
        Ok(outcome)
    }
}

/// Acquires a permit, waiting if necessary. The caller must hold the internal lock.
async fn lease(context: &AcquireContext<'_>) -> Result<Outcome, Error> {
    let permits = match context.mode {
        Mode::Permit { of } => of.get() as usize,
        Mode::Exclusive | Mode::Shared => 1,
    };
    let leases = format!("{}/leases", context.parent);
    let claim = context.enqueue(&leases, LEASE, Number::Next).await?;

    loop {
        let Some((view, watch)) = context.list_and_watch(&leases, &[LEASE]).await? else {
            return Ok(Outcome::NodeGone);
        };
        let taken = view.queue.len();
        if view.queue.place(&claim.node.name).is_none() {
            return Ok(Outcome::NodeGone);
        }
        if taken <= permits {
            return Ok(Outcome::First(claim, view));
        }

        context.report_position(taken - permits);
        if !context.wait(watch).await {
            claim.give_up().await?;
            return Ok(Outcome::Denied);
        }
    }
}
