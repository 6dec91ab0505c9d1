#!/usr/bin/env bash
# `network: { rtt: 1ms }`: the median round trip that a strategy sees must be 1,000 us +- 10 %. It is the release of
# `redis-lua`, one command on a connection that is there, by one worker; measured three times, beside the same without a network.
. "$(dirname "$0")/lib.sh"
build --bin lockbench

# row NETWORK...: one run, one line.
row() {
  write_scenario "$work/network.yaml" <<YAML
strategies: [redis-lua]
workloads:
  - lock-only: { keys: 1, hold: 0ms }
load: [closed]
clients: { agents: 1, instances: 1, workers: 1 }
lock: { lease: 2s, patience: 1s }
$*
warmup: 1s
measure: 5s
trials: 3
YAML
  measure "$work/network.yaml"
  echo "${*:-none}|$(figure 'round(cell["release_us"]["granted"]["p50"])') us|$(proxy round_trip_us)|$(proxy own_cost_us)"
}

# proxy FIGURE: one of the link to the lock's server, in the run just measured.
proxy() {
  figure "round(next(iter(run['environment']['networks']), {}).get('links', {}).get('redis', {}).get('$1', 0))"
}

{
  echo "network|median round trip|calibration PING, us|proxy overhead, us"
  row
  row 'network: { rtt: 1ms }'
} | table
