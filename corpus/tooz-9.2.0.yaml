# The etcd lock of tooz, with its heartbeat thread.
# defect acquire.after-error: only a successful release takes a lock from the heartbeat, so a failed one leaves it renewed.
# missed renewal.continues: a stalled release holds a mutex that the heartbeat needs, so the client's other locks expire.
name: tooz-9.2.0
strategies:
  - external:
      command: [corpus/python/run, with_tooz.py, tooz==9.2.0, etcd3gw==2.8.0, tenacity==9.2.1]
      backend: etcd
      renews: true
      objects: [/tooz/locksKEY]
      start-timeout: 10m
