# The RedisRateLimiter of Spring Cloud Gateway.
# defect /per-hour limiter.quota asked-after-limit: `replenishRate` is for a second, not for an hour.
name: spring-cloud-gateway-4.3.0
strategies:
  - app:
      build: [corpus/applications/java/build, gateway]
      command: [corpus/applications/java/run, gateway, Gateway]
      env: { SERVER_PORT: "{{port}}", SPRING_DATA_REDIS_URL: "{{redis.url}}" }
      start-timeout: 10m
workloads:
  - http-rate-limit: { request: "GET /right?user={{user}}", limit: 10, window: 1s, burst: 20, algorithm: stepped-bucket }
  - http-rate-limit: { request: "GET /per-hour?user={{user}}", limit: 2, window: 1h, burst: 5 }
load: [constant: { rate: 100/s, arrivals: poisson }]
measure: 15s
trials: 1
