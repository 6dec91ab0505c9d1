// A Semaphore expires the other holders by the caller's lockTimeout, and not by their own.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { Semaphore } from "redis-semaphore";
import { startRedis } from "../node-redlock/servers.mjs";

const redis = new Redis((await startRedis()).path);
const a = new Semaphore(redis, "key", 1, { lockTimeout: 60000 });
await a.acquire();
await sleep(1500);
for (const lockTimeout of [60000, 1000]) {
  const b = new Semaphore(redis, "key", 1, { lockTimeout, acquireAttemptsLimit: 1 });
  const acquired = await b.tryAcquire();
  console.log(`A holds the only permit: ${a.isAcquired}. B, with lockTimeout ${lockTimeout}: ${acquired}.`);
}
process.exit();
