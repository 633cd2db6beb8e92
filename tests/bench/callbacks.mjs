// Benchmark of what callbacks add to a send, on one node. The set-ups take turns, so that all see the same machine.
// `node bench/callbacks.mjs [ROUNDS] [SENDERS]`; the program is found as the tests find it.

import { readFileSync } from "node:fs";

import { Backend, UNLIMITED, configure, status } from "../harness/callbacks.mjs";
import { Chatter, backendToken, enroll, rest } from "../harness/chat.mjs";
import { StoaNode } from "../harness/node.mjs";
import { measuredTime, until } from "../harness/wait.mjs";

const ROUNDS = Number(process.argv[2] ?? 5);
const SENDERS = Number(process.argv[3] ?? 20);
const TURN_MS = 4_000;
/** Each sender pauses this long on average, so that the node is not saturated. */
const PAUSE_MS = 80;
const CALLBACK_MS = 5;

const percentile = (values, part) => values.toSorted((a, b) => a - b)[Math.floor(values.length * part)];

/** Processor time of a process so far, in ms: fields 14 and 15 in proc_pid_stat(5). */
const cpuMs = (pid) => readFileSync(`/proc/${pid}/stat`, "utf8").split(") ")[1].split(" ").slice(11, 13).reduce((sum, ticks) => sum + 10 * ticks, 0);

const waits = [];
const backend = await Backend.start(async ({ events }) => {
  if (events) return;
  const since = performance.now();
  await measuredTime(CALLBACK_MS);
  waits.push(performance.now() - since);
});
const prompt = await Backend.start();
const SETUPS = {
  none: {},
  "before, at once": { before: [{ url: prompt.url, kinds: ["message"], on_failure: "closed" }] },
  [`before, ${CALLBACK_MS} ms`]: { before: [{ url: backend.url, kinds: ["message"], on_failure: "closed" }] },
  after: { after: [{ url: backend.url }] },
};

const node = await StoaNode.start({ dev: true, config: UNLIMITED });
const users = Array.from({ length: SENDERS }, (_, n) => `sender${n}`);
await enroll(node, [...users, "sink"]);
const senders = await Promise.all(users.map((user) => Chatter.connect(node, user)));

async function write(sender, took) {
  for (const end = performance.now() + TURN_MS; performance.now() < end; ) {
    await measuredTime(2 * PAUSE_MS * Math.random());
    const since = performance.now();
    await sender.send("sink", "a message of ordinary length, as people write them");
    took.push(performance.now() - since);
  }
}

const results = Object.fromEntries(Object.keys(SETUPS).map((name) => [name, []]));
const spent = Object.fromEntries(Object.keys(SETUPS).map((name) => [name, [0, 0]]));
// Round 0 is not counted: in it the generator and the back end compile their code.
for (let round = 0; round <= ROUNDS; round += 1) {
  if (round === 1) for (const values of [waits, ...Object.values(results)]) values.length = 0;
  for (const [name, callbacks] of Object.entries(SETUPS)) {
    await configure(node, UNLIMITED, callbacks);
    await until("no subscription of an earlier turn", async () => {
      if (!callbacks.after) await rest(node, "DELETE", "/callbacks/after/default", { token: backendToken() });
      return callbacks.after || !(await status(node)).after;
    });
    const before = [node.pid, "self"].map(cpuMs);
    await Promise.all(senders.map((sender) => write(sender, results[name])));
    if (round > 0) [node.pid, "self"].forEach((pid, index) => (spent[name][index] += cpuMs(pid) - before[index]));
  }
}

const figures = (took) => [0.5, 0.99].map((part) => percentile(took, part));
const [median, tail] = figures(results.none);
console.log("| callbacks | sends | p50 ms | p99 ms | p50 added | p99 added | p99 ratio | node CPU ms | our CPU ms |\n|---|---|---|---|---|---|---|---|---|");
for (const [name, took] of Object.entries(results)) {
  const [p50, p99] = figures(took);
  console.log(`| ${name} | ${took.length} | ${[p50, p99, p50 - median, p99 - tail, p99 / tail, ...spent[name].map((ms) => ms / took.length)].map((one) => one.toFixed(2)).join(" | ")} |`);
}
console.log(`The back end itself took ${figures(waits).map((one) => one.toFixed(2)).join(" ms (p50) and ")} ms (p99).`);
await Promise.all([...senders.map((sender) => sender.close()), backend.close(), prompt.close(), node.stop()]);
