// Version 5 reports success for an acquire that took longer than its lease.

import { setTimeout as sleep } from "node:timers/promises";
import { Redis } from "ioredis";
import Redlock from "redlock";
import { startNodes } from "./servers.mjs";

const nodes = await startNodes(3);
const a = new Redlock(nodes.map(({ path }) => new Redis(path)), { retryCount: 0 });
await a.acquire(["warm-up"], 1000);
await sleep(500);

// The first node grants A a lease of 1 s at once, and the second completes the majority after 2 s.
nodes[1].stall(2000);
nodes[2].stall(4000);
const lock = await a.acquire(["key"], 1000);
console.log(`A acquired the lock ${Date.now() - lock.expiration} ms after its expiration.`);
const holders = await Promise.all(nodes.slice(0, 2).map(({ path }) => new Redis(path).exists("key")));
console.log(`Nodes with A's key: ${holders[0] + holders[1]} of 3.`);
process.exit();
