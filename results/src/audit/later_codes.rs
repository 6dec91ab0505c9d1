//! Further sentences of an audit, in both languages.

/// Calls `codes!` with these after the `others`. New sentences go last, because released ones keep their numbers.
macro_rules! with_later_codes { ($($others:tt)+) => { codes! { $($others)+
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
} }; }

pub(super) use with_later_codes;
