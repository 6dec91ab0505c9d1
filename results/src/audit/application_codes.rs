//! The sentences of an application's audit, in both languages.

/// Calls `with_later_codes!` with these after the `others`.
macro_rules! with_application_codes { ($($others:tt)+) => { with_later_codes! { $($others)+
    // The situation of a case in an application.
    BuyersAtOnce: "requests for one item went to all instances at once", "针对同一条目的多个请求同时发往所有实例";
    SameBuyerAtOnce: "one user asked two instances at once", "同一用户同时请求两个实例";
    RivalBuys: "a second request went to another instance while a command of the first was held back", "第一个请求的一条命令被扣住期间，第二个请求发往另一实例";
    RivalBuysAtCommit: "a second request went to another instance while the COMMIT of the first was held back", "第一个请求的 COMMIT 被扣住期间，第二个请求发往另一实例";
    SameBuyerBuys: "a user asked another instance while a command of their first request was held back", "用户第一个请求的一条命令被扣住期间，同一用户请求另一实例";
    RivalWaits: "a second request waited while the write of the first was held back, within its lease", "第一个请求的写入在租约内被扣住，第二个请求在此期间等待";
    RivalBuysAfterLease: "a second request came while the write of the first was held back past its lease", "第一个请求的写入被扣住至租约过期，随后第二个请求到来";
    RivalBuysAfterFailover: "a second request came after a failover had lost what the first had written to Redis", "故障转移丢失了第一个请求写入 Redis 的内容，随后第二个请求到来";
    CommitReplyLost: "the reply to a COMMIT or a write was lost, and further requests followed", "COMMIT 或写入的响应丢失，随后又有请求到来";
    KilledAtWrite: "instance {0} was killed before its last write, and started again", "实例 {0} 在最后一次写入之前被杀死，随后重新启动";
    ServerStalls: "{0} does not answer", "{0} 无响应";
    ServerResets: "{0} is down", "{0} 宕机";
    ServerIsBack: "{0} answers again", "{0} 恢复响应";
    ReplacedByReplica: "Redis is replaced by one that lacks its last writes", "Redis 被替换为缺少最近写入的节点";
    Paused: "pauses for {0} ms", "停顿 {0} 毫秒";

    // What it showed, and why.
    Violated: "violation `{0}`: {1}", "违规 `{0}`：{1}";
    NoLockCommand: "a single request sends no lock command", "单个请求没有发送任何加锁命令";
    KeysDiffer: "the two requests lock different keys, {0} and {1}", "两个请求锁的是不同的键：{0} 和 {1}";
    ReleasedBeforeCommit: "a request releases {0} before its write is committed", "请求在写入提交之前就释放了 {0}";
    ReadBeforeAcquire: "a request acts on what it read before it acquired {0}", "请求依据的是获得 {0} 之前读到的数据";
    WroteAfterTimeout: "instance {0} wrote while {1} still held {2}, {3} ms after its first attempt to acquire it", "实例 {0} 在 {1} 仍持有 {2} 时写入，距其首次尝试加锁 {3} 毫秒";
    WroteAfterError: "both requests wrote without the lock, while {0} could not be reached", "{0} 不可达期间，两个请求都在没有锁的情况下写入";
    RemovedForeignLock: "instance {0} deleted {2}, which {1} held", "实例 {0} 删除了 {1} 持有的 {2}";
    LockWithoutTtl: "the lock {0} has no TTL", "锁 {0} 没有 TTL";
    ItemStuck: "no other buyer got the item within {0} s", "{0} 秒内没有其他买家买到该商品";
    InstanceStuck: "no request to instance {0} succeeded for {1} s after the fault had ended", "故障结束后 {1} 秒内，实例 {0} 没有成功处理任何请求";

    // Why it was not decided, or does not apply.
    LeaseMayHaveEnded: "a lease may have ended meanwhile; state it in `lock.lease`, and repeat the check", "租约可能已在此期间过期；请用 `lock.lease` 说明租约时长后重新检查";
    LeaseMayBeLonger: "the lease may be longer than `lock.lease` states", "实际租约可能比 `lock.lease` 更长";
    NeverContended: "no item was changed while its requests overlapped on two instances; raise the `ceiling`, if there is one", "没有条目在两个实例并发处理其请求时被修改；如设置了 `ceiling`，请调高";
    NoWriteSeen: "no write to the tables or keys of `remaining`, `orders` or `never` was seen; let these queries name the tables that a request writes, not views", "未看到对 `remaining`、`orders` 或 `never` 的表或键的写入；请让这些查询使用请求实际写入的表，而不是视图";
    StepNotReached: "the request did not send the command that was to be held back; see its reply and the logs, and repeat the check", "请求没有发送预定要扣住的命令；请查看其响应和日志后重新检查";
    NeedsCommand: "it needs the processes and proxies of a `command`", "该检查需要 `command` 启动的进程及其代理";
    NeedsManagedRedis: "it needs a managed Redis", "该检查需要托管的 Redis";
    NoCommit: "a request sends no COMMIT", "请求不发送 COMMIT";
    NoLimitPerUser: "the scenario sets no `per-user`", "场景未设置 `per-user`";
    TakesNoLock: "a request takes no lock on a server", "请求不在服务器上加锁";
    UsesNoServer: "a request uses no such server", "请求不使用此类服务器";

    // The rate limiter of an application.
    UserAsksAll: "one user asked all instances until they limited it", "同一用户持续请求所有实例，直到被限流";
    LimiterHeld: "a command of one request was held back while the same user asked another instance", "一个请求的某条命令被扣住期间，同一用户请求另一实例";
    BurstsAtEdge: "a user sent two bursts, less than a third of a window apart", "用户发出两轮突发请求，间隔不到窗口的三分之一";
    KilledInLimiter: "an instance was killed between the commands of a user's first request", "实例在用户首个请求的两条命令之间被杀死";
    SeenTwice: "a second user had the same within that window, so no edge of a window explains it", "同一窗口内的第二个用户也是如此，因此无法用窗口边界解释";
    EdgeNotExcluded: "the edge of a window may explain it, because the case took too long; use a longer `window`", "该用例耗时过长，无法排除窗口边界的影响；请使用更长的 `window`";
    NoLimiterCommand: "a single request sends no command to a server", "单个请求没有向服务器发送任何命令";
    ReadsThenCounts: "a request reads {0}, and changes it with another command", "请求先读取 {0}，再用另一条命令修改它";
    StaysLimited: "the user was still limited {0} ms later", "{0} 毫秒之后，该用户仍被限流";
    CounterWithoutTtl: "the counter {0} has no TTL", "计数器 {0} 没有 TTL";
    FailsOpen: "the limiter fails open: it admits requests", "限流器故障时放行：请求仍被放行";
    FailsClosed: "the limiter fails closed: it admits no request", "限流器故障时拒绝：没有请求被放行";
    NeverLimited: "the requests did not exceed the quota; lower `limit` for the audit", "请求未能超过限额；请为审计调低 `limit`";
    WindowTooLong: "it waits for a window, which may be at most {0} s", "该检查需要等待一个窗口，窗口最长为 {0} 秒";
    OneCommand: "a request sends no command after its first change", "请求在第一次修改之后不再发送命令";

    // The cache of an application.
    ReadersAtOnce: "readers asked all instances for an expired entry at once", "多个读者同时向所有实例请求已过期的缓存项";
    RebuildHeld: "readers asked all instances while the statement of a rebuild was held back", "重建语句被扣住期间，读者请求所有实例";
    RebuildHeldPastLease: "readers came while the statement of a rebuild was held back past its lease", "重建语句被扣住至租约过期，随后读者到来";
    AcquireHeld: "the acquire of one reader was held back until another had rebuilt the entry", "一个读者的加锁被扣住，直到另一个读者完成重建";
    KilledInRebuild: "instance {0} was killed during its rebuild", "实例 {0} 在重建期间被杀死";
    RebuildsInOneInstance: "a request sends no lock command, and one instance rebuilt the entry several times", "请求没有发送加锁命令，且同一实例多次重建该缓存项";
    RebuildsInEachInstance: "a request sends no lock command, and each instance rebuilt the entry once", "请求没有发送加锁命令，且每个实例各重建了一次";
    NoSecondLook: "a request does not read the cache again after it has acquired {0}", "请求获得 {0} 之后没有再次读取缓存";
    NotRebuilt: "no other instance rebuilt the entry within {0} s", "{0} 秒内没有其他实例重建该缓存项";

    // Further situations of a sale.
    SameBuyerAfterLease: "a user asked again while their write was held back past its lease", "用户的写入被扣住至租约过期，随后同一用户再次请求";
    SameBuyerAfterFailover: "a user asked again after a failover had lost what their request had written to Redis", "故障转移丢失了用户的请求写入 Redis 的内容，随后同一用户再次请求";
    KilledInPurchase: "an instance was killed between the commands of a request, and started again", "实例在一个请求的两条命令之间被杀死，随后重新启动";
    OneAfterAnother: "the requests came one after another, without any overlap or fault", "请求依次到来，没有任何并发或故障";

    // What shows that a situation occurred.
    RivalCame: "another instance serves a request meanwhile", "其间另一实例在处理请求";
    RivalWrote: "the second request got as far as its write meanwhile", "其间第二个请求执行到了写入";
    RivalWaited: "the second request had to wait meanwhile", "其间第二个请求只能等待";
    RivalRejected: "the second request was rejected meanwhile", "其间第二个请求被拒绝";
    AcquireEnded: "the second request wanted the same lock, and stopped waiting for it within {0} ms", "第二个请求需要同一把锁，并在 {0} 毫秒内停止等待";
    RequestsEnded: "the requests ended within {0} ms, without a write", "请求在 {0} 毫秒内结束，没有写入";
    RequestsWaited: "both requests waited for {0} ms, without a write", "两个请求都等待了 {0} 毫秒，没有写入";
    RequestsWrote: "the requests got as far as their writes within {0} ms", "请求在 {0} 毫秒内执行到了写入";
    SoldOut: "the item then sold out", "随后该商品售罄";
    ItemsContended: "items that were changed while their requests overlapped on two instances: {0}", "{0} 个条目在两个实例并发处理其请求时被修改";
    AdmittedAndLimited: "of one user's requests, {0} were admitted and {1} limited", "同一用户的请求中，{0} 个被放行，{1} 个被限流";
    AdmittedAgain: "the user was admitted in a later window", "该用户在之后的窗口中被放行";
    RebuiltWithinLimit: "rebuilds for that expiry: {0}", "该次过期引起 {0} 次重建";
    TookOver: "another instance rebuilt the entry", "另一个实例重建了该缓存项";

    // Why one did not, or cannot.
    NoRival: "the next request failed before it could test anything; see the logs, or raise `timeout`", "下一个请求未起到测试作用就失败了；请查看日志，或调大 `timeout`";
    WaitOutlastsLease: "the second request still waited when the lease was about to end; use a managed or disposable Redis, or a longer lease", "租约即将过期时第二个请求仍在等待；请使用托管的或 disposable 的 Redis，或更长的租约";
    HolderGaveUp: "the first request lost its lock before the wait of the second timed out; give its statements a longer timeout for the audit", "第二个请求等锁超时之前，第一个请求已失去锁；请在审计时调大其语句的超时";
    LockNotWanted: "no second request waits for a lock of the first", "第二个请求不会等待第一个请求的锁";
    NeverTimesOut: "the wait for the lock did not time out within {0} s", "等锁在 {0} 秒内没有超时";
    LockHasNoLease: "the lock has no lease that could end", "该锁没有会过期的租约";
    TrafficEncrypted: "the traffic to {0} uses TLS, which hides its writes; turn TLS off for the audit", "与 {0} 的通信使用 TLS，无法看到写入；请在审计时关闭 TLS";
    TrafficCompressed: "the traffic to {0} is compressed, which hides its writes; turn compression off for the audit", "与 {0} 的通信经过压缩，无法看到写入；请在审计时关闭压缩";
    TrafficUnknown: "the traffic to {0} is in a protocol that lockbench does not decode", "与 {0} 的通信使用了 lockbench 不解析的协议";

    // What a case left behind, and why.
    Unbalanced: "the rows do not match the replies: {0}", "数据与响应不一致：{0}";
    UnitsUnsold: "a unit can no longer be sold: buyers were rejected for {0} s, although {1} of {2} units are ordered and `remaining` is {3}", "有库存再也无法售出：买家在 {0} 秒内均被拒绝，而 {2} 件中只有 {1} 件有订单，`remaining` 为 {3}";
    BuyerLockedOut: "user {0} is locked out: they were rejected for {1} s, while others could still buy", "用户 {0} 被拒之门外：其请求在 {1} 秒内均被拒绝，而其他人仍能购买";
    StoresNoOrder: "instance {0} stored no new order for {1} s afterwards", "此后 {1} 秒内，实例 {0} 没有保存任何新订单";
    RepeatsWrite: "instance {0} keeps repeating the write of an earlier order", "实例 {0} 不断重复之前某个订单的写入";
    PendingEntry: "the stream {0} has a pending entry that no consumer has finished", "Stream {0} 中有一条待处理消息，没有消费者将其处理完";
    DeductsConditionally: "its UPDATE of the stock already has a condition", "扣减库存的 UPDATE 已经带有条件";

    // The measurement of a rate limiter, against its declaration.
    Measured: "measured: {0} at once, {1}, {2}", "实测：一次放行 {0} 个，{1}，{2}";
    MeasuredWithTtl: "measured: {0} at once, {1}, {2}, in a counter with a TTL of {3}", "实测：一次放行 {0} 个，{1}，{2}，计数器的 TTL 为 {3}";
    SequenceNotLimited: "{0} requests that came one after another were never limited", "依次到来的 {0} 个请求均未被限流";
    Declared: "declared: {0}", "声明：{0}";
    FitsAlgorithm: "the measurement fits `algorithm: {0}`", "实测结果符合 `algorithm: {0}`";
    UserAsksInTurn: "a user sent one request after another, to each instance in turn", "同一用户逐个发送请求，依次访问各实例";
    UserKeepsAsking: "a user kept asking after the quota was used up, one request after another", "限额用完之后，用户继续逐个发送请求";
    AskedAfterLimit: "a user was limited, and kept asking for less than one window", "用户被限流之后，在不足一个窗口的时间内继续请求";
    FromAddress: "the next requests come from {0}", "之后的请求来自 {0}";
    SeenRepeatedly: "this happened {0} times in a row, so no edge of a window explains it", "连续 {0} 次都是如此，因此无法用窗口边界解释";
    InstancesCountApart: "the next instance admitted a user whom the first had limited", "已被第一个实例限流的用户，在下一个实例上仍被放行";
    QuotaShared: "clients share one quota: after one was limited, others were limited at their first request", "多个客户端共用一份限额：一个被限流之后，其他客户端的首个请求就被限流";
    QuotaNotShared: "after one client had used up the shared quota, others got one of their own", "一个客户端用完共用的限额之后，其他客户端仍各有一份限额";
    QuotaNotWhole: "earlier requests may have used the quota; use a shorter `window` for the audit, or a managed Redis", "此前的请求可能已经用掉限额；请在审计时缩短 `window`，或使用托管的 Redis";
    CountsTwice: "one request is counted twice in {0}", "一个请求在 {0} 中被计数两次";
    CounterExpiresEarly: "the counter {0} expires after only {1}, and the quota is then whole again", "计数器 {0} 仅 {1} 后就过期，限额随即完全恢复";
    CounterExpiresLate: "the counter {0} expires only after {1}", "计数器 {0} 要到 {1} 之后才过期";
    CounterLostTtl: "the counter {0} had a TTL at first, and then none", "计数器 {0} 起初有 TTL，后来却没有了";
    LimitedRequestsCount: "a user who paused was admitted again, so limited requests prolong the block", "暂停请求的用户得以再次放行，可见被限流的请求会延长封禁";
    RefillsInSteps: "the quota comes back in steps", "限额是分批恢复的";
    NoEdgeSeen: "no user who kept asking was limited and then admitted again", "没有持续请求的用户先被限流、再被放行";

    // Its races, lock-outs and outages.
    MoreThanInSequence: "of requests that came one after another, it admitted only {0}", "请求依次到来时，只放行了 {0} 个";
    KeyExpiresNow: "the audit lets {0} expire now", "审计让 {0} 立即过期";
    ExpiredInLimiter: "the counter expired between two commands of a request, and the user then used up the quota", "计数器在一个请求的两条命令之间过期，随后用户用完了限额";
    NoGapInLimiter: "a request has no two commands between which this could affect its counter", "请求中没有哪两条命令之间会因此影响计数器";
    CountsOutsideRedis: "the limiter does not count in Redis", "限流器不在 Redis 中计数";
    LimiterHangs: "the limiter hangs: a request had no reply within the `timeout` of {0}. A longer one shows whether it then fails open or closed", "限流器挂起：请求在 `timeout`（{0}）内没有得到响应。调大它可以看到之后是放行还是拒绝";
    RequestWaited: "a request first waited for {0}", "请求先等待了 {0}";
    FallsBack: "the limiter falls back to a limit in the instance, which admitted {0} requests", "限流器降级为实例内限流，放行了 {0} 个请求";
    LimitsNoMore: "instance {0} did not limit with its server again within {1} s afterwards", "此后 {1} 秒内，实例 {0} 没有恢复通过服务器限流";

    // The updates of a cache.
    UpdatedAlone: "a cached item was updated and then read, without any overlap", "更新已缓存的数据后再读取，没有任何并发";
    CommitHeld: "readers came while the write or the COMMIT of an update was held back", "更新的写入或 COMMIT 被扣住期间，读者到来";
    CacheWriteHeld: "a reader had read the old row, and its write to the cache was held back during an update", "读者读到旧数据之后，其缓存写入在一次更新期间被扣住";
    AllServeUpdate: "every instance serves the new version", "所有实例都返回新版本";
    NeverStale: "no reader got an old value after the update was acknowledged", "更新确认之后，没有读者读到旧值";
    StaleWithinLimit: "readers got the old value for {0}, which `stale-for` allows", "读者在 {0} 内读到旧值，未超过 `stale-for`";
    StaleUntilTtl: "the old value stays in {0} until its TTL ends, in {1}", "旧值会留在 {0} 中，直到 {1} 后 TTL 到期";
    StaleWithoutTtl: "the old value stays in {0}, which has no TTL", "旧值会一直留在 {0} 中，该键没有 TTL";
    FreshLater: "after that, readers got the new version", "此后读者读到了新版本";
    StaleOnOneInstance: "instance {0} kept serving the old value, while another served the new one", "实例 {0} 一直返回旧值，而另一实例已返回新值";
    EntryNotEvicted: "the update neither deletes nor writes {0}, which readers use", "更新既没有删除也没有改写读者使用的 {0}";
    EvictsBeforeCommit: "an update evicts the entry before its write is committed, and not afterwards", "更新在写入提交之前清除缓存项，提交之后没有再清除";
    StaleForTooLong: "readers still got the old value; the audit waits for a `stale-for` of at most {0} s", "读者仍读到旧值；审计最多等待 {0} 秒的 `stale-for`";
    NoUpdateSeen: "no SQL write of the update was seen; turn off TLS and compression for the audit", "未看到更新的 SQL 写入；请在审计时关闭 TLS 和压缩";
    NoCacheWrite: "a reader writes nothing to Redis after its query", "读者查询之后不向 Redis 写入任何内容";
    OptionMissing: "the workload has no `{0}`", "该负载未设置 `{0}`";
} }; }

pub(super) use with_application_codes;
