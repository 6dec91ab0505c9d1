### Fragments that many messages share.

joined = { $what }；{ $what2 }
labelled = { $name }：{ $what }
explained = { $what }：{ $why }
cells = { $count } 个单元
listed = { $what }，{ $what2 }
no-data = 无数据
too-few-samples = 样本不足
released-lease-validity-unknown = 租约是否有效未知

## Only in saved runs of earlier releases

gate-regression-unconfirmed = { $change }；未经复测确认，`lockbench run` 只对 `gates` 中的规则复测
gate-regression-confirmed = { $change }；复测 { $again }
gate-repeat-inconclusive = { $change }；复测：{ $why }
limit-exceeded = 用户 { $count_user } 在 { $count_ms } 毫秒内被放行 { $count } 次，限额为每 { $count_window } 毫秒 { $count_limit } 次
limit-exceeded-by = 用户 { $name } 在 { $count_ms } 毫秒内被放行 { $count } 次，限额为每 { $count_window } 毫秒 { $count_limit } 次
limit-with-burst = { $what }，突发上限为 { $count } 次
unknown-limit-not-reached = 从未达到限额：请延长测量时间，或减少用户数
replay-zone-names = { $file } 中的时间带有不同的时区名称，而名称会被忽略，因此夏令时切换会合并两个小时或跳过一个小时；请带偏移量或按 UTC 导出
replay-local-queue = Spring 先让同一 JVM 的线程排队，再访问 Redis，因此 { $file } 中每个请求的时间是轮到它的时间，也没有在此之前放弃的请求
replay-denied-unknown = { $file } 中无法区分重试和新请求，因此到达数可能偏多；如果你的客户端会重试，请写 `denied: retries`，否则写 `denied: requests`
