# How do locks behave under network faults?
# Partitions a holder from the lock server, delays or drops an acquire reply, and delays a write to the protected
# resource. A lease check cannot catch a write that is delayed after the check; fencing can. All cells run through
# proxies, whose overhead is reported. Violations are expected.
# Takes about three minutes: lockbench run scenarios/links.yaml
name: links
seed: 42
strategies: [redis-setnx-expire, redis-lua-fenced]
workloads:
  - seckill: { stock: 50, work: 30ms }
callers: [naive, deadline]
guards: [none, fence]
faults:
  - none
  - partition: { at: 500ms, for: 1.5x lease, every: 1s }
  - partition: { link: register, way: out, at: 500ms, for: 1.5x lease, every: 1s }
  - delay: { link: register, by: 1.5x lease, at: 500ms, for: 1x lease, every: 1s }
  - lost-reply: { at: 500ms, for: 1x lease, every: 1s }
clients: { agents: 2, instances: 2, workers: 2 }
lock: { lease: 300ms, acquire-timeout: 2s }
warmup: 200ms
measure: 5s
trials: 1
gates:
  - violations == 0 where fault == none
  - stale-write-accepted == 0 where guard == fence
