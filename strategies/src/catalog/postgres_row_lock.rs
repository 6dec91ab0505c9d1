//! `postgres-row-lock`: `SELECT … FOR UPDATE` in PostgreSQL.

use crate::sql::dialect::Dialect;
use crate::sql::row_lock::{BASE, build};
use crate::strategy::{BackendKind, Entry};

pub(super) const ENTRY: Entry = Entry {
    name: "postgres-row-lock",
    summary: "PostgreSQL row lock with SELECT ... FOR UPDATE, held by a transaction",
    page: PAGE,
    needs: &[BackendKind::Postgres],
    build: |block| build(Dialect::Postgres, block),
    ..BASE
};

const PAGE: &str = "\
The same lock as `mysql-row-lock`, on PostgreSQL. With `store: postgres` an order is written in the lock's
transaction.

**On the wire.** As `mysql-row-lock`, in 3 round trips. The acquire timeout is sent as `statement_timeout` and `lock_timeout`
for that statement. A second lock is acquired under a savepoint, so that its failure keeps the first. Locking a row writes to
it, so the commit waits for the disk even if nothing else has changed.

**Based on.** Row-level locks in the PostgreSQL manual.

**Limitations.** No fencing tokens, no lease and no guaranteed order of waiters. Every waiter occupies a connection. A paused
holder keeps the lock; a silently partitioned one keeps it until `idle_in_transaction_session_timeout` or the TCP timeout. A
holder learns of a closed connection only from its next statement. All locks of a worker are freed together by the last
release. A deadlock is detected after `deadlock_timeout`, 1 s by default. Above READ COMMITTED, the snapshot is taken before
the wait, so the server rejects a waiter's write to a row that the previous holder changed.
";
