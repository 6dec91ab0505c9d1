# Are a crashed client's permits recovered, and does a concurrency limit need a lock?
# Limits a resource to four concurrent clients, using three semaphores and a lock-free atomic counter.
# Takes about two minutes: lockbench run scenarios/permits.yaml
name: permits
seed: 42
strategies: [redisson-semaphore, redisson-permit-semaphore, zookeeper-semaphore, no-lock]
workloads:
  - concurrency-limit: { limit: 4, work: 5ms }
clients: { agents: 2, instances: 4, workers: 8 }
lock: { lease: 2s, acquire-timeout: 1s }
guards: [none, atomic]
faults:
  - none
  - kill-client: { at: 1s, point: after-grant }
warmup: 500ms
measure: 3s
trials: 2
gates:
  - permit-over-issue == 0 where guard == none and fault == none
  - over-admission == 0 where fault == none
