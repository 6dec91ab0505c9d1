//! `zookeeper-semaphore`: so many at once, in the order in which they came.

use zookeeper_client::Error;

use crate::lock::{Mode, Modes};
use crate::options;
use crate::strategy::{BackendKind, Entry, Role};
use crate::zookeeper::locks::{CLAIMS, Recipe, ZooKeeperStrategy};
use crate::zookeeper::node::Number;
use crate::zookeeper::options::SessionOptions;
use crate::zookeeper::turn::{Outcome, Turn};

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = Entry {
    name: "zookeeper-semaphore",
    summary: "so many permits, handed out in order by an inner lock: Curator's InterProcessSemaphoreV2",
    page: PAGE,
    role: Role::Lock,
    claims: CLAIMS,
    renews: true,
    needs: &[BackendKind::ZooKeeper],
    commands: |_| &[],
    one_process: false,
    calibration: None,
    schema: options::schema::<SessionOptions>,
    build: |block| {
        let session: SessionOptions = options::read(block)?;
        session.validate()?;
        let options = options::filled(&session);
        Ok(Box::new(ZooKeeperStrategy { recipe: Semaphore, session, options }))
    },
};

const PAGE: &str = "\
At most so many callers at once; how many is up to whoever asks, as in the original, where each client brings its own number. With
one permit it is a lock that does not count re-entry, Curator's `InterProcessSemaphoreMutex`: that is what it is for one who wants it
alone.

**On the wire.** Acquire: an inner lock `/<key>/locks` as in `zookeeper-mutex` (`create2`, `getChildren`); under it `create2` of
`/<key>/leases/_c_<uuid>-lease-<number>` and `getChildren` of the leases with a watch. If there are no more leases than permits,
the watch is taken away in the background, and the inner lock is given back (`delete`): 5 round trips and 1 in the background.
Otherwise each event of the leases brings another `getChildren`. Only the holder of the inner lock watches the leases, so there is
no herd, and everybody is served in order. Release: `delete` of the lease, 1. Everything else as in `zookeeper-mutex`.

**Follows.** Apache Curator (5.9.1-SNAPSHOT, `88dee99a`) `InterProcessSemaphoreV2`, with the departures of `zookeeper-mutex`.

**Does not promise.** Anything that `zookeeper-mutex` does not. All who ask pass the inner lock one after the other, also where
permits are free. A caller that asks twice takes two permits, or waits for itself.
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

    async fn take(&self, turn: &Turn<'_>) -> Result<Outcome, Error> {
        let locks = format!("{}/locks", turn.parent);
        let lock = match turn.lead(&locks, LOCK, &[LOCK]).await? {
            Outcome::First(lock, _) => lock,
            out => return Ok(out),
        };
        let outcome = lease(turn).await?;
        lock.give_up().await?;
        Ok(outcome)
    }
}

/// Takes a lease, or waits for one, while nobody else does.
async fn lease(turn: &Turn<'_>) -> Result<Outcome, Error> {
    let permits = match turn.mode {
        Mode::Permit { of } => of.get() as usize,
        Mode::Exclusive | Mode::Shared => 1,
    };
    let leases = format!("{}/leases", turn.parent);
    let claim = turn.stake(&leases, LEASE, Number::Next).await?;
    loop {
        let Some((view, watch)) = turn.look_and_watch(&leases, &[LEASE]).await? else {
            return Ok(Outcome::Displaced);
        };
        let taken = view.queue.len();
        if view.queue.place(&claim.node.name).is_none() {
            return Ok(Outcome::Displaced);
        }
        if taken <= permits {
            return Ok(Outcome::First(claim, view));
        }
        turn.waits_at(taken - permits);
        if !turn.wait(watch).await {
            claim.give_up().await?;
            return Ok(Outcome::Denied);
        }
    }
}
