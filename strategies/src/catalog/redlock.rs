//! `redlock`: one lock on several independent servers, held by who holds a majority of them in time.

use crate::redis::redlock::recipe::Recipe;
use crate::redis::redlock::{build, entry};
use crate::strategy::Entry;

/// The entry of the catalogue.
pub(super) const ENTRY: Entry = entry(
    "redlock",
    "a majority of independent Redis servers, in time: the algorithm of the Redis documentation",
    PAGE,
    |block| build(block, Recipe::RIGHT),
);

const PAGE: &str = "\
The algorithm of the Redis documentation: a lock on several independent servers, of which a minority may be dead.

**On the wire.** Acquire: `SET key owner NX PX milliseconds` on every node. The lock is granted if a majority of *all*
nodes (3 of 5) took it and there is validity left: lease - elapsed - drift, on the monotonic clock. Otherwise, and to release,
`EVALSHA` of a script on every node, also on those that seemed to fail, that deletes the key only if it still holds the
owner value, which is another for each try. Extend: `EVALSHA` of a script on every node that sets a new time to live under the same
condition; it counts if a majority agreed before the new validity is over, as often as `extensions` allows. With
`fan-out: parallel` each of them takes as long as the slowest node (1 round trip, 2 for a try in vain), with `sequential` as long
as all together. A node that has not answered within `node-timeout` does not count. A waiter tries again after a drawn pause.

**Follows.** The Redis page on distributed locks, and redsync (v4.17.0) in waiting for all nodes. The allowance for drift is not
on that page: it is that of the reference implementations. Departs from the libraries in its pauses (they: 50 to 300 ms), so
that it compares with the other locks here, and in what happens to a late node: its connection is kept, because what is
sent on another could overtake the request that it takes back. For the same reason each worker has its own connections.

**Cannot be configured.** Several keys under one lock, as node-redlock has them: a lock is one key. Locks of different kinds on one key: all who
want it use the same strategy.

**Does not promise.** Exclusion beyond its assumptions about time. A holder that is paused past its lease goes on working beside
the next one (Kleppmann 2016), and there is no fencing token by which a resource could tell. A node that restarts without having kept its
data, or whose clock jumps ahead, forgets the lock: where the grant stood on a bare majority, a second one follows. A
connection that breaks may deliver a `SET` after the unlock; that node then stays taken until its key ends. Callers who come at once may divide the nodes so that nobody is granted the lock, and there is no order among waiters. With a majority of
nodes down nobody is granted anything: too few answers are an error, not a denial.

**Nodes that restart.** One that stays away for longer than any lease after it lost its data lets in no second holder. Extending does not bring
back the key of a node that lost it, so that nodes which restart one after the other use up the majority under a holder; with
`set-nx-on-extend: true` it does, as with redsync's `WithSetNXOnExtend`.
";
