# Bucket4j on Lettuce.
# defect /short-ttl limiter.quota counter-expires-early: a fixed TTL of ten minutes ends before the bucket has refilled.
name: bucket4j-8.15.0
strategies:
  - app:
      build: [corpus/applications/java/build, mvc]
      command: [corpus/applications/java/run, mvc, Buckets]
      env: { SERVER_PORT: "{{port}}", SPRING_DATA_REDIS_URL: "{{redis.url}}" }
      start-timeout: 10m
workloads:
  - http-rate-limit: { request: "GET /greedy?user={{user}}", limit: 10, window: 4s, algorithm: token-bucket }
  - http-rate-limit: { request: "GET /intervally?user={{user}}", limit: 10, window: 4s, algorithm: stepped-bucket, burst: 15 }
  - http-rate-limit: { request: "GET /short-ttl?user={{user}}", limit: 10, window: 1h }
load: [constant: { rate: 100/s, arrivals: poisson }]
measure: 15s
trials: 1
