// In version 5, an acquire never returns if exactly half of the nodes grant it.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import Redlock from "redlock";
import { startNodes } from "./servers.mjs";

for (const count of [3, 4]) {
  const clients = (await startNodes(count)).map(({ path }) => new Redis(path));
  // Another client's attempt reached two nodes first.
  await Promise.all(clients.slice(0, 2).map((client) => client.set("key", "other", "PX", 1000)));
  const acquired = new Redlock(clients).acquire(["key"], 1000).then(() => "acquired", String);
  console.log(`${count} nodes: ${await Promise.race([acquired, sleep(15000, "no answer after 15 s")])}`);
}
process.exit();
