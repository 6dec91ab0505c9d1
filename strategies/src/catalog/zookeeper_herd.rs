//! `zookeeper-herd`: the queue of `zookeeper-mutex`, but every waiter watches the whole queue.

use zookeeper_client::Error;

use crate::strategy::Entry;
use crate::zookeeper::context::{AcquireContext, Outcome};
use crate::zookeeper::locks::{BASE, CLAIMS, Recipe, ZooKeeperStrategy};
use crate::zookeeper::node::Number;

pub(super) const ENTRY: Entry = Entry {
    name: "zookeeper-herd",
    summary: "zookeeper-mutex with the herd effect: all waiters watch the parent, so a release \
        wakes them all",
    page: PAGE,
    claims: CLAIMS,
    build: |block| ZooKeeperStrategy::build(Herd, block),
    ..BASE
};

const PAGE: &str = "\
The herd effect that the ZooKeeper recipes warn about, for comparison with `zookeeper-mutex`. It uses the same queue of
ephemeral sequential nodes, but each waiter watches the parent's children. Every arrival and release makes every waiter list
the children again: n events and n requests per release instead of one each.

**On the wire.** Acquire: `create2` of `/<key>/_c_<uuid>-lock-<number>`, then `getChildren` with a watch (2 round trips if
the lock is free). Each event triggers another `getChildren` with a watch. Release: `delete` (1 round trip). Reentrancy,
parent creation, protection and background deletion are as in `zookeeper-mutex`. A holder's last watch remains until the next
arrival or its own release triggers it.

**Based on.** The naive variant in the ZooKeeper recipes (3.10.0-SNAPSHOT, `53a78e36`), within the structure of Curator
(5.9.1-SNAPSHOT, `88dee99a`), which itself avoids this mistake.

**Limitations.** Those of `zookeeper-mutex`, and requests grow quadratically with the number of waiters. The workers of an
instance share one watch, so the server sends one event per instance, not per worker.
";

const KIND: &str = "lock-";

#[derive(Clone)]
struct Herd;

impl Recipe for Herd {
    const REENTRANT: bool = true;

    async fn take(&self, context: &AcquireContext<'_>) -> Result<Outcome, Error> {
        let claim = context.enqueue(context.parent, KIND, Number::Next).await?;
        loop {
            let Some((view, watch)) = context.list_and_watch(context.parent, &[KIND]).await? else {
                return Ok(Outcome::NodeGone);
            };
            match view.queue.place(&claim.node.name) {
                None => return Ok(Outcome::NodeGone),
                Some(0) => return Ok(Outcome::First(claim, view.watched_by(watch))),
                Some(place) => context.report_position(place),
            }
            if !context.wait(watch).await {
                claim.give_up().await?;
                return Ok(Outcome::Denied);
            }
        }
    }
}
