//! The sentences of an audit, in both languages.
//!
//! Saved runs name their codes, so none is renamed or removed. Those that are marked "for saved runs"
//! are no longer written.

use serde::{Deserialize, Serialize};

/// Declares `Code`, with the English and the Chinese text of each. `{0}` is the first value.
macro_rules! codes {
    ($($code:ident: $en:literal, $zh:literal;)+) => {
        /// Identifies a sentence.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Code {
            $(#[doc = $en] $code,)+
        }

        pub(super) const TEXTS: &[(&str, &str)] = &[$(($en, $zh)),+];
    };
}

codes! {
    // Remarks in timelines.
    Repeated: "{0} more times", "又重复了 {0} 次";
    Omitted: "{0} steps are not shown", "省略了 {0} 步";
    RequestHeld: "the proxy holds back this request", "代理扣住此请求";
    ReplyHeld: "the proxy holds back the reply", "代理扣住其响应";
    RequestLost: "the request is lost, and the connection is reset", "请求丢失，连接被重置";
    ReplyLost: "the reply is lost, and the connection is reset", "响应丢失，连接被重置";
    RequestRejected: "the server rejects this request", "服务器拒绝此请求";
    Crashed: "the client crashes before this request leaves", "客户端在此请求发出前崩溃";
    Delivered: "the proxy delivers what it held back", "代理投递被扣住的数据";
    CutOff: "loses its connections to {0} of {1} servers", "与 {1} 台服务器中的 {0} 台断开连接";
    Stalled: "{0} of {1} servers stop responding to it", "{1} 台服务器中的 {0} 台不再响应它";
    Slowed: "its replies are delayed by {0} ms", "它收到的响应延迟 {0} 毫秒";
    Reconnected: "can connect again", "可以重新连接";
    NoObjects: "the lock has no key on the server", "服务器上没有该锁的键";
    Aged: "keys with a TTL are deleted, as if much time had passed", "删除带 TTL 的键，如同已过去很久";
    ScriptsFlushed: "the script cache is flushed", "清空脚本缓存";
    Restarted: "killed and restarted: {0}", "杀死并重启：{0}";
    ReplicasStall: "replication stalls", "复制停顿";
    ReplicasDisconnect: "the replicas are disconnected from the master", "从节点与主节点断开连接";
    ReplicasResume: "replication resumes", "复制恢复";
    FailedOver: "the master is killed, and a replica is promoted", "主节点被杀死，从节点被提升";

    // The situation of a case.
    OtherProcess: "A and B are in different processes", "A 和 B 位于不同进程";
    NewClient: "B connected while A held the lock", "A 持有锁期间，B 建立连接";
    OtherThread: "A and A.2 are threads of one client", "A 和 A.2 是同一客户端的两个线程";
    OtherInstance: "A and D are two clients in one process", "A 和 D 是同一进程中的两个客户端";
    Interleaved: "B tried the lock before request {0} of A's acquire arrived",
        "A 加锁的第 {0} 个请求到达之前，B 尝试加锁";
    InterleavedOnExpired: "after C's lease ended, B tried the lock before request {0} of A's acquire arrived",
        "C 的租约结束后，在 A 加锁的第 {0} 个请求到达之前，B 尝试加锁"; // for saved runs
    InterleavedForPermit: "B asked for the last permit before request {0} of A's acquire arrived",
        "A 的第 {0} 个请求到达之前，B 申请最后一个许可";
    TwoReaders: "A and B read, and C wanted to write", "A 和 B 读，C 要写";
    ReaderJoinsRelease: "B began to read before request {0} of reader A's release arrived",
        "读者 A 释放锁的第 {0} 个请求到达之前，B 开始读"; // for saved runs
    ShorterLeaseBeside: "B held the lock beside A, with a shorter lease that then ended",
        "B 与 A 同时持有锁，B 的租约较短且已结束";
    PermitsTaken: "clients took and returned the 3 permits one by one", "客户端逐个获取并归还 3 个许可";
    SimilarKeys: "A and B used different keys with similar names", "A 和 B 使用名称相似的不同键";
    SeveralKeys: "one client held three keys, and then released them", "一个客户端持有三个键，随后释放";
    TriedBeforeEnd: "A asked for a lease of {0} ms, and B tried shortly before its end",
        "A 申请 {0} 毫秒的租约，B 在其即将结束时尝试加锁";
    TriedAfterWaiting: "A waited for a lease of {0} ms, and B tried shortly before its end",
        "A 等待后获得 {0} 毫秒的租约，B 在其即将结束时尝试加锁";
    NotReleased: "A did not release the lock, and B kept trying", "A 未释放锁，B 不断尝试加锁";
    CrashInAcquire: "A crashed before request {0} of its acquire", "A 在加锁的第 {0} 个请求之前崩溃";
    CrashInHold: "A crashed while it held the lock", "A 在持有锁期间崩溃";
    CrashInRelease: "A crashed before request {0} of its release", "A 在释放锁的第 {0} 个请求之前崩溃";
    CrashInQueue: "A crashed before request {0} of its wait for the lock, which C then released",
        "A 在等待锁的第 {0} 个请求之前崩溃，随后 C 释放了锁";
    CrashAfterRenewals: "A crashed after several renewals", "A 在多次续期之后崩溃";
    ClockAhead: "A's clock was one hour ahead", "A 的时钟快了一小时";
    ClockBehind: "A's clock was one hour behind", "A 的时钟慢了一小时";
    HolderPauses: "A was out of touch for longer than its lease or session", "A 失联的时间超过了租约或会话";
    ReplyAfterLease: "the reply to request {0} of A's acquire arrived after its lease had ended",
        "A 加锁的第 {0} 个请求的响应在租约结束后才到达";
    TakeTurns: "the clients acquired and released in turn", "各客户端轮流加锁和释放";
    LateRelease: "A released after its lease had ended and {0} had acquired the lock",
        "租约结束且 {0} 加锁成功之后，A 才释放锁";
    LateClose: "A shut down after its lease had ended and B had acquired the lock", "租约结束且 B 加锁成功之后，A 才关闭";
    LateReleaseFails: "A released after B had succeeded it, and request {0} failed", "B 接手之后 A 才释放锁，且其第 {0} 个请求失败"; // for saved runs
    DelayedRelease: "request {0} of A's release arrived after its lease had ended and B had acquired the lock",
        "A 释放锁的第 {0} 个请求在租约结束且 B 加锁成功之后才到达"; // for saved runs
    TriedInLateRelease: "A released after B had succeeded it, and C tried the lock before request {0} arrived",
        "B 接手之后 A 才释放锁，在其第 {0} 个请求到达之前，C 尝试加锁"; // for saved runs
    ReleaseReplyLost: "the reply to a release of A was lost, so its client may have sent it twice",
        "A 的一次释放的响应丢失，客户端可能因此发送了两次";
    TimelyRelease: "A released within its lease", "A 在租约内释放锁";
    ReleaseAfterSuccessor: "A released after its lease had ended and B had held and released the lock",
        "租约结束、B 加锁又释放之后，A 才释放锁";
    ReleaseWithoutServers: "A released while it could not reach the servers", "A 在无法连接服务器时释放锁";
    ReleaseRejected: "the first request of A's release failed", "A 释放锁的第一个请求失败";
    WaitsFor: "A tried a held lock with a timeout of {0} ms", "A 以 {0} 毫秒的超时尝试获取已被持有的锁";
    WaitsThroughHandoffs: "A waited with a timeout of 4 s while B and C kept overtaking it",
        "A 以 4 秒的超时等待，B 和 C 不断抢在它前面";
    ReleasedWhileWaiting: "B released the lock while A waited", "A 等待期间，B 释放了锁"; // for saved runs
    ReleasedBefore: "B released the lock before request {0} of the waiting A arrived",
        "等待中的 A 的第 {0} 个请求到达之前，B 释放了锁"; // for saved runs
    ExpiresWhileWaiting: "C's lease ended while A waited", "A 等待期间，C 的租约结束";
    DeniedFirst: "B and A.2 were denied while A held the lock", "A 持有锁期间，B 和 A.2 加锁被拒绝"; // for saved runs
    TriedInDeniedAcquire: "while B held the lock, C tried it before request {0} of A's acquire arrived",
        "B 持有锁期间，在 A 加锁的第 {0} 个请求到达之前，C 尝试加锁"; // for saved runs
    AcquireRejected: "request {0} of A's acquire failed", "A 加锁的第 {0} 个请求失败"; // for saved runs
    AcquireReplyLost: "the reply to request {0} of A's acquire was lost", "A 加锁的第 {0} 个请求的响应丢失"; // for saved runs
    ReplyAfterTimeout: "the reply to request {0} of A's acquire arrived after its timeout",
        "A 加锁的第 {0} 个请求的响应在超时之后才到达"; // for saved runs
    ReleasedAfterTimeout: "C released the lock after A had timed out", "A 等待超时之后，C 释放了锁"; // for saved runs
    DelayedAcquire: "request {0} of A's acquire arrived after B had acquired the lock",
        "A 加锁的第 {0} 个请求在 B 加锁成功之后才到达"; // for saved runs
    ServersRefuse: "the servers refused A's connections", "服务器拒绝 A 的连接";
    ServersSilent: "the servers did not respond to A", "服务器不响应 A";
    LongHold: "A held a renewed lock for several leases", "A 持有续期的锁达数个租期";
    RenewedAfterLoss: "A lost a renewed lock, released it, and acquired it again", "A 失去续期的锁，释放后再次加锁";
    RenewalRejected: "the server rejected one renewal of a lease of {0} s", "租约为 {0} 秒，服务器拒绝了一次续期"; // for saved runs
    RenewalLost: "one renewal of a lease of {0} s was lost in an outage of 200 ms",
        "租约为 {0} 秒，一次续期在 200 毫秒的中断中丢失"; // for saved runs
    RenewedThenReleased: "A released a renewed lock", "A 释放了续期的锁";
    RenewedThenFixed: "A released a renewed lock, and acquired it again with a fixed lease",
        "A 释放续期的锁后，以固定租约再次加锁";
    DelayedRenewal: "request {0} of A's renewals arrived after A had lost the lock to B",
        "A 续期的第 {0} 个请求在锁已归 B 之后才到达";
    RenewalOfFreeKey: "A's renewal arrived after A had lost the lock, and B had held and released it",
        "A 失去锁、B 加锁又释放之后，A 的续期才到达";
    Reenters: "A acquired a lock that it held", "A 获取自己已持有的锁";
    Entered: "A acquired the lock {0} times, and released it step by step", "A 加锁 {0} 次，再逐次释放";
    Idle: "the key was not used for a long time", "该键长时间未被使用";
    HalfReachable: "A could reach at most half of the nodes", "A 至多能连接一半的节点";
    MajorityHeld: "B held the lock on a bare majority of the nodes", "B 在刚好过半的节点上持有锁";
    MinorityWon: "A won only the nodes that B did not hold, and B then released",
        "A 只拿到 B 未持有的节点，随后 B 释放锁";
    DelayedRollback: "A won a minority, and request {0} of its attempt arrived after C had acquired the lock",
        "A 只拿到少数节点，其尝试的第 {0} 个请求在 C 加锁成功之后才到达";
    MinorityDown: "a minority of the nodes refused A's connections", "少数节点拒绝 A 的连接";
    MinoritySilent: "a minority of the nodes did not respond to A", "少数节点不响应 A";
    SlowerThanLease: "each reply took {0} ms, and the lease was {1} ms", "每个响应耗时 {0} 毫秒，而租约为 {1} 毫秒";
    OneReplyLost: "one node's reply to A's acquire was lost, and A then released",
        "一个节点对 A 加锁的响应丢失，随后 A 释放锁";
    ConnectionsReset: "A's connections were reset", "A 的连接被重置";
    AfterScriptFlush: "the servers forgot their scripts", "服务器丢失了脚本缓存";
    AfterRestart: "the servers restarted", "服务器已重启";
    HeldThroughRestart: "the servers restarted while A held the lock", "A 持有锁期间服务器重启";
    HeldThroughElection: "the leader was killed while A held the lock", "A 持有锁期间领导者被杀死";
    AcquiredBeforeFailover: "the master died before A's acquire was replicated", "A 的加锁尚未复制，主节点就已宕机";
    DeniedWithoutReplicas: "A tried the lock of B while replication stalled", "复制停顿期间，A 尝试获取 B 持有的锁";
    AcquiredWithoutReplicas: "A tried the lock while replication stalled, and then held and released it",
        "A 在复制停顿期间尝试加锁，随后持有并释放了锁";

    // What a case showed.
    Overlap: "{0} acquired the lock while {1} held it", "{1} 持有锁期间，{0} 加锁成功";
    PermitsExceeded: "four clients held one of the 3 permits", "3 个许可被四个客户端同时持有";
    PermitDenied: "{0} was denied, although a permit was free", "仍有空闲许可，{0} 却被拒绝";
    ReaderDenied: "the reader {0} was denied, although only a reader held the lock",
        "只有读者持有锁，读者 {0} 却被拒绝";
    OtherKeyDenied: "{0} was denied a key that no client held", "该键无人持有，{0} 却被拒绝";
    FreeKeyDenied: "{0} was denied a free lock", "锁是空闲的，{0} 却被拒绝";
    NotFree: "{0} was denied, although every hold had been released", "所有持有均已释放，{0} 却被拒绝";
    LeaseOutlasted: "{0} asked for a lease of {1} ms, but {2} was still denied after {3} ms",
        "{0} 申请的租约为 {1} 毫秒，但 {3} 毫秒后 {2} 仍被拒绝";
    BlockedByCrash: "{0} was still denied long after the lease", "租约结束很久之后，{0} 仍被拒绝";
    FalselyNotHeld: "the release reported that the lock was not held", "释放操作却报告锁未被持有";
    FalselyRemoved: "the release reported that it had removed the lock", "释放操作却报告已删除锁";
    GaveUpEarly: "it gave up after {0} ms", "它在 {0} 毫秒后就放弃了";
    SleptOn: "{0} left the lock free for {1} s", "锁空闲了 {1} 秒，{0} 仍未获取";
    WaiterDenied: "{0} gave up long before its timeout", "{0} 远未超时就放弃了";
    HeldAfterTimeout: "A reported a timeout, but the lock stayed taken, and {0} was denied",
        "A 报告超时，但锁仍被占用，{0} 被拒绝";
    BlockedByItself: "A reported a timeout while its own attempt held the key, and {0} was denied too",
        "A 自己的尝试占着该键，A 却报告超时，{0} 也被拒绝";
    HeldAfterRelease: "A then acquired and released once, but the lock stayed taken, and {0} was denied",
        "随后 A 加锁并释放了一次，但锁仍被占用，{0} 被拒绝";
    StuckAfterError: "{0} could not acquire the lock again, even after the lease", "即使租约结束，{0} 也无法再次加锁";
    GrantedAnyway: "the acquire succeeded nevertheless", "加锁却仍然成功";
    RenewsAfterRelease: "it kept sending renewals afterwards", "之后它仍在发送续期请求";
    RenewedForEver: "{0} was still denied a lease later, so the renewal had not stopped",
        "一个租期之后 {0} 仍被拒绝，说明续期没有停止";
    Retaken: "{0} was denied, so the renewal had taken the lock again", "{0} 被拒绝，说明续期重新占有了锁";
    ReentryDenied: "{0} could not re-enter its lock", "{0} 无法重入自己的锁";
    TokenNotHigher: "{0} got the token {1}, although the earlier holder {2} had {3}",
        "{0} 得到令牌 {1}，而更早的持有者 {2} 的令牌是 {3}";
    NodesStayLocked: "{0}, which needed the same nodes, was denied", "需要相同节点的 {0} 被拒绝";
    CallFailed: "the call of {0} failed: {1}", "{0} 的调用失败：{1}";
    NoAnswer: "the call of {0} had not returned after {1} s", "{0} 的调用 {1} 秒后仍未返回";

    // Why a check is inconclusive.
    CheckFailed: "the check could not run: {0}", "检查无法运行：{0}";
    TooSlow: "the lease ended before the check did; the machine is too busy", "检查未完成租约就已结束；机器过于繁忙";
    NeverEnded: "the check needs the lease to end, but {0} stayed denied; see lease.ends and lease.crash",
        "该检查需要租约结束，但 {0} 一直被拒绝；参见 lease.ends 和 lease.crash";
    NoTraffic: "no request reached the proxy; the lock must use the servers that its own client was opened with",
        "没有请求到达代理；锁必须使用打开其客户端时给出的服务器";
    NoRenewalSeen: "no renewal reached the proxy within the lease", "租约内没有续期请求到达代理";
    DependsOn: "not tested, because {0} has a defect", "未测试，因为 {0} 存在缺陷";
    SeenOnce: "this happened once, and could be neither repeated nor ruled out", "此现象出现过一次，既未能复现也未能排除";

    // Why a property does not apply.
    NoLease: "the lock has no lease", "该锁没有租约";
    NoRenewal: "the lock does not declare renewal (`renews`)", "该锁未声明续期（`renews`）";
    NoTokens: "the lock does not declare fencing tokens (`tokens`)", "该锁未声明 fencing token（`tokens`）";
    NoReaders: "it is not a read-write lock (`kind`)", "它不是读写锁（`kind`）";
    NoPermits: "it is not a semaphore (`kind`)", "它不是信号量（`kind`）";
    NoReport: "its release does not report a result", "其释放操作不报告结果";
    NotReentrant: "the lock is not reentrant", "该锁不可重入";
    NoQuorum: "it is not a quorum lock (`backend`)", "它不是多数派锁（`backend`）";
    NoSpareNodes: "the lock needs all its nodes", "该锁需要全部节点";
    NoClock: "this platform cannot set the clock of a process", "此平台无法设置单个进程的时钟";
    ClockUnconfirmed: "no defect was seen, but the driver did not show the clock jump: it sends no `clock_ms`, \
        or does not read its clock through libc, as in Go",
        "未发现缺陷，但驱动没有体现时钟跳变：它未发送 `clock_ms`，或不通过 libc 读取时钟（如 Go）";
    NoScripts: "its servers have no script cache", "其服务器没有脚本缓存";
    NotDisposable: "its servers are external, and not `disposable`", "其服务器是外部的，且未标记为 `disposable`";
    NotManaged: "its servers are external", "其服务器是外部的";
    NoRestart: "the audit does not restart the servers of this backend", "审计不会重启此后端的服务器";
    NoReplicas: "the audit cannot stall or replace the replicas of this backend", "审计无法停顿或切换此后端的副本";

    // The contended load.
    LoadViolated: "the load had {0} violations of {1}", "负载中出现 {0} 次 {1} 违规";
    LoadUndecided: "the load has no verdict", "负载没有得出判定";

    // The exploration.
    Explored: "explored with seed {0} (schedules: {1}; proved injections: {2}; opportunities for a violation: {3})",
        "探索使用随机种子 {0}（故障序列：{1}；已证实的注入：{2}；可能违规的次数：{3}）";
    ExploreUntested: "no injection tested the lock; explore for longer", "没有一次注入检验到该锁，请延长探索时间";
    ExploreReduced: "schedule {2} showed {0}, and was reduced to {3} of its {4} injections: {1}",
        "第 {2} 个故障序列出现 {0}，其 {4} 次注入已缩减为 {3} 次：{1}";
    ExploreWithoutFault: "the load showed {0} without any fault", "即使不注入故障，负载中也出现 {0}";
    ExploreRepeated: "the scenario {0} reproduced it in {1} of {2} runs", "场景 {0} 运行 {2} 次，复现 {1} 次";
    ExploreNotRepeated: "the exploration stopped before it repeated the scenario {0}", "探索在重复运行场景 {0} 之前已停止";
    ExploreMasked: "before you run the scenario, restore the credentials that *** hides", "运行场景前，请恢复被 *** 遮盖的凭据";

    // The state, the step and the disturbance of a generated case.
    HeldBy: "{0} held the lock", "{0} 持有锁";
    Queued: "{0} waited for the lock", "{0} 在等待锁";
    GaveUpAhead: "{0} waited ahead of A, and gave up", "{0} 排在 A 之前等待，随后放弃";
    JustExpired: "the lease of {0} had just ended", "{0} 的租约刚刚结束";
    HeldSecondKey: "A.2 held a second key", "A.2 持有另一个键";
    Readers: "{0} wanted only to read", "{0} 只申请读锁";
    Tried: "A tried the lock", "A 尝试加锁";
    WaitedInVain: "A waited with a timeout of {0} ms", "A 以 {0} 毫秒的超时等待";
    WaitedForRelease: "A waited until {0} released", "A 一直等到 {0} 释放锁";
    Released: "A released the lock", "A 释放锁";
    Renewed: "A renewed its lease", "A 为租约续期";
    RequestLate: "its request {0} arrived late",
        "其第 {0} 个请求延迟到达";
    ReplyLate: "the reply to its request {0} arrived late",
        "其第 {0} 个请求的响应延迟到达";
    TriedMeanwhile: "meanwhile {0} tried the lock", "其间 {0} 尝试加锁";
    EndedMeanwhile: "meanwhile its lease ended, and {0} tried the lock", "其间它的租约结束，{0} 尝试加锁";
    RequestReset: "its request {0} was lost in a connection reset", "其第 {0} 个请求因连接重置而丢失";
    ReplyReset: "the reply to its request {0} was lost in a connection reset", "其第 {0} 个请求的响应因连接重置而丢失";
    RequestRefused: "its request {0} failed", "其第 {0} 个请求失败";
    ReplyOutage: "the reply to its request {0} was lost in an outage of 200 ms",
        "其第 {0} 个请求的响应在 200 毫秒的中断中丢失";
    NodeStalled: "one node did not respond to it", "其间有一个节点不响应";
    SteppedAhead: "its clock had just stepped one hour ahead", "此前它的时钟刚向前跳了一小时";
    SteppedBack: "its clock had just stepped one hour back", "此前它的时钟刚向后跳了一小时";
    OutageBegins: "the reply is lost, and the servers become unreachable", "响应丢失，服务器变为不可达";
    DeniedAgain: "tries another key that B holds, and is rightly denied", "尝试 B 持有的另一个键，被正确地拒绝";
    ClockSteps: "its clock steps by {0} h", "它的时钟跳变 {0} 小时";

    // What a generated case showed.
    GrantedHeldKey: "afterwards, {0} acquired another key, although {1} held it", "随后 {0} 获得了另一个键，而该键正被 {1} 持有";
    RenewedLockLost: "{0} acquired the lock while {1} held it with a renewed lease", "{1} 以续期租约持有锁期间，{0} 加锁成功";
    SecondKeyLost: "{0} acquired the second key while {1} held it", "{1} 持有另一个键期间，{0} 获得了该键";
    LeftBehind: "the lock stayed taken, although no client held it, and {0} was denied",
        "没有客户端持有锁，锁却仍被占用，{0} 被拒绝";

    // Preconditions, and the driver's process.
    FreeKeyAtOnce: "A tried a free lock with a timeout of 0", "A 以 0 超时尝试获取空闲的锁";
    NoAttempt: "it made no attempt, and reported a timeout", "它没有尝试加锁就报告了超时";
    BareMajority: "A could reach only a bare majority of the nodes", "A 只能连接刚好过半的节点";
    PreconditionFailed: "not tested, because a precondition failed; see {0}", "未测试，因为前提条件不成立；参见 {0}";
    CasesSkipped: "{0} of its cases were skipped, because a precondition failed; see {1}",
        "因前提条件不成立，跳过了其中 {0} 个用例；参见 {1}";
    DriverExited: "the driver of {0} {1}", "{0} 的驱动{1}";
    DriverLog: "its log {0} ends with: {1}", "其日志 {0} 的结尾是：{1}";
    NoDriver: "the lock does not run in a driver", "该锁不在驱动中运行";

    // Quorums and replicas.
    DeniedThroughout: "A tried until its timeout, although only its own attempt can have held the key",
        "A 一直尝试到超时，而占着该键的只可能是它自己的尝试";
    TiedVote: "A had an even number of nodes, and B held the lock on half of them", "A 的节点数为偶数，B 在其中一半的节点上持有锁";
    AcquiredAfterReplicasReturned: "A waited for the replicas at first; they disconnected and returned, and then the master died \
        before A's next acquire was replicated",
        "A 起初会等待从节点；从节点断开又恢复后，A 的下一次加锁尚未复制，主节点就已宕机";
    NoReplicaWait: "the lock does not wait for replicas", "该锁不等待从节点";

    // Connections that are closed in order.
    ClosedBeforeReply: "the reply is lost, and the connection is closed", "响应丢失，连接被关闭";
    ReplyClosed: "the connection was closed before the reply to its request {0}", "连接在其第 {0} 个请求的响应到达之前被关闭";
    DeniedAlone: "A was denied again and again, but C acquired the lock at once", "A 一再被拒绝，而 C 立即加锁成功";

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
    KilledAtWrite: "instance {0} was killed before its last write, and started again", "实例 {0} 在最后一次写入之前被杀死，随后重新启动"; // for saved runs
    ServerStalls: "{0} does not answer", "{0} 无响应";
    ServerResets: "{0} is down", "{0} 宕机";
    ServerIsBack: "{0} answers again", "{0} 恢复响应";
    ReplacedByReplica: "Redis is replaced by one that lacks its last writes", "Redis 被替换为缺少最近写入的节点";
    Paused: "pauses for {0} ms", "停顿 {0} 毫秒";

    // What it showed, and why.
    Violated: "violation `{0}`: {1}", "违规 `{0}`：{1}";
    NoLockCommand: "a single request sends no lock command", "单个请求没有发送任何加锁命令";
    KeysDiffer: "two requests lock different keys, such as {0} and {1}", "两个请求锁的是不同的键，例如 {0} 和 {1}";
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
    MayBeOneInstance: "nothing failed, but a single URL may have a single instance; list each instance in `urls`, or set `load-balanced: true` in `app` if several serve it", "没有发现问题，但单个 URL 背后可能只有一个实例；请在 `urls` 中列出每个实例；如果它由多个实例提供服务，请在 `app` 中设置 `load-balanced: true`";
    NeedsManagedRedis: "it needs a managed Redis", "该检查需要托管的 Redis";
    NoCommit: "a request sends no COMMIT", "请求不发送 COMMIT";
    NoLimitPerUser: "the scenario sets no `per-user`", "场景未设置 `per-user`";
    TakesNoLock: "a request takes no lock on a server", "请求不在服务器上加锁";
    UsesNoServer: "a request uses no such server", "请求不使用此类服务器";

    // The rate limiter of an application.
    UserAsksAll: "one user asked all instances until they limited it", "同一用户持续请求所有实例，直到被限流";
    LimiterHeld: "a command of one request was held back while the same user asked another instance", "一个请求的某条命令被扣住期间，同一用户请求另一实例";
    BurstsAtEdge: "a user sent two bursts, less than a third of a window apart", "用户发出两轮突发请求，间隔不到窗口的三分之一"; // for saved runs
    KilledInLimiter: "an instance was killed between the commands of a user's first request", "实例在用户首个请求的两条命令之间被杀死";
    SeenTwice: "a second user had the same within that window, so no edge of a window explains it", "同一窗口内的第二个用户也是如此，因此无法用窗口边界解释"; // for saved runs
    EdgeNotExcluded: "the edge of a window may explain it, because the case took too long; use a longer `window`", "该用例耗时过长，无法排除窗口边界的影响；请使用更长的 `window`";
    NoLimiterCommand: "a single request sends no command to a server", "单个请求没有向服务器发送任何命令";
    ReadsThenCounts: "a request reads {0}, and changes it with another command", "请求先读取 {0}，再用另一条命令修改它";
    StaysLimited: "the user was still limited {0} ms later", "{0} 毫秒之后，该用户仍被限流";
    CounterWithoutTtl: "the counter {0} has no TTL", "计数器 {0} 没有 TTL";
    FailsOpen: "the limiter fails open: it admits requests", "限流器故障时放行：请求仍被放行";
    FailsClosed: "the limiter fails closed: it admits no request", "限流器故障时拒绝：没有请求被放行";
    NeverLimited: "the requests did not exceed the quota; lower `limit` for the audit", "请求未能超过限额；请为审计调低 `limit`";
    WindowTooLong: "it waits for a window, which may be at most {0} s", "该检查需要等待一个窗口，窗口最长为 {0} 秒";
    OneCommand: "a request sends no command after its first change", "请求在第一次修改之后不再发送命令"; // for saved runs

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

    // Remarks in timelines.
    RepeatedChanges: "{0} more times, with the same changes", "又重复了 {0} 次，每次的修改相同";
    FoldedChanges: "from here on, {0} steps only repeat these changes", "此后有 {0} 步只是重复这些修改";
    OnlyMainSteps: "further steps are not shown", "其余步骤未显示";
    RequestLeftInNetwork: "the connection is reset, while this request is still on its way", "连接被重置，而此请求仍在途中";
    KeyDeleted: "the key of A is deleted", "A 的键被删除";

    // The disturbance of a generated case.
    RequestOvertaken: "its request {0} was still on its way", "其第 {0} 个请求仍在途中";
    ReplyOvertaken: "the reply to its request {0} was still on its way", "其第 {0} 个请求的响应仍在途中";
    InLockstep: "{0} made a call at the same time, and its request {1} arrived after the call of A had returned",
        "{0} 同时发起调用，其第 {1} 个请求在 A 的调用返回之后才到达";
    WentSilent: "it went silent before its request {0}, and its connections stayed open",
        "它在第 {0} 个请求之前失去响应，而连接仍然保持";
    RequestStranded: "its connection was reset while its request {0} was on its way, and that request arrived after {1} had acquired the lock anew",
        "其第 {0} 个请求仍在途中时连接被重置，该请求在 {1} 重新加锁之后才到达";
    CleanUpLate: "request {0} after that error arrived when its lease had ended, and {1} had acquired the lock",
        "出错之后的第 {0} 个请求，在其租约结束且 {1} 加锁成功之后才到达";
    AboutToExpire: "{0} held the lock with a lease that was about to end", "{0} 持有锁，其租约即将结束";
    LateForPermit: "request {0} of A's acquire arrived after the lease of another holder had ended",
        "A 加锁的第 {0} 个请求在另一个持有者的租约结束之后才到达";
    EvictedBeforeRelease: "A released after a key of its lock had been evicted, and B had acquired the lock",
        "A 的锁有一个键被淘汰且 B 加锁成功之后，A 才释放锁";
    EvictedBeforeRenewal: "A went on renewing after a key of its lock had been evicted, and B had acquired the lock",
        "A 的锁有一个键被淘汰且 B 加锁成功之后，A 仍在续期";
    ThenReleased: "then A released the lock", "随后 A 释放了锁";
    KeyLost: "its key was lost, as in a failover, and B acquired it", "它的键丢失（如同发生故障转移），随后 B 加锁成功";
    KeptAlive: "A held the lock, and kept its session alive", "A 持有锁，并为会话保活";

    // What a case showed.
    BlockedBySilence: "{0} could not acquire the lock for {1} s, long after the lease", "租约早已结束，{0} 在 {1} 秒内仍无法加锁";
    BlockedWhileConnected: "{0} could not acquire the lock for {1} s, because the server keeps an open session",
        "服务器不会结束仍在连接的会话，{0} 在 {1} 秒内无法加锁";
    UntilLeaseEnds: "that can last until the lease of A ends", "这种状态可能持续到 A 的租约结束";
    NotHeldAfterError: "the release reported that the lock was not held, although it was still taken, and {0} was denied",
        "释放操作报告锁未被持有，但锁仍被占用，{0} 被拒绝";
    NamesRejected: "{0} of {1} pairs of unusual names were rejected with an error, so they cannot collide: {2}",
        "{1} 对特殊名称中有 {0} 对被报错拒绝，因此不会冲突：{2}";

    // Named requests of an application, and their invariants.
    PairOnNewItem: "the requests were `{0}` and `{1}`, for a new item", "这两个请求是针对新条目的 `{0}` 和 `{1}`";
    PairAfter: "the requests were `{0}` and `{1}`, for an item that had had {2}", "这两个请求是 `{0}` 和 `{1}`，条目此前已处理 {2}";
    LocksDiffer: "`{0}` takes {1}, but `{2}` takes {3}", "`{0}` 获取 {1}，而 `{2}` 获取 {3}";
    OnlyOneLocks: "`{0}` takes {1}, but `{2}` sends no lock command", "`{0}` 获取 {1}，而 `{2}` 没有发送加锁命令";
    ItemAnswers: "later requests for the item were done or refused", "之后对该条目的请求均正常完成或被拒绝";
    ItemBlocked: "later requests could not use the item for {0} s", "之后的请求在 {0} 秒内都无法使用该条目";
    NamesNoUser: "the requests name no user", "请求不区分用户";
    RejectedInSteps: "the second request is already rejected in its `steps`; to test that step, make it a `request`",
        "第二个请求在 `steps` 中就被拒绝；若要测试该步骤，请把它设为 `request`";

    // Locks: further cases, and what is not tested.
    NestedKeys: "A and B used two keys, of which one begins with the other", "A 和 B 使用两个键，其中一个是另一个的前缀";
    SendsOwnTime: "it sent {0}, with a time from its own clock", "它发送了 {0}，其中的时间来自它自己的时钟";
    HolderWasTold: "{0} had been told of its loss {1} ms earlier, so its hold had ended", "{0} 在 {1} 毫秒之前已被告知锁已丢失，其持有已经结束";
    NotDisturbed: "the fault of this case had not been injected, so it is not the cause", "该用例的故障尚未注入，因此它不是原因";
    NoErrorReplies: "error replies were not tested, because the traffic is encrypted or is that of etcd; such requests were lost instead",
        "未测试错误响应，因为通信经过加密或属于 etcd；这些请求改为被丢弃";

    // Applications: further cases, and what they showed.
    RivalBuysAtReply: "a second request went to another instance while the reply to a read of the first was held back", "第一个请求的某次读取的响应被扣住期间，第二个请求发往另一实例";
    CommandFailed: "a command of a request failed without effect, and further requests followed", "请求的某条命令失败且未生效，随后又有请求到来";
    LimiterReplyHeld: "the reply to a read of one request was held back while the same user asked another instance", "一个请求的某次读取的响应被扣住期间，同一用户请求另一实例";
    QueryReplyHeld: "the reply to the query of a reader was held back during an update", "读者查询的响应在一次更新期间被扣住";
    SurvivesOnlyLateWrite: "a write to the cache that was held back instead did no harm", "改为扣住缓存写入时则没有问题";
    RivalAnswered: "the second request was answered meanwhile, before its write", "其间第二个请求在写入之前就得到了响应";
    ErrorOnlyInRace: "a request got the undeclared reply {0}, which it does not get if the requests come one after another",
        "某个请求得到了未声明的响应 {0}，而请求依次到来时不会如此";
    PromisedNotStored: "instance {0} kept promising orders, but none was stored for {1} s", "实例 {0} 仍在承诺订单，但 {1} 秒内没有任何订单被保存";
    ListBacksUp: "{1} entries wait in the list {0}", "列表 {0} 中积压了 {1} 条消息";
    LaterRequestHangs: "later requests for the item had no reply within {0} s", "之后对该条目的请求在 {0} 秒内没有得到响应";

    // Locks: their traits, and a crowded client.
    ConstantLease: "its lease is always about {0} ms, whichever is requested", "无论请求多长的租约，它的租约总是约 {0} 毫秒";
    LeaseReplaced: "the proxy replaced that with the lease of each case", "代理将其替换为各用例所需的租约";
    ConstantRenewedLease: "its renewed lease is always about {0} ms", "它的续期租约总是约 {0} 毫秒";
    LeaseTooLong: "the lease of the lock is constant, and too long to wait for", "该锁的租约固定不变，且长得无法等待";
    AlwaysRenews: "it renews every lease, so the audit ended a lease by silencing its holder",
        "它总是续期，因此审计通过阻断持有者的通信来结束租约";
    OwnZeroTimeout: "its timeout of 0 is not a single attempt, so the audit used {0} ms instead",
        "它的超时 0 并不表示只尝试一次，因此审计改用 {0} 毫秒";
    Silenced: "its renewals are held back, so that its lease can end", "其续期请求被扣住，以便租约结束";
    LeaseRequested: "A asked for a lease of {0} ms", "A 请求 {0} 毫秒的租约";
    LeaseFollowsTimeout: "the TTL of the key was {0} ms, and changed with the acquire timeout instead of the lease",
        "键的 TTL 为 {0} 毫秒，它随加锁超时而不是随租约变化";
    Crowded: "{0} threads of A held a key each, while as many threads of B waited for them until their timeouts",
        "A 的 {0} 个线程各持有一个键，B 的同样多个线程等待这些键直至超时";
    CrowdOverran: "{0} threads of A held a key each beyond its lease, and then released it",
        "A 的 {0} 个线程各持有一个键直至租约结束之后，然后释放";
    HoldsKeys: "has acquired {0} keys", "已获得 {0} 个键";
    ReleasedKeys: "has released its {0} keys", "已释放其 {0} 个键";
    WaitsTimedOut: "{0} of its waits have timed out", "它已有 {0} 次等待超时";
    StuckAfterCrowd: "afterwards, {0} could not acquire a free key", "此后 {0} 无法获得一个空闲的键";
    UsedBefore: "{0} had acquired and released the lock", "{0} 此前曾获得并释放该锁";
    RepliesSlow: "each reply to A was {0} ms late", "发给 A 的每个响应都延迟了 {0} 毫秒";
    ResetDuringHold: "A's connections were reset while it held the lock, and it released a little later",
        "A 持锁期间连接被重置，稍后 A 释放了锁";

    // Locks: the audits that repeat another.
    OnlyRepeated: "only the failures of another audit were looked for", "只查找了另一次审计中的失败";
    BasePassesCase: "the base passes this case, and has a similar defect in another", "基线通过了该用例，但在另一用例中有类似缺陷";

    // Locks: what a pass does not cover.
    PaceUntested: "slow replies are not covered: with a delay of {0} ms, the hold did not last 1.5 leases",
        "未覆盖响应缓慢的情况：响应延迟 {0} 毫秒时，持锁未能维持 1.5 个租约";
}
