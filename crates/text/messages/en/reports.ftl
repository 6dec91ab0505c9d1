### Notes in summaries and reports.

safety-not-exercised = safety was not exercised in { $what }: too little contention, or a quota that was not reached; use fewer keys, a longer hold or a lower quota
safety-not-exercised-by-load = safety was not exercised in { $what }: too little contention; use fewer keys or a longer hold
safety-not-exercised-by-job = safety was not exercised in { $what }: no run of the job met a second node; add nodes, or lengthen `measure`
safety-not-exercised-by-search = safety was not exercised in { $what }: requests did not race at the rate that the search found; use `lockbench audit` to test it

## Notes on a cell

note-kind-not-exercised = { $kind } was not exercised: { $why }
note-kinds-not-exercised = { $kinds } were not exercised: { $why }
verdict-in-some-trials = in { $count } of { $count_all } trials, { $why }
verdict-trials-unchecked = not every trial was checked
note-trial-partial = trial { $trial } is partial: { $why }
note-internal-error = trial { $trial } has an internal error: { $why }
note-generator-saturated = trial { $trial }: generator saturated: { $why }
note-scripts-reloaded = { $count ->
    [one] trial { $trial }: a script missing from a server's cache was loaded { $count } time
   *[other] trial { $trial }: a script missing from a server's cache was loaded { $count } times
}
note-channels-left = trial { $trial }: { $count } lock channels still had subscribers after all clients exited, such as { $channel }
note-session-timeout = the servers set a session timeout of { $granted } instead of the requested { $asked }: a dead client keeps its locks that long
note-not-steady = not steady: { $early } acquisitions/s in the first third of the windows, { $late } in the last; increase warmup, unless a resource is being depleted
note-drifted = throughput drifted from { $early }/s in the first trials to { $late }/s in the last; raise server-warmup, or check for other load on the host

## Why a run is untrusted

# Also a literal in the code.
untrusted-control-wrong = a control had an unexpected verdict
# Also a literal in the code.
untrusted-histories = its histories do not match what its agents did
# Also a literal in the code.
untrusted-control-undecided = some controls have no verdict

## The scalability fit

fit-too-few-points = it needs { $count_min } worker counts without violations, a ceiling or a saturated generator, and has { $count }
fit-point-off-curve = a point is { $percent }% off the curve
fit-negative-coefficient = a coefficient is negative, so the law does not describe this curve

## Upstream libraries

# Also a literal in the code.
calibration = lockbench's client reached { $own_locks } times the throughput of { $library } with 16 workers on separate locks, and { $one_lock } times with 4 x 4 workers on one lock ({ $what })
# Also a literal in the code.
calibration-machine = { $date }, { $count } shared cores

## Audits

audit-fixed-lease = lease { $lease }, timeout { $timeout }
audit-renewed-lease = lease { $lease } renewed, timeout { $timeout }
audit-acquire = acquire({ $what })
audit-acquire-shared = acquire(shared, { $what })
audit-acquire-permit = acquire(1 of { $count } permits, { $what })
audit-call-on-key = { $what } on …{ $suffix }
audit-granted-token = granted, token { $token }
audit-no-answer = (no answer)
audit-key-without-ttl = { $key } = { $value } (no TTL)
audit-no-servers = the backend has no servers
audit-no-leader = no server is the leader
audit-clock-fixed = the clock cannot be set
audit-servers-not-back = the servers are not back
audit-replicas-not-back = the replicas do not reconnect
audit-no-promotion = no replica was promoted
audit-clock-unreported = the agent did not report its clock: { $answer }
audit-connect-failed = { $name } could not connect: { $why }
audit-connect-timeout = { $name } did not connect within { $count } s
audit-omitted-versions = not audited: { $names }; an audit tests only the scenario itself, so list each lock under `strategies`, or audit each version by itself
audit-starting = auditing { $lock } | starting
audit-progress = auditing { $lock } | { $done } of { $all } checks
audit-of-lock = the audit of { $lock }

## Output of commands

report-not-written = warning: could not write { $path }: { $why }

## Traffic

# Also a literal in the code.
traffic-bytes = ({ $count } bytes)

## The parts of a time account

part-worker = waiting for a worker
part-key-held = waiting while the key is held
part-key-free = waiting while the key is free
part-work = work under the lock
part-round-trips = round trips under the lock
part-release = releasing the lock
part-other = steps outside the lock
part-application = inside the application
part-blocked = blocked by a waiting holder or a leftover lock
part-free-wanted = free although wanted
part-idle = free and not wanted
