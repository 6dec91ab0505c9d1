# aioredlock, with its default of three attempts for each call.
# defect quorum.minority: it waits for every node, without a timeout.
# defect release.truthful: the script reports success if the key is gone.
# defect renewal.lost: a renewal sets the key if it is gone.
# defect renewal.continues: watchdogs are stored by key, so a late release cancels that of the client's next holder.
name: aioredlock-0.7.3
strategies:
  - external:
      command: [corpus/python/run, with_aioredlock.py, aioredlock==0.7.3, aioredis==1.3.1, setuptools==80.9.0]
      backend: redis-quorum
      renews: true
      tries-once: true
      start-timeout: 10m
