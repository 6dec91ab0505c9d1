//! The properties that an audit tests in an application, and the fix for each cause that it names.

use crate::audit::message::Code;
use crate::audit::property::{Pair, Property, inherent, required};
use crate::audit::property_id::PropertyId;

pub(super) const RACE: Pair = [
    "The check and the write of two requests are not kept apart.",
    "两个请求的检查和写入没有被隔开。",
];
const LOCK_OR_UPDATE: Pair = [
    "Hold one lock for the item from before the transaction until after its commit, or subtract with UPDATE … WHERE stock > 0 and check the affected rows.",
    "用该商品的同一把锁包住整个事务（从开始之前到提交之后），或用 UPDATE … WHERE stock > 0 扣减并检查受影响的行数。",
];
pub(super) const SAME_LOCK: Pair = [
    "Let every request that changes these rows take the same lock, named after the item and not after the action or the user.",
    "让所有修改这些数据的请求获取同一把锁，并按条目命名，而不是按操作或用户命名。",
];
const FAILS_OPEN: Pair = [
    "The code catches the error of the acquire, and continues without the lock.",
    "代码捕获了加锁时的异常，随后在没有锁的情况下继续执行。",
];
const FAIL_CLOSED: Pair = ["Reject the request if the acquire fails.", "加锁失败时拒绝请求。"];
const IGNORES_TIMEOUT: Pair = [
    "The result of the acquire is ignored, or the code continues after its timeout.",
    "忽略了加锁的返回值，或加锁超时后继续执行。",
];
const CHECK_ACQUIRE: Pair =
    ["Reject the request unless the acquire succeeded.", "加锁未成功就拒绝请求。"];
const PROTECT_ROWS: Pair = [
    "Protect the rows too: UPDATE … WHERE stock > 0 or a version column, and a unique key on item and user.",
    "同时保护数据本身：使用 UPDATE … WHERE stock > 0 或版本号，并在商品和用户上建唯一键。",
];

const NOT_ATOMIC: Pair = [
    "The limiter checks and counts in separate commands, so requests in between see the same count.",
    "限流器的检查和计数是两条命令，其间到来的请求看到的是同一个计数。",
];
const ONE_SCRIPT: Pair = [
    "Count, check and set the expiry in one Lua script.",
    "在同一个 Lua 脚本中完成计数、检查和设置过期时间。",
];
const OTHER_SETTINGS: Pair = [
    "The settings of the limiter mean something else than the scenario declares. This is no race.",
    "限流器配置的实际含义与场景的声明不符，这不是并发问题。",
];
const COMPARE: Pair = [
    "Correct its settings and its key, or the declaration if the measurement is what you want.",
    "修正限流器的配置和键；若实测结果正是所需，则修正声明。",
];
const STEPS: Pair = [
    "The limiter counts in fixed windows or refills in steps, so it admits two batches around an edge.",
    "限流器按固定窗口计数或分批补充，因此在边界附近会连续放行两批。",
];
const SMOOTH: Pair = [
    "Declare that algorithm, or use a sliding window or a bucket that refills continuously.",
    "按该算法声明，或改用滑动窗口、连续补充的令牌桶。",
];
const EVICT: Pair = [
    "Delete the entry after the commit, with the key that readers use.",
    "在提交之后删除缓存项，并使用与读者相同的键。",
];
const EARLY_EVICTION: Pair = [
    "A reader misses between the eviction and the commit, and caches the old row again.",
    "读者在清除缓存与提交之间未命中，把旧数据重新写入了缓存。",
];
const SET_TTL: Pair = [
    "Check the TTL and its unit, and that no limiter with another window shares the key or the store.",
    "检查 TTL 及其单位，并确认没有窗口不同的其他限流器共用该键或存储。",
];
const CREATED_ANEW: Pair = [
    "If the counter expires between two commands, the later one creates it without a TTL, and it blocks its user for ever.",
    "计数器若在两条命令之间过期，后一条命令会重新创建没有 TTL 的计数器，该用户从此一直被限流。",
];
const UNGUARDED_REBUILD: Pair = [
    "Every reader that finds the entry expired queries the database.",
    "每个发现缓存项过期的读者都会查询数据库。",
];
const MUTEX: Pair = [
    "Rebuild under a lock that all instances share, and read the cache again after the acquire.",
    "在所有实例共用的锁内重建，并在加锁之后再次读取缓存。",
];
const SECOND_LOOK: Pair = [
    "A reader that missed before the rebuild gets the lock after it, and rebuilds again.",
    "在重建之前未命中的读者，于重建之后获得锁，又重建了一次。",
];

/// Every property of an application, in the order of reports.
#[rustfmt::skip]
pub const APPLICATION_PROPERTIES: &[Property] = &[
    required(
        PropertyId::RaceInterleaved,
        ["A second request on another instance causes no violation, whichever step the first has reached.", "无论第一个请求进行到哪一步，另一实例上的第二个请求都不会造成违规。"],
        RACE, LOCK_OR_UPDATE,
    ),
    required(
        PropertyId::RaceCommit,
        ["A delayed COMMIT causes no violation.", "COMMIT 被延迟不会造成违规。"],
        RACE, LOCK_OR_UPDATE,
    ),
    required(
        PropertyId::RaceSameBuyer,
        ["One user on two instances at once causes no violation, such as a duplicate order.", "同一用户同时请求两个实例，不会造成重复下单之类的违规。"],
        RACE,
        ["Check for an earlier order under a lock that all instances share, and add a unique key on item and user.", "在所有实例共用的锁内检查是否已下单，并在商品和用户上建唯一键。"],
    ),
    required(
        PropertyId::RaceContention,
        ["Many requests at once cause no violation.", "大量请求同时到来不会造成违规。"],
        RACE, LOCK_OR_UPDATE,
    ),
    required(
        PropertyId::HolderSlow,
        ["A request whose wait for the lock times out does not write.", "等锁超时的请求不会写入。"],
        IGNORES_TIMEOUT, CHECK_ACQUIRE,
    ),
    inherent(
        PropertyId::HolderOverrun,
        ["A write that is held back past the lease causes no violation.", "写入被延迟到租约过期之后，也不会造成违规。"],
        ["The next request gets the lock, and the late write is based on an old read.", "下一个请求获得了锁，而迟到的写入基于过时的读取结果。"],
        PROTECT_ROWS,
    ),
    required(
        PropertyId::HolderLostCommit,
        ["A lost reply to a COMMIT or a write causes no violation, also when the user tries again.", "COMMIT 或写入的响应丢失不会造成违规，即使用户随后重试。"],
        ["The code takes the error for a rollback, and repeats the write or returns the unit to the stock.", "代码把该错误当作回滚，于是重复写入或把这一件退回库存。"],
        ["Give each order a unique id before its first attempt, and look for it before a retry or a compensation.", "在第一次尝试之前为每笔订单生成唯一 id，重试或补偿之前先按它查询订单。"],
    ),
    required(
        PropertyId::HolderCrash,
        ["After an instance is killed during a request, there is no violation, and the item can still be used or sold out.", "实例在请求途中被杀死后没有违规，条目仍可使用或全部售出。"],
        ["A confirmed order is only in the memory of the instance for a time.", "已确认的订单有一段时间只存在于实例的内存中。"],
        ["Keep a queued order in Redis or a broker until it is stored.", "排队的订单在保存之前应留在 Redis 或消息队列中。"],
    ),
    required(
        PropertyId::LockServerSlow,
        ["While the lock's server does not answer there is no violation, and requests succeed again afterwards.", "锁服务器无响应期间没有违规，恢复后请求重新成功。"],
        FAILS_OPEN, FAIL_CLOSED,
    ),
    required(
        PropertyId::LockServerDown,
        ["While the lock's server is down there is no violation, and requests succeed again afterwards.", "锁服务器宕机期间没有违规，恢复后请求重新成功。"],
        FAILS_OPEN, FAIL_CLOSED,
    ),
    inherent(
        PropertyId::LockServerFailover,
        ["A failover that loses the last writes of Redis causes no violation.", "故障转移丢失 Redis 最近的写入，也不会造成违规。"],
        ["Redis replicates asynchronously, so a promoted replica can lack a lock or a write.", "Redis 的复制是异步的，被提升的从节点可能缺少锁或某次写入。"],
        PROTECT_ROWS,
    ),
    required(
        PropertyId::LimiterQuota,
        ["A user who asks all instances is admitted no more often than the quota allows.", "同时请求所有实例的用户，放行次数不超过限额。"],
        OTHER_SETTINGS, COMPARE,
    ),
    required(
        PropertyId::LimiterNewUser,
        ["A new user gets the whole quota.", "新用户能得到完整的限额。"],
        OTHER_SETTINGS, COMPARE,
    ),
    required(
        PropertyId::LimiterRefill,
        ["A limited user gets the quota again after the window.", "被限流的用户在窗口结束后重新得到限额。"],
        OTHER_SETTINGS, COMPARE,
    ),
    required(
        PropertyId::LimiterInterleaved,
        ["A delay between the commands of the limiter admits no request too many.", "限流器的命令之间出现延迟，也不会多放行请求。"],
        NOT_ATOMIC, ONE_SCRIPT,
    ),
    required(
        PropertyId::LimiterEdge,
        ["Bursts on both sides of a window's edge stay within the promise.", "窗口边界两侧的突发请求不超过承诺的限额。"],
        STEPS, SMOOTH,
    ),
    required(
        PropertyId::LimiterExpiry,
        ["After a counter expires between two commands, its user is admitted again in a later window.", "计数器在两条命令之间过期后，用户在之后的窗口中仍能被放行。"],
        CREATED_ANEW, ONE_SCRIPT,
    ),
    required(
        PropertyId::LimiterCrash,
        ["After an instance is killed between its commands, the user is admitted again in a later window.", "实例在两条命令之间被杀死后，用户在之后的窗口中仍能被放行。"],
        ["INCR and EXPIRE are separate commands, and a counter without expiry blocks its user for ever.", "INCR 和 EXPIRE 是两条命令，没有过期时间的计数器会永远限制该用户。"],
        ONE_SCRIPT,
    ),
    inherent(
        PropertyId::LimiterServerDown,
        ["While its server is down, the limiter keeps its promise and admits requests.", "服务器宕机期间，限流器既遵守限额，又放行请求。"],
        ["Without its server, a limiter must choose between its quota and its users.", "没有服务器时，限流器只能在限额和可用性之间二选一。"],
        ["Fail closed where the quota protects money or accounts. Otherwise fall back to a limit in each instance.", "限额关乎资金或账号安全时应拒绝请求；否则降级为各实例的本地限流。"],
    ),
    required(
        PropertyId::CacheUpdate,
        ["After an update, every instance serves the new value within `stale-for`.", "更新之后，所有实例在 `stale-for` 内返回新值。"],
        ["The update leaves the old value in a cache.", "更新之后，旧值仍留在缓存中。"],
        EVICT,
    ),
    required(
        PropertyId::CacheSlowCommit,
        ["Readers that come before the commit of an update leave no old value in the cache.", "在更新提交之前到来的读者，不会把旧值留在缓存中。"],
        EARLY_EVICTION, EVICT,
    ),
    inherent(
        PropertyId::CacheLateWrite,
        ["A slow reader does not store an old value after an update.", "缓慢的读者不会在更新之后把旧值写入缓存。"],
        ["In plain cache-aside, nothing orders a reader's write and a writer's eviction.", "普通的旁路缓存无法保证读者写缓存与写者清缓存的先后顺序。"],
        ["Every plain cache-aside has this race. Give the entry a TTL that you can accept, or let rebuilds and updates take the same lock. A second, delayed eviction only makes it rarer.", "普通的旁路缓存都有这一竞争。请为缓存项设置可以接受的 TTL，或让重建和更新使用同一把锁；延迟双删只能降低概率。"],
    ),
    required(
        PropertyId::CacheSlowRebuild,
        ["Readers that come during a slow rebuild do not rebuild the entry too.", "缓慢的重建期间到来的读者不会再次重建。"],
        UNGUARDED_REBUILD, MUTEX,
    ),
    required(
        PropertyId::CacheSecondLook,
        ["A reader that gets the lock after a rebuild does not rebuild again.", "在重建之后才获得锁的读者不会再次重建。"],
        SECOND_LOOK, MUTEX,
    ),
    required(
        PropertyId::CacheContention,
        ["Many readers of an expired entry cause one rebuild.", "大量读者请求已过期的缓存项，只引起一次重建。"],
        UNGUARDED_REBUILD, MUTEX,
    ),
    inherent(
        PropertyId::CacheOverrun,
        ["A rebuild that outlasts its lease stays the only one.", "重建超过租约时长，也不会出现第二次重建。"],
        ["The next reader gets the lock while the first statement still runs.", "第一条语句尚未结束，下一个读者就获得了锁。"],
        ["Renew the lease, or give the statement a timeout below it.", "为租约续期，或给该语句设置短于租约的超时。"],
    ),
    required(
        PropertyId::CacheCrash,
        ["After the instance that rebuilds is killed, another one rebuilds the entry.", "正在重建的实例被杀死后，另一个实例会重建该缓存项。"],
        ["The lock has no TTL.", "锁没有 TTL。"],
        ["Acquire with SET key owner NX PX lease.", "用 SET key owner NX PX lease 加锁。"],
    ),
];

/// The cause and the fix that go with a sentence of a finding.
#[rustfmt::skip]
pub(super) const CAUSES: &[(Code, Pair, Pair)] = &[
    (
        Code::NoLockCommand,
        ["There is no lock, or it is local to one process.", "没有加锁，或锁只在进程内生效。"],
        LOCK_OR_UPDATE,
    ),
    (
        Code::KeysDiffer,
        ["The key names the user, the request or the instance, so the two requests do not exclude each other.", "锁的键包含用户、请求或实例，因此两个请求互不排斥。"],
        ["Lock what both requests change: the item for its stock, and the user for a limit per user.", "锁住两个请求共同修改的对象：库存按商品加锁，限购按用户加锁。"],
    ),
    (
        Code::ReleasedBeforeCommit,
        ["The lock is inside the transaction.", "锁位于事务内部。"],
        ["Acquire before the transaction begins, and release after its commit.", "在事务开始之前加锁、提交之后释放。"],
    ),
    (
        Code::ReadBeforeAcquire,
        ["A value from before the lock is used, or the first read has fixed the snapshot of the transaction.", "使用了加锁之前读到的值，或第一次读取已经固定了事务的快照。"],
        ["Acquire first. Then begin the transaction, and read again.", "先加锁，再开始事务并重新读取。"],
    ),
    (
        Code::LocksDiffer,
        ["Two endpoints guard the same rows with different locks, so they do not exclude each other.", "两个接口用不同的锁保护同一批数据，因此互不排斥。"],
        SAME_LOCK,
    ),
    (
        Code::OnlyOneLocks,
        ["Two endpoints use the same rows, and only one of them locks.", "两个接口使用同一批数据，却只有一个加锁。"],
        SAME_LOCK,
    ),
    (Code::WroteAfterTimeout, IGNORES_TIMEOUT, CHECK_ACQUIRE),
    (Code::WroteAfterError, FAILS_OPEN, FAIL_CLOSED),
    (
        Code::RemovedForeignLock,
        ["The release also runs after a failed acquire, and does not check the owner.", "加锁失败后仍会执行释放，且释放时不校验持有者。"],
        ["Acquire before the try block, and release with a script that compares the owner.", "在 try 块之前加锁，并用校验持有者的脚本释放。"],
    ),
    (
        Code::LockWithoutTtl,
        ["The lock has no lease, so only its holder can remove it.", "锁没有租约，只有持有者才能删除它。"],
        ["Acquire with SET key owner NX PX lease.", "用 SET key owner NX PX lease 加锁。"],
    ),
    (
        Code::NoLimiterCommand,
        ["Each instance counts by itself, so the quota grows with their number.", "每个实例各自计数，限额随实例数成倍增加。"],
        ["Count in Redis, with one Lua script.", "在 Redis 中计数：使用一个 Lua 脚本。"],
    ),
    (Code::ReadsThenCounts, NOT_ATOMIC, ONE_SCRIPT),
    (
        Code::MoreThanInSequence,
        NOT_ATOMIC,
        ["Check and count in one step: one Lua script, or one UPDATE with a condition.", "一步完成检查和计数：使用一个 Lua 脚本，或一条带条件的 UPDATE。"],
    ),
    (
        Code::InstancesCountApart,
        ["Each instance counts in its own memory or under its own key, so the quota grows with their number.", "每个实例在自己的内存或键中计数，限额随实例数成倍增加。"],
        ["Let all instances count on one server, under the same key.", "让所有实例在同一服务器的同一个键中计数。"],
    ),
    (
        Code::QuotaShared,
        ["The key does not tell clients apart. Many libraries use the address by default, and behind a proxy all clients have the same one.", "限流的键没有区分客户端。许多库默认按地址限流，而经过代理后所有客户端的地址都相同。"],
        ["Put the user in the key, or declare `per: address` or `per: everyone`.", "把用户加入键中，或声明 `per: address` 或 `per: everyone`。"],
    ),
    (
        Code::CountsTwice,
        ["Two limiters use the same key, or one is applied twice.", "两个限流器使用了同一个键，或同一个限流器被执行了两次。"],
        ["Apply each limiter once, with a key prefix of its own.", "每个限流器只执行一次，并使用各自的键前缀。"],
    ),
    (
        Code::CounterExpiresEarly,
        ["The TTL of the counter is shorter than the window, so the limiter forgets a user too soon.", "计数器的 TTL 短于窗口，限流器过早忘记了用户。"],
        SET_TTL,
    ),
    (
        Code::CounterExpiresLate,
        ["The TTL of the counter is longer than the window.", "计数器的 TTL 长于窗口。"],
        SET_TTL,
    ),
    (
        Code::LimitedRequestsCount,
        ["A limited request is counted too, or renews the TTL, so a client that retries is never admitted.", "被限流的请求也被计数，或会刷新 TTL，因此不断重试的客户端永远得不到放行。"],
        ["Count only admitted requests and set the TTL once, or declare `counts-limited: true`.", "只对放行的请求计数，且只设置一次 TTL；或声明 `counts-limited: true`。"],
    ),
    (Code::CounterLostTtl, CREATED_ANEW, ONE_SCRIPT),
    (Code::RefillsInSteps, STEPS, SMOOTH),
    (Code::Declared, OTHER_SETTINGS, COMPARE),
    (
        Code::LimitsNoMore,
        ["Its client does not connect again, or the limiter stays in its fallback.", "客户端没有重新连接，或限流器一直停留在降级状态。"],
        ["Let the client reconnect, and try the server again after a failure.", "让客户端自动重连，并在失败之后重新尝试服务器。"],
    ),
    (
        Code::LimiterHangs,
        ["The client queues or retries commands while it is disconnected.", "客户端在断开期间把命令排队或不断重试。"],
        ["Give the commands of the limiter a short timeout, and decide whether to admit requests after it.", "为限流器的命令设置较短的超时，并决定超时之后是否放行。"],
    ),
    (
        Code::EvictsBeforeCommit,
        EARLY_EVICTION,
        ["Evict after the commit.", "在提交之后清除缓存。"],
    ),
    (
        Code::EntryNotEvicted,
        ["The update evicts nothing, or another key.", "更新没有清除缓存，或清除的是另一个键。"],
        EVICT,
    ),
    (
        Code::StaleOnOneInstance,
        ["Each instance has a cache of its own, and an update evicts only one.", "每个实例各有一份缓存，而更新只清除了其中一份。"],
        ["Publish evictions to all instances, or use only a shared cache.", "把清除操作通知所有实例，或只使用共用的缓存。"],
    ),
    (
        Code::FreshLater,
        ["The entry is evicted or expires only some time after the reply.", "缓存项要到响应之后一段时间才被清除或过期。"],
        ["Evict between the commit and the reply, or allow that time in `stale-for`.", "在提交之后、响应之前清除缓存，或用 `stale-for` 允许这段时间。"],
    ),
    (Code::RebuildsInOneInstance, UNGUARDED_REBUILD, MUTEX),
    (
        Code::RebuildsInEachInstance,
        ["The lock is local to one process.", "锁只在进程内生效。"],
        ["Use a lock that all instances share, or set `allowed` to the number of instances.", "使用所有实例共用的锁，或把 `allowed` 设为实例数。"],
    ),
    (Code::NoSecondLook, SECOND_LOOK, MUTEX),
    (
        Code::RepeatsWrite,
        ["The consumer retries an entry whose order is already stored, and fails on it every time.", "消费者重试一条订单已经保存的消息，每次都会失败。"],
        ["Acknowledge an entry whose order exists, and set aside one that fails repeatedly.", "订单已存在时直接确认该消息；把反复失败的消息移入死信队列。"],
    ),
    (
        Code::PendingEntry,
        ["An entry was delivered and not acknowledged, and nobody reads it again.", "消息已投递但未确认，之后没有消费者再读取它。"],
        ["Read the pending entries at start-up, and claim those of dead consumers with XAUTOCLAIM. If that takes longer than `settle`, raise it.", "启动时先读取待处理消息，并用 XAUTOCLAIM 接管已退出消费者的消息；若接管耗时超过 `settle`，请调大它。"],
    ),
    (
        Code::UnitsUnsold,
        ["The unit is taken before its order is stored, and nothing returns it if the request ends in between.", "先扣库存、后保存订单，请求在两步之间中止时没有任何机制退回库存。"],
        ["Store the deduction and its order in one atomic step, or return units that have no order after some time.", "在一个原子步骤中完成扣减和下单，或定期退回没有订单的库存。"],
    ),
    (
        Code::BuyerLockedOut,
        ["The user is marked as a buyer before their order is stored, and nothing removes the mark.", "保存订单之前就把用户标记为已购买，之后没有任何机制清除该标记。"],
        ["Let the mark expire until the order is stored, or decide by the stored orders.", "订单保存之前给该标记设置过期时间，或以已保存的订单为准。"],
    ),
];
