# @fastify/rate-limit.
# defect /exceeding limiter.refill limited-requests-count: `continueExceeding` renews the TTL at each limited request.
name: fastify-rate-limit-11.3.0
strategies:
  - app:
      build: [corpus/applications/node/build]
      command: [corpus/applications/node/run, fastify.mjs]
      env: { PORT: "{{port}}", REDIS_URL: "{{redis.url}}" }
      start-timeout: 10m
workloads:
  - http-rate-limit: { request: "GET /right?user={{user}}", limit: 10, window: 4s }
  - http-rate-limit: { request: "GET /exceeding?user={{user}}", limit: 10, window: 4s }
load: [constant: { rate: 100/s, arrivals: poisson }]
measure: 15s
trials: 1
