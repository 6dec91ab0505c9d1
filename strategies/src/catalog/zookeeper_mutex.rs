//! `zookeeper-mutex`: a queue of ephemeral nodes in which each waiter watches its predecessor.

use zookeeper_client::Error;

use crate::calibration::Calibration;
use crate::strategy::Entry;
use crate::zookeeper::context::{AcquireContext, Outcome};
use crate::zookeeper::locks::{BASE, CLAIMS, Recipe, ZooKeeperStrategy};

pub(super) const ENTRY: Entry = Entry {
    name: "zookeeper-mutex",
    summary: "Curator's InterProcessMutex: a queue of ephemeral nodes; \
        each waiter watches its predecessor",
    page: PAGE,
    claims: CLAIMS,
    calibration: Some(Calibration {
        original: "Curator 5.9.0",
        own_locks: 1.7,
        one_lock: 1.6,
        measured: "2026-12-17, 2 shared cores",
    }),
    build: |block| ZooKeeperStrategy::build(Mutex, block),
    ..BASE
};

const PAGE: &str = "\
The ZooKeeper lock recipe as implemented by Curator. Each contender creates a sequential node. The lowest number holds the
lock, and each waiter watches its predecessor, so one release wakes one waiter. All workers of an instance share one session.
A node lives as long as that session, which the client keeps alive automatically, so any lease policy is accepted.

**On the wire.** Acquire: `create2` of the ephemeral sequential node `/<key>/_c_<uuid>-lock-<number>`, then `getChildren`
without a watch (2 round trips if the lock is free). A waiter adds `getData` with a watch on its predecessor, and
`getChildren` after the event (4 in total); `exists` would leave a watch on a deleted node. If the parent is missing, the
client calls `exists` up to the root, `createContainer` for each missing level, and `create2` again. Release: `delete` (1
round trip). Nested acquires and releases send nothing. On timeout, a waiter deletes its node and removes its watch in the
background. After an unanswered create, the client searches for the node by its UUID. Failed deletions are retried in the
background.

**Based on.** `InterProcessMutex` of Apache Curator (5.9.1-SNAPSHOT, `88dee99a`): names, ordering (by the text after the last
`lock-`), requests, retries (`ExponentialBackoffRetry`) and connection states. Tests verify mutual exclusion and request
counts against Curator 5.9.0. The underlying client library differs in three ways. It detects a broken connection after 3/5
of the session timeout (2/5 if the server negotiated a shorter timeout) instead of 2/3. Requests wait for reconnection
instead of failing immediately. A waiter that times out removes its watch, whereas upstream leaves it until it fires. The
fencing token, which Curator lacks, is the node's `czxid` from the `create2` reply. It increases even if the container is
deleted and sequence numbers restart.

**Limitations.** A holder that is paused or partitioned beyond its session loses the lock, and learns of it only on resuming,
if at all. Until then there are two holders, and only fencing protects the resource. With `loss-policy: suspended`, the
holder is notified as soon as the connection breaks. With `lost`, it is notified only when the session is presumed expired,
up to 7/5 of the timeout after the last reply, when another client may already hold the lock. After a holder crashes, the
lock stays held for the negotiated session timeout plus up to one tick. Reentrancy is per worker and key. Sequence numbers
are signed 32-bit integers, so ordering breaks after 2147483647. Empty containers remain until the server deletes them, once
a minute.

**Defect shared with upstream.** If the ensemble takes longer to write a node than the client waits for a reply, the client
searches the next server, does not find the node yet, and creates another. The orphaned node blocks the queue until the
session ends. Slow disks with short sessions trigger this (`both_clients_create_a_duplicate_node_on_a_slow_ensemble` in
`strategies/tests/zookeeper_curator.rs`).
";

/// The part of a queue node's name that precedes its sequence number.
const KIND: &str = "lock-";

#[derive(Clone)]
struct Mutex;

impl Recipe for Mutex {
    const REENTRANT: bool = true;

    async fn take(&self, context: &AcquireContext<'_>) -> Result<Outcome, Error> {
        context.wait_until_first(context.parent, KIND, &[KIND]).await
    }
}
