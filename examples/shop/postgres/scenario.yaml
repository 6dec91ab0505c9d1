# The wallet on PostgreSQL, right and wrong.
name: wallet on postgres
strategies:
  - app:
      build: [../build]
      command: [../run, "--server.port={{port}}"]
      env:
        REDIS_ADDRESS: "{{redis.address}}"
        SPRING_DATASOURCE_URL: "{{postgres.jdbc}}"
        SPRING_DATASOURCE_USERNAME: "{{postgres.user}}"
        SPRING_DATASOURCE_PASSWORD: "{{postgres.password}}"
      schema: ../invariants/schema.sql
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
lock: { lease: 10s }
load:
  - constant: { rate: 100/s, arrivals: poisson }
measure: 10s
trials: 1
