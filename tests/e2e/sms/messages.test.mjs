// SMS as back ends use it: templates, routing, schedules, opt-outs and the push of last resort, against two SMSCs.

import { strict as assert } from "node:assert";
import { after } from "node:test";

import { Backend, configure } from "../../harness/callbacks.mjs";
import { chatToken, enroll, ok, privately, rest, text } from "../../harness/chat.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { SMS_SECRET, admin, approve, attempt, messagesTo, reaches, send, smsSection } from "../../harness/sms.mjs";
import { STATUS, startSmsc } from "../../harness/sms/smsc.mjs";
import { earlyEnoughInTheDay, until } from "../../harness/wait.mjs";

/** Iceland's clocks show UTC, so its marketing hours can be laid where they are closed for the whole test. */
const OPENING_HOUR = (new Date().getUTCHours() + 3) % 24;

let cheap, dear, backend;
const settings = (more = {}) => smsSection({
  secret: SMS_SECRET,
  countries: ["DE", "cn", "IS", "FR"],
  default_country: "DE",
  forbidden_words: ["Casino"],
  marketing_hours: [OPENING_HOUR, OPENING_HOUR + 1],
  last_resort_after_s: 2,
  budgets: [{ country: "FR", daily: 0.15 }],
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

scenario("templates not approved, variables too long or with links, and texts over 500 characters are refused", shared, async () => {
  const { node } = shared;
  await approve(node, "parcel", NOTICE);
  await approve(node, "long", { kind: "notice", text: `${"x".repeat(490)}{1}` });
  await admin(node, "PUT", "/sms/templates/new", NOTICE);
  await admin(node, "PUT", "/sms/signatures/new", { text: "New" });
  const usual = { to: ["+4915110000002"], template: "parcel", parameters: ["1"] };
  for (const [change, code] of [
    [{ template: "new" }, 6104],
    [{ template: "none" }, 6104],
    [{ signature: "new" }, 6103],
    [{ parameters: [] }, 6105],
    [{ parameters: ["x".repeat(65)] }, 6105],
    [{ parameters: ["see example.com"] }, 6105],
    [{ template: "long", parameters: ["x".repeat(11)] }, 6106],
    [{ parameters: ["CASINO"] }, 6111],
    [{ to: Array(201).fill("+4915110000002") }, 1011],
    [{ at: Math.floor(Date.now() / 1000) + 60 }, 1010],
    [{ at: Date.now() + 8 * 86_400_000 }, 1010],
  ]) {
    assert.equal(await refusal("POST", "/sms/messages", { ...usual, ...change }), code, JSON.stringify(change));
  }
  for (const [id, spec] of [["a", { text: "Hi" }], ["a", { kind: "notice", text: "Hi {name}" }], ["code", NOTICE]]) {
    assert.equal(await refusal("PUT", `/sms/templates/${id}`, spec), 1010);
  }
  await admin(node, "POST", "/sms/templates/new/review", { status: "refused", reason: "too vague" });
  assert.match((await attempt(node, "POST", "/sms/messages", { ...usual, template: "new" })).body.detail, /too vague/);
  assert.deepEqual(await messagesTo(node, "+4915110000002"), []);
});

scenario("only back ends reach what is not about codes and one's own number", shared, async () => {
  await enroll(shared.node, ["eve"]);
  const { paths } = await ok(shared.node, "GET", "/openapi.json");
  const guarded = Object.entries(paths).filter(([path]) => /^\/v1\/sms\/(?!codes|carriers)/.test(path));
  assert.ok(guarded.length >= 14);
  for (const [path, methods] of guarded) {
    for (const method of Object.keys(methods)) {
      const { status } = await rest(shared.node, method.toUpperCase(), path.slice(3).replace("{id}", "x"), { token: chatToken({ sub: "eve" }) });
      assert.equal(status, 403, `${method} ${path}`);
    }
  }
});

scenario("the next carrier takes over on an error of the carrier, not of the number", shared, async () => {
  const { node } = shared;
  await approve(node, "parcel", NOTICE);
  const faults = { "+4915110000003": STATUS.ESME_RINVSRCADR, "+4915110000004": STATUS.ESME_RINVDSTADR };
  cheap.onSubmit = ({ to }) => ({ status: faults[to] });
  const [moved, invalid] = await Promise.all(Object.keys(faults).map((to) => send(node, to, "parcel", { parameters: ["2"] })));
  const { attempts } = await reaches(node, moved, "delivered");
  assert.deepEqual(attempts.map(({ carrier, cause }) => [carrier, cause]), [["cheap", "rejected"], ["dear", undefined]]);
  assert.equal((await reaches(node, invalid, "failed")).cause, "invalid_number");
  assert.deepEqual(dear.textsTo("+4915110000004"), []);
});

scenario("a country's budget refuses what would exceed it, and warns at half", shared, async () => {
  await earlyEnoughInTheDay();
  const { node } = shared;
  const test = (last) => attempt(node, "POST", "/sms/test", { to: `+3361234567${last}` });
  for (const last of [1, 2]) await reaches(node, (await test(last)).body.id, "delivered");
  const { status, body } = await test(3);
  assert.deepEqual([status, body.code, body.retry.after_ms > 0], [429, 6110, true]);
  const { budgets } = await admin(node, "GET", "/sms/budgets");
  assert.deepEqual(budgets.find(({ country }) => country === "FR"), { country: "FR", spentMicros: "140000", limitMicros: "150000" });
  await until("the warning", () => node.log.some((line) => line.includes("half of today's SMS budget") && line.includes("FR")));
  assert.equal(await node.counted("stoa_sms_refused_total", "reason", "budget"), 1);
});

scenario("STOP ends messages to a number until START or the back end says otherwise", shared, async () => {
  const { node } = shared;
  const to = "+4915110000005";
  await cheap.inbound(to, "Stop!");
  assert.equal(await refusal("POST", "/sms/test", { to }), 6108);
  const { optOuts } = await admin(node, "GET", "/sms/opt-outs");
  assert.deepEqual(optOuts.map(({ number, source }) => [number, source]), [["+49…005", "reply"]]);
  await cheap.inbound(to, "start");
  assert.deepEqual(await admin(node, "GET", `/sms/opt-outs?number=${to}`), {});
  const { id } = await admin(node, "POST", "/sms/opt-outs", { number: "0151 10000005" });
  assert.equal(await refusal("POST", "/sms/test", { to }), 6108);
  await admin(node, "DELETE", `/sms/opt-outs/${id}`);
  await reaches(node, (await admin(node, "POST", "/sms/test", { to })).id, "delivered");
});

scenario("scheduled texts leave at their time after a restart, and marketing waits for its hours", shared, async () => {
  const { node } = shared;
  await approve(node, "parcel", NOTICE);
  await approve(node, "sale", { kind: "marketing", text: "Sale. Reply STOP to opt out." });
  const at = Date.now() + 4_000;
  const due = await send(node, "+4915110000006", "parcel", { parameters: ["3"], at });
  const cancelled = await send(node, "+4915110000007", "parcel", { parameters: ["3"], at: at + 600_000 });
  const marketing = await send(node, "+3546111234", "sale");
  await node.killAndStartAgain();

  const { attempts: [attempt] } = await reaches(node, due, "delivered");
  assert.ok(Number(attempt.claimedAt) >= at);
  assert.equal(cheap.textsTo("+4915110000006").length, 1);
  assert.equal((await admin(node, "DELETE", `/sms/messages/${cancelled}`)).cause, "cancelled");
  assert.equal(await refusal("DELETE", `/sms/messages/${due}`), 3027);
  const { sendAt } = await reaches(node, marketing, "scheduled");
  assert.equal(Number(sendAt) % 86_400_000, OPENING_HOUR * 3_600_000);
});

scenario("the last resort comes once a day, and not after reading, in quiet hours or unasked", shared, async () => {
  const { node } = shared;
  const users = ["bob", "reader", "sleeper", "unasked", "last"];
  const number = (user) => `+491511000010${users.indexOf(user)}`;
  await enroll(node, ["ada", ...users]);
  for (const user of users) {
    await admin(node, "PUT", `/phone?as=${user}`, { number: number(user) });
    const quietHours = user === "sleeper" ? { timeZone: "UTC", periods: [{ start: "00:00", end: "12:00" }, { start: "12:00", end: "00:00" }] } : undefined;
    await admin(node, "PATCH", `/push/settings?as=${user}`, { smsLastResort: user !== "unasked", quietHours });
  }
  const write = (user) => admin(node, "POST", "/messages?as=ada", { user, content: text("a secret") });
  const reload = (wait) => configure(node, settings({ last_resort_after_s: wait }), callbacks());

  await reload(3600);
  for (const user of ["bob", "reader", "sleeper", "unasked"]) await write(user);
  await admin(node, "PUT", `/conversations/${privately("ada", "reader")}/read?as=reader`, { seq: 1 });
  await reload(1);
  assert.equal((await cheap.textTo(number("bob"))).text, "You have unread messages.");
  // Messages are judged in order, so the last one's SMS shows that the others were.
  await write("bob");
  await admin(node, "POST", "/groups?as=ada", { id: "team", name: "Team", members: ["reader", "last"] });
  await admin(node, "POST", "/messages?as=ada", { conversation: "g:team", content: text("look"), options: { mentions: ["last"] } });
  await cheap.textTo(number("last"));
  const counts = await Promise.all(users.map(async (user) => (await messagesTo(node, number(user))).length));
  assert.deepEqual(counts, [1, 0, 0, 0, 1]);
});

scenario("a reload moves traffic to the carriers that remain", shared, async () => {
  const { node } = shared;
  await configure(node, settings({ carriers: [dear.carrier("dear")], routes: [] }), callbacks());
  await until("the removed carrier to be unbound", () => cheap.boundCount === 0);
  await admin(node, "POST", "/sms/test", { to: "+4915110000008", text: "Hello" });
  assert.equal((await dear.textTo("+4915110000008")).text, "Hello");
});
