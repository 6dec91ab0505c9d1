# Does Redisson's RSemaphore keep its number of permits while replicas stall?
# No: a denied acquire whose WAIT times out releases a permit that it never took, so the gate fails (docs/libraries.md).
# Run: lockbench run scenarios/libraries/redisson-semaphore.yaml
name: redisson semaphore
seed: 7
strategies: [java-redisson: { version: 4.8.0, kind: semaphore, backend: redis-replicated }]
backends:
  redis-replicated: { managed: { replicas: 1, sentinels: 0 } }
workloads: [concurrency-limit: { limit: 2, work: 200ms }]
# WAIT covers only the writes of its own connection. Frequent attempts by one client reuse every connection of its pool.
clients: { agents: 1, instances: 1, workers: 8 }
load: [closed: { think: 20ms }]
lock: { lease: 2s, acquire-timeout: 0s }
faults: [partition-servers: { at: 1s, for: 5s }]
server-warmup: 0s
warmup: 1s
measure: 10s
trials: 1
controls: false
gates:
  - permit-over-issue == 0
