# django-ratelimit, whose windows have another edge for each user.
# defect /anonymous limiter.new-user quota-shared: with key="user", all requests without a Django login share one quota.
name: django-ratelimit-4.1.0
strategies:
  - app:
      build: [corpus/python/build, Django==5.2.20, django-ratelimit==4.1.0, redis==8.2.1, waitress==3.0.2]
      command: [corpus/python/run, with_django_ratelimit.py, Django==5.2.20, django-ratelimit==4.1.0, redis==8.2.1, waitress==3.0.2]
      env: { PORT: "{{port}}", REDIS_URL: "{{redis.url}}" }
      start-timeout: 10m
workloads:
  - http-rate-limit: { request: "GET /right?user={{user}}", limit: 10, window: 4s, algorithm: fixed-window }
  - http-rate-limit: { request: "GET /anonymous?user={{user}}", limit: 10, window: 4s }
load: [constant: { rate: 100/s, arrivals: poisson }]
measure: 15s
trials: 1
