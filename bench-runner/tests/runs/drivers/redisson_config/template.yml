# The keys of the widely copied Redisson 3 template.
singleServerConfig:
  address: "redis://${REDIS_HOST:127.0.0.1}:${REDIS_PORT}"
  database: 3
  password: hush-team
  clientName: template
  retryAttempts: 3
  retryInterval: 1500
  timeout: 3000
  connectTimeout: 10000
  idleConnectionTimeout: 10000
  pingTimeout: 1000
  reconnectionTimeout: 3000
  failedAttempts: 3
  connectionMinimumIdleSize: 2
  connectionPoolSize: 64
  subscriptionsPerConnection: 5
  subscriptionConnectionMinimumIdleSize: 1
  subscriptionConnectionPoolSize: 50
  dnsMonitoringInterval: 5000
  pingConnectionInterval: 0
  keepAlive: false
  tcpNoDelay: true
  sslEnableEndpointIdentification: true
  sslProvider: "JDK"
  sslTruststore: null
  sslKeystorePassword: hush-store
threads: 0
nettyThreads: 0
lockWatchdogTimeout: 30000
codec: !<org.redisson.codec.JsonJacksonCodec> {}
transportMode: "EPOLL"
