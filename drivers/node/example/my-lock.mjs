// Replace acquire and release with calls to your lock.

import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { serve } from "./driver.mjs";
import { connect } from "./redis.mjs";

/** @import { Client, Open, Released } from "./driver.mjs" */

const RELEASE = "if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end";

/**
 * @param {Open} request
 * @returns {Promise<Client>}
 */
async function open(request) {
  // By default, ioredis resends a command after a lost reply, and its first attempt then blocks SET NX.
  const [redis] = await connect(request, { maxRetriesPerRequest: 0 });

  /** @type {(key: string, owner: string) => Promise<Released>} */
  const release = async (key, owner) => ((await redis.eval(RELEASE, 1, key, owner)) ? "removed" : "not-held");

  return {
    async acquire({ key, timeout_ms, lease_ms }) {
      const owner = randomUUID();
      const deadline = performance.now() + timeout_ms;
      while (!(await redis.set(key, owner, "PX", lease_ms, "NX"))) {
        if (performance.now() >= deadline) return null;
        await sleep(10);
      }
      return { release: () => release(key, owner) };
    },
    close: () => redis.disconnect(),
  };
}

serve("my-lock", "0.1.0", open);
