# How do I write a scenario?
# An annotated template. Only name, strategies and workloads are required; the values shown are defaults or examples.
#   lockbench plan FILE              show the cells and the estimated duration
#   lockbench run FILE               run the scenario
#   lockbench list                   list the available names
#   lockbench explain redis-lua      describe one of them
# Values need a unit: 250ms, 1m 30s, 800/s.
name: first steps
seed: 1                    # seeds every random choice

# Axes: each combination is a cell of the matrix. Combinations that do not apply are listed and skipped.
strategies:
  - redis-lua
  - redis-set-nx: { lease: 1s }    # options can override the `lock` settings below
workloads:
  - seckill
load:
  - closed: { think: 10ms }        # closed-loop load, with think time between operations (0ms for none)
  # - constant: { rate: 800/s, arrivals: poisson }     # open-loop load; also ramp, spike, steps
callers: [naive]           # or deadline: checks the lease before each write
guards: [none]             # or cas: the resource rejects writes based on a stale read
faults: [none]
# sweep: { clients.workers: [1, 4, 16] }      # an extra axis: the path of an option above, or under clients or lock
# variants:                                   # versions of the scenario, compared in one run
#   now: {}
#   impatient: { lock: { acquire-timeout: 0ms } }

clients:
  instances: 2             # application instances, each with its own connections
  workers: 8               # concurrent clients per instance
  # agents: 2              # processes that host the instances
lock:
  lease: 2s                # or { renewed: 30s }
  acquire-timeout: 500ms   # maximum wait for the lock
  # allow-short-lease: true    # allows work that outlives the lease

server-warmup: 90s         # time limit for warming each managed backend; 0s turns it off
warmup: 1s
measure: 5s
trials: 3
controls: true             # also run locks with a known verdict, to validate the checkers
slo: { response: 100ms }   # target for SLO attainment
# network: { rtt: 1ms, jitter: 100us }        # added latency to the servers
# neighbour: { rate: 100/s }                  # measures plain GET latency on the lock's server
prefix: lockbench          # prefix of every key on every server
keep: all                  # or violations: which histories to keep after checking

# By default, the run starts and stops its own servers. To use an external server on this host:
# backends:
#   redis: redis://127.0.0.1:6379
# For a remote server, set the ceiling that its owner allows. Higher load is rejected, as is closed-loop load without
# `think`, whose rate is unbounded. ${...} expands environment variables:
# backends:
#   redis: { address: "redis://${REDIS_USER}:${REDIS_PASSWORD}@redis.example.com:6379", disposable: false, ceiling: { operations: 20000/s, connections: 200 } }

gates:
  - violations == 0 where fault == none
