### 通过 HTTP 测试的应用。

## 违规

sale-requirement-duplicate = 买家的订单数不得超过限购数
sale-requirement-lost = 已确认的售出必须有对应的订单
sale-oversold = 商品 { $count_item } 的库存为 { $count_stock }，却有 { $count } 个订单
sale-overpromised = 商品 { $count_item } 的库存为 { $count_stock }，却有 { $count } 个买家收到购买成功的响应
sale-duplicate-order = 买家 { $count_buyer } 对商品 { $count_item } 有 { $count } 个订单，限购 { $count_limit } 个
sale-lost-order = 买家 { $count_buyer } 收到商品 { $count_item } 购买成功的响应，却没有订单
sale-hidden-duplicate = 商品 { $count_item } 卖给用户 { $name } 的次数超过限购数 { $count_limit }，库存已扣减，而 `orders` 没有列出
sale-lost-orders = 商品 { $count_item } 有 { $count_sold } 个响应匹配 `sold`，却只有 { $count } 个订单
sale-lost-update = 商品 { $count_item } 有 { $count } 个订单，库存却只从 { $count_stock } 变为 { $count_remaining }
sale-assuming-settled = { $what }（假定连续 { $count } 毫秒没有写入后不会再有写入，见 `settle`）

## Traces

trace-buyer-asks = 用户 { $count } 请求应用的第 { $count_instance } 个实例
trace-reply-sold = 请求成功
trace-reply-unknown = 没有符合任何规则的响应
trace-audit-explains = `lockbench audit` 会显示此类请求背后的命令，并指出原因。

## 无法判定的原因

sale-rows-unread = 无法读取数据：{ $error }
sale-unsettled = 缺少订单或扣减，且数据仍在变化；请降低负载或增大 `settle`
sale-too-few-sellers = 需要两个实例都有售出，实际为 { $count } 个；请检查响应、`clients.agents` 和 `urls`
app-one-instance = 一个 URL 背后可能只有一个实例，此时进程内的锁也能通过；请在 `urls` 中列出每个实例；如果该 URL 由多个实例提供服务，请在 `app` 中设置 `load-balanced: true`
sale-not-contended = 没有商品在两个实例并发处理其请求时售罄；请提高负载或增大 `buyers`；`hot-item` 需要开环负载
sale-replay-not-contended = 日志中没有商品在其请求于两个实例上重叠的情况下售罄；若请求从不重叠，请调高 `scale`，或把 `stock` 设为低于最热商品的销量，或用 `lockbench audit` 测试竞态
search-without-race = 在容量搜索选定的速率下，请求之间没有发生竞态
sale-no-repeated-buyer = 没有已下单的买家同时向两个实例发出请求；请提高负载或增大 `clients.workers`
sale-excused = 未扣减库存的订单（{ $count } 个）可能来自结果未知的请求
sale-unexplained-deductions = 商品 { $count_item } 有 { $count } 件库存被扣减却没有订单；请检查被拒绝的请求是否退回库存，以及 `orders` 是否列出全部订单
sale-unexplained-orders = 商品 { $count_item } 有 { $count } 个订单没有对应的成功响应；请检查每个请求是否最多保存一个订单，且匹配 `refused` 或 `busy` 时不保存
app-failed-for-good = 应用的第 { $count_instance } 个实例未能处理最后 { $count } 个请求；请查看其响应和日志
sale-fault-untested = 没有一次注入满足“有请求在途且另一实例作出响应”；请提高负载，或使用 `point: before-write`
sale-bad-header = 请求头 { $name } 含有不允许的字符

## 文件

app-file-unreadable = 无法读取 `{ $option }` 文件 { $path }：{ $error }；请给出相对于当前目录的路径
app-file-too-long = { $path } 的大小为 { $size }，上限为 { $limit }；请删除测试不需要的行
app-users-no-header = 第一行必须是包含 `user` 列的表头，例如 user,token
app-users-bad-row = 第 { $count } 行没有用户，或单元格多于表头；请修正
app-users-rounded = 第 { $count } 行的用户已被电子表格舍入；请把该列设为文本格式后重新输入
app-users-repeated = 第 { $count } 行的用户与前面重复；每个用户只能出现一次
app-users-no-column = 没有 `{ $name }` 列；请在表头中添加，或修正变量名
app-users-empty-value = 第 { $count } 个用户的 `{ $name }` 为空；请填写
app-users-control-character = 第 { $count } 个用户的 `{ $name }` 含有换行或其他控制字符；请删除
app-users-too-few = 只有 { $count } 个用户，而该负载需要 { $count_buyers } 个；请增加用户

## 实例

app-instance-failed = 应用的实例 { $name }：{ $why }；参见 { $path }
app-ended = 其命令{ $what }
app-other-port = 它监听的是 { $ports } 而不是端口 { $count_port }，请检查端口的传入方式
app-not-listening = 它未在 `start-timeout`（{ $count } 秒）内监听端口 { $count_port }
app-no-match = 其响应不匹配任何规则
app-companion-ended = 其伴随进程 `{ $name }` { $what }
app-still-starting = 实例 { $name } 可能仍在启动，最多再等待 { $count } 秒（`start-timeout`）：{ $why }
app-needs-redirect = 应用使用自带的地址，绕过了 lockbench 的代理。如果该地址就是此后端，请在 `app` 中添加：{ $line }
app-redirect-unreached = `redirect` 对 { $name } 无效：它依赖 LD_PRELOAD，而 Go、静态链接程序、容器、sudo 或被清空的环境变量不受其影响；请改为通过 `env` 或 `command` 传入地址
app-redirect-platform = `redirect` 需要 x86-64 或 ARM64 上的 Linux；请改为通过 `env` 或 `command` 传入地址
app-redirect-no-proxy = `redirect` 需要到 { $name } 的代理；请为该后端使用不带 TLS 的 TCP 地址
app-redirect-missed = `redirect` 对 { $name } 无效，因此它到 { $address } 的连接被拒绝。LD_PRELOAD 对 Go、静态链接程序和被清空的环境变量不起作用；请改为通过 `env` 或 `command` 传入地址
app-real-server = { $address } 已被 `redirect` 替换，但有真实的服务器在该地址监听。应用仍可能通过其他地址或从容器中访问它；请从 `app` 中删除 `isolate: false`，或停止该服务器
app-isolate-needs-redirect = `isolate` 拒绝了到本次运行之外的服务器的连接：{ $connections }。如需改用本次运行的服务器，请传入它的变量，或在 `app` 中设置：{ $line }
app-isolate-needs-allow = `isolate` 拒绝了连接：{ $connections }。如果这是应用的 Redis 或数据库，请用变量或 `redirect` 替换该地址。如果允许测试访问并修改它，请在 `app` 中设置：{ $line }
app-isolate-needs-build = 如果应用是在下载依赖，请把这一步移到 `app` 的 `build` 中
app-isolate-unreadable = `isolate` 拒绝了 { $name } 的连接，因为 lockbench 无权检查该进程；请以同一用户在前台启动它
app-isolate-other-database = `isolate` 拒绝了对位于 { $address } 的 { $backend } 上的数据库 `{ $name }` 的请求，该地址只给出了 `{ $own }`。请让应用及其 schema 命令使用地址中的数据库；如果其他数据可以丢失，也可以在 `app` 中设置：{ $line }
app-isolate-any-database = `isolate` 拒绝了一条可能触及位于 { $address } 的 { $backend } 上任意数据库的命令或脚本，该地址只给出了 `{ $own }`。请从应用及其 schema 命令中删除它（例如 FLUSHALL）；如果所有库的数据都可以丢失，也可以在 `app` 中设置：{ $line }
app-isolate-flush = `isolate` 拒绝了在 { $address } 上执行 FLUSHDB，因为它未标记为 disposable；如果其全部数据都可以丢失，请在其地址旁设置 disposable: true
app-isolate-other-login = `isolate` 拒绝了以 `{ $name }` 身份登录位于 { $address } 的 { $backend }，因为只检查过 `{ $own }` 的权限。请让应用及其 schema 命令使用地址中的账号
app-isolate-needs-plain-text = { $backend } 的某个客户端可能要求 TLS 或压缩，这会使 `isolate` 看不到它的请求。请在客户端中关闭它们，或为该后端使用带 TLS 的地址
app-isolate-unseen = 由于 TLS、Unix 套接字或 Sentinel，`isolate` 看不到应用在 { $address } 上使用哪些数据库。请使用普通的 TCP 地址；如果其所有库的数据都可以丢失，也可以在 `app` 中设置：{ $line }
app-isolate-unseen-login = 由于 TLS 或 Unix 套接字，`isolate` 看不到应用以哪个账号登录 { $address }；请用 { $variable } 把地址中的账号传给它
app-isolate-keeps-proxy = `isolate` 通过代理保护 { $name } 的其他数据库，这会增加延迟；如需不经代理测量，请使用没有其他数据的服务器，并在 `app` 中设置：{ $line }
app-account-too-wide = { $address } 的账号并未限定在数据库 `{ $own }` 和 `other-databases` 之内，因此未执行任何内容：
app-account-right = 服务器授予了它 { $right }
app-account-right-in = 它在数据库 `{ $name }` 中的权限包括 { $right }
app-account-table = 它可以写入数据库 `{ $name }` 中的 { $table }
app-account-owner = 它拥有数据库 `{ $name }` 所有者的权限
app-account-unlisted = 它对数据库 `{ $name }` 拥有服务器未列出的权限；请撤销匿名用户的权限
app-account-definer = 它可以使用 { $name }，而后者可能以其他账号的权限写入；请删除该对象，或用受限账号重新创建
app-account-foreign-table = 它可以写入 { $name }，而其中的行存放在别的表中；请删除该链接
app-account-hidden-triggers = 它无法列出 `{ $name }` 的触发器，而触发器可能写入别处；请授予它该数据库的 TRIGGER 权限
app-account-unasked = 无法读取它在数据库 `{ $name }` 中的权限：{ $error }
app-account-confine = 如需受限账号，请选定密码，以管理员身份在该地址的数据库中执行以下语句，再把新账号写入地址。授予 PUBLIC 的权限它同样拥有：
app-account-revoke = 以下语句会收回服务器上所有账号的这些权限。如果有其他账号依赖它们，请先单独授予该账号：
app-account-or-give = 如果其他数据库的数据可以丢失，可改为在 `app` 中设置：{ $line }
app-account-unknown = 无法向 { $address } 查询其账号能修改哪些数据库，因此未执行任何内容。请使用可以读取自身权限的账号；如果所有库的数据都可以丢失，也可以在 `app` 中设置 { $line }：{ $error }
app-isolate-unsupported = `isolate` 在本机上不可用：{ $error }。它需要 x86-64 或 ARM64 上的 Linux 5.8 及以上版本、seccomp，以及检查子进程的权限。如果应用从本机访问不到真实的服务器，请在 `app` 中设置 `isolate: false`
app-build-failed = `build` 命令 `{ $name }` { $what }；见 { $path }
app-build-late = `build` 中的 `{ $name }` 未在 `start-timeout` 内结束；请调大该值，或查看 { $path }
app-build-denied = `isolate` 只允许构建通过 HTTP 和 HTTPS 下载，因此拒绝了：{ $connections }。请跳过需要服务器的测试；如果这是镜像或代理，请在 `app` 中设置：{ $line }
app-root-needs-password = 有客户端以 `root` 身份无密码登录，而此 MySQL 无法同时接受这种登录和 { $variable } 的密码。如需将该密码设为空，请在 `app` 中设置：{ $line }
app-variable-is-text = 环境变量 { $name } 未设置，因此请求中的 { $written } 按原样发送；请设置该变量；如果本意就是这段文本，请写成 { $escaped }
app-keeps-proxy = 应用通过代理访问 { $name }（用于接受其密码或实现重定向），这会增加延迟；如需不经代理测量，请在 `backends` 中指定自己的服务器并传入其变量
app-not-restored = 执行 `reset` 并重启后应用仍无法工作；请让 `reset` 清空其队列，或用 --only 运行其余检查
app-left-group = 监听端口的进程不在 `command` 的进程组中，无法暂停或杀死；启动时请不要使用 timeout、setsid、守护进程或容器
app-shared-database = 多个 schema 在同一个数据库中执行，每个应用看到的都是最后一个的表；请把它们写成变体，并使用托管数据库或各自的地址
app-backend-unused = 应用没有连接变量中的 { $name }；若其源码中写有别的地址，故障注入和追踪都不会作用于那台服务器
app-progress-warming = 正在预热应用，最多 { $count } 秒
app-not-warm = 预热 { $count } 秒后应用的 JVM 仍在编译，最初几轮会偏慢；请增大 `server-warmup`
app-items-ran-out = { $count } 个商品已全部用完，之后的买家可能遇不到库存；请增加思考时间，或改用开环负载
app-users-ran-out = 全部 { $count } 个用户都已购买该爆款商品，之后的请求均被拒绝，因此速率偏高；请增加用户
app-replay-users-shared = 日志有 { $count_keys } 个键，但只有 { $count } 个用户：较少出现的键会与其他键共用配额，因此被限流的请求偏多；请增加用户
app-replay-keys-shared = { $file } 有 { $count_keys } 个键，但 { $workload } 的一次试验最多使用 { $count } 个：较少出现的键会与其他键合并，从而增加争用
app-replay-keys-unused = { $file } 的键不起作用，因为 { $workload } 的请求中没有 { $variable }
app-replay-work = { $file } 的 `work` 对应用不起作用，每个请求的耗时由应用自己决定；请删除它
app-replay-hot-item = 商品由 { $file } 的键决定，因此 `hot-item` 只相当于 `stock: auto`；要把所有请求发给一个商品，请删除 `key`
app-replay-sold-out = 设置 `stock: { $count_stock }` 时，{ $file } 中 { $count }% 的请求会遇到商品售罄，这通常比成交的开销小；删除 `stock` 可让每个商品的库存满足其大部分请求

## 语句

app-schema-failed = 建表文件 { $path } 执行失败：{ $error }
app-schema-without-client = 无法将 { $path } 作为单个查询加载：{ $error }。如需加载转储文件或显示行号，请安装数据库客户端（mariadb、mysql 或 psql）；使用 TLS、负载上限或 `urls` 时，请在 `schema` 中以 `command` 运行该客户端
app-schema-empty = `schema` 目录 { $path } 中没有 .sql 文件；其他形式的迁移请在 `schema` 中以 `command` 运行其工具
app-schema-command-failed = `schema` 命令 `{ $name }` { $what }；见 { $path }
app-schema-command-late = `schema` 中的 `{ $name }` 未在 `start-timeout` 内结束；请调大该值，或查看 { $path }
app-schema-needs-database = { $why }。如需创建该数据库，请在 `app` 中添加：{ $line }
app-schema-statement-callback = { $path } 是针对每条语句的回调，只有 Flyway 能执行；请在 `schema` 中以 `command` 运行 Flyway
app-other-database = { $place } 会选择或修改位于 { $address } 的 { $backend } 上的数据库 `{ $name }`，而该地址只给出了 `{ $own }`。尚未执行任何语句。请删除该处的其他库名；如果该数据库的数据可以丢失，也可以在 `app` 中设置：{ $line }
app-any-database = { $place } 可能触及位于 { $address } 的 { $backend } 上的任意数据库，而该地址只给出了 `{ $own }`。尚未执行任何语句。请将其限定在该库内；如果所有库的数据都可以丢失，也可以在 `app` 中设置：{ $line }
app-statement-failed = `{ $option }` 中的语句执行失败：{ $error }
app-two-columns = `{ $option }` 必须查询两列且第一列为商品，实际为 { $count } 列
app-stock-not-a-number = `remaining` 必须返回数字，实际返回 "{ $value }"

## 探测

app-probe-failed = 实例 { $name } 的探测失败：{ $why }
app-login-failed = 用户 { $name } 的第 { $count } 个 `login` 请求失败：{ $why }
app-step-rejected = 响应是错误或不匹配 `expect`；请检查该请求，并确认 `each-user` 创建了该用户
app-step-no-value = 响应中没有 `{ $name }` 的值；请修正请求或 `capture`
app-probe-no-stock = `each-item` 创建了库存为一件的商品 { $count_item }，但 `remaining` 没有查到这一件
app-probe-early-order = `orders` 查到了新商品的订单；它必须为每个订单返回一行“商品、用户”
app-probe-no-reply = 请求没有得到响应
app-probe-no-rule = 响应应当匹配 `{ $option }`，实际不匹配任何规则
app-probe-other-rule = 响应应当只匹配 `{ $option }`，实际匹配：{ $names }
app-probe-no-order = 响应匹配 `sold`，但 `orders` 没有查到订单。请修正查询或规则；若订单经队列异步写入，请增大 `settle`
app-probe-other-order = `orders` 必须为该买家返回一行，且第二列是 `user` 的值
app-probe-not-deducted = 已售出一件，但 `remaining` 不是 0。请修正查询；若库存稍后才更新，请增大 `settle`
app-probe-sold-too-wide = 没有得到订单的买家，其响应也匹配 `sold`；请增加针对响应体的条件
app-probe-no-rebuild = 执行 `expire` 之后没有语句符合 `rebuild`；请修正其中之一
app-probe-rebuilds = 单独执行的一个请求匹配了 `rebuild` { $count } 次；请把模式缩小到一条语句
app-probe-not-cached = 缓存项尚未过期，却有语句符合 `rebuild`；请缩小模式的范围，或确认响应确实被缓存

## 限流器与缓存

limit-not-tested = 没有用户向两个实例发出明显超过限额的请求；请提高负载，或减小 `active-users`
cache-rebuilt-often = 一次过期之后发生了 { $count } 次重建，上限为 { $count_limit } 次
cache-not-tested = 没有哪次重建期间两个实例都有读者；请提高负载
requirement-lock-out = 仍有限额的用户必须被放行
limit-per-user = 按用户计
limit-per-address = 按地址计
limit-for-everyone = 所有人共用
limit-for-all-users = 来自本地址的所有用户共用
limit-on-each-instance = { $what }，各实例单独计数
limit-declared = 一次 { $count } 个，每 { $count_window } { $count_limit } 个，{ $what }
limit-of-all = 所有用户
limit-of-user = 用户 { $name }
limit-excess = { $what }：{ $count_ms } 毫秒内放行了 { $count } 个请求，而限额只允许 { $count_allowed } 个
limit-shortfall-at-once = { $what }：最初的 { $count_limit } 次限额只用了 { $count } 次，请求就被限流
limit-shortfall = { $what }：此前 { $count_ms } 毫秒内 { $count_limit } 次限额只用了 { $count } 次，请求却被限流
limit-run-too-short = 放行数超过了限额，但本轮太短，无法排除窗口边界的影响；请把 `measure` 增加到三个窗口，或使用 `lockbench audit`
limit-no-readmission = 没有被限流的用户等到应当再次放行的时刻；请把 `measure` 增加到三个窗口
limit-refill-never = 之后 { $count_time } 内不再放行
limit-refill-once = 首个请求之后 { $count_time } 再放行 { $count } 个
limit-refill-sliding = 之后每个名额在用掉 { $count_time } 后恢复
limit-refill-gradual = 之后每 { $count_time } 放行一个
limit-refill-weighted = 停顿一段时间后每 { $count_time } 放行一个
limit-steps = 之后每 { $count_time } 放行 { $count } 个
limit-steps-from-first = 之后从首个请求起每 { $count_time } 放行 { $count } 个
limit-steps-each-second = 之后每到整秒放行 { $count } 个
limit-steps-by-clock = 之后时钟每到 { $count_time } 的整数倍放行 { $count } 个
limit-steps-common = 之后每 { $count_time } 在所有用户相同的时刻放行 { $count } 个
limit-steps-own = 之后每 { $count_time } 在因用户而异的时刻放行 { $count } 个
requirement-stale-read = 读者必须在允许的时间内读到已确认的更新
cache-stale = 版本 { $count } 确认 { $count_ms } 毫秒之后，读者仍读到旧值，而 `stale-for` 只允许 { $count_allowed } 毫秒
cache-update-not-read = 没有哪次更新在确认并经过 `stale-for` 之后被两个实例读取；请增大 `measure` 或提高负载
app-probe-update-failed = `update` 的响应是错误，或不匹配其 `expect`
app-probe-no-version = `update` 在首次读取之前写入了版本 { $count }，但 `value` 在响应中找不到它；请修正其中之一
trace-reply-rejected = 应用拒绝了该请求
limit-none-admitted = 没有任何请求被放行；请检查 `admitted` 和 `limited` 规则，或在 `reset` 中清除已用的限额

## Invariants

requirement-broken-invariant = `never` 中的查询不得返回任何行
invariant-broken = `{ $name }` 对条目 { $count_item } 返回 { $rows }（已完成：{ $done }）
invariant-broken-in-doubt = `{ $name }` 对条目 { $count_item } 返回 { $rows }（已完成：{ $done }；结果未知：{ $unknown }）
invariant-no-race = `{ $name }` 和 `{ $other }` 从未在其中之一修改条目时于两个实例上并发；请提高负载或 `measure`，或使用 `lockbench audit`
invariant-one-instance = 只有一个实例完成过请求；请检查响应、`clients.agents` 和 `urls`
invariant-unsettled = 最后一个请求之后，`never` 读取的数据仍在变化；请降低负载、调大 `settle`，或停止写入这些数据的任务
invariant-no-item = `{ $name }` 返回的行 { $rows } 不以所属条目开头；请把条目作为第一列
invariant-no-number = `{ $name }` 必须读到数字，实际读到 { $rows }；请修正其命令
invariant-probe-new-item = 新条目尚未收到请求就违反了不变式；请修正其查询或 `each-item`：{ $what }
invariant-probe-in-sequence = 请求依次到来时不变式就不成立，因此这是查询有误或普通缺陷，而不是并发问题：{ $what }
invariant-probe-unwritten = `{ $name }` 读取的数据都不会被请求写入，因此不可能失败；请修正其表、列或键，若写入是排队进行的则调大 `settle`
invariant-probe-reply = `{ $name }` 的响应必须恰好匹配 `done`、`refused` 和 `busy` 之一，实际匹配 { $count } 个
invariant-probe-never-done = 无论请求顺序如何，`{ $name }` 的响应都不匹配 `done`；请修正该请求、其规则或 `each-item`
invariant-probe-no-limit = 没有请求被拒绝，且条目在 { $count } 个请求之后仍在变化，因此其上限得不到测试；请在 `each-item` 中减少额度、调大 `per-item`，若没有上限则删除 `refused`
invariant-step-failed = `{ $name }` 的第 { $count } 个步骤失败：{ $why }
invariant-only-steps-write = 除 `steps` 之外，没有请求写入 `never` 读取的数据；请把执行写入的步骤设为 `request`
invariant-database-lock = { $name } 上的数据库锁
invariant-limit-untested = 条目达到上限时，没有请求在两个实例上并发；请提高负载或 `measure`，或使用 `lockbench audit`
