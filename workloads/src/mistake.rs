//! Mistakes of the code around a correct lock. They are further values of the `callers` axis, whose
//! released type, [`Caller`](crate::caller::Caller), cannot grow.

/// A mistake of a client that otherwise behaves as `Caller::Naive`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Mistake {
    /// It releases the lock before its write is committed.
    ReleaseBeforeCommit,
    /// Its transaction reads before it acquires the lock.
    SnapshotBeforeLock,
}

impl Mistake {
    /// Every mistake.
    pub const ALL: &[Self] = &[Self::ReleaseBeforeCommit, Self::SnapshotBeforeLock];

    /// The name used in scenarios and results.
    pub const fn name(self) -> &'static str {
        match self {
            Self::ReleaseBeforeCommit => "release-before-commit",
            Self::SnapshotBeforeLock => "snapshot-before-lock",
        }
    }

    /// The mistake of the caller `name`, if it makes one.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|mistake| mistake.name() == name)
    }

    /// One line, for `lockbench list`.
    pub const fn summary(self) -> &'static str {
        match self {
            Self::ReleaseBeforeCommit => "releases the lock before its write is committed",
            Self::SnapshotBeforeLock => "reads in its transaction before it acquires the lock",
        }
    }

    /// For `lockbench explain` and the docs (Markdown).
    pub const fn page(self) -> &'static str {
        match self {
            Self::ReleaseBeforeCommit => RELEASE_BEFORE_COMMIT,
            Self::SnapshotBeforeLock => SNAPSHOT_BEFORE_LOCK,
        }
    }
}

const RELEASE_BEFORE_COMMIT: &str = "\
Models a lock inside a `@Transactional` method: `unlock()` runs in its `finally` block, and the commit after it has returned.
With a SQL store the client releases between its last statement and `COMMIT`. With the Redis store it releases all its locks
before its first write. The lock stays exclusive, but the next holder reads the old value.

Between release and commit the client pauses for 2 ms plus three times the duration of the release, so that the next holder
gets to read. In an application the gap is usually shorter, and the anomalies are rarer. The fix is to lock outside the
transaction. It does not apply to a row lock in the same transaction, which the commit releases.
";

const SNAPSHOT_BEFORE_LOCK: &str = "\
Models a transaction that reads something before it acquires the lock, and commits before it releases. Under REPEATABLE READ
the first read fixes the snapshot, so the read under the lock returns old stock. MySQL then loses updates. PostgreSQL, and
MariaDB with `innodb_snapshot_isolation`, reject the write instead. READ COMMITTED, the default of PostgreSQL, is not affected.

The fix is to begin the transaction after the acquisition. It needs a SQL store.
";
