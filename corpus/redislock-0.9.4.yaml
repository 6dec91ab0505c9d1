# bsm/redislock for Go.
# defect acquire.lost-reply: a deadline during a request that took effect is reported like a timeout.
name: redislock-0.9.4
strategies:
  - external:
      command: [corpus/go/run]
      start-timeout: 10m
