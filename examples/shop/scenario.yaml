# Every endpoint of the shop. The comments give the cause that an audit names.
name: shop
strategies:
  - app:
      build: [./build]
      command: [./run, "--server.port={{port}}"]
      env:
        REDIS_ADDRESS: "{{redis.address}}"
        SPRING_DATASOURCE_URL: "{{mysql.jdbc}}"
        SPRING_DATASOURCE_USERNAME: "{{mysql.user}}"
        SPRING_DATASOURCE_PASSWORD: "{{mysql.password}}"
      schema: schema.sql
      start-timeout: 10m   # the first build downloads Spring
workloads:
  # Correct designs.
  - http-sale: &sale
      request: "POST /locked?item={{item}}&user={{user}}"
      sold: { $.code: 0 }
      refused: { $.code: [40001, 40002] }
      busy: { $.code: 42900 }
      reset: [DELETE FROM orders, DELETE FROM goods]
      each-item: "INSERT INTO goods (id, stock) VALUES ({{item}}, {{stock}})"
      remaining: SELECT id, stock FROM goods
      orders: SELECT goods_id, user_id FROM orders
      per-user: 1
  - http-sale: { <<: *sale, request: "POST /atomic?item={{item}}&user={{user}}" }
  - http-sale: { <<: *sale, request: "POST /atomic-early-release?item={{item}}&user={{user}}" }
  - http-sale: { <<: *sale, request: "POST /error-after-commit?item={{item}}&user={{user}}" }
  - http-sale:
      <<: *sale
      request: "POST /queued?item={{item}}&user={{user}}"
      reset: DELETE FROM queued_orders
      each-item: { redis: "SET stock:{{item}} {{stock}}" }
      remaining: { redis: "GET stock:{{item}}" }
      orders: SELECT goods_id, user_id FROM queued_orders
      settle: 5s

  # Mistakes.
  - http-sale: { <<: *sale, request: "POST /local-lock?item={{item}}&user={{user}}" }        # no lock command
  - http-sale: { <<: *sale, request: "POST /user-key?item={{item}}&user={{user}}" }          # different keys
  - http-sale: { <<: *sale, request: "POST /early-release?item={{item}}&user={{user}}" }     # release before commit
  - http-sale: { <<: *sale, request: "POST /early-read?item={{item}}&user={{user}}" }        # read before acquire
  - http-sale: { <<: *sale, request: "POST /ignored-timeout?item={{item}}&user={{user}}" }   # write after a timeout
  - http-sale: { <<: *sale, request: "POST /ignored-error?item={{item}}&user={{user}}" }     # write after an error
lock: { lease: 10s }
load:
  - constant: { rate: 50/s, arrivals: poisson }
measure: 10s
trials: 1
