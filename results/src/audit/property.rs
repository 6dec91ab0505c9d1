//! The properties that an audit tests, with the usual cause and the fix of each defect.

use text::lang::Lang;

use crate::audit::property_id::PropertyId;

/// Whole sentences in English and in Chinese.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Text(pub(super) [&'static str; 2]);

impl Text {
    /// The text in `lang`.
    pub const fn of(self, lang: Lang) -> &'static str {
        lang.pick(self.0[0], self.0[1])
    }
}

/// Something that is expected of a lock.
#[derive(Debug)]
pub struct Property {
    /// Its area and its name, such as `release.late`.
    pub id: &'static str,
    /// What it claims.
    pub claim: Text,
    /// Why a lock usually lacks it.
    pub cause: Text,
    /// What corrects a defect; `None` if no lock with a lease has the property.
    pub fix: Option<Text>,
    /// What an application can do where the lack is inherent.
    pub remedy: Option<Text>,
}

/// The area and the name of the property `id`.
pub fn area_and_name(id: &str) -> (&str, &str) {
    id.split_once('.').unwrap_or(("", id))
}

/// A text in English and in Chinese.
pub(super) type Pair = [&'static str; 2];

/// A property that a correct lock has.
pub(super) const fn required(id: PropertyId, claim: Pair, cause: Pair, fix: Pair) -> Property {
    let id = id.name();
    Property { id, claim: Text(claim), cause: Text(cause), fix: Some(Text(fix)), remedy: None }
}

/// A property that a whole class of locks lacks.
pub(super) const fn inherent(id: PropertyId, claim: Pair, cause: Pair, remedy: Pair) -> Property {
    let id = id.name();
    Property { id, claim: Text(claim), cause: Text(cause), fix: None, remedy: Some(Text(remedy)) }
}

/// Every property, in the order of reports.
#[rustfmt::skip]
pub const PROPERTIES: &[Property] = &[
    required(
        PropertyId::ExclusionProcesses,
        ["A held lock is denied to another process.", "锁被持有时，其他进程加锁失败。"],
        ["The lock is local to the process, the key differs between processes, or the reply to SET NX is ignored. An owner such as a thread id also repeats across processes.", "锁只在进程内生效、各进程使用的键不同，或忽略了 SET NX 的返回值。仅用线程 ID 作持有者标识，也会在不同进程间重复。"],
        ["Acquire with SET key owner NX PX lease, and succeed only on OK. Put a random UUID in the owner.", "用 SET key owner NX PX lease 加锁，仅在返回 OK 时视为成功。持有者标识中应包含随机 UUID。"],
    ),
    required(
        PropertyId::ExclusionThreads,
        ["A held lock is denied to another thread of the same client.", "锁被持有时，同一客户端的其他线程加锁失败。"],
        ["The owner or the hold count belongs to the client, so a second thread counts as a re-entry.", "持有者标识或重入计数属于整个客户端，第二个线程被当成了重入。"],
        ["Use the client's UUID plus the thread id as the owner, and count holds for each thread.", "用“客户端 UUID + 线程 ID”作持有者标识，并按线程记录重入次数。"],
    ),
    required(
        PropertyId::ExclusionRace,
        ["Only one of two interleaved acquires succeeds, on a free or an expired key.", "两次加锁交错执行时只有一次成功，无论键是空闲还是已过期。"],
        ["The check and the write are separate requests: EXISTS then SET, or GET then DEL or SET to take over a stale lock.", "检查和写入是两个请求：先 EXISTS 再 SET，或先 GET 再用 DEL 或 SET 抢占过期的锁。"],
        ["Check and write in one step, with SET key owner NX PX lease or one Lua script. Let the TTL remove stale locks.", "用 SET key owner NX PX lease 或一个 Lua 脚本原子地完成检查和写入。过期的锁交给 TTL 清除。"],
    ),
    required(
        PropertyId::ExclusionReaders,
        ["Readers share the lock. A writer excludes all others, and is excluded until the last reader releases.", "读锁可以共享。写锁排斥其他所有持有者，且要等最后一个读者释放后才能获得。"],
        ["Readers and writers check each other's keys in separate requests, or the first reader to release deletes the key of all.", "读者和写者用单独的请求检查对方的键，或第一个释放的读者删除了所有读者共用的键。"],
        ["Keep the mode and each reader in one hash, change it only in Lua scripts, and delete it when the last reader leaves.", "把锁模式和每个读者记录在同一个 hash 中，只通过 Lua 脚本修改，最后一个读者释放时才删除。"],
    ),
    required(
        PropertyId::ExclusionPermits,
        ["Holders never exceed the permits, also when acquires interleave, and no permit is lost.", "即使加锁交错执行，持有者数量也不超过许可数，且许可不会丢失。"],
        ["The semaphore counts its holders and joins them in separate requests, or a failed attempt keeps its increment.", "信号量先统计持有者、再用另一个请求加入，或失败的尝试没有撤销计数。"],
        ["Keep the holders in a sorted set, and run ZREMRANGEBYSCORE, ZCARD and ZADD in one Lua script.", "用有序集合记录持有者，并在一个 Lua 脚本中执行 ZREMRANGEBYSCORE、ZCARD 和 ZADD。"],
    ),
    required(
        PropertyId::ExclusionKeys,
        ["Distinct keys are independent, however long or similar, and one thread can hold several.", "不同的键互不影响，无论名称多长、多相似；一个线程可以同时持有多把锁。"],
        ["The name is truncated, normalised, hashed or compared without case, as by MySQL's default collation. Or one field or ThreadLocal stores the owner for all keys.", "锁名被截断、规范化、取了哈希，或比较时不区分大小写（如 MySQL 的默认排序规则）；或所有键共用一个字段或 ThreadLocal 保存持有者标识。"],
        ["Put the whole name in the key. Keep the owner in the handle that the acquire returns, or in a map by name.", "在键中使用完整的锁名。把持有者标识保存在加锁返回的句柄里，或按锁名存入 Map。"],
    ),
    required(
        PropertyId::ExclusionLoad,
        ["A short contended load has no violation.", "短时间的竞争负载下没有违规。"],
        ["A race between clients or threads, often the one behind another defect of this audit.", "客户端或线程之间存在竞态，通常与本次审计发现的其他缺陷同源。"],
        ["Fix the other defects first. If this one remains, the trace of a violation shows who held the lock, and when.", "先修复其他缺陷。若问题仍在，可从违规的时间线查看谁在何时持有锁。"],
    ),
    required(
        PropertyId::LeaseLasts,
        ["The lease lasts as long as requested, for fractions of a second and after waiting too.", "租约时长不短于请求的时长，不足一秒的部分和等待后获得的锁也是如此。"],
        ["The lease is rounded down to seconds, seconds are passed as milliseconds, or the expiry is computed before the wait.", "租约被向下取整到秒、把秒当作毫秒传入，或在等待之前就算好了过期时间。"],
        ["Pass milliseconds to SET PX or PEXPIRE, and send the whole lease with every attempt.", "以毫秒为单位传给 SET PX 或 PEXPIRE，每次尝试都使用完整的租约时长。"],
    ),
    required(
        PropertyId::LeaseEnds,
        ["The lease ends on time, even while others try to acquire.", "租约按时到期，即使其他客户端一直在尝试加锁。"],
        ["The key has no TTL, milliseconds are passed as seconds, the lease is rounded up, or failed attempts refresh the TTL.", "键没有 TTL、把毫秒当作秒传入、租约被向上取整，或失败的加锁尝试刷新了 TTL。"],
        ["Set the TTL only together with the key: SET key owner NX PX lease. PX and PEXPIRE take milliseconds; EX and EXPIRE take seconds.", "只在写入键的同时设置 TTL：SET key owner NX PX lease。PX 和 PEXPIRE 的单位是毫秒，EX 和 EXPIRE 的单位是秒。"],
    ),
    Property { remedy: Some(Text(["The session ends only with its connection, so limit idle connections: wait_timeout in MySQL, and idle_session_timeout and idle_in_transaction_session_timeout in PostgreSQL.", "会话只随连接结束，因此应限制空闲连接：MySQL 设置 wait_timeout，PostgreSQL 设置 idle_session_timeout 和 idle_in_transaction_session_timeout。"])), ..required(
        PropertyId::LeaseCrash,
        ["A client that crashes or goes silent at any request blocks others only for its lease.", "客户端在任一请求处崩溃或失去响应，对其他客户端的阻塞都不超过其租约。"],
        ["SETNX and EXPIRE are separate requests, so a crash between them leaves a key without a TTL. Or a waiter's queue entry never expires.", "SETNX 和 EXPIRE 是两个请求，在两者之间崩溃会留下没有 TTL 的键。也可能是等待者的排队记录永不过期。"],
        ["Write each key and its TTL in one step: SET key owner NX PX lease, or setIfAbsent(key, owner, lease) in Spring. Give queue entries a deadline.", "原子地写入键和 TTL：SET key owner NX PX lease，在 Spring 中即 setIfAbsent(key, owner, lease)。排队记录也要有过期时间。"],
    ) },
    required(
        PropertyId::LeaseClock,
        ["A client's wall clock does not affect the lock.", "客户端的系统时间不影响锁。"],
        ["Clients store an expiry time and compare it with their own clocks, as in SETNX with GETSET.", "客户端写入过期时间戳，再与各自的系统时间比较，例如 SETNX 加 GETSET 的写法。"],
        ["Let the server expire the key with PX, or call TIME in the script. Measure local durations with System.nanoTime().", "用 PX 让服务端负责过期，或在脚本中调用 TIME。本地计时使用 System.nanoTime()。"],
    ),
    inherent(
        PropertyId::LeaseOverrun,
        ["A holder that pauses beyond its lease or session does not overlap with the next.", "持有者停顿超过租约或会话时长后，不与下一个持有者重叠。"],
        ["The server cannot tell a long GC pause from a crash, so it gives the lock to the next client.", "服务端无法区分长时间的 GC 停顿和崩溃，只能把锁交给下一个客户端。"],
        ["Protect the resource too: let it reject writes with an older fencing token, or use a version column or a unique constraint.", "在资源端同时做防护：拒绝 fencing token 较旧的写入，或使用版本号、唯一约束。"],
    ),
    inherent(
        PropertyId::LeaseLateReply,
        ["An acquire whose reply arrives after its lease ended does not report success.", "加锁响应在租约到期后才到达时，不报告成功。"],
        ["The lease starts on the server, and the reply or the client can be delayed for any length of time.", "租约从服务端开始计时，而响应或客户端可能被延迟任意长的时间。"],
        ["Count the lease from before the request, keep the command timeout well below the lease, and use fencing tokens.", "从发出请求之前开始计算租约，让命令超时远小于租约，并使用 fencing token。"],
    ),
    required(
        PropertyId::ReleaseFrees,
        ["A release frees the lock.", "释放后锁变为空闲。"],
        ["The release uses another key or owner than the acquire, often through a different serialiser, or compares strings with ==.", "释放时使用的键或持有者标识与加锁时不一致（常见原因是序列化器不同），或用 == 比较字符串。"],
        ["Release with exactly the key and owner of the acquire. In Spring, use StringRedisTemplate for both, and check the script's result.", "释放时使用与加锁完全相同的键和持有者标识。在 Spring 中两处都用 StringRedisTemplate，并检查脚本的返回值。"],
    ),
    required(
        PropertyId::ReleaseLate,
        ["A release after the lease ended leaves the next holder alone.", "租约到期后再释放，不影响下一个持有者。"],
        ["The release deletes the key without checking its owner, or threads or processes share one owner value.", "释放时未校验持有者就删除键，或多个线程、进程共用同一个持有者标识。"],
        ["Store a new UUID with each acquisition, and release with one script: if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end.", "每次加锁写入新的 UUID，并用一个脚本释放：if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end。"],
    ),
    required(
        PropertyId::ReleaseDelayed,
        ["A release leaves the next holder alone, however late any of its requests arrives.", "释放过程中的任一请求无论多晚到达，都不影响下一个持有者。"],
        ["GET and DEL are separate requests. The lease can end between them, and DEL then removes the next holder's lock.", "GET 和 DEL 是两个请求。租约可能在两者之间到期，DEL 就会删除下一个持有者的锁。"],
        ["Compare and delete in one script: if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end.", "在一个脚本中比较并删除：if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) else return 0 end。"],
    ),
    required(
        PropertyId::ReleaseTruthful,
        ["A release reports whether the client still held the lock.", "释放操作如实报告客户端当时是否仍持有锁。"],
        ["The result of the release script is ignored or misread.", "释放脚本的返回值被忽略或误读。"],
        ["Report success only if the script deleted the key. Otherwise return false or throw, because the work was not protected.", "仅在脚本确实删除了键时报告成功。否则返回 false 或抛出异常，因为业务操作已不受锁保护。"],
    ),
    required(
        PropertyId::AcquireTimeout,
        ["An acquire waits about as long as its timeout. A timeout of 0 is one attempt.", "加锁的等待时间与超时时间相当；超时为 0 时只尝试一次。"],
        ["The timeout is ignored or has the wrong unit, attempts are counted instead of time, or the loop checks its deadline before the first attempt.", "超时参数被忽略或单位有误、按重试次数而非时间计算，或在第一次尝试之前就检查截止时间。"],
        ["Compute one deadline from System.nanoTime(), always try once, and never sleep beyond the deadline.", "用 System.nanoTime() 算出截止时间，至少尝试一次，且休眠不超过剩余时间。"],
    ),
    required(
        PropertyId::AcquireHandoff,
        ["A waiter gets the lock after a release or an expiry.", "锁被释放或过期后，等待者能获得锁。"],
        ["The waiter relies on a message. It misses one sent before it subscribed, and an expiry sends none.", "等待者只依赖通知：订阅之前发出的通知会丢失，而锁过期时没有通知。"],
        ["Try again after subscribing, and wait no longer than the key's PTTL before the next attempt.", "订阅后再尝试一次，且每次等待不超过键的 PTTL。"],
    ),
    required(
        PropertyId::AcquireDenied,
        ["A denied or failed acquire leaves the holder's lock alone.", "加锁被拒绝或出错时，不影响当前持有者的锁。"],
        ["A finally block releases without an owner check although the acquire failed, or the attempt overwrites the value or the TTL.", "加锁失败后 finally 仍执行了不校验持有者的释放，或加锁尝试覆盖了锁的值或 TTL。"],
        ["Enter try/finally only after a successful acquire, check the owner in the release script, and write nothing if the key is taken.", "加锁成功后再进入 try/finally，在释放脚本中校验持有者，键已被占用时不做任何写入。"],
    ),
    required(
        PropertyId::AcquireNoHold,
        ["An acquire that reports a timeout leaves no hold, now or later.", "加锁报告超时后，当时和之后都不会持有锁。"],
        ["The caller stops waiting, but the attempt continues in the background, or its queue entry remains.", "调用方已停止等待，但加锁尝试仍在后台进行，或排队记录没有移除。"],
        ["On a timeout, cancel the attempt and remove its queue entry. Release the lock if the last request succeeds after all.", "超时后取消尝试并移除排队记录。若最后一个请求最终成功，应立即释放锁。"],
    ),
    required(
        PropertyId::AcquireLostReply,
        ["An acquire whose reply is lost is neither blocked by its own attempt nor counted twice.", "加锁响应丢失时，既不会被自己的上一次尝试阻塞，也不会被重复计数。"],
        ["The command is sent again, as redis-py and go-redis do by default. SET NX then fails on the client's own key, or HINCRBY counts twice.", "命令被重发（redis-py 和 go-redis 默认如此），SET NX 因自己写入的键而失败，或 HINCRBY 计数两次。"],
        ["Make the acquire idempotent: keep one owner for all attempts, succeed in the script if the key already has it, and set the hold count instead of adding to it. Or turn off resending.", "让加锁幂等：各次尝试使用同一个持有者标识，脚本发现键已属于自己时返回成功，重入次数直接赋值而不是累加。也可以关闭自动重发。"],
    ),
    required(
        PropertyId::AcquireDelayed,
        ["A request of an acquire that arrives after its lease ended leaves the next holder alone.", "加锁过程中的请求在租约到期后才到达时，不影响下一个持有者。"],
        ["A follow-up request, such as EXPIRE or SET, changes the key without checking its owner.", "EXPIRE、SET 等后续请求未校验持有者就修改了键。"],
        ["Acquire in one request, with SET key owner NX PX lease or one Lua script.", "用一个请求完成加锁：SET key owner NX PX lease，或一个 Lua 脚本。"],
    ),
    required(
        PropertyId::AcquireAfterError,
        ["After an error, the next acquire and release work and leave the key free.", "出错之后，下一次加锁和释放仍然正常，且释放后键是空闲的。"],
        ["An exception skips the clean-up of a local mutex, hold count or connection, or the next acquire re-enters a hold that the failed one left.", "异常导致本地互斥锁、重入计数或连接没有清理，或下一次加锁重入了失败尝试遗留的锁。"],
        ["Restore local state in finally. After an error, release with the attempt's owner, and never count its hold as a re-entry.", "在 finally 中恢复本地状态。出错后用该次尝试的持有者标识释放一次，且不要把它遗留的锁算作重入。"],
    ),
    required(
        PropertyId::AcquireUnreachable,
        ["Nothing is granted while the servers are unreachable or reply with errors.", "服务器不可达或返回错误时，加锁不会成功。"],
        ["A catch block returns true or falls back to a local lock, or any reply other than nil counts as success.", "catch 块返回 true 或降级为本地锁，或把 nil 以外的任何响应都当作成功。"],
        ["Succeed only on the reply that grants the lock, such as OK. On an error, throw or return false.", "仅在收到 OK 等明确的成功响应时才算加锁成功。出错时抛出异常或返回 false。"],
    ),
    required(
        PropertyId::AcquireCrowd,
        ["A client still works after many holds beyond their lease and many waits that timed out, and it keeps many renewed locks at once.", "经历大量超出租约的持锁和大量等待超时之后，客户端仍能正常工作，且能同时保持多把续期的锁。"],
        ["A wait that times out, or a release that comes too late, does not return its connection, its subscription or its thread.", "超时的等待或过晚的释放没有归还所占用的连接、订阅或线程。"],
        ["Return what a call has taken on every path, in a finally block.", "在 finally 块中归还调用所占用的资源，覆盖每一条路径。"],
    ),
    required(
        PropertyId::RenewalContinues,
        ["Renewal continues through a long hold.", "长时间持锁期间持续续期。"],
        ["The renewal runs only once, runs too rarely, or looks for the owner under the id of its own thread.", "续期只执行一次、间隔过长，或用续期线程自己的 ID 去匹配持有者。"],
        ["Renew every third of the lease with scheduleAtFixedRate, and pass the holder's owner value to the task.", "用 scheduleAtFixedRate 每隔三分之一租约续期一次，并把持有者标识传给续期任务。"],
    ),
    required(
        PropertyId::RenewalOutage,
        ["Renewal continues after one failed request.", "一次续期请求失败后，续期仍会继续。"],
        ["An error ends the renewal task. In Java, ScheduledExecutorService never runs a task again after it throws.", "错误终止了续期任务。在 Java 中，任务抛出异常后，ScheduledExecutorService 不会再执行它。"],
        ["Catch errors inside the task, and retry until the lease has ended. Stop early only if a renewal finds another owner or no key.", "在任务内部捕获异常并重试，直到租约到期。仅当续期发现键已不存在或属于他人时才提前停止。"],
    ),
    required(
        PropertyId::RenewalStops,
        ["Renewal stops at a release, also at one that fails.", "释放锁时停止续期，即使释放失败。"],
        ["The renewal task is never cancelled, or only after a release request that succeeds.", "续期任务从未取消，或只在释放请求成功后才取消。"],
        ["Cancel the task before sending the release, or in a finally block.", "在发送释放请求之前取消续期任务，或在 finally 中取消。"],
    ),
    required(
        PropertyId::RenewalLost,
        ["Renewal never extends or retakes a lock that was lost.", "锁丢失后，续期不会延长或重新占有它。"],
        ["The renewal sends PEXPIRE or SET without checking the owner, or checks it in a separate request.", "续期时未校验持有者就发送 PEXPIRE 或 SET，或用单独的请求校验。"],
        ["Renew with one script, and stop if it returns 0: if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) else return 0 end.", "用一个脚本续期，返回 0 时停止：if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('pexpire', KEYS[1], ARGV[2]) else return 0 end。"],
    ),
    required(
        PropertyId::ReentryHeld,
        ["A re-entered lock is held, and renewed, until the outermost release.", "重入的锁在最外层释放之前一直被持有并续期。"],
        ["An inner release deletes the key or cancels the renewal.", "内层的释放删除了键或取消了续期。"],
        ["Count the holds, for example with HINCRBY in the scripts. Delete the key and stop the renewal only at 0.", "记录重入次数，例如在脚本中使用 HINCRBY。次数减到 0 时才删除键并停止续期。"],
    ),
    required(
        PropertyId::ReentryFree,
        ["The lock is free after the outermost release.", "最外层释放后锁变为空闲。"],
        ["A re-entry is counted twice, or the release does not delete the key when the count reaches 0.", "一次重入被计数两次，或计数减到 0 时没有删除键。"],
        ["Add 1 for each acquire and subtract 1 for each release, in one place. At 0, delete the key in the same script.", "只在一处计数：每次加锁加 1，每次释放减 1。减到 0 时在同一个脚本中删除键。"],
    ),
    required(
        PropertyId::TokensIncrease,
        ["Each acquisition has a higher fencing token than the one before.", "每次加锁得到的 fencing token 都大于上一次。"],
        ["The token is a constant, a timestamp or a counter in the client, or the release deletes its counter.", "token 是常量、时间戳或客户端本地的计数器，或释放锁时删除了计数器。"],
        ["Take the token with INCR on a separate key, in the script that acquires. Never delete that key.", "在加锁脚本中对单独的键执行 INCR 得到 token，且永不删除该键。"],
    ),
    required(
        PropertyId::TokensIdle,
        ["Tokens also increase after the key was idle.", "键空闲一段时间后，token 仍然递增。"],
        ["The counter has a TTL or is stored in the lock's key, so it starts again at 1.", "计数器设置了 TTL 或保存在锁的键中，过期后又从 1 开始。"],
        ["Keep the counter in its own key, without a TTL.", "把计数器保存在单独的键中，且不设 TTL。"],
    ),
    required(
        PropertyId::TokensRace,
        ["Tokens also increase when acquires interleave.", "加锁交错执行时，token 仍然递增。"],
        ["The token is taken in a separate request, before or after the lock, so tokens and acquisitions can differ in order.", "token 在加锁之前或之后用单独的请求获取，其顺序可能与加锁顺序不一致。"],
        ["Run SET NX and INCR in one Lua script, and return the token from it.", "在一个 Lua 脚本中执行 SET NX 和 INCR，并由脚本返回 token。"],
    ),
    required(
        PropertyId::ServersScriptFlush,
        ["The lock works after SCRIPT FLUSH.", "执行 SCRIPT FLUSH 后锁仍然可用。"],
        ["Scripts are loaded once and called with EVALSHA, without handling NOSCRIPT. A restart or a failover can also empty the script cache.", "脚本只加载一次，之后用 EVALSHA 调用且未处理 NOSCRIPT。重启或主从切换同样可能清空脚本缓存。"],
        ["On NOSCRIPT, repeat the call with EVAL, as Spring's RedisTemplate does for a RedisScript.", "收到 NOSCRIPT 时改用 EVAL 重试；Spring 的 RedisTemplate 执行 RedisScript 时就是这样做的。"],
    ),
    required(
        PropertyId::ServersReconnect,
        ["The lock works after its connections were reset.", "连接被重置后锁仍然可用。"],
        ["The client keeps one connection for ever, returns a broken one to its pool, or does not subscribe again.", "客户端始终使用同一个连接、把已损坏的连接放回连接池，或重连后没有重新订阅。"],
        ["Borrow a connection for each call, as from a JedisPool, or use a client that reconnects. Restore subscriptions too.", "每次调用都从连接池（如 JedisPool）获取连接，或使用能自动重连的客户端，并在重连后恢复订阅。"],
    ),
    required(
        PropertyId::ServersRestart,
        ["The lock works after the servers restarted.", "服务器重启后锁仍然可用。"],
        ["Connections, scripts, sessions or initial keys are set up only when the client starts.", "连接、脚本、会话或初始数据只在客户端启动时创建一次。"],
        ["Reconnect after an error, fall back to EVAL on NOSCRIPT, and create missing sessions and keys on demand.", "出错后重连，收到 NOSCRIPT 时改用 EVAL，并按需重建缺失的会话和键。"],
    ),
    inherent(
        PropertyId::ServersDataLoss,
        ["A held lock survives a restart of its server.", "服务器重启后，已持有的锁不会丢失。"],
        ["The lock is only in the server's memory, so after a restart it is granted again.", "锁只存在于服务器内存中，重启后会被再次授予。"],
        ["On Redis, set appendonly yes and appendfsync always, or keep a crashed server down for the longest lease. In a database, write in the transaction of a row lock, or use a lease table.", "Redis 上请设置 appendonly yes 和 appendfsync always，或让崩溃的服务器等待最长的租约时长后再启动。数据库上请在行锁所在的事务中写入，或改用租约表。"],
    ),
    Property {
        remedy: Some(Text(["Let the resource reject stale holders with a version column or a unique constraint, or use ZooKeeper or etcd. WAIT only makes the loss less likely.", "在资源端用版本号或唯一约束拒绝过期的持有者，或改用 ZooKeeper、etcd。WAIT 只能降低丢锁的概率。"])),
        ..required(
            PropertyId::ServersFailover,
            ["A held lock survives a failover, and the lock works afterwards.", "主从切换后，已持有的锁不会丢失，且锁仍然可用。"],
            ["Asynchronous replication can lose a held lock. A lock that stops working still uses the old master, or scripts that the new one lacks.", "异步复制可能丢失已持有的锁。若切换后锁不可用，通常是仍连着旧的主节点，或新的主节点上没有脚本。"],
            ["Find the master again after READONLY or a connection error, and fall back to EVAL on NOSCRIPT.", "收到 READONLY 或连接错误后重新查找主节点，收到 NOSCRIPT 时改用 EVAL。"],
        )
    },
    required(
        PropertyId::ServersStalledReplicas,
        ["An acquire while the replicas stall neither creates permits nor leaves a hold.", "从节点停顿期间加锁，既不会多出许可，也不会遗留锁。"],
        ["When WAIT times out, the client keeps the write on the master, repeats it, or undoes a write that never happened.", "WAIT 超时后，客户端保留或重复了主节点上的写入，或撤销了并未发生的写入。"],
        ["If WAIT confirms too few replicas, undo the attempt with a script that removes only this owner's entry, and then fail.", "WAIT 确认的从节点不足时，用只删除本持有者记录的脚本撤销该次尝试，再报告失败。"],
    ),
    required(
        PropertyId::ServersReplicaWait,
        ["A lock that waits for its replicas still does after the master had none, as after a failover.", "会等待从节点的锁，在主节点一度没有从节点（如故障转移之后）以后仍会等待。"],
        ["The client remembers that the master had no replicas, and sends no WAIT from then on.", "客户端记住了主节点没有从节点，此后不再发送 WAIT。"],
        ["Wait for a fixed number of replicas, or count them again while there are none. With Redisson, create a new client after a failover.", "等待固定数量的从节点，或在数量为零时重新统计。使用 Redisson 时，在故障转移后重新创建客户端。"],
    ),
    required(
        PropertyId::QuorumMajority,
        ["An acquire that only half of the nodes or fewer grant is denied.", "只有半数或更少的节点同意时，加锁会被拒绝。"],
        ["The quorum is n / 2, is computed from the reachable nodes only, or counts errors as votes.", "法定数量取了 n / 2、只按可达的节点计算，或把出错的节点也算作同意。"],
        ["Require OK from n / 2 + 1 of all configured nodes.", "要求全部已配置节点中至少 n / 2 + 1 个返回 OK。"],
    ),
    required(
        PropertyId::QuorumMinority,
        ["The lock works while a minority of the nodes is down or stalled.", "少数节点宕机或停顿时，锁仍然可用。"],
        ["One node's error ends the attempt, or a node has no timeout of its own.", "单个节点出错就终止了整次加锁，或没有为每个节点单独设置超时。"],
        ["Give each node a timeout far below the lease, such as 50 ms for 10 s, and count an error as a refusal.", "为每个节点设置远小于租约的超时（如租约 10 秒时取 50 毫秒），并把出错视为该节点拒绝。"],
    ),
    required(
        PropertyId::QuorumValidity,
        ["An acquire that took longer than its lease fails.", "加锁耗时超过租约时，应当失败。"],
        ["The time that the acquire took is not subtracted from the lease.", "没有从租约中扣除加锁所用的时间。"],
        ["Subtract the elapsed time and a margin for clock drift from the lease. If nothing remains, release on all nodes and fail.", "从租约中扣除加锁耗时和时钟漂移余量。若没有剩余，则在所有节点上释放并报告失败。"],
    ),
    required(
        PropertyId::QuorumRollback,
        ["A failed attempt is rolled back on all nodes.", "加锁失败时，在所有节点上回滚。"],
        ["An attempt without a majority leaves its keys, which block others until they expire.", "未获得多数同意的尝试留下了已写入的键，在过期之前会阻塞其他客户端。"],
        ["Run the release script on all nodes before retrying or giving up.", "重试或放弃之前，在所有节点上执行释放脚本。"],
    ),
    required(
        PropertyId::QuorumRelease,
        ["A release goes to all nodes, also to those that seemed to fail.", "释放请求发往所有节点，包括看似加锁失败的节点。"],
        ["The release goes only to the nodes that replied OK, or stops at the first error. A node whose reply was lost has the key too.", "只向返回 OK 的节点释放，或遇到第一个错误就停止。但响应丢失的节点上同样有这个键。"],
        ["Run the release script on every configured node, and catch errors for each node separately.", "在每个已配置的节点上执行释放脚本，并分别捕获各节点的异常。"],
    ),
    required(
        PropertyId::DriverSurvives,
        ["The process that uses the lock keeps running through every fault.", "无论发生何种故障，使用锁的进程都继续运行。"],
        ["An error in a background task or a connection has no handler, such as an unhandled rejection or error event in Node.js.", "后台任务或连接上的错误没有被处理，例如 Node.js 中未处理的 rejection 或 error 事件。"],
        ["Handle the errors of renewal tasks and connections, and report them to the holder of the lock.", "处理续期任务和连接上的错误，并通知锁的持有者。"],
    ),
    required(
        PropertyId::ExploreFaults,
        ["Random sequences of the faults that the lock should survive cause no violation.", "随机组合锁本应承受的各种故障，不会导致违规。"],
        ["An error path leaves the client or the key in a wrong state, which a later fault or request exposes.", "某条错误处理路径使客户端或键处于错误状态，随后的故障或请求将其暴露出来。"],
        ["Run the saved scenario with --trace-wire, and read the requests before its first violation.", "加上 --trace-wire 运行保存的场景，查看第一次违规之前的请求。"],
    ),
];
