# How do I generate load from several machines?
# Runs the flash sale on three hosts, against the servers in docker-compose.yml:
#   docker compose --profile hosts up -d --wait
#   lockbench run scenarios/hosts.yaml --nats nats://127.0.0.1:7071 --hosts 3
# Clients and rates are totals over all hosts. Servers on other machines need the ceiling that their owner allows:
#   redis: { address: redis://redis.example.com, ceiling: { operations: 50000/s, connections: 200 } }
name: hosts
seed: 42
strategies: [redis-lua, redisson-lock]
workloads:
  - seckill: { items: 4 }
load:
  - constant: { rate: 600/s, arrivals: poisson }
clients: { instances: 6, workers: 4 }
lock: { lease: 1s, acquire-timeout: 2s }
faults:
  - none
  - pause-client: { at: 500ms, point: before-write }
warmup: 500ms
measure: 3s
trials: 3
slo: { response: 100ms }
backends:
  redis: redis://127.0.0.1:7001
  witness: redis://127.0.0.1:7002
gates:
  - violations == 0 where fault == none
