// Voice messages through Twilio, and while nodes die. The rules are tested in node/tests/it/sms.

import { strict as assert } from "node:assert";
import { after } from "node:test";

import { Backend, section } from "../../harness/callbacks.mjs";
import { ok } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import {
  SMS_SECRET,
  admin,
  approve,
  logInByCode,
  messagesTo,
  reaches,
  receiveCode,
  requestCode,
  smsEnv,
  smsSection,
} from "../../harness/sms.mjs";
import { startSmsc } from "../../harness/sms/smsc.mjs";
import { spokenCode, startTwilioCalls } from "../../harness/sms/twilio-calls.mjs";
import { until } from "../../harness/wait.mjs";

const peers = {};

const settings = ({ smsc, twilio }, voice = {}) => ({
  secret: SMS_SECRET,
  countries: ["DE"],
  carriers: [smsc.carrier("texts"), twilio.carrier("calls", { timeout_s: 120 })],
  routes: [{ carrier: "calls", price: 4 }],
  voice,
});

const shared = stage({
  async node() {
    [peers.smsc, peers.twilio, peers.backend] = await Promise.all([startSmsc(), startTwilioCalls(), Backend.start()]);
    const callbacks = section({ after: [{ url: peers.backend.url, events: ["sms_report"] }] });
    return { config: `${smsSection(settings(peers))}${callbacks}` };
  },
});
after(() => Promise.all(Object.values(peers).map((peer) => peer.close())));

scenario("a notice is read out as it was written, and its receipt tells how the call ended", shared, async () => {
  const { node } = shared;
  const { twilio, backend } = peers;
  await approve(node, "alarm", { kind: "notice", channel: "voice", language: "de", text: "Störung bei {1}." });
  const numbers = ["+493012340001", "+4915140010002", "+4915140010003", "+4915140010004"];
  const parameter = '</Say><Dial>1</Dial> & "Söhne"&To=+1';
  const { results } = await admin(node, "POST", "/sms/messages", {
    to: [...numbers, "+499001234567"],
    template: "alarm",
    parameters: [parameter],
  });
  assert.equal(results[4].code, 6102);

  const calls = await Promise.all(numbers.map((number) => twilio.callTo(number)));
  assert.deepEqual([calls[0].text, calls[0].language, calls[0].loop], [`Störung bei ${parameter}.`, "de-DE", 2]);
  assert.equal(await twilio.end(node, calls[0], "busy", { password: "another" }), 401);
  for (const [index, status] of ["completed", "busy", "no-answer", "failed"].entries()) {
    assert.equal(await twilio.end(node, calls[index], status, { seconds: 14 }), 200);
  }

  const answered = await reaches(node, results[0].id, "delivered");
  assert.deepEqual([answered.channel, answered.durationS, answered.attempts[0].costMicros], ["voice", 14, "4000000"]);
  const failed = await Promise.all(results.slice(1, 4).map(({ id }) => reaches(node, id, "failed")));
  assert.deepEqual(
    failed.map(({ cause }) => cause),
    ["busy", "no_answer", "undeliverable"],
  );
  const report = await backend.event("sms_report", ({ sms, status }) => sms === answered.id && status === "delivered");
  assert.deepEqual([report.channel, report.durationS], ["voice", 14]);

  const { rows } = await admin(node, "GET", "/sms/statistics");
  assert.ok(rows.some(({ channel, failed: causes }) => channel === "voice" && causes?.busy === 1));
  assert.equal((await admin(node, "GET", "/sms/messages?channel=voice")).messages.length, 4);
  assert.deepEqual(peers.smsc.texts, []);
});

scenario(
  "on three nodes a code gets its one call, whichever node dies before it or during it",
  shared,
  async ({ later }) => {
    const smsc = later(await startSmsc());
    const twilio = later(await startTwilioCalls());
    const env = { ...smsEnv(settings({ smsc, twilio }, { call_after_s: 6 })), STOA_BEHIND_PROXY: "true" };
    const cluster = later(await Cluster.start(3, () => ({ env })));
    const holder = (asked) =>
      until("a holder", async () => {
        const { node, carriers } = await admin(asked, "GET", "/sms/status");
        return carriers.every(({ link }) => link === "up") && cluster.nodes.get(node);
      });
    const [overdue, entered, ringing] = ["+4915140060001", "+4915140060002", "+4915140060003"];
    smsc.onSubmit = () => ({ receipt: false });

    // The node that took the request and sent the SMS dies before the call is due.
    const first = await holder(cluster.all[0]);
    const witness = cluster.all.find((node) => node !== first);
    await until("calls to be offered", async () => (await ok(first, "GET", "/sms/codes")).voice);
    const used = await receiveCode(first, smsc, entered);
    assert.equal((await logInByCode(witness, entered, used)).status, 200);
    const code = await receiveCode(first, smsc, overdue);
    await first.end();
    assert.equal(spokenCode(await twilio.callTo(overdue)), code);
    assert.equal((await logInByCode(witness, overdue, code)).status, 200);
    await first.spawn();

    // The next one dies before the carrier has answered.
    const second = await holder(first);
    const survivor = cluster.all.find((node) => node !== second);
    twilio.onCall = () => new Promise(() => {});
    await receiveCode(survivor, smsc, ringing);
    const asked = await Promise.all(cluster.all.map((node) => requestCode(node, ringing, { channel: "voice" })));
    assert.deepEqual(asked.map(({ status }) => status).sort(), [200, 429, 429]);
    const call = await twilio.callTo(ringing);
    const { id } = (await messagesTo(survivor, ringing)).find(({ channel }) => channel === "voice");
    await second.end();

    await reaches(survivor, id, "unconfirmed");
    assert.equal(await twilio.end(survivor, call, "completed", { seconds: 21 }), 200);
    assert.equal((await reaches(survivor, id, "delivered")).durationS, 21);
    assert.deepEqual(
      [overdue, entered, ringing].map((number) => twilio.callsTo(number).length),
      [1, 0, 1],
    );
  },
);
