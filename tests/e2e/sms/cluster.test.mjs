// SMS on three nodes, of which the one that sends dies at the worst moment.

import { strict as assert } from "node:assert";
import { after, before } from "node:test";

import { Cluster } from "../../harness/cluster.mjs";
import { scenario } from "../../harness/scenario.mjs";
import { SMS_SECRET, admin, approve, messagesTo, reaches, receiveCode, send, smsEnv } from "../../harness/sms.mjs";
import { startSmsc } from "../../harness/sms/smsc.mjs";
import { until } from "../../harness/wait.mjs";

const shared = {};
let first, second;
before(async () => {
  [first, second] = await Promise.all([startSmsc(), startSmsc()]);
  const sms = smsEnv({
    secret: SMS_SECRET,
    countries: ["DE"],
    codes: { fallback_after_s: 6 },
    carriers: [first.carrier("first", { timeout_s: 120 }), second.carrier("second", { timeout_s: 120 })],
  });
  shared.cluster = await Cluster.start(3, () => ({ env: { ...sms, STOA_BEHIND_PROXY: "true" } }));
  await approve(shared.cluster.all[0], "note", { kind: "notice", text: "A note." });
});
after(() => Promise.all([shared.cluster, first, second].map((part) => part?.close())));

const textsTo = (prefix) => [...first.texts, ...second.texts].filter(({ to }) => to.startsWith(prefix));

/** The node that talks to the carriers, once it is bound to both. */
function holder(asked) {
  return until("a holder", async () => {
    const { node, carriers } = await admin(asked, "GET", "/sms/status");
    return carriers.every(({ link }) => link === "up") && first.boundCount === 1 && second.boundCount === 1 && shared.cluster.nodes.get(node);
  });
}

const drained = (node) => until("the queue to drain", async () => {
  const { queued } = await admin(node, "GET", "/sms/status");
  return !queued && !(await admin(node, "GET", "/sms/messages?status=claimed")).messages;
});

scenario("with the holder killed between claim and answer, a code is sent once more, a notice only if its receipt says so", shared, async () => {
  const doomed = await holder(shared.cluster.all[0]);
  const node = shared.cluster.all.find((other) => other !== doomed);
  const [coded, delivered, rejected, silent] = [1, 2, 3, 4].map((last) => `+491513003000${last}`);
  first.onSubmit = () => ({ silent: true, receipt: false });
  second.onSubmit = ({ to }) => ({ receipt: to !== coded && "DELIVRD" });
  const ids = await Promise.all([delivered, rejected, silent].map((to) => send(node, to, "note")));
  const [taken, refused] = await Promise.all([delivered, rejected, silent].map((to) => first.textTo(to)));
  await receiveCode(node, first, coded);
  await doomed.end();
  first.onSubmit = () => ({});

  await reaches(node, ids[2], "unconfirmed");
  await Promise.all([first.receipt(taken.parts[0]), first.receipt(refused.parts[0], { state: "REJECTD" })]);
  await Promise.all([reaches(node, ids[0], "delivered"), reaches(node, ids[1], "delivered"), second.textTo(coded)]);
  await doomed.spawn();
  await drained(doomed);
  assert.deepEqual([coded, delivered, rejected, silent].map((to) => textsTo(to).length), [2, 1, 2, 1]);
  assert.equal((await messagesTo(doomed, coded))[0].attempts.length, 2);
  await reaches(doomed, ids[2], "unconfirmed");
});
