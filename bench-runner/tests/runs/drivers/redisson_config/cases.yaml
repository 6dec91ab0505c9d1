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
      clientName: ${unset.name:classes}
      nameMapper: { class: org.redisson.api.DefaultNameMapper }
    nettyHook: !!org.redisson.client.DefaultNettyHook {}
- client: json
  config: '{ "singleServerConfig": { "clientName": "json", "retryInterval": 100 }, "threads": 2 }'
- client: shop-prod
  config: |
    spring:
      application.name: shop
      profiles: { active: "${UNSET:prod}" }
    version: @project.version@
    ---
    spring.config.activate.on-profile: staging, prod
    spring.data:
      redis.redisson:
        config: |
          singleServerConfig:
            clientName: ${spring.application.name:other}-prod
            dnsMonitoringInterval: ${UNSET:-1}
    ---
    spring:
      profiles: dev
      redis: { redisson: { config: "singleServerConfig: { clientName: dev }" } }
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
- error: "team.yml:8: `timeuot` is unknown"
  config: |
    # An error in a block has the line of the file.
    spring:
      redis:
        redisson:
          config: |

            singleServerConfig:
              timeuot: hush
- error: "team.yml:3: invalid YAML"
  config: |
    spring.redis.redisson.config: |
      singleServerConfig:
        password: *hush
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
- error: "team.yml:1: `masterSlaveServersConfig` does not match the backend; set `backend: redis-replicated`"
  config: "masterSlaveServersConfig: {}"
- error: "team.yml:2: `clusterServersConfig` is a second server section"
  config: "singleServerConfig: {}\nclusterServersConfig: {}"
- error: "team.yml:3: a second YAML document"
  config: "threads: 1\n---\nthreads: 2"
- error: "team.yml: no Redisson settings"
  config: "# Empty."
- error: "team.yml: no `spring.redis.redisson.config` block"
  config: "spring: { redis: { password: hush } }"
- error: "team.yml:1: the Redisson settings are in another file; set `config` to that file"
  config: "spring.redis.redisson.file: classpath:hush.yml"
- error: "team.yml:1: Spring reads this block only as text"
  config: "spring.redis.redisson.config: { threads: 1 }"
- error: "team.yml: no active profile has a Redisson block"
  config: |
    spring: { profiles: dev, redis.redisson.config: "threads: 1" }
    ---
    spring: { profiles: prod, redis.redisson.config: "threads: 2" }
- error: "team.yml:3: cannot tell whether this profile is active"
  config: |
    spring: { redis.redisson.config: "threads: 1" }
    ---
    spring: { profiles: "!dev", redis.redisson.config: "threads: 2" }
