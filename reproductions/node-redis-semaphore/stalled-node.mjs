// RedlockMutex waits for every node, and then reports success however long that took.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { RedlockMutex } from "redis-semaphore";
import { startNodes } from "../node-redlock/servers.mjs";

const nodes = await startNodes(3);
const connect = async (/** @type {number | undefined} */ commandTimeout) => {
  const clients = nodes.map(({ path }) => new Redis(path, { commandTimeout }).on("error", () => {}));
  await Promise.all(clients.map((client) => client.ping()));
  return clients;
};
const a = new RedlockMutex(await connect(undefined), "key", { lockTimeout: 2000, acquireTimeout: 1000 });
const b = new RedlockMutex(await connect(500), "key", { lockTimeout: 60000 });

const start = Date.now();
const acquire = async (/** @type {string} */ name, /** @type {RedlockMutex} */ lock) => {
  await lock.acquire();
  console.log(`${name} acquired the lock after ${Date.now() - start} ms.`);
};
console.log("One node of three stalls for 6 s. A has a lease of 2 s, and an acquire timeout of 1 s.");
nodes[0].stall(6000);
await Promise.all([acquire("A", a), sleep(3000).then(() => acquire("B, with a commandTimeout,", b))]);
console.log(`A.isAcquired: ${a.isAcquired}, B.isAcquired: ${b.isAcquired}`);
process.exit();
