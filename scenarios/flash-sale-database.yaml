# Do I need Redis at all, if the stock is in MySQL?
# Seven ways to sell one item. Three of them oversell, so there are no gates. Needs MySQL or MariaDB: scripts/setup mysql
# Takes under three minutes: lockbench run scenarios/flash-sale-database.yaml
name: flash sale in a database
seed: 42
strategies:
  - control-none           # no lock: read the stock, then write it
  - local-mutex            # synchronized, in each of the two instances
  - redisson-lock          # around the transaction
  - mysql-row-lock         # SELECT ... FOR UPDATE, in the order's transaction
workloads:
  - seckill: { store: mysql, stock: 200, work: 1ms }
clients: { instances: 2, workers: 8 }
lock: { lease: 5s, acquire-timeout: 2s }
measure: 5s
trials: 3
variants:
  locks: {}
  inside-transaction:      # the lock is taken inside the @Transactional method
    strategies: [redisson-lock]
    callers: [release-before-commit]
  database-only:           # a version column, and UPDATE ... WHERE stock > 0
    strategies: [no-lock]
    guards: [cas, atomic]
gates: []
