// Serves the lockbench driver protocol. All connections share the event loop.

import { createHash } from "node:crypto";
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { createRequire } from "node:module";
import { createServer } from "node:net";
import { basename, join } from "node:path";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { inspect } from "node:util";

/**
 * @typedef {object} Server
 * @property {string} host
 * @property {number} port
 * @property {string | null} username
 * @property {string | null} password
 * @property {number} database
 * @property {boolean} tls
 *
 * @typedef {object} Open
 * @property {string} topology
 * @property {Server[]} servers
 * @property {string} path
 * @property {string | null} sentinel_username
 * @property {string | null} sentinel_password
 * @property {number} workers
 * @property {number} session_ms
 * @property {Record<string, unknown>} options
 *
 * @typedef {object} Acquire
 * @property {string} key
 * @property {"exclusive" | "shared" | "permit"} mode
 * @property {number} permits
 * @property {number} timeout_ms
 * @property {number} lease_ms
 * @property {boolean} renew
 *
 * @typedef {"removed" | "not-held" | "unverified"} Released
 *
 * @typedef {object} Held An acquired lock, with its fencing token if it has one.
 * @property {() => Promise<Released>} release
 * @property {number} [token]
 * @property {() => number | undefined} [lostAt] The `performance.now()` at which the holder was told of its loss.
 *
 * @typedef {object} Client One instance of a library, shared by its workers.
 * @property {(request: Acquire) => Promise<Held | null>} acquire Gives null after the timeout.
 * @property {() => unknown} close
 *
 * @typedef {(request: Open) => Client | Promise<Client>} OpenClient
 * @typedef {{op: string, client: string, id: number, open: Open, acquire: Acquire}} Request
 */

const require = createRequire(import.meta.url);

/** Source that loads code later, or in a way that the digest cannot see. */
const HIDES_CODE =
  /^(?:[ \t]|.*(?:=>|function)).*\b(?:import|require)\(|\.(?:lua|wasm)\b|child_process|worker_threads/m;

/**
 * The error and its causes on one line, the root cause last.
 * @param {unknown} error
 * @returns {string}
 */
export function describe(error) {
  const chain = new Set([error]);
  const lines = new Set();
  for (const link of chain) {
    if (!(link instanceof Error)) {
      lines.add(typeof link === "string" ? link : inspect(link, { breakLength: Infinity }));
      continue;
    }
    lines.add(link.message ? `${link.name}: ${link.message}` : link.name);
    // An AggregateError has `errors`, and an error of an ioredis Cluster has `lastNodeError`.
    const causes = ["errors", "lastNodeError", "cause"].flatMap((name) => Reflect.get(link, name) ?? []);
    for (const cause of causes) chain.add(cause);
  }
  const text = [...lines].join("; caused by ");
  if (text.length <= 5000) return text;
  // A reply is limited, and cutting the text could expose a part of a secret.
  console.error(text);
  return "an error with a long message that is in the driver's log";
}

/** The files of all loaded modules. Only the inspector lists ES modules. */
function loadedFiles() {
  const files = new Set(Object.keys(require.cache));
  /** @type {import("node:inspector").Session} */
  const session = new (require("node:inspector").Session)();
  session.connect();
  session.on("Debugger.scriptParsed", ({ params: { url } }) => {
    if (url.startsWith("file:")) files.add(fileURLToPath(url));
  });
  session.post("Debugger.enable");
  session.disconnect();
  return files;
}

/**
 * @param {string} directory
 * @returns {string[]}
 */
function packageFiles(directory) {
  return readdirSync(directory, { withFileTypes: true })
    .filter((entry) => entry.name !== "node_modules")
    .flatMap((entry) => {
      const path = join(directory, entry.name);
      return entry.isDirectory() ? packageFiles(path) : path;
    });
}

/**
 * A SHA-256 of the loaded files, and of all files of the installed packages among them. It does not
 * depend on their directories. Throws if the driver may run other code.
 */
function codeDigest() {
  const own = fileURLToPath(import.meta.url);
  const files = loadedFiles();
  if (!files.has(own)) throw new Error("this runtime does not list its modules");
  const packages = new Set();
  for (const file of files) {
    const installed = /^.*\/node_modules\/(?:@[^/]+\/)?[^/]+(?=\/)/.exec(file);
    if (installed) packages.add(installed[0]);
    else if (file !== own && HIDES_CODE.test(readFileSync(file, "utf8").replace(/\/\*\*.*?\*\//gs, ""))) {
      throw new Error(`${file} may load more code later`);
    }
  }
  const sha256 = (/** @type {Buffer | string} */ data) => createHash("sha256").update(data).digest("hex");
  const all = [...files, ...[...packages].flatMap(packageFiles)];
  return sha256(all.map((file) => `${sha256(readFileSync(file))} ${basename(file)}\n`).sort().join(""));
}

/**
 * The version of an installed package, even if its `exports` hide its package.json.
 * @param {string} name
 * @returns {string}
 */
export function versionOf(name) {
  const manifests = (require.resolve.paths(name) ?? []).map((path) => join(path, name, "package.json"));
  return JSON.parse(readFileSync(manifests.find(existsSync) ?? manifests[0], "utf8")).version;
}

/**
 * Adapts `run(work)`, which awaits `work` while it holds the lock, or ends without calling it.
 * @param {(work: () => Promise<void>) => Promise<unknown>} run
 * @returns {Promise<Held | null>}
 */
export function holdDuring(run) {
  return new Promise((resolve, reject) => {
    /** @type {() => Promise<void>} */
    const work = () =>
      new Promise((leave) => {
        resolve({
          async release() {
            leave();
            await ended;
            return "unverified";
          },
        });
      });
    const ended = run(work);
    ended.then(() => resolve(null), reject);
  });
}

/**
 * @template Key, Value
 * @param {Map<Key, Value>} map
 * @param {Key} key
 * @returns {Value}
 */
function find(map, key) {
  const value = map.get(key);
  if (value === undefined) throw new Error(`unknown client or acquisition ${key}`);
  return value;
}

/**
 * @param {Request} request
 * @param {Map<number, Held>} held The acquisitions of this connection.
 * @param {{hello: object, open: OpenClient, clients: Map<string, Client>}} driver
 * @returns {Promise<object>}
 */
async function answer(request, held, { hello, open, clients }) {
  switch (request.op) {
    case "hello":
      return { result: "hello", protocol: 1, ...hello, clock_ms: Date.now() };
    case "open":
      clients.set(request.client, await open(request.open));
      return { result: "opened" };
    case "acquire": {
      const lock = await find(clients, request.client).acquire(request.acquire);
      if (!lock) return { result: "denied" };
      held.set(request.id, lock);
      return { result: "granted", token: lock.token };
    }
    case "release": {
      const lock = find(held, request.id);
      held.delete(request.id);
      const lostAt = lock.lostAt?.();
      const result = await lock.release();
      return { result, lost_ms: lostAt && Math.floor(performance.now() - lostAt) };
    }
    case "close": {
      const client = find(clients, request.client);
      clients.delete(request.client);
      await client.close();
      return { result: "closed" };
    }
    default:
      throw new Error(`unknown op ${request.op}`);
  }
}

/**
 * Serves until standard input ends, and then exits.
 * @param {string} library
 * @param {string} version
 * @param {OpenClient} open
 */
export function serve(library, version, open) {
  const path = process.env.LOCKBENCH_SOCKET;
  if (!path) throw new Error("LOCKBENCH_SOCKET is not set: start this driver through lockbench");
  // As in an application, an unhandled rejection or `error` event ends the process.
  process.on("uncaughtException", (error, origin) => {
    console.error(error);
    console.error(`${origin}: ${describe(error)}`);
    process.exit(1);
  });
  let digest;
  try {
    digest = codeDigest();
  } catch (error) {
    console.error(`no code digest: ${describe(error)}`);
  }
  const driver = { hello: { library, version, digest }, open, clients: new Map() };
  createServer((socket) => {
    /** @type {Map<number, Held>} */
    const held = new Map();
    const lines = createInterface({ input: socket });
    // lockbench may close a connection before its reply.
    for (const source of [socket, lines]) source.on("error", () => socket.destroy());
    lines.on("line", async (line) => {
      let reply;
      try {
        reply = JSON.stringify(await answer(JSON.parse(line), held, driver));
      } catch (error) {
        reply = JSON.stringify({ result: "error", message: describe(error) });
      }
      socket.write(`${reply}\n`);
    });
  }).listen({ path, backlog: 1024 });
  process.stdin.on("end", () => process.exit(0)).resume();
}
