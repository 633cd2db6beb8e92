// Callbacks in a cluster of three whose nodes are killed. `THOROUGH=1` sends 100,000 messages.

import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before } from "node:test";

import { Backend, UNLIMITED, configure, latch, subscription } from "../../harness/callbacks.mjs";
import { Chatter, enroll, newCmid, privately, text, words } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const MESSAGES = process.env.THOROUGH ? 100_000 : 2_000;
const SENDERS = 20;
const AT_ONCE = 25;
const shared = {};

before(async () => {
  shared.cluster = await Cluster.start();
  for (const node of shared.cluster.all) {
    node.settings = readFileSync(join(node.data, "stoa.toml"), "utf8").replace("[chat]\n", `[chat]\n${UNLIMITED.replaceAll("chat.", "")}`);
  }
});
after(() => shared.cluster?.close());

scenario("every event arrives in order with a stable id, while every third call fails and leaders and deliverers are killed", shared, async ({ later }) => {
  const { cluster } = shared;
  let calls = 0;
  const backend = later(await Backend.start(() => ((calls += 1) % 3 === 0 ? 500 : 200)));
  for (const node of cluster.all) await configure(node, node.settings, { after: [{ url: backend.url, events: ["message_sent"] }] });
  const users = Array.from({ length: SENDERS }, (_, n) => `sender${n}`);
  await enroll(cluster.all[0], [...users, "sink"]);

  // Each quarter of the messages but the first begins with a kill.
  const quarters = Array.from({ length: 4 }, latch);
  let stored = 0;
  const write = async (user, n) => {
    let chatter;
    for (let sent = 0; sent < MESSAGES / SENDERS; sent += AT_ONCE) {
      const sends = Array.from({ length: AT_ONCE }, (_, m) => ({ user: "sink", cmid: newCmid(), content: text(`${user} ${sent + m}`) }));
      await quarters[Math.floor((4 * sent * SENDERS) / MESSAGES)].promise;
      await until(`${user}'s messages to be stored`, async () => {
        if (!chatter || chatter.closed) chatter = later(await Chatter.connect(cluster.all[(n += 1) % 3], user));
        return (await Promise.allSettled(sends.map((send) => chatter.ask({ send })))).every(({ value }) => value);
      });
      stored += AT_ONCE;
    }
  };
  const writing = Promise.all(users.map(write));
  const deliverer = async () => (await subscription(cluster.all[0], "default", ({ node }) => node)).node;
  const leader = () => cluster.leader();
  const storedQuarters = (count) => until(`${count} quarters to be stored`, () => stored >= (count * MESSAGES) / 4);
  quarters[0].resolve();
  for (const [index, victimOf] of [leader, deliverer, leader].entries()) {
    const victim = cluster.nodes.get(await victimOf());
    await storedQuarters(index + 1);
    quarters[index + 1].resolve();
    await victim.end();
    await storedQuarters(index + 2);
    await victim.spawn();
  }
  await writing;

  const end = await subscription(cluster.all[2], "default", ({ delivered }) => Number(delivered) === MESSAGES);
  assert.deepEqual([end.backlog, end.dropped], [undefined, undefined]);
  const byId = new Map();
  for (const event of backend.calls.flatMap(({ events }) => events)) {
    assert.deepEqual(event, byId.get(event.id) ?? event, "a repeat is the same event");
    byId.set(event.id, event);
  }
  const taken = [...new Map(backend.events.map((event) => [event.id, event])).values()];
  assert.deepEqual([taken.length, byId.size, new Set(taken.map(({ message }) => words(message))).size], [MESSAGES, MESSAGES, MESSAGES]);
  for (const user of users) {
    const own = taken.filter(({ conversation }) => conversation === privately(user, "sink"));
    own.forEach(({ seq, previous, dropped }, n) => assert.deepEqual([seq, previous, dropped], [`${n + 1}`, own[n - 1]?.id, 0]));
  }
  assert.ok(backend.calls.flatMap(({ events }) => events).length > MESSAGES, "events were repeated");
});
