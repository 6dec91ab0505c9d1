// In version 5, an acquire whose reply is lost is blocked by its own key through all its retries.

import { Redis } from "ioredis";
import Redlock from "redlock";
import { loseReply, startRedis } from "./servers.mjs";

const { path } = await startRedis();
const redis = new Redis(path);
const redlock = new Redlock([new Redis(loseReply(path, ":1\r\n"))]);
let refusals = 0;
redlock.on("error", () => refusals++);

const result = await redlock.acquire(["key"], 60000).then(() => "acquired", String);
console.log(`The only client, after ${refusals} refusals: ${result}`);
console.log(`Keys left: ${await redis.exists("key")}`);
process.exit();
