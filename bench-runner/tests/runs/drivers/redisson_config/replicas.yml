  # The keys that the sections with replicas share.
  clientName: replicas
  retryInterval: 1500
  failedSlaveReconnectionInterval: 3000
  failedSlaveCheckInterval: 60000
  password: null
  loadBalancer: !<org.redisson.connection.balancer.RoundRobinLoadBalancer> {}
  masterConnectionMinimumIdleSize: 2
  slaveConnectionMinimumIdleSize: 2
  slaveSubscriptionConnectionMinimumIdleSize: 1
  slaveSubscriptionConnectionPoolSize: 50
  readMode: "SLAVE"
  subscriptionMode: "SLAVE"
