# Shared by the scripts of `make perf`: a private redis-server, a scenario from a template, a figure out of run.json.
# Source it; it needs redis-server, redis-cli, redis-benchmark, python3 and column. PROFILE selects the build.

set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
profile=${PROFILE:-dist}
release=${CARGO_TARGET_DIR:-$root/target}/$profile
lockbench=$release/lockbench
examples=$release/examples
work=$(mktemp -d)
server_pid=

stop_server() {
  if [ -n "$server_pid" ]; then
    kill -CONT "$server_pid" 2>/dev/null || true
    kill "$server_pid" 2>/dev/null || true
    wait "$server_pid" 2>/dev/null || true
    server_pid=
  fi
}

clean_up() {
  stop_server
  rm -rf "$work"
}
trap clean_up EXIT

# build TARGET...: builds what is measured.
build() {
  cargo build --profile "$profile" --quiet --locked --manifest-path "$root/Cargo.toml" "$@"
}

# start_server: a redis-server without persistence on a free loopback port, in $port.
start_server() {
  port=$(python3 -c 'import socket; s = socket.socket(); s.bind(("127.0.0.1", 0)); print(s.getsockname()[1])')
  redis-server --bind 127.0.0.1 --port "$port" --save "" --appendonly no --dir "$work" --daemonize no \
    --logfile "$work/redis.log" &
  server_pid=$!
  for _ in $(seq 100); do
    if redis-cli -p "$port" ping >/dev/null 2>&1; then return; fi
    sleep 0.05
  done
  echo "redis-server did not answer on port $port; its log:" >&2
  cat "$work/redis.log" >&2
  exit 3
}

# write_scenario FILE: saves the scenario on standard input. Unless it says otherwise, it has one trial, no controls and no
# gates.
write_scenario() {
  local line
  cat >"$1"
  for line in "name: $(basename "$1" .yaml)" "trials: 1" "controls: false" "gates: []"; do
    grep -q "^${line%%:*}:" "$1" || echo "$line" >>"$1"
  done
}

# measure SCENARIO: runs it quietly; the path of its run.json is in $run_json.
measure() {
  rm -rf "$work/runs"
  mkdir "$work/runs"
  "$lockbench" run "$1" --out "$work/runs" --quiet >"$work/matrix.txt" 2>"$work/errors.txt" || {
    status=$?
    if [ $status -gt 1 ]; then
      cat "$work/errors.txt" >&2
      exit $status
    fi
  }
  run_json=$(echo "$work"/runs/latest/run.json)
}

# measure_watched SCENARIO: the same, and $peak is the most anonymous memory in KiB that its agents held together, without
# the mapped history.
measure_watched() {
  rm -rf "$work/runs"
  mkdir "$work/runs"
  "$lockbench" run "$1" --out "$work/runs" --quiet >"$work/matrix.txt" 2>"$work/errors.txt" &
  local run=$! sum pid anonymous
  peak=0
  while kill -0 "$run" 2>/dev/null; do
    sum=0
    for pid in $(pgrep -P "$run" || true); do
      # A process may be gone before it is looked at.
      if { tr '\0' ' ' <"/proc/$pid/cmdline"; } 2>/dev/null | grep -q ' agent'; then
        anonymous=$(awk '$1 == "RssAnon:" {print $2}' "/proc/$pid/status" 2>/dev/null || echo 0)
        sum=$((sum + ${anonymous:-0}))
      fi
    done
    if [ "$sum" -gt "$peak" ]; then peak=$sum; fi
    sleep 0.1
  done
  wait "$run" || {
    status=$?
    cat "$work/errors.txt" >&2
    exit $status
  }
  run_json=$work/runs/latest/run.json
}

# milliseconds COMMAND...: how long it takes; what it prints is thrown away.
milliseconds() {
  local begin
  begin=$(date +%s%N)
  "$@" >/dev/null
  echo $((($(date +%s%N) - begin) / 1000000))
}

# table: rows of `|`-separated fields on standard input, the first one with their heads, in columns.
table() {
  column -t -s '|' -o ' | '
}

# figure EXPRESSION: evaluates a Python expression over `run` (run.json) and `cell` (its first cell).
figure() {
  python3 -c 'import json, sys
run = json.load(open(sys.argv[1]))
cell = run["cells"][0]
print(eval(sys.argv[2]))' "$run_json" "$1"
}

# median_and_range: of the numbers on standard input.
median_and_range() {
  python3 -c 'import statistics, sys
values = [float(line) for line in sys.stdin]
print(f"median {statistics.median(values):.3f}, range {min(values):.3f} to {max(values):.3f}, n = {len(values)}")'
}

# ratios: of the pairs of numbers on standard input, a pair per line.
ratios() {
  awk '{ print $1 / $2 }' | median_and_range
}
