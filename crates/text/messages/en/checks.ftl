### Violations, and the reasons for verdicts.

## Endings of other messages. They come first, so that they apply to the whole text before them.

violation-proved-by = { $what }; proved by { $why }
# Also a literal in the code.
unknown-uncontended = { $what } (too little contention)
with-commonest-error = { $what }; most frequent error: { $error }
with-error-of-check = { $what }; the request for it failed with: { $error }
history-more-problems = { $what } (and { $count } more)

## Operations and proofs

operation-of-worker = operation { $count } of worker { $count_worker }
operation-contender = { $what } (a contender)
operation-reader = { $what } (a reader)
# Also a literal in the code.
proof-sequence = the resource store's sequence numbers
# Also a literal in the code.
proof-clock-bounds = clock offset bounds
# Also a literal in the code.
proof-same-clock = the clock of one host
# Also a literal in the code.
proof-server = the lock server's state

## Overlapping holds

unknown-lease-unchecked = holders did not check their lease while working, and this caller's hold is definite only up to its last check
overlap-steps = { $what } in steps { $count_first } to { $count_last }
overlap-across-hosts = two hosts held key { $count_key } together: { $what }, and { $what2 }
overlap-late-write = { $what } wrote under key { $count_key } after { $what2 } had entered, having acquired it { $time } after the former's last successful check
overlap-expiry-unrecorded = lease expiry is not recorded
overlap-first-lease-expired = the first lease had expired { $time } before the second acquisition
overlap-second-lease-expired = the second lease had expired before acquire returned
overlap-leases-valid = both leases were valid
overlap-held-together = { $what } and { $what2 } held key { $count_key } together for { $time }; { $why }

## Clients that are locked out

lockout = { $count ->
    [one] key { $count_key }: { $count } client locked out for { $time }: { $why }
   *[other] key { $count_key }: { $count } clients locked out for { $time }: { $why }
}
lockout-idle = no client held the key, and no acquire succeeded
lockout-monopoly = worker { $count_worker } released and reacquired the key { $count } times ahead of queued clients, which timed out
lockout-leftover-reentered = worker { $count_worker } re-entered its own leftover hold, so its releases did not free the key
lockout-releases-failed = only worker { $count_worker } acquired the key, and its releases failed

## Violations of a lock

false-release-still-held = the server still counted a hold of this client
false-release-other-owner = { $what } held the key before and after it
false-release = the release of key { $count_key } by { $what } reported success, but { $why }
fifo-inversion = { $what } was already queued for key { $count_key } when { $what2 } called acquire, and was served after it
grant-born-dead = the lease of { $what } on key { $count_key } had expired { $time } before acquire returned
leak-never-expires = `{ $name }` was left on the server and never expires
loss-unnoticed-wrote = { $what } lost key { $count_key } to { $what2 } and then wrote, without a loss signal
loss-unnoticed-released = { $what } lost key { $count_key } to { $what2 } and then released successfully, without a loss signal
lost-wake-up = key { $count_key } was free and { $what } waited for it for { $time }, longer than { $limit }
non-owner-release = the release of { $what } removed another client's lock on key { $count_key }: { $what2 } had acquired it in between
permits-miscounted = key { $count_key } started with { $count_limit } permits and had { $count_free } after all operations ended
permit-over-issue = { $what } acquired a permit for key { $count_key } while { $count } others held one, with a limit of { $count_limit }
split-grant = key { $count_key } was granted to { $what } while { $what2 } still owned it on another server
starvation-overtaken = { $what } waited { $time } for key { $count_key } while { $count } later operations were served
token-not-monotonic = { $what } acquired key { $count_key } with token { $count_token }, and { $what2 } acquired it later with token { $count_token2 }
stale-write-accepted = a write by { $what } under key { $count_key } was accepted as step { $count_step }, although the later holder { $what2 } had accessed the resource in step { $count_step2 }
stale-write-after-release = { $what }; the write came after its release

## Data anomalies

writes-missing = { $count } of the acknowledged writes are missing, the first from { $what }
transfer-half-applied = the transfer of { $what } was only half applied
balance-initial = { $what_name } had balance { $count }
balance-after = { $what_name } had balance { $count } after { $what }
balance-overwritten = { $what }, but { $what2 } read { $count_read } and wrote { $count_written }
balance-final = { $what }, but its final balance is { $count }
job-run-concurrently = { $what_name } was run for tick { $count } by { $what }, and at the same time by { $what2 }
job-run-again = { $what_name } was run for tick { $count } by { $what }, and afterwards by { $what2 }
rebuilt-concurrently = { $what_name }: { $what } rebuilt epoch { $count } while it was still being rebuilt by { $what2 }
rebuilt-again = { $what_name }: { $what } rebuilt epoch { $count } although it had been rebuilt by { $what2 }
counter-miscounted = { $what_name }: the counter went from { $count_initial } to { $count_remaining }, but { $count } were deducted
decrements-missing = { $count } of the acknowledged decrements are missing, the first from { $what }
admitted-over-limit = { $what_name }: { $what } was admitted at { $count } µs on the resource store's clock, exceeding the limit of { $what2 }
admitted-wrote-late = { $what } was admitted earlier, but wrote only after the former had read
admitted-overwrote = { $what } had overwritten updates made since its read
admitted-too-close = { $what_name }: { $what } and { $what2 } were admitted at most { $time } apart, but the limit is one per { $count } ms
limit-fixed-window = { $count } in a fixed window of { $count_ms } ms
limit-sliding-log = { $count } in any { $count_ms } ms
limit-token-bucket = { $count } tokens, refilled in { $count_ms } ms
resource-overcrowded = { $what } entered resource { $count_key } in step { $count_step }, while { $count } or more clients were already inside
oversold = { $what_name }: { $count } sold from a stock of { $count_stock }
revision-overwritten = { $what_name } was overwritten by { $what } based on revision { $count_read }, although it was already at revision { $count }
revision-of-other-overwritten = { $what_name } was overwritten by { $what } based on revision { $count_read }, although it was already at revision { $count } by { $what2 }
numbers-out-of-order = { $what_name }: { $count } numbers were allocated twice or used out of order, the first { $count_first } by { $what }
numbers-unused = { $what_name }: { $count } numbers were allocated but never used, the first { $count_first } by { $what }, which ran to completion
order-overwritten = order { $count } of { $what_name } was set to { $to } by { $what }, which had read it as { $from }, although it was already { $current }
order-of-other-overwritten = order { $count } of { $what_name } was set to { $to } by { $what }, which had read it as { $from }, although it was already { $current } by { $what2 }

## Why a check is undecided

unknown-resources-unreadable = the protected resources could not be read
unknown-no-transfer = nothing was transferred
unknown-resource-unreadable = the protected resource could not be read
unknown-no-job = no job ran
unknown-no-shared-miss = no value had cache misses from two readers
unknown-locked-after-release = a key stayed locked after a successful release
unknown-no-release = no release returned
unknown-no-queue-position = no queue position was acknowledged
unknown-no-acquisition = no acquisition
unknown-leftovers-unchecked = the server was not checked for leftover lock state
unknown-leftover-of-cancelled = the leftover state may belong to waiting clients that were cancelled at the end of the trial
unknown-no-contended-acquisition = no contended acquisition
unknown-no-decrement = the counter was never decremented
unknown-never-free = the lock was never free while a client waited
unknown-no-release-effect = no release of a contended lock reported its effect
unknown-clock-set-back = the resource store's clock was set back during the trial
unknown-quota-not-reached = the limit was never reached: lower `limit`, or lengthen `measure`
unknown-capacity-not-exceeded = demand never exceeded the resource's capacity
unknown-not-sold-out = stock never sold out: measure longer, or reduce the stock
unknown-permits-not-exceeded = demand never exceeded the number of permits
unknown-no-contended-writer = no contended acquisition involved a writer
unknown-no-write = nothing was written
unknown-no-number = no number was allocated
unknown-sides-did-not-overlap = the minority side granted locks, but none overlapped with the other side; use a longer hold or fewer keys
unknown-no-partition = no partition took effect
unknown-no-transition = no order made a transition
unknown-write-unordered = a write followed another holder's access, and the clock bounds do not show who acquired first
unknown-no-contended-access = no contended acquisition accessed the resource
unknown-no-second-token = no lock was acquired twice with a token
unknown-too-few-acquisitions = no key was acquired { $count } times: measure longer
unknown-no-rival = no other client requested a held lock
unknown-nothing-acquired = no lock was acquired: { $why }
unknown-nothing-served = no request was served in the window: { $why }
unserved-abandoned = every holder abandoned its work or was fenced out
unserved-unfinished = none was completed in it; measure longer
unserved-failed = { $count ->
    [one] { $count } operation failed
   *[other] { $count } operations failed
}
acquires-denied = { $count ->
    [one] { $count } acquire timed out or were denied
   *[other] { $count } acquires timed out or were denied
}
requests-failed = { $count ->
    [one] { $count } request failed
   *[other] { $count } requests failed
}
requests-failed-mostly = { $count ->
    [one] { $count } request failed, most often: { $why }
   *[other] { $count } requests failed, most often: { $why }
}
request-errors = { $request } errors: { $count }, most often: { $why }
# Also a literal in the code.
request-errors-other = other reasons

## Clocks of load hosts

clock-probes-unusable = the clock probes of host { $name } are missing or contradict each other: a clock was suspended, or drifted by more than 1,000 ppm
clock-bounds-contradicted = the resource store's sequence numbers contradict the clock bounds; it may have lost its data
clocks-incomparable = the clocks of the hosts cannot be compared
clocks-too-coarse = holds are too short to order across hosts, whose clocks are known to { $count } ms; use longer holds or a workload with a resource, or run the controller closer to the hosts

## The new client that tries the lock after a trial

new-client-failed = key { $count_key }: after the trial, a new client could not try the lock ({ $why })
new-client-denied = key { $count_key }: after the trial, a new client was denied for { $time }
new-client-missing = an object never expires, and no new client could try the lock
new-client-leak = { $what }; left on the server without expiry: { $names }
new-client-undeclared = { $what }; list what the lock stores in `objects`, the lock itself first
new-client-not-yet-expired = { $what }, perhaps by an object that has yet to expire
new-client-within-lease = { $what }, which is less than a lease; use a shorter lease
new-client-clock-jump = { $what }, which the clock jump may explain
new-client-own-release = { $what }, although it had just acquired and released the lock itself
new-client-all-released = { $what }, although every hold was released
new-client-marker-left = { $what }; `{ $name }` was still on the server
new-client-monopoly = key { $count_key }: only worker { $count_worker } acquired the key after its acquire had failed, so it may re-enter a hold that the failure left

## Faults that did not test the lock

# Also a literal in the code.
advice-longer-cut = lengthen `for`, or use more clients per key
# Also a literal in the code.
advice-longer-load = increase `measure`, or use more clients per key
# Also a literal in the code.
advice-longer-work = make the work last longer, or use more clients per key
# Also a literal in the code.
advice-point = `point: after-grant` injects right after an acquisition
# Also a literal in the code.
advice-short-for = a short `for` with `every` injects more often
# Also a literal in the code.
advice-every-or-point = `every` injects more often, and `point: after-grant` right after an acquisition
# Also a literal in the code.
advice-every = `every` injects more often
untested-cut = the two sides did not compete for a key during the cut; { $what }
untested-outage = holders finished before acquisitions resumed { $count } ms later, or no other client asked for their locks; make the work last longer than that, within the lease
untested-outlasted = the fault outlasted the load, and no other client kept asking for the lock; { $what }
untested-no-rival = no other client sent an acquire while an affected holder was still working; { $what }
untested-missed = no fault was injected while a lock was held: { $why }; { $what }
untested-not-held = no fault was injected while a lock was held; { $what }
untested-fault-missed = { $fault } did not test the lock: { $why }; { $what }
untested-fault = { $fault } did not test the lock; { $what }
unconfirmed-fault = the scheduled fault was not confirmed: { $why }
unconfirmed-faults = { $count } of { $count_due } scheduled faults were not confirmed: { $why }
unconfirmed-pause = { $what } recorded events while reported as paused

## Incomplete and inconsistent histories

history-incomplete = the history is incomplete: { $why }
history-agent-lost = agent { $count } was lost without a history: { $why }
history-file-missing = { $count_file } is missing
history-count-differs = agent { $count_agent } reported { $count } finished operations, but its histories contain { $count_read }
history-after-kill = agent { $count } was reported as killed, but its history has later events
history-false-grants = { $count } operations ended as granted although their acquire did not succeed
history-imbalance = agents finished { $count } operations, but their histories contain { $count_recorded }
history-unexplained-access = the resource saw concurrent access during { $count } operations that the histories show as exclusive, starting with { $what }
history-truncated = truncated at { $what }
history-not-read = not fully read
history-at-block-byte = block { $count }, byte { $count_byte }: { $why }
history-at-block = block { $count }: { $why }
history-unexpected-end = unexpected end of file
history-unfinished = its writer never finished
history-unreadable = could not be read: { $error }
history-incomplete-data = incomplete data
history-block-number = unexpected block number { $count }
history-invalid-length = invalid length
history-checksum = checksum mismatch
history-record-count = { $count } records, but the trailer declares { $count_declared }
history-at-byte = byte { $count }: { $why }
history-unknown-kind = unknown kind { $count }
history-unknown-outcome = unknown outcome { $count }
history-at-line = line { $count }: { $why }
history-event-count = { $count } events, but the trailer declares { $count_declared }
history-mid-line = line { $count }: its writer stopped mid-line
history-long-line = longer than { $count } bytes

## Saturation, and the neighbour probe

saturated-pacer-lag = pacer-lag p99 was { $count }ms
saturated-not-started = only { $count } of { $count_scheduled } scheduled operations were started
saturated-agent = agent { $count_agent } used { $count } of { $count_cores } cores
saturated-machine = agents used { $count } of { $count_cores } cores
neighbour-latencies = { $what_p50 } (p50), { $what_p99 } (p99), { $what_max } (max)
neighbour-took = a neighbour's GET took { $what } under this load and { $what2 } without it
neighbour-took-or-failed = a neighbour's GET took { $what } under this load and { $what2 } without it; { $count } had no reply

## The names that workloads give to their resources

# Also a literal in the code.
resource-entry = entry { $count }
# Also a literal in the code.
resource-file = file { $count }
# Also a literal in the code.
resource-user = user { $count }
# Also a literal in the code.
resource-document = document { $count }
# Also a literal in the code.
resource-job = job { $count }
# Also a literal in the code.
resource-series = series { $count }
# Also a literal in the code.
resource-account = account { $count }
# Also a literal in the code.
resource-item = item { $count }, round { $count_round }
# Also a literal in the code.
resource-item-segment = item { $count }, segment { $count_segment }, round { $count_round }

growth-server-memory = that includes caches and stored data, from which a leak cannot be told apart
growth-growing-values = new keys do not explain that, so a value such as a hash may be growing, which `growth.server-objects` does not count
growth-containers = these znodes may be empty containers, which ZooKeeper removes once a minute; a leak would keep growing in a `measure` of several minutes
