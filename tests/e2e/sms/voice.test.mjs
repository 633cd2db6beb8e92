// Voice messages, written from docs/chat/voice.md: notices and codes in calls, and codes that fall back to them.

import { strict as assert } from "node:assert";
import { after } from "node:test";

import { Backend, section } from "../../harness/callbacks.mjs";
import { ok } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import {
  SMS_SECRET, admin, approve, attempt, from, logInByCode, messagesTo, reaches, receiveCode, requestCode, send, smsEnv, smsSection,
} from "../../harness/sms.mjs";
import { startSmsc } from "../../harness/sms/smsc.mjs";
import { spokenCode, startTwilioCalls } from "../../harness/sms/twilio-calls.mjs";
import { earlyEnoughInTheDay, until } from "../../harness/wait.mjs";

const peers = {};

const settings = ({ smsc, twilio }, voice = {}) => ({
  secret: SMS_SECRET,
  countries: ["DE", "FR"],
  budgets: [{ country: "FR", daily: 10 }],
  carriers: [smsc.carrier("texts"), twilio.carrier("calls", { timeout_s: 120 })],
  routes: [{ carrier: "calls", price: 4 }],
  voice,
});

const shared = stage({
  async node() {
    [peers.smsc, peers.twilio, peers.backend] = await Promise.all([startSmsc(), startTwilioCalls(), Backend.start()]);
    const callbacks = section({ after: [{ url: peers.backend.url, events: ["sms_report"] }] });
    return { config: `behind_proxy = true\nchat.sign_up = true\n${smsSection(settings(peers))}${callbacks}`, env: { STOA_LOG: "info,sms=trace,sms_carriers=trace" } };
  },
});
after(() => Promise.all(Object.values(peers).map((peer) => peer.close())));

scenario("a notice is read out as it was written, and its receipt tells how the call ended", shared, async () => {
  const { node } = shared;
  const { twilio, backend } = peers;
  await approve(node, "alarm", { kind: "notice", channel: "voice", language: "de", text: "Störung bei {1}." });
  const numbers = ["+493012340001", "+4915140010002", "+4915140010003", "+4915140010004"];
  const parameter = '</Say><Dial>1</Dial> & "Söhne"&To=+1';
  const { results } = await admin(node, "POST", "/sms/messages", { to: [...numbers, "+499001234567"], template: "alarm", parameters: [parameter] });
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
  assert.deepEqual(failed.map(({ cause }) => cause), ["busy", "no_answer", "undeliverable"]);
  const report = await backend.event("sms_report", ({ sms, status }) => sms === answered.id && status === "delivered");
  assert.deepEqual([report.channel, report.durationS], ["voice", 14]);

  const { rows } = await admin(node, "GET", "/sms/statistics");
  assert.ok(rows.some(({ channel, failed: causes }) => channel === "voice" && causes?.busy === 1));
  assert.equal((await admin(node, "GET", "/sms/messages?channel=voice")).messages.length, 4);
  assert.deepEqual(peers.smsc.texts, []);
});

scenario("a code is read out when its SMS fails, when the user asks, and on a fixed line", shared, async () => {
  const { node } = shared;
  const { smsc, twilio } = peers;
  await approve(node, "voice-code-de", { kind: "code", channel: "voice", text: "Ihr Code: {1}, gültig für {2} Minuten." });
  assert.equal((await ok(node, "GET", "/sms/codes")).voice, true);
  const [failing, asking, fixed] = ["+4915140020001", "+4915140020002", "+493012340002"];
  smsc.onSubmit = ({ to }) => ({ receipt: to === failing ? "UNDELIV" : "DELIVRD" });

  const texted = await receiveCode(node, smsc, failing, { language: "de-AT" });
  const fallback = await twilio.callTo(failing);
  assert.deepEqual([fallback.text, fallback.language], [`Ihr Code: ${[...texted].join(", ")}, gültig für 5 Minuten.`, "de-DE"]);

  const unseen = await receiveCode(node, smsc, asking);
  assert.equal((await requestCode(node, asking, { channel: "voice" })).body.channel, "voice");
  assert.equal(spokenCode(await twilio.callTo(asking)), unseen);
  assert.equal((await requestCode(node, asking, { channel: "voice" })).body.code, 6109);

  assert.equal((await requestCode(node, fixed)).body.channel, "voice");
  assert.equal((await requestCode(node, "+499001234567", { channel: "voice" })).body.code, 6102);

  for (const number of [failing, asking, fixed]) {
    const call = await twilio.callTo(number);
    const code = spokenCode(call);
    assert.equal((await logInByCode(node, number, code)).status, 200);
    assert.equal(twilio.callsTo(number).length, 1);
    const shown = JSON.stringify(await messagesTo(node, number)) + node.tail(5000);
    assert.doesNotMatch(shown, new RegExp(`(?<![\\d.])${[...code].join("(, |%2C%20)?")}(?!\\d)`));
  }
  assert.deepEqual(smsc.textsTo(fixed), []);
});

scenario("calls keep to opt-outs, to the limit of an address, and to their share of a budget", shared, async () => {
  await earlyEnoughInTheDay();
  const { node } = shared;
  await approve(node, "spoken", { kind: "notice", channel: "voice", text: "A note." });
  await approve(node, "written", { kind: "notice", text: "A note." });
  const refusal = async (body) => (await attempt(node, "POST", "/sms/messages", body)).body.code;

  await admin(node, "POST", "/sms/opt-outs", { number: "+4915140030001" });
  assert.equal(await refusal({ to: ["+4915140030001"], template: "spoken" }), 6108);
  assert.equal((await attempt(node, "POST", "/sms/messages", { to: ["+4915140030002"], template: "written", channel: "voice" })).status, 400);

  for (const to of ["+33612340001", "+33612340002"]) await reaches(node, await send(node, to, "spoken"), "accepted");
  assert.equal(await refusal({ to: ["+33612340003"], template: "spoken" }), 6110);
  await reaches(node, await send(node, "+33612340003", "written"), "delivered");

  const answers = [];
  for (let last = 0; last < 6; last += 1) answers.push(await requestCode(node, `+491514004000${last}`, { channel: "voice" }, { headers: from(9_000) }));
  assert.deepEqual(answers.map(({ status }) => status), [200, 200, 200, 200, 200, 429]);
  assert.match(answers[5].body.detail, /too many calls were requested from this address/);
});

scenario("a back end's own code falls back to the template that it names", shared, async () => {
  const { node } = shared;
  const number = "+4915140050001";
  await approve(node, "pin", { kind: "code", text: "PIN {1}" });
  await approve(node, "pin-call", { kind: "code", channel: "voice", text: "Your PIN is {1}." });
  peers.smsc.onSubmit = () => ({ receipt: "UNDELIV" });

  await send(node, number, "pin", { parameters: ["4711"], fallbackTemplate: "pin-call", reference: "login 7" });
  assert.equal((await peers.twilio.callTo(number)).text, "Your PIN is 4, 7, 1, 1.");
  assert.deepEqual((await messagesTo(node, number)).map(({ channel, reference }) => [channel, reference]), [["voice", "login 7"], [undefined, "login 7"]]);
});

scenario("on three nodes a code gets its one call, whichever node dies before it or during it", shared, async ({ later }) => {
  const smsc = later(await startSmsc());
  const twilio = later(await startTwilioCalls());
  const env = { ...smsEnv(settings({ smsc, twilio }, { call_after_s: 6 })), STOA_BEHIND_PROXY: "true" };
  const cluster = later(await Cluster.start(3, () => ({ env })));
  const holder = (asked) => until("a holder", async () => {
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
  assert.deepEqual([overdue, entered, ringing].map((number) => twilio.callsTo(number).length), [1, 0, 1]);
});
