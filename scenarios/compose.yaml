# How do I run against external servers?
# Runs the flash sale on the servers in docker-compose.yml:
#   docker compose --profile redis up -d --wait
#   lockbench run scenarios/compose.yaml
# The run flushes nothing and deletes only its own keys. External servers may be shared, so commands and bytes
# per acquisition are shown as dashes. Addresses for the other profiles:
#   redis-quorum: [redis://127.0.0.1:7031, redis://127.0.0.1:7032, redis://127.0.0.1:7033, redis://127.0.0.1:7034, redis://127.0.0.1:7035]
#   zookeeper: zookeeper://127.0.0.1:7041,127.0.0.1:7042,127.0.0.1:7043
#   etcd: etcd://127.0.0.1:7051,127.0.0.1:7052,127.0.0.1:7053
#   postgres: postgres://lockbench:lockbench@127.0.0.1:7061/lockbench
#   mysql: mysql://lockbench:lockbench@127.0.0.1:7062/lockbench
name: compose
seed: 42
strategies: [redis-setnx-expire, redis-set-nx, redis-owner-check, redis-lua]
workloads:
  - seckill
load:
  - closed
clients: { instances: 2, workers: 8 }
lock: { lease: 2s, acquire-timeout: 500ms }
warmup: 500ms
measure: 2s
trials: 3
slo: { response: 100ms }
backends:
  redis: redis://127.0.0.1:7001
  witness: redis://127.0.0.1:7002
gates:
  - violations == 0 where fault == none
