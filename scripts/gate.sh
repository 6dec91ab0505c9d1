#!/usr/bin/env bash
# Runs a scenario as a gate of a CI job: the exit code of lockbench decides, the reports are written in every case.
#   scripts/gate.sh SCENARIO [ARGUMENTS OF lockbench run]
# With LOCKBENCH_COMMAND=audit, it audits SCENARIO instead, with the arguments of `lockbench audit`.
# LOCKBENCH is the binary (`lockbench` if not set), OUT the folder of runs and reports (`runs` if not set). The matrix goes
# to the summary of the step where GITHUB_STEP_SUMMARY says where that is.
set -euo pipefail
lockbench=${LOCKBENCH:-lockbench}
out=${OUT:-runs}
scenario=${1:?usage: scripts/gate.sh SCENARIO [ARGUMENTS]}
shift
command=${LOCKBENCH_COMMAND:-run}
[[ $command == run || $command == audit ]] || { echo "the command must be run or audit, not $command" >&2; exit 2; }

mkdir -p "$out"
rm -f "$out"/report.{xml,md,prom,html}
begun=$(mktemp)
trap 'rm -f "$begun"' EXIT
status=0
"$lockbench" "$command" "$scenario" --out "$out" "$@" || status=$?
run=$(readlink -f "$out/latest" || true)
# Without a run of its own, a report would be about somebody else's.
if [ "$run/run.json" -nt "$begun" ]; then
  for report in junit:xml markdown:md prometheus:prom html:html; do
    "$lockbench" report "$run" --format "${report%:*}" >"$out/report.${report#*:}"
  done
  if [ -n "${GITHUB_STEP_SUMMARY:-}" ]; then
    cat "$out/report.md" >>"$GITHUB_STEP_SUMMARY"
  fi
fi
exit "$status"
