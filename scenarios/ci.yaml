# Did a change cause a regression?
# Alternates base and candidate in one CI job on one machine. Put your lock under `strategies` and your change
# under `candidate`. Exit codes: 0, everything was measured and all gates passed; 1, a gate failed; 3, a control gave
# the wrong verdict, so the results are invalid.
# Takes under five minutes, with its whole budget: lockbench run scenarios/ci.yaml
name: ci
seed: 42
strategies: [redis-lua]
workloads:
  - lock-only: { keys: 4, pick: uniform, hold: 1ms }
  - seckill
load:
  - closed
  - constant: { rate: 100/s, arrivals: poisson }
variants:
  base: {}
  candidate: {}            # your change: lock: { lease: 1s }, or strategies, clients, ...
clients: { instances: 2, workers: 8 }
lock: { lease: 2s, acquire-timeout: 500ms }
warmup: 500ms
measure: 2s
budget: 45s                # for further trials, while a comparison is undecided
keep: violations           # a run without violations keeps only its metrics
gates:
  - violations == 0
  - new-defects == 0       # audits the candidate; a defect that the base has too does not fail
  - error-share < 0.1%
  - timeout-share < 1% where load == constant
  - response.p99 < 250ms where load == constant
  - versus: { variant: base }
    served: -5%
    response.p50: +10%
    response.p99: +25%
