CREATE TABLE IF NOT EXISTS wallets (id BIGINT PRIMARY KEY, balance INT NOT NULL);
CREATE TABLE IF NOT EXISTS payments (id BIGINT PRIMARY KEY, state VARCHAR(10) NOT NULL DEFAULT 'open');

-- A unique key on payment_id would stop a second effect. It is left out, so that the mistakes show.
CREATE TABLE IF NOT EXISTS effects (payment_id BIGINT NOT NULL, kind VARCHAR(10) NOT NULL);
