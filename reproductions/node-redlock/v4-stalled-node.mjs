// Version 4 waits for every node, so one stalled node of three blocks a free lock.

import { createRequire } from "node:module";
import { Redis } from "ioredis";
import { startNodes } from "./servers.mjs";

const Redlock = createRequire(import.meta.url)("redlock4");

for (const options of [{}, { commandTimeout: 200 }]) {
  const nodes = await startNodes(3);
  const clients = nodes.map(({ path }) => new Redis(path, options).on("error", () => {}));
  const redlock = new Redlock(clients);
  await redlock.lock("warm-up", 2000);
  nodes[0].stall(8000);
  const start = Date.now();
  await redlock.lock("key", 2000);
  console.log(`ioredis options ${JSON.stringify(options)}: acquired after ${Date.now() - start} ms`);
}
process.exit();
