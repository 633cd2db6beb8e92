// Messages that the server sends at a set time.

import { strict as assert } from "node:assert";

import { Chatter, chatToken, enroll, newCmid, ok, privately, text, words } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const as = (user, method, path, body, node) => ok(node, method, path, { token: chatToken({ sub: user }), body });
const listOf = async (user, node) => (await as(user, "GET", "/scheduled", undefined, node)).messages ?? [];
const schedule = (to, said, at) => ({ send: { user: to, cmid: newCmid(), content: text(said) }, at });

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
  const { messages } = await as(
    "ben",
    "GET",
    `/conversations/${privately("ann", "ben")}/messages?limit=100`,
    undefined,
    survivor,
  );
  assert.deepEqual(messages.map(words), said);
});
