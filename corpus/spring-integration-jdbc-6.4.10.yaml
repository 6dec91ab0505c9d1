# JdbcLockRegistry of Spring Integration, with DefaultLockRepository and HikariCP.
# defect lease.clock: it writes and compares CREATED_DATE with the client's clock.
# defect lease.crash: a client that goes silent before its COMMIT keeps the row locked, whatever the lease.
# defect acquire.timeout: a statement waits for a locked row without a timeout, and is repeated past the deadline.
# missed release.truthful: a release whose COMMIT loses its reply is repeated, and then reports an expiry.
name: spring-integration-jdbc-6.4.10
strategies:
  - external:
      command: [corpus/java/run, WithJdbcLockRegistry]
      backend: mysql
      outlives-session: true
      one-lease: true
      start-timeout: 10m
