# An annotated template. Only name, strategies and workloads must be there; what stands here is the default or an example.
#   lockbench plan FILE              what it would run, and for how long
#   lockbench run FILE               run it
#   lockbench list                   every name that can stand here
#   lockbench explain redis-lua      one of them in full
# Values carry their unit: 250ms, 1m 30s, 800/s.
name: first steps
seed: 1                    # of every random choice

# These are axes: every combination is a cell of the matrix. Combinations that make no sense are shown and not run.
strategies:
  - redis-lua
  - redis-set-nx: { lease: 1s }    # an option block may override what `lock` says below
workloads:
  - seckill
load:
  - closed: { think: 10ms }        # each caller's next operation so long after its last; 0ms: at once
  # - constant: { rate: 800/s, arrivals: poisson }     # so many per second, whatever the answers; also ramp, spike, steps
callers: [naive]           # or deadline: looks at its lease before each write
guards: [none]             # or cas: the register refuses a write that read an old value
faults: [none]
# sweep: { clients.workers: [1, 4, 16] }      # one more axis: a value of these, of clients or of lock by its path
# variants:                                   # the whole scenario several times over, compared in one run
#   now: {}
#   impatient: { lock: { patience: 0ms } }

clients:
  instances: 2             # application instances, each with its own connections
  workers: 8               # callers per instance
  # agents: 2              # operating-system processes that carry them
lock:
  lease: 2s                # or { renewed: 30s }
  patience: 500ms          # how long a caller waits
  # allow-short-lease: true    # where work is meant to outlive the lease

server-warmup: 90s         # time limit for warming each managed backend; 0s turns it off
warmup: 1s
measure: 5s
trials: 3
controls: true             # locks with a known answer run as well and must get it
slo: { response: 100ms }   # what goodput means
# network: { rtt: 1ms, jitter: 100us }        # how far away the servers are
# neighbour: { rate: 100/s }                  # what a plain GET takes beside the locks
prefix: lockbench          # of every key on every server
keep: all                  # or violations: what remains of histories after judging

# Servers are started and stopped by the run. To use your own, on this host:
# backends:
#   redis: redis://127.0.0.1:6379
# and elsewhere, with what its owner allows: more is refused, and so is a closed load without `think`, which has no upper
# rate. ${...} comes from the environment:
# backends:
#   redis: { address: "redis://${REDIS_USER}:${REDIS_PASSWORD}@redis.example.com:6379", disposable: false, ceiling: { operations: 20000/s, connections: 200 } }

gates:
  - violations == 0 where fault == none
