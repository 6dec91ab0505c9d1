### Validation errors in `backends`.

usage-remove-this-lockbench-cannot = remove this; lockbench cannot apply it
usage-give-certificates-as-pem = give the certificates as PEM files in tls: {"{"} ca: FILE, cert: FILE, key: FILE {"}"} beside `address`
usage-options-of-address-do = the options of the address do not start with a question mark
usage-write-host-port-database = write host:port/database?name=value&name=value
usage-this-jdbc-url-does = this JDBC URL does not name a server of `{ $value }`
usage-write-jdbc-host-database = write jdbc:{ $scheme }://host:{ $value }/database
usage-address-loses-tls = another client would try TLS with this address, but lockbench would send the login and the data in plain text
usage-state-sslmode = add sslmode=verify-full to the address, or sslmode=disable if the server has no TLS
usage-address-has-several-hosts = the address has several hosts; give only the primary
usage-address-has-no-database = the address has no database; add its name after the port
usage-write-true-or-false = write true or false
usage-remove-this-lockbench-negotiates = remove this; lockbench negotiates TLS 1.2 or 1.3
usage-lockbench-reaches-mysql-only = lockbench reaches MySQL only over TCP
usage-write-user-password-tcp = write user:password@tcp(host:3306)/database
usage-address-has-tls-files = the address has TLS files but no sslmode: add verify-full
usage-write-disable-verify-ca = write disable, verify-ca or verify-full
usage-connection-string-is-malformed = the connection string is malformed
usage-write-name-value-name = write name=value name=value, with single quotes around a value that has a space
usage-address-is-not-valid = the address is not a valid URL
usage-give-database-as-path = give the database as the path: redis://host:6379/3
usage-one-that-is-not = one that is not name=value
usage-address-has-malformed-option = the address has a malformed option
usage-option-does-not-apply = the option { $what } does not apply to this address
usage-these-options-do-not = these options do not apply to this address: { $what }
usage-write-name-value-name-value = write ?name=value&name=value, and %26 for an & in a value
usage-text-after-colon-is = the text after the colon is not a port from 1 to 65535; if it is a password, the host is missing after it
usage-address-has-no-host = the address has no host
usage-address-has-invalid-host = the address has an invalid host name
usage-has-no-port-from = { $host } has no port from 1 to 65535
usage-is-not-on-this = { $shown } is not on this host and has no ceiling
usage-set-limits-that-its = set the limits that its owner allows: {"{"} address: .., ceiling: {"{"} operations: 20000/s, connections: 200 {"}"} {"}"}
usage-a-backend = a backend
usage-backend-is-either-managed = a backend is either managed or has an address
usage-this-key-does-not = this key does not apply to a managed server
usage-ceiling-needs-both-operations = a ceiling needs both `operations` and `connections`
usage-unsupported-syntax-in-variable = unsupported syntax in a variable reference
usage-write-name-or-name = write ${"{"}NAME{"}"} or ${"{"}NAME:-default{"}"}, without nesting
usage-environment-variable-is-not = the environment variable `{ $reference }` is not set
usage-managed-server-has-no = a managed server has no authentication
usage-remove-this-directive = remove this directive
usage-a-directive = a directive
usage-one-value = one value
usage-a-path = a path
usage-a-string = a string
usage-unix-socket-has-no = a Unix socket has no TLS
usage-check-tls-block-paths = check the `tls` block; paths are relative to the current directory
usage-expected-tcp-addresses-with = expected TCP addresses with the same scheme, credentials and options, and without a database
usage-write-managed-or-address = write `managed`, or {"{"} address: redis://127.0.0.1:7000 {"}"}
usage-external-redis-replicated-needs = an external redis-replicated needs `sentinels` and `master`, and no `address`
usage-this-is-not-name = this is not the name of a master
usage-witness-is-server-under = the witness is the server under test
usage-resource-store-must-be = the resource store must be isolated from the lock's load and faults; use another server, or omit it to start a managed one
usage-this-server-is-already = this server is already a node of the quorum
usage-quorum-nodes-must-be = quorum nodes must be independent; use a separate server for each node
usage-write-managed-persistence-none = write managed: {"{"} persistence: none {"}"} or address: redis://127.0.0.1:6379
usage-write-managed-nodes-5 = write managed: {"{"} nodes: 5 {"}"}, or a list of addresses: [redis://127.0.0.1:7001, redis://127.0.0.1:7002, redis://127.0.0.1:7003]
usage-quorum-has-to-nodes = a quorum has { $least } to { $most } nodes, this one has { $value }
usage-quorum-is-either-managed = a quorum is either managed or has a list of addresses
usage-quorum-needs-more-than = a quorum needs more than one server
usage-each-node-in-list = each node in the list must be an address
usage-quorum-of-nodes-tolerates = a quorum of { $nodes } nodes tolerates no more failures than one of { $less }
usage-write-or-nodes = write { $count } or { $count2 } nodes
usage-write-redis-user-password = write redis://user:password@host:6379, rediss:// for TLS, or unix:///path
usage-is-neither-managed-nor = { $backend } is neither managed nor has an address
usage-write-managed-or-see = write `managed`, or see docs/servers.md for external servers
usage-write-managed-nodes-or = write managed: {"{"} nodes: { $value } {"}"} or address: { $value2 }
usage-address-must-start-with = the address must start with { $scheme }:// or be host:port
usage-user-and-password-go = the user and the password go before the host, or beside `address`
usage-timeouts-and-pools-are = timeouts and pools are options of the strategy (see `lockbench explain STRATEGY`)
usage-remove-it = remove it; { $what }
usage-write-disabled-required-or = write DISABLED, REQUIRED or VERIFY_IDENTITY
