# Does Spring's RedisLockRegistry follow a Sentinel failover?
# Not if it reconnects to the restarted master before Sentinel announces the new one, so only some runs show this (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/spring-stale-master.yaml --only servers.failover
name: spring stale master
strategies: [java-spring: { version: 7.2.1, backend: redis-replicated }]
workloads: [lock-only]
