//! `mysql-row-lock`: `SELECT … FOR UPDATE` in InnoDB.

use crate::sql::dialect::Dialect;
use crate::sql::row_lock::{BASE, build};
use crate::strategy::{BackendKind, Entry};

pub(super) const ENTRY: Entry = Entry {
    name: "mysql-row-lock",
    summary: "MySQL row lock with SELECT ... FOR UPDATE, held by a transaction",
    page: PAGE,
    needs: &[BackendKind::MySql],
    build: |block| build(Dialect::MySql, block),
    ..BASE
};

const PAGE: &str = "\
The pessimistic lock: a transaction locks one row, and waiters block on the server. The lock ends with the transaction or its
connection. It needs no renewal, so any lease policy is accepted. With `store: mysql` an order is written in
the same transaction, so a client that has lost the lock cannot commit.

**On the wire.** Each worker has its own connection, or with `connections: { pool: n }` borrows one for each transaction.
Acquire is `BEGIN` and `SELECT … FOR UPDATE`, with `NOWAIT` if the acquire
timeout is 0, and release is `COMMIT`: 3 round trips. The acquire timeout is sent as the time limit of the statement, because
`innodb_lock_wait_timeout` counts whole seconds; the session lifts that one. MySQL 5.7 has no `NOWAIT`, so there a timeout of 0
waits up to 10 ms. The rows are in a table that lockbench creates for each trial. The first use of a key in an instance looks
for its row, and inserts it if necessary.

**Based on.** Locking reads in the InnoDB manual, as used by JPA's `PESSIMISTIC_WRITE`.

**Limitations.** No fencing tokens, no lease and no guaranteed order of waiters. Every waiter occupies a connection. A paused
holder keeps the lock, and a silently partitioned one keeps it until `wait_timeout`, 8 hours by default. A holder learns of a
closed connection only from its next statement, so work outside the database is not protected. All locks of a worker share
one transaction and are freed together by the last release. InnoDB ends a deadlock at once by rolling back one transaction.
Replicas and the other primaries of a cluster do not see the lock.
";
