// The driver of node-redis-semaphore.

import { Mutex, RedlockMutex, Semaphore } from "redis-semaphore";
import { describe, serve, versionOf } from "./driver.mjs";
import { connect } from "./redis.mjs";

/** @import { Cluster, Redis } from "ioredis" */
/** @import { Acquire, Client, Open } from "./driver.mjs" */

/**
 * @param {unknown} kind
 * @param {(Redis | Cluster)[]} clients
 * @param {Acquire} request
 * @param {(error: Error) => void} onLockLost
 */
function create(kind, clients, { key, permits, timeout_ms, lease_ms, renew }, onLockLost) {
  const options = {
    lockTimeout: lease_ms,
    // With an `acquireTimeout` of 0, the library would make no attempt.
    ...(timeout_ms > 0 ? { acquireTimeout: timeout_ms } : { acquireAttemptsLimit: 1 }),
    ...(renew ? {} : { refreshInterval: 0 }),
    onLockLost,
  };
  switch (kind) {
    case "mutex":
      return new Mutex(clients[0], key, options);
    case "semaphore":
      return new Semaphore(clients[0], key, permits, options);
    case "redlock":
      return new RedlockMutex(clients, key, options);
    default:
      throw new Error(`unknown kind ${kind}: use mutex, semaphore or redlock`);
  }
}

/**
 * @param {Open} request
 * @returns {Promise<Client>}
 */
async function open(request) {
  const kind = request.options.kind ?? "mutex";
  if (request.topology === "redis-quorum" && kind !== "redlock") {
    throw new Error(`kind ${kind} uses one server: set kind: redlock for a quorum`);
  }
  const clients = await connect(request);
  /** @type {Set<ReturnType<typeof create>>} */
  const held = new Set();
  return {
    async acquire(request) {
      /** @type {number | undefined} */
      let lostAt;
      const lock = create(kind, clients, request, (error) => {
        lostAt ??= performance.now();
        console.error(describe(error));
      });
      if (!(await lock.tryAcquire())) return null;
      held.add(lock);
      return {
        lostAt: () => lostAt,
        async release() {
          held.delete(lock);
          await lock.release();
          return "unverified";
        },
      };
    },
    close() {
      for (const lock of held) lock.stopRefresh();
      for (const client of clients) client.disconnect();
    },
  };
}

// The library refreshes from a timer, and leaves a failed command unhandled.
process.on("unhandledRejection", (error) => console.error(`unhandled rejection: ${describe(error)}`));

serve("redis-semaphore", versionOf("redis-semaphore"), open);
