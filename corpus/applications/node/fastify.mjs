import rateLimit from "@fastify/rate-limit";
import fastify from "fastify";
import Redis from "ioredis";

const redis = new Redis(process.env.REDIS_URL, { maxRetriesPerRequest: 1 }).on("error", console.error);
const app = fastify();
await app.register(rateLimit, { redis, max: 10, timeWindow: 4000, keyGenerator: (request) => request.query.user });
app.get("/right", () => "ok");
app.get("/exceeding", { config: { rateLimit: { continueExceeding: true } } }, () => "ok");
await app.listen({ host: "127.0.0.1", port: Number(process.env.PORT) });
