// Benchmark of what push costs a busy group: two nodes with the same members, of which one has push targets, take the
// same messages in turn, so that both meet the same machine.
// `node bench/push.mjs [MEMBERS] [DEVICES] [SECONDS]`; the program is found as the tests find it.

import { enrollAll, importGroup, registerAll, status } from "../e2e/push/people.mjs";
import { Chatter } from "../harness/chat.mjs";
import { StoaNode } from "../harness/node.mjs";
import { PushServices } from "../harness/push/services.mjs";
import { measuredTime, until } from "../harness/wait.mjs";

const [MEMBERS = 10_000, DEVICES = 2_000, SECONDS = 60] = process.argv.slice(2).map(Number);
const PER_SECOND = 20;
const CONFIG = "[chat.limits]\nsends_per_second = 1000\nsends_burst = 1000\nframes_per_second = 1000\nframes_burst = 1000\nbackend_per_second = 100000\n";

const services = await PushServices.start();
const members = Array.from({ length: MEMBERS - 1 }, (_, number) => `m${number}`);

async function prepare(devices) {
  const node = await StoaNode.start({ dev: true, config: CONFIG, env: services.env });
  await enrollAll(node, ["ada", ...members]);
  const group = await importGroup(node, "everybody", "ada", members);
  const away = Array.from({ length: devices }, (_, number) => members[Math.floor((number * members.length) / devices)]);
  let made = 0;
  await registerAll(node, away, () => [services.apns, services.fcm, services.web][(made += 1) % 3].target());
  return { node, group, ada: await Chatter.connect(node, "ada"), took: [], peak: 0 };
}

async function usage({ node }) {
  const metrics = await (await fetch(`${node.http}/metrics`)).text();
  return { cpu: await node.cpu(), log: Number(/^stoa_wal_written_bytes_total (\d+)/m.exec(metrics)[1]) };
}

async function send(side) {
  const since = performance.now();
  await side.ada.send(side.group, "a message of about the usual length, to a group that never rests");
  side.took.push(performance.now() - since);
  side.peak = Math.max(side.peak, await side.node.memory());
}

const sides = [await prepare(0), await prepare(DEVICES)];
await measuredTime(3_000);
const before = await Promise.all(sides.map(usage));
const [start, sends, count] = [performance.now(), [], SECONDS * PER_SECOND];
let halfway;
for (let number = 0; number < 2 * count; number += 1) {
  if (number === count) halfway = Promise.all(sides.map(usage));
  await measuredTime(start + (number * 500) / PER_SECOND - performance.now());
  sends.push(send(sides[number % 2]));
}
await Promise.all(sends);
const pushes = () => services.all.reduce((sum, { received }) => sum + received.length, 0);
await until("a push for every device", () => pushes() >= DEVICES);
const [middle, after] = [await halfway, await Promise.all(sides.map(usage))];
const { failures = [] } = await status(sides[1].node);

const percentile = (part, from = 0) => (side) => side.took.slice(from).sort((a, b) => a - b)[Math.floor((count - from - 1) * part)];
const used = (what, scale, from = before) => (_, index) => ((after[index][what] - from[index][what]) * scale) / count;
console.log(`${MEMBERS} members, ${DEVICES} devices away, ${count} messages in ${SECONDS} s: ${pushes()} pushes`);
for (const cause of new Set(failures.map(({ kind, cause }) => `${kind}: ${cause}`))) console.log(`some failed, ${cause}`);
for (const [what, measure] of [
  ["p50 of a send, ms", percentile(0.5)],
  ["p99 of a send, ms", percentile(0.99)],
  // The first round's pushes reach stand-ins in this process, which delays the sends of both sides.
  ["the same in the second half", percentile(0.99, count / 2)],
  ["processor for a send, pushes included, ms", used("cpu", 1_000)],
  ["the same in the second half, when all are notified", used("cpu", 2_000, middle)],
  ["log for a send, bytes", used("log", 1)],
  ["peak memory, MB", (side) => side.peak / 1e6],
]) {
  const [without, withPush] = sides.map(measure);
  console.log(`${what}: ${without.toFixed(2)} without push, ${withPush.toFixed(2)} with it, ratio ${(withPush / without).toFixed(2)}`);
}

for (const { ada, node } of sides) await ada.close().then(() => node.stop());
await services.stop();
