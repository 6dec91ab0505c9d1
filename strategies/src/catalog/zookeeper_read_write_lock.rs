//! `zookeeper-read-write-lock`: readers and writers in one queue.

use zookeeper_client::Error;

use crate::lock::{Mode, Modes};
use crate::strategy::Entry;
use crate::zookeeper::context::{AcquireContext, Outcome};
use crate::zookeeper::locks::{BASE, CLAIMS, Recipe, ZooKeeperStrategy};
use crate::zookeeper::node::Number;

pub(super) const ENTRY: Entry = Entry {
    name: "zookeeper-read-write-lock",
    summary: "Curator's InterProcessReadWriteLock: readers and writers in one queue of ephemeral \
        nodes",
    page: PAGE,
    claims: CLAIMS,
    build: |block| ZooKeeperStrategy::build(ReadWriteLock, block),
    ..BASE
};

const PAGE: &str = "\
Shared readers and exclusive writers wait in one queue, so neither starves the other. Exclusive requests take the write lock.

**On the wire.** Writers create `_c_<uuid>-__WRIT__<number>` and wait for their predecessor, as in `zookeeper-mutex`. Readers
create `_c_<uuid>-__READ__<number>` (`create2`, `getChildren`) and hold the lock if no writer precedes them. Otherwise they
watch the *first* writer with `getData` and repeat `getChildren` after the event, so a reader behind k writers wakes k times.
A writer that also takes the read lock creates a plain ephemeral node with its write node's number, to keep its position
after a downgrade. Release: `delete` (1 round trip). Read and write holds are counted separately. Everything else is as in
`zookeeper-mutex`.

**Based on.** `InterProcessReadWriteLock` of Apache Curator (5.9.1-SNAPSHOT, `88dee99a`), with the same differences as
`zookeeper-mutex`.

**Limitations.** Those of `zookeeper-mutex`. A reader that tries to upgrade blocks on its own lock until the acquire timeout.
Readers also get tokens, but only writers' tokens are useful for fencing.
";

const READ: &str = "__READ__";

const WRITE: &str = "__WRIT__";

const KINDS: [&str; 2] = [READ, WRITE];

#[derive(Clone)]
struct ReadWriteLock;

impl Recipe for ReadWriteLock {
    const REENTRANT: bool = true;

    const MODES: Modes = Modes::READ_WRITE;

    async fn take(&self, context: &AcquireContext<'_>) -> Result<Outcome, Error> {
        if context.mode == Mode::Shared {
            return read(context).await;
        }
        context.wait_until_first(context.parent, WRITE, &KINDS).await
    }
}

async fn read(context: &AcquireContext<'_>) -> Result<Outcome, Error> {
    let number = context.exclusive_node.map_or(Number::Next, Number::Of);
    let claim = context.enqueue(context.parent, READ, number).await?;
    loop {
        let view = context.list(context.parent, &KINDS).await?;
        let Some(place) = view.queue.place(&claim.node.name) else {
            return Ok(Outcome::NodeGone);
        };

        // A client that holds the write lock may read at once. Others wait for the writers ahead.
        let writer = match view.queue.first(WRITE) {
            Some(writer) if writer < place && context.exclusive_node.is_none() => writer,
            _ => return Ok(Outcome::First(claim, view)),
        };
        if !context.wait_for_node(context.parent, view.queue.at(writer), place).await? {
            claim.give_up().await?;
            return Ok(Outcome::Denied);
        }
    }
}
