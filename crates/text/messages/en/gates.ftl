### Gate results and comparisons.

## Thresholds

gate-capacity-not-measured = not measured; it needs a finished `lockbench capacity`
gate-capacity-refuted = the probes at { $rate } together missed the SLO; a new search finds the limit
gate-capacity-without-traffic = its load is no replay or crowd, so it has no multiple; write a rate such as 200/s
gate-limited-by-setup = at least { $rate }; the test set-up was the limit
gate-value-in-doubt = { $count }, but { $why }
gate-not-measured = not measured
gate-not-tested = not tested, because the load gave no opportunity for a violation
gate-not-measured-here = { $count }, but the host or the clients of the test were the limit
gate-measured-cold = { $count }, but the servers were not warmed up
gate-lower-bound = at least { $count }
gate-too-few-exposures = { $count ->
    [one] { $count } exposure of at least { $count_min }
   *[other] { $count } exposures of at least { $count_min }
}

## Why a metric cannot decide

metric-keys-not-recovered = keys that never recovered: { $count }
metric-holders-not-notified = holders that were never notified: { $count }
metric-operations-unfinished = operations unfinished when the trial ended: { $count }
metric-too-few-samples = too few samples for { $percentile }, which needs { $count }
metric-lower-bound = only a lower bound: { $percent }% of the operations were unfinished
metric-generator-saturated = the load generator was saturated
metric-outage-unfinished = the lock was still unavailable for some requests when the trial ended; with `run`, lengthen `measure`
metric-stall-unfinished = a stalled key was not acquired again before the trial ended; lengthen `measure`
metric-stall-no-waiter = no client waited for a released key, so no stall could occur; raise the `load`, or use fewer keys
metric-no-shared-lock = no request held a lock in Redis, or a row of the data, that other users lock too; remove this gate
metric-not-traced = it is measured only for an application with a `command` and a successful request, and only if a rule compares it with a base
metric-stall-application = the lock of an application is not recorded
metric-stall-earlier-version = an earlier version checked this run; `lockbench judge` finds its stalls
metric-overlap-unattributed = holds overlapped, and the history does not show whether a lease had expired
metric-no-trial-checked = no trial was checked
metric-kind-not-checked = { $kind } was not checked
metric-kind-unknown = { $kind } is unknown: { $why }
history-inconclusive = the history is inconclusive
metric-kind-partly-unknown = { $kind } was inconclusive in some trials
metric-no-kind-counted = no violation kind is counted
metric-nothing-ended = no request of the window ended; lengthen `measure`
metric-no-expiry = no entry expired and was rebuilt within the window; shorten `{ $option }`, or with `run` lengthen `measure`
metric-no-admission = no request of the window was admitted; shorten the `window` of the quota, or with `run` lengthen `measure`
metric-no-tick = no job ran within the window; shorten `every`, or with `run` lengthen `measure`
metric-no-sale = nothing was sold within the window; raise `stock`, or shorten `warmup`
metric-all-rejected = the workload rejected every request that it answered; check its data, or shorten `warmup`
metric-overlap-without-writes = a key had two holders and no guard, so only timing spared the data; gate on `violations`, or with `run` aim the fault at `point: before-write`
metric-holders-cut-off = a key had two holders, and the trial ended before both had written; lengthen `measure`
metric-few-isolations = only { $count } of the { $count_min } isolations of a series took place; run `lockbench choose` again
metric-backlog-grows = this load needs { $count } of the time of the hottest key, so its backlog was still growing; lower the `rate`, or measure until requests time out
metric-timeouts-omitted = that omits the { $count } of the requests that timed out; raise `acquire-timeout`, or gate on `slo-attainment`
metric-failures-omitted = that omits the { $count } of the requests that ended with an error or without a reply; remove their cause, or gate on `slo-attainment`
metric-no-busy-rule = no reply can count as a timeout without a `busy` rule; gate on `slo-attainment` if the application has no such reply
metric-never-times-out = this workload does not wait for a held key, so nothing could make this metric fail; gate on `slo-attainment`
metric-too-few-requests = it takes at least { $count } requests to confirm; lengthen `measure`
metric-stall-resolution = stalls under { $count } are not measured; raise the limit, or gate on `hand-over.max`
metric-outage-unobserved = the first acquisition came { $count } after the fault, and clients did not ask for a free key all that time; raise the `rate`, or gate on `error-share` if requests fail before they acquire
metric-other-slo = the saved percentiles do not decide this SLO; run `lockbench choose` without `--from`
metric-no-slo = no request was checked against an SLO; set `slo.response`
metric-not-sold-out = no item sold out, so none could be oversold; lower `stock`, or lengthen `measure`
metric-kind-impossible = nothing in this cell could show { $kind }; see `lockbench explain`, or narrow the gate with `where`
metric-nothing-to-check = this cell records nothing that the metric counts; narrow the gate with `where`
metric-needs-open-load = a closed-loop load has no schedule; use a `load` with a rate
metric-no-handoff = no key passed to a waiting client; raise the `load`, or use fewer keys
metric-no-recovery = no fault met a held key that was then requested; narrow the gate with `where`, raise the `load`, or with `run` aim the fault at `point: after-grant`
metric-no-loss-notice = no holder was told that it had lost its lock; that takes a renewed `lease` or a session, and a fault that outlasts it
metric-no-outage = no client asked for a free key under a confirmed fault of the servers; raise the `load`

## Rules against a base

gate-count-within-error = the count rose by more than the rule allows, but within the counting error of 2%; allow at least that
gate-not-a-count = it is not a count
gate-workloads-differ = the workloads differ
gate-count-contended = a side had contention, faults or errors; use `pick: own`
gate-count-too-short = a side had under 50 acquisitions per worker and trial; measure longer
gate-count-not-measured = a side did not measure it
gate-count-changed = uncontended { $metric } { $count_base } -> { $count }
gate-trials-unknown = the run does not record how many trials were planned
gate-baseline-not-read = the baseline { $name } was not read
gate-baseline-is-current = the baseline { $name } is the current run; specify another run directory
gate-baseline-differs = the baseline is not comparable: { $why }
gate-more-differences = { $what }; and { $count } more
gate-baseline-unreadable = the baseline { $name } cannot be read: { $why }
gate-count-and-baseline-differs = { $why }, and the baseline is not comparable: { $what }
gate-cell-missing = { $what } has no such cell
gate-no-more-than-base = no more than the base
gate-neither-side-measured = neither side measured it
gate-base-is-zero = the base measured 0, so there is no ratio
gate-violations-skipped = skipped, because the load did not test safety
gate-change = { $count_change } ({ $low } to { $high }) in { $count } trials, median { $count_base } -> { $count_candidate }
gate-undecided = a change of { $worst } cannot be excluded
gate-undecided-until = a change of { $worst } cannot be excluded, and it needs about { $time } more load (further trials: { $count }), so raise `budget`
gate-not-audited = no audit has run; `lockbench run` adds one after its trials
gate-audit-incomplete = the audit did not run to its end
gate-audit-unsettled = it showed two holders or damaged data in { $names } and the base never did, but too seldom to prove a change; fix that defect, or `accept` it
gate-audit-untested = the audit could not test { $names }
gate-audit-untested-on-base = it has a defect in { $names }, which could not be tested on the base
gate-audit-new-trait = it treats a lease or a timeout differently from the base, and the audit allowed for that
gate-audit-nothing-passed = no property passed the audit

## Comparisons

comparison-cell-unpaired = { $cell } has no counterpart in { $what }
comparison-base = the base
comparison-run-untrusted = { $what } { $name } is untrusted: { $why }
comparison-run-partial = { $what } { $name } has only partial results
comparison-base-reason = base: { $why }
comparison-candidate = the candidate
comparison-candidate-reason = candidate: { $why }
comparison-violations-grew = { $kind } { $count_before } in { $count_base ->
    [one] { $count_base } trial
   *[other] { $count_base } trials
} -> { $count_after } in { $count_candidate ->
    [one] { $count_candidate } trial
   *[other] { $count_candidate } trials
}
comparison-not-checked = not checked
comparison-both-zero = 0 on both sides: no decrease is possible
comparison-base-not-measured = the base did not measure it
comparison-candidate-not-measured = the candidate did not measure it
comparison-in-each-trial = in each trial { $why }
comparison-too-few-trials = too few trials ({ $base } and { $candidate }) to detect a difference in { $what }; each side needs { $count }
comparison-too-few-pairs = { $count } pairs of trials vary too much to exclude a regression; add trials
comparison-failures-omitted = this latency omits failed requests, which rose from { $count_base } to { $count } of all; compare `served` or `slo-attainment`
comparison-timeouts-omitted = this latency omits timeouts, which rose from { $count_base } to { $count } of the requests; compare `served` or `slo-attainment`
comparison-p99-hides-waits = p99 is low only because waiters sleep and send few requests
# Also a literal in the code.
comparison-separate-runs = the runs were measured at different times, so the host may be the cause; confirm with interleaved variants in one run
comparison-not-tested = measured over all trials together, so the change is not tested
comparison-no-rule = tolerated, because no rule limits it
comparison-rule-passes = the rule `{ $rule }` passes
comparison-rule-fails = the rule `{ $rule }` fails
comparison-capped = this rate is set by { $what }, so a slower lock may not show in it
comparison-cap-stock = the limited stock
comparison-cap-quota = the quota or schedule
comparison-cap-load = the offered load
comparison-cap-think-time = the think time
comparison-cap-hold-time = the hold time
comparison-cap-unlocked = requests without a lock
comparison-log-changed = the replayed log has changed: its rows are { $count } in the base, and { $count_own } other ones in the candidate
comparison-differs = { $path }: { $base } in the base, { $candidate } in the candidate
comparison-only-in-base = { $path }: { $base } in the base, nothing in the candidate
comparison-only-in-candidate = { $path }: nothing in the base, { $candidate } in the candidate
growth-per-acquisitions = { $count } per 1,000 acquisitions
growth-per-requests = { $count } per 1,000 requests
growth-up-to = the growth may be up to { $what }, as { $why }
growth-not-sampled = this resource was not sampled: memory needs a driver or an application that runs on this host, and connections and objects need a managed server that counts them; narrow the gate with `where`
growth-too-short = a trend needs 6 seconds of samples and 1,000 acquisitions or requests in each trial; lengthen `measure`
growth-resolution = slower growth is lost in the steps of the allocator; lengthen `measure` or raise the limit
growth-unsteady = the rise was not steady, so it may be a pool or an allocator that grew; lengthen `warmup` and `measure`
growth-interrupted = a process ended or stopped answering during the trial, which hides growth; narrow the gate with `where fault == none`
growth-external = the counters of an external server include its other users; repeat the run on a managed server
growth-rising-load = the load or its backlog rose too; repeat the run at a constant rate that can be served
growth-expiring-keys = these keys have a TTL and will expire; measure for several times as long as they live
growth-per-key = that is a few for each key, and does not grow with further acquisitions
growth-stored-data = that includes caches and the data of the workload, so it need not be a leak
growth-heap-filling = a heap can fill by this much before its garbage is collected; lengthen `measure`
growth-heap-unread = the memory of a JVM includes garbage, and this one publishes no counters of its heap; a built-in driver does with a gate on `growth.client-memory`, and another JVM without `-XX:-UsePerfData`
growth-few-collections = the heap of a JVM fills before it is collected, and this one was collected too rarely to show a leak; lengthen `measure`
growth-old-generation = the JVM did not collect its old generation, which may hold garbage; lengthen `measure` or lower `-Xmx`
growth-garbage = the resident memory of a JVM includes garbage, so only the heap that survives collections counts as growth
metric-episode-incomplete = an expiry, a quota or a tick did not run its course within the window; with `run`, lengthen `measure`
metric-not-weighted = the trial skipped the quiet part of a period of { $period }, which inflates this metric; set `measure` to five periods
metric-last-ticks-unknown = ticks after the last run were not counted in these trials
metric-single-tick = no tick followed another within a trial; lengthen `measure`
metric-no-job = only `scheduled-job` has ticks to miss
plan-window-too-short = a window of { $window } may not hold a whole expiry, quota or tick of { $workload }; with `run`, set `measure: { $needed }` or more
plan-hold-beyond-tick = a run keeps its lock for { $hold }, but the job is due every { $every }, so it will miss ticks; shorten `work` or `lock-at-least-for`
trend-few-values = fewer than { $count } runs have a value of { $metric }, which cannot show a loss, so --max-loss fails
trend-loss = { $metric } of { $cell } has become worse by { $count }%, and --max-loss allows { $count_allowed }%
