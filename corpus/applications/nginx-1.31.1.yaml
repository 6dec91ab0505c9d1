# limit_req of one nginx, behind two others. `scripts/fetch-servers limiters` installs this version.
# defect /no-burst limiter.new-user measured: without `burst`, a rate admits no two requests at once.
name: nginx-1.31.1
strategies:
  - app:
      command: [corpus/applications/nginx/run, "{{port}}"]
      processes: { limiter: [corpus/applications/nginx/run] }
      start-timeout: 10m
workloads:
  - http-rate-limit: { request: "GET /nodelay?user={{user}}", limit: 10, window: 4s, algorithm: leaky-bucket, burst: 9 }
  - http-rate-limit: { request: "GET /delayed?user={{user}}", limit: 10, window: 4s, algorithm: leaky-bucket, burst: 4 }
  - http-rate-limit: { request: "GET /no-burst?user={{user}}", limit: 10, window: 4s }
load: [constant: { rate: 100/s, arrivals: poisson }]
measure: 15s
trials: 1
