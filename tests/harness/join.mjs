// A cluster whose nodes join by themselves, with a token or a shared secret.

import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { RoomServiceClient } from "livekit-server-sdk";

import { Cluster } from "./cluster.mjs";
import { KEY, SECRET, STOA, StoaNode, WITH_KEY } from "./node.mjs";
import { freeBase } from "./ports.mjs";
import { until } from "./wait.mjs";

export const meshAddress = (node) => `${node.host}:${node.base + 10}`;
export const rooms = (node) => new RoomServiceClient(node.http, KEY, SECRET);

export async function loseDisk(node) {
  await node.end();
  await rm(join(node.data, "data"), { recursive: true });
}

/** Waits until `/readyz` is 503 for a reason. */
export function unready(node, reason) {
  return until(`/readyz to say ${reason}`, async () => {
    const response = await fetch(`${node.http}/readyz`);
    const text = await response.text();
    if (response.status !== 503 || !reason.test(text)) throw new Error(text);
    return true;
  });
}

export class JoiningCluster extends Cluster {
  /** Gives `size` nodes their ports and folders, and starts none. */
  static async plan(size) {
    const cluster = new JoiningCluster();
    cluster.dir = await mkdtemp(join(tmpdir(), "stoa-join-"));
    cluster.nodes = new Map();
    for (let index = 0; index < size; index += 1) {
      const [base, data, host] = [await freeBase(), await mkdtemp(join(cluster.dir, "node-")), "127.0.0.1"];
      const env = { ...WITH_KEY, STOA_BIND: host, STOA_RTC__SHARDS: "1", STOA_DRAIN_S: "0", STOA_CLUSTER__REPLACE_AFTER_S: "1" };
      const args = ["serve", "--port-base", `${base}`, "--data", join(data, "data")];
      cluster.nodes.set(index, Object.assign(new StoaNode(), { base, data, host, env, args, under: [], program: STOA, log: [] }));
    }
    return cluster;
  }

  /** Waits until each of `nodes` is ready and knows exactly these members, all voters. */
  async voters(ids, nodes = this.all) {
    for (const node of nodes) {
      await until(`the voters ${ids}`, async () => {
        const status = await this.status(node);
        const members = [...status.matchAll(/^\s*(\d+)\s.*\b(voter|standby|learner)\b/gm)].map(([, id, role]) => `${role} ${id}`);
        if (`${members}` !== `${ids.map((id) => `voter ${id}`)}` || status.includes("in progress")) throw new Error(status);
        return (await fetch(`${node.http}/readyz`)).ok;
      });
    }
  }

  async close() {
    this.nodes = new Map([...this.nodes].filter(([, node]) => node.child));
    await super.close();
  }
}
