name: pull request
strategies:
  - app: &shop
      command: [python, shop/shop.py, "{{port}}"]
      env: { REDIS_URL: "{{redis.url}}", DATABASE_URL: "{{mysql.url}}" }
      schema: shop/schema.sql
workloads:
  - http-sale:
      request: POST /buy?item={{item}}&user={{user}}
      sold: { status: 200 }
      refused: { status: 409 }
      busy: { status: 429 }
      each-item: INSERT INTO goods VALUES ({{item}}, {{stock}})
      remaining: SELECT id, stock FROM goods
      orders: SELECT goods_id, user_id FROM orders
lock: { lease: 10s }
clients: { instances: 2, workers: 4 }
warmup: 500ms
measure: 2s
budget: 1m
variants:
  base:
    strategies:
      - app: { <<: *shop, command: [python, base/shop/shop.py, "{{port}}"], schema: base/shop/schema.sql }
  candidate: {}
gates:
  - versus: { variant: base }
    served: -10%
    hold.p50: +10%
    cost.round-trips: +5%
