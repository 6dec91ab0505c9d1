// Version 5 counts the lease from the first attempt, so `using` never renews a lock it waited a lease for.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import Redlock from "redlock";
import { startRedis } from "./servers.mjs";

const { path } = await startRedis();
const [a, b] = [new Redlock([new Redis(path)]), new Redlock([new Redis(path)])];

for (const wait of [0, 3000]) {
  const key = `wait-${wait}`;
  if (wait > 0) await b.acquire([key], wait);
  const routine = async (/** @type {import("redlock").RedlockAbortSignal} */ signal) => {
    await sleep(3000);
    const other = await b.acquire([key], 1, { retryCount: 0 }).catch(() => null);
    console.log(`A waited ${wait} ms, and has been in \`using\` for 3 s with a lease of 2 s.`);
    console.log(`  A's signal: ${signal.error?.message ?? "not aborted"}`);
    console.log(`  B: ${other ? "acquired the lock" : "denied"}`);
  };
  await a.using([key], 2000, { retryCount: 50 }, routine).catch((error) => console.log(`  A: ${error}`));
}
process.exit();
