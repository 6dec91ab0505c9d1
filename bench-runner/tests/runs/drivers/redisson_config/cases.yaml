# Each `config` gives a client with the name `client`, or an `error`. `only` limits a case to some
# versions. No reply or log may contain "hush".
- client: own-codec
  config: |
    singleServerConfig: { clientName: own-codec, password: '${UNSET}' }
    codec: { class: com.example.TeamCodec }
    transportMode: KQUEUE
- client: classes
  config: |
    ---
    singleServerConfig:
      clientName: classes
      nameMapper: { class: org.redisson.api.DefaultNameMapper }
    nettyHook: !!org.redisson.client.DefaultNettyHook {}
- client: json
  config: '{ "singleServerConfig": { "clientName": "json", "retryInterval": 100 }, "threads": 2 }'
- client: jitter
  only: [3.52.0, 4.8.0]
  config: &jitter |
    singleServerConfig:
      clientName: jitter
      retryDelay: !<org.redisson.config.EqualJitterDelay> { baseDelay: PT1S, maxDelay: PT2S }
- error: "team.yml:3: `retryDelay` needs a later Redisson than VERSION; set `version` to your release, such as 3.52.0"
  only: [3.19.0, 3.30.0]
  config: *jitter
- client: top-level
  only: [4.8.0]
  config: &top-level |
    singleServerConfig: { clientName: top-level }
    password: hush
    tcpNoDelay: true
- error: "team.yml:3: `tcpNoDelay` needs a later Redisson than VERSION; set `version` to your release, such as 4.0.0"
  only: [3.19.0, 3.30.0, 3.52.0]
  config: *top-level
- error: "team.yml:3: `passwd` is unknown to Redisson VERSION"
  config: |
    singleServerConfig:
      retryInterval: 100
      passwd: hush
- error: "team.yml:4: `timeuot` is unknown"
  config: "\n\nsingleServerConfig:\n  timeuot: hush"
- error: "team.yml:1: this key is unknown"
  config: "singleServerConfig: { password: a,hush }"
- error: "team.yml:1: `timeout` has a value that Redisson VERSION rejects"
  config: "singleServerConfig: { timeout: hush }"
- error: "team.yml:1: `retryInterval` has a placeholder without a value"
  config: "singleServerConfig: { retryInterval: '${UNSET}' }"
- error: "team.yml:1: `nameMapper` names a class that Redisson VERSION does not have"
  config: "singleServerConfig: { nameMapper: !<com.example.hush.Mapper> {} }"
- error: "team.yml:1: `checkLockSyncedSlaves` belongs at the top level"
  config: "singleServerConfig: { checkLockSyncedSlaves: false }"
- error: "team.yml:1: `retryAttempts` belongs in the server section"
  config: "retryAttempts: 1"
- error: "team.yml:1: `readMode` belongs to another kind of server section"
  config: "singleServerConfig: { readMode: MASTER }"
