# Does my application oversell?
# A template for a flash sale over HTTP. Fill in your command, request and tables; see docs/applications.md.
#   lockbench audit FILE --allow-exec    look for races, and explain them; about a minute
#   lockbench run FILE --allow-exec      measure throughput and latency; about 2 minutes
name: flash sale
strategies:
  - app:
      # lockbench starts Redis, MySQL and two instances of this command. The variables select the servers.
      command: [java, -jar, target/shop.jar, "--server.port={{port}}"]
      env:
        SPRING_DATA_REDIS_HOST: "{{redis.host}}"
        SPRING_DATA_REDIS_PORT: "{{redis.port}}"
        SPRING_DATASOURCE_URL: "{{mysql.jdbc}}"      # or postgres.jdbc, and so on
        SPRING_DATASOURCE_USERNAME: "{{mysql.user}}"
        SPRING_DATASOURCE_PASSWORD: "{{mysql.password}}"
      # allow: ["localhost:9092"]                    # what it may reach besides these servers
      schema: schema.sql                             # a dump or migrations; omit it if the application creates its tables
      # redirect: { "localhost:6379": redis }        # for an address in its source
      # For running instances, replace all of the above, and give their servers in `backends`:
      # urls: ["http://127.0.0.1:8080", "http://127.0.0.1:8081"]

workloads:
  - http-sale:
      request: "POST /seckill?item={{item}}&user={{user}}"
      # json: { goodsId: "{{item}}" }                # or form
      # users: users.csv                             # a header row, as in user,token; each column is a variable
      # login: [{ request: "POST /login?user={{user}}" }]
      # headers: { Authorization: "Bearer {{token}}" }

      # What a reply means, by its status, by text that it contains, or by a JSON field. Any other reply is unknown.
      sold: { $.code: 0 }
      refused: { $.code: [40001, 40002] }            # sold out, or already ordered
      # busy: { status: 429 }                        # a lock timeout or a rate limit

      # lockbench creates the items, each with 5 units for 10 buyers, and reads what was stored.
      reset: [DELETE FROM orders, DELETE FROM goods]
      each-item:
        - "INSERT INTO goods (id, stock) VALUES ({{item}}, {{stock}})"
        # - redis: "SET stock:{{item}} {{stock}}"
      remaining: SELECT id, stock FROM goods         # or { redis: "GET stock:{{item}}" }
      orders: SELECT goods_id, user_id FROM orders   # one row for each order
      per-user: 1                                    # omit it if a user may order an item again
      # settle: 30s                                  # if orders are queued

lock: { lease: 10s }                                 # the lease of the application's lock, for timing faults

# Only `run` uses the rest.
load:
  - constant: { rate: 100/s, arrivals: poisson }
# faults: [none, pause-client: { point: before-write, for: 1.5x lease }]
measure: 10s
trials: 3
gates:
  - violations == 0 where fault == none
