//! `zookeeper-mutex`: a queue of ephemeral nodes, each waiter behind its predecessor.

use zookeeper_client::Error;

use crate::calibration::Calibration;
use crate::options;
use crate::strategy::{BackendKind, Entry, Role};
use crate::zookeeper::locks::{CLAIMS, Recipe, ZooKeeperStrategy};
use crate::zookeeper::options::SessionOptions;
use crate::zookeeper::turn::{Outcome, Turn};

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = Entry {
    name: "zookeeper-mutex",
    summary: "a queue of ephemeral nodes, each waiter behind its predecessor: Curator's InterProcessMutex",
    page: PAGE,
    role: Role::Lock,
    claims: CLAIMS,
    renews: true,
    needs: &[BackendKind::ZooKeeper],
    commands: |_| &[],
    one_process: false,
    calibration: Some(Calibration {
        original: "Curator 5.9.0",
        own_locks: 1.7,
        one_lock: 1.6,
        measured: "2026-12-17, 2 shared cores",
    }),
    schema: options::schema::<SessionOptions>,
    build: |block| {
        let session: SessionOptions = options::read(block)?;
        session.validate()?;
        let options = options::filled(&session);
        Ok(Box::new(ZooKeeperStrategy { recipe: Mutex, session, options }))
    },
};

const PAGE: &str = "\
The lock of the ZooKeeper recipes as Curator builds it: whoever wants it puts a numbered node into a queue, the lowest number
holds, and each of the others waits for the node right before its own. One release wakes one waiter. All workers of an instance
share one session; a node lives as long as its session, which the client keeps alive by itself, so there is no lease to renew
and any lease policy is accepted.

**On the wire.** Acquire: `create2` of the ephemeral, sequential node `/<key>/_c_<uuid>-lock-<number>`, then `getChildren`
without a watch: 2 round trips when the lock is free. When it is not, `getData` with a watch on the predecessor (never
`exists`, which would leave a watch on a node that is gone), the event, and `getChildren` again: 4. If the parent is missing,
`exists` from it up to the root and `createContainer` for each missing one, then `create2` again. Release: `delete`, 1. A caller
that holds the lock takes it again, and gives that back, without a request. Giving up: `delete` of its own node, and the watch
is taken away in the background. A node whose creation was not answered is looked for by its uuid; what cannot be deleted now is
deleted in the background until it is gone.

**Follows.** Apache Curator (5.9.1-SNAPSHOT, `88dee99a`) `InterProcessMutex`: names, order (text after the last `lock-`),
requests, retries (`ExponentialBackoffRetry`), connection states. Our tests hold it against Curator 5.9.0: each keeps the other
out, and the server receives as many requests from either. Departs from it where its client library differs: a broken
connection is noticed after three fifths of the session timeout without an answer (two where the server granted less than was
asked for) and not after two thirds; a request waits for
the next connection and does not fail at once; a waiter that gives up takes its watch along, where the original leaves it until
it fires. The fencing token, which the original does not have, is the `czxid` of the node: it comes with the answer to `create2`,
and rises even when the container is deleted in between and numbers begin again.

**Does not promise.** A holder that is paused or cut off for longer than its session loses the lock and is told, if at all, only
when it wakes: until then two hold it, and only a fence at the resource helps. With `loss-policy: suspended` a holder is told
as soon as the connection breaks, with `lost` only when the session must be thought to have ended, up to 7/5 of its timeout after
the last answer, when the server may have given the lock away. After a holder's death the lock stays taken for the session
timeout that the server granted, and up to one tick more. Re-entry counts per caller and key. The number of a node has 32 bits
and a sign: after 2147483647 the order breaks. Empty containers stay until the server deletes them, once a minute.

**A defect of the original that ours has too.** If the servers take longer to write a node than the client waits for any answer, both look
for the node at the next server, do not find it yet, and create another. In the end there are two. Nobody deletes the spare one: it
blocks the queue until the session ends. Slow disks with short sessions do that (`a_slow_ensemble_gets_a_second_node_from_curator_and_from_ours`
in `strategies/tests/zookeeper_curator.rs`).
";

/// What the names of nodes in the queue end with, before the number.
const KIND: &str = "lock-";

#[derive(Clone)]
struct Mutex;

impl Recipe for Mutex {
    const REENTRANT: bool = true;

    async fn take(&self, turn: &Turn<'_>) -> Result<Outcome, Error> {
        turn.lead(turn.parent, KIND, &[KIND]).await
    }
}
