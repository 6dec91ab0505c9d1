// One failed refresh loses the lock. Mutex and Semaphore leave the error unhandled, and refresh again only
// after 160% of the lease. RedlockMutex deletes the lock at once.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { Mutex, RedlockMutex, Semaphore } from "redis-semaphore";
import { startRedis } from "../node-redlock/servers.mjs";

/** @import { LockOptions } from "redis-semaphore" */

const { path } = await startRedis();
const [admin, redis] = [new Redis(path), new Redis(path)];
// Without this handler, Node.js ends the process.
process.on("unhandledRejection", (error) => console.log(`  unhandled rejection: ${error}`));

const kinds = {
  Mutex: (/** @type {LockOptions} */ options) => new Mutex(redis, "a", options),
  Semaphore: (/** @type {LockOptions} */ options) => new Semaphore(redis, "b", 1, options),
  RedlockMutex: (/** @type {LockOptions} */ options) => new RedlockMutex([redis], "c", options),
};
for (const [kind, create] of Object.entries(kinds)) {
  for (const refreshInterval of [undefined, 1500]) {
    console.log(`${kind}, lockTimeout 5000, refreshInterval ${refreshInterval ?? "by default"}`);
    const a = create({ lockTimeout: 5000, refreshInterval, onLockLost: () => console.log("  onLockLost") });
    await a.acquire();
    // The server rejects scripts until the first refresh has passed.
    await admin.acl("SETUSER", "default", "-evalsha");
    await sleep((refreshInterval ?? 4000) + 500);
    await admin.acl("SETUSER", "default", "+evalsha");
    await sleep(5500 - (refreshInterval ?? 4000));
    const b = create({ lockTimeout: 5000, acquireAttemptsLimit: 1 });
    console.log(`  after 6 s, A.isAcquired: ${a.isAcquired}, B acquired: ${await b.tryAcquire()}`);
    await Promise.all([a.release(), b.release()]);
  }
}
process.exit();
