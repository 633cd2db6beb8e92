// Ports for nodes. Files of tests run side by side, and a node that was killed must find its ports free when it starts
// again: so each process that runs tests has a block of ports to itself, held by a lock file with its id.

import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { once } from "node:events";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** Distance between the port bases of two nodes: HTTP, ICE over TCP, media, RTMP and the node link behind it. */
const PORTS_EACH = 20;
export const NODES_EACH = 50;
const FIRST = 20_000;
/** Below the ports that Linux gives to outgoing connections. */
const BLOCKS = 12;
const LOCKS = join(tmpdir(), "stoa-test-ports");

const isAlive = (pid) => {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return error.code === "EPERM";
  }
};

/** Whether this process holds the block from here on. */
function take(block) {
  const lock = join(LOCKS, `${block}`);
  try {
    writeFileSync(lock, `${process.pid}`, { flag: "wx" });
  } catch (error) {
    if (error.code !== "EEXIST") throw error;
    const holder = Number(readFileSync(lock, "utf8") || process.pid);
    // Another process may be as quick to remove it: the next one to write it has it.
    if (!isAlive(holder)) rmSync(lock, { force: true });
    return false;
  }
  process.once("exit", () => rmSync(lock, { force: true }));
  return true;
}

/** The first port of a block of this process's own. */
function ownBlock() {
  mkdirSync(LOCKS, { recursive: true });
  for (let attempt = 0; attempt < 2 * BLOCKS; attempt += 1) {
    const block = (process.pid + attempt) % BLOCKS;
    if (take(block)) return FIRST + block * NODES_EACH * PORTS_EACH;
  }
  throw new Error(`all ${BLOCKS} blocks of ports are taken; locks are in ${LOCKS}`);
}

let next;
let end;

/** A port base whose HTTP and ICE ports are free. */
export async function freeBase() {
  if (next === undefined) {
    next = ownBlock();
    end = next + NODES_EACH * PORTS_EACH;
  }
  while (next < end) {
    const base = next;
    next += PORTS_EACH;
    if ((await isFree(base)) && (await isFree(base + 1))) return base;
  }
  throw new Error(`one file starts more than ${NODES_EACH} nodes, or other programs have their ports`);
}

async function isFree(port) {
  const server = createServer();
  try {
    server.listen(port, "127.0.0.1");
    await once(server, "listening");
    return true;
  } catch {
    return false;
  } finally {
    server.close();
  }
}
