//! `zookeeper-herd`: the same queue, but everybody watches all of it.

use zookeeper_client::Error;

use crate::options;
use crate::strategy::{BackendKind, Entry, Role};
use crate::zookeeper::locks::{CLAIMS, Recipe, ZooKeeperStrategy};
use crate::zookeeper::node::Number;
use crate::zookeeper::options::SessionOptions;
use crate::zookeeper::turn::{Outcome, Turn};

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = Entry {
    name: "zookeeper-herd",
    summary: "the queue of zookeeper-mutex, but each waiter watches the parent: one release wakes them all",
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
        Ok(Box::new(ZooKeeperStrategy { recipe: Herd, session, options }))
    },
};

const PAGE: &str = "\
The mistake that the ZooKeeper recipes warn of, to be measured beside `zookeeper-mutex`: the same queue of ephemeral, sequential
nodes, but each waiter watches the children of the parent. Every arrival and every release is an event for every waiter, and each
of them then asks for all children again: n events and n requests per release, where the other lock has one of each.

**On the wire.** Acquire: `create2` of `/<key>/_c_<uuid>-lock-<number>`, then `getChildren` with a watch: 2 round trips when the
lock is free. Each event: `getChildren` with a watch again. Release: `delete`, 1. Re-entry, parents, protection and background
deletions as in `zookeeper-mutex`. A holder's last watch is left until the next arrival or its own release fires it.

**Follows.** The naive variant in the recipes of the ZooKeeper documentation (3.10.0-SNAPSHOT, `53a78e36`), in the frame of
Curator (5.9.1-SNAPSHOT, `88dee99a`), which does not do this.

**Does not promise.** Anything that `zookeeper-mutex` does not; and its requests grow with the square of the waiters. The workers
of an instance share one watch, so the server sends one event to each instance, not to each worker.
";

const KIND: &str = "lock-";

#[derive(Clone)]
struct Herd;

impl Recipe for Herd {
    const REENTRANT: bool = true;

    async fn take(&self, turn: &Turn<'_>) -> Result<Outcome, Error> {
        let claim = turn.stake(turn.parent, KIND, Number::Next).await?;
        loop {
            let Some((view, watch)) = turn.look_and_watch(turn.parent, &[KIND]).await? else {
                return Ok(Outcome::Displaced);
            };
            match view.queue.place(&claim.node.name) {
                None => return Ok(Outcome::Displaced),
                Some(0) => return Ok(Outcome::First(claim, view.watched_by(watch))),
                Some(place) => turn.waits_at(place),
            }
            if !turn.wait(watch).await {
                claim.give_up().await?;
                return Ok(Outcome::Denied);
            }
        }
    }
}
