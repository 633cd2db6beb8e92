// A real `stoa edge` process, with the ports, the log and the clean-up of a node.

import { existsSync } from "node:fs";
import { mkdtemp, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";

import { STOA, StoaNode } from "./node.mjs";
import { freeBase } from "./ports.mjs";

/** The key of edges. Their nodes need it in `live.edge_keys`. */
export const EDGE_KEY = "edfb71ab1930b7ea05d65bbb9b7ec5f415fe2aa70c5e64ac0f88d6e2cc0e8fbf";

/** It has `close`, so a scenario's `later` stops it, and keeps its log after a failure. */
export class StoaEdge extends StoaNode {
  script = "edge";
  host = "127.0.0.1";
  log = [];

  close() {
    return this.stop();
  }
}

/**
 * Starts an edge, and waits until it has an upstream.
 *
 * @param {Array<string | {http: string}>} upstreams URLs, nodes or edges, the preferred one first.
 * @param {object} [options]
 * @param {string} [options.name]
 * @param {boolean} [options.dev] With `--dev`, it has the key that development nodes accept.
 * @param {string} [options.key] Without `--dev`, the default is `EDGE_KEY`.
 * @param {string} [options.config] TOML.
 * @param {Record<string, string>} [options.env]
 * @param {string[]} [options.args]
 * @param {string[]} [options.under] A command that runs it.
 * @param {boolean} [options.ready] If false, it only has to answer.
 * @param {number} [options.base] From `freeBase`, if others must know its URL before it starts.
 * @returns {Promise<StoaEdge>}
 */
export async function startEdge(upstreams, options = {}) {
  const {
    name,
    dev = false,
    key = dev ? undefined : EDGE_KEY,
    config,
    env,
    args = [],
    under = [],
    ready = true,
    base,
  } = options;
  if (!existsSync(STOA)) throw new Error(`${STOA} is not built: run cargo build -p stoa`);

  const edge = Object.assign(new StoaEdge(), { identity: name, program: STOA, under });
  edge.base = base ?? (await freeBase());
  edge.data = await mkdtemp(join(tmpdir(), "stoa-edge-"));
  edge.env = { STOA_EDGE__KEY: key, ...env };

  edge.args = ["edge", "--port-base", `${edge.base}`, "--bind", edge.host, ...args];
  for (const upstream of upstreams) edge.args.push("--upstream", upstream.http ?? upstream);
  if (dev) edge.args.push("--dev");
  if (name) edge.args.push("--name", name);
  if (config) {
    await writeFile(join(edge.data, "edge.toml"), config);
    edge.args.push("--config", join(edge.data, "edge.toml"));
  }

  try {
    await edge.spawn(ready);
  } catch (error) {
    // An edge left running would keep the test's process alive.
    await edge.stop();
    throw error;
  }
  return edge;
}

/**
 * A metric of a node or an edge, summed over its labels.
 *
 * @param {{http: string}} server
 * @param {string} name
 * @returns {Promise<number>}
 */
export async function metric(server, name) {
  const text = await (await fetch(`${server.http}/metrics`)).text();
  if (!text.includes(name)) throw new Error(`${server.http} has no metric ${name}`);

  const samples = text.matchAll(new RegExp(`^${name}(?:\\{.*\\})? (\\S+)$`, "gm"));
  return [...samples].reduce((sum, [, value]) => sum + Number(value), 0);
}
