// What a node's process holds, as the kernel counts it.

import { readdirSync, readFileSync } from "node:fs";

import { measuredTime } from "../../harness/wait.mjs";

const SAMPLE_EVERY_MS = 1_000;

/**
 * The most that each may grow to. Rows and caches take some memory, and idle connections and blocking threads come and
 * go. A leak of one for each call, stream or kill is far above these.
 */
const CEILINGS = {
  megabytes: (first) => first * 1.25,
  descriptors: (first) => first + 8,
  threads: (first) => first + 4,
  children: (first) => first,
};

function childrenOf(pid, thread) {
  try {
    return readFileSync(`/proc/${pid}/task/${thread}/children`, "utf8").split(" ").filter(Boolean);
  } catch (error) {
    const hasThreadEnded = !readdirSync(`/proc/${pid}/task`).includes(thread);
    if (hasThreadEnded) return [];
    throw error;
  }
}

function sample({ pid }) {
  const threads = readdirSync(`/proc/${pid}/task`);
  // The program's own pages are left out, because the kernel loads and drops them as it likes.
  const [, kilobytes] = /RssAnon:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"));
  return {
    megabytes: Math.round(kilobytes / 1_024),
    descriptors: readdirSync(`/proc/${pid}/fd`).length,
    threads: threads.length,
    children: threads.flatMap((thread) => childrenOf(pid, thread)).length,
  };
}

/** The least of each resource that a node holds within a time. Work in progress adds to it, and only a leak stays. */
export async function leastHeld(node, ms) {
  const least = sample(node);
  for (let waited = 0; waited < ms; waited += SAMPLE_EVERY_MS) {
    await measuredTime(SAMPLE_EVERY_MS);
    for (const [name, count] of Object.entries(sample(node))) least[name] = Math.min(least[name], count);
  }
  return least;
}

/** Names the resources that have grown too much between two results of `leastHeld`. */
export function leaks(first, last) {
  return Object.entries(CEILINGS)
    .filter(([name, ceiling]) => last[name] > ceiling(first[name]))
    .map(([name]) => `${name} grew from ${first[name]} to ${last[name]}`);
}
