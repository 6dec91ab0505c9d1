# JdbcLockProvider of ShedLock, with HikariCP.
# defect release.late: the UPDATE of a release has no owner check.
# defect release.delayed: the same.
# defect lease.clock: it compares lock_until with the client's clock.
# defect exclusion.keys: the documented table has names of 64 characters, compared without case.
# defect acquire.lost-reply: an INSERT whose reply is lost counts as a duplicate, and the UPDATE fails on its row.
# defect acquire.after-error: after a failed INSERT, the client assumes that the row exists.
name: shedlock-jdbc-6.9.2
strategies:
  - external:
      command: [corpus/java/run, WithShedLock]
      backend: mysql
      outlives-session: true
      tries-once: true
      verifies-release: false
      start-timeout: 10m
