// Before-callbacks: a back end refuses and rewrites messages, and the public SDKs verify its calls.

import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { join } from "node:path";

import { WebhookReceiver } from "livekit-server-sdk";

import { Backend, UNLIMITED, configure } from "../../harness/callbacks.mjs";
import { Chatter, backendToken, enroll, newCmid, ok, privately, text, words } from "../../harness/chat.mjs";
import { KEY, ROOT, SDK_ENV, SECRET } from "../../harness/node.mjs";
import { PYTHON } from "../../harness/puppet.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";

const KINDS = ["message", "edit", "group", "friend", "account", "file", "live_message"];
const shared = stage({ node: { config: UNLIMITED } });

/** Refuses what has "spam" in it, and replaces "darn" in every field. */
function moderate(call) {
  if (JSON.stringify(call).includes("spam")) return { allow: false, code: "E42", message: "no advertising" };
  const rude = ["content", "name", "about", "notice", "text"].filter((key) => JSON.stringify(call[key] ?? "").includes("darn"));
  return Object.fromEntries(rude.map((key) => [key, JSON.parse(JSON.stringify(call[key]).replaceAll("darn", "****"))]));
}

let usersMade = 0;

/** A back end that is asked about every kind, and two new users with sockets. */
async function setUp(later, answer) {
  const { node } = shared;
  const backend = later(await Backend.start(answer));
  await configure(node, UNLIMITED, { before: [{ url: backend.url, kinds: KINDS, timeout_ms: 5000, on_failure: "closed" }] });
  const names = Array.from({ length: 2 }, () => `user${(usersMade += 1)}`);
  await enroll(node, names);
  const chatters = await Promise.all(names.map(async (name) => later(await Chatter.connect(node, name))));
  return { node, backend, chatters, conversation: privately(names[0], names[1]) };
}

const send = (to, said, cmid = newCmid()) => ({ send: { user: to.user, cmid, content: text(said) } });
const REFUSED = { name: "CallbackRefused", text: "E42: no advertising" };

scenario("messages and edits are refused or rewritten, and devices and search see only the new text", shared, async ({ later }) => {
  const { node, backend, chatters: [ada, bob], conversation } = await setUp(later, moderate);
  const tablet = later(await Chatter.connect(node, ada.user, { device: "tablet" }));
  await assert.rejects(ada.ask(send(bob, "spam")), REFUSED);
  const cmid = newCmid();
  assert.equal((await ada.ask(send(bob, "darn rain", cmid))).seq, "1");
  const { id, createdAt, ...question } = backend.calls[1];
  assert.deepEqual(question, { event: "before_message", action: "send", user: ada.user, conversation, cmid, content: text("darn rain"), options: {} });
  for (const device of [ada, tablet, bob]) assert.deepEqual((await device.has(conversation, 1)).map(words), ["**** rain"]);

  const edit = (said) => ada.ask({ edit: { conversation, seq: "1", content: text(said) } });
  await assert.rejects(edit("more spam"), REFUSED);
  await edit("darn snow");
  const found = (wanted) => ok(node, "GET", `/search?words=${wanted}`, { token: bob.token }).then(JSON.stringify);
  assert.match(await found("snow"), /\*\*\*\* snow/);
  assert.doesNotMatch(await found("darn"), /snow|rain/);
  assert.doesNotMatch(JSON.stringify([tablet.pushes, bob.pushes]), /darn|spam/);
});

scenario("livekit-server-sdk and livekit-api accept the signature, and refuse it after one changed byte", shared, async ({ room, later }) => {
  const { node, backend, chatters: [ada, bob] } = await setUp(later);
  await configure(node, UNLIMITED, { before: [{ url: backend.url, kinds: KINDS, timeout_ms: 5000 }], after: [{ url: backend.url, events: ["message_sent"] }] });
  await ada.ask({ liveJoin: { room } });
  await ada.ask({ liveSend: { room, content: text("live") } });
  await ada.send(bob.user, "grüße 🌍");
  await backend.event("message_sent");
  await ok(node, "POST", "/callbacks/before/default/test", { token: backendToken() });
  const expected = ["before_live_message", "before_message", "events", "test"];
  const changed = backend.raw.map(({ body, authorization }) => ({ body: body.replace("CB_", "CC_"), authorization }));

  const receiver = new WebhookReceiver(KEY, SECRET);
  const received = await Promise.all(backend.raw.map(({ body, authorization }) => receiver.receive(body, authorization)));
  assert.deepEqual(received.map(({ event }) => event), expected);
  assert.ok(received.every(({ id, createdAt }) => id && createdAt > 0n));
  for (const { body, authorization } of changed) await assert.rejects(receiver.receive(body, authorization), /sha256/);

  const python = (calls) => spawnSync(PYTHON, [join(ROOT, "tests/python/webhook_check.py")], { encoding: "utf8", env: SDK_ENV, input: calls.map((call) => JSON.stringify(call)).join("\n") });
  assert.deepEqual(JSON.parse(python(backend.raw).stdout), expected);
  assert.match(python([changed[2]]).stderr, /hash mismatch/);
});
