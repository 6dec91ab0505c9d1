### Progress and warnings of a run.

## Progress

progress = 第 { $count }/{ $count_all } 轮 | 剩余 { $time } | 加锁 { $rate } 次/s | 违规 { $violations } 次
progress-warning = 警告：{ $what }
trial-name = { $cell }，第 { $count } 轮
trial-label = { $cell } 第 { $count } 轮
trial-label-search = { $cell } 第 { $count } 轮（搜索，{ $rate }/s）
trial-label-confirm = { $cell } 第 { $count } 轮（确认，{ $rate }/s）
trial-label-target = { $cell } 第 { $count } 轮（目标速率，{ $rate }/s）
trial-label-shorter-hold = { $cell } 第 { $count } 轮（缩短持锁时间，{ $rate }/s）
trial-label-closed-loop = { $cell } 第 { $count } 轮（闭环，{ $rate }/s）
progress-metrics = 指标地址：http://{ $address }/metrics
progress-preparing-hosts = 正在准备施压主机
progress-warming-jvms = 正在预热 { $name } 的 JVM | 已用 { $count }s，最多 { $count_most }s
progress-warming-on-hosts = 正在预热 { $name }，最多 { $count }s
progress-warming = 正在预热 { $name } | 已用 { $count }s，最多 { $count_most }s | 加锁 { $rate } 次/s
progress-building = 正在构建 { $name } 的驱动 | { $count }s
progress-confirming-regression = 重新运行 { $count } 个单元，以确认疑似的性能回退
explore-schedule = 故障序列 { $count }
explore-confirming = 正在确认故障序列 { $count }
explore-reducing = 正在精简故障序列 { $count }
explore-repeating = 正在重复故障序列 { $count }
explore-trouble = 探索 { $lock } 时，{ $what }
init-wrote = 已写入 { $path }；下一步：lockbench plan { $path }
clean-done = 中止的轮次：{ $count }；连同资源一起删除的锁：{ $count_locks }
worktree-not-removed = 无法删除 ./{ $path }：{ $error }

## Warnings of a plan

plan-adjustable-clocks = 时钟：时钟故障会让被测服务器和所有 agent 使用可调的系统时钟；每次读取时钟都需要一次系统调用
plan-proxies-for-wire = 网络：--trace-wire 需要代理，因此所有单元都经过代理；请勿与不经代理的单元对比
plan-proxies-for-faults = 网络：网络故障或 peer-rtt 需要代理，因此所有单元都经过代理；请勿与不经代理的单元对比
plan-proxies-for-latency = 网络：所有单元都经过代理，使一次往返耗时 { $what }；请勿与不经代理的单元对比
plan-either-latency = { $count } 或 { $what }
plan-node-timeout-too-short = { $name }：节点超时为 { $patience }，但一次往返需要 { $rtt }：每次加锁都会失败；请增大 `node-timeout`
plan-lease-shorter = 固定租约 { $lease } 短于 { $workload } 中 { $work } 的业务耗时
plan-lease-no-longer = 固定租约 { $lease } 不长于 { $workload } 中 { $work } 的业务耗时
plan-short-lease-allowed = { $name }：{ $what }，场景允许这样设置
plan-unused-backend = 已配置 backends.{ $name }，但没有单元需要它
plan-wake-ups-unchecked = { $name }：每个实例的 { $count } 个 worker 共用大小为 { $count_pooled } 的连接池：释放锁无法唤醒正在等待连接的 worker，因此不校验 lost-wake-up
plan-timeout-beyond-window = 加锁超时 { $timeout } 长于测量窗口 { $window }：结束时仍在等待的客户端计为取消，而不是拒绝
plan-neighbour-unsupported = `neighbour` 不探测 { $name }：它只支持单机 Redis
plan-controls-off = 对照已关闭：本次运行不验证有缺陷的锁能否被检出
plan-capacity-without-faults = 容量在无故障时测量：已跳过 { $count } 个单元
plan-capacity-skipped-gate = 已跳过不适用于容量搜索的门禁：{ $rule }

## Why a cell does not apply

skipped-no-capacity = 该工作负载的速率由租约决定，因此没有容量可言
skipped-no-election = 其后端没有领导者选举
skipped-no-sessions = 它不使用会话
skipped-no-session-owner = 其后端不记录会话属于哪个客户端
skipped-no-replicas = 其服务器没有从节点
skipped-no-sentinels = 其服务器没有 Sentinel
skipped-no-cluster = 它不在 Redis Cluster 上运行
skipped-fault-unsupported = 其后端暂不支持该故障
skipped-no-server = 它没有被测服务器
skipped-go-clock = Go 不通过 libc 读取时钟，因此无法设置该时钟
skipped-no-resource = 其工作负载没有共享资源
skipped-no-scripts = 它不使用服务端脚本
skipped-no-minority = 单台服务器没有少数派
skipped-single-server = 单台服务器没有领导者选举
skipped-no-point = 其客户端不会经过该故障注入点
skipped-covered-by-control = 已由 control-none 覆盖
skipped-one-process = 它只在单个进程内生效，而 agent 有多个
skipped-no-renewal = 其客户端不续租
skipped-no-loss-signal = 其客户端不通知锁丢失
skipped-needs-no-lock = 原子更新不需要锁
skipped-no-tokens = 该锁没有 fencing token
skipped-no-token-issuer = 没有锁来签发 fencing token
skipped-no-snapshots = 其工作负载没有 SQL 存储，因此没有快照
skipped-driver-lease = 驱动既不报告租约的到期时间，也不报告租约丢失
skipped-no-lease = 没有可检查的租约
skipped-no-lock = 没有可误用的锁
skipped-no-write = 其工作负载在释放锁之前没有写入
skipped-row-lock = 行锁由提交本身释放
skipped-endless = 它的锁不会过期，而该工作负载从不释放锁
skipped-no-exclusive-mode = 该锁不支持独占模式
skipped-no-shared-mode = 该锁不支持共享模式
skipped-no-permits = 该锁不支持许可
skipped-nothing-to-guard = { $workload } 没有共享资源，因此无需防护
skipped-lock-is-limit = 锁本身就是限流手段：没有需要防护的资源
skipped-rebuild-not-atomic = 重建发生在共享资源之外，因此无法原子执行
skipped-readers-unordered = 并发的读者之间没有可供 fencing 保证的顺序
skipped-nothing-to-compare = 该工作负载不修改任何可比较的值
skipped-permits-unordered = 并发的许可持有者之间没有可供 fencing 保证的顺序
skipped-transfer-not-atomic = 转账涉及两个资源，无法原子更新

## Warnings of a run

run-latency-off = 网络：运行前到 { $server } 的一次往返耗时 { $seen } µs，而不是 { $asked }：主机繁忙或较慢，或实际延迟已超过目标值
run-data-in-memory = 服务器数据位于 { $filesystem }，fsync 没有开销，因此结果优于磁盘；请把 TMPDIR 设为磁盘上的目录（影响 { $names }）
run-disk-shorten-run = 请缩短运行时间，或设置 `keep: violations`
run-disk-shorten-window = 请缩短测量时间
run-disk-short = 历史记录可能占用 { $needed }，而可用空间为 { $free }；磁盘写满时运行会停止：{ $what }，或用 --out 指定其他目录
run-warm-up-failed = 预热失败：{ $why }
run-warm-up-off = server-warmup 已关闭
run-warm-up-unfinished = { $count } s 后仍在预热；请增大 server-warmup
run-server-cold = { $name } 可能比稳定状态慢：{ $why }
run-warm-up-timed-out = 超时
run-server-cold-again = 一台 { $kind } 服务器被故障重启后回到了未预热状态，这会降低 { $cell } 的吞吐
run-during-trial = { $what }，发生在 { $what_trial }期间或即将开始时
run-transport-options = 使用各单元的策略选项
run-transport-mixed = 到 { $names } 使用 tls，其余使用 tcp
run-aborted-in-warm-up = 预热
run-aborted-in-checks = 检查
run-aborted-in-trials = { $count } 轮
run-aborted-earlier = 运行 { $run } 中止（进行中：{ $what }），可能在 { $servers } 上留下了前缀为 { $prefix } 的键；`lockbench clean { $path }` 只会删除这些键
run-keys-left = { $what } 可能留下了键：{ $why }；请用 `lockbench clean { $path }` 删除
run-warm-up-of = { $name } 的预热
run-result-rebuilt = { $path } 中的结果已损坏；正在根据历史记录重建
run-result-repeated = { $path } 中的结果已损坏；历史记录未保留，因此重新运行这一轮
run-internal-error = 内部错误：{ $what }
run-probes-unreadable = 无法读取探测结果：{ $error }
run-cannot-save-trial = 无法保存 { $path } 的结果
run-cannot-save = 无法保存运行结果
run-resumed-by-other-version = 本次运行由 lockbench { $first } 开始、由 { $current } 继续；请用新的运行作为基线
run-file-missing = { $file } 缺失，已根据各轮数据重建：主机信息、服务器信息和之前的警告已丢失
run-file-damaged = { $file } 不完整或已损坏，已根据各轮数据重建：主机信息、服务器信息和之前的警告已丢失
run-host-suspended = 主机挂起了 { $time }：租约在此期间照常过期，而指标不包含这段时间
run-clock-set-forward = 主机的系统时钟被调快了 { $time }：这会影响服务器上租约的过期
run-clock-set-back = 主机的系统时钟被调慢了 { $time }：这会影响服务器上租约的过期
run-controller-stalled = 控制端停顿了 { $time }：故障注入和服务器计数器的采样也相应推迟

## Why a trial is partial, or a run stopped

partial-truncated = 不完整：lockbench 在本轮结束之前就已退出
agent-never-reported = 始终未上报结果
partial-interrupted = 已中断
partial-agent-lost = { $count } 号 agent { $what }
partial-workers-panicked = agent { $count_agent } 的 { $count } 个 worker 发生 panic
stopped-resource-not-initialized = 无法初始化 { $cell } 的共享资源：{ $why }
partial-only-warm-up = 只运行了其驱动的预热
partial-server-silent = { $server } 已停止响应
agent-cannot-be-awaited = 无法等待其退出：{ $error }
agent-killed-after-report = 上报后未退出，已被强制终止
agent-killed-late = 未按时退出，已被强制终止
agent-survived-kill = 被强制终止后仍未退出
agent-no-response = 没有响应
agent-not-ready = agent { $count } 未就绪：{ $why }
agent-not-ready-in-time = agent { $count } 在 { $count_seconds } s 后仍未就绪
agent-unexpected-output = 输出了意外的内容 `{ $line }`
agent-instance = 实例 { $count }
agent-instance-panicked = 实例 { $count } 发生 panic
process-exited = 已结束，退出码为 { $count }
process-killed = 被 { $signal } 终止
process-ended = 已结束，状态未知
stopped-recording-incomplete = --trace-wire 未能记录全部流量：{ $why }
stopped-supervisor-exited = 监管进程已退出
stopped-supervisor-silent = 监管进程没有应答
stopped-before = 在{ $what }之前被中断
stopped-before-drivers = 驱动就绪
stopped-before-exploration = 开始探索
stopped-exploring = 探索已停止：{ $why }
stopped-before-trial = { $what }：在开始之前被中断
stopped-before-load = 在开始施压之前被中断
stopped-in-warm-up = 预热期间已停止：{ $why }
stopped-cut-short = 已停止：{ $what }被提前终止
stopped-probe-above-ceiling = { $cell } 的一次探测将超过上限
stopped-because = 已停止：{ $why }
stopped-cannot-write = 无法写入 { $path }
stopped-cannot-create = 无法创建 { $path }
stopped-driver-silent = 驱动没有应答
stopped-driver-not-listening = 驱动在 start-timeout 内没有监听 {"$"}LOCKBENCH_SOCKET
stopped-driver-ended-early = 驱动在监听 {"$"}LOCKBENCH_SOCKET 之前就{ $what }
