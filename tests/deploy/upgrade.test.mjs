// `stoa cluster upgrade` under chat and a call, with a program that does not start, and on a single node.

import { strict as assert } from "node:assert";

import { Cluster } from "../harness/cluster.mjs";
import { Crowd } from "../harness/crowd.mjs";
import { Gaps, balancedCluster, eventsOf, joinAt, settled } from "../harness/failover.mjs";
import { scenario } from "../harness/scenario.mjs";
import { Supervisor, admin, operate, upgrade } from "../harness/supervisor.mjs";
import { until } from "../harness/wait.mjs";

// The tests themselves may run in a pod.
delete process.env.KUBERNETES_SERVICE_HOST;

const status = (node) => admin(node, "GET", "/v1/nodes");
const upgraded = async (node) => (await status(node)).version.endsWith("+22222222");

/** Supervised nodes that run the old program and have the next on disk. */
async function prepare(later, start) {
  const supervisor = later(await Supervisor.start());
  await supervisor.install(supervisor.old);
  const { cluster, front } = await start((id) => ({ program: supervisor.path(id), announced: [] }));
  later(cluster).nodes.forEach((node, id) => supervisor.watch(id, node));
  await supervisor.install(supervisor.next);
  return { supervisor, cluster, front: front && later(front) };
}

/** Records when each write began and ended, and whether its own node restarted meanwhile. */
function timeWrites(crowd) {
  const writes = [];
  for (const { writer, node } of crowd.people) {
    const send = writer.send.bind(writer);
    writer.send = async (...args) => {
      const [from, pid] = [performance.now(), node.pid];
      const sent = await send(...args);
      writes.push({ from, to: performance.now(), restarted: pid !== node.pid });
      return sent;
    };
  }
  return writes;
}

const longest = (times) => Math.round(Math.max(0, ...times));

scenario("followers go first and the leader last, while chat and a call go on", {}, async ({ room, later }) => {
  const { supervisor, cluster, front } = await prepare(later, (place) => balancedCluster({ place }));
  const [first, second] = cluster.all;
  const ada = later(await joinAt(front, first, room, "ada"));
  const bob = later(await joinAt(front, second, room, "bob"));
  const gaps = later(await Gaps.between(ada, [bob]));
  const crowd = later(await Crowd.gather(cluster));
  const writes = timeWrites(crowd);
  const before = await status(first);

  const { code, text } = await upgrade(second, "--supervised");
  console.log(text);
  assert.equal(code, 0);
  assert.deepEqual(await Promise.all(cluster.all.map(upgraded)), [true, true, true]);
  assert.deepEqual([...supervisor.exits].sort(), [1, 2, 3]);
  const elections = (await status(first)).term - before.term;
  // On a stalling machine, further elections change who is last.
  if (elections === 1) assert.equal(supervisor.exits.at(-1), before.leader);
  console.log(`order ${supervisor.exits}, leader ${before.leader}, ${elections} election(s)`);

  await crowd.progress("after the upgrade");
  console.log(`longest media gaps in ms: ${JSON.stringify(await gaps.take())}`);
  for (const who of [ada, bob]) {
    await settled(who);
    assert.deepEqual(await eventsOf(who, "disconnected"), []);
  }
  console.log(`${(await crowd.check()).messages} acknowledged messages, none lost`);
  console.log(`longest pause of all writes: ${longest(writes.slice(1).map(({ to }, at) => to - writes[at].to))} ms`);
  console.log(`slowest write at a running node: ${longest(writes.filter(({ restarted }) => !restarted).map(({ from, to }) => to - from))} ms`);
});

scenario("a program that does not start stops the upgrade, and the printed way back works", {}, async ({ later }) => {
  const { supervisor, cluster } = await prepare(later, async (place) => ({ cluster: await Cluster.start(3, place) }));
  const leader = await cluster.leader();
  const [, bad] = [1, 2, 3].filter((id) => id !== leader);
  const [asked, failed] = [leader, bad].map((id) => cluster.nodes.get(id));
  await supervisor.install(supervisor.broken, [bad]);
  const crowd = later(await Crowd.gather(cluster));

  const { code, text } = await upgrade(asked, "--supervised", "--timeout", "20");
  console.log(text);
  assert.equal(code, 1);
  assert.match(text, new RegExp(`stopped at node ${bad}:.*apt install.*systemctl restart stoa  # on node ${bad}`, "s"));
  await crowd.progress("on two nodes", crowd.of(...cluster.all.filter((node) => node !== failed)));
  assert.match((await upgrade(asked, "--supervised", "--timeout", "1")).text, /nothing was restarted/);
  assert.match((await admin(asked, "POST", `/v1/nodes/${leader}/restart?supervised=true`)).detail, /quorum/);
  assert.deepEqual(new Set(supervisor.exits.slice(supervisor.exits.indexOf(bad))), new Set([bad]));

  await supervisor.install(supervisor.old);
  supervisor.start(bad, failed);
  await until("its listeners, as systemctl does", () => fetch(`${failed.http}/healthz`));
  const back = await operate("sh", "-c", text.trim().split("\n").at(-1));
  assert.equal(back.code, 0, back.text);
  assert.deepEqual(await Promise.all(cluster.all.map(upgraded)), [false, false, false]);
  await crowd.progress("after the way back");
  await crowd.check();
});

scenario("a half-done upgrade is continued, and ends by naming the level that waits", {}, async ({ later }) => {
  const older = (place) => Cluster.start(3, (id) => ({ ...place(id), env: { STOA_LEVEL_MAX: "6" } }));
  const { supervisor, cluster } = await prepare(later, async (place) => ({ cluster: await older(place) }));
  for (const node of cluster.all) delete node.env.STOA_LEVEL_MAX;
  const [first, , third] = cluster.all;
  await until("a restart through another node", async () => (await admin(first, "POST", "/v1/nodes/3/restart?supervised=true")).status === 202);
  await until("node 3 to be upgraded", () => upgraded(third));
  assert.match((await upgrade(first, "--supervised")).text, /level 6 of \d+: level \d+ comes in .*\n.*stoa cluster level hold/);
  assert.deepEqual([...supervisor.exits].sort(), [1, 2, 3]);
});

scenario("a single node is upgraded with a warning, and a pod is only checked", {}, async ({ later }) => {
  const { supervisor, cluster } = await prepare(later, async (place) => ({ cluster: await Cluster.start(1, place) }));
  const [node] = cluster.all;
  // Takes effect at the restart.
  node.env.KUBERNETES_SERVICE_HOST = "127.0.0.1";
  assert.match((await upgrade(node, "--supervised")).text, /a single node.*every node runs/s);
  await supervisor.install(supervisor.old);
  assert.match((await upgrade(node)).text, /helm upgrade/);
  assert.deepEqual([supervisor.exits, await upgraded(node)], [[1], true]);
});
