### Fragments that many messages share.

joined = { $what }; { $what2 }
labelled = { $name }: { $what }
explained = { $what }: { $why }
cells = { $count ->
    [one] { $count } cell
   *[other] { $count } cells
}
listed = { $what }, { $what2 }
# Also a literal in the code.
no-data = no data
# Also a literal in the code.
too-few-samples = too few samples
# Only in runs that 0.1.0 saved.
released-lease-validity-unknown = lease validity is unknown

## Only in saved runs of earlier releases

gate-regression-unconfirmed = { $change }; not confirmed by a second measurement, which `lockbench run` makes for rules under `gates`
gate-regression-confirmed = { $change }; again { $again }
gate-repeat-inconclusive = { $change }; measured again: { $why }
limit-exceeded = user { $count_user } was admitted { $count } times within { $count_ms } ms, with a limit of { $count_limit } in { $count_window } ms
limit-exceeded-by = the user { $name } was admitted { $count } times within { $count_ms } ms, and the limit is { $count_limit } in { $count_window } ms
limit-with-burst = { $what } and a burst of { $count }
unknown-limit-not-reached = the limit was never reached: measure longer, or with fewer users
replay-zone-names = the times of { $file } have different zone names, which are ignored, so a change of summer time merges two hours or skips one; export them with offsets, or in UTC
replay-local-queue = Spring queues the threads of a JVM before they ask Redis, so { $file } shows each request when its turn came, and lacks those that gave up before
replay-denied-unknown = in { $file }, retries cannot be told from new requests, so there may be too many arrivals; write `denied: retries` if your clients try again, and `denied: requests` if not
