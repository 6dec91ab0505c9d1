# Does Redisson's RSemaphore keep its number of permits when a reply is lost?
# Not with replicated servers: the script is sent again, and takes effect twice (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/redisson-semaphore-resend.yaml --only exclusion.permits
name: redisson semaphore resend
strategies: [java-redisson: { version: 4.8.0, kind: semaphore, backend: redis-replicated }]
workloads: [lock-only]
