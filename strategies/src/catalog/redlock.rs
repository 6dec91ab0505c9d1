//! `redlock`: a lock that must be acquired on a majority of independent servers within its lease.

use crate::redis::redlock::recipe::Recipe;
use crate::redis::redlock::{BASE, build};
use crate::strategy::Entry;

pub(super) const ENTRY: Entry = Entry {
    name: "redlock",
    summary: "the Redlock algorithm of the Redis documentation: a majority of independent servers",
    page: PAGE,
    build: |block| build(block, Recipe::CORRECT),
    ..BASE
};

const PAGE: &str = "\
The algorithm in the Redis documentation: a lock on several independent servers that tolerates the failure of a minority.

**On the wire.** Acquire: `SET key owner NX PX milliseconds` on every node, with a new owner value per attempt. It succeeds
if a majority of *all* nodes (3 of 5) accept and the validity (lease minus elapsed time minus drift, on the monotonic clock)
is positive. Release or failed attempt: `EVALSHA` of a compare-and-delete script on every node, including those that appeared
to fail. Extend: `EVALSHA` of a script that resets the TTL on every node where the owner matches; it succeeds if a majority
accept within the new validity, at most `extensions` times. With `fan-out: parallel`, each step takes as long as the slowest
node (1 round trip, or 2 for a failed attempt); with `sequential`, the sum over all nodes. A node that does not reply within
`node-timeout` is not counted. Waiters retry after a random delay.

**Based on.** The Redis page on distributed locks. It waits for all nodes like redsync (v4.17.0), and takes its drift
allowance from the reference implementations. Retry delays differ from the libraries' 50 to 300 ms, to be comparable with the
other strategies. The connection to a slow node is kept open, because an unlock on another connection could overtake the
request it undoes. For the same reason, each worker has its own connections.

**Not supported.** Multi-key locks as in node-redlock, and different strategies on the same key.

**Limitations.** Mutual exclusion depends on timing assumptions. A holder paused beyond its lease overlaps with the next
holder (Kleppmann 2016), and there is no fencing token to detect it. If a node of a bare majority restarts without its data,
or its clock jumps forward, a second client can acquire the lock. A broken connection may deliver a `SET` after the unlock,
leaving that node locked until the key expires. Concurrent clients may split the vote so that none succeeds, and there is no
fairness. With a majority of nodes down, every acquire fails with an error rather than a denial.

**Node restarts.** A node that lost its data is safe if it stays down longer than the longest lease. Extending does not
restore lost keys, so rolling restarts erode a holder's majority. `set-nx-on-extend: true` restores them, like redsync's
`WithSetNXOnExtend`.
";
