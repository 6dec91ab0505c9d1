# Three races, each right and wrong. The comments give the cause that an audit names.
name: invariants
strategies:
  - app:
      build: [../build]
      command: [../run, "--server.port={{port}}"]
      env:
        REDIS_ADDRESS: "{{redis.address}}"
        SPRING_DATASOURCE_URL: "{{mysql.jdbc}}"
        SPRING_DATASOURCE_USERNAME: "{{mysql.user}}"
        SPRING_DATASOURCE_PASSWORD: "{{mysql.password}}"
      schema: schema.sql
      start-timeout: 10m   # the first build downloads Spring
workloads:
  - http-invariant: &wallet
      each-item: "INSERT INTO wallets (id, balance) VALUES ({{item}}, 300)"
      requests:
        withdraw: &rules
          request: "POST /right/withdraw?id={{item}}"
          done: { $.code: 0 }
          refused: { $.code: 40900 }
          busy: { $.code: 42900 }
      never:
        overdrawn: SELECT id, balance FROM wallets WHERE balance < 0
        wrong balance: "SELECT id, balance FROM wallets WHERE id = {{item}} AND balance <> 300 - 100 * {{withdraw.done}}"
  - http-invariant:   # no lock command
      <<: *wallet
      requests:
        withdraw: { <<: *rules, request: "POST /wrong/withdraw?id={{item}}" }

  - http-invariant: &callback
      each-item: "INSERT INTO payments (id) VALUES ({{item}})"
      requests:
        callback: { <<: *rules, request: "POST /right/callback?id={{item}}" }
      never:
        credited twice: SELECT payment_id, COUNT(*) FROM effects GROUP BY payment_id HAVING COUNT(*) > 1
        acknowledged and open: "SELECT id FROM payments WHERE id = {{item}} AND state = 'open' AND {{callback.done}} > 0"
  - http-invariant:   # release before commit
      <<: *callback
      requests:
        callback: { <<: *rules, request: "POST /wrong/callback?id={{item}}" }

  - http-invariant: &payment
      each-item: "INSERT INTO payments (id) VALUES ({{item}})"
      requests:
        pay: &pay { <<: *rules, request: "POST /pay?id={{item}}", weight: 3 }
        cancel: { <<: *rules, request: "POST /right/cancel?id={{item}}" }
      never:
        closed twice: SELECT payment_id, MIN(kind), MAX(kind) FROM effects GROUP BY payment_id HAVING COUNT(*) > 1
  - http-invariant:   # different locks
      <<: *payment
      requests:
        pay: *pay
        cancel: { <<: *rules, request: "POST /wrong/cancel?id={{item}}" }
lock: { lease: 10s }
load:
  - constant: { rate: 100/s, arrivals: poisson }
measure: 10s
trials: 1
