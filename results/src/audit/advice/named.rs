//! The advice for each cause that a finding of an application names in one of its sentences.

use text::audit::Code;

use crate::audit::advice::cause::Cause;
use crate::audit::application::{
    CHECK_ACQUIRE, COMPARE, CREATED_ANEW, EARLY_EVICTION, EVICT, FAIL_CLOSED, FAILS_OPEN,
    IGNORES_TIMEOUT, LOCK_OR_UPDATE, MUTEX, NOT_ATOMIC, ONE_SCRIPT, OTHER_SETTINGS, SECOND_LOOK,
    SMOOTH, STEPS, UNGUARDED_REBUILD,
};
use crate::audit::property::Pair;

pub(super) const SAME_LOCK: Pair = [
    "Let every request that changes these rows take the same lock, named after the item and not after the action or the user.",
    "让所有修改这些数据的请求获取同一把锁，并按条目命名，而不是按操作或用户命名。",
];
const SET_ASIDE: Pair = [
    "Set aside an entry that fails repeatedly, acknowledge one whose order exists, and keep the consumer running after an error.",
    "把反复失败的消息移入死信队列，订单已存在时直接确认该消息，并让消费者在出错之后继续运行。",
];
const SET_TTL: Pair = [
    "Check the TTL and its unit, and that no limiter with another window shares the key or the store.",
    "检查 TTL 及其单位，并确认没有窗口不同的其他限流器共用该键或存储。",
];

/// The cause and the fix that go with a sentence of a finding.
#[rustfmt::skip]
pub(super) const CAUSES: &[(Code, Cause, Pair, Pair)] = &[
    (
        Code::NoLockCommand, Cause::NoLock,
        ["There is no lock, or it is local to one process.", "没有加锁，或锁只在进程内生效。"],
        LOCK_OR_UPDATE,
    ),
    (
        Code::KeysDiffer, Cause::DifferentLocks,
        ["The key names the user, the request or the instance, so the two requests do not exclude each other.", "锁的键包含用户、请求或实例，因此两个请求互不排斥。"],
        ["Lock what both requests change: the item for its stock, and the user for a limit per user.", "锁住两个请求共同修改的对象：库存按商品加锁，限购按用户加锁。"],
    ),
    (
        Code::ReleasedBeforeCommit, Cause::ReleaseBeforeCommit,
        ["The lock is inside the transaction.", "锁位于事务内部。"],
        ["Acquire before the transaction begins, and release after its commit.", "在事务开始之前加锁、提交之后释放。"],
    ),
    (
        Code::ReadBeforeAcquire, Cause::ReadBeforeAcquire,
        ["A value from before the lock is used, or the first read has fixed the snapshot of the transaction.", "使用了加锁之前读到的值，或第一次读取已经固定了事务的快照。"],
        ["Acquire first. Then begin the transaction, and read again.", "先加锁，再开始事务并重新读取。"],
    ),
    (
        Code::LocksDiffer, Cause::DifferentLocks,
        ["Two endpoints guard the same rows with different locks, so they do not exclude each other.", "两个接口用不同的锁保护同一批数据，因此互不排斥。"],
        SAME_LOCK,
    ),
    (
        Code::OnlyOneLocks, Cause::OneSideLocks,
        ["Two endpoints use the same rows, and only one of them locks.", "两个接口使用同一批数据，却只有一个加锁。"],
        SAME_LOCK,
    ),
    (Code::WroteAfterTimeout, Cause::IgnoresTimeout, IGNORES_TIMEOUT, CHECK_ACQUIRE),
    (Code::WroteAfterError, Cause::FailsOpen, FAILS_OPEN, FAIL_CLOSED),
    (
        Code::RemovedForeignLock, Cause::NoOwnerCheck,
        ["The release also runs after a failed acquire, and does not check the owner.", "加锁失败后仍会执行释放，且释放时不校验持有者。"],
        ["Acquire before the try block, and release with a script that compares the owner.", "在 try 块之前加锁，并用校验持有者的脚本释放。"],
    ),
    (
        Code::LockWithoutTtl, Cause::NoTtl,
        ["The lock has no lease, so only its holder can remove it.", "锁没有租约，只有持有者才能删除它。"],
        ["Acquire with SET key owner NX PX lease.", "用 SET key owner NX PX lease 加锁。"],
    ),
    (
        Code::NoLimiterCommand, Cause::CountsPerInstance,
        ["Each instance counts by itself, so the quota grows with their number.", "每个实例各自计数，限额随实例数成倍增加。"],
        ["Count in Redis, with one Lua script.", "在 Redis 中计数：使用一个 Lua 脚本。"],
    ),
    (Code::ReadsThenCounts, Cause::CheckThenCount, NOT_ATOMIC, ONE_SCRIPT),
    (
        Code::MoreThanInSequence, Cause::CheckThenCount,
        NOT_ATOMIC,
        ["Check and count in one step: one Lua script, or one UPDATE with a condition.", "一步完成检查和计数：使用一个 Lua 脚本，或一条带条件的 UPDATE。"],
    ),
    (
        Code::InstancesCountApart, Cause::CountsPerInstance,
        ["Each instance counts in its own memory or under its own key, so the quota grows with their number.", "每个实例在自己的内存或键中计数，限额随实例数成倍增加。"],
        ["Let all instances count on one server, under the same key.", "让所有实例在同一服务器的同一个键中计数。"],
    ),
    (
        Code::QuotaShared, Cause::SharedQuota,
        ["The key does not tell clients apart. Many libraries use the address by default, and behind a proxy all clients have the same one.", "限流的键没有区分客户端。许多库默认按地址限流，而经过代理后所有客户端的地址都相同。"],
        ["Put the user in the key, or declare `per: address` or `per: everyone`.", "把用户加入键中，或声明 `per: address` 或 `per: everyone`。"],
    ),
    (
        Code::CountsTwice, Cause::CountsTwice,
        ["Two limiters use the same key, or one is applied twice.", "两个限流器使用了同一个键，或同一个限流器被执行了两次。"],
        ["Apply each limiter once, with a key prefix of its own.", "每个限流器只执行一次，并使用各自的键前缀。"],
    ),
    (
        Code::CounterExpiresEarly, Cause::ShortCounterTtl,
        ["The TTL of the counter is shorter than the window, so the limiter forgets a user too soon.", "计数器的 TTL 短于窗口，限流器过早忘记了用户。"],
        SET_TTL,
    ),
    (
        Code::CounterExpiresLate, Cause::LongCounterTtl,
        ["The TTL of the counter is longer than the window.", "计数器的 TTL 长于窗口。"],
        SET_TTL,
    ),
    (
        Code::LimitedRequestsCount, Cause::CountsLimited,
        ["A limited request is counted too, or renews the TTL, so a client that retries is never admitted.", "被限流的请求也被计数，或会刷新 TTL，因此不断重试的客户端永远得不到放行。"],
        ["Count only admitted requests and set the TTL once, or declare `counts-limited: true`.", "只对放行的请求计数，且只设置一次 TTL；或声明 `counts-limited: true`。"],
    ),
    (Code::CounterLostTtl, Cause::CounterLosesTtl, CREATED_ANEW, ONE_SCRIPT),
    (Code::RefillsInSteps, Cause::RefillsInSteps, STEPS, SMOOTH),
    (Code::Declared, Cause::OtherSettings, OTHER_SETTINGS, COMPARE),
    (
        Code::LimitsNoMore, Cause::NoReconnect,
        ["Its client does not connect again, or the limiter stays in its fallback.", "客户端没有重新连接，或限流器一直停留在降级状态。"],
        ["Let the client reconnect, and try the server again after a failure.", "让客户端自动重连，并在失败之后重新尝试服务器。"],
    ),
    (
        Code::LimiterHangs, Cause::NoRequestTimeout,
        ["The client queues or retries commands while it is disconnected.", "客户端在断开期间把命令排队或不断重试。"],
        ["Give the commands of the limiter a short timeout, and decide whether to admit requests after it.", "为限流器的命令设置较短的超时，并决定超时之后是否放行。"],
    ),
    (
        Code::EvictsBeforeCommit, Cause::EvictsBeforeCommit,
        EARLY_EVICTION,
        ["Evict after the commit.", "在提交之后清除缓存。"],
    ),
    (
        Code::EntryNotEvicted, Cause::NotEvicted,
        ["The update evicts nothing, or another key.", "更新没有清除缓存，或清除的是另一个键。"],
        EVICT,
    ),
    (
        Code::StaleOnOneInstance, Cause::EvictsOneInstance,
        ["Each instance has a cache of its own, and an update evicts only one.", "每个实例各有一份缓存，而更新只清除了其中一份。"],
        ["Publish evictions to all instances, or use only a shared cache.", "把清除操作通知所有实例，或只使用共用的缓存。"],
    ),
    (
        Code::FreshLater, Cause::EvictsLate,
        ["The entry is evicted or expires only some time after the reply.", "缓存项要到响应之后一段时间才被清除或过期。"],
        ["Evict between the commit and the reply, or allow that time in `stale-for`.", "在提交之后、响应之前清除缓存，或用 `stale-for` 允许这段时间。"],
    ),
    (Code::RebuildsInOneInstance, Cause::UnguardedRebuild, UNGUARDED_REBUILD, MUTEX),
    (
        Code::RebuildsInEachInstance, Cause::LocalLock,
        ["The lock is local to one process.", "锁只在进程内生效。"],
        ["Use a lock that all instances share, or set `allowed` to the number of instances.", "使用所有实例共用的锁，或把 `allowed` 设为实例数。"],
    ),
    (Code::NoSecondLook, Cause::NoSecondLook, SECOND_LOOK, MUTEX),
    (
        Code::RepeatsWrite, Cause::BlockedQueue,
        ["The consumer retries one entry, and fails on it every time.", "消费者不断重试同一条消息，每次都会失败。"],
        SET_ASIDE,
    ),
    (
        Code::ListBacksUp, Cause::BlockedQueue,
        ["The consumer has stopped, or fails on the first entry every time, so all later orders wait.", "消费者已经停止，或每次都在第一条消息上失败，之后的订单都只能等待。"],
        SET_ASIDE,
    ),
    (
        Code::ErrorOnlyInRace, Cause::ErrorInRace,
        ["A conflict between two requests, such as a duplicate key, a deadlock or a busy lock, is not handled.", "两个请求之间的冲突（如唯一键重复、死锁或锁被占用）没有得到处理。"],
        ["Retry after such a conflict, or keep the requests apart with a lock. If the reply is intended, declare it as `busy` or `refused`.", "遇到这类冲突时重试，或用锁把请求隔开。若该响应是有意的，请把它声明为 `busy` 或 `refused`。"],
    ),
    (
        Code::SurvivesOnlyLateWrite, Cause::StampAfterQuery,
        ["The time, version or lock that marks a value as current is taken after the query, so it also marks a row that has changed since.", "用于标记数据为最新的时间、版本号或锁是在查询之后才获取的，因此此后已被修改的数据也被标记为最新。"],
        ["Take it before the query, or read a version from the row itself.", "在查询之前获取它，或直接读取该行自身的版本号。"],
    ),
    (
        Code::PendingEntry, Cause::PendingEntry,
        ["An entry was delivered and not acknowledged, and nobody reads it again.", "消息已投递但未确认，之后没有消费者再读取它。"],
        ["Read the pending entries at start-up, and claim those of dead consumers with XAUTOCLAIM. If that takes longer than `settle`, raise it.", "启动时先读取待处理消息，并用 XAUTOCLAIM 接管已退出消费者的消息；若接管耗时超过 `settle`，请调大它。"],
    ),
    (
        Code::UnitsUnsold, Cause::UnitNotReturned,
        ["The unit is taken before its order is stored, and nothing returns it if the request ends in between.", "先扣库存、后保存订单，请求在两步之间中止时没有任何机制退回库存。"],
        ["Store the deduction and its order in one atomic step, or return units that have no order after some time.", "在一个原子步骤中完成扣减和下单，或定期退回没有订单的库存。"],
    ),
    (
        Code::BuyerLockedOut, Cause::MarkNotRemoved,
        ["The user is marked as a buyer before their order is stored, and nothing removes the mark.", "保存订单之前就把用户标记为已购买，之后没有任何机制清除该标记。"],
        ["Let the mark expire until the order is stored, or decide by the stored orders.", "订单保存之前给该标记设置过期时间，或以已保存的订单为准。"],
    ),
];
