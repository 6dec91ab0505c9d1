### Traces and timelines of violations.

## The heading

trace-title = 违规 { $count }：{ $kind }
trace-title-not-counted = 违规 { $count }：{ $kind }（已观察到，但对该锁不计入）
trace-before-window = { $cell }，第 { $count } 轮，测量窗口开始前 { $seconds } s
trace-in-window = { $cell }，第 { $count } 轮，测量窗口开始后 { $seconds } s
trace-participant = { $what }（agent { $count_agent }，实例 { $count_instance }）
trace-no-operation = 无法归因于具体的操作
trace-events-omitted = （已省略 { $count } 个次要事件）

## The point of the violation

trace-mark-overcrowded = 多出一个客户端
trace-mark-by-sequence = 按序列号，另有持有者
trace-mark-non-owner = 释放了其他客户端的锁
trace-mark-born-dead = 加锁成功时租约已过期
trace-mark-not-woken = 锁已空闲，却未唤醒等待者
trace-mark-overtaken = 被后到的请求超越
trace-mark-here = 在此检出违规
trace-mark-too-many = 持有者过多
trace-mark-two-holders = 两个确定的持有者
trace-mark-late-write = 在其他客户端进入后写入
trace-mark-stale-read = 基于过期读取的写入
trace-mark-last-write = 最后一次可疑写入
trace-mark-lost-write = 丢失的或覆盖他人的写入
trace-mark-write = 违规的写入
trace-mark-extra-holder = 多出一个持有者

## Events

trace-requests = 对键 { $count } 请求加锁
trace-denied = 对键 { $count } 加锁被拒绝
trace-acquire-unanswered = 没有收到响应：可能已获得键 { $count }
trace-renews = 发送续期请求
trace-renewed = 租约已续期
trace-not-renewed = 租约未能续期
trace-lease-left = 租约剩余 { $time }
trace-lease-over = 此时租约已过期 { $time }
trace-acquires-permit = 获得键 { $count } 的一个许可，{ $lease }
trace-acquires-shared = 以读者身份获得键 { $count }，{ $lease }
trace-acquires = 获得键 { $count }，{ $lease }
trace-resource-step = { $words }（资源第 { $count } 步）
trace-write-accepted = 写入被接受
trace-write-unanswered = 写入没有收到响应：可能已生效
trace-stale-token = 被资源拒绝，因为资源已见过更新的 token
trace-resource-unanswered = 没有收到资源的响应
trace-releases = 发送释放请求
trace-lets-expire = 结束工作，有意让租约自行过期
trace-release-unanswered = 释放没有收到响应：可能已生效
trace-release-failed = 释放失败，未生效
trace-release-removed = 释放返回：删除了一把锁
trace-release-not-held = 释放返回：未持有锁
trace-release-unverified = 释放返回，但未报告结果
trace-starts = 开始操作
trace-token = fencing token 为 { $count }
trace-check-valid = 检查租约：有效
trace-check-lost = 检查租约：已丢失
trace-loss-signal = 收到锁已丢失的通知
trace-queued = 排在队列第 { $count } 位
trace-late-rejection = 一次尝试被拒绝，其响应耗时 { $time }
trace-pool-wait = 等待连接 { $time }
trace-point = 经过注入点 { $count }
trace-enters-occupied = 进入时已有 { $count } 个其他客户端在内

## What each kind of violation breaks

requirement-mutual-exclusion = 一把锁同一时刻只能有一个持有者
requirement-stale-write-accepted = 资源不得接受先前持有者的写入
requirement-token-not-monotonic = 后一次加锁必须得到更大的 fencing token
requirement-non-owner-release = 释放锁时不得删除其他客户端的锁
requirement-loss-unnoticed = 持有者丢失锁时必须收到通知
requirement-leak = 残留在服务端的锁状态必须过期，否则可能永久阻塞该键
requirement-oversell = 销量不得超过可用库存
requirement-lost-update = 已确认的写入不得因其他客户端的写入而丢失
requirement-duplicate-rebuild = 过期的值只能由锁的持有者重建一次
requirement-over-admission = 不得超出速率或并发限额
requirement-fifo-inversion = 排队的客户端必须按到达顺序获得锁
requirement-reader-writer-overlap = 写者必须独占访问
requirement-permit-over-issue = 持有者不得多于许可数，且许可总数必须保持不变
requirement-starvation = 等待者不得被无限期地超越
requirement-double-run = 任务在每次调度中只生效一次
requirement-phantom-hold = 服务端不得保留没有任何客户端认为自己持有的锁
requirement-false-release = 释放锁必须如实报告结果
requirement-lost-wake-up = 空闲的锁必须交给等待的客户端
requirement-split-grant = 一把锁不得同时在两台服务器上被持有
requirement-grant-born-dead = 加锁返回时租约必须仍然有效

## How it was broken. The values are the letters of operations.

trace-resource-limit = 资源的并发客户端数不得超过其上限 { $count }
trace-entered-in-use = { $offender } 进入时，{ $others } 正在使用该资源
trace-over-issue = { $others } 仍持有许可时，{ $offender } 使持有者数量超出上限
trace-alternated = { $victim } 和 { $offender } 都持有锁时，资源存储交替处理了两者的请求；跨主机的时间为估计值
trace-leases-valid = 两个租约均有效：锁放行了两个持有者
trace-kept-working = { $victim } 的租约已过期，但它仍在继续工作
trace-born-dead = { $offender } 的租约在加锁返回前就已过期
trace-overlap = 在 { $length } 内，{ $victim } 和 { $offender } 都已加锁成功，且都未开始释放（{ $leases }）
trace-late-write = { $offender } 在最后一次检查租约之后写入，而此时 { $victim } 已经进入
trace-non-owner-release = 释放请求发出之前，{ $victim } 已取代 { $offender } 成为持有者，释放却报告成功：它删除了 { $victim } 的锁
trace-lost-wake-up = { $offender } 等待期间，锁空闲了 { $length }，超过其最大唤醒延迟
trace-starved = { $offender } 等待了 { $length }，期间后到的请求却获得了锁
trace-stale-read = { $other } 在资源第 { $step } 步写入，介于 { $offender } 的读取（第 { $read } 步）与写入（第 { $write } 步）之间：{ $offender } 的写入基于过期的读取

## Causes

trace-late-reply = 响应在 { $took } 后才到达：{ $words }
trace-late-reply-label = 响应迟到：{ $label }
trace-delayed-by-fault = { $who } 在等待时被故障 { $fault } 命中，响应在请求发出 { $took } 后才到达：{ $effect }。
trace-may-have-expired = { $term }，锁可能已在途中过期
trace-expired-on-the-way = 其租约已在途中过期
trace-double-grant = 这是重复授予：两者请求加锁至今都不足一个租约。
trace-holders-omitted = 另有 { $count } 个持有者未显示。
trace-earlier-fault = 此前最后一次故障是 { $fault }（{ $what }）。

## Commands and replies

wire-full = 录制在 { $at } 达到 { $count } MiB 的上限，随即停止。
wire-empty = 这段时间内录制的请求均未涉及该键。只有 Redis 和明文 SQL 会被解码。
wire-omitted = 该键共有 { $count } 个请求，此处显示 { $count_shown } 个。全部请求见 { $path }。

## The diagram

trace-why = 为什么这是违规
trace-axis = 自首次加锁成功起
trace-waiting-since = 自 { $at } 起等待
trace-lease-until = 租约至 { $at }

## `lockbench history`

violations-of-cell = { $cell } 的违规
violations-trace-one = 查看其中一个的详情：{ $command }
violation-missing = 该轮次没有这个违规
violation-history-deleted = `{ $cell }` 第 { $count } 轮的 { $name } 已不存在：`keep: violations` 会删除没有违规的轮次的历史记录；如需保留，请用 `keep: all` 重新运行该场景
