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
 * By thread id, the CPU seconds of a process's threads, and how often each has gone to sleep.
 * @type {(pid: number) => Map<string, {cpu: number, sleeps: number}>}
 */
export function threadCounters(pid) {
  const counters = new Map();
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const read = (/** @type {string} */ file) => readFileSync(`/proc/${pid}/task/${thread}/${file}`, "utf8");
    try {
      const cpu = Number.parseInt(read("schedstat"), 10) / 1e9;
      const sleeps = Number(/^voluntary_ctxt_switches:\s+(\d+)/m.exec(read("status"))?.[1]);
      counters.set(thread, { cpu, sleeps });
    } catch {
      // The thread has ended.
    }
  }
  return counters;
}

/** @type {(pid: number) => number} */
export function residentBytes(pid) {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(/^VmRSS:\s+(\d+)/m.exec(status)?.[1]) * 1024;
}

/**
 * The resident bytes that no file backs. The others are mostly the program's code, which the kernel may reclaim.
 * @type {(pid: number) => number}
 */
export function anonymousBytes(pid) {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(/^RssAnon:\s+(\d+)/m.exec(status)?.[1]) * 1024;
}

/**
 * The bytes that a process has had written to disks. A page counts each time that it becomes dirty.
 * @type {(pid: number) => number}
 */
export function writtenBytes(pid) {
  const io = readFileSync(`/proc/${pid}/io`, "utf8");
  return Number(/^write_bytes: (\d+)/m.exec(io)?.[1]);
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
