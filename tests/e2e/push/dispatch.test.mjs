// Who gets which push on one node, as the stand-ins of the push services see it, and the REST API.

import { strict as assert } from "node:assert";
import { after } from "node:test";

import { Backend, section, subscription as subscribed } from "../../harness/callbacks.mjs";
import { Chatter, backendToken, chatToken, enroll, logIn, ok, privately, rest, signUp } from "../../harness/chat.mjs";
import { fcmError } from "../../harness/push/fcm.mjs";
import { PushServices } from "../../harness/push/services.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { act, importGroup, register, say, status } from "./people.mjs";

const services = await PushServices.start();
const { web, apns, apnsSandbox, fcm, webhook } = services;
const backend = await Backend.start();
const config = `chat.sign_up = true\n${section({ after: [{ url: backend.url, events: ["push_failed"] }] })}`;
const shared = stage({ node: { config, env: { ...services.env, STOA_PUSH__DELAY_MS: "0", STOA_PUSH__ACTIVE_DELAY_S: "4" } } });
after(async () => {
  await backend.close();
  await services.stop();
  assert.deepEqual(services.faults, []);
});

let pairs = 0;

/** Two new users, their conversation, and a group of both. */
async function pair() {
  const { node } = shared;
  const [ada, bob] = ["ada", "bob"].map((name) => `${name}${pairs}`);
  await enroll(node, [ada, bob]);
  return { node, ada, bob, chat: privately(ada, bob), group: await importGroup(node, `team${(pairs += 1)}`, ada, [bob]) };
}

const saying = (words) => ({ data }) => data.text === words;
const doing = (action) => ({ data }) => data.action === action;
const texts = (service, target) => service.to(target).map(({ data }) => data.text);
const targetsOf = async (node, user) => (await act(node, user, "GET", "/push/targets")).targets ?? [];
const read = (node, user, conversation, { seq }) => act(node, user, "PUT", `/conversations/${conversation}/read`, { seq });

/** Does something, and waits until a device was left out for the reason. */
async function skipped(reason, work) {
  const count = () => shared.node.counted("stoa_push_skipped_total", "reason", reason);
  const before = await count();
  await work();
  await until(`a push to be skipped as ${reason}`, async () => (await count()) > before);
}

/** Quiet hours from three hours ago until in three hours, by the clocks of a zone. */
function quietNow(timeZone) {
  const clock = new Intl.DateTimeFormat("en-GB", { timeZone, timeStyle: "short" });
  const [start, end] = [-3, 3].map((hours) => clock.format(Date.now() + hours * 3_600_000));
  return { timeZone, periods: [{ start, end }] };
}

scenario("a message reaches every kind of target, and a recall replaces it", shared, async () => {
  const { node, ada, bob, chat } = await pair();
  const kinds = [[web, web.target()], [web, web.target("PUSH_KIND_UNIFIED_PUSH")], [apns, apns.target()], [fcm, fcm.target()], [webhook, webhook.target("huawei")]];
  for (const [index, [, target]] of kinds.entries()) await register(node, bob, `device${index}`, target);
  await act(node, ada, "PATCH", "/profile", { name: "Ada" });
  const { seq } = await say(node, ada, chat, "hello");
  for (const [service, target] of kinds) {
    const { data } = await service.next(target);
    assert.deepEqual([data.action, data.conversation, data.title, data.body, data.badge], ["alert", chat, "Ada", "hello", 1]);
  }
  await act(node, ada, "POST", `/conversations/${chat}/messages/${seq}/withdraw`, {});
  for (const [service, target] of kinds) {
    const { data } = await service.next(target, doing("replace"));
    assert.deepEqual([data.event, data.text, data.collapse], ["recalled", undefined, service.to(target)[0].data.collapse]);
  }
});

scenario("who has read before the push leaves gets none", shared, async ({ later }) => {
  const { node, ada, bob, chat, group } = await pair();
  const phone = await register(node, bob, "phone", fcm.target());
  const laptop = later(await Chatter.connect(node, bob));
  await laptop.send(chat, "I am here");
  await laptop.ask({ read: { conversation: chat, seq: (await say(node, ada, chat, "read at once")).seq } });
  await say(node, ada, group, "overlooked");
  await fcm.next(phone);
  assert.deepEqual(texts(fcm, phone), ["overlooked"]);
});

scenario("reading on another device withdraws the notification on Android and iOS, and the badge is exact", shared, async () => {
  const { node, ada, bob, chat, group } = await pair();
  const phones = [[fcm, await register(node, bob, "android", fcm.target())], [apns, await register(node, bob, "ios", apns.target())]];
  await say(node, ada, group, "in the group");
  await say(node, ada, chat, "one");
  const last = await say(node, ada, chat, "two");
  for (const [service, target] of phones) assert.equal((await service.next(target, saying("two"))).data.badge, 3);
  await read(node, bob, chat, last);
  for (const [service, target] of phones) {
    const { data } = await service.next(target, doing("withdraw"));
    assert.deepEqual([data.collapse, data.badge], [service.to(target).find(saying("two")).data.collapse, 1]);
  }
  assert.equal(apns.to(phones[1][1]).find(doing("withdraw")).payload.aps.badge, 1);
});

scenario("an edit, a recall of an earlier message and a mute correct the notification and the badge, also of an iPhone behind FCM", shared, async () => {
  const { node, ada, bob, chat } = await pair();
  const phone = await register(node, bob, "phone", fcm.target());
  const aps = async (test) => (await fcm.next(phone, test)).payload.apns.payload.aps;
  const first = await say(node, ada, chat, "one");
  const last = await say(node, ada, chat, "code 4711");
  assert.equal((await aps(saying("code 4711"))).sound, "default");

  await act(node, ada, "PUT", `/conversations/${chat}/messages/${last.seq}`, { content: { text: { text: "wrong chat" } } });
  const edited = await aps(saying("wrong chat"));
  assert.deepEqual([edited.alert.body, edited.badge, edited.sound], ["wrong chat (+1 more)", 2, undefined]);

  await act(node, ada, "POST", `/conversations/${chat}/messages/${first.seq}/withdraw`, {});
  assert.equal((await aps(({ data }) => data.body === "wrong chat")).badge, 1);

  await act(node, bob, "PATCH", `/conversations/${chat}`, { mutedUntil: Date.now() + 3_600_000 });
  assert.deepEqual(await aps(({ data }) => data.badge === 0), { badge: 0 });
});

scenario("a mute lets only mentions through", shared, async () => {
  const { node, ada, bob, group } = await pair();
  const phone = await register(node, bob, "phone", fcm.target());
  await act(node, bob, "PATCH", `/conversations/${group}`, { mutedUntil: Date.now() + 3_600_000 });
  await skipped("muted", () => say(node, ada, group, "chatter"));
  await say(node, ada, group, "you", { mentions: [bob] });
  assert.equal((await fcm.next(phone)).data.event, "mention");
  assert.deepEqual(texts(fcm, phone), ["you"]);
});

scenario("quiet hours in Berlin and New York hold pushes and calls back, and one summary follows", shared, async () => {
  for (const zone of ["Europe/Berlin", "America/New_York"]) {
    const { node, ada, bob, chat, group } = await pair();
    const phone = await register(node, bob, "phone", fcm.target());
    await act(node, bob, "PATCH", "/push/settings", { quietHours: quietNow(zone) });
    for (const conversation of [chat, group]) await skipped("quiet", () => say(node, ada, conversation, "asleep?"));
    assert.deepEqual(await act(node, ada, "POST", "/push/calls", { user: bob, call: "room" }), {});
    await act(node, bob, "PATCH", "/push/settings", { quietHours: {} });
    await fcm.next(phone);
    assert.deepEqual(fcm.to(phone).map(({ data }) => [data.event, data.count]), [["summary", 2]]);
  }
});

scenario("friend requests and invitations are pushed, with as little as the user wants shown", shared, async () => {
  const { node, ada, bob } = await pair();
  const phone = await register(node, bob, "phone", fcm.target());
  await act(node, bob, "PATCH", "/push/settings", { preview: "PUSH_PREVIEW_SENDER" });
  await act(node, ada, "POST", "/friends/requests", { user: bob, message: "a private note" });
  const request = await fcm.next(phone, ({ data }) => data.event === "friend_request");
  assert.equal(request.data.sender, ada);
  assert.doesNotMatch(JSON.stringify(request.payload), /private note/);
  await act(node, ada, "POST", "/groups", { id: `club-${bob}`, name: "Club", members: [bob] });
  assert.equal((await fcm.next(phone, ({ data }) => data.event === "invitation")).data.groupName, "Club");
});

scenario("a phone whose network dies without a word gets its push although its socket stays", shared, async ({ later }) => {
  const { node, ada, bob, chat } = await pair();
  const phone = await register(node, bob, "phone", fcm.target());
  const app = later(await Chatter.connect(node, bob, { device: "phone" }));
  await skipped("connected", () => say(node, ada, chat, "connected"));
  app.socket.pause();
  await say(node, ada, chat, "in a tunnel");
  await fcm.next(phone);
  assert.deepEqual([texts(fcm, phone), app.closed], [["in a tunnel"], undefined]);
  app.socket.resume();
});

scenario("answers have their effect: forgotten, later as Retry-After says, alarm, without text", shared, async () => {
  const { node, ada, bob, chat } = await pair();
  const [gone, busy, refused, tooLong] = [fcm.target(), web.target(), web.target(), web.target("PUSH_KIND_UNIFIED_PUSH")];
  const development = apns.target();
  for (const [device, target] of Object.entries({ gone, busy, refused, tooLong, development })) await register(node, bob, device, target);
  fcm.answer(gone, fcmError(404, "UNREGISTERED"));
  web.answer(busy, { status: 429, headers: { "retry-after": "2" } });
  web.answer(refused, { status: 401 });
  web.answer(tooLong, { status: 413 });
  apns.answer(development, { status: 400, body: { reason: "BadDeviceToken" } });
  await subscribed(node, "default");
  await say(node, ada, chat, "hello");

  await web.next(tooLong, ({ status }) => status === 201);
  assert.deepEqual(texts(web, tooLong), ["hello", undefined]);
  const second = await web.next(busy, ({ status }) => status === 201);
  assert.ok(second.at - web.to(busy)[0].at >= 2_000);
  assert.deepEqual([second.data.action, second.data.text], ["alert", "hello"]);
  await apnsSandbox.next(development);
  const summary = async () => (await targetsOf(node, bob)).map((one) => `${one.device}${one.failingSince ? " failing" : ""}${one.sandbox ? " sandbox" : ""}`);
  await until("the targets to follow", async () => `${await summary()}` === "busy,development sandbox,refused failing,tooLong");
  const failure = await backend.event("push_failed");
  assert.deepEqual([failure.user, failure.device, failure.provider, failure.removed], [bob, "gone", "fcm", true]);

  web.answer(busy, { status: 401 });
  await act(node, bob, "POST", "/push/test", { device: "busy" });
  assert.deepEqual((await status(node)).alarms.map(({ kind, service }) => [kind, service]), [["PUSH_KIND_WEB_PUSH", "127.0.0.1"]]);
  const renewed = await register(node, bob, "refused", web.target());
  await web.next(renewed, saying("hello"));
  await until("the alarm to end", async () => !(await status(node)).alarms);
});

extended("while a provider is down others go on, and afterwards a device gets one push with the present state", shared, async () => {
  const { node, ada, bob, chat } = await pair();
  const [ios, android] = [await register(node, bob, "ios", apns.target()), await register(node, bob, "android", fcm.target())];
  apns.down = true;
  for (const words of ["one", "two", "three"]) {
    await say(node, ada, chat, words);
    await fcm.next(android, saying(words));
  }
  await until("the failure to be stored", async () => (await act(node, bob, "GET", "/push/targets/ios")).failingSince);
  apns.down = false;
  await until("the retry to end", async () => !(await act(node, bob, "GET", "/push/targets/ios")).failingSince);
  assert.deepEqual(apns.to(ios).map(({ data }) => [data.action, data.text, data.badge]), [["alert", "three", 3]]);
});

scenario("log-out, a new password and a disabled account end a device's pushes", shared, async () => {
  const { node, ada, bob: witness } = await pair();
  const ends = {
    leaves: (token) => ok(node, "DELETE", "/sessions/current", { token }),
    changes: () => act(node, "", "PUT", "/accounts/changes/password", { newPassword: "another password" }),
    disabled: () => act(node, "", "PATCH", "/accounts/disabled/state", { disabled: true }),
  };
  const phones = [];
  for (const [user, end] of Object.entries(ends)) {
    await signUp(node, user);
    const [{ accessToken: token }, phone] = [await logIn(node, user, "phone"), fcm.target()];
    await ok(node, "PUT", "/push/targets/phone", { token, body: phone });
    await say(node, ada, privately(ada, user), "before");
    await fcm.next(phone);
    await end(token);
    assert.deepEqual(await targetsOf(node, user), []);
    await say(node, ada, privately(ada, user), "after");
    phones.push(phone);
  }
  const last = await register(node, witness, "phone", fcm.target());
  await say(node, ada, privately(ada, witness), "after");
  await fcm.next(last);
  assert.deepEqual(phones.map((phone) => texts(fcm, phone)), [["before"], ["before"], ["before"]]);
});

scenario("a call rings by VoIP in a muted conversation, can be cancelled, and is limited", shared, async () => {
  const { node, ada, bob, chat } = await pair();
  const [ios, android] = [await register(node, bob, "ios", apns.target({ voip: true })), await register(node, bob, "android", fcm.target())];
  await say(node, bob, chat, "do not write");
  await act(node, bob, "PATCH", `/conversations/${chat}`, { mutedUntil: Date.now() + 3_600_000 });
  const call = (more) => rest(node, "POST", "/push/calls", { token: chatToken({ sub: ada }), body: { user: bob, call: "room", video: true, ...more } });
  assert.deepEqual((await call()).body, { devices: 2 });
  const [ring] = apns.to(ios.voipToken);
  assert.deepEqual([ring.headers["apns-push-type"], ring.data.call.id, ring.data.call.video], ["voip", "room", true]);
  await call({ cancel: true });
  const [rang, missed] = fcm.to(android).map(({ data }) => data);
  assert.deepEqual([rang.action, missed.event, missed.collapse], ["ring", "missed_call", rang.collapse]);
  for (let count = 2; count < 10; count += 1) assert.equal((await call()).status, 200);
  assert.equal((await call()).body.name, "RateLimited");
  await act(node, bob, "PUT", `/blocks/${ada}`, {});
  assert.equal((await call()).body.name, "ContactRefused");
});

scenario("the call of a conversation rings each kind of device, and stops when it is answered elsewhere, declined or missed", shared, async () => {
  const { node, ada, bob, chat, group } = await pair();
  const phone = await register(node, bob, "phone", fcm.target());
  const call = `/conversations/${chat}/call`;

  const { room } = await act(node, ada, "POST", call, { video: true });
  const ring = await fcm.next(phone, doing("ring"));
  assert.deepEqual(ring.data.call, { id: room, video: true, data: "stoa.call" });
  assert.equal(ring.data.conversation, chat);
  await act(node, ada, "DELETE", call);
  await fcm.next(phone, ({ data }) => data.event === "missed_call");

  await act(node, ada, "POST", call, {});
  await until("the second ring", () => fcm.to(phone).filter(doing("ring")).length === 2);
  await act(node, bob, "POST", `${call}/answer`, { device: "laptop" });
  assert.equal((await fcm.next(phone, doing("withdraw"))).data.collapse, ring.data.collapse);
  assert.deepEqual(fcm.to(phone).filter(doing("alert")), [], "the call's message is not pushed as well");

  const ios = await register(node, bob, "ios", apns.target({ voip: true }));
  const browser = await register(node, bob, "browser", web.target());
  const groupCall = `/conversations/${group}/call`;
  await act(node, ada, "POST", groupCall, {});
  const voip = await apns.next(ios.voipToken, doing("ring"));
  assert.deepEqual([voip.headers["apns-push-type"], voip.data.conversation], ["voip", group]);
  assert.notEqual(voip.data.collapse, ring.data.collapse, "it would replace the same caller's private call");
  const { notification } = (await web.next(browser, doing("ring"))).payload;
  assert.match(notification.title, /^Group team/);
  assert.equal(notification.navigate, `/#messages/${encodeURIComponent(group)}`);

  await act(node, bob, "DELETE", groupCall);
  await fcm.next(phone, ({ data }) => data.action === "withdraw" && data.collapse === voip.data.collapse);
  await act(node, ada, "DELETE", groupCall);

  await act(node, bob, "PATCH", "/push/settings", { preview: "PUSH_PREVIEW_NOTHING" });
  const unnamed = await act(node, ada, "POST", groupCall, {});
  const hidden = await fcm.next(phone, ({ data }) => data.call?.id === unnamed.room);
  for (const name of [`"${ada}"`, group]) assert.ok(!JSON.stringify(hidden.data).includes(name), `the push service reads ${name}`);
  await act(node, ada, "DELETE", groupCall);
  await fcm.next(phone, ({ data }) => data.call?.id === unnamed.room && data.event === "missed_call");
});

scenario("the status tells what was sent by which kind and what failed, and a test returns the provider's answer", shared, async () => {
  const { node, bob } = await pair();
  const [good, dead] = [await register(node, bob, "good", fcm.target()), await register(node, bob, "dead", apns.target())];
  const counts = async (kind) => (await status(node)).kinds.find((one) => one.kind === `PUSH_KIND_${kind}`);
  const before = Number((await counts("FCM")).accepted ?? 0);
  apns.answer(dead, { status: 410, body: { reason: "Unregistered", timestamp: Date.now() + 1_000 } });
  const { deliveries } = await act(node, "", "POST", "/push/test", { user: bob, text: "one, two" });
  assert.deepEqual(deliveries.map(({ device, outcome, status }) => [device, outcome, status]), [["dead", "PUSH_OUTCOME_GONE", 410], ["good", "PUSH_OUTCOME_ACCEPTED", 200]]);
  assert.deepEqual(texts(fcm, good), ["one, two"]);
  const now = await status(node);
  assert.deepEqual([now.failures[0], now.recent[0]], deliveries);
  assert.deepEqual([now.failures[0].cause, Number((await counts("FCM")).accepted)], ["Unregistered", before + 1]);
  const shown = JSON.stringify([now, await targetsOf(node, bob), node.log]);
  for (const { token } of [good, dead]) assert.ok(!shown.includes(token.slice(0, 20)), "an address is shown");
});

scenario("settings are read as people write them, and wrong requests name their cause", shared, async () => {
  const { node, ada, bob } = await pair();
  const token = chatToken({ sub: bob, did: "phone" });
  const quietHours = { timeZone: "america/new york", periods: [{ days: ["Friday", "sat"], start: "7:30", end: "24:00" }] };
  assert.deepEqual(await ok(node, "PATCH", "/push/settings", { token, body: { quietHours, smsLastResort: true } }), {
    enabled: true, preview: "PUSH_PREVIEW_ALL", mentionsWhenMuted: true, mentionsWhenQuiet: false, callsWhenQuiet: false, smsLastResort: true,
    quietHours: { timeZone: "America/New_York", periods: [{ days: ["fri", "sat"], start: "07:30", end: "00:00" }] },
  });
  const { kind, ...subscription } = web.target();
  assert.equal((await ok(node, "PUT", "/push/targets/phone", { token, body: { ...subscription, expirationTime: null } })).kind, kind);
  await ok(node, "DELETE", "/push/targets/phone", { token });

  const periods = (period) => ({ quietHours: { timeZone: "UTC", periods: [{ start: "22:00", end: "07:00", ...period }] } });
  for (const [method, path, body, refusal, as = token] of [
    ["PATCH", "/push/settings", { quietHours: { timeZone: "Berlin" } }, /MalformedRequest.*timeZone/],
    ["PATCH", "/push/settings", periods({ end: "7" }), /periods\[0\]\.end/],
    ["PATCH", "/push/settings", periods({ days: ["s"] }), /periods\[0\]\.days/],
    ["PATCH", "/push/settings", { mute: true }, /none of enabled/],
    ["PUT", "/push/targets/phone", { token: "abc" }, /PushTargetInvalid.*kind is missing/],
    ["PUT", "/push/targets/phone", { kind: "PUSH_KIND_APNS", token: "abc" }, /PushTargetInvalid.*token is not/],
    ["PUT", "/push/targets/phone", { ...subscription, keys: {} }, /PushTargetInvalid.*keys\.p256dh/],
    ["PUT", "/push/targets/laptop", subscription, /ChatNotPermitted/],
    ["PUT", "/push/targets/phone?as=nobody", subscription, /AccountNotFound/, backendToken()],
    ["GET", "/push/targets/phone", undefined, /PushTargetNotFound/],
    ["GET", "/push/targets", undefined, /parameter as/, backendToken()],
    ["GET", "/push/status", undefined, /GrantMissing/],
    ["POST", "/push/test", { user: ada }, /GrantMissing/],
    ["POST", "/push/test", {}, /PushTargetNotFound/],
    ["POST", "/push/calls", { user: ada }, /FieldLength.*call/],
  ]) {
    const { body: problem } = await rest(node, method, path, { token: as, body });
    assert.match(`${problem.name} ${JSON.stringify(problem)}`, refusal, `${method} ${path}`);
  }
});
