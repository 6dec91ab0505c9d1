CREATE TABLE IF NOT EXISTS goods (
  id BIGINT PRIMARY KEY,
  stock INT NOT NULL
);

-- A unique key on (goods_id, user_id) would stop duplicate orders. It is left out, so that the mistakes show.
CREATE TABLE IF NOT EXISTS orders (
  id BIGINT AUTO_INCREMENT PRIMARY KEY,
  goods_id BIGINT NOT NULL,
  user_id BIGINT NOT NULL,
  INDEX (goods_id, user_id)
);

CREATE TABLE IF NOT EXISTS queued_orders (
  goods_id BIGINT,
  user_id BIGINT,
  PRIMARY KEY (goods_id, user_id)
);
