// Version 5 compares its lease with the wall clock, so `using` stops renewing after a step forwards.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import Redlock from "redlock";
import { startRedis } from "./servers.mjs";

const { path } = await startRedis();
const [a, b] = [new Redlock([new Redis(path)]), new Redlock([new Redis(path)])];
const now = Date.now;

for (const step of [0, 3_600_000]) {
  const key = `step-${step}`;
  const routine = async () => {
    Date.now = () => now() + step;
    await sleep(3000);
    const other = await b.acquire([key], 1, { retryCount: 0 }).catch(() => null);
    console.log(`A's clock stepped by ${step} ms in \`using\`. B: ${other ? "acquired the lock" : "denied"}`);
  };
  await a.using([key], 2000, routine).catch((error) => console.log(`  A: ${error}`));
}
process.exit();
