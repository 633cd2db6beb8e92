// Push on three nodes, while the node that sends fails. `THOROUGH=1` sends 1 000 pushes for each fault, and suspends
// for 30 s.

import { strict as assert } from "node:assert";
import { after, before } from "node:test";

import { privately } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { PushServices } from "../../harness/push/services.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { act, enrollAll, importGroup, register, registerAll, say, status } from "./people.mjs";

const [DEVICES, SUSPENDED_MS] = process.env.THOROUGH ? [1_000, 30_000] : [200, 0];
const MEMBERS = Array.from({ length: DEVICES }, (_, number) => `m${number}`);

const shared = { closing: [] };

before(async () => {
  const services = await PushServices.start();
  shared.closing.push(() => services.stop());
  const env = { ...services.env, STOA_PUSH__DELAY_MS: "0" };
  const cluster = await Cluster.start(3, () => ({ env }));
  shared.closing.push(() => cluster.close());
  const [node] = cluster.all;
  await enrollAll(node, ["ada", "bob", ...MEMBERS]);
  await registerAll(node, MEMBERS, () => services.apns.target());
  Object.assign(shared, { cluster, apns: services.apns, bobs: await register(node, "bob", "phone", services.apns.target()) });
});

after(async () => {
  for (const close of shared.closing.reverse()) await close();
  assert.deepEqual(shared.apns.faults, []);
});

/** The node that sends, and another one. */
async function roles() {
  const { cluster } = shared;
  const { node: id } = await until("a node that sends", () => status(cluster.all[0]));
  const holder = cluster.nodes.get(id);
  return { id, holder, other: cluster.all.find((node) => node !== holder) };
}

/** Has the holder fail in the middle of a group's pushes, and come back after another node has taken over. */
async function survives(name, { fail, mend }) {
  const { apns, bobs } = shared;
  const { id, holder, other } = await roles();
  const group = await importGroup(other, name, "ada", MEMBERS);
  const pushes = () => apns.received.filter(({ data }) => data.conversation === group);
  const distinct = (key) => new Set(pushes().map(key)).size;
  apns.hold();
  await say(other, "ada", group, name);
  await until("the first pushes", () => pushes().length);
  await fail(holder);
  apns.release();
  await until("another node to send", async () => (await status(other)).node !== id);
  await say(other, "ada", privately("ada", "bob"), `meanwhile ${name}`);
  await until("every device to have its push", () => distinct(({ address }) => address) === DEVICES);
  await apns.next(bobs, ({ data }) => data.text === `meanwhile ${name}`);
  await until("a silent repetition", () => pushes().some(({ data }) => data.action === "replace"));

  await mend(holder);
  await until("the former holder to know its successor", async () => (await status(holder)).node !== id);
  await say(holder, "ada", privately("ada", "bob"), `after ${name}`);
  await apns.next(bobs, ({ data }) => data.text === `after ${name}`);
  const alerts = apns.to(bobs).filter(({ data }) => data.text === `meanwhile ${name}` && data.action === "alert");
  const { recent, failures = [] } = await status(other);
  const attempts = [...recent, ...failures].filter(({ user }) => user === "bob");
  assert.ok(alerts.length <= 1, `a stale epoch sent something new; its successor sent ${JSON.stringify(attempts)}`);
  assert.equal(distinct(({ address, headers }) => `${address} ${headers["apns-collapse-id"]}`), DEVICES);
}

scenario("every node has the same VAPID key, and answers for the status and tests of the one that sends", shared, async () => {
  const keys = new Set();
  for (const [index, node] of shared.cluster.all.entries()) {
    keys.add((await act(node, "", "GET", "/push")).vapidPublicKey);
    assert.equal((await act(node, "bob", "POST", "/push/test", {})).deliveries[0].outcome, "PUSH_OUTCOME_ACCEPTED");
    assert.equal((await status(node)).recent.length, index + 1);
  }
  assert.deepEqual([keys.size, shared.apns.connections], [1, 1]);
});

scenario("the holder is killed during pushes: none is missing, and no device shows two", shared, () =>
  survives("killed", { fail: (holder) => holder.end("SIGKILL"), mend: (holder) => holder.spawn() }));

extended("the holder is suspended during pushes: none is missing, and its stale epoch sends nothing new", shared, () => {
  const end = performance.now() + SUSPENDED_MS;
  return survives("suspended", {
    fail: (holder) => holder.child.kill("SIGSTOP"),
    mend: (holder) => until("the end of the suspension", () => performance.now() > end).then(() => holder.child.kill("SIGCONT")),
  });
});

scenario("APNs has seen one token over these changes of holder", shared, () => {
  assert.equal(shared.apns.tokens.size, 1);
});
