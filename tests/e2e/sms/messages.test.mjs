// SMS as back ends use it, against two SMSCs. The rules are tested in node/tests/it/sms.

import { strict as assert } from "node:assert";
import { after } from "node:test";

import { Backend, configure } from "../../harness/callbacks.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { SMS_SECRET, admin, approve, attempt, messagesTo, reaches, send, smsSection } from "../../harness/sms.mjs";
import { startSmsc } from "../../harness/sms/smsc.mjs";
import { until } from "../../harness/wait.mjs";

let cheap, dear, backend;
const settings = (more = {}) => smsSection({
  secret: SMS_SECRET,
  countries: ["DE", "cn"],
  default_country: "DE",
  carriers: [dear.carrier("dear"), cheap.carrier("cheap")],
  routes: [{ carrier: "dear", price: 0.07 }, { carrier: "cheap", countries: ["DE"], price: 0.05 }],
  ...more,
});
const callbacks = () => ({ after: [{ url: backend.url, events: ["sms_report"] }] });

const shared = stage({
  async node() {
    [cheap, dear, backend] = await Promise.all([startSmsc(), startSmsc(), Backend.start()]);
    return { config: settings() };
  },
});
after(() => Promise.all([cheap, dear, backend].map((peer) => peer.close())));

const NOTICE = { kind: "notice", text: "Parcel {1} is on its way." };
const refusal = async (...request) => (await attempt(shared.node, ...request)).body.code;

scenario("a template goes to many numbers once, signed, by the cheapest carrier, and is reported", shared, async () => {
  const { node } = shared;
  await configure(node, settings(), callbacks());
  await approve(node, "parcel", NOTICE);
  await approve(node, "shop", { text: "【Shop】" }, "signatures");
  const to = ["0151 1000-0001", "+86 138 0013 8000", "+1 202 555 0143", "12", "+4915110000001"];
  const body = { to, template: "parcel", parameters: [7], signature: "shop", reference: "order 7" };
  const { body: sent } = await attempt(node, "POST", "/sms/messages", body, "key");
  assert.deepEqual(sent.results.map((result) => result.code), [undefined, undefined, 6107, 6102, 6109]);
  assert.deepEqual((await attempt(node, "POST", "/sms/messages", body, "key")).body, sent);
  assert.equal(await refusal("POST", "/sms/messages", { ...body, parameters: [8] }, "key"), 1015);

  assert.equal((await cheap.textTo("+4915110000001")).text, "[Shop] Parcel 7 is on its way.");
  assert.equal((await dear.textTo("+8613800138000")).text, "【Shop】Parcel 7 is on its way.");
  const message = await reaches(node, sent.results[0].id, "delivered");
  assert.deepEqual([message.to, message.attempts[0].costMicros], ["+49…001", "50000"]);
  assert.deepEqual(await messagesTo(node, "+4915110000001"), [message]);
  const report = await backend.event("sms_report", (event) => event.sms === message.id && event.status === "delivered");
  assert.deepEqual([report.reference, report.carrier], ["order 7", "cheap"]);

  const first = await admin(node, "GET", "/sms/messages?limit=1");
  const second = await admin(node, "GET", `/sms/messages?limit=1&after=${first.next}`);
  assert.deepEqual([first.messages[0].id, second.messages[0].id, second.next], [sent.results[1].id, message.id, undefined]);
  assert.equal((await admin(node, "GET", "/sms/messages?status=failed")).messages, undefined);
});

scenario("a reload moves traffic to the carriers that remain", shared, async () => {
  const { node } = shared;
  await configure(node, settings({ carriers: [dear.carrier("dear")], routes: [] }), callbacks());
  await until("the removed carrier to be unbound", () => cheap.boundCount === 0);
  await admin(node, "POST", "/sms/test", { to: "+4915110000008", text: "Hello" });
  assert.equal((await dear.textTo("+4915110000008")).text, "Hello");
});

scenario("a scheduled text leaves once, at its time, after kill -9", shared, async () => {
  const { node } = shared;
  const to = "+4915110000006";
  await approve(node, "reminder", { kind: "notice", text: "Your parcel arrives today." });
  const at = Date.now() + 4_000;
  const id = await send(node, to, "reminder", { at });
  await node.killAndStartAgain();

  const { attempts } = await reaches(node, id, "delivered");
  assert.ok(Number(attempts[0].claimedAt) >= at);
  assert.equal(cheap.textsTo(to).length + dear.textsTo(to).length, 1);
});
