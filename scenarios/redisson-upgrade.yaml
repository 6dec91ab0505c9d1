# Is a library upgrade safe?
# Redisson 3.45.1 can stop renewing a lock after re-entry, so the lock expires under its holder. 3.46.0 fixes that.
# Both run as they are, in a JVM: this needs Maven and a JDK (docs/drivers.md).
# Takes about one minute: lockbench run scenarios/redisson-upgrade.yaml
name: redisson upgrade
seed: 42
strategies: [java-redisson: { version: 3.45.1 }]
workloads: [reentrant: { keys: 2, work: 1500ms }]
clients: { agents: 1, instances: 1, workers: 8 }
lock: { lease: { renewed: 1s }, acquire-timeout: 15s }
# Speed is not compared here.
server-warmup: 0s
warmup: 0s
measure: 15s
trials: 1
variants:
  base: {}
  candidate:
    strategies: [java-redisson: { version: 3.46.0 }]
gates:
  - violations == 0 where variant == candidate
  - mutual-exclusion >= 1 where variant == base   # expected: the defect that the upgrade fixes
