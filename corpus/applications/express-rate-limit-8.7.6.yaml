# express-rate-limit with rate-limit-redis.
# defect /twice limiter.new-user counts-twice: two limiters have the same prefix.
# defect /too-long limiter.refill counter-expires-late: a shared store keeps the window of its last limiter.
# defect /too-short limiter.quota counter-expires-early: the same, with a window that is too long to wait for.
name: express-rate-limit-8.7.6
strategies:
  - app:
      build: [corpus/applications/node/build]
      command: [corpus/applications/node/run, express.mjs]
      env: { PORT: "{{port}}", REDIS_URL: "{{redis.url}}" }
      start-timeout: 10m
workloads:
  - http-rate-limit: { request: "GET /right?user={{user}}", limit: 10, window: 4s }
  - http-rate-limit: { request: "GET /twice?user={{user}}", limit: 10, window: 4s }
  - http-rate-limit: { request: "GET /too-long?user={{user}}", limit: 10, window: 4s }
  - http-rate-limit: { request: "GET /too-short?user={{user}}", limit: 10, window: 1h }
load: [constant: { rate: 100/s, arrivals: poisson }]
measure: 15s
trials: 1
