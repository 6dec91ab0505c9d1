### Violations, and the reasons for verdicts.

## Endings of other messages. They come first, so that they apply to the whole text before them.

violation-proved-by = { $what }；依据：{ $why }
unknown-uncontended = { $what }（竞争太少）
with-commonest-error = { $what }；最常见的错误：{ $error }
with-error-of-check = { $what }；相应的请求出错：{ $error }
history-more-problems = { $what }（另有 { $count } 项）

## Operations and proofs

operation-of-worker = worker { $count_worker } 的操作 { $count }
operation-contender = { $what }（竞争者）
operation-reader = { $what }（读者）
proof-sequence = 资源存储的序列号
proof-clock-bounds = 时钟偏移区间
proof-same-clock = 同一主机的时钟
proof-server = 锁服务端的状态

## Overlapping holds

unknown-lease-unchecked = 持有者在工作期间没有检查租约，而这种客户端行为只能确定持锁到最后一次检查为止
overlap-steps = { $what } 在第 { $count_first } 至 { $count_last } 步
overlap-across-hosts = 两台主机同时持有键 { $count_key }：{ $what }，{ $what2 }
overlap-late-write = { $what } 在 { $what2 } 进入之后仍在键 { $count_key } 下写入；后者在前者最后一次检查成功的 { $time } 后加锁成功
overlap-expiry-unrecorded = 未记录租约的到期时间
overlap-first-lease-expired = 第二次加锁成功时，第一个租约已过期 { $time }
overlap-second-lease-expired = 第二个租约在加锁返回前就已过期
overlap-leases-valid = 两个租约均有效
overlap-held-together = { $what } 与 { $what2 } 同时持有键 { $count_key } 达 { $time }；{ $why }

## Clients that are locked out

lockout = 键 { $count_key }：{ $count } 个客户端在 { $time } 内无法加锁：{ $why }
lockout-idle = 没有客户端持有该键，却没有一次加锁成功
lockout-monopoly = worker { $count_worker } 连续 { $count } 次释放后抢先重新加锁，排队的客户端因此等待超时
lockout-leftover-reentered = worker { $count_worker } 重入了自己残留的锁，因此它的释放没有真正释放该键
lockout-releases-failed = 只有 worker { $count_worker } 获得过该键，且它的释放均失败

## Violations of a lock

false-release-still-held = 服务端仍记录着该客户端持有锁
false-release-other-owner = { $what } 在此前后一直持有该键
false-release = { $what } 释放键 { $count_key } 时报告成功，但实际情况是：{ $why }
fifo-inversion = { $what } 在 { $what2 } 发起加锁时已在键 { $count_key } 上排队，却比后者更晚获得锁
grant-born-dead = { $what } 在键 { $count_key } 上的租约，在加锁返回时已过期 { $time }
leak-never-expires = `{ $name }` 残留在服务端，且永不过期
loss-unnoticed-wrote = { $what } 持有的键 { $count_key } 被 { $what2 } 获得，之后它仍然写入，且未收到锁丢失通知
loss-unnoticed-released = { $what } 持有的键 { $count_key } 被 { $what2 } 获得，之后它仍然释放成功，且未收到锁丢失通知
lost-wake-up = 键 { $count_key } 空闲，{ $what } 却等待了 { $time }，超过 { $limit }
non-owner-release = { $what } 释放时删除了其他客户端在键 { $count_key } 上的锁：{ $what2 } 已在此期间加锁成功
permits-miscounted = 键 { $count_key } 起初有 { $count_limit } 个许可，所有操作结束后却有 { $count_free } 个
permit-over-issue = { $what } 获得键 { $count_key } 的许可时，已有另外 { $count } 个持有者，而上限为 { $count_limit }
split-grant = 键 { $count_key } 被授予 { $what }，而 { $what2 } 仍在另一台服务器上持有它
starvation-overtaken = { $what } 等待键 { $count_key } 达 { $time }，期间有 { $count } 个后到的操作获得了锁
token-not-monotonic = { $what } 获得键 { $count_key } 时的 token 为 { $count_token }，{ $what2 } 之后加锁得到的 token 却是 { $count_token2 }
stale-write-accepted = { $what } 在键 { $count_key } 下的写入于第 { $count_step } 步被接受，而后来的持有者 { $what2 } 已在第 { $count_step2 } 步访问过资源
stale-write-after-release = { $what }；该写入发生在它释放锁之后

## Data anomalies

writes-missing = { $count } 次已确认的写入丢失，第一次来自 { $what }
transfer-half-applied = { $what } 的转账只完成了一半
balance-initial = { $what_name } 的余额为 { $count }
balance-after = { $what_name } 在 { $what } 之后的余额为 { $count }
balance-overwritten = { $what }，但 { $what2 } 读到 { $count_read } 并写入 { $count_written }
balance-final = { $what }，但最终余额为 { $count }
job-run-concurrently = { $what_name } 的第 { $count } 次调度由 { $what } 执行，同时执行它的还有 { $what2 }
job-run-again = { $what_name } 的第 { $count } 次调度由 { $what } 执行，之后再次执行它的是 { $what2 }
rebuilt-concurrently = { $what_name }：{ $what } 重建了第 { $count } 代缓存，而当时仍在重建它的还有 { $what2 }
rebuilt-again = { $what_name }：{ $what } 重建了第 { $count } 代缓存，而此前已重建过它的是 { $what2 }
counter-miscounted = { $what_name }：计数器从 { $count_initial } 变为 { $count_remaining }，但实际扣减了 { $count } 次
decrements-missing = { $count } 次已确认的扣减丢失，第一次来自 { $what }
admitted-over-limit = { $what_name }：{ $what } 在资源存储时钟的 { $count } µs 被放行，超出限额：{ $what2 }
admitted-wrote-late = { $what } 更早被放行，却在前者读取之后才写入
admitted-overwrote = { $what } 覆盖了它读取之后发生的更新
admitted-too-close = { $what_name }：{ $what } 与 { $what2 } 被放行的间隔至多为 { $time }，而限额是每 { $count } ms 一次
limit-fixed-window = 每个 { $count_ms } ms 的固定窗口内 { $count } 次
limit-sliding-log = 任意 { $count_ms } ms 内 { $count } 次
limit-token-bucket = { $count } 个令牌，{ $count_ms } ms 补满
resource-overcrowded = { $what } 在第 { $count_step } 步进入资源 { $count_key }，当时其中已有至少 { $count } 个客户端
oversold = { $what_name }：库存为 { $count_stock }，却售出 { $count }
revision-overwritten = { $what_name } 被 { $what } 基于版本 { $count_read } 覆盖，而它当时已是版本 { $count }
revision-of-other-overwritten = { $what_name } 被 { $what } 基于版本 { $count_read } 覆盖，而它当时已是版本 { $count }，该版本来自 { $what2 }
numbers-out-of-order = { $what_name }：{ $count } 个编号被重复分配或乱序使用，第一个是 { $count_first }，来自 { $what }
numbers-unused = { $what_name }：{ $count } 个编号已分配却从未使用，第一个是 { $count_first }，来自已正常结束的 { $what }
order-overwritten = { $what_name } 的订单 { $count } 被 { $what } 置为 { $to }；它读到的状态是 { $from }，而订单当时已是 { $current }
order-of-other-overwritten = { $what_name } 的订单 { $count } 被 { $what } 置为 { $to }；它读到的状态是 { $from }，而订单当时已是 { $current }，该状态来自 { $what2 }

## Why a check is undecided

unknown-resources-unreadable = 无法读取各共享资源
unknown-no-transfer = 没有发生转账
unknown-resource-unreadable = 无法读取共享资源
unknown-no-job = 没有任务执行
unknown-no-shared-miss = 没有任何值被两个读者同时未命中
unknown-locked-after-release = 释放成功后，有键仍处于锁定状态
unknown-no-release = 没有一次释放返回
unknown-no-queue-position = 没有任何排队位置得到确认
unknown-no-acquisition = 没有一次加锁成功
unknown-leftovers-unchecked = 未检查服务端是否残留锁状态
unknown-leftover-of-cancelled = 残留状态可能属于本轮结束时被取消的等待客户端
unknown-no-contended-acquisition = 没有存在竞争的加锁
unknown-no-decrement = 计数器从未被扣减
unknown-never-free = 有客户端等待时，锁从未空闲
unknown-no-release-effect = 存在竞争的锁在释放时均未报告结果
unknown-clock-set-back = 资源存储的时钟在本轮中被回拨
unknown-quota-not-reached = 从未达到限额：请调低 `limit`，或加长 `measure`
unknown-capacity-not-exceeded = 需求从未超过资源的容量
unknown-not-sold-out = 库存从未售罄：请延长测量时间，或减少库存
unknown-permits-not-exceeded = 需求从未超过许可数
unknown-no-contended-writer = 存在竞争的加锁均不涉及写者
unknown-no-write = 没有发生写入
unknown-no-number = 没有分配任何编号
unknown-sides-did-not-overlap = 少数派一侧授予过锁，但均未与另一侧重叠；请延长持锁时间或减少键数
unknown-no-partition = 没有网络分区生效
unknown-no-transition = 没有订单发生状态变更
unknown-write-unordered = 有写入发生在另一持有者访问之后，但时钟偏移区间无法确定谁先加锁
unknown-no-contended-access = 存在竞争的加锁均未访问资源
unknown-no-second-token = 没有任何锁被带 token 地获得两次
unknown-too-few-acquisitions = 没有任何键被加锁 { $count } 次：请延长测量时间
unknown-no-rival = 没有其他客户端请求已被持有的锁
unknown-nothing-acquired = 没有获得任何锁：{ $why }
unknown-nothing-served = 测量窗口内没有处理任何请求：{ $why }
unserved-abandoned = 所有持锁者都放弃了工作，或被 fencing 拒绝
unserved-unfinished = 没有请求在窗口内完成；请延长测量时间
unserved-failed = { $count } 个操作失败
acquires-denied = { $count } 次加锁超时或被拒绝
requests-failed = { $count } 个请求失败
requests-failed-mostly = { $count } 个请求失败，最常见的原因：{ $why }
request-errors = { $request } 错误：{ $count } 次，最常见的原因：{ $why }
request-errors-other = 其他原因

## Clocks of load hosts

clock-probes-unusable = 主机 { $name } 的时钟探测缺失或相互矛盾：某个时钟曾暂停，或漂移超过 1,000 ppm
clock-bounds-contradicted = 资源存储的序列号与时钟偏移区间矛盾；它可能丢失了数据
clocks-incomparable = 各主机的时钟无法比较
clocks-too-coarse = 持锁时间太短，无法跨主机排序，各主机时钟的精度为 { $count } ms；请延长持锁时间、改用带共享资源的工作负载，或让控制端更靠近各主机

## The new client that tries the lock after a trial

new-client-failed = 键 { $count_key }：本轮结束后，新客户端无法尝试加锁（{ $why }）
new-client-denied = 键 { $count_key }：本轮结束后，新客户端持续 { $time } 加锁被拒绝
new-client-missing = 有对象永不过期，且没有新客户端能尝试加锁
new-client-leak = { $what }；残留在服务端且永不过期：{ $names }
new-client-undeclared = { $what }；请在 `objects` 中列出该锁存储的对象，锁本身排在最前
new-client-not-yet-expired = { $what }，原因可能是某个尚未过期的对象
new-client-within-lease = { $what }，这短于一个租约；请缩短租约
new-client-clock-jump = { $what }，这可能由时钟跳变引起
new-client-own-release = { $what }，而它自己刚刚获得并释放了该锁
new-client-all-released = { $what }，而所有持有的锁都已释放
new-client-marker-left = { $what }；`{ $name }` 仍在服务端
new-client-monopoly = 键 { $count_key }：worker { $count_worker } 加锁失败后，只有它获得过该键，因此它可能重入了那次失败残留的锁

## Faults that did not test the lock

advice-longer-cut = 请加大 `for`，或增加每个键的客户端数
advice-longer-load = 请加大 `measure`，或增加每个键的客户端数
advice-longer-work = 请延长工作时间，或增加每个键的客户端数
advice-point = `point: after-grant` 可在加锁成功后立即注入
advice-short-for = 较短的 `for` 配合 `every` 可更频繁地注入
advice-every-or-point = `every` 可更频繁地注入，`point: after-grant` 可在加锁成功后立即注入
advice-every = `every` 可更频繁地注入
untested-cut = 分区期间两侧没有竞争同一个键；{ $what }
untested-outage = 加锁在 { $count } ms 后才恢复，持有者在此之前已结束，或没有其他客户端请求它们的锁；请在租约范围内让工作时间长于这段时间
untested-outlasted = 故障持续到负载结束之后，且没有其他客户端继续请求锁；{ $what }
untested-no-rival = 受影响的持有者仍在工作时，没有其他客户端发起加锁；{ $what }
untested-missed = 没有在持锁期间注入故障：{ $why }；{ $what }
untested-not-held = 没有在持锁期间注入故障；{ $what }
untested-fault-missed = { $fault } 未能检验该锁：{ $why }；{ $what }
untested-fault = { $fault } 未能检验该锁；{ $what }
unconfirmed-fault = 计划的故障未得到确认：{ $why }
unconfirmed-faults = { $count_due } 次计划的故障中有 { $count } 次未得到确认：{ $why }
unconfirmed-pause = { $what } 据报已暂停，期间却记录了事件

## Incomplete and inconsistent histories

history-incomplete = 历史记录不完整：{ $why }
history-agent-lost = agent { $count } 失联，且没有历史记录：{ $why }
history-file-missing = { $count_file } 缺失
history-count-differs = agent { $count_agent } 报告完成了 { $count } 个操作，但其历史记录中有 { $count_read } 个
history-after-kill = agent { $count } 据报已被杀死，但其历史记录中有之后的事件
history-false-grants = { $count } 个操作加锁并未成功，却以加锁成功结束
history-imbalance = 各 agent 完成了 { $count } 个操作，但其历史记录中有 { $count_recorded } 个
history-unexplained-access = 历史记录显示为独占的 { $count } 个操作期间，资源端出现了并发访问，第一个是 { $what }
history-truncated = 截断于{ $what }
history-not-read = 未读取完毕
history-at-block-byte = 第 { $count } 块的第 { $count_byte } 字节：{ $why }
history-at-block = 第 { $count } 块：{ $why }
history-unexpected-end = 文件意外结束
history-unfinished = 写入方未正常结束
history-unreadable = 无法读取：{ $error }
history-incomplete-data = 数据不完整
history-block-number = 意外的块编号 { $count }
history-invalid-length = 长度无效
history-checksum = 校验和不匹配
history-record-count = 有 { $count } 条记录，但文件尾声明为 { $count_declared } 条
history-at-byte = 第 { $count } 字节：{ $why }
history-unknown-kind = 未知的事件类型 { $count }
history-unknown-outcome = 未知的结果 { $count }
history-at-line = 第 { $count } 行：{ $why }
history-event-count = 有 { $count } 个事件，但文件尾声明为 { $count_declared } 个
history-mid-line = 第 { $count } 行：写入方在行中途停止
history-long-line = 长度超过 { $count } 字节

## Saturation, and the neighbour probe

saturated-pacer-lag = pacer-lag 的 p99 为 { $count }ms
saturated-not-started = 计划的 { $count_scheduled } 个操作只发起了 { $count } 个
saturated-agent = agent { $count_agent } 占用了 { $count_cores } 个核中的 { $count } 个
saturated-machine = 各 agent 共占用了 { $count_cores } 个核中的 { $count } 个
neighbour-latencies = { $what_p50 }（p50）、{ $what_p99 }（p99）、{ $what_max }（最大）
neighbour-took = 同一服务器上其他客户端的 GET 耗时：此负载下为 { $what }，无负载时为 { $what2 }
neighbour-took-or-failed = 同一服务器上其他客户端的 GET 耗时：此负载下为 { $what }，无负载时为 { $what2 }；{ $count } 次没有响应

## The names that workloads give to their resources

resource-entry = 缓存项 { $count }
resource-file = 文件 { $count }
resource-user = 用户 { $count }
resource-document = 文档 { $count }
resource-job = 任务 { $count }
resource-series = 编号序列 { $count }
resource-account = 账户 { $count }
resource-item = 商品 { $count }，批次 { $count_round }
resource-item-segment = 商品 { $count }，分段 { $count_segment }，批次 { $count_round }

growth-server-memory = 其中包含缓存和存储的数据，无法与泄漏区分
growth-growing-values = 新增的键不足以解释这一增长，可能是某个值（如哈希）在变大，而 `growth.server-objects` 不统计这种增长
growth-containers = 这些 znode 可能是空的容器节点，ZooKeeper 每分钟清理一次；若是泄漏，把 `measure` 设为几分钟后仍会持续增长
