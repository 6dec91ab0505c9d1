//! The properties that an audit tests in an application.

use crate::audit::property::{Pair, Property, inherent, required};
use crate::audit::property_id::PropertyId;

pub(super) const RACE: Pair = [
    "The check and the write of two requests are not kept apart.",
    "两个请求的检查和写入没有被隔开。",
];
pub(super) const LOCK_OR_UPDATE: Pair = [
    "Hold one lock for the item from before the transaction until after its commit, or subtract with UPDATE … WHERE stock > 0 and check the affected rows.",
    "用该商品的同一把锁包住整个事务（从开始之前到提交之后），或用 UPDATE … WHERE stock > 0 扣减并检查受影响的行数。",
];
pub(super) const FAILS_OPEN: Pair = [
    "The code catches the error of the acquire, and continues without the lock.",
    "代码捕获了加锁时的异常，随后在没有锁的情况下继续执行。",
];
pub(super) const FAIL_CLOSED: Pair =
    ["Reject the request if the acquire fails.", "加锁失败时拒绝请求。"];
pub(super) const IGNORES_TIMEOUT: Pair = [
    "The result of the acquire is ignored, or the code continues after its timeout.",
    "忽略了加锁的返回值，或加锁超时后继续执行。",
];
pub(super) const CHECK_ACQUIRE: Pair =
    ["Reject the request unless the acquire succeeded.", "加锁未成功就拒绝请求。"];
const PROTECT_ROWS: Pair = [
    "Protect the rows too: UPDATE … WHERE stock > 0 or a version column, and a unique key on item and user.",
    "同时保护数据本身：使用 UPDATE … WHERE stock > 0 或版本号，并在商品和用户上建唯一键。",
];

pub(super) const NOT_ATOMIC: Pair = [
    "The limiter checks and counts in separate commands, so requests in between see the same count.",
    "限流器的检查和计数是两条命令，其间到来的请求看到的是同一个计数。",
];
pub(super) const ONE_SCRIPT: Pair = [
    "Count, check and set the expiry in one Lua script.",
    "在同一个 Lua 脚本中完成计数、检查和设置过期时间。",
];
pub(super) const OTHER_SETTINGS: Pair = [
    "The settings of the limiter mean something else than the scenario declares. This is no race.",
    "限流器配置的实际含义与场景的声明不符，这不是并发问题。",
];
pub(super) const COMPARE: Pair = [
    "Correct its settings and its key, or the declaration if the measurement is what you want.",
    "修正限流器的配置和键；若实测结果正是所需，则修正声明。",
];
pub(super) const STEPS: Pair = [
    "The limiter counts in fixed windows or refills in steps, so it admits two batches around an edge.",
    "限流器按固定窗口计数或分批补充，因此在边界附近会连续放行两批。",
];
pub(super) const SMOOTH: Pair = [
    "Declare that algorithm, or use a sliding window or a bucket that refills continuously.",
    "按该算法声明，或改用滑动窗口、连续补充的令牌桶。",
];
pub(super) const EVICT: Pair = [
    "Delete the entry after the commit, with the key that readers use.",
    "在提交之后删除缓存项，并使用与读者相同的键。",
];
pub(super) const EARLY_EVICTION: Pair = [
    "A reader misses between the eviction and the commit, and caches the old row again.",
    "读者在清除缓存与提交之间未命中，把旧数据重新写入了缓存。",
];
const SEPARATE_EXPIRE: Pair = [
    "INCR and EXPIRE are separate commands, and a counter without expiry blocks its user for ever.",
    "INCR 和 EXPIRE 是两条命令，没有过期时间的计数器会永远限制该用户。",
];
pub(super) const CREATED_ANEW: Pair = [
    "If the counter expires between two commands, the later one creates it without a TTL, and it blocks its user for ever.",
    "计数器若在两条命令之间过期，后一条命令会重新创建没有 TTL 的计数器，该用户从此一直被限流。",
];
pub(super) const UNGUARDED_REBUILD: Pair = [
    "Every reader that finds the entry expired queries the database.",
    "每个发现缓存项过期的读者都会查询数据库。",
];
pub(super) const MUTEX: Pair = [
    "Rebuild under a lock that all instances share, and read the cache again after the acquire.",
    "在所有实例共用的锁内重建，并在加锁之后再次读取缓存。",
];
pub(super) const SECOND_LOOK: Pair = [
    "A reader that missed before the rebuild gets the lock after it, and rebuilds again.",
    "在重建之前未命中的读者，于重建之后获得锁，又重建了一次。",
];

/// Every property of an application, in the order of reports.
#[rustfmt::skip]
pub const APPLICATION_PROPERTIES: &[Property] = &[
    required(
        PropertyId::RaceInterleaved,
        ["A second request on another instance causes no violation and no server error, whichever step the first has reached.", "无论第一个请求进行到哪一步，另一实例上的第二个请求都不会造成违规或服务端错误。"],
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
        PropertyId::HolderError,
        ["A command that fails without effect causes no violation, and the item can still be used or sold out.", "某条命令失败且未生效不会造成违规，条目仍可使用或全部售出。"],
        ["The code catches the error of a write or a COMMIT, and confirms the order anyway.", "代码捕获了写入或 COMMIT 的异常，却仍然确认了订单。"],
        ["Confirm an order only after its commit has succeeded, and let a consumer retry an entry that it could not store.", "提交成功之后再确认订单；消费者未能保存的消息应当重试。"],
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
        PropertyId::LimiterError,
        ["After a command fails or loses its reply, the user is admitted again in a later window.", "某条命令失败或丢失响应后，用户在之后的窗口中仍能被放行。"],
        SEPARATE_EXPIRE, ONE_SCRIPT,
    ),
    required(
        PropertyId::LimiterCrash,
        ["After an instance is killed between its commands, the user is admitted again in a later window.", "实例在两条命令之间被杀死后，用户在之后的窗口中仍能被放行。"],
        SEPARATE_EXPIRE, ONE_SCRIPT,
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
