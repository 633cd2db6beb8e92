// Messages that the server sends at a set time.

import { strict as assert } from "node:assert";
import { after } from "node:test";

import { Backend, section } from "../../harness/callbacks.mjs";
import { Chatter, chatToken, enroll, newCmid, ok, privately, rest, text, words } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const HOUR_MS = 3_600_000;
const SCHEDULED_MAX = 100;

const shared = stage({
  node: async (shared) => {
    shared.backend = await Backend.start((call) => (call.content?.text?.text === "rude" ? { content: text("kind") } : undefined));
    const { url } = shared.backend;
    return { config: section({ before: [{ url, kinds: ["message"], timeout_ms: 5000 }], after: [{ url, events: ["message_sent"] }] }) };
  },
});
after(() => shared.backend.close());

const as = (user, method, path, body, node = shared.node) => ok(node, method, path, { token: chatToken({ sub: user }), body });
const listOf = async (user, node) => (await as(user, "GET", "/scheduled", undefined, node)).messages ?? [];
const schedule = (to, said, at, cmid = newCmid()) => ({ send: { user: to, cmid, content: text(said) }, at });

async function metric(name) {
  const metrics = await (await fetch(`${shared.node.http}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\d+)$`, "m").exec(metrics)?.[1] ?? 0);
}

scenario("a message is reviewed when it is scheduled, and arrives like any other", shared, async ({ later }) => {
  await enroll(shared.node, ["ann", "ben"]);
  const [ann, ben] = await Promise.all(["ann", "ben"].map(async (user) => later(await Chatter.connect(shared.node, user))));
  const [cmid, cancelled] = [newCmid(), newCmid()];
  const at = Date.now() + HOUR_MS;
  await ann.ask({ schedule: schedule("ben", "rude", at, cmid) });
  await ann.ask({ schedule: schedule("ben", "never", at + 1, cancelled) });
  await ann.push("changed", ({ entity }) => entity === "ENTITY_SCHEDULED");
  assert.deepEqual((await ann.ask({ scheduledList: {} })).messages.map(words), ["kind", "never"]);
  assert.equal(shared.backend.calls.find((call) => call.cmid === cmid).scheduledAt, `${at}`);

  await ann.ask({ scheduledCancel: { cmid: cancelled } });
  await ann.ask({ schedule: schedule("ben", "rude", Date.now() + 200, cmid) });
  const { message } = await ben.push("message");
  assert.deepEqual([message.seq, message.sender, message.cmid, words(message)], ["1", "ann", cmid, "kind"]);
  assert.deepEqual(await listOf("ann"), []);

  const event = await shared.backend.event("message_sent", ({ user }) => user === "ann");
  assert.equal(event.scheduled, true);
});

scenario("a message that is refused at its time stays listed with the reason", shared, async () => {
  await enroll(shared.node, ["cyd", "dan"]);
  await as("dan", "PUT", "/blocks/cyd", {});
  await as("cyd", "POST", "/scheduled", schedule("dan", "hello", Date.now()));

  const { cmid, failure } = await until("the refusal", async () => (await listOf("cyd")).find(({ failure }) => failure));
  assert.equal(failure.name, "Blocked");
  await as("cyd", "POST", "/scheduled/cancel", { cmid });
  assert.deepEqual(await listOf("cyd"), []);
});

scenario("a bad time and a full list are refused, the latter before the log", shared, async () => {
  await enroll(shared.node, ["eve", "fay"]);
  const refusal = async (at) => (await rest(shared.node, "POST", "/scheduled", { token: chatToken({ sub: "eve" }), body: schedule("fay", "x", at) })).body;
  for (const at of [undefined, Math.floor(Date.now() / 1000), Date.now() + 400 * 24 * HOUR_MS]) {
    assert.match((await refusal(at)).detail, /\bat\b/);
  }

  const token = chatToken({ sub: "backend", imAdmin: true });
  const fill = (index) => ok(shared.node, "POST", "/scheduled?as=eve", { token, body: schedule("fay", `${index}`, Date.now() + HOUR_MS) });
  await Promise.all(Array.from({ length: SCHEDULED_MAX }, (_, index) => fill(index)));
  const screened = await metric("stoa_log_commands_screened_out_total");
  await assert.rejects(fill(SCHEDULED_MAX), /scheduled messages/);
  assert.equal(await metric("stoa_log_commands_screened_out_total"), screened + 1);
  assert.equal(await metric("stoa_im_scheduled_refused_total"), 1);
});

scenario("each scheduled message is sent once although the leader dies among them", {}, async ({ later }) => {
  const cluster = later(await Cluster.start(3));
  await enroll(cluster.all[0], ["ann", "ben"]);
  const leader = cluster.nodes.get(await cluster.leader());
  const survivor = cluster.all.find((node) => node !== leader);
  const ben = later(await Chatter.connect(survivor, "ben"));

  const said = Array.from({ length: 30 }, (_, index) => `message ${index}`);
  const start = Date.now() + 3_000;
  const token = chatToken({ sub: "backend", imAdmin: true });
  for (const [index, one] of said.entries()) {
    await ok(survivor, "POST", "/scheduled?as=ann", { token, body: schedule("ben", one, start + 100 * index) });
  }
  await ben.push("message");
  await leader.end("SIGKILL");

  await until("all to be sent", async () => (await listOf("ann", survivor)).length === 0);
  const { messages } = await as("ben", "GET", `/conversations/${privately("ann", "ben")}/messages?limit=100`, undefined, survivor);
  assert.deepEqual(messages.map(words), said);
});
