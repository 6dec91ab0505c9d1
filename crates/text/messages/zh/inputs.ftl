address-options-ignored = backends.{ $name }：已忽略只与其他客户端有关的选项：{ $options }
address-tls-unverified = backends.{ $name }：连接已加密，但地址没有要求校验服务器证书；如需校验，请在地址旁添加带 `ca` 的 `tls`
address-tls-stricter = backends.{ $name }：会校验服务器的证书和主机名，这比地址要求的更严格；如果校验失败，请在地址旁添加带 `ca` 和 `server-name` 的 `tls`
replay-cut = { $file } 的窗口长 { $length }，但 measure 为 { $measure }：只回放其开头；请删除 measure，或用 `hardest` 选择窗口
replay-keys-shared = { $file } 有 { $count_keys } 个键，但 { $workload } 设置了 `{ $name }: { $count }`：较少出现的键会与其他键共用一把锁，从而增加争用
plan-base-unchecked = 未检查 { $path }，因为 ./base 只在 `run --base` 期间存在
