// A node against stand-ins of the push services: what each is sent, and what each answer leads to.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { createServer } from "node:net";
import { after, afterEach } from "node:test";

import { backendToken, Chatter, enroll, ok, privately, rest } from "../../harness/chat.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { fcmError } from "../../harness/push/fcm.mjs";
import { PushServices } from "../../harness/push/services.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const BURST = process.env.THOROUGH ? 10_000 : 1_000;
const DEVICES = 25;
const SECRET_TEXT = "the plan is in the drawer";

const services = await PushServices.start();
const { web, apns, apnsSandbox, fcm, webhook } = services;
const shared = stage({ node: { env: { ...services.env, STOA_PUSH__DELAY_MS: "0" } } });
afterEach(() => assert.deepEqual(services.faults.splice(0), []));
after(() => services.stop());

const backend = (method, path, body) => ok(shared.node, method, path, { token: backendToken(), body });
const apple = (status, reason, more) => ({ status, body: { reason, ...more } });
const outcomeOf = ({ outcome }) => outcome.replace("PUSH_OUTCOME_", "").toLowerCase();
let users = 0;

/** A new user with a device for each target. */
async function userWith(...targets) {
  const user = `bob-${(users += 1)}`;
  await enroll(shared.node, [user]);
  await Promise.all(targets.map((target, n) => backend("PUT", `/push/targets/d${n}?as=${user}`, target)));
  return user;
}

const sendTest = async (user) => (await backend("POST", "/push/test", { user, text: SECRET_TEXT })).deliveries;
const targetsOf = async (user) => (await backend("GET", `/push/targets?as=${user}`)).targets ?? [];
const alarms = async () => ((await backend("GET", "/push/status")).alarms ?? []).map(({ cause }) => cause).join();

/** One push to a new target of the service, which gives these answers. */
async function answered(service, ...answers) {
  const target = service.target();
  const user = await userWith(target);
  service.answer(target, ...answers);
  const [delivery] = await sendTest(user);
  return { target, user, delivery, outcome: outcomeOf(delivery), pushes: service.to(target) };
}

async function sender(later) {
  const user = await userWith();
  return later(await Chatter.connect(shared.node, user));
}

scenario("every kind of target gets a message with its sender, text, conversation and badge", shared, async ({ later }) => {
  const all = [[web, web.target()], [web, web.target("PUSH_KIND_UNIFIED_PUSH")], [apns, apns.target()], [fcm, fcm.target()], [webhook, webhook.target("huawei")]];
  const [ada, bob] = [await sender(later), await userWith(...all.map(([, target]) => target))];
  await ada.send(bob, "Grüße 👋");
  for (const [service, target] of all) {
    const { title, body, conversation, badge } = (await service.next(target)).data;
    assert.deepEqual({ title, body, conversation, badge }, { title: ada.user, body: "Grüße 👋", conversation: privately(ada.user, bob), badge: 1 });
  }
  assert.equal(web.received.at(-1).vapid.key, (await backend("GET", `/push?as=${bob}`)).vapidPublicKey);
  assert.equal(new Set(web.received.map(({ vapid }) => vapid.token)).size, 1);
  assert.equal(webhook.received.at(-1).payload.kind, "huawei");
});

scenario("an answer that a target is gone makes the cluster forget it", shared, async () => {
  // A mismatch of keys counts once the service has accepted ours.
  await answered(web);
  const cases = [
    [web, { status: 404 }],
    [web, { status: 410 }],
    [web, apple(400, "VapidPkHashMismatch")],
    [web, { status: 403, body: "the VAPID credentials do not correspond to the credentials of the subscription" }],
    [apns, apple(410, "Unregistered", { timestamp: Date.now() + 600_000 })],
    [apns, apple(410, "ExpiredToken")],
    [apns, apple(400, "DeviceTokenNotForTopic")],
    [fcm, fcmError(404, "UNREGISTERED")],
    [fcm, fcmError(403, "SENDER_ID_MISMATCH")],
    [fcm, fcmError(400, "INVALID_ARGUMENT", "The registration token is not a valid FCM registration token")],
    [webhook, { status: 410 }],
  ];
  const registeredSince = await answered(apns, apple(410, "Unregistered", { timestamp: 1 }));
  await Promise.all(cases.map(async ([service, answer]) => {
    const { user, outcome } = await answered(service, answer);
    assert.equal(outcome, "gone", JSON.stringify(answer));
    await until("the target to be forgotten", async () => (await targetsOf(user)).length === 0);
  }));
  assert.equal((await targetsOf(registeredSince.user)).length, 1);
});

scenario("a token of Apple's other environment is tried there and kept, and one of neither is forgotten", shared, async () => {
  const { user, target, outcome } = await answered(apns, apple(400, "BadDeviceToken"));
  assert.equal(outcome, "accepted");
  await until("the environment to be stored", async () => (await targetsOf(user))[0].sandbox);
  await sendTest(user);
  assert.deepEqual([apns.to(target).length, apnsSandbox.to(target).length], [1, 2]);
  for (const service of [apns, apnsSandbox]) service.answer(target, apple(400, "BadDeviceToken"));
  assert.deepEqual((await sendTest(user)).map(outcomeOf), ["gone"]);
});

scenario("a push that is refused as too long goes once more without its text", shared, async () => {
  const refusals = [[web, { status: 413 }], [apns, apple(413, "PayloadTooLarge")], [apns, apple(400, "BadMessageId")], [fcm, fcmError(400, "INVALID_ARGUMENT", "Message is too big")]];
  for (const [service, refusal] of refusals) {
    const { outcome, pushes } = await answered(service, refusal);
    assert.deepEqual([outcome, ...pushes.map(({ payload }) => JSON.stringify(payload).includes(SECRET_TEXT))], ["accepted", true, false]);
    const twice = await answered(service, refusal, refusal);
    assert.deepEqual([twice.outcome, twice.pushes.length, (await targetsOf(twice.user)).length], ["rejected", 2, 1]);
  }
});

scenario("a busy service is asked again with the same collapse id, and not before its Retry-After", shared, async ({ later }) => {
  const headers = { "retry-after": "3" };
  const cases = [
    [web, { status: 429, headers }],
    [web, { status: 507 }],
    [web, (response) => response.destroy()],
    [apns, { ...apple(429, "TooManyRequests"), headers }],
    [apns, apple(503, "ServiceUnavailable")],
    [fcm, fcmError(429, "QUOTA_EXCEEDED", "quota", headers)],
    [webhook, { status: 429 }],
  ];
  const ada = await sender(later);
  await Promise.all(cases.map(async ([service, answer]) => {
    const target = service.target();
    service.answer(target, answer);
    await ada.send(await userWith(target), "again");
    const [first, second] = await until("a second request", () => service.to(target).length > 1 && service.to(target));
    assert.equal(second.data.collapse, first.data.collapse);
    assert.ok(second.at - first.at >= (answer.headers ? 2_900 : 0), `after ${second.at - first.at} ms`);
  }));
  assert.equal((await answered(fcm, fcmError(503, "UNAVAILABLE"))).outcome, "later");
});

scenario("FCM's access token is fetched once, and again after a 401", shared, async () => {
  await answered(fcm);
  assert.equal(fcm.tokens.length, 1);
  const { outcome, pushes } = await answered(fcm, fcmError(401, "UNAUTHENTICATED"));
  assert.deepEqual([outcome, ...pushes.map(({ headers }) => headers.authorization)], ["accepted", ...fcm.tokens.map((token) => `Bearer ${token}`)]);
});

scenario("refused credentials raise an alarm and keep the target", shared, async () => {
  const unauthenticated = fcmError(401, "UNAUTHENTICATED");
  const cases = [
    [web, "BadJwtToken", apple(403, "BadJwtToken")],
    [fcm, "UNAUTHENTICATED", unauthenticated, unauthenticated],
    [webhook, "refuses", { status: 401 }],
    ...["InvalidProviderToken", "BadEnvironmentKeyInToken", "ExpiredProviderToken"].map((reason) => [apns, reason, apple(403, reason)]),
  ];
  for (const [service, cause, ...answers] of cases) {
    const { user, outcome, pushes } = await answered(service, ...answers);
    assert.deepEqual([outcome, pushes.length], ["alarm", answers.length]);
    await until(`an alarm of ${cause}`, async () => (await alarms()).includes(cause));
    assert.deepEqual((await sendTest(user)).map(outcomeOf), ["accepted"]);
  }
  await until("the alarms to end", async () => (await alarms()) === "");
});

scenario("while Apple refuses the key, only tests are sent to it", shared, async ({ later }) => {
  const { user, target } = await answered(apns, apple(403, "InvalidProviderToken"));
  await (await sender(later)).send(user, "held back");
  const isHeld = (failure) => failure.user === user && failure.event === "message" && outcomeOf(failure) === "alarm";
  await until("the message to be held", async () => (await backend("GET", "/push/status")).failures.some(isHeld));
  assert.equal(apns.to(target).length, 1);
  assert.deepEqual((await sendTest(user)).map(outcomeOf), ["accepted"]);
});

scenario("a call rings by VoIP, and as an alert if that token is gone", shared, async ({ later }) => {
  const target = apns.target({ voip: true });
  const [ada, bob] = [await sender(later), await userWith(target)];
  const ring = () => ok(shared.node, "POST", "/push/calls", { token: ada.token, body: { user: bob, call: "room-7" } });
  await ring();
  assert.equal((await apns.next(target.voipToken)).data.call.id, "room-7");
  apns.answer(target.voipToken, apple(410, "Unregistered"));
  await ring();
  assert.equal((await apns.next(target)).payload.aps["interruption-level"], "time-sensitive");
});

scenario("a burst to APNs uses one connection and one token, and loses nothing to GOAWAY", shared, async () => {
  const user = await userWith(...Array.from({ length: DEVICES }, () => apns.target()));
  const burst = async (pushes) => {
    const outcomes = [];
    const lane = async () => {
      for (let sent = 0; sent < pushes / 4; sent += DEVICES) outcomes.push(...(await sendTest(user)).map(outcomeOf));
    };
    await Promise.all([lane(), lane(), lane(), lane()]);
    assert.deepEqual(outcomes, Array(pushes).fill("accepted"));
  };
  const before = apns.received.length;
  await burst(BURST);
  assert.deepEqual([apns.received.length - before, apns.connections, apns.tokens.size], [BURST, 1, 1]);

  apns.goAwayAfter(30);
  await burst(200);
  assert.deepEqual([apns.received.length - before, apns.connections, apns.tokens.size], [BURST + 200, 2, 1]);
});

scenario("the webhook gets signed batches, and answers for each push", shared, async () => {
  const targets = Array.from({ length: DEVICES }, () => webhook.target());
  const user = await userWith(...targets);
  webhook.answer(targets[3], { status: 429 });
  const before = webhook.batches.length;
  const deliveries = await sendTest(user);
  assert.deepEqual(deliveries.filter((one) => outcomeOf(one) !== "accepted").map(({ device }) => device), ["d3"]);
  assert.ok(webhook.batches.length - before < DEVICES);
});

scenario("redirects are not followed, and endless or missing answers are cut off", shared, async () => {
  const elsewhere = web.target();
  const redirected = await answered(web, { status: 307, headers: { location: elsewhere.endpoint } });
  assert.deepEqual([redirected.outcome, redirected.delivery.cause, web.to(elsewhere)], ["rejected", "redirects are not followed", []]);
  let isCut = false;
  const endless = await answered(web, (response) => {
    const write = () => response.write("x".repeat(65_536));
    response.writeHead(500).on("drain", write).on("close", () => (isCut = true));
    write();
  });
  assert.equal(endless.outcome, "later");
  await until("the endless answer to be cut off", () => isCut);
  const silent = await answered(web, () => {});
  assert.deepEqual([silent.outcome, silent.delivery.cause], ["later", "no answer in time"]);
});

scenario("private addresses are refused without push.private_networks, also behind a name", shared, async ({ later }) => {
  let connections = 0;
  const own = createServer((socket) => socket.destroy()).on("connection", () => (connections += 1));
  await once(own.listen(0, "127.0.0.1"), "listening");
  const node = await StoaNode.start();
  later({ close: () => Promise.all([node.stop(), own.close()]) });
  const token = backendToken();
  await ok(node, "POST", "/accounts/import", { token, body: { accounts: [{ user: "bob" }] } });
  const register = (host) => rest(node, "PUT", "/push/targets/d?as=bob", { token, body: { ...web.target(), endpoint: `https://${host}:${own.address().port}/` } });

  const { body: refusal } = await register("127.0.0.1");
  assert.equal(refusal.code, 6002);
  assert.match(refusal.detail, /push\.private_networks/);
  assert.equal((await register("localhost")).status, 200);
  const { deliveries: [delivery] } = await ok(node, "POST", "/push/test", { token, body: { user: "bob" } });
  assert.deepEqual([outcomeOf(delivery), connections], ["rejected", 0]);
  assert.match(delivery.cause, /push\.private_networks/);
});

scenario("no address, token or text of a push is in the node's log", shared, async () => {
  const log = shared.node.log.join("\n");
  const secrets = [SECRET_TEXT, ...apns.tokens, ...fcm.tokens, ...services.all.flatMap(({ received }) => received.map(({ address }) => address))];
  assert.deepEqual([...new Set(secrets)].filter((secret) => log.includes(secret)), []);
});
