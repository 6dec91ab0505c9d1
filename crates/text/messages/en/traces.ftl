### Traces and timelines of violations.

## The heading

trace-title = violation { $count }: { $kind }
trace-title-not-counted = violation { $count }: { $kind } (observed, but not counted for this lock)
trace-before-window = { $cell }, trial { $count }, { $seconds } s before the measured window
trace-in-window = { $cell }, trial { $count }, { $seconds } s into the measured window
trace-participant = { $what } (agent { $count_agent }, instance { $count_instance })
trace-no-operation = not attributable to a specific operation
trace-events-omitted = ({ $count } less relevant events omitted)

## The point of the violation

# Also a literal in the code.
trace-mark-overcrowded = one client too many
# Also a literal in the code.
trace-mark-by-sequence = another holder, by sequence numbers
# Also a literal in the code.
trace-mark-non-owner = releases another client's lock
# Also a literal in the code.
trace-mark-born-dead = acquired with an expired lease
# Also a literal in the code.
trace-mark-not-woken = lock is free, no waiter is woken
# Also a literal in the code.
trace-mark-overtaken = overtaken by later requests
# Also a literal in the code.
trace-mark-here = violation detected here
# Also a literal in the code.
trace-mark-too-many = too many holders
# Also a literal in the code.
trace-mark-two-holders = two definite holders
# Also a literal in the code.
trace-mark-late-write = write after another client entered
# Also a literal in the code.
trace-mark-stale-read = write based on a stale read
# Also a literal in the code.
trace-mark-last-write = last of the suspect writes
# Also a literal in the code.
trace-mark-lost-write = lost or overwriting write
# Also a literal in the code.
trace-mark-write = violating write
# Also a literal in the code.
trace-mark-extra-holder = one holder too many

## Events

trace-requests = requests key { $count }
trace-denied = is denied key { $count }
trace-acquire-unanswered = gets no reply: may have acquired key { $count }
trace-renews = sends a lease renewal
trace-renewed = its lease was renewed
trace-not-renewed = its lease was not renewed
trace-lease-left = with { $time } of its lease left
trace-lease-over = { $time } after its lease had expired
trace-acquires-permit = acquires a permit of key { $count }, { $lease }
trace-acquires-shared = acquires key { $count } as a reader, { $lease }
trace-acquires = acquires key { $count }, { $lease }
trace-resource-step = { $words } (resource step { $count })
trace-write-accepted = write accepted
trace-write-unanswered = write gets no reply: may have been applied
trace-stale-token = is rejected by the resource, which saw a newer token
trace-resource-unanswered = gets no reply from the resource
trace-releases = sends its release
trace-lets-expire = finishes and deliberately lets its lease expire
trace-release-unanswered = release gets no reply: may have taken effect
trace-release-failed = release fails with no effect
trace-release-removed = release returns: a lock was removed
trace-release-not-held = release returns: lock not held
trace-release-unverified = release returns without reporting its effect
trace-starts = starts its operation
trace-token = has fencing token { $count }
trace-check-valid = checks its lease: valid
trace-check-lost = checks its lease: lost
trace-loss-signal = is notified that its lock is lost
trace-queued = is queued at position { $count }
trace-late-rejection = an attempt was rejected, and its reply took { $time }
trace-pool-wait = waited { $time } for a connection
trace-point = passes point { $count }
trace-enters-occupied = { $count ->
    [one] enters while { $count } other is inside
   *[other] enters while { $count } others are inside
}

## What each kind of violation breaks

# Also a literal in the code.
requirement-mutual-exclusion = A lock has one holder at a time
# Also a literal in the code.
requirement-stale-write-accepted = The resource must not accept a write from an earlier holder
# Also a literal in the code.
requirement-token-not-monotonic = A later acquisition must have a higher fencing token
# Also a literal in the code.
requirement-non-owner-release = A release must not remove another client's lock
# Also a literal in the code.
requirement-loss-unnoticed = A holder that loses its lock must be notified
# Also a literal in the code.
requirement-leak = Lock state left on the server must expire; otherwise it may block a key forever
# Also a literal in the code.
requirement-oversell = Sales must not exceed the available stock
# Also a literal in the code.
requirement-lost-update = An acknowledged write must not be lost to another client's write
# Also a literal in the code.
requirement-duplicate-rebuild = An expired value must be rebuilt only once, by the lock holder
# Also a literal in the code.
requirement-over-admission = A rate or concurrency limit must not be exceeded
# Also a literal in the code.
requirement-fifo-inversion = Queued clients must be served in arrival order
# Also a literal in the code.
requirement-reader-writer-overlap = A writer must have exclusive access
# Also a literal in the code.
requirement-permit-over-issue = Holders must not outnumber permits, and the total number of permits must stay constant
# Also a literal in the code.
requirement-starvation = A waiter must not be overtaken indefinitely
# Also a literal in the code.
requirement-double-run = A job takes effect once for each tick
# Also a literal in the code.
requirement-phantom-hold = The server must not keep a lock that no client believes it holds
# Also a literal in the code.
requirement-false-release = A release must report its effect correctly
# Also a literal in the code.
requirement-lost-wake-up = A free lock must be handed to a waiting client
# Also a literal in the code.
requirement-split-grant = A lock must not be owned on two servers at once
# Also a literal in the code.
requirement-grant-born-dead = A lease must still be valid when acquire returns

## How it was broken. The values are the letters of operations.

trace-resource-limit = A resource must not have more concurrent clients than its limit of { $count }
trace-entered-in-use = { $offender } entered while it was in use by { $others }
trace-over-issue = { $offender } exceeded the holder limit while { $others } still held a permit
trace-alternated = the resource store served { $victim } and { $offender } alternately while both held the lock; times across hosts are estimates
trace-leases-valid = both leases were valid: the lock admitted two holders
trace-kept-working = the lease of { $victim } had expired, but it kept working
trace-born-dead = the lease of { $offender } had expired before acquire returned
trace-overlap = for { $length } both { $victim } and { $offender } had acquired the lock and neither had started to release it ({ $leases })
trace-late-write = { $offender } wrote after its last lease check, when { $victim } had already entered
trace-non-owner-release = { $victim } had replaced { $offender } as holder before the release was sent, yet the release reported success: it removed the lock of { $victim }
trace-lost-wake-up = the lock was free for { $length } while { $offender } waited, longer than its maximum wake-up delay
trace-starved = { $offender } waited for { $length } while later requests were served
trace-stale-read = { $other } wrote in resource step { $step }, between step { $read } (read by { $offender }) and step { $write } (write by { $offender }): the write by { $offender } was based on a stale read

## Causes

trace-late-reply = late reply after { $took }: { $words }
trace-late-reply-label = late reply: { $label }
trace-delayed-by-fault = The fault { $fault } hit { $who } while it waited, and the reply came { $took } after the request: { $effect }.
trace-may-have-expired = with { $term }, the lock may have expired on the way
trace-expired-on-the-way = its lease expired on the way
trace-double-grant = This is a double grant: both requested the lock less than one lease earlier.
trace-holders-omitted = Holders not shown: { $count }.
trace-earlier-fault = The last fault before it was { $fault } on { $what }.

## Commands and replies

wire-full = The recording reached its limit of { $count } MiB at { $at }, and stopped.
wire-empty = No recorded request names the key at that time. Only Redis and plain SQL are decoded.
wire-omitted = { $count ->
    [one] Shown: { $count_shown } of { $count } request for this key. All are in { $path }.
   *[other] Shown: { $count_shown } of { $count } requests for this key. All are in { $path }.
}

## The diagram

trace-why = Why this is a violation
trace-axis = since first acquisition
trace-waiting-since = waiting since { $at }
trace-lease-until = lease until { $at }

## `lockbench history`

violations-of-cell = violations of { $cell }
violations-trace-one = trace one: { $command }
violation-missing = the trial has no such violation
# Also a literal in the code.
violation-history-deleted = { $name } of trial { $count } of `{ $cell }` no longer exists: `keep: violations` removes the histories of trials without violations; run the scenario again with `keep: all` to keep them
