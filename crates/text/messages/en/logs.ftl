### What the results of a replay say about its log.

replay-spread = the times of { $file } are rounded to { $length }, so each row arrives at a random time within that; shorter bursts are not replayed
replay-curve = each row of { $file } covers { $length }, so its arrivals come at random times within that; shorter bursts are not replayed
replay-skipped = skipped { $count } of the rows of { $file }, in which { $why }; the first is in line { $line }
replay-work-unknown = the workload sets the work for { $count } of the rows of { $file }, in which { $why }; the first is in line { $line }
replay-malformed = the format differs from that of the log
replay-no-time = the time is empty
replay-bad-time = the time is unreadable
replay-no-key = the key is empty
replay-no-count = the count is empty
replay-bad-count = the count is unreadable
replay-no-work = the work is empty
replay-bad-work = the work is unreadable
replay-assumed-start = the times of { $file } are taken as arrivals; if it logs the end of each request, as nginx does, a queue looks smooth: name the column of the response time in `duration`, or confirm with `time-at: start`
replay-no-duration = the duration is missing in { $count } of the rows of { $file }, so those arrive when they ended
replay-harder-window = another window of { $file } is harder: one key has { $count } arrivals there, and at most { $count_own } in this one; write `hardest` in place of `busiest`
replay-denied-requests = every denied try in { $file } is replayed as a request of its own; if your clients try again, write `denied: retries` and their `acquire-timeout`
replay-denied-served = a request of { $file } that tries its lock only once counts as served if it is denied
replay-denied-retries = only the acquisitions in { $file } are replayed, so a request that waited may arrive late, and one that gave up is missing
profile-wrote = wrote { $path }; check the lines that it marks as a guess, and then run `lockbench capacity` on it
capture-local-queue = the captured requests wait for each other in a local queue that Redis does not see; replay an access log for their real arrivals
capture-retries = in the capture, retries cannot be told from new requests; in `replay`, write `denied: retries` if your clients try again, `denied: served` if they go on without the lock, and `denied: requests` if they fail
capture-nesting = some captured locks are taken inside others, but their owners do not tell which request holds which; replay one family with `key`
capture-all-or-none = some captured calls take several locks or none, but a replay would hold the first while it waits for the next; if they are of different families, replay one with `key`
capture-mismatch = a replay does not reproduce the capture: of { $count } requests, { $count_gave_up } gave up and the others waited { $count_ms } ms on average, against { $count_replayed } and { $count_replayed_ms } ms in the replay
capture-unexplained = { $count } of { $count_calls } calls on the captured keys are not those of a lock with one holder, such as `{ $example }`; replay an access log instead
replay-distinct-keys = nearly every row of { $file } has its own key ({ $count } in { $count_rows } rows), so few requests wait for each other; with 9 for a digit and a for a letter, keys look like { $first } and { $second }; if that is more than the key, correct `key`
