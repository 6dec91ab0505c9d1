### Notes in summaries and reports.

safety-not-exercised = { $what }的安全性未经检验：竞争太少，或未达到配额；请减少键数、延长持锁时间或调低配额
safety-not-exercised-by-load = { $what }的安全性未经检验：竞争太少；请减少键数或延长持锁时间
safety-not-exercised-by-job = { $what }的安全性未经检验：任务的执行没有遇到第二个节点；请增加节点或加长 `measure`
safety-not-exercised-by-search = { $what }的安全性未经检验：在搜索得到的速率下请求没有发生竞态；请用 `lockbench audit` 检验

## Notes on a cell

note-kind-not-exercised = { $kind } 未经检验：{ $why }
note-kinds-not-exercised = { $kinds } 均未经检验：{ $why }
verdict-in-some-trials = { $count_all } 轮中有 { $count } 轮：{ $why }
verdict-trials-unchecked = 部分轮次未经校验
note-trial-partial = 第 { $trial } 轮不完整：{ $why }
note-internal-error = 第 { $trial } 轮出现内部错误：{ $why }
note-generator-saturated = 第 { $trial } 轮：施压端已饱和：{ $why }
note-scripts-reloaded = 第 { $trial } 轮：服务器缓存中缺少脚本，重新加载了 { $count } 次
note-channels-left = 第 { $trial } 轮：所有客户端退出后，仍有 { $count } 个锁频道存在订阅者，例如 { $channel }
note-session-timeout = 服务器把会话超时设为 { $granted }，而不是请求的 { $asked }：客户端崩溃后，其锁会保留这么久
note-not-steady = 不稳定：测量窗口前三分之一每秒加锁 { $early } 次，后三分之一为 { $late } 次；若不是资源逐渐耗尽所致，请增大 warmup
note-drifted = 吞吐从最初几轮的 { $early }/s 漂移到最后几轮的 { $late }/s；请增大 server-warmup，或检查主机上是否有其他负载

## Why a run is untrusted

untrusted-control-wrong = 有对照的判定与预期不符
untrusted-histories = 历史记录与 agent 的实际操作不符
untrusted-control-undecided = 部分对照没有得出判定

## The scalability fit

fit-too-few-points = 需要 { $count_min } 档无违规、未受负载上限限制且施压端未饱和的 worker 数，目前只有 { $count } 档
fit-point-off-curve = 有一个点偏离曲线 { $percent }%
fit-negative-coefficient = 有系数为负，该定律不适用于这条曲线

## Upstream libraries

calibration = 16 个 worker 各用一把锁时，lockbench 客户端的吞吐是 { $library } 的 { $own_locks } 倍；4 x 4 个 worker 争用一把锁时为 { $one_lock } 倍（{ $what }）
calibration-machine = { $date }，共用 { $count } 核

## Audits

audit-fixed-lease = 租约 { $lease }，超时 { $timeout }
audit-renewed-lease = 续期租约 { $lease }，超时 { $timeout }
audit-acquire = acquire（{ $what }）
audit-acquire-shared = acquire（共享，{ $what }）
audit-acquire-permit = acquire（{ $count } 个许可中的 1 个，{ $what }）
audit-call-on-key = { $what }，键 …{ $suffix }
audit-granted-token = 加锁成功，令牌 { $token }
audit-no-answer = （无响应）
audit-key-without-ttl = { $key } = { $value }（无 TTL）
audit-no-servers = 该后端没有服务器
audit-no-leader = 没有服务器是领导者
audit-clock-fixed = 无法设置时钟
audit-servers-not-back = 服务器没有恢复
audit-replicas-not-back = 从节点没有重新连接
audit-no-promotion = 没有从节点被提升
audit-clock-unreported = agent 没有报告其时钟：{ $answer }
audit-connect-failed = { $name } 无法连接：{ $why }
audit-connect-timeout = { $name } 在 { $count } 秒内未能连接
audit-omitted-versions = 未审计：{ $names }；审计只测试场景本身，请把每种锁列在 `strategies` 下，或分别审计每个版本
audit-starting = 正在审计 { $lock } | 启动中
audit-progress = 正在审计 { $lock } | 已完成 { $done }/{ $all } 项
audit-of-lock = 对 { $lock } 的审计

## Output of commands

report-not-written = 警告：无法写入 { $path }：{ $why }

## Traffic

traffic-bytes = （{ $count } 字节）

## The parts of a time account

part-worker = 等待空闲 worker
part-key-held = 等待（键被占用）
part-key-free = 等待（键空闲）
part-work = 锁内业务处理
part-round-trips = 锁内网络往返
part-release = 释放锁
part-other = 锁外步骤
part-application = 应用内部
part-blocked = 被等锁的持锁者或残留的锁占用
part-free-wanted = 空闲但有人等待
part-idle = 空闲且无人等待
