// The driver of node-redlock.

import { setTimeout as sleep } from "node:timers/promises";
import Redlock from "redlock";
import { describe, serve, versionOf } from "./driver.mjs";
import { connect } from "./redis.mjs";

/** @import { Cluster, Redis } from "ioredis" */
/** @import { Lock } from "redlock" */
/** @import { Acquire, Client, Held, Open } from "./driver.mjs" */

/** @typedef {() => Promise<unknown>} Release */

const VERSION = versionOf("redlock").replace(/^v/, "");
const IS_V4 = VERSION.startsWith("4.");

/** The library's defaults for `retryDelay` and `automaticExtensionThreshold`. */
const RETRY_DELAY_MS = 200;
const EXTENSION_THRESHOLD_MS = 500;

/**
 * Version 4 has no automatic renewal, so this calls `extend` every third of the lease until it fails.
 * @param {Redlock} redlock
 * @param {Acquire} request
 * @returns {Promise<Release>}
 */
async function acquireV4(redlock, { key, lease_ms, renew }) {
  const lock = await redlock.acquire([key], lease_ms);
  if (!renew) return () => redlock.release(lock);
  const stop = new AbortController();
  const renewal = extend(lock, lease_ms, stop.signal).catch((error) => {
    if (!stop.signal.aborted) console.error(`could not extend ${key}: ${describe(error)}`);
  });
  return async () => {
    stop.abort();
    await renewal;
    await redlock.release(lock);
  };
}

/**
 * @param {Lock} lock
 * @param {number} lease
 * @param {AbortSignal} signal
 */
async function extend(lock, lease, signal) {
  for (;;) {
    await sleep(lease / 3, undefined, { signal });
    await lock.extend(lease);
  }
}

/**
 * A renewed lock is held by a routine of `using`, which runs until the release.
 * @param {Redlock} redlock
 * @param {Acquire} request
 * @param {number} retryCount
 * @param {() => void} onLoss Called when the routine is told that its lock is lost.
 * @returns {Promise<Release>}
 */
async function acquireV5(redlock, { key, lease_ms, renew }, retryCount, onLoss) {
  if (!renew) {
    const lock = await redlock.acquire([key], lease_ms, { retryCount });
    return () => lock.release();
  }
  // `using` rejects a lease that is not well above the threshold.
  const automaticExtensionThreshold = Math.min(EXTENSION_THRESHOLD_MS, lease_ms / 2);
  return new Promise((granted, failed) => {
    const released = redlock.using([key], lease_ms, { retryCount, automaticExtensionThreshold }, (signal) => {
      signal.onabort = () => {
        onLoss();
        console.error(`could not extend ${key}: ${describe(signal.error)}`);
      };
      return new Promise((finish) => {
        granted(() => {
          signal.onabort = null;
          finish(undefined);
          return released;
        });
      });
    });
    released.catch(failed);
  });
}

/**
 * @param {(Redis | Cluster)[]} clients
 * @param {Acquire} request
 * @returns {Promise<Held | null>}
 */
async function acquire(clients, request) {
  // The library has no acquire timeout, only a number of retries.
  const retryCount = Math.round(request.timeout_ms / RETRY_DELAY_MS);
  // It throws the same error for a lock that is taken and for nodes that fail. Only its events tell them
  // apart in both versions, so each acquisition has its own Redlock object, which holds no other state.
  const redlock = new Redlock(clients, IS_V4 ? { retryCount } : {});
  /** @type {Map<string, Error>} */
  const failures = new Map();
  redlock.on(IS_V4 ? "clientError" : "error", (error) => {
    if (error.name !== "ResourceLockedError") failures.set(error.message, error);
  });
  /** Throws unless the nodes simply voted against the operation. */
  const expectRejection = (/** @type {unknown} */ error) => {
    if (!(error instanceof Error && ["LockError", "ExecutionError"].includes(error.name))) throw error;
    if (failures.size > 0) throw new AggregateError(failures.values(), error.message);
  };
  /** @type {number | undefined} */
  let lostAt;
  const onLoss = () => void (lostAt = performance.now());
  const acquiring = IS_V4 ? acquireV4(redlock, request) : acquireV5(redlock, request, retryCount, onLoss);
  const release = await acquiring.catch(expectRejection);
  if (!release) return null;
  return {
    lostAt: () => lostAt,
    async release() {
      failures.clear();
      try {
        await release();
        return "removed";
      } catch (error) {
        expectRejection(error);
        return "not-held";
      }
    },
  };
}

/**
 * @param {Open} request
 * @returns {Promise<Client>}
 */
async function open(request) {
  const clients = await connect(request);
  return {
    acquire: (request) => acquire(clients, request),
    // A renewal ends once it fails.
    close: () => clients.forEach((client) => client.disconnect()),
  };
}

serve("redlock", VERSION, open);
