// In version 4, one failed `extend` request deletes the lock, although its lease has not ended.

import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import { startRedis } from "./servers.mjs";

const Redlock = createRequire(import.meta.url)("redlock4");

const { path } = await startRedis();
const [admin, a, b] = [new Redis(path), new Redlock([new Redis(path)]), new Redlock([new Redis(path)])];
const lock = await a.lock("key", 60000);

// The server is out of memory for one request.
await admin.config("SET", "maxmemory", "1");
a.once("clientError", (/** @type {Error} */ error) => {
  console.log(`A's extend request: ${error.message}`);
  admin.config("SET", "maxmemory", "0");
});
let extension = "still running";
lock.extend(60000).then(
  () => (extension = "done"),
  () => (extension = "failed"),
);
await sleep(500);
const other = await b.lock("key", 60000).catch(() => null);
console.log(`B: ${other ? "acquired the lock" : "denied"}`);
console.log(`A's lease ends in ${lock.expiration - Date.now()} ms, and its extend is ${extension}.`);
process.exit();
