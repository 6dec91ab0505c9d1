# Each `config` gives the `settings` that start on `line`, or an `error`. No error may contain "hush".
- config: "threads: [${SET}, ${SET:2}, ${UNSET:3}, ${UNSET:-1}, ${UNSET:${SET}}]\nname: ${UNSET}"
  settings: "threads: [7, 7, 3, 1, 7]\nname: ${UNSET}"
- config: &lenient |
    %YAML 1.1
    ---
    clusterServersConfig:
      nodeAddresses: [
      "redis://a:1",
      ]
      password: {{ templated }}
      timeout: !!int 1
      timeout: 2
    codec: !<org.redisson.codec.Kryo5Codec> {}
    nettyHook: !!org.redisson.client.DefaultNettyHook {}
    singleServerConfig: null
  settings: *lenient
- config: |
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
  line: 10
  settings: "singleServerConfig:\n  clientName: shop-prod\n  dnsMonitoringInterval: -1\n"
- config: "spring: { a: 1 }\nspring:\n  redis.redisson.config: |\n\n    threads: 1\n"
  line: 5
  settings: "threads: 1\n"
- config: "app:\n  redisson:\n    config: 'threads: 1'"
  line: 3
  settings: "threads: 1"
- path: application.properties
  config: |
    ! The last line of a comment may end in a backslash. \
    spring.application.name = \u5546\u5e97
    spring.redis.redisson.config=singleServerConfig:\n\
    \u0020\u0020clientName: ${spring.application.name}\n\
        \ \ timeout\: ${SET}
  line: 3
  settings: "singleServerConfig:\n  clientName: 商店\n  timeout: 7"
- config: |
    spring.profiles.active=prod
    #---
    spring.config.activate.on-profile=prod
    spring.redis.redisson.config=\
      threads: 1
    #---
    spring.config.activate.on-profile=dev
    spring.redis.redisson.config=threads: 2
  line: 5
  settings: "threads: 1"
- path: a.properties
  config: "\nspring.redis.redisson.config=classpath:redisson.yaml"
  error: "a.properties:2: the Redisson settings are in redisson.yaml; set `config` to the path"
- config: "spring.redis.redisson.file: classpath:conf/redisson-${UNSET:dev}.yml"
  error: "team.yml:1: the Redisson settings are in conf/redisson-dev.yml"
- config: "spring.redis.redisson.file: hush"
  error: "team.yml:1: the Redisson settings are in another file"
- config: "spring.redis.password=hush"
  error: "team.yml: no `spring.redis.redisson.config` block"
- config: "spring: { redis: { password: hush } }"
  error: "team.yml: no `spring.redis.redisson.config` block"
- config: "redisson:\n  threads: 1\n  singleServerConfig:\n    password: hush"
  error: "team.yml:4: the Redisson settings are under `redisson`"
- config: "app:\n  lock:\n    clusterServersConfig: {}"
  error: "under `app.lock`, where only an application's own code reads them; save them as a YAML file with `clusterServersConfig`"
- config: "quarkus.redisson.single-server-config.password=hush"
  error: "team.yml:1: the Redisson settings are under `quarkus.redisson`"
- config: "single-server-config: { password: hush }"
  error: "team.yml:1: Redisson does not read its settings in this form"
- config: "singleServerConfig.password=hush"
  error: "team.yml:1: Redisson does not read its settings in this form"
- config: "redis: { host: a, password: hush }"
  error: "team.yml:1: `redis` is not a Redisson setting"
- config: "spring.redis.redisson.config: { threads: 1 }"
  error: "team.yml:1: Spring reads `redisson.config` only as text"
- config: "spring.redis.redisson.config: |\n  singleServerConfig:\n    password: *hush"
  error: "team.yml:3: invalid YAML"
- config: "hush"
  error: "team.yml:1: expected YAML keys"
- config: "singleServerConfig: hush"
  error: "team.yml:1: `singleServerConfig` must contain keys"
- config: "singleServerConfig: {}\nclusterServersConfig: {}"
  error: "team.yml:2: `clusterServersConfig` is a second server section"
- config: "threads: 1\n---\nthreads: 2"
  error: "team.yml:3: a second YAML document"
- config: "# Empty."
  error: "team.yml: no Redisson settings"
- config: |
    spring: { profiles: dev, redis.redisson.config: "threads: 1" }
    ---
    spring: { profiles: prod, redis.redisson.config: "threads: 2" }
  error: "team.yml: no active profile has a Redisson block"
- config: |
    spring: { redis.redisson.config: "threads: 1" }
    ---
    spring: { profiles: "!dev", redis.redisson.config: "threads: 2" }
  error: "team.yml:3: cannot tell whether this profile is active"
