// Redis servers for the Node.js reproductions. They listen on Unix sockets, and end with the program.

import { spawn } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { connect, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";

const directory = mkdtempSync(join(tmpdir(), "redis-"));
/** @type {import("node:child_process").ChildProcess[]} */
const servers = [];

process.on("exit", () => {
  for (const server of servers) server.kill("SIGKILL");
  rmSync(directory, { recursive: true });
});

/** Starts a server. `stall` stops its process for a while, and `path` is its address. */
export async function startRedis() {
  const path = join(directory, `${servers.length}.sock`);
  const server = spawn("redis-server", ["--port", "0", "--unixsocket", path], {
    cwd: directory,
    stdio: "ignore",
  });
  servers.push(server);
  while (!existsSync(path)) await sleep(10);
  const stall = (/** @type {number} */ ms) => {
    server.kill("SIGSTOP");
    setTimeout(() => server.kill("SIGCONT"), ms);
  };
  return { path, stall };
}

/** @param {number} count */
export const startNodes = (count) => Promise.all(Array.from({ length: count }, startRedis));

/**
 * Starts a relay, which closes its connection instead of passing on the first reply that is `reply`.
 * @param {string} path The server's address.
 * @param {string} reply
 * @returns {string} The relay's address.
 */
export function loseReply(path, reply) {
  let lost = false;
  createServer((client) => {
    const server = client.pipe(connect(path));
    server.on("data", (data) => {
      if (lost || data.toString() !== reply) return client.write(data);
      lost = true;
      client.destroy();
      server.destroy();
    });
  }).listen(`${path}.relay`);
  return `${path}.relay`;
}
