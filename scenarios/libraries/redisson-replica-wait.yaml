# Does Redisson wait for replicas again after the master had none, as after a failover?
# No: it caches the count of 0, so the next failover can lose a held lock (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/redisson-replica-wait.yaml --only servers.replica-wait
name: redisson replica wait
strategies:
  - java-redisson: { version: 4.8.0, backend: redis-replicated }
workloads: [lock-only]
