# Does a read-write lock help readers, and do writers starve?
# Compares two read-write locks with an exclusive lock as the fraction of reads increases.
# Takes about two minutes: lockbench run scenarios/readers.yaml
name: readers
seed: 42
strategies: [redisson-lock, redisson-read-write-lock, zookeeper-read-write-lock]
workloads:
  - read-mostly: { work: 5ms }
clients: { agents: 2, instances: 4, workers: 8 }
lock: { lease: 10s, acquire-timeout: 1s }
warmup: 500ms
measure: 3s
trials: 2
sweep:
  workloads.read-mostly.reads: [0.5, 0.9, 0.99]
gates:
  - reader-writer-overlap == 0
