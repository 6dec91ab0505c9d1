//! The mistakes that an audit can name.
//!
//! Scenarios accept a cause by its id, so a released id keeps its meaning.

use text::lang::Lang;

use crate::audit::property::{Pair, Text};
use crate::audit::property_id::PropertyId;

/// A mistake, with the texts that explain it and say how to fix it.
pub struct Advice {
    pub id: Cause,
    pub cause: Text,
    pub fix: Text,
}

impl Advice {
    pub(super) const fn new(id: Cause, cause: Pair, fix: Pair) -> Self {
        Self { id, cause: Text(cause), fix: Text(fix) }
    }
}

/// Declares `Cause`. Each line has a variant, its id, the properties whose usual cause it is, and
/// its heading in English and in Chinese.
macro_rules! causes {
    ($($cause:ident $id:literal $(for $($property:ident)+)?: $en:literal, $zh:literal;)+) => {
        /// The mistake behind a defect.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
        pub enum Cause {
            $(#[doc = $en] $cause,)+
        }

        impl Cause {
            /// Every cause, in the order of the manual.
            pub const ALL: &[Self] = &[$(Self::$cause),+];

            /// Its name in scenarios and `run.json`.
            pub const fn id(self) -> &'static str {
                match self {
                    $(Self::$cause => $id,)+
                }
            }

            /// Its heading in a report.
            pub const fn heading(self, lang: Lang) -> &'static str {
                match self {
                    $(Self::$cause => lang.pick($en, $zh),)+
                }
            }

            /// The cause that the texts of `property` describe.
            pub(super) const fn usual(property: PropertyId) -> Self {
                match property {
                    $($($(PropertyId::$property)|+ => Self::$cause,)?)+
                }
            }
        }
    };
}

causes! {
    // Locks.
    NoExclusion "no-exclusion" for ExclusionProcesses: "The lock does not exclude other processes", "锁不排斥其他进程";
    IgnoresDenial "ignores-denial": "The result of the acquire is ignored", "忽略了加锁的结果";
    LocalLock "local-lock": "The lock is local to one process", "锁只在进程内生效";
    OwnerPerClient "owner-per-client" for ExclusionThreads: "The threads of a client count as one holder", "同一客户端的多个线程被当成同一个持有者";
    SharedConnection "shared-connection": "Two threads hold the lock through one connection", "两个线程通过同一个连接持锁";
    CheckThenWrite "check-then-write" for ExclusionRace RaceInterleaved RaceCommit RaceSameBuyer RaceContention: "The check and the write are separate steps", "检查和写入是两个步骤";
    OverwritesRow "overwrites-row": "An acquire does not respect the holder's row", "加锁时无视持有者的记录";
    TrustsWakeUp "trusts-wake-up": "A wake-up is taken for an acquisition", "把被唤醒当成加锁成功";
    ReadersNotCounted "readers-not-counted" for ExclusionReaders: "Readers are not counted in one step", "读者没有被原子地计数";
    CountThenJoin "count-then-join" for ExclusionPermits: "Permits are counted and taken in separate steps", "许可的统计和获取是两个步骤";
    MergedNames "merged-names" for ExclusionKeys: "Different keys share one lock or one owner", "不同的键共用同一把锁或同一个持有者标识";
    NestedNames "nested-names": "A lock blocks another whose name begins with its own", "名称互为前缀的锁互相阻塞";
    RaceUnderLoad "race-under-load" for ExclusionLoad: "A race shows under load", "负载下出现竞态";
    ShortLease "short-lease" for LeaseLasts: "The lease is shorter than requested", "租约短于请求的时长";
    LongLease "long-lease" for LeaseEnds: "The lease is longer than requested", "租约长于请求的时长";
    WrongLease "wrong-lease": "The lease is not the one that was requested", "租约不是所请求的时长";
    NoTtl "no-ttl" for CacheCrash: "The lock has no TTL", "锁没有 TTL";
    SetnxThenExpire "setnx-then-expire": "SETNX and EXPIRE are separate requests", "SETNX 和 EXPIRE 是两个请求";
    LeaseInSeconds "lease-in-seconds": "The lease is rounded up to seconds", "租约被向上取整到秒";
    LeaseMargin "lease-margin": "The lock adds a margin to the lease", "锁给租约加上了余量";
    InexactRowLease "inexact-row-lease": "The row does not store the exact end of its lease", "记录中没有准确的租约结束时间";
    OutlivesCrash "outlives-crash" for LeaseCrash: "What a crashed client leaves does not expire", "崩溃的客户端留下的数据不会过期";
    OpenTransaction "open-transaction": "An open transaction blocks every other attempt", "未结束的事务阻塞了其他所有尝试";
    ClientClock "client-clock" for LeaseClock: "The lease depends on the client's clock", "租约依赖客户端的时钟";
    Overrun "overrun" for LeaseOverrun LeaseLateReply HolderOverrun CacheOverrun: "A holder outlasts its lease", "持有者超出了租约";
    ReleaseMissesKey "release-misses-key" for ReleaseFrees: "The release does not find its own lock", "释放时找不到自己的锁";
    NoOwnerCheck "no-owner-check" for ReleaseLate: "The release does not check the owner", "释放时不校验持有者";
    GetThenDel "get-then-del" for ReleaseDelayed: "The release checks and deletes in separate requests", "释放时的校验和删除是两个请求";
    SharedOwner "shared-owner": "Several acquisitions share one owner value", "多次加锁共用同一个持有者标识";
    MatchesLaterRow "matches-later-row": "The release also matches a later holder's row", "释放语句也会匹配后来持有者的记录";
    WrongConnection "wrong-connection": "The connection that holds the lock is not kept for it", "持锁的连接没有被专门保留";
    IgnoresReleaseResult "ignores-release-result" for ReleaseTruthful: "The release ignores its result", "释放时忽略了结果";
    HidesReleaseError "hides-release-error": "The release hides an error", "释放时掩盖了错误";
    ReleaseHangs "release-hangs": "The release hangs after a lost connection", "连接断开后释放操作挂起";
    RemovalNotRetried "removal-not-retried": "A failed removal is not repeated", "删除失败后没有重试";
    WrongTimeout "wrong-timeout" for AcquireTimeout: "The acquire does not keep to its timeout", "加锁不遵守超时时间";
    NoFirstAttempt "no-first-attempt": "A timeout of 0 makes no attempt", "超时为 0 时不做任何尝试";
    TimeoutRestarts "timeout-restarts": "Each wake-up restarts the timeout", "每次唤醒都重新计算超时";
    NoRequestTimeout "no-request-timeout": "A request has no timeout", "请求没有超时";
    MissedWakeUp "missed-wake-up" for AcquireHandoff: "A waiter misses that the lock is free", "等待者没有发现锁已空闲";
    ReaderWaitsBehind "reader-waits-behind": "A reader waits for a writer behind it", "读者等待排在其后的写者";
    DenialWrites "denial-writes" for AcquireDenied: "A denied acquire changes the holder's lock", "被拒绝的加锁修改了持有者的锁";
    AttemptGoesOn "attempt-goes-on" for AcquireNoHold: "An attempt goes on after its timeout", "超时之后尝试仍在继续";
    ResentAcquire "resent-acquire" for AcquireLostReply: "A resent acquire meets its own first attempt", "重发的加锁撞上了自己的第一次尝试";
    UnknownAsDenied "unknown-as-denied": "An attempt without a reply is forgotten", "没有得到响应的尝试被遗忘";
    UncheckedFollowUp "unchecked-follow-up" for AcquireDelayed: "A later request of the acquire does not check the owner", "加锁的后续请求不校验持有者";
    NoCleanUp "no-clean-up" for AcquireAfterError: "An error leaves state behind", "出错后遗留了状态";
    StaleReply "stale-reply": "A late reply is taken for that of the next request", "迟到的响应被当成下一个请求的响应";
    ErrorAsSuccess "error-as-success" for AcquireUnreachable: "An error is taken for an acquisition", "把错误当成加锁成功";
    LeaksResource "leaks-resource" for AcquireCrowd: "Calls that end in a timeout keep a resource", "以超时告终的调用没有归还资源";
    RenewalFallsBehind "renewal-falls-behind" for RenewalContinues: "Renewal does not keep up with the lease", "续期跟不上租约";
    RenewalDiesOnError "renewal-dies-on-error" for RenewalOutage: "Renewal ends at its first error", "续期在第一次出错时终止";
    SharedRenewal "shared-renewal": "The loss of one lock ends the renewal of all", "丢失一把锁使所有锁停止续期";
    CancelsByName "cancels-by-name": "A release cancels the next holder's renewal", "释放时取消了下一个持有者的续期";
    LeaseFromWait "lease-from-wait": "The lease is counted from the start of the wait", "租约从开始等待时算起";
    RenewalNotCancelled "renewal-not-cancelled" for RenewalStops: "Renewal goes on after the release", "释放之后仍在续期";
    UncheckedRenewal "unchecked-renewal" for RenewalLost: "Renewal does not check the owner", "续期时不校验持有者";
    InnerReleaseFrees "inner-release-frees" for ReentryHeld: "An inner release frees the lock", "内层的释放解除了锁";
    WrongHoldCount "wrong-hold-count" for ReentryFree: "Re-entries are miscounted", "重入计数有误";
    TokenNotCounted "token-not-counted" for TokensIncrease: "The token is not a lasting counter on the server", "令牌不是服务端持久的计数器";
    TokenCounterExpires "token-counter-expires" for TokensIdle: "The token's counter expires", "令牌的计数器会过期";
    TokenInSecondRequest "token-in-second-request" for TokensRace: "The token is taken in a separate request", "令牌由单独的请求获取";
    NoscriptNotHandled "noscript-not-handled" for ServersScriptFlush: "Scripts are not loaded again", "脚本不会重新加载";
    NoReconnect "no-reconnect" for ServersReconnect: "The client does not reconnect", "客户端不会重连";
    SetUpOnce "set-up-once" for ServersRestart: "The client sets itself up only once", "客户端只初始化一次";
    LockInMemory "lock-in-memory" for ServersDataLoss: "A restart loses the lock", "重启会丢失锁";
    NotReadyForFailover "not-ready-for-failover" for ServersFailover LockServerFailover: "The lock does not survive a failover", "锁经不起故障转移";
    WaitNotUndone "wait-not-undone" for ServersStalledReplicas: "An unconfirmed write is not undone", "未获确认的写入没有撤销";
    WaitSkipped "wait-skipped" for ServersReplicaWait: "The client stops waiting for replicas", "客户端不再等待从节点";
    WrongMajority "wrong-majority" for QuorumMajority: "Fewer nodes than a majority grant the lock", "不足多数的节点就能授予锁";
    TiedVote "tied-vote": "A tied vote never ends", "平票时永远不会结束";
    OneNodeStopsAll "one-node-stops-all" for QuorumMinority: "One failed node stops the lock", "一个节点故障就使锁不可用";
    NoValidityCheck "no-validity-check" for QuorumValidity: "The time of the acquire is not taken off the lease", "没有从租约中扣除加锁耗时";
    NoRollback "no-rollback" for QuorumRollback: "A failed attempt is not rolled back", "失败的尝试没有回滚";
    PartialRelease "partial-release" for QuorumRelease: "The release skips some nodes", "释放时遗漏了部分节点";
    UnhandledError "unhandled-error" for DriverSurvives: "An unhandled error ends the process", "未处理的错误使进程退出";
    ErrorPath "error-path" for ExploreFaults: "A sequence of faults leaves a wrong state", "一连串故障留下了错误的状态";

    // Sales and invariants.
    NoLock "no-lock": "The request takes no shared lock", "请求没有获取共用的锁";
    DifferentLocks "different-locks": "The requests take different locks", "请求获取的是不同的锁";
    OneSideLocks "one-side-locks": "Only one of two endpoints locks", "两个接口中只有一个加锁";
    ReleaseBeforeCommit "release-before-commit": "The lock is released before the commit", "锁在提交之前就被释放";
    ReadBeforeAcquire "read-before-acquire": "The request acts on a read from before its lock", "请求依据的是加锁之前读到的数据";
    MissingCheck "missing-check": "A rule is not checked at all", "某条规则根本没有被检查";
    ErrorInRace "error-in-race": "A race ends in a server error", "竞争以服务端错误告终";
    IgnoresTimeout "ignores-timeout" for HolderSlow: "The request goes on after its acquire timed out", "加锁超时后请求继续执行";
    FailsOpen "fails-open" for LockServerSlow LockServerDown: "The request goes on after its acquire failed", "加锁出错后请求继续执行";
    ErrorAsRollback "error-as-rollback" for HolderLostCommit: "A lost reply is taken for a rollback", "把响应丢失当成回滚";
    IgnoredError "ignored-error" for HolderError: "A failed write is confirmed", "失败的写入被确认为成功";
    HalfDone "half-done": "An interrupted request stays half done", "被中断的请求只完成了一半";
    OrderInMemory "order-in-memory" for HolderCrash: "A confirmed order is only in memory", "已确认的订单只存在于内存中";
    BlockedQueue "blocked-queue": "The queue of orders is blocked", "订单队列被阻塞";
    PendingEntry "pending-entry": "A pending entry is never read again", "待处理的消息不会被再次读取";
    UnitNotReturned "unit-not-returned": "A unit without an order is not returned", "没有订单的库存不会退回";
    MarkNotRemoved "mark-not-removed": "A user without an order stays marked", "没有订单的用户仍被标记为已购买";

    // Rate limiters.
    OtherSettings "other-settings" for LimiterQuota LimiterNewUser LimiterRefill: "The limiter differs from its declaration", "限流器与声明不符";
    CheckThenCount "check-then-count" for LimiterInterleaved: "The limiter checks and counts in separate steps", "限流器的检查和计数是两个步骤";
    CountsPerInstance "counts-per-instance": "Each instance counts by itself", "每个实例各自计数";
    SharedQuota "shared-quota": "Clients share one quota", "多个客户端共用一份限额";
    CountsTwice "counts-twice": "A request is counted twice", "一个请求被计数两次";
    ShortCounterTtl "short-counter-ttl": "The counter expires too early", "计数器过早过期";
    LongCounterTtl "long-counter-ttl": "The counter expires too late", "计数器过晚过期";
    CountsLimited "counts-limited": "Limited requests prolong the block", "被限流的请求延长了封禁";
    RefillsInSteps "refills-in-steps" for LimiterEdge: "The quota comes back in steps", "限额分批恢复";
    CounterLosesTtl "counter-loses-ttl" for LimiterExpiry: "The counter is created again without a TTL", "计数器被重新创建且没有 TTL";
    IncrThenExpire "incr-then-expire" for LimiterError LimiterCrash: "INCR and EXPIRE are separate commands", "INCR 和 EXPIRE 是两条命令";
    LimiterNeedsServer "limiter-needs-server" for LimiterServerDown: "The limiter depends on its server", "限流器依赖其服务器";

    // Caches.
    NotEvicted "not-evicted" for CacheUpdate: "An update leaves the old entry", "更新之后旧的缓存项仍在";
    EvictsBeforeCommit "evicts-before-commit" for CacheSlowCommit: "The entry is evicted before the commit", "缓存在提交之前被清除";
    EvictsOneInstance "evicts-one-instance": "An update evicts only one instance's cache", "更新只清除了一个实例的缓存";
    EvictsLate "evicts-late": "The entry is evicted after the reply", "缓存在响应之后才被清除";
    LateCacheWrite "late-cache-write" for CacheLateWrite: "A slow reader stores an old value", "缓慢的读者写入了旧值";
    StampAfterQuery "stamp-after-query": "The guard against old values starts after the query", "对旧值的防护在查询之后才开始";
    UnguardedRebuild "unguarded-rebuild" for CacheSlowRebuild CacheContention: "Every reader rebuilds the entry", "每个读者都重建缓存项";
    NoSecondLook "no-second-look" for CacheSecondLook: "The cache is not read again under the lock", "加锁之后没有再次读取缓存";

    // For a defect that no other cause fits.
    Unknown "unknown": "A defect of unknown cause", "原因不明的缺陷";
}
