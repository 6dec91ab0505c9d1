address-options-ignored = backends.{ $name }: ignored these options, which concern only another client: { $options }
address-tls-unverified = backends.{ $name }: the connection is encrypted, but the address does not ask to verify the server's certificate; add `tls` with a `ca` beside it to verify it
address-tls-stricter = backends.{ $name }: the server's certificate and host name are verified, which is more than the address asks for; if that fails, add `tls` with a `ca` and a `server-name` beside it
replay-cut = the window of { $file } lasts { $length }, but measure is { $measure }: only its start is replayed; remove measure, or select the window with `hardest`
replay-keys-shared = { $file } has { $count_keys } keys, but { $workload } has `{ $name }: { $count }`: its rarer keys share a lock with others, which adds contention
plan-base-unchecked = { $path } was not checked, because ./base exists only during `run --base`
