#!/usr/bin/env bash
# The pacer at 5,000 operations per second on an idle machine: its own lateness, its CPU, and whether it kept the schedule.
#
# What the host of a virtual machine takes away for others is no time of ours, and no pacer can act in it: of 10 s at this rate, 20 ms
# are enough to move the p99. Rounds in which it took more are shown, and do not count.
. "$(dirname "$0")/lib.sh"
rounds=${1:-3}
build --bin lockbench
start_server
write_scenario "$work/pacer.yaml" <<YAML
strategies: [redis-lua]
workloads:
  - lock-only: { keys: 1000, pick: uniform, hold: 0ms }
load:
  - constant: { rate: 5000/s, arrivals: poisson }
clients: { agents: 1, instances: 1, workers: 64 }
lock: { lease: 10s, patience: 1s }
warmup: 1s
measure: 10s
backends:
  redis: "redis://127.0.0.1:$port"
YAML

# taken_away: milliseconds that the host has taken from all processors so far.
taken_away() { awk '$1 == "cpu" { print $9 * 10 }' /proc/stat; }

quiet=0
{
  echo "round|CPU steal, ms|pacer-lag p50, µs|p99, µs (at most 200)|CPU, core (at most 0.4)|achieved / scheduled (within 0.5 %)"
  for round in $(seq $((4 * rounds))); do
    before=$(taken_away)
    measure "$work/pacer.yaml"
    away=$(($(taken_away) - before))
    p99=$(figure 'cell["pacer_lag_us"]["p99"]')
    cpu=$(figure 'round(cell["cost"]["agent_cpu_us_per_grant"] * cell["throughput"]["median"] / 1e6, 3)')
    achieved=$(figure 'round(sum(cell["outcomes"].values()) / (cell["offered"] * 10 * cell["trials"]), 5)')
    echo "$round|$away|$(figure 'cell["pacer_lag_us"]["p50"]')|$p99|$cpu|$achieved"
    if [ "$away" -gt 20 ]; then continue; fi
    echo "$p99" >>"$work/lags"
    echo "$cpu" >>"$work/cpus"
    quiet=$((quiet + 1))
    if [ "$quiet" -eq "$rounds" ]; then break; fi
  done
} | table
if [ ! -s "$work/lags" ]; then
  echo "CPU steal was too high in every round; retry on an idle host" >&2
  exit 1
fi
echo "pacer-lag p99 in µs, quiet rounds: $(median_and_range <"$work/lags")"
echo "CPU in cores, quiet rounds: $(median_and_range <"$work/cpus")"
