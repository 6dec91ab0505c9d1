# Every server that lockbench knows, to be used by address: docker compose --profile redis up -d --wait
# Ports are published on 127.0.0.1 only. The witness is always started; everything else has a profile of its own, and
# `all` starts all of it. docs/install.md#docker-compose says what is what; scenarios/compose.yaml is a run against the first two.
name: lockbench

x-images:
  redis: &redis redis:7.2.4
  zookeeper: &zookeeper zookeeper:3.8.4
  etcd: &etcd quay.io/coreos/etcd:v3.5.16
  postgres: &postgres postgres:16.4
  mysql: &mysql mysql:8.4.3
  nats: &nats nats:2.11.9-alpine

services:
  # The register. Never a lock, never faulted.
  witness:
    image: *redis
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction
    ports:
      - "127.0.0.1:7002:6379"
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "6379", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  # One Redis, without persistence, as a managed one.
  redis:
    image: *redis
    profiles: [redis, hosts, all]
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction
    ports:
      - "127.0.0.1:7001:6379"
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "6379", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  # A master, two replicas and three sentinels. They share one network, so that the addresses that sentinels hand out are
  # good inside and outside.
  redis-replicated-master:
    image: *redis
    profiles: [redis-replicated, all]
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction --port 7011
    ports:
      - "127.0.0.1:7011:7011"
      - "127.0.0.1:7012:7012"
      - "127.0.0.1:7013:7013"
      - "127.0.0.1:7014:7014"
      - "127.0.0.1:7015:7015"
      - "127.0.0.1:7016:7016"
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7011", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-replicated-replica-1:
    image: *redis
    profiles: [redis-replicated, all]
    network_mode: service:redis-replicated-master
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction --port 7012 --replicaof 127.0.0.1 7011
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7012", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-replicated-replica-2:
    image: *redis
    profiles: [redis-replicated, all]
    network_mode: service:redis-replicated-master
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction --port 7013 --replicaof 127.0.0.1 7011
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7013", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-replicated-sentinel-1:
    image: *redis
    profiles: [redis-replicated, all]
    network_mode: service:redis-replicated-master
    command:
      - sh
      - -c
      - |
        printf '%s\n' 'port 7014' 'sentinel monitor lockbench 127.0.0.1 7011 2' \
          'sentinel down-after-milliseconds lockbench 1000' 'sentinel failover-timeout lockbench 10000' >/tmp/sentinel.conf
        exec redis-server /tmp/sentinel.conf --sentinel
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7014", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-replicated-sentinel-2:
    image: *redis
    profiles: [redis-replicated, all]
    network_mode: service:redis-replicated-master
    command:
      - sh
      - -c
      - |
        printf '%s\n' 'port 7015' 'sentinel monitor lockbench 127.0.0.1 7011 2' \
          'sentinel down-after-milliseconds lockbench 1000' 'sentinel failover-timeout lockbench 10000' >/tmp/sentinel.conf
        exec redis-server /tmp/sentinel.conf --sentinel
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7015", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-replicated-sentinel-3:
    image: *redis
    profiles: [redis-replicated, all]
    network_mode: service:redis-replicated-master
    command:
      - sh
      - -c
      - |
        printf '%s\n' 'port 7016' 'sentinel monitor lockbench 127.0.0.1 7011 2' \
          'sentinel down-after-milliseconds lockbench 1000' 'sentinel failover-timeout lockbench 10000' >/tmp/sentinel.conf
        exec redis-server /tmp/sentinel.conf --sentinel
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7016", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  # Three masters with a replica each, one network for the same reason. `redis-cluster-setup` makes a cluster of them once
  # and is healthy while the cluster is.
  redis-cluster-1:
    image: *redis
    profiles: [redis-cluster, all]
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction --port 7021 --cluster-enabled yes --cluster-node-timeout 2000 --cluster-announce-ip 127.0.0.1
    ports:
      - "127.0.0.1:7021:7021"
      - "127.0.0.1:7022:7022"
      - "127.0.0.1:7023:7023"
      - "127.0.0.1:7024:7024"
      - "127.0.0.1:7025:7025"
      - "127.0.0.1:7026:7026"
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7021", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-cluster-2:
    image: *redis
    profiles: [redis-cluster, all]
    network_mode: service:redis-cluster-1
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction --port 7022 --cluster-enabled yes --cluster-node-timeout 2000 --cluster-announce-ip 127.0.0.1
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7022", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-cluster-3:
    image: *redis
    profiles: [redis-cluster, all]
    network_mode: service:redis-cluster-1
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction --port 7023 --cluster-enabled yes --cluster-node-timeout 2000 --cluster-announce-ip 127.0.0.1
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7023", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-cluster-4:
    image: *redis
    profiles: [redis-cluster, all]
    network_mode: service:redis-cluster-1
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction --port 7024 --cluster-enabled yes --cluster-node-timeout 2000 --cluster-announce-ip 127.0.0.1
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7024", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-cluster-5:
    image: *redis
    profiles: [redis-cluster, all]
    network_mode: service:redis-cluster-1
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction --port 7025 --cluster-enabled yes --cluster-node-timeout 2000 --cluster-announce-ip 127.0.0.1
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7025", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-cluster-6:
    image: *redis
    profiles: [redis-cluster, all]
    network_mode: service:redis-cluster-1
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction --port 7026 --cluster-enabled yes --cluster-node-timeout 2000 --cluster-announce-ip 127.0.0.1
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "7026", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-cluster-setup:
    image: *redis
    profiles: [redis-cluster, all]
    network_mode: service:redis-cluster-1
    init: true
    command:
      - sh
      - -c
      - |
        redis-cli -p 7021 cluster info | grep -q cluster_state:ok ||
          redis-cli --cluster create 127.0.0.1:7021 127.0.0.1:7022 127.0.0.1:7023 127.0.0.1:7024 127.0.0.1:7025 127.0.0.1:7026 --cluster-replicas 1 --cluster-yes
        exec sleep infinity
    depends_on:
      redis-cluster-1: { condition: service_healthy }
      redis-cluster-2: { condition: service_healthy }
      redis-cluster-3: { condition: service_healthy }
      redis-cluster-4: { condition: service_healthy }
      redis-cluster-5: { condition: service_healthy }
      redis-cluster-6: { condition: service_healthy }
    healthcheck:
      test: ["CMD-SHELL", "redis-cli -p 7021 cluster info | grep -q cluster_state:ok"]
      interval: 1s
      timeout: 2s
      retries: 60

  # Five masters that know nothing of each other, for locks by majority.
  redis-quorum-1:
    image: *redis
    profiles: [redis-quorum, all]
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction
    ports:
      - "127.0.0.1:7031:6379"
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "6379", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-quorum-2:
    image: *redis
    profiles: [redis-quorum, all]
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction
    ports:
      - "127.0.0.1:7032:6379"
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "6379", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-quorum-3:
    image: *redis
    profiles: [redis-quorum, all]
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction
    ports:
      - "127.0.0.1:7033:6379"
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "6379", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-quorum-4:
    image: *redis
    profiles: [redis-quorum, all]
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction
    ports:
      - "127.0.0.1:7034:6379"
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "6379", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  redis-quorum-5:
    image: *redis
    profiles: [redis-quorum, all]
    command: redis-server --save "" --appendonly no --maxmemory-policy noeviction
    ports:
      - "127.0.0.1:7035:6379"
    healthcheck:
      test: ["CMD", "redis-cli", "-p", "6379", "ping"]
      interval: 1s
      timeout: 2s
      retries: 30

  # An ensemble of three. Every write is synced to disk (forceSync is on unless it is turned off).
  zookeeper-1:
    image: *zookeeper
    profiles: [zookeeper, all]
    environment:
      ZOO_MY_ID: "1"
      ZOO_SERVERS: server.1=zookeeper-1:2888:3888;2181 server.2=zookeeper-2:2888:3888;2181 server.3=zookeeper-3:2888:3888;2181
      ZOO_TICK_TIME: "2000"
      ZOO_MAX_CLIENT_CNXNS: "0"
      ZOO_4LW_COMMANDS_WHITELIST: srvr,ruok,mntr
    ports:
      - "127.0.0.1:7041:2181"
    healthcheck:
      test: ["CMD", "zkServer.sh", "status"]
      interval: 2s
      timeout: 5s
      retries: 30

  zookeeper-2:
    image: *zookeeper
    profiles: [zookeeper, all]
    environment:
      ZOO_MY_ID: "2"
      ZOO_SERVERS: server.1=zookeeper-1:2888:3888;2181 server.2=zookeeper-2:2888:3888;2181 server.3=zookeeper-3:2888:3888;2181
      ZOO_TICK_TIME: "2000"
      ZOO_MAX_CLIENT_CNXNS: "0"
      ZOO_4LW_COMMANDS_WHITELIST: srvr,ruok,mntr
    ports:
      - "127.0.0.1:7042:2181"
    healthcheck:
      test: ["CMD", "zkServer.sh", "status"]
      interval: 2s
      timeout: 5s
      retries: 30

  zookeeper-3:
    image: *zookeeper
    profiles: [zookeeper, all]
    environment:
      ZOO_MY_ID: "3"
      ZOO_SERVERS: server.1=zookeeper-1:2888:3888;2181 server.2=zookeeper-2:2888:3888;2181 server.3=zookeeper-3:2888:3888;2181
      ZOO_TICK_TIME: "2000"
      ZOO_MAX_CLIENT_CNXNS: "0"
      ZOO_4LW_COMMANDS_WHITELIST: srvr,ruok,mntr
    ports:
      - "127.0.0.1:7043:2181"
    healthcheck:
      test: ["CMD", "zkServer.sh", "status"]
      interval: 2s
      timeout: 5s
      retries: 30

  # A cluster of three.
  etcd-1:
    image: *etcd
    profiles: [etcd, all]
    command:
      - /usr/local/bin/etcd
      - --name=etcd-1
      - --data-dir=/etcd-data
      - --listen-client-urls=http://0.0.0.0:7051
      - --advertise-client-urls=http://127.0.0.1:7051
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://etcd-1:2380
      - --initial-cluster=etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
      - --initial-cluster-state=new
    ports:
      - "127.0.0.1:7051:7051"
    healthcheck:
      test: ["CMD", "/usr/local/bin/etcdctl", "--endpoints=http://127.0.0.1:7051", "endpoint", "health"]
      interval: 2s
      timeout: 5s
      retries: 30

  etcd-2:
    image: *etcd
    profiles: [etcd, all]
    command:
      - /usr/local/bin/etcd
      - --name=etcd-2
      - --data-dir=/etcd-data
      - --listen-client-urls=http://0.0.0.0:7052
      - --advertise-client-urls=http://127.0.0.1:7052
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://etcd-2:2380
      - --initial-cluster=etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
      - --initial-cluster-state=new
    ports:
      - "127.0.0.1:7052:7052"
    healthcheck:
      test: ["CMD", "/usr/local/bin/etcdctl", "--endpoints=http://127.0.0.1:7052", "endpoint", "health"]
      interval: 2s
      timeout: 5s
      retries: 30

  etcd-3:
    image: *etcd
    profiles: [etcd, all]
    command:
      - /usr/local/bin/etcd
      - --name=etcd-3
      - --data-dir=/etcd-data
      - --listen-client-urls=http://0.0.0.0:7053
      - --advertise-client-urls=http://127.0.0.1:7053
      - --listen-peer-urls=http://0.0.0.0:2380
      - --initial-advertise-peer-urls=http://etcd-3:2380
      - --initial-cluster=etcd-1=http://etcd-1:2380,etcd-2=http://etcd-2:2380,etcd-3=http://etcd-3:2380
      - --initial-cluster-state=new
    ports:
      - "127.0.0.1:7053:7053"
    healthcheck:
      test: ["CMD", "/usr/local/bin/etcdctl", "--endpoints=http://127.0.0.1:7053", "endpoint", "health"]
      interval: 2s
      timeout: 5s
      retries: 30

  # One PostgreSQL; fsync and synchronous_commit are on, as they are by default.
  postgres:
    image: *postgres
    profiles: [postgres, all]
    environment:
      POSTGRES_USER: lockbench
      POSTGRES_PASSWORD: lockbench
      POSTGRES_DB: lockbench
    command: postgres -c fsync=on -c synchronous_commit=on -c max_connections=300
    ports:
      - "127.0.0.1:7061:5432"
    healthcheck:
      test: ["CMD", "pg_isready", "-U", "lockbench", "-h", "127.0.0.1"]
      interval: 5s
      timeout: 2s
      retries: 60

  # One MySQL with its default durability: the redo log and the binary log are synced on every commit.
  mysql:
    image: *mysql
    profiles: [mysql, all]
    environment:
      MYSQL_RANDOM_ROOT_PASSWORD: "yes"
      MYSQL_USER: lockbench
      MYSQL_PASSWORD: lockbench
      MYSQL_DATABASE: lockbench
    command: mysqld --max-connections=300
    ports:
      - "127.0.0.1:7062:3306"
    healthcheck:
      test: ["CMD", "mysqladmin", "ping", "--host=127.0.0.1"]
      interval: 5s
      timeout: 5s
      retries: 60

  # A broker and three load hosts: docs/hosts.md. The hosts share this machine's network, so that 127.0.0.1 is the same
  # for them as for the controller.
  hosts-nats:
    image: *nats
    profiles: [hosts, all]
    command: nats-server --jetstream --http_port 8222
    ports:
      - "127.0.0.1:7071:4222"
    healthcheck:
      test: ["CMD", "wget", "-q", "--spider", "http://127.0.0.1:8222/healthz"]
      interval: 1s
      timeout: 2s
      retries: 30

  hosts:
    build: .
    profiles: [hosts]
    network_mode: host
    command: host --nats nats://127.0.0.1:7071
    deploy: { replicas: 3 }
    depends_on:
      hosts-nats: { condition: service_healthy }
