### Gate results and comparisons.

## Thresholds

gate-capacity-not-measured = 未测量；需要一次完整的 `lockbench capacity`
gate-capacity-refuted = { $rate } 的各次探测合计未达到 SLO；请继续该搜索
gate-limited-by-setup = 至少 { $rate }；瓶颈在测试环境
gate-value-in-doubt = { $count }，但是：{ $why }
gate-not-measured = 未测量
gate-lower-bound = 至少 { $count }
gate-too-few-exposures = 可能违规的次数为 { $count }，不足 { $count_min }

## Why a metric cannot decide

metric-keys-not-recovered = 始终未恢复的键：{ $count } 个
metric-holders-not-notified = 始终未得到通知的持锁者：{ $count } 个
metric-operations-unfinished = 该轮结束时仍未完成的操作：{ $count } 个
metric-too-few-samples = 样本不足：{ $percentile } 需要 { $count } 个
metric-lower-bound = 只是下界：{ $percent }% 的操作未完成
metric-generator-saturated = 施压端已饱和
metric-outage-unfinished = 该轮结束时锁仍不可用
metric-overlap-unattributed = 持锁区间有重叠，但历史记录无法表明租约是否已过期
metric-no-trial-checked = 没有任何一轮经过校验
metric-kind-not-checked = { $kind } 未经校验
metric-kind-unknown = { $kind } 无法判定：{ $why }
history-inconclusive = 历史记录不足以得出结论
metric-kind-partly-unknown = { $kind } 在部分轮次中无法判定
metric-no-kind-counted = 没有计入判定的违规类型

## Rules against a base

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
gate-violations-skipped = 双方均无竞争，已跳过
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
comparison-differs = { $path }：基线为 { $base }，候选为 { $candidate }
comparison-only-in-base = { $path }：基线为 { $base }，候选中没有
comparison-only-in-candidate = { $path }：基线中没有，候选为 { $candidate }
