// What a node's process holds, as the kernel counts it.

import { readdirSync, readFileSync } from "node:fs";

import { measuredTime } from "../../harness/wait.mjs";

const SAMPLE_EVERY_MS = 1_000;
const GROWTH_MEGABYTES_AN_HOUR = 5;

/**
 * The most that each may grow to. Idle connections and blocking threads come and go, but in an hour, a leak of one for
 * each call, stream or kill is above these.
 */
const CEILINGS = {
  descriptors: (first) => first + 8,
  threads: (first) => first + 8,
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
    megabytes: Math.round(kilobytes / 102.4) / 10,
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

/** The same for the memory of a process that has run for so many minutes. The allocator's free space counts too. */
export function memoryLeaks(first, last, minutes) {
  const hasLeaked = last.megabytes - first.megabytes >= GROWTH_MEGABYTES_AN_HOUR * Math.max(1, minutes / 60);
  return hasLeaked ? [`memory grew from ${first.megabytes} to ${last.megabytes} MB`] : [];
}
