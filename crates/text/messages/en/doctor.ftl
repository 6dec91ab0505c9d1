### `lockbench doctor`.

## This machine

doctor-quickstart-blocked = the quickstart cannot run yet
doctor-quickstart-ready = the quickstart can run: lockbench init --from quickstart quickstart.yaml && lockbench run quickstart.yaml
doctor-no-redis = neither redis-server nor valkey-server is on PATH; { $what }
doctor-no-version = { $path } does not report its version; { $what }
doctor-open-files = open files: { $count }, may be raised to { $count_most } (one or two per worker)
doctor-too-few-files = open files: { $count_most } at most, { $count } needed; `ulimit -Hn { $count }` as root, or LimitNOFILE=
doctor-disk = disk for runs: { $size } free (`lockbench plan` estimates what a scenario needs)
doctor-disk-unknown = disk for runs: could not check free space: { $error }
doctor-one-core = one core: servers and load generator share it, so latencies include waiting for the CPU
doctor-cores = { $count } cores (servers and generator share them: compare within one run only)
doctor-cores-unknown = could not count cores: { $error }
doctor-clock-steps-back = the monotonic clock steps back by { $count } ns between cores: shorter overlaps are inconclusive
doctor-clock = one monotonic clock on all cores (largest step back: { $count } ns)
doctor-clock-unmeasured = one monotonic clock (one core, or not pinned)
doctor-service-missing = { $name } is unavailable (needed only for its strategies)
doctor-files-unknown = cannot read the limit of open files: { $error }

## Missing programs

# Also a literal in the code.
setup-not-on-path = { $program } is not on PATH
# Also a literal in the code.
setup-no-mysql = neither mysqld nor mariadbd is on PATH
# Also a literal in the code.
setup-no-mariadb-installer = mariadb-install-db is missing
# Also a literal in the code.
setup-no-jar = /usr/share/java{ $path } is missing
# Also a literal in the code.
setup-install-redis = install one: `apt-get install redis-server` (Debian, Ubuntu), `dnf install valkey` (Fedora), or `brew install redis` (macOS)
# Also a literal in the code.
setup-install-etcd = install it: `apt-get install etcd-server` (Debian, Ubuntu), or unpack a release of etcd and put its `etcd` on PATH
# Also a literal in the code.
setup-install-mysql = install it: `apt-get install mariadb-server` (Debian, Ubuntu), `dnf install mariadb-server` (Fedora), or put the `mysqld` of MySQL on PATH
# Also a literal in the code.
setup-install-postgres = install it: `apt-get install postgresql` (Debian, Ubuntu), `dnf install postgresql-server` (Fedora)
# Also a literal in the code.
setup-install-zookeeper = install it: `apt-get install zookeeper default-jre-headless` (Debian, Ubuntu), or install Java and either run `scripts/fetch-zookeeper` or set ZOOKEEPER_HOME to an unpacked Apache ZooKeeper
# Also a literal in the code.
setup-bad-zookeeper-home = ZOOKEEPER_HOME is { $path }, which has no lib directory
# Also a literal in the code.
setup-no-unprivileged-user = { $product } refuses to run as root, and there is no user `nobody`
# Also a literal in the code.
setup-run-unprivileged = run lockbench as an ordinary user
# Also a literal in the code.
setup-no-free-port = no port from { $first } to { $last } is free on loopback; stop the programs that use them

## The servers of a scenario

doctor-custom-server = { $name }: only a run with --allow-exec uses its `binary` or `config`
