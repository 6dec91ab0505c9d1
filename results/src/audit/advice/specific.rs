//! Causes and fixes that differ from the usual ones of their property.

use text::audit::Code;

use crate::audit::advice::cause::Cause;
use crate::audit::advice::evidence::Evidence;
use crate::audit::property_id::PropertyId;

/// Advice for a defect in one of `properties`, if its evidence `fits`.
pub(super) struct Specific {
    pub(super) id: Cause,
    pub(super) properties: &'static [PropertyId],
    pub(super) fits: fn(&Evidence<'_>) -> bool,
    /// The cause in English and in Chinese. The fix has the same form.
    pub(super) cause: [&'static str; 2],
    pub(super) fix: [&'static str; 2],
}

/// The advice that follows from the failed case alone, whatever the backend and its commands.
#[rustfmt::skip]
pub(super) const BY_CASE: &[Specific] = &[
    Specific {
        id: Cause::NoOwnerCheck,
        properties: &[PropertyId::ReleaseLate],
        fits: |seen| seen.has(&[Code::EvictedBeforeRelease]),
        cause: ["The release trusts something else than the key of the lock, such as a second key or its own clock.", "释放时依据的不是锁的键本身，而是另一个键或自己的时钟等。"],
        fix: ["Compare the owner in the key of the lock, in the script that deletes it.", "在删除锁的键的同一个脚本中，比较该键中的持有者。"],
    },
    Specific {
        id: Cause::RenewalFallsBehind,
        properties: &[PropertyId::RenewalContinues],
        fits: |seen| seen.has(&[Code::RepliesSlow]) && seen.has(&[Code::Overlap]),
        cause: ["The first renewals are in time, but the delays of their replies add up.", "最初几次续期是及时的，但响应的延迟不断累积。"],
        fix: ["Count each new lease from the time of its request, not from the end of the previous lease.", "从发出续期请求的时刻计算新租约，而不是从上一个租约的结束时刻计算。"],
    },
    Specific {
        id: Cause::ReleaseHangs,
        properties: &[PropertyId::ServersReconnect],
        fits: |seen| seen.has(&[Code::ResetDuringHold]),
        cause: ["The release waits for a connection or a background task that has ended.", "释放操作在等待一个已经结束的连接或后台任务。"],
        fix: ["Give the release a timeout, and return at once if the client has already given up the lock.", "为释放设置超时；如果客户端已经放弃了这把锁，则立即返回。"],
    },
];

/// The advice for any backend. The first entry that fits is shown.
#[rustfmt::skip]
pub(super) const SPECIFIC: &[Specific] = &[
    Specific {
        id: Cause::WrongLease,
        properties: &[PropertyId::LeaseLasts],
        fits: |seen| seen.has(&[Code::LeaseFollowsTimeout]),
        cause: ["The acquire timeout is passed where the lease belongs.", "本应传入租约的位置传入了加锁超时。"],
        fix: ["Use the lease for the TTL, and the timeout only for the wait. If your API has one value for both, pass it the lease, and declare tries-once: true.", "TTL 使用租约，超时只用于等待。如果 API 用同一个值表示两者，请传入租约，并声明 tries-once: true。"],
    },
    Specific {
        id: Cause::IgnoresDenial,
        properties: &[
            PropertyId::ExclusionProcesses,
            PropertyId::ExclusionThreads,
            PropertyId::ExclusionRace,
            PropertyId::AcquireDenied,
            PropertyId::AcquireTimeout,
        ],
        fits: |seen| seen.ignores_denial(),
        cause: ["The server denied the request, and the acquire reported success nevertheless.", "服务器拒绝了请求，加锁却仍然报告成功。"],
        fix: ["Succeed only on the reply that grants the lock. When the wait ends without it, return false or throw.", "仅在收到表示加锁成功的响应时才算成功。等待结束仍未获得锁时，返回 false 或抛出异常。"],
    },
    Specific {
        id: Cause::RenewalFallsBehind,
        properties: &[PropertyId::AcquireCrowd],
        fits: |seen| seen.has(&[Code::Overlap]),
        cause: ["With many locks in one client, some are not renewed in time, as when each renewal occupies a thread of a small pool.", "同一客户端持有多把锁时，部分锁没有及时续期，例如每个续期任务都占用小线程池中的一个线程。"],
        fix: ["Schedule each renewal on a timer, so that it occupies no thread between its requests.", "用定时器调度每次续期，使其在两次请求之间不占用线程。"],
    },
    Specific {
        id: Cause::NoOwnerCheck,
        properties: &[PropertyId::ReleaseLate, PropertyId::ReleaseDelayed],
        fits: |seen| seen.releases_without_owner(),
        cause: ["The script of the release is not given the owner, so it removes the lock of any holder.", "释放脚本没有收到持有者标识，因此会删除任何持有者的锁。"],
        fix: ["Pass the owner to the script, and delete only if it matches. With Redisson, call unlock() instead of forceUnlock().", "把持有者标识传给脚本，仅在匹配时删除。使用 Redisson 时，请调用 unlock() 而不是 forceUnlock()。"],
    },
    Specific {
        id: Cause::SetnxThenExpire,
        properties: &[
            PropertyId::LeaseCrash,
            PropertyId::AcquireDelayed,
            PropertyId::AcquireAfterError,
            PropertyId::AcquireNoHold,
            PropertyId::AcquireLostReply,
            PropertyId::ExclusionRace,
        ],
        fits: |seen| seen.is_on("redis") && seen.sets_without_ttl()
            && (seen.sent(&["EXPIRE", "PEXPIRE"])
                || (seen.has_error() || seen.has(&[Code::ReplyLate])) && seen.has_key_without_ttl()),
        cause: ["SETNX and EXPIRE are separate requests. Without the second, the key never expires; if it is late, it changes the lease of the next holder.", "SETNX 和 EXPIRE 是两个请求。缺少后者时键永不过期；后者迟到时，会修改下一个持有者的租约。"],
        fix: ["Write the key and its TTL in one step: SET key owner NX PX lease, or setIfAbsent(key, owner, lease) in Spring.", "原子地写入键和 TTL：SET key owner NX PX lease，在 Spring 中即 setIfAbsent(key, owner, lease)。"],
    },
    Specific {
        id: Cause::NoTtl,
        properties: &[PropertyId::LeaseEnds, PropertyId::LeaseCrash],
        fits: |seen| seen.is_on("redis") && seen.sets_without_ttl()
            && !seen.sent(&["GET", "GETSET"]) && seen.has_key_without_ttl(),
        cause: ["The key has no TTL, so only its holder can remove it.", "键没有 TTL，只有持有者才能删除它。"],
        fix: ["Acquire with SET key owner NX PX lease.", "用 SET key owner NX PX lease 加锁。"],
    },
    Specific {
        id: Cause::NoTtl,
        properties: &[PropertyId::LeaseEnds, PropertyId::LeaseCrash, PropertyId::LeaseLasts],
        fits: |seen| seen.is_on("redis") && !seen.sets_without_ttl()
            && seen.has_key_without_ttl() && !seen.has_key_with_ttl(),
        cause: ["The lock has no TTL. Either nothing ends its lease, or each client judges its age by its own lease.", "锁没有 TTL：或者没有任何机制结束租约，或者各客户端用自己的租约判断它是否过期。"],
        fix: ["Set a TTL in the script that acquires. If all clients have the same lease, declare one-lease: true in the scenario.", "在加锁的脚本中设置 TTL。如果所有客户端的租约相同，请在场景中声明 one-lease: true。"],
    },
    Specific {
        id: Cause::DenialWrites,
        properties: &[PropertyId::LeaseEnds],
        fits: |seen| seen.sets_with("PX") && seen.sent(&["EXPIRE", "PEXPIRE"])
            && seen.has(&[Code::NotReleased]),
        cause: ["A client that was denied sets the TTL of the holder's key again.", "加锁被拒绝的客户端重新设置了持有者的键的 TTL。"],
        fix: ["Write nothing if the key is taken.", "键已被占用时不做任何写入。"],
    },
    Specific {
        id: Cause::HidesReleaseError,
        properties: &[PropertyId::ReleaseTruthful],
        fits: |seen| seen.has(&[Code::NotHeldAfterError]),
        cause: ["The release catches an error, and reports it like a lock that was lost.", "释放时捕获了异常，并把它报告成锁已丢失。"],
        fix: ["Pass the error on, so that the caller can repeat the release.", "把异常抛给调用方，使其可以重试释放。"],
    },
    Specific {
        id: Cause::RenewalDiesOnError,
        properties: &[PropertyId::RenewalOutage],
        fits: |seen| seen.has(&[Code::KeptAlive]),
        cause: ["An error ends the thread that keeps the session alive, and the holder is not told.", "一次错误就终止了为会话保活的线程，而持有者并不知情。"],
        fix: ["Catch errors in that thread, reconnect, and retry until the session has ended. Then tell the holder.", "在该线程中捕获异常，重连并持续重试，直到会话结束；届时通知持有者。"],
    },
    Specific {
        id: Cause::SharedRenewal,
        properties: &[PropertyId::RenewalContinues, PropertyId::ExclusionKeys],
        fits: |seen| seen.has(&[Code::SecondKeyLost]) && seen.has(&[Code::KeyLost, Code::LateRelease]),
        cause: ["The locks of a client share one renewal task or one record, and the loss of one lock ends it for all.", "同一客户端的锁共用一个续期任务或一份记录，丢失其中一把锁会使它对所有锁都失效。"],
        fix: ["Keep the state of each lock apart, and remove only the lost one from the renewal.", "分别保存每把锁的状态，只把丢失的那把锁移出续期。"],
    },
    Specific {
        id: Cause::SharedOwner,
        properties: &[PropertyId::ReleaseDelayed],
        fits: |seen| seen.hit_own_hold() && (seen.is_on("etcd") || seen.is_on("zookeeper")),
        cause: ["Each acquisition of a session uses the same key, so an old release deletes the new hold.", "同一会话的每次加锁都使用相同的键，因此旧的释放请求会删除新的持有。"],
        fix: ["Make the delete depend on the revision or the version at which this acquisition created the key.", "让删除操作以本次加锁创建该键时的 revision 或版本号为条件。"],
    },
    Specific {
        id: Cause::LocalLock,
        properties: &[PropertyId::ExclusionProcesses],
        fits: |seen| seen.has(&[Code::OtherProcess]) && seen.requests().next().is_none(),
        cause: ["No request reached the server, so the lock is local to its process.", "没有请求到达服务器，说明这把锁只在进程内生效。"],
        fix: ["Keep the lock on a server that all processes share. A driver must use the servers that it is opened with.", "把锁保存在所有进程共用的服务器上。驱动必须使用打开它时给出的服务器。"],
    },
    Specific {
        id: Cause::TrustsWakeUp,
        properties: &[PropertyId::ExclusionProcesses, PropertyId::ExclusionReaders],
        fits: |seen| seen.has(&[Code::GaveUpAhead]) && !seen.was_granted("C"),
        cause: ["A waiter takes its wake-up for an acquisition, although the waiter ahead of it had only given up.", "等待者把被唤醒当成了加锁成功，而排在它前面的等待者其实只是放弃了。"],
        fix: ["After each wake-up, read the queue again, and acquire only if nobody is ahead.", "每次被唤醒后重新读取队列，确认前面没有其他客户端才算加锁成功。"],
    },
    Specific {
        id: Cause::LeaseInSeconds,
        properties: &[PropertyId::LeaseEnds],
        fits: |seen| seen.rounds_up(),
        cause: ["The lease is rounded up to whole seconds.", "租约被向上取整到秒。"],
        fix: ["If the lock's API takes only seconds, declare whole-seconds: true in the scenario.", "如果锁的 API 只接受整秒，请在场景中声明 whole-seconds: true。"],
    },
    Specific {
        id: Cause::LongLease,
        properties: &[PropertyId::LeaseEnds],
        fits: |seen| seen.mistakes_unit(),
        cause: ["The TTL is a thousand times the lease: milliseconds are passed as seconds.", "TTL 是租约的一千倍：把毫秒当作秒传入了。"],
        fix: ["Convert the lease to the unit of the lock's API; the TTL is a thousand times too long.", "把租约换算成锁的 API 所用的单位；目前发送的时长是它的一千倍。"],
    },
    Specific {
        id: Cause::LeaseMargin,
        properties: &[PropertyId::LeaseEnds],
        fits: |seen| seen.adds_margin(),
        cause: ["The lock sets a longer TTL than the lease that was asked for.", "锁设置的 TTL 长于所申请的租约。"],
        fix: ["Pass the lease unchanged. If the margin is deliberate, list lease.ends under accept in the scenario.", "原样传递租约。如果这一余量是有意的，请在场景的 accept 中列出 lease.ends。"],
    },
    Specific {
        id: Cause::NestedNames,
        properties: &[PropertyId::ExclusionKeys],
        fits: |seen| seen.has(&[Code::NestedKeys]),
        cause: ["The lock looks at every key or node below its name, so it takes the lock a/b for a holder of the lock a.", "锁会查看其名称之下的所有键或节点，于是把锁 a/b 当成了锁 a 的持有者。"],
        fix: ["Escape the separator in the name, or use no name that is the beginning of another.", "对名称中的分隔符转义，或不要使用互为前缀的名称。"],
    },
    Specific {
        id: Cause::ClientClock,
        properties: &[PropertyId::LeaseClock],
        fits: |seen| seen.has(&[Code::SendsOwnTime]),
        cause: ["The client computes the end of the lease. If its clock is behind the server's, the key expires early.", "租约的结束时间由客户端计算。它的时钟慢于服务器时，键会提前过期。"],
        fix: ["Send the length of the lease, with PX or PEXPIRE.", "用 PX 或 PEXPIRE 发送租约的时长。"],
    },
    Specific {
        id: Cause::ClientClock,
        properties: &[PropertyId::LeaseClock],
        fits: |seen| seen.has(&[Code::SteppedAhead, Code::SteppedBack]),
        cause: ["The client decides by its wall clock whether its lease has ended, or when to renew it.", "客户端根据自己的系统时间判断租约是否到期，或何时续期。"],
        fix: ["Let the server check the owner at each release and renewal, and measure local durations with a monotonic clock.", "每次释放和续期都由服务端校验持有者，本地计时使用单调时钟。"],
    },
    Specific {
        id: Cause::SharedOwner,
        properties: &[
            PropertyId::ReleaseLate,
            PropertyId::ReleaseDelayed,
            PropertyId::AcquireDenied,
            PropertyId::AcquireDelayed,
            PropertyId::RenewalLost,
        ],
        fits: |seen| (seen.has_neighbour() || seen.hit_own_hold() || seen.shares_owner_with_b())
            && !seen.disturbed().is_some_and(|hit| hit.is_one_of(&["DEL", "GETDEL", "UNLINK", "EXPIRE", "PEXPIRE", "SET"])),
        cause: ["One owner value serves several acquisitions, of a thread, of a process or of all clients, so the owner check cannot tell them apart.", "同一个持有者标识被同一线程、同一进程或所有客户端的多次加锁共用，校验持有者时无法区分它们。"],
        fix: ["Create a new random owner value for each acquisition, and keep it in the handle that the acquire returns.", "每次加锁生成新的随机持有者标识，并保存在加锁返回的句柄里。"],
    },
    Specific {
        id: Cause::NoFirstAttempt,
        properties: &[PropertyId::AcquireTimeout],
        fits: |seen| seen.has(&[Code::NoAttempt]),
        cause: ["The loop checks its deadline before the first attempt.", "循环在第一次尝试之前就检查了截止时间。"],
        fix: ["Try once, and then check the deadline.", "先尝试一次，再检查截止时间。"],
    },
    Specific {
        id: Cause::TimeoutRestarts,
        properties: &[PropertyId::AcquireTimeout],
        fits: |seen| seen.has(&[Code::GaveUpAhead, Code::WaitsThroughHandoffs]),
        cause: ["Each wake-up starts the whole timeout again.", "每次被唤醒后都重新开始计算完整的超时时间。"],
        fix: ["Compute one deadline when the call starts, and wait only for the time that is left.", "在调用开始时算出截止时间，之后每次只等待剩余的时间。"],
    },
    Specific {
        id: Cause::NoRequestTimeout,
        properties: &[PropertyId::AcquireTimeout],
        fits: |seen| seen.has_error() || seen.has(&[Code::RequestLate, Code::ReplyLate]),
        cause: ["The timeout does not limit the wait for a reply or for a new connection.", "超时时间没有限制等待响应或等待重连的时间。"],
        fix: ["Give each request a timeout, and fail the requests of a connection when it breaks.", "为每个请求设置超时，并在连接断开时让其上的请求失败。"],
    },
    Specific {
        id: Cause::ReaderWaitsBehind,
        properties: &[PropertyId::AcquireHandoff],
        fits: |seen| seen.is_on("zookeeper") && seen.has(&[Code::Readers]) && seen.has(&[Code::Queued]),
        cause: ["A reader waits for a writer that is behind it in the queue, and that writer waits for the reader.", "读者在等待排在它后面的写者，而该写者又在等待这个读者。"],
        fix: ["Let a reader wait only for writers with a lower sequence number.", "读者只应等待序号比自己小的写者。"],
    },
    Specific {
        id: Cause::MissedWakeUp,
        properties: &[PropertyId::AcquireHandoff],
        fits: |seen| seen.has(&[Code::RequestRefused]) && seen.has(&[Code::SleptOn]),
        cause: ["After an error reply, the waiter neither reports the error nor tries again.", "收到错误响应之后，等待者既不报告错误，也不再尝试。"],
        fix: ["Pass the error on, or try again after a short delay.", "把异常抛给调用方，或稍等片刻后重试。"],
    },
    Specific {
        id: Cause::UnknownAsDenied,
        properties: &[PropertyId::AcquireLostReply],
        fits: |seen| seen.is_on("zookeeper")
            && seen.disturbed_command().is_none_or(|it| it.starts_with("create")),
        cause: ["The node was created, but the client never learned its name, so it stays until the session ends.", "节点已经创建，但客户端没有得到它的名字，于是它会一直保留到会话结束。"],
        fix: ["Put a UUID in the node's name, and look for it among the children before creating another or giving up.", "在节点名中加入 UUID，再次创建或放弃之前先在子节点中查找它。"],
    },
    Specific {
        id: Cause::RemovalNotRetried,
        properties: &[PropertyId::AcquireNoHold, PropertyId::AcquireAfterError],
        fits: |seen| seen.has_error() && !seen.has(&[Code::GrantedHeldKey])
            && (seen.is_on("zookeeper") || seen.is_on("etcd")),
        cause: ["The removal of the client's node or key is not repeated after an error. The session survives, so it blocks every client.", "删除客户端的节点或键出错后没有重试。会话仍然存活，它便阻塞了所有客户端。"],
        fix: ["Retry the removal in the background until it succeeds or the session has ended, as Curator's guaranteed delete does.", "在后台重试删除，直到成功或会话结束；Curator 的 guaranteed delete 就是这样做的。"],
    },
    Specific {
        id: Cause::UnknownAsDenied,
        properties: &[PropertyId::AcquireNoHold],
        fits: |seen| seen.has(&[Code::ReplyLate]),
        cause: ["The client stops waiting for the reply and reports a timeout, but its request has acquired the lock.", "客户端不再等待响应并报告超时，但它的请求其实已经加锁成功。"],
        fix: ["After a request without a reply, release with the attempt's owner, or report an error instead of a denial.", "请求没有得到响应时，用该次尝试的持有者标识释放一次，或报告错误而不是加锁被拒绝。"],
    },
    Specific {
        id: Cause::StaleReply,
        properties: &[PropertyId::AcquireAfterError],
        fits: |seen| seen.has(&[Code::ReplyLate]) && seen.has(&[Code::GrantedHeldKey]),
        cause: ["A connection is used again after a read timeout, so its late reply is taken for that of the next request.", "读取超时后连接被继续使用，迟到的响应被当成了下一个请求的响应。"],
        fix: ["Close a connection whose request timed out or was cancelled. Never return it to the pool.", "请求超时或被取消后应关闭该连接，不要把它归还连接池。"],
    },
    Specific {
        id: Cause::NoCleanUp,
        properties: &[PropertyId::AcquireAfterError],
        fits: |seen| seen.has(&[Code::DeniedAlone]),
        cause: ["The client keeps state from the failed attempt, such as a local mutex or a note that the lock's row exists.", "客户端保留了失败尝试的状态，例如本地互斥锁，或“锁的记录已存在”的标记。"],
        fix: ["Reset local state after an error. Do not take every error for a sign that the lock is held.", "出错后重置本地状态。不要把所有错误都当作锁已被持有。"],
    },
    Specific {
        id: Cause::InnerReleaseFrees,
        properties: &[PropertyId::ReentryHeld],
        fits: |seen| !seen.is_on("redis"),
        cause: ["The holder can acquire the lock again, but nothing counts its holds, so the first release frees it.", "持有者可以再次加锁，但没有任何地方记录持有次数，因此第一次释放就解除了锁。"],
        fix: ["Count the holds of each thread in the client, and release on the server only at 0. Or reject a second acquire.", "在客户端按线程记录持有次数，归零时才在服务端释放；或者拒绝重复加锁。"],
    },
    Specific {
        id: Cause::TiedVote,
        properties: &[PropertyId::QuorumMajority],
        fits: |seen| seen.has(&[Code::TiedVote]) && seen.has(&[Code::NoAnswer]),
        cause: ["The client waits for a majority for or against, and a tie gives neither.", "客户端等待多数节点同意或多数节点拒绝，而平票时两者都不会出现。"],
        fix: ["Deny the acquire as soon as a majority is out of reach, or use an odd number of nodes.", "一旦不可能获得多数同意就拒绝加锁，或使用奇数个节点。"],
    },
    Specific {
        id: Cause::CancelsByName,
        properties: &[PropertyId::RenewalContinues],
        fits: |seen| seen.has(&[Code::Released, Code::LateRelease])
            && seen.has(&[Code::RenewedLockLost]) && seen.has_neighbour(),
        cause: ["A release cancels the renewal by the lock's name, after another thread has acquired the lock.", "释放时按锁名取消续期，而此时另一个线程已经获得了这把锁。"],
        fix: ["Identify a renewal task by its owner value, and cancel it before sending the release.", "用持有者标识区分续期任务，并在发送释放请求之前取消。"],
    },
    Specific {
        id: Cause::LeaseFromWait,
        properties: &[PropertyId::RenewalContinues],
        fits: |seen| seen.has(&[Code::WaitedForRelease]) && seen.has(&[Code::RenewedLockLost]),
        cause: ["The client counts the lease from the start of its wait, so it takes the new lock for an expired one.", "客户端从开始等待时计算租约，于是把刚获得的锁当成已经过期。"],
        fix: ["Count the lease from the attempt that succeeded.", "从成功的那次尝试开始计算租约。"],
    },
];
