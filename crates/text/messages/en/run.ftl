### Progress and warnings of a run.

## Progress

progress = trial { $count }/{ $count_all } | { $time } left | { $rate } acq/s | { $violations ->
    [one] { $violations } violation
   *[other] { $violations } violations
}
progress-requests = trial { $count }/{ $count_all } | { $time } left | { $rate } successful requests/s | { $violations ->
    [one] { $violations } violation
   *[other] { $violations } violations
}
progress-last-second = last second: { $values }
progress-other-lane = also: { $what }
progress-rate = { $rate } acq/s
progress-warning = warning: { $what }
trial-name = { $cell }, trial { $count }
trial-label = { $cell } trial { $count }
trial-label-sliced = { $what }, in turns with { $count } more
trial-label-search = { $cell } trial { $count } (search, { $rate }/s)
trial-label-confirm = { $cell } trial { $count } (confirm, { $rate }/s)
trial-label-target = { $cell } trial { $count } (target, { $rate }/s)
trial-label-shorter-hold = { $cell } trial { $count } (shorterhold, { $rate }/s)
trial-label-closed-loop = { $cell } trial { $count } (closedloop, { $rate }/s)
trial-label-calibration = { $cell } trial { $count } (calibration, { $rate }/s)
trial-label-multiple = { $cell } trial { $count } ({ $count_scale }x the traffic)
progress-metrics = metrics at http://{ $address }/metrics
progress-preparing-hosts = preparing the hosts
progress-warming-jvms = warming up the JVMs of { $name } | { $count }s of at most { $count_most }s
progress-warming-on-hosts = warming up { $name }, for at most { $count }s
progress-warming = warming up { $name } | { $count }s of at most { $count_most }s | { $rate } acquisitions/s
progress-building = building the driver for { $name } | { $count }s
progress-undecided = a rule is undecided; measuring for up to { $time } more (`budget`)
progress-ruled-out = { $name } is ruled out, so its faults are not repeated
progress-tuning = no lock qualifies; trying other settings for { $names }
progress-repeating-alone = a trial that ran beside others was disturbed or undecided, so such trials are repeated alone
progress-measuring-warm = the speed of { $names } may change the answer, so it is measured again on warm servers
progress-search-estimate = the search needs about { $probes } probes and { $time }, depending on the rates that it finds
progress-search-predicted = estimate, not a result: { $name } takes about { $load } in a simulation that leaves out servers and CPUs
progress-search-between = capacity { $count }
progress-search-above = capacity ≥ { $count }
progress-search-below = capacity below { $count }
explore-schedule = schedule { $count }
explore-confirming = confirming schedule { $count }
explore-reducing = reducing schedule { $count }
explore-repeating = repeating schedule { $count }
explore-trouble = exploring { $lock }, { $what }
init-wrote-log = wrote { $file }, a generated log of orders; replace it with your own export
init-kept-log = kept the existing { $file }; set `time` and `key` in the scenario to its columns
init-wrote = wrote { $path }; try: lockbench plan { $path }
init-read-project = filled in `app` from this project; the replies, tables and columns in `http-sale` are examples to replace
init-build-first = { $path } does not exist yet; build it with `{ $command }`
init-set-variables = the values of the request that may be secret or personal were not saved; write a harmless one back, or set these environment variables to them, without URL encoding, and in Base64 after `Basic`: { $names }
init-kept-values = the scenario has the path of the request, and the values of these fields: { $names }
init-name-the-item = the item was not recognised in the request; write { $variable } in its place
init-one-user = the request is that of one user; for many users and for `per-user`, add `login`, `each-user` or `users`
init-replaced-values = these values of the request became variables: { $names }
init-headers-left-out = these headers of the browser were left out; add them to `headers` if the application checks them: { $names }
init-ignored-options = these options of curl were ignored: { $names }
init-url-range = curl takes the brackets or braces in this URL for several URLs; they were kept as text
init-shell-variable = the command has a variable of the shell, which was kept as text; check the request
init-no-project = there is no Maven or Gradle project in this directory, so `command`, `env` and `schema` are examples to replace
init-other-project = { $path } belongs to a { $kind } project, and init reads only Maven and Gradle; `command`, `env` and `schema` are examples to replace
init-not-spring = this project does not seem to use Spring Boot, whose options `command` and `env` have; pass the port and the addresses as your framework expects them
init-several-modules = the application in { $path } was chosen; for another, run init in its directory: { $names }
init-jar-unknown = the build computes the name of its jar, so { $path } is a guess; build it with `{ $command }`, and correct `command`
init-file-unread = could not read { $path }, so its settings were not replaced; correct the file, or add them to `env`
init-profile-unknown = the active profile is chosen by the build or the environment, so the settings of these profiles were not read; check them against `env`: { $names }
init-settings-kept = these settings were not replaced, so the application may try to reach their servers, which `isolate` denies. Turn them off or replace them in `env`, or list their servers in `allow`: { $names }
init-database-replaced = { $name } is for another database, and was replaced by { $product } with its driver; check the settings that depend on it, such as the dialect
clean-done = aborted: { $count ->
    [one] { $count } trial
   *[other] { $count } trials
}; deleted with their resources: { $count_locks ->
    [one] { $count_locks } lock
   *[other] { $count_locks } locks
}
worktree-not-removed = could not remove ./{ $path }: { $error }

## Warnings of a plan

# Also a literal in the code.
plan-adjustable-clocks = clocks: a clock fault gives the server under test and all agents adjustable wall clocks; each clock read costs a system call
plan-proxies-for-wire = network: all cells use proxies because --trace-wire needs them; do not compare with unproxied cells
plan-proxies-for-faults = network: all cells use proxies because a network fault or peer-rtt needs them; do not compare with unproxied cells
plan-proxies-under-faults = network: cells with faults use proxies, and the others connect directly; do not compare their speed
plan-proxies-for-latency = network: all cells use a proxy so that a round trip takes { $what }; do not compare with unproxied cells
# Also a literal in the code.
plan-either-latency = { $count } or { $what }
plan-node-timeout-too-short = { $name }: the node timeout is { $patience }, but a round trip takes { $rtt }: every acquire will fail; increase `node-timeout`
plan-lease-shorter = a fixed lease of { $lease } is shorter than the work of { $work } in { $workload }
plan-lease-below-least-hold = a fixed lease of { $lease } is shorter than the `lock-at-least-for` of { $hold }
plan-lease-no-longer = a fixed lease of { $lease } is no longer than the work of { $work } in { $workload }
plan-lease-within-median = a fixed lease of { $lease } does not exceed the median work of { $work } in { $workload }
plan-work-varies = work: varies in { $workload }, with a mean of { $mean } per hold
plan-work-within-lease = work: varies in { $workload }, with a mean of { $mean } per hold; none would outlast the fixed lease of { $lease }
plan-work-rarely-outlasts = work: varies in { $workload }, with a mean of { $mean } per hold; fewer than one in a million would outlast the fixed lease of { $lease }
plan-work-outlasts-lease = { $share } of the holds in { $workload } work for longer than the fixed lease of { $lease }: the lock expires under them, so even a correct lock can show violations; raise or renew the lease
plan-short-lease-allowed = { $name }: { $what }, as the scenario allows
plan-unused-backend = backends.{ $name } is configured, but no cell needs it
plan-wake-ups-unchecked = { $name }: { $count } workers of an instance share a pool of { $count_pooled }: a release cannot wake a worker that is waiting for a connection, so lost-wake-up is not checked
plan-stop-never = `{ $rule }` cannot stop a load, because every trial is shorter than its `for`; shorten that, or raise `measure`
plan-capacity-without-operations = `operations` is ignored, because a capacity search needs windows of a known length
plan-timeout-beyond-window = an acquire timeout of { $timeout } is longer than the window of { $window }: clients still waiting at the end are cancelled, not denied
plan-neighbour-unsupported = `neighbour` does not probe { $name }: it supports only standalone Redis
plan-controls-off = controls are off: this run does not verify that a broken lock would be detected
scenario-guessed-encoding = note: { $file } was read as { $encoding }; if that is wrong, save it as UTF-8
plan-capacity-without-faults = capacity is measured without faults: skipped { $count ->
    [one] { $count } cell
   *[other] { $count } cells
}

## Why a cell does not apply

skipped-no-capacity = the lease sets the rate of this workload, so it has no capacity
skipped-external-servers = faults need managed servers; remove the address from `backends`
# Also a literal in the code.
skipped-no-election = its backend has no leader election
# Also a literal in the code.
skipped-no-sessions = it does not use sessions
# Also a literal in the code.
skipped-no-session-owner = its backend does not track which client owns a session
# Also a literal in the code.
skipped-no-replicas = its servers have no replicas
# Also a literal in the code.
skipped-no-sentinels = its servers have no sentinels
# Also a literal in the code.
skipped-no-cluster = it does not run on Redis Cluster
# Also a literal in the code.
skipped-fault-unsupported = this fault is not supported for its backend yet
# Also a literal in the code.
skipped-no-server = it has no server under test
# Also a literal in the code.
skipped-go-clock = Go does not read its clock through libc, so that clock cannot be set
# Also a literal in the code.
skipped-no-resource = its workload has no protected resource
# Also a literal in the code.
skipped-no-scripts = it does not use server-side scripts
# Also a literal in the code.
skipped-no-minority = a single server has no minority
# Also a literal in the code.
skipped-single-server = a single server has no leader election
# Also a literal in the code.
skipped-no-point = its clients never pass this fault point
# Also a literal in the code.
skipped-no-data = its workload has no data to protect
# Also a literal in the code.
skipped-covered-by-control = already covered by control-none
# Also a literal in the code.
skipped-one-process = it works within one process only, and there are several agents
# Also a literal in the code.
skipped-no-renewal = its client does not renew leases
# Also a literal in the code.
skipped-no-loss-signal = its client does not signal lock loss
# Also a literal in the code.
skipped-needs-no-lock = an atomic update needs no lock
# Also a literal in the code.
skipped-no-tokens = this lock has no fencing tokens
# Also a literal in the code.
skipped-no-token-issuer = there is no lock to issue fencing tokens
# Also a literal in the code.
skipped-no-snapshots = its workload has no SQL store, and so no snapshots
# Also a literal in the code.
skipped-driver-lease = a driver reports neither the end nor the loss of a lease
# Also a literal in the code.
skipped-no-lease = there is no lease to check
# Also a literal in the code.
skipped-no-lock = there is no lock to misuse
# Also a literal in the code.
skipped-no-write = its workload writes nothing before a release
# Also a literal in the code.
skipped-row-lock = a row lock is released by the commit itself
# Also a literal in the code.
skipped-endless = its locks do not expire, and the workload never releases them
# Also a literal in the code.
skipped-no-exclusive-mode = this lock does not support exclusive mode
# Also a literal in the code.
skipped-no-shared-mode = this lock does not support shared mode
# Also a literal in the code.
skipped-no-permits = this lock does not support permits
# Also a literal in the code.
skipped-nothing-to-guard = { $workload } has no protected resource, so there is nothing to guard
# Also a literal in the code.
skipped-lock-is-limit = the lock itself is the limit: there is no resource to guard
# Also a literal in the code.
skipped-rebuild-not-atomic = a rebuild happens outside the protected resource, so it cannot be atomic
# Also a literal in the code.
skipped-readers-unordered = concurrent readers have no order for fencing to enforce
# Also a literal in the code.
skipped-nothing-to-compare = this workload changes no value that could be compared
# Also a literal in the code.
skipped-permits-unordered = concurrent permit holders have no order for fencing to enforce
# Also a literal in the code.
skipped-transfer-not-atomic = a transfer spans two resources, which cannot be updated atomically

## Warnings of a run

run-latency-off = network: a round trip to { $server } took { $seen } µs before the run, not { $asked }: the host is busy or slow, or the real latency exceeds the target
run-data-in-memory = server data is on { $filesystem }, where fsync costs nothing, so results are better than on a disk; set TMPDIR to a directory on a disk (affects { $names })
run-disk-shorten-run = shorten the run, or set `keep: violations`
run-disk-shorten-window = measure for a shorter time
run-disk-no-room = the run needs about { $needed } in { $path }; make room, or choose another directory with --out
run-disk-short = histories may take { $needed }, and { $free } are free; the run stops if the disk fills up: { $what }, or choose another directory with --out
run-warm-up-failed = its warm-up failed: { $why }
run-warm-up-off = server-warmup is off
run-warm-up-unfinished = it was still warming up after { $count } s; raise server-warmup
run-server-cold = { $name } may be slower than in its steady state: { $why }
run-warm-up-timed-out = timed out
run-server-cold-again = a { $kind } server was cold again after a restart by a fault, which lowers the throughput of { $cell }
run-during-trial = { $what }, during or just before { $what_trial }
# Also a literal in the code.
run-transport-options = with each cell's strategy options
run-transport-mixed = tls to { $names }, tcp to the others
run-aborted-in-warm-up = a warm-up
run-aborted-in-checks = its checks
run-aborted-in-trials = { $count } trial(s)
run-aborted-earlier = the run { $run } was aborted in { $what } and may have left keys on { $servers } with the prefix { $prefix }; `lockbench clean { $path }` deletes only those keys
run-keys-left = { $what } may have left keys: { $why }; delete them with `lockbench clean { $path }`
run-warm-up-of = the warm-up of { $name }
run-result-rebuilt = the result in { $path } is damaged; rebuilding it from the history
run-result-repeated = the result in { $path } is damaged; repeating the trial, whose history was not kept
run-result-unrecoverable = the result in { $path } is damaged; repeating the trial, whose history cannot be read: { $error }
run-operations-missed = `measure` ended before { $count } operations were served; raise `measure` or lower `operations`
run-operations-uncounted = `measure` ended before the faults did, so nothing counted towards `operations`; a fault with `every` or `for: rest` lasts for the whole window
run-fault-after-crowd = the crowd had its answers within { $count } s, before { $fault } was due; lower the fault's `at`, or raise `users` or `within`
run-permits-uncounted = the permits could not be counted after the trial: { $error }
note-trial-replaced = trial { $trial } ended early ({ $why }) and was replaced by another; its violations count, and its timings do not
run-internal-error = internal error: { $what }
run-probes-unreadable = could not read the probes: { $error }
run-cannot-save-trial = could not save the result of { $path }
run-cannot-save = could not save the result of the run
run-file-missing = { $file } was missing and has been rebuilt from the trials: host details, server details and earlier warnings are lost
run-trials-missing = trial { $count } of `{ $cell }` is missing from { $path }, so its result cannot be computed again; restore the folder `cells`, or read the saved result with `lockbench report`
run-file-damaged = { $file } was truncated or damaged and has been rebuilt from the trials: host details, server details and earlier warnings are lost
run-host-suspended = the host was suspended for { $time }: leases kept expiring, and the metrics exclude that time
run-clock-set-forward = the wall clock of the host was set forward by { $time }: this affects lease expiry on the servers
run-clock-set-back = the wall clock of the host was set back by { $time }: this affects lease expiry on the servers
run-controller-stalled = the controller stalled for { $time }: faults and server counter samples were delayed by as much

## Why a trial is partial, or a run stopped

# Also a literal in the code.
partial-truncated = truncated: lockbench ended before the trial did
agent-never-reported = never reported
partial-interrupted = interrupted
partial-agent-lost = agent { $count } { $what }
partial-workers-panicked = { $count ->
    [one] { $count } worker
   *[other] { $count } workers
} of agent { $count_agent } panicked
stopped-resource-not-initialized = could not initialize the protected resource of { $cell }: { $why }
partial-disturbed = other trials competed with it for the CPUs
partial-cold = its servers were not warmed up
partial-only-warm-up = only the warm-up of its drivers ran
partial-stopped-in-warm-up = a rule of `stop-on` ended its warm-up
partial-server-silent = { $server } stopped responding
agent-cannot-be-awaited = cannot be waited for: { $error }
agent-killed-after-report = had to be killed after its report
agent-killed-late = did not exit in time and was killed
agent-survived-kill = did not exit after being killed
agent-no-response = no response
agent-not-ready = agent { $count } is not ready: { $why }
agent-not-ready-in-time = agent { $count } is not ready after { $count_seconds } s
agent-unexpected-output = unexpected output `{ $line }`
agent-instance = instance { $count }
agent-instance-panicked = instance { $count } panicked
process-exited = ended with exit code { $count }
process-killed = was killed by { $signal }
process-ended = ended with an unknown status
stopped-recording-incomplete = --trace-wire could not record all traffic: { $why }
stopped-supervisor-exited = the supervisor has exited
stopped-supervisor-silent = the supervisor does not answer
stopped-before = interrupted before { $what }
# Also a literal in the code.
stopped-before-drivers = the drivers were ready
# Also a literal in the code.
stopped-before-servers = the servers were ready
# Also a literal in the code.
stopped-before-exploration = the exploration
stopped-exploring = stopped exploring: { $why }
stopped-before-trial = { $what }: interrupted before it began
stopped-before-load = interrupted before the load began
stopped-in-warm-up = stopped while warming up: { $why }
stopped-cut-short = stopped: { $what } was cut short
stopped-probe-above-ceiling = a probe of { $cell } would exceed a ceiling
stopped-by-rule = stopped by a rule of `stop-on`; no further trial was started
stopped-because = stopped: { $why }
# Also a literal in the code.
stopped-cannot-write = could not write { $path }
# Also a literal in the code.
stopped-cannot-create = could not create { $path }
# Also a literal in the code.
stopped-driver-silent = the driver did not answer
# Also a literal in the code.
stopped-driver-not-listening = the driver did not listen on {"$"}LOCKBENCH_SOCKET within its start-timeout
# Also a literal in the code.
stopped-driver-ended-early = the driver { $what } before it listened on {"$"}LOCKBENCH_SOCKET

progress-auditing = auditing the locks for new defects, in { $path }
run-audits-unreadable = could not read the audits: { $error }
progress-remedies = trying remedies on { $cell }
remedy-above-ceiling = it would exceed the ceiling of an external server
remedy-needs-servers = it needs other servers or proxies, which are not started beside a ceiling or with --hosts
remedy-host-busy = this host was busy during its trial
remedy-no-more-orders = it sold no more
remedy-more-timeouts = more requests timed out
remedy-misses-slo = it missed the SLO
remedy-cut-short = its trial was cut short
remedy-stopped = the `stop-on` rule `{ $rule }` ended the trial of a remedy, so no further one was tried
run-experiments-unreadable = could not read the experiments with remedies: { $error }
