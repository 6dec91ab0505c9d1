//! `zookeeper-read-write-lock`: readers and writers in one queue.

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
    name: "zookeeper-read-write-lock",
    summary: "readers and writers in one queue of ephemeral nodes: Curator's InterProcessReadWriteLock",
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
        Ok(Box::new(ZooKeeperStrategy { recipe: ReadWriteLock, session, options }))
    },
};

const PAGE: &str = "\
Readers share the lock, a writer has it alone, and all of them stand in one queue, so that neither starves the other. Who asks
for the lock exclusively is a writer.

**On the wire.** Writers as in `zookeeper-mutex`, with nodes called `_c_<uuid>-__WRIT__<number>`: each waits for whoever is right
before it. Readers are called `_c_<uuid>-__READ__<number>`: `create2` and `getChildren`, and the lock is theirs if no writer
stands before them. Otherwise `getData` with a watch on the *first* writer of the queue, the event, and `getChildren` again: a
reader behind k writers is woken k times. A writer that also reads makes a plain ephemeral node with the number of its own
writing node, so that it keeps its place when it stops writing. Release: `delete`, 1 round trip. Re-entry counts apart for
reading and for writing. Everything else as in `zookeeper-mutex`.

**Follows.** Apache Curator (5.9.1-SNAPSHOT, `88dee99a`) `InterProcessReadWriteLock`, with the departures of `zookeeper-mutex`.

**Does not promise.** Anything that `zookeeper-mutex` does not. A reader that wants to write waits for itself until its patience
runs out. Readers have tokens too, but only those of writers are of use to a fence.
";

const READ: &str = "__READ__";

const WRITE: &str = "__WRIT__";

const KINDS: [&str; 2] = [READ, WRITE];

#[derive(Clone)]
struct ReadWriteLock;

impl Recipe for ReadWriteLock {
    const REENTRANT: bool = true;

    const MODES: Modes = Modes::READ_WRITE;

    async fn take(&self, turn: &Turn<'_>) -> Result<Outcome, Error> {
        if turn.mode == Mode::Shared {
            return read(turn).await;
        }
        turn.lead(turn.parent, WRITE, &KINDS).await
    }
}

async fn read(turn: &Turn<'_>) -> Result<Outcome, Error> {
    let number = turn.alone.map_or(Number::Next, Number::Of);
    let claim = turn.stake(turn.parent, READ, number).await?;
    loop {
        let view = turn.look(turn.parent, &KINDS).await?;
        let Some(place) = view.queue.place(&claim.node.name) else {
            return Ok(Outcome::Displaced);
        };
        let writer = view.queue.first(WRITE).filter(|writer| *writer < place);
        let Some(writer) = writer.filter(|_| turn.alone.is_none()) else {
            return Ok(Outcome::First(claim, view));
        };
        if !turn.passes(turn.parent, view.queue.at(writer), place).await? {
            claim.give_up().await?;
            return Ok(Outcome::Denied);
        }
    }
}
