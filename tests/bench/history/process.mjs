// What a node's process has used, by proc(5).

import { readFileSync, readdirSync, writeFileSync } from "node:fs";

/** @typedef {import("../../harness/node.mjs").StoaNode} StoaNode */

/**
 * CPU seconds of the thread with this name, if there is one.
 * @type {(node: StoaNode, name: string) => number | undefined}
 */
export function threadCpu(node, name) {
  for (const thread of readdirSync(`/proc/${node.pid}/task`)) {
    const read = (/** @type {string} */ file) => readFileSync(`/proc/${node.pid}/task/${thread}/${file}`, "utf8");
    try {
      if (read("comm").trim() === name) return Number.parseInt(read("schedstat"), 10) / 1e9;
    } catch {
      // The thread has ended.
    }
  }
  return undefined;
}

/**
 * The highest resident memory since the last call, in MiB.
 * @type {(node: StoaNode) => number}
 */
export function takePeakMemory(node) {
  const status = readFileSync(`/proc/${node.pid}/status`, "utf8");
  writeFileSync(`/proc/${node.pid}/clear_refs`, "5");
  return Math.round(Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1024);
}
