# throttled-py.
# defect /in-memory limiter.quota no-limiter-command: without `store`, each process counts by itself.
name: throttled-py-3.5.0
strategies:
  - app:
      build: [corpus/python/build, throttled-py==3.5.0, redis==5.2.1, waitress==3.0.2]
      command: [corpus/python/run, with_throttled.py, throttled-py==3.5.0, redis==5.2.1, waitress==3.0.2]
      env: { PORT: "{{port}}", REDIS_URL: "{{redis.url}}" }
      start-timeout: 10m
workloads:
  - http-rate-limit: { request: "GET /gcra?user={{user}}", limit: 10, window: 4s, algorithm: gcra }
  - http-rate-limit: { request: "GET /fixed_window?user={{user}}", limit: 10, window: 4s }
  - http-rate-limit: { request: "GET /token_bucket?user={{user}}", limit: 10, window: 4s }
  - http-rate-limit: { request: "GET /in-memory?user={{user}}", limit: 10, window: 4s }
load: [constant: { rate: 100/s, arrivals: poisson }]
measure: 15s
trials: 1
