# How much load can a lock sustain within its SLO?
# Searches the highest arrival rate of a flash sale on one item, for the four lock families; see docs/capacity.md.
# Add --target 1000/s to find how many segments of its stock that rate needs.
# About twenty minutes: lockbench capacity scenarios/capacity.yaml
name: capacity
seed: 7
strategies: [redis-lua, redisson-lock, redlock, zookeeper-mutex]
workloads:
  - seckill: { items: 1, stock: 1000000, work: 2ms }
load:
  - constant: { rate: 100/s, arrivals: poisson }   # the search replaces the rate
clients: { instances: 2, workers: 16 }
lock: { lease: 5s, acquire-timeout: 1s }
slo: { response: 100ms }
