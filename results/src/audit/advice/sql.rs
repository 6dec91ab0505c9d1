//! Causes and fixes for a lock in a database.

use text::audit::Code;

use crate::audit::advice::cause::Cause;
use crate::audit::advice::specific::Specific;
use crate::audit::property_id::PropertyId;

/// The first entry that fits is shown. If none fits, the advice for any backend applies.
#[rustfmt::skip]
pub(super) const SQL: &[Specific] = &[
    Specific {
        id: Cause::SharedConnection,
        properties: &[PropertyId::ExclusionThreads],
        fits: |seen| seen.locks_session(),
        cause: ["The server's lock belongs to a connection and is reentrant, and two threads use the same connection.", "服务端的锁属于连接且可重入，而两个线程使用了同一个连接。"],
        fix: ["Give each hold a connection of its own, and keep it out of the pool until the release.", "每次持锁独占一个连接，释放之前不要把它归还连接池。"],
    },
    Specific {
        id: Cause::CheckThenWrite,
        properties: &[PropertyId::ExclusionRace, PropertyId::AcquireDelayed],
        fits: |seen| seen.sent(&["SELECT"]) && seen.sent(&["UPDATE", "INSERT", "DELETE"]),
        cause: ["One statement reads the lock's row, and another writes it without checking it again.", "一条语句读取锁记录，另一条语句写入时没有再次检查。"],
        fix: ["Acquire with an INSERT on a unique key, or an UPDATE whose WHERE clause requires a free lock, and check the number of affected rows.", "用带唯一键的 INSERT，或在 WHERE 条件中要求锁空闲的 UPDATE 加锁，并检查受影响的行数。"],
    },
    Specific {
        id: Cause::ClientClock,
        properties: &[PropertyId::LeaseClock],
        fits: |_| true,
        cause: ["The statements contain times from the client's clock.", "语句中使用了客户端的系统时间。"],
        fix: ["Compute and compare expiry times in the database, as ShedLock does with usingDbTime().", "在数据库中计算和比较过期时间，例如使用 ShedLock 的 usingDbTime()。"],
    },
    Specific {
        id: Cause::MatchesLaterRow,
        properties: &[PropertyId::ReleaseLate, PropertyId::ReleaseDelayed, PropertyId::AcquireDenied],
        fits: |seen| seen.sent(&["UPDATE", "DELETE"]),
        cause: ["The statement that releases the lock also matches the row of a later holder.", "释放锁的语句也会匹配到后来持有者的记录。"],
        fix: ["Store a new random owner with each acquisition, and put it in the WHERE clause of the release.", "每次加锁写入新的随机持有者标识，并把它加入释放语句的 WHERE 条件。"],
    },
    Specific {
        id: Cause::OpenTransaction,
        properties: &[PropertyId::LeaseCrash, PropertyId::AcquireTimeout],
        fits: |seen| seen.has(&[Code::BlockedBySilence]) || seen.has(&[Code::NoAnswer]) && seen.sent(&["COMMIT"]),
        cause: ["The lock's row is written in a transaction. Until its COMMIT arrives, the row lock blocks every other attempt, whatever the lease and the timeout.", "锁记录是在事务中写入的。在 COMMIT 到达之前，行锁会阻塞其他所有加锁尝试，与租约和超时无关。"],
        fix: ["Acquire, renew and release with one statement each, in autocommit mode. If you need the transaction, limit idle connections with wait_timeout or idle_in_transaction_session_timeout.", "加锁、续期和释放各用一条语句，并使用自动提交。如果必须使用事务，请用 wait_timeout 或 idle_in_transaction_session_timeout 限制空闲连接。"],
    },
    Specific {
        id: Cause::MergedNames,
        properties: &[PropertyId::ExclusionKeys],
        fits: |seen| seen.has(&[Code::SimilarKeys]),
        cause: ["The column for the name is too short, or its collation ignores case or accents, as MySQL's default does.", "保存锁名的列太短，或其排序规则不区分大小写或重音（如 MySQL 的默认排序规则）。"],
        fix: ["Give the column a binary collation such as utf8mb4_bin, and store a SHA-256 hash of a name that may not fit.", "为该列使用 utf8mb4_bin 等二进制排序规则；锁名可能超长时，保存它的 SHA-256 哈希。"],
    },
    Specific {
        id: Cause::OverwritesRow,
        properties: &[PropertyId::ExclusionProcesses, PropertyId::ExclusionRace, PropertyId::AcquireDenied],
        fits: |seen| seen.has(&[Code::Overlap]) && seen.sent(&["INSERT", "UPDATE", "REPLACE"]),
        cause: ["The name has no unique key, the statement overwrites a held row, or its number of affected rows is ignored or counts matched rows.", "锁名上没有唯一键、语句覆盖了被持有的记录，或受影响的行数被忽略、统计的是匹配的行数。"],
        fix: ["Make the name the primary key, change the row only if its lease has ended, and succeed only if the row then has your owner.", "把锁名设为主键，仅在租约已结束时修改记录，且只有记录中的持有者是自己时才算加锁成功。"],
    },
    Specific {
        id: Cause::InexactRowLease,
        properties: &[PropertyId::LeaseLasts, PropertyId::LeaseEnds, PropertyId::LeaseCrash],
        fits: |seen| seen.sent(&["INSERT", "UPDATE", "DELETE"]),
        cause: ["The row has no end of its lease, its column has only whole seconds, or each client judges the row's age by its own lease.", "记录中没有租约的结束时间、该列只精确到秒，或各客户端用自己的租约判断记录是否过期。"],
        fix: ["Store NOW(3) plus the lease in a column with milliseconds, and let an acquire take over a row whose time has passed. If all clients have the same lease, declare one-lease: true.", "把 NOW(3) 加上租约保存到精确到毫秒的列中，并允许加锁时接管已过期的记录。如果所有客户端的租约相同，请声明 one-lease: true。"],
    },
    Specific {
        id: Cause::UnknownAsDenied,
        properties: &[PropertyId::AcquireLostReply, PropertyId::AcquireNoHold],
        fits: |seen| (seen.has_error() || seen.has(&[Code::ReplyLate])) && seen.sent(&["INSERT", "UPDATE"]),
        cause: ["A statement or a COMMIT whose reply is lost is taken for a denial, although it has written the row. Further attempts fail on that row.", "响应丢失的语句或 COMMIT 被当作加锁被拒绝，而它其实已经写入了记录，之后的尝试都因这条记录而失败。"],
        fix: ["Take only a duplicate key for a denial. After any other error, read the row's owner or delete the row with your owner, and report the error.", "只把主键冲突当作加锁被拒绝。遇到其他错误时，读取记录的持有者，或删除持有者是自己的记录，并报告错误。"],
    },
    Specific {
        id: Cause::WrongConnection,
        properties: &[
            PropertyId::AcquireAfterError,
            PropertyId::ReleaseFrees,
            PropertyId::ServersReconnect,
            PropertyId::ServersRestart,
        ],
        fits: |seen| seen.locks_session(),
        cause: ["The release runs on another connection than the acquire, or a connection returns to its pool while it may hold the lock.", "释放与加锁使用了不同的连接，或连接在可能仍持有锁时被归还连接池。"],
        fix: ["Keep one connection from the acquire to the release, and close it after any error.", "从加锁到释放使用同一个连接，出现任何错误后都关闭它。"],
    },
    Specific {
        id: Cause::ReleaseMissesKey,
        properties: &[PropertyId::ReleaseFrees],
        fits: |_| true,
        cause: ["The release is not committed, or its WHERE clause does not match the row of the acquire.", "释放没有提交，或其 WHERE 条件与加锁写入的记录不匹配。"],
        fix: ["Release with the name and the owner of the acquire, in a transaction of its own, and check the number of affected rows.", "使用加锁时的锁名和持有者标识，在单独的事务中释放，并检查受影响的行数。"],
    },
    Specific {
        id: Cause::IgnoresReleaseResult,
        properties: &[PropertyId::ReleaseTruthful],
        fits: |seen| seen.has(&[Code::FalselyRemoved, Code::FalselyNotHeld]),
        cause: ["The release ignores the number of affected rows, or the result of the server's function.", "释放时忽略了受影响的行数或服务端函数的返回值。"],
        fix: ["Report success only if the statement removed your own lock. Otherwise return false or throw, because the work was not protected.", "仅在语句确实删除了自己的锁时报告成功。否则返回 false 或抛出异常，因为业务操作已不受锁保护。"],
    },
    Specific {
        id: Cause::UncheckedRenewal,
        properties: &[PropertyId::RenewalLost],
        fits: |seen| seen.sent(&["UPDATE", "INSERT"]),
        cause: ["The statement that renews the lease also matches a row that has expired, or has a new holder.", "续期的语句也会匹配到已过期或已有新持有者的记录。"],
        fix: ["Put the acquisition's owner and the unexpired lease in its WHERE clause, and stop if it affects no row.", "在 WHERE 条件中同时要求持有者是本次加锁的标识且租约未过期；没有记录受影响时停止续期。"],
    },
    Specific {
        id: Cause::TokenNotCounted,
        properties: &[PropertyId::TokensIncrease, PropertyId::TokensIdle, PropertyId::TokensRace],
        fits: |_| true,
        cause: ["The token is not taken by the statement that acquires, or its counter is deleted with the row.", "令牌不是由加锁的那条语句生成的，或计数器随记录一起被删除。"],
        fix: ["Keep the row after a release, and increment a column of it in the statement that acquires.", "释放后保留记录，并在加锁的语句中递增其中的一列。"],
    },
    Specific {
        id: Cause::NoReconnect,
        properties: &[PropertyId::ServersReconnect, PropertyId::ServersRestart],
        fits: |_| true,
        cause: ["The client keeps one connection for ever, or returns a broken one to its pool.", "客户端始终使用同一个连接，或把已断开的连接归还连接池。"],
        fix: ["Borrow a connection for each statement from a pool that validates it, and discard it after an error.", "每条语句都从会校验连接的连接池中借用连接，出错后将其丢弃。"],
    },
    Specific {
        id: Cause::MissedWakeUp,
        properties: &[PropertyId::AcquireHandoff],
        fits: |_| true,
        cause: ["A waiter does not try again, or repeats its attempt in one transaction and so keeps reading an old snapshot.", "等待者没有重试，或在同一个事务中重试，因而一直读到旧的快照。"],
        fix: ["Try again at short intervals until the timeout, each time in a new transaction.", "在超时之前以较短的间隔重试，每次都使用新的事务。"],
    },
];
