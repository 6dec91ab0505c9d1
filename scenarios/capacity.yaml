# How much load can a lock sustain within its SLO?
# Raises the load in steps within one trial (the series in run.json shows the saturation point), then runs each rate as
# its own cell. The capacity is the highest rate that meets the SLO.
# Takes under four minutes: lockbench run scenarios/capacity.yaml
name: capacity
seed: 7
strategies:
  - redis-owner-check
  - redis-lua
workloads:
  - lock-only: { keys: 4, hold: 1ms }      # four serial queues: at most 4 / (1ms + handoff latency) acquisitions per second
load:
  - steps: { rates: [100/s, 200/s, 400/s, 800/s, 1600/s, 3200/s], each: 2s, arrivals: poisson }
  - constant: { rate: 200/s, arrivals: poisson }
sweep:
  load.constant.rate: [200/s, 400/s, 800/s, 1200/s, 1600/s, 2400/s]
clients: { instances: 2, workers: 32 }
lock: { lease: 5s, acquire-timeout: 200ms }
warmup: 1s
measure: 12s
trials: 1
slo: { response: 50ms }
gates:
  - violations == 0
