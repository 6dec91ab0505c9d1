#!/usr/bin/env bash
# Commands per second of `redis-lua` (lock-only, own keys, 16 workers in one instance, history on) against redis-benchmark
# and against a bare loop over the same client, in alternating rounds on one server. All three use 16 connections, and
# then one connection with 16 commands in flight.
#
# redis-benchmark sends one kind of command at a time, and lockbench the pair SET NX PX + EVALSHA. The harmonic mean of
# redis-benchmark's two rates is the rate at which it would send the same mixture.
. "$(dirname "$0")/lib.sh"
rounds=${1:-7}
build --bin lockbench --example bare_loop
start_server
sha=$(redis-cli -p "$port" script load "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) else return 0 end")

# scenario NAME CONNECTIONS: writes the scenario with these `connections`.
scenario() {
  write_scenario "$work/$1.yaml" <<YAML
strategies:
  - redis-lua: { connections: $2 }
workloads:
  - lock-only: { pick: own, hold: 0ms }
load: [closed]
clients: { agents: 1, instances: 1, workers: 16 }
lock: { lease: 10s, patience: 1s }
warmup: 500ms
measure: 4s
backends:
  redis: "redis://127.0.0.1:$port"
YAML
}
scenario shared '{ shared: 1 }'
scenario per-worker per-worker

# benchmark OPTION...: commands per second of redis-benchmark with these options.
benchmark() {
  {
    redis-benchmark -p "$port" "$@" --csv SET perf:lock owner NX PX 10000 | tail -1
    redis-benchmark -p "$port" "$@" --csv EVALSHA "$sha" 1 perf:none owner | tail -1
  } | awk -F '"' '{ seconds += 1 / $4 } END { print NR / seconds }'
}

# bare CONNECTIONS: commands per second of the bare loop.
bare() {
  local pairs
  pairs=$("$examples/bare_loop" "redis://127.0.0.1:$port" 16 "$1" 4)
  echo $((pairs * 2))
}

# ours SCENARIO: commands per second of lockbench.
ours() {
  measure "$work/$1.yaml"
  figure '2 * cell["throughput"]["median"]'
}

# compare NAME BENCHMARK LOCKBENCH BARE: prints a row, and saves the ratios.
compare() {
  printf '%5d  %-10s  %15.0f  %9.0f  %9.0f\n' "$round" "$@"
  echo "$3 $2" >>"$work/$1-benchmark"
  echo "$3 $4" >>"$work/$1-bare"
}

echo "round  connection  redis-benchmark  lockbench  bare loop   (commands/s)"
for round in $(seq "$rounds"); do
  compare per-worker "$(benchmark -c 16 -n 200000)" "$(ours per-worker)" "$(bare 16)"
  compare shared "$(benchmark -c 1 -P 16 -n 800000)" "$(ours shared)" "$(bare 1)"
done
for name in per-worker shared; do
  echo "$name: lockbench / redis-benchmark: $(ratios <"$work/$name-benchmark")"
  echo "$name: lockbench / bare loop:       $(ratios <"$work/$name-bare")"
done
