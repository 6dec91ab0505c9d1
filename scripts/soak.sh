#!/usr/bin/env bash
# The long test, for a machine that has nothing else to do. Property tests with many more cases, and everything in the time that is
# promised; ten selftests, each with a seed of its own; a lock that cannot be wrong under every workload, a million operations each;
# one run of MINUTES (30 if not given) that must stay flat in memory and descriptors; the quickstart over and over for as long,
# each time with another seed. Ends at the first that does not pass.
set -euo pipefail
cd "$(dirname "$0")/.."
minutes=${1:-30}

echo "soak: property tests with 20,000 cases each"
seed=$RANDOM
echo "PROPTEST_RNG_SEED=$seed"
PROPTEST_RNG_SEED=$seed PROPTEST_CASES=20000 cargo test --release --workspace --quiet
scripts/test timing

cargo build --release --quiet --bin lockbench
bash scripts/soak/selftest.sh
bash scripts/soak/perfect.sh
bash scripts/soak/flat.sh "$minutes"
bash scripts/soak/seeds.sh "$minutes"
