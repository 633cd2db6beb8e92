// Three node processes of one cluster, made with the commands an operator uses.

import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { STOA, StoaNode, WITH_KEY } from "./node.mjs";
import { until } from "./wait.mjs";

const run = promisify(execFile);
const env = { ...process.env, ...WITH_KEY };

/** Runs `stoa` as an operator does and returns what it printed. */
export async function stoa(...args) {
  const { stdout } = await run(STOA, args, { env });
  return stdout;
}

/** The exit status of `stoa cluster status` while a finding is critical. */
export const UNWELL = 3;

/** What `stoa cluster status` prints at a node, whether or not the cluster is well. */
export function statusAt(node) {
  return stoa("cluster", "status", "--url", node.http).catch((error) => {
    if (error.code !== UNWELL) throw error;
    return error.stdout;
  });
}

export class Cluster {
  /**
   * Starts nodes 1 to `size`, and has 1 take in the others. `place` says where each is to run, if not on loopback as it
   * is, and may give it `shards`, more lines of `rtc`, and other `announced` addresses (none: the machine's own).
   * `sections` are further sections of its configuration. `operatorEnv` is for the command that adds nodes.
   */
  static async start(size = 3, place = () => ({}), operatorEnv = {}) {
    const cluster = Object.assign(new Cluster(), { operatorEnv });
    cluster.dir = await mkdtemp(join(tmpdir(), "stoa-cluster-"));
    cluster.nodes = new Map();
    const ids = Array.from({ length: size }, (_, index) => index + 1);
    const certificates = join(cluster.dir, "certificates");
    await stoa("cluster", "init", "--out", certificates, "--nodes", ids.join(","));
    for (const id of ids) {
      const { host = "127.0.0.1", env: own = {}, shards = 1, rtc = [], announced = [host], sections = "", ...where } = await place(id);
      const config = [
        `bind = "${host}"`, "drain_s = 0", "[rtc]", `shards = ${shards}`, 'bind = "0.0.0.0"', `node_ips = ${JSON.stringify(announced)}`, ...rtc,
        "[chat]", "sign_up = true",
        "[cluster]", `node = ${id}`, `certificates = "${join(certificates, `node-${id}`)}"`, `join = ${id > 1}`, sections,
      ].join("\n");
      // The file names the address, so that a test can move the node by editing it.
      const options = { ...where, host, config, env: { STOA_BIND: undefined, ...own }, ready: id === 1 };
      cluster.nodes.set(id, await StoaNode.start(options));
    }
    try {
      for (const id of ids.slice(1)) await cluster.add(id);
    } catch (error) {
      // Nodes left running would keep the test's process alive.
      await cluster.close();
      throw error;
    }
    return cluster;
  }

  async add(id) {
    const node = this.nodes.get(id);
    const args = ["cluster", "add", "--url", this.nodes.get(1).http, "--node", `${id}`, "--address", `${node.host}:${node.base + 10}`, "--http", node.http];
    await run(STOA, args, { env: { ...env, ...this.operatorEnv } });
  }

  get all() {
    return [...this.nodes.values()];
  }

  /** Waits until media passes between every two nodes. */
  async linked() {
    for (const [from, node] of this.nodes) {
      for (const to of [...this.nodes.keys()].filter((id) => id !== from)) {
        await until(`the relay from node ${from} to ${to}`, () => node.counted("stoa_relay_up", "node", to));
      }
    }
  }

  /** Lines of `stoa cluster status`, asked of one node. */
  status(node) {
    return statusAt(node);
  }

  /** The id of the node that leads, as soon as one of `asked` knows. */
  leader(asked = this.all) {
    return until("a leader", async () => {
      for (const node of asked) {
        const line = (await this.status(node)).split("\n").find((line) => line.includes(" leads "));
        if (line) return Number(line.trim().split(/\s+/)[0]);
      }
      return false;
    });
  }

  async close() {
    await Promise.all(this.all.map((node) => node.stop()));
    await rm(this.dir, { recursive: true, force: true });
  }
}
