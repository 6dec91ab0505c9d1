### Fault injections.

## Targets

fault-target-agent = { $count } 号 agent
fault-target-agent-clock = agent { $count } 的时钟
fault-target-server-clock = { $names } 的时钟
fault-target-link = agent { $count } 到 { $servers } 的链路
fault-target-all-links = 到 { $servers } 的所有链路
fault-target-leader = 领导者
fault-target-master = 主节点
fault-target-slot = 已持有的锁所在的槽
fault-target-replication = 主节点到从节点的链路
fault-target-majority = 多数节点
fault-target-on-host = { $what }（主机 { $host }）

## Why an injection was missed, or is unconfirmed

fault-missed-by-a-host = 并非所有主机都及时注入了故障
fault-missed-window-ended = 测量窗口在注入之前就已结束
fault-missed-other-host = 另一台主机的客户端先到达了注入点
fault-missed-point = 没有客户端到达 { $point }
fault-missed-servers-not-ready = 目标尚未准备好，本轮就已结束
fault-no-effect = { $count } s 内未观察到效果
fault-no-recovery = 目标在 { $count } s 内未恢复
fault-not-undone = 无法撤销 { $fault }：{ $why }
fault-trial-ended = 故障生效之前本轮就已结束
fault-no-session = agent { $count } 没有会话
fault-agent-ended-by-itself = agent { $count } { $what }，与故障无关
fault-agent-resumed = agent 在故障结束之前恢复了运行
fault-paused-too-little = { $all } 中只暂停了 { $paused }
fault-clock-jumped-wrongly = 时钟跳变了 { $step } s，而不是 { $wanted } s
fault-driver-clock-unreported = 驱动未报告其时钟；请在它对 `hello` 的应答中加入 `clock_ms`
fault-driver-clock-unmoved = 驱动的时钟没有变化，因为它不通过 libc 读取时钟（如 Go 或静态链接的程序），或 LD_PRELOAD 未传递给它；请传递环境变量，或使用 `of: server`
fault-proxy-bypassed = { $what } 绕过代理连接了端口 { $count }
fault-an-agent = 某个 agent
fault-ping-too-fast = PING 仅用 { $after } 就返回了
fault-ping-connection-lost = PING 的连接已断开
fault-own-connection = 控制端自己的连接
fault-no-answer = 没有应答
fault-cut-crossed = 有数据越过了分区
fault-old-leader-silent = 原领导者没有应答
fault-write-leaked = { $server } 在分区期间收到了 { $name } 的写入
fault-link-already-down = { $what }在故障之前就已中断
fault-link-silent = { $what }不再响应，但其服务器仍在响应
fault-link = agent { $count } 到 { $server } 的链路
fault-ping-crossed = 分区期间有 PING 在 { $after } 后返回
fault-replicas-caught-up = 主节点宕机时从节点已完全同步
fault-set-accepted = 服务器在故障期间接受了 SET
fault-set-still-rejected = 服务器仍以 OOM 拒绝 SET
fault-replica-caught-up = 有从节点在故障结束之前追上了主节点
fault-cannot-pause = 无法暂停 { $name }
fault-cannot-resume-master = 无法恢复主节点
fault-still-serving = { $name } 在故障期间仍处理了请求
fault-ended-on-restart = { $name } 在重启时{ $what }
fault-restarted-unexpectedly = { $name } 意外重启
fault-server-resumed = { $name } 在故障结束之前恢复了运行
fault-cannot-resume = 无法恢复 { $name }
fault-no-time = { $name } 未报告其时间
fault-server-down = 服务器已宕机
fault-no-agent-left = 已没有 agent
