# Can redis-py's Lock acquire a free key if one reply is lost?
# No: the client sends its SET NX again, and is denied by its own key (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/redis-py-lost-reply.yaml --only acquire.lost-reply
name: redis-py lost reply
strategies: [python-redis: { version: 8.2.1 }]
workloads: [lock-only]
