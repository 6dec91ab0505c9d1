import express from "express";
import { rateLimit } from "express-rate-limit";
import Redis from "ioredis";
import { RedisStore } from "rate-limit-redis";

const redis = new Redis(process.env.REDIS_URL).on("error", console.error);
const store = (prefix) => new RedisStore({ prefix, sendCommand: (...words) => redis.call(...words) });
const limiter = (store, limit, seconds) =>
  rateLimit({ store, limit, windowMs: seconds * 1000, keyGenerator: (request) => request.query.user });

const [long, short] = [store("long:"), store("short:")];
const routes = {
  "/right": limiter(store("right:"), 10, 4),
  "/twice": [limiter(store(), 1000, 4), limiter(store(), 10, 4)],
  "/too-long": limiter(long, 10, 4),
  "/daily": limiter(long, 500, 86400),
  "/too-short": limiter(short, 10, 3600),
  "/login": limiter(short, 5, 900),
};
const app = express();
for (const [path, limiters] of Object.entries(routes)) {
  app.get(path, limiters, (_, reply) => reply.send("ok"));
}
app.listen(process.env.PORT, "127.0.0.1");
