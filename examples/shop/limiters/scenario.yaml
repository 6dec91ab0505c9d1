# The rate limiters of the shop.
name: limiters
strategies:
  - app:
      build: [../build]
      command: [../run, "--server.port={{port}}"]
      env:
        REDIS_ADDRESS: "{{redis.address}}"
        SPRING_DATASOURCE_URL: "{{mysql.jdbc}}"
        SPRING_DATASOURCE_USERNAME: "{{mysql.user}}"
        SPRING_DATASOURCE_PASSWORD: "{{mysql.password}}"
      schema: ../schema.sql
      start-timeout: 10m   # the first build downloads Spring
workloads:
  # Correct designs.
  - http-rate-limit: &limit
      request: "GET /limit/lua?user={{user}}"
      admitted: { status: 200 }
      limited: { status: 429 }
      limit: 10
      window: 4s
      algorithm: fixed-window
  - http-rate-limit: { <<: *limit, request: "GET /limit/redisson?user={{user}}", algorithm: sliding-window }

  # Mistakes.
  - http-rate-limit: { <<: *limit, request: "GET /limit/local?user={{user}}" }
  - http-rate-limit: { <<: *limit, request: "GET /limit/get-then-incr?user={{user}}" }
  - http-rate-limit: { <<: *limit, request: "GET /limit/incr-then-expire?user={{user}}" }
load:
  - constant: { rate: 100/s, arrivals: poisson }
measure: 20s
trials: 1
