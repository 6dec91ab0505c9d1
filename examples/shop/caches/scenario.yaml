# The caches of the shop.
name: caches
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
  - http-cache: &cache
      request: "GET /cache/mutex?item={{item}}"
      served: { status: 200 }
      busy: { status: 429 }
      each-item: "INSERT INTO goods (id, stock) VALUES ({{item}}, 5)"
      expire: { redis: "DEL goods:{{item}}" }
      rebuild: SELECT * FROM goods
  - http-cache: { <<: *cache, request: "GET /cache/logical-expiry?item={{item}}" }

  # Mistakes.
  - http-cache: { <<: *cache, request: "GET /cache/unlocked?item={{item}}" }
  - http-cache: { <<: *cache, request: "GET /cache/local-lock?item={{item}}" }
  - http-cache: { <<: *cache, request: "GET /cache/no-second-look?item={{item}}" }
lock: { lease: 10s }
load:
  - constant: { rate: 400/s, arrivals: poisson }
measure: 10s
trials: 1
