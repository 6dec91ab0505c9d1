# How do I generate load from several machines?
# Runs the flash sale on three hosts, against the servers in docker-compose.yml unless REDIS and WITNESS are set:
#   docker compose --profile hosts up -d --wait
#   lockbench run scenarios/hosts.yaml --nats nats://127.0.0.1:7071 --hosts 3
# Clients and rates are totals over all hosts. Set the ceilings to what the owner of your servers allows.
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
  redis:
    address: ${REDIS:-redis://127.0.0.1:7001}
    ceiling: { operations: 50000/s, connections: 200 }
  witness:
    address: ${WITNESS:-redis://127.0.0.1:7002}
    ceiling: { operations: 50000/s, connections: 200 }
gates:
  - violations == 0 where fault == none
