// A run of the load generator, with what each node spent on it.

import { readdirSync, readFileSync } from "node:fs";

import { Load } from "../../e2e/load/loadgen.mjs";
import { measuredTime, until } from "../../harness/wait.mjs";

let runs = 0;

/** Starts a load with `flags`, and waits until all its participants have joined. */
export async function startLoad(later, publisher, [first, ...others], flags) {
  const room = `bench${(runs += 1)}`;
  const urls = ["--publisher-url", publisher.http, ...others.flatMap((node) => ["--url", node.http])];
  const load = later(new Load(first, room, [...urls, ...flags.split(" ")]));
  await until("the load to be up", () => {
    if (load.child.exitCode !== null) throw Object.assign(new Error(load.log.join(" ")), { fatal: true });
    return load.log.some((line) => line.includes("measuring"));
  }, 180_000);
  return Object.assign(load, { room });
}

/** The CPU seconds of a node's media threads. The scheduler's count is finer than the metric's. */
function mediaCpu({ pid }) {
  const read = (thread, file) => readFileSync(`/proc/${pid}/task/${thread}/${file}`, "utf8");
  const threads = readdirSync(`/proc/${pid}/task`).filter((thread) => read(thread, "comm").includes("shard"));
  return threads.reduce((sum, thread) => sum + Number.parseInt(read(thread, "schedstat"), 10) / 1e9, 0);
}

/** A node's counters. Those of links move once a second, so they are read just as they move. */
async function sample(node) {
  const relayed = () => node.counted("stoa_relay_bytes_total", "direction", "in");
  const [old, giveUpAt] = [await relayed(), performance.now() + 3000];
  while (await relayed() === old && performance.now() < giveUpAt) await measuredTime(20);
  return { at: performance.now() / 1000, cpu: mediaCpu(node), bytes: await relayed() };
}

/** Measures a load: the generator's report, and in `nodes` each node's `cores` and relayed `bytesIn` a second. */
export async function measure(load, nodes, seconds) {
  const rates = await Promise.all(nodes.map(async (node) => {
    const before = await sample(node);
    await measuredTime(seconds * 1000 - 200);
    const after = await sample(node);
    const rate = (name) => (after[name] - before[name]) / (after.at - before.at);
    return { cores: rate("cpu"), bytesIn: rate("bytes") };
  }));
  const report = await load.figures();
  const { people, received, measuredS } = report;
  if (people.here < people.expected) throw new Error(`only ${people.here} of ${people.expected} participants stayed`);
  if (received.media === 0) throw new Error("no media arrived");
  return { ...report, nodes: rates, packetRate: received.media / measuredS, payloadRate: received.payloadBytes / measuredS };
}

/** A warning for times and losses that may be the generator's own. */
export const caveat = (...reports) => (reports.every((report) => report.trusted) ? "" : " (generator overloaded)");
