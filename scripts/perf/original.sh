#!/usr/bin/env bash
# Locks of ours beside their originals on the same server, in alternating rounds, with the Java machine warm: `redisson-lock` and the real Redisson, `zookeeper-mutex`
# and the real Curator; each with 16 workers on a lock each, and with 4 x 4 workers on one lock. Files of servers are kept in memory, because a disk would be the limit
# of both sides. Needs java and mvn. About five minutes; `original.sh redisson 3` measures one of the two, in so many rounds.
#
# The ratios of grants/s are what `calibration` says in the entry of the strategy (strategies/src/catalog/).
. "$(dirname "$0")/lib.sh"
TMPDIR=/dev/shm cargo bench --profile dist --quiet --locked --manifest-path "$root/Cargo.toml" -p strategies --bench beside_original -- "$@"
