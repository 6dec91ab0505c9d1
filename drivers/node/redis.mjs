// Creates ioredis clients for the servers of an `open` request.

import { once } from "node:events";
import { Cluster, Redis } from "ioredis";
import { describe } from "./driver.mjs";

/** @import { RedisOptions } from "ioredis" */
/** @import { Open, Server } from "./driver.mjs" */

/** How long `open` waits for a server that does not answer. After that, ioredis queues commands. */
const READY_MS = 2000;

/**
 * @param {Open} request
 * @param {Server} server
 * @param {RedisOptions} options
 * @returns {Redis | Cluster}
 */
function create(request, server, options) {
  const hosts = request.servers.map(({ host, port }) => ({ host, port }));
  const tls = server.tls ? {} : undefined;
  const login = { username: server.username ?? undefined, password: server.password ?? undefined };
  const common = { ...login, tls, db: server.database, ...options };
  switch (request.topology) {
    case "redis":
    case "redis-quorum":
      return new Redis({ host: server.host, port: server.port, ...common });
    case "redis-cluster":
      return new Cluster(hosts, { redisOptions: common });
    case "redis-sentinel":
      return new Redis({
        sentinels: hosts,
        name: request.path,
        sentinelUsername: request.sentinel_username ?? undefined,
        sentinelPassword: request.sentinel_password ?? undefined,
        sentinelTLS: tls,
        enableTLSForSentinelMode: server.tls,
        ...common,
      });
    case "redis-replicated":
      throw new Error("ioredis finds a master only through Sentinel: set sentinels: 3");
    default:
      throw new Error(`ioredis cannot connect to ${request.topology}`);
  }
}

/**
 * Connects one client to each node of a quorum, or a single client to any other topology. Throws if
 * every connection fails.
 * @param {Open} request
 * @param {RedisOptions} [options] Replaces defaults of ioredis.
 * @returns {Promise<(Redis | Cluster)[]>}
 */
export async function connect(request, options = {}) {
  const servers = request.topology === "redis-quorum" ? request.servers : request.servers.slice(0, 1);
  const clients = servers.map((server) => create(request, server, options));
  const failures = await Promise.all(
    clients.map((client) => {
      // A command that runs out of retries does not say why, so the log does.
      client.on("error", (error) => console.error(`ioredis: ${describe(error)}`));
      const signal = AbortSignal.timeout(READY_MS);
      return once(client, "ready", { signal }).then(
        () => null,
        (error) => (signal.aborted ? null : error),
      );
    }),
  );
  if (failures.every(Boolean)) {
    for (const client of clients) client.disconnect();
    throw new AggregateError(failures, "could not connect to Redis");
  }
  return clients;
}
