# Can redlock 5 acquire a free key on a single Redis if one reply is lost?
# No: ioredis sends the script again, and every retry is denied by its own key (docs/libraries.md).
# Run: lockbench audit scenarios/libraries/node-redlock-lost-reply.yaml --only acquire.lost-reply
name: redlock lost reply
strategies:
  - node-redlock: { version: 5.0.0-beta.2, backend: redis }
workloads: [lock-only]
