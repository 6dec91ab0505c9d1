### Applications that are tested over HTTP.

## Violations

# Also a literal in the code.
sale-requirement-duplicate = A buyer must not get more orders than are allowed
# Also a literal in the code.
sale-requirement-lost = A sale that was confirmed must have an order
sale-oversold = item { $count_item } has { $count } orders for a stock of { $count_stock }
sale-overpromised = { $count } buyers were told that they had bought item { $count_item }, whose stock was { $count_stock }
sale-duplicate-order = buyer { $count_buyer } has { $count } orders for item { $count_item }, with a limit of { $count_limit }
sale-lost-order = buyer { $count_buyer } was told that item { $count_item } was sold to them, and has no order
sale-hidden-duplicate = item { $count_item } was sold to the user { $name } beyond the limit of { $count_limit }, with a deduction that `orders` does not list
sale-lost-orders = item { $count_item } has { $count } orders for { $count_sold } replies that match `sold`
sale-lost-update = item { $count_item } has { $count } orders, but its stock only went from { $count_stock } to { $count_remaining }
sale-assuming-settled = { $what }, assuming that no write arrives after { $count } ms without one (`settle`)

## Traces

trace-buyer-asks = user { $count } asks instance { $count_instance } of the application
trace-reply-sold = the request succeeds
trace-reply-unknown = there is no reply that matches a rule
trace-audit-explains = `lockbench audit` shows the commands behind such requests, and names the cause.

## Why a sale has no verdict

sale-rows-unread = the rows could not be read: { $error }
sale-unsettled = orders or deductions were missing, and the rows were still changing; lower the load, or raise `settle`
sale-too-few-sellers = two instances must sell, and { $count } did; check the replies, `clients.agents` and `urls`
app-one-instance = one URL may be one instance, where a lock within the process passes; list each instance in `urls`, or set `load-balanced: true` in `app` if several serve this one
sale-not-contended = no item sold out while its requests overlapped on two instances; raise the load or `buyers`, and give `hot-item` an open-loop load
sale-replay-not-contended = no item of the log sold out while its requests overlapped on two instances; raise `scale` if they never overlap, set a `stock` below the sales of the hottest item, or test for races with `lockbench audit`
search-without-race = the requests did not race at the rate that the search chose
sale-no-repeated-buyer = no buyer with an order had requests on two instances at once; raise the load or `clients.workers`
sale-excused = orders without a deduction ({ $count }) may be those of requests with an unknown outcome
sale-unexplained-deductions = item { $count_item } lost units for which there is no order ({ $count }); check that a rejected request returns its unit, and that `orders` lists every order
sale-unexplained-orders = item { $count_item } has orders that no reply promised ({ $count }); check that a request stores at most one, and none if it matches `refused` or `busy`
app-failed-for-good = instance { $count_instance } of the application served none of its last { $count } requests; see its replies and its log
sale-fault-untested = no request was in flight at an injection while another instance answered; raise the load, or use `point: before-write`
sale-bad-header = the header { $name } has a character that is not allowed

## Files

app-file-unreadable = could not read the `{ $option }` file { $path }: { $error }; give its path relative to the current directory
app-file-too-long = { $path } has { $size }, and the limit is { $limit }; remove rows that the test does not need
app-users-no-header = the first row must be a header with the column `user`, as in user,token
app-users-bad-row = row { $count } has no user, or more cells than the header; correct it
app-users-rounded = row { $count } has a user that a spreadsheet has rounded; format the column as text, and enter it again
app-users-repeated = row { $count } repeats an earlier user; list each user once
app-users-no-column = there is no column `{ $name }`; add it to the header, or correct the variable
app-users-empty-value = the `{ $name }` of user number { $count } is empty; fill it in
app-users-control-character = the `{ $name }` of user number { $count } has a line break or another control character; remove it
app-users-too-few = there are { $count } users, and the workload needs { $count_buyers }; add users

## Instances

app-instance-failed = instance { $name } of the application: { $why }; see { $path }
app-ended = its command { $what }
app-other-port = it listens on { $ports } instead of port { $count_port }, so check how the port is passed to it
app-not-listening = it did not listen on port { $count_port } within its `start-timeout` of { $count } s
app-no-match = its reply matches no rule
app-companion-ended = its companion `{ $name }` { $what }
app-still-starting = waiting up to { $count } s more (`start-timeout`) in case instance { $name } is still starting: { $why }
app-needs-redirect = the application bypasses lockbench's proxies with an address of its own. If that is the address of this backend, add to `app`: { $line }
app-redirect-unreached = `redirect` cannot reach { $name }, because it needs LD_PRELOAD, which has no effect on Go, static programs, containers, sudo or a cleared environment; pass the address in `env` or `command` instead
app-redirect-platform = `redirect` needs Linux on x86-64 or ARM64; pass the address in `env` or `command` instead
app-redirect-no-proxy = `redirect` needs a proxy to { $name }; give that backend a TCP address without TLS
app-redirect-missed = `redirect` cannot reach { $name }, so its connection to { $address } was denied. LD_PRELOAD has no effect on Go, static programs or a cleared environment; pass the address in `env` or `command` instead
app-real-server = a real server listens at { $address }, which `redirect` replaces. The application can still reach it by another address or from a container; remove `isolate: false` from `app`, or stop that server
app-isolate-needs-redirect = `isolate` denied a connection to a server that is not part of this run: { $connections }. To use a server of the run in its place, pass the variables of that one, or set in `app`: { $line }
app-isolate-needs-allow = `isolate` denied a connection: { $connections }. If that is the application's Redis or database, replace the address with a variable or `redirect`. If the test may reach and change it, set in `app`: { $line }
app-isolate-needs-build = If the application was downloading its dependencies, move that step to `build` in `app`
app-isolate-unreadable = `isolate` denied a connection of { $name }, because lockbench may not inspect that process; start it in the foreground and as the same user
app-isolate-other-database = `isolate` denied a request for the database `{ $name }` of { $backend } at { $address }, whose address gives only `{ $own }`. Point the application and its schema commands at that one; or, if the other data may be lost, set in `app`: { $line }
app-isolate-any-database = `isolate` denied a command or a script that can reach any database of { $backend } at { $address }, whose address gives only `{ $own }`. Remove it, such as FLUSHALL, from the application and its schema commands; or, if the data of all may be lost, set in `app`: { $line }
app-isolate-flush = `isolate` denied FLUSHDB on { $address }, which is not disposable; set disposable: true next to its address if all its data may be lost
app-isolate-other-login = `isolate` denied a login as `{ $name }` to { $backend } at { $address }, because only the rights of `{ $own }` were checked. Give the application and its schema commands the account of the address
app-isolate-needs-plain-text = a client of { $backend } may require TLS or compression, which would hide its requests from `isolate`. Turn those off in the client, or give the backend an address with TLS
app-isolate-unseen = `isolate` cannot see which databases the application uses at { $address }, because of TLS, a Unix socket or Sentinel. Use a plain TCP address; or, if the data of all its databases may be lost, set in `app`: { $line }
app-isolate-unseen-login = `isolate` cannot see with which account the application logs in at { $address }, because of TLS or a Unix socket; pass it that of the address, with { $variable }
app-isolate-keeps-proxy = `isolate` protects the other databases of { $name } with a proxy, which adds latency; to measure without it, use a server without other data, and set in `app`: { $line }
app-account-too-wide = the account for { $address } is not confined to the database `{ $own }` and `other-databases`, so nothing was run:
app-account-right = the server has granted it { $right }
app-account-right-in = its rights in the database `{ $name }` include { $right }
app-account-table = it may write to { $table } in the database `{ $name }`
app-account-owner = it has the rights of the owner of the database `{ $name }`
app-account-unlisted = it has rights on the database `{ $name }` that the server does not list; revoke those of the anonymous user
app-account-definer = it can use { $name }, which may write with the rights of another account; drop that, or create it again with the confined account
app-account-foreign-table = it can write to { $name }, whose rows are stored in another table; drop that link
app-account-hidden-triggers = it cannot list the triggers of `{ $name }`, which may write elsewhere; grant it TRIGGER on that database
app-account-unasked = its rights in the database `{ $name }` could not be read: { $error }
app-account-confine = For a confined account, choose a password, run this as an administrator in the database of the address, and put the new account in the address. It also has whatever is granted to PUBLIC:
app-account-revoke = The following takes those rights from every account of the server. If another one relies on them, grant them to it first:
app-account-or-give = If the data of the other databases may be lost, set in `app` instead: { $line }
app-account-unknown = could not ask { $address } which databases its account can change, so nothing was run. Use an account that may read its own rights, or set { $line } in `app` if the data of all may be lost: { $error }
app-isolate-unsupported = `isolate` does not work on this machine: { $error }. It needs Linux 5.8 or later on x86-64 or ARM64, seccomp, and the right to inspect a child process. If the application cannot reach a real server from here, set `isolate: false` in `app`
app-build-failed = the `build` command `{ $name }` { $what }; see { $path }
app-build-late = `{ $name }` in `build` did not end within `start-timeout`; raise that, or see { $path }
app-build-denied = `isolate` lets a build only download over HTTP and HTTPS, and denied: { $connections }. Skip the tests that need a server; or, for a mirror or a proxy, set in `app`: { $line }
app-root-needs-password = a client has logged in as `root` without a password, and this MySQL cannot accept that beside the password of { $variable }. To make that password empty, set in `app`: { $line }
app-variable-is-text = the environment variable { $name } is not set, so a request has { $written } as text; set the variable, or write { $escaped } if the text is meant
app-keeps-proxy = the application reaches { $name } through a proxy, which accepts its password or serves its redirect, and adds latency; to measure without it, name your own server in `backends` and pass its variables
app-not-restored = the application did not work again after `reset` and a restart; make `reset` empty its queues, or run the remaining checks with --only
app-left-group = the process that listens is outside the process group of `command`, so it cannot be paused or killed; start it without timeout, setsid, a daemon or a container
app-shared-database = several schemas ran in one database, so each application sees the tables of the last; make them variants with a managed database or an address each
app-backend-unused = the application has not connected to the { $name } in its variables; if it has another address in its source, faults and traces miss that server
app-progress-warming = warming up the application, for up to { $count } s
app-not-warm = the JVMs of the application were still compiling after a warm-up of { $count } s, so its first trials are slower; raise `server-warmup`
app-items-ran-out = all { $count } items were used, so later buyers may have found no stock; add a think time, or use an open-loop load
app-users-ran-out = all { $count } users had bought the hot item, so later requests were rejected and the rate is too high; add users
app-replay-users-shared = the log has { $count_keys } keys, but there are only { $count } users: its rarer keys share a quota with others, so more requests are limited; add users
app-replay-keys-shared = { $file } has { $count_keys } keys, but a trial of { $workload } has at most { $count }: its rarer keys are merged with others, which adds contention
app-replay-keys-unused = the keys of { $file } have no effect, because the request of { $workload } has no { $variable }
app-replay-work = `work` in { $file } has no effect on an application, which takes its own time for each request; remove it
app-replay-hot-item = the keys of { $file } choose the items, so `hot-item` only implies `stock: auto`; to send all requests to one item, remove `key`
app-replay-sold-out = with `stock: { $count_stock }`, { $count }% of the requests in { $file } find their item sold out, which is usually less work than a sale; remove `stock` to supply each item for most of its requests

## Statements

app-schema-failed = the schema { $path } failed: { $error }
app-schema-without-client = could not load { $path } as one query: { $error }. For a dump and for line numbers, install the server's client (mariadb, mysql or psql); with TLS, a ceiling or `urls`, run that client as a `command` in `schema`
app-schema-empty = the `schema` directory { $path } has no .sql file; for other migrations, run their tool as a `command` in `schema`
app-schema-command-failed = the `schema` command `{ $name }` { $what }; see { $path }
app-schema-command-late = `{ $name }` in `schema` did not end within `start-timeout`; raise that, or see { $path }
app-schema-needs-database = { $why }. To create that database, add to `app`: { $line }
app-schema-statement-callback = { $path } is a callback for each statement, which only Flyway can run; run Flyway as a `command` in `schema`
app-other-database = { $place } selects or changes the database `{ $name }` of { $backend } at { $address }, but the address gives only `{ $own }`. Nothing was run. Remove the other name there; or, if the data of that database may be lost, set in `app`: { $line }
app-any-database = { $place } can reach any database of { $backend } at { $address }, but the address gives only `{ $own }`. Nothing was run. Limit it to that one; or, if the data of all may be lost, set in `app`: { $line }
app-statement-failed = a statement of `{ $option }` failed: { $error }
app-two-columns = `{ $option }` must select two columns, the item first, and selects { $count }
app-stock-not-a-number = `remaining` must give a number, and gave "{ $value }"

## The probe

app-probe-failed = the probe of instance { $name } failed: { $why }
app-login-failed = request { $count } of `login` failed for the user { $name }: { $why }
app-step-rejected = its reply is an error, or does not match `expect`; check the request, and that `each-user` creates the user
app-step-no-value = its reply has no value for `{ $name }`; correct the request or `capture`
app-probe-no-stock = `each-item` created item { $count_item } with one unit, and `remaining` does not show that unit
app-probe-early-order = `orders` shows an order for a new item; it must select one row of item and user for each order
app-probe-no-reply = its request got no reply
app-probe-no-rule = the reply must match `{ $option }`, and matches no rule
app-probe-other-rule = the reply must match only `{ $option }`, and matches: { $names }
app-probe-no-order = the reply matches `sold`, and `orders` shows no order. Correct the query or the rule, or raise `settle` if orders are queued
app-probe-other-order = `orders` must show one row for the buyer, with the value of `user` in its second column
app-probe-not-deducted = one unit was sold, and `remaining` does not show 0. Correct the query, or raise `settle` if the stock is updated later
app-probe-sold-too-wide = `sold` also matches the reply to a buyer who got no order; add a condition on the body
app-probe-no-rebuild = no statement matched `rebuild` after `expire` had run; correct one of them
app-probe-rebuilds = a request that ran alone matched `rebuild` { $count } times; narrow the pattern to one statement
app-probe-not-cached = a statement matched `rebuild` although the entry was fresh; narrow the pattern, or check that the reply is cached

## Rate limiters and caches

limit-not-tested = no user asked two instances clearly more often than the quota allows; raise the load, or lower `active-users`
cache-rebuilt-often = one expiry was followed by { $count } rebuilds, with a limit of { $count_limit }
cache-not-tested = no rebuild had readers on two instances; raise the load
# Also a literal in the code.
requirement-lock-out = A user who has quota left must be admitted
limit-per-user = for each user
limit-per-address = for each address
limit-for-everyone = for everyone together
limit-for-all-users = for all users from this address
limit-on-each-instance = { $what } on each instance
limit-declared = { $count } at once and { $count_limit } in { $count_window }, { $what }
limit-of-all = of all users together
limit-of-user = of user { $name }
limit-excess = { $count } requests { $what } were admitted within { $count_ms } ms, where the quota allows { $count_allowed }
limit-shortfall-at-once = a request { $what } was limited after only { $count } of the first { $count_limit }
limit-shortfall = a request { $what } was limited with only { $count } of { $count_limit } used in the previous { $count_ms } ms
limit-run-too-short = more than the quota was admitted, and the trial is too short to rule out the edge of a window; raise `measure` to three windows, or use `lockbench audit`
limit-no-readmission = no limited user was due to be admitted again; raise `measure` to three windows
limit-refill-never = then none within { $count_time }
limit-refill-once = then { $count } more { $count_time } after the first request
limit-refill-sliding = then each again { $count_time } after it was admitted
limit-refill-gradual = then one every { $count_time }
limit-refill-weighted = then after a pause one every { $count_time }
limit-steps = then { $count } more every { $count_time }
limit-steps-from-first = then { $count } every { $count_time } from the first request
limit-steps-each-second = then { $count } at each full second
limit-steps-by-clock = then { $count } at each full { $count_time } of the clock
limit-steps-common = then { $count } every { $count_time } at the same time for all
limit-steps-own = then { $count } every { $count_time } at a time that differs between users
# Also a literal in the code.
requirement-stale-read = A reader must see an acknowledged update within the allowed time
cache-stale = a reader still got an old value { $count_ms } ms after version { $count } was acknowledged, and `stale-for` allows { $count_allowed } ms
cache-update-not-read = no update was acknowledged and then read on two instances after `stale-for`; raise `measure` or the load
app-probe-update-failed = the reply to `update` is an error, or does not match its `expect`
app-probe-no-version = `update` wrote version { $count } before the first read of an item, and `value` does not find it in the reply; correct one of them
trace-reply-rejected = the application rejects the request
limit-none-admitted = no request was admitted; check the rules `admitted` and `limited`, or clear the quota in `reset`

## Invariants

# Also a literal in the code.
requirement-broken-invariant = The queries of `never` must return no row
invariant-broken = `{ $name }` returns { $rows } for item { $count_item } (done: { $done })
invariant-broken-in-doubt = `{ $name }` returns { $rows } for item { $count_item } (done: { $done }; outcome unknown: { $unknown })
invariant-no-race = `{ $name }` and `{ $other }` never overlapped on two instances while one of them changed their item; raise the load or `measure`, or use `lockbench audit`
invariant-one-instance = only one instance had a request that was done; check the replies, `clients.agents` and `urls`
invariant-unsettled = the data that `never` reads kept changing after the last request; lower the load, raise `settle`, or stop the job that writes it
invariant-no-item = `{ $name }` returned the row { $rows }, which does not begin with its item; select the item as the first column
invariant-no-number = `{ $name }` must read a number, and read { $rows }; correct its command
invariant-probe-new-item = an invariant fails for a new item, before any request; correct its query or `each-item`: { $what }
invariant-probe-in-sequence = an invariant fails although the requests came one after another, so this is a mistake in the query or a plain bug, and no race: { $what }
invariant-probe-unwritten = `{ $name }` reads nothing that the requests write, so it cannot fail; correct its tables, columns or key, or raise `settle` if the writes are queued
invariant-probe-reply = a reply to `{ $name }` must match exactly one of `done`, `refused` and `busy`, and matches { $count }
invariant-probe-never-done = no reply to `{ $name }` matched `done`, in any order of the requests; correct the request, its rules or `each-item`
invariant-probe-no-limit = no request was refused, and an item still changed after { $count } of them, so its limit would not be tested; give it less in `each-item`, raise `per-item`, or remove `refused` if there is no limit
invariant-step-failed = step { $count } of `{ $name }` failed: { $why }
invariant-only-steps-write = no request wrote what `never` reads, except in its `steps`; make the step that writes the `request`
invariant-database-lock = a database lock on { $name }
invariant-limit-untested = no requests overlapped on two instances while an item reached its limit; raise the load or `measure`, or use `lockbench audit`
