### Gate results and comparisons.

## Thresholds

gate-capacity-not-measured = 未测量；需要一次完整的 `lockbench capacity`
gate-capacity-refuted = { $rate } 的各次探测合计未达到 SLO；请继续该搜索
gate-capacity-without-traffic = 其负载不是 replay 或 crowd，因此没有倍数；请写速率，例如 200/s
gate-limited-by-setup = 至少 { $rate }；瓶颈在测试环境
gate-value-in-doubt = { $count }，但是：{ $why }
gate-not-measured = 未测量
gate-not-measured-here = { $count }，但瓶颈是测试所用的主机或客户端
gate-lower-bound = 至少 { $count }
gate-too-few-exposures = 可能违规的次数为 { $count }，不足 { $count_min }

## Why a metric cannot decide

metric-keys-not-recovered = 始终未恢复的键：{ $count } 个
metric-holders-not-notified = 始终未得到通知的持锁者：{ $count } 个
metric-operations-unfinished = 该轮结束时仍未完成的操作：{ $count } 个
metric-too-few-samples = 样本不足：{ $percentile } 需要 { $count } 个
metric-lower-bound = 只是下界：{ $percent }% 的操作未完成
metric-generator-saturated = 施压端已饱和
metric-outage-unfinished = 该轮结束时锁仍不可用；使用 `run` 时请加长 `measure`
metric-stall-unfinished = 停顿的键直到该轮结束都没有再加锁成功；请加长 `measure`
metric-stall-no-waiter = 没有客户端等待过已释放的键，因此不可能出现停顿；请提高 `load`，或减少键的数量
metric-stall-application = 应用的锁不会被记录
metric-stall-earlier-version = 本次运行由旧版本校验；`lockbench judge` 可找出其中的停顿
metric-overlap-unattributed = 持锁区间有重叠，但历史记录无法表明租约是否已过期
metric-no-trial-checked = 没有任何一轮经过校验
metric-kind-not-checked = { $kind } 未经校验
metric-kind-unknown = { $kind } 无法判定：{ $why }
history-inconclusive = 历史记录不足以得出结论
metric-kind-partly-unknown = { $kind } 在部分轮次中无法判定
metric-no-kind-counted = 没有计入判定的违规类型
metric-nothing-ended = 测量窗口内没有请求结束；请加长 `measure`
metric-no-expiry = 测量窗口内没有缓存项过期并完成重建；请缩短 `{ $option }`，或在使用 `run` 时加长 `measure`
metric-no-admission = 测量窗口内没有请求被放行；请缩短配额的 `window`，或在使用 `run` 时加长 `measure`
metric-no-tick = 测量窗口内没有任务运行；请缩短 `every`，或在使用 `run` 时加长 `measure`
metric-no-sale = 测量窗口内没有售出商品；请增加 `stock`，或缩短 `warmup`
metric-all-rejected = 得到答复的请求全部被业务拒绝；请检查数据，或缩短 `warmup`
metric-overlap-without-writes = 有键同时出现两个持锁者且没有资源端防护，数据未受损只是时机使然；请对 `violations` 设置门禁，或在使用 `run` 时把故障对准 `point: before-write`
metric-holders-cut-off = 有键同时出现两个持锁者，但该轮在两者都写入之前就已结束；请加长 `measure`
metric-few-isolations = 连续隔离需要 { $count_min } 次，实际只有 { $count } 次；请重新运行 `lockbench choose`
metric-backlog-grows = 该负载需要最热键 { $count } 的时间，积压仍在增长；请降低 `rate`，或一直测量到出现超时
metric-timeouts-omitted = 其中不含 { $count } 加锁超时的请求；请调大 `acquire-timeout`，或对 `slo-attainment` 设置门禁
metric-no-busy-rule = 没有 `busy` 规则时，任何答复都不算超时；若应用没有这类答复，请对 `slo-attainment` 设置门禁
metric-never-times-out = 此工作负载不等待已被持有的键，因此该指标不可能失败；请对 `slo-attainment` 设置门禁
metric-too-few-requests = 至少需要 { $count } 个请求才能确认；请加长 `measure`
metric-stall-resolution = 不足 { $count } 的停顿不会被测量；请放宽阈值，或对 `hand-over.max` 设置门禁
metric-outage-unobserved = 故障后过了 { $count } 才首次加锁成功，其间客户端并未一直请求空闲的键；请提高 `rate`，若请求在加锁之前就已失败，请对 `error-share` 设置门禁
metric-other-slo = 已保存的分位数不足以判定该 SLO；请去掉 `--from` 运行 `lockbench choose`
metric-no-slo = 没有请求按 SLO 校验；请设置 `slo.response`
metric-not-sold-out = 没有商品售罄，因此不可能超卖；请减少 `stock`，或加长 `measure`
metric-kind-impossible = 此单元无法暴露 { $kind }；请参阅 `lockbench explain`，或用 `where` 缩小门禁范围
metric-nothing-to-check = 此单元不记录该指标所统计的内容；请用 `where` 缩小门禁范围
metric-needs-open-load = 闭环负载没有计划发起时间；请使用带速率的 `load`
metric-no-handoff = 没有键交接给等待中的客户端；请提高 `load`，或减少键的数量
metric-no-recovery = 没有故障命中被持有且随后被请求的键；请用 `where` 缩小门禁范围、提高 `load`，或在使用 `run` 时把故障对准 `point: after-grant`
metric-no-loss-notice = 没有持锁者被告知锁已丢失；这需要自动续期的 `lease` 或会话，以及比它更长的故障
metric-no-outage = 在已确认的服务器故障下，没有客户端请求空闲的键；请提高 `load`

## Rules against a base

gate-count-within-error = 计数的增幅超出了规则，但仍在 2% 的计数误差之内；请至少允许这么多
gate-not-a-count = 该指标不是计数
gate-workloads-differ = 双方的工作负载不同
gate-count-contended = 有一方出现竞争、故障或错误；请使用 `pick: own`
gate-count-too-short = 有一方每个 worker 每轮加锁不足 50 次；请延长测量时间
gate-count-not-measured = 有一方未测量该指标
gate-count-changed = 无竞争时 { $metric } { $count_base } -> { $count }
gate-trials-unknown = 该运行没有记录计划的轮数
gate-baseline-not-read = 未读取基线 { $name }
gate-baseline-is-current = 基线 { $name } 就是当前运行；请指定另一个运行目录
gate-baseline-differs = 基线不可比：{ $why }
gate-more-differences = { $what }；另有 { $count } 项
gate-baseline-unreadable = 无法读取基线 { $name }：{ $why }
gate-count-and-baseline-differs = { $why }，且基线不可比：{ $what }
gate-cell-missing = { $what }没有此单元
gate-no-more-than-base = ≤ 基线
gate-neither-side-measured = 双方均未测量该指标
gate-base-is-zero = 基线的测量值为 0，无法计算比值
gate-violations-skipped = 负载未能检验安全性，已跳过
gate-change = { $count_change }（{ $low } 至 { $high }），共 { $count } 轮，中位数 { $count_base } -> { $count_candidate }
gate-undecided = 尚无定论，不能排除 { $worst }
gate-undecided-until = 尚无定论，不能排除 { $worst }；约需再施压 { $time }（{ $count } 轮），请增大 `budget`

## Comparisons

comparison-cell-unpaired = { $cell } 在{ $what }中没有对应的单元
comparison-base = 基线
comparison-run-untrusted = { $what } { $name } 不可信：{ $why }
comparison-run-partial = { $what } { $name } 的结果不完整
comparison-base-reason = 基线：{ $why }
comparison-candidate = 候选
comparison-candidate-reason = 候选：{ $why }
comparison-violations-grew = { $kind } { $count_base } 轮 { $count_before } 次 -> { $count_candidate } 轮 { $count_after } 次
comparison-not-checked = 未校验
comparison-both-zero = 双方均为 0，不可能再下降
comparison-base-not-measured = 基线未测量该指标
comparison-candidate-not-measured = 候选未测量该指标
comparison-in-each-trial = 每一轮都{ $why }
comparison-too-few-trials = 轮数太少（{ $base } 轮和 { $candidate } 轮），无法在 { $what }中检出差异；双方各需 { $count } 轮
comparison-too-few-pairs = { $count } 对轮次波动过大，不能排除退化，请增加轮数
comparison-timeouts-omitted = 该延迟不含超时的请求，而其比例从 { $count_base } 升至 { $count }；请对比 `served` 或 `slo-attainment`
comparison-p99-hides-waits = p99 偏低只是因为等待者在休眠，发出的请求很少
comparison-separate-runs = 两次运行的测量时间不同，差异可能来自主机；请在同一次运行中用交替执行的变体确认
comparison-not-tested = 该指标按所有轮次合并统计，因此未对变化做显著性检验
comparison-no-rule = 没有规则限制它，因此可容忍
comparison-rule-passes = 规则 `{ $rule }` 通过
comparison-rule-fails = 规则 `{ $rule }` 失败
comparison-capped = 该速率由{ $what }决定，锁变慢未必能体现出来
comparison-cap-stock = 有限的库存
comparison-cap-quota = 限流额度或任务调度
comparison-cap-load = 施加的负载
comparison-cap-think-time = 思考时间
comparison-cap-hold-time = 持锁时间
comparison-cap-unlocked = 无需加锁的请求
comparison-log-changed = 回放的日志已改变：基线为 { $count } 行，候选为另外的 { $count_own } 行
comparison-differs = { $path }：基线为 { $base }，候选为 { $candidate }
comparison-only-in-base = { $path }：基线为 { $base }，候选中没有
comparison-only-in-candidate = { $path }：基线中没有，候选为 { $candidate }
growth-per-acquisitions = 每 1,000 次加锁 { $count }
growth-per-requests = 每 1,000 个请求 { $count }
growth-up-to = 增长最多可达{ $what }，因为{ $why }
growth-not-sampled = 该资源未采样：内存需要在本机运行的驱动或应用，连接数和对象数需要能统计它们的托管服务器；请用 `where` 缩小门禁范围
growth-too-short = 判断趋势需要每轮有 6 秒的采样和 1,000 次加锁或请求；请加长 `measure`
growth-resolution = 更慢的增长会被分配器的步长掩盖；请加长 `measure` 或放宽阈值
growth-unsteady = 上升并不持续，可能只是池或分配器扩容；请加长 `warmup` 和 `measure`
growth-interrupted = 有进程在该轮中退出或不再应答，增长会被掩盖；请用 `where fault == none` 缩小门禁范围
growth-external = 外部服务器的计数包含其他用户；请在托管服务器上重新运行
growth-rising-load = 负载或积压也在上升；请用能够处理的恒定速率重新运行
growth-expiring-keys = 这些键有 TTL，之后会过期；测量时间应是其存活时间的数倍
growth-per-key = 每个键只对应少数几个，不会随加锁次数继续增长
growth-stored-data = 其中包含缓存和业务数据，不能说明存在泄漏
growth-heap-filling = 垃圾回收之前，堆本来就可能增长这么多；请加长 `measure`
growth-heap-unread = JVM 的内存包含垃圾，而该 JVM 没有公开堆的计数器；内置驱动在设置 `growth.client-memory` 门禁后会公开，其他 JVM 请去掉 `-XX:-UsePerfData`
growth-few-collections = JVM 的堆在回收前本来就会增长，而该 JVM 的回收次数太少，无法判断是否泄漏；请加长 `measure`
growth-old-generation = JVM 没有回收过老年代，其中可能是垃圾；请加长 `measure` 或调小 `-Xmx`
growth-garbage = JVM 的常驻内存包含垃圾，因此只有回收后仍存活的堆内存才算增长
metric-episode-incomplete = 有一次过期、配额消耗或调度未能在测量窗口内完整结束；请在使用 `run` 时加长 `measure`
metric-not-weighted = 该轮跳过了 { $period } 周期中的空闲部分，此指标因而偏高；请把 `measure` 设为五个周期
metric-last-ticks-unknown = 这些轮次没有统计最后一次执行之后的调度
metric-single-tick = 同一轮内没有连续的两次调度；请加长 `measure`
metric-no-job = 只有 `scheduled-job` 才会漏执行
plan-window-too-short = { $window } 的测量窗口可能容不下 { $workload } 一次完整的过期、配额周期或调度；请在使用 `run` 时设置 `measure: { $needed }` 或更长
plan-hold-beyond-tick = 每次执行持锁 { $hold }，而任务每 { $every } 调度一次，因此会漏执行；请缩短 `work` 或 `lock-at-least-for`
