//! The sentences of an audit, in both languages.

use serde::{Deserialize, Serialize};

use crate::audit::application_codes::with_application_codes;
use crate::audit::later_codes::with_later_codes;

/// Declares `Code`, with the English and the Chinese text of each. `{0}` is the first value.
macro_rules! codes {
    ($($code:ident: $en:literal, $zh:literal;)+) => {
        /// Identifies a sentence.
        #[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        #[non_exhaustive]
        pub enum Code {
            $(#[doc = $en] $code,)+
        }

        pub(super) const TEXTS: &[(&str, &str)] = &[$(($en, $zh)),+];
    };
}

with_application_codes! {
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
        "C 的租约结束后，在 A 加锁的第 {0} 个请求到达之前，B 尝试加锁";
    InterleavedForPermit: "B asked for the last permit before request {0} of A's acquire arrived",
        "A 的第 {0} 个请求到达之前，B 申请最后一个许可";
    TwoReaders: "A and B read, and C wanted to write", "A 和 B 读，C 要写";
    ReaderJoinsRelease: "B began to read before request {0} of reader A's release arrived",
        "读者 A 释放锁的第 {0} 个请求到达之前，B 开始读";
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
    LateReleaseFails: "A released after B had succeeded it, and request {0} failed", "B 接手之后 A 才释放锁，且其第 {0} 个请求失败";
    DelayedRelease: "request {0} of A's release arrived after its lease had ended and B had acquired the lock",
        "A 释放锁的第 {0} 个请求在租约结束且 B 加锁成功之后才到达";
    TriedInLateRelease: "A released after B had succeeded it, and C tried the lock before request {0} arrived",
        "B 接手之后 A 才释放锁，在其第 {0} 个请求到达之前，C 尝试加锁";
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
    ReleasedWhileWaiting: "B released the lock while A waited", "A 等待期间，B 释放了锁";
    ReleasedBefore: "B released the lock before request {0} of the waiting A arrived",
        "等待中的 A 的第 {0} 个请求到达之前，B 释放了锁";
    ExpiresWhileWaiting: "C's lease ended while A waited", "A 等待期间，C 的租约结束";
    DeniedFirst: "B and A.2 were denied while A held the lock", "A 持有锁期间，B 和 A.2 加锁被拒绝";
    TriedInDeniedAcquire: "while B held the lock, C tried it before request {0} of A's acquire arrived",
        "B 持有锁期间，在 A 加锁的第 {0} 个请求到达之前，C 尝试加锁";
    AcquireRejected: "request {0} of A's acquire failed", "A 加锁的第 {0} 个请求失败";
    AcquireReplyLost: "the reply to request {0} of A's acquire was lost", "A 加锁的第 {0} 个请求的响应丢失";
    ReplyAfterTimeout: "the reply to request {0} of A's acquire arrived after its timeout",
        "A 加锁的第 {0} 个请求的响应在超时之后才到达";
    ReleasedAfterTimeout: "C released the lock after A had timed out", "A 等待超时之后，C 释放了锁";
    DelayedAcquire: "request {0} of A's acquire arrived after B had acquired the lock",
        "A 加锁的第 {0} 个请求在 B 加锁成功之后才到达";
    ServersRefuse: "the servers refused A's connections", "服务器拒绝 A 的连接";
    ServersSilent: "the servers did not respond to A", "服务器不响应 A";
    LongHold: "A held a renewed lock for several leases", "A 持有续期的锁达数个租期";
    RenewedAfterLoss: "A lost a renewed lock, released it, and acquired it again", "A 失去续期的锁，释放后再次加锁";
    RenewalRejected: "the server rejected one renewal of a lease of {0} s", "租约为 {0} 秒，服务器拒绝了一次续期";
    RenewalLost: "one renewal of a lease of {0} s was lost in an outage of 200 ms",
        "租约为 {0} 秒，一次续期在 200 毫秒的中断中丢失";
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
    NoAttempt: "it made no attempt: it sent no request, and reported a timeout", "它没有尝试：未发送任何请求就报告了超时";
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
}
