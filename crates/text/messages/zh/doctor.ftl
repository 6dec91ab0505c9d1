### `lockbench doctor`.

## This machine

doctor-quickstart-blocked = 暂时还不能运行快速入门示例
doctor-quickstart-ready = 可以运行快速入门示例：lockbench init --from quickstart quickstart.yaml && lockbench run quickstart.yaml
doctor-no-redis = PATH 中既没有 redis-server，也没有 valkey-server；{ $what }
doctor-no-version = { $path } 未报告其版本；{ $what }
doctor-open-files = 打开文件数：{ $count }，可提高到 { $count_most }（每个 worker 需要一到两个）
doctor-too-few-files = 打开文件数：最多 { $count_most }，需要 { $count }；请以 root 身份执行 `ulimit -Hn { $count }`，或设置 LimitNOFILE=
doctor-disk = 保存运行结果的磁盘：可用 { $size }（`lockbench plan` 可估算场景所需的空间）
doctor-disk-unknown = 保存运行结果的磁盘：无法检查可用空间：{ $error }
doctor-one-core = 只有一个核：服务器和 agent 共用它，因此延迟中包含等待 CPU 的时间
doctor-cores = { $count } 个核（服务器和 agent 共用：只应在同一次运行内对比）
doctor-cores-unknown = 无法统计核数：{ $error }
doctor-clock-steps-back = 单调时钟在不同核之间最多回退 { $count } ns：更短的重叠无法判定
doctor-clock = 所有核使用同一个单调时钟（最大回退：{ $count } ns）
doctor-clock-unmeasured = 使用同一个单调时钟（只有一个核，或未绑核）
doctor-service-missing = { $name } 不可用（只有使用它的策略才需要）
doctor-files-unknown = 无法读取打开文件数的上限：{ $error }

## Missing programs

setup-not-on-path = PATH 中没有 { $program }
setup-no-mysql = PATH 中既没有 mysqld，也没有 mariadbd
setup-no-mariadb-installer = 缺少 mariadb-install-db
setup-no-jar = 缺少 /usr/share/java{ $path }
setup-install-redis = 请安装其中之一：`apt-get install redis-server`（Debian、Ubuntu）、`dnf install valkey`（Fedora）或 `brew install redis`（macOS）
setup-install-etcd = 请安装：`apt-get install etcd-server`（Debian、Ubuntu），或解压 etcd 的发行包并把其中的 `etcd` 加入 PATH
setup-install-mysql = 请安装：`apt-get install mariadb-server`（Debian、Ubuntu）、`dnf install mariadb-server`（Fedora），或把 MySQL 的 `mysqld` 加入 PATH
setup-install-postgres = 请安装：`apt-get install postgresql`（Debian、Ubuntu）、`dnf install postgresql-server`（Fedora）
setup-install-zookeeper = 请安装：`apt-get install zookeeper default-jre-headless`（Debian、Ubuntu），或先安装 Java，再运行 `scripts/fetch-zookeeper` 或把 ZOOKEEPER_HOME 设为解压后的 Apache ZooKeeper 目录
setup-bad-zookeeper-home = ZOOKEEPER_HOME 为 { $path }，其中没有 lib 目录
setup-no-unprivileged-user = { $product } 拒绝以 root 身份运行，且系统中没有用户 `nobody`
setup-run-unprivileged = 请以普通用户身份运行 lockbench
setup-no-free-port = 回环地址上 { $first } 到 { $last } 的端口都已被占用；请停止占用它们的程序

## The servers of a scenario

doctor-custom-server = { $name }：只有带 --allow-exec 的运行才会使用其 `binary` 或 `config`
