# Flask-Limiter with each of its strategies, and with its usual key.
# defect /in-memory limiter.quota no-limiter-command: without `storage_uri`, each process counts by itself.
name: flask-limiter-4.1.1
strategies:
  - app:
      build: [corpus/python/build, Flask==3.1.3, Flask-Limiter==4.1.1, limits==5.8.0, redis==8.2.1, waitress==3.0.2]
      command: [corpus/python/run, with_flask_limiter.py, Flask==3.1.3, Flask-Limiter==4.1.1, limits==5.8.0, redis==8.2.1, waitress==3.0.2]
      env: { PORT: "{{port}}", REDIS_URL: "{{redis.url}}" }
      start-timeout: 10m
workloads:
  - http-rate-limit: { request: "GET /fixed-window?user={{user}}", limit: 10, window: 4s, algorithm: fixed-window }
  - http-rate-limit: { request: "GET /moving-window?user={{user}}", limit: 10, window: 4s, algorithm: sliding-window }
  - http-rate-limit: { request: "GET /sliding-window-counter?user={{user}}", limit: 10, window: 4s, algorithm: sliding-counter }
  - http-rate-limit: { request: "GET /by-address?user={{user}}", limit: 10, window: 4s, per: address }
  - http-rate-limit: { request: "GET /in-memory?user={{user}}", limit: 10, window: 4s }
load: [constant: { rate: 100/s, arrivals: poisson }]
measure: 15s
trials: 1
