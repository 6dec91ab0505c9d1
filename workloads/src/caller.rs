//! Client behaviour: whether the code under the lock checks its lease, and the mistakes that it makes
//! around a correct lock.

/// What a client does around its lock. One that makes a mistake checks nothing.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Caller {
    /// Checks nothing.
    Naive,
    /// Checks before each write that its lease has not expired.
    Deadline,
    /// Checks that too, and that the client library has not reported the lease lost.
    LostSignal,
    /// Releases the lock before its write is committed.
    ReleaseBeforeCommit,
    /// Reads in its transaction before it acquires the lock.
    SnapshotBeforeLock,
}

impl Caller {
    /// Every client behaviour.
    pub const ALL: [Self; 5] = [
        Self::Naive,
        Self::Deadline,
        Self::LostSignal,
        Self::ReleaseBeforeCommit,
        Self::SnapshotBeforeLock,
    ];

    /// The name used in scenarios and results.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Naive => "naive",
            Self::Deadline => "deadline",
            Self::LostSignal => "lost-signal",
            Self::ReleaseBeforeCommit => "release-before-commit",
            Self::SnapshotBeforeLock => "snapshot-before-lock",
        }
    }

    /// The caller with this `name`.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|caller| caller.name() == name)
    }

    /// Whether it checks its lease before each write.
    pub const fn checks_lease(self) -> bool {
        matches!(self, Self::Deadline | Self::LostSignal)
    }

    /// Whether it misuses its lock.
    pub const fn makes_mistake(self) -> bool {
        matches!(self, Self::ReleaseBeforeCommit | Self::SnapshotBeforeLock)
    }

    /// One line, for `lockbench list`.
    pub const fn summary(self) -> &'static str {
        match self {
            Self::Naive => "never rechecks the lock after acquiring it",
            Self::Deadline => "checks before each write that its lease has not expired",
            Self::LostSignal => {
                "checks before each write that its lease has not expired and no lock loss was \
                 signalled"
            }
            Self::ReleaseBeforeCommit => "releases the lock before its write is committed",
            Self::SnapshotBeforeLock => "reads in its transaction before it acquires the lock",
        }
    }

    /// For `lockbench explain` and the docs (Markdown); `None` if the summary says it all.
    pub const fn page(self) -> Option<&'static str> {
        match self {
            Self::Naive | Self::Deadline | Self::LostSignal => None,
            Self::ReleaseBeforeCommit => Some(RELEASE_BEFORE_COMMIT),
            Self::SnapshotBeforeLock => Some(SNAPSHOT_BEFORE_LOCK),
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
