// An acquire whose reply is lost is sent again by ioredis, and is then blocked by its own entry.

import { Redis } from "ioredis";
import { Mutex, Semaphore } from "redis-semaphore";
import { loseReply, startRedis } from "../node-redlock/servers.mjs";

const options = { lockTimeout: 60000, acquireTimeout: 3000 };
for (const [kind, granted] of [["mutex", "+OK\r\n"], ["semaphore", ":1\r\n"]]) {
  const { path } = await startRedis();
  // Without CLIENT SETINFO, the first OK is that of the lock.
  const redis = new Redis(loseReply(path, granted), { disableClientInfo: true });
  const lock = kind === "mutex" ? new Mutex(redis, "key", options) : new Semaphore(redis, "key", 1, options);
  const acquired = await lock.tryAcquire();
  await lock.release();
  const left = await redis.pttl(`${kind}:key`);
  console.log(`${kind}: the only client acquired: ${acquired}. After its release, the key has ${left} ms.`);
}
process.exit();
