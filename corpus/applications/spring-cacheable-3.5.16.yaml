# @Cacheable and @CacheEvict of Spring Boot, on Redis and MySQL.
# defect /early cache.slow-commit evicts-before-commit: the cache manager is not transaction-aware.
# defect /other-key cache.update entry-not-evicted: the default key of the eviction has all parameters of its method.
name: spring-cacheable-3.5.16
strategies:
  - app:
      build: [corpus/applications/java/build, mvc]
      command: [corpus/applications/java/run, mvc, Prices]
      env:
        SERVER_PORT: "{{port}}"
        SPRING_DATA_REDIS_URL: "{{redis.url}}"
        SPRING_DATASOURCE_URL: "{{mysql.jdbc}}"
        SPRING_DATASOURCE_USERNAME: "{{mysql.user}}"
        SPRING_DATASOURCE_PASSWORD: "{{mysql.password}}"
      start-timeout: 10m
workloads:
  - http-cache: &cache
      request: "GET /right?item={{item}}"
      update: "PUT /right?item={{item}}&price={{version}}"
      value: $
      reset: CREATE TABLE IF NOT EXISTS goods (id BIGINT PRIMARY KEY, price INT)
      each-item: "INSERT INTO goods VALUES ({{item}}, 5)"
  - http-cache: { <<: *cache, request: "GET /early?item={{item}}", update: "PUT /early?item={{item}}&price={{version}}" }
  - http-cache: { <<: *cache, request: "GET /other-key?item={{item}}", update: "PUT /other-key?item={{item}}&price={{version}}" }
load: [constant: { rate: 400/s, arrivals: poisson }]
measure: 10s
trials: 1
