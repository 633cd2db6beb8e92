// Before-callbacks: a back end refuses and rewrites requests, or fails to.

import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { join } from "node:path";

import { WebhookReceiver } from "livekit-server-sdk";

import { Backend, UNLIMITED, configure, latch, status } from "../../harness/callbacks.mjs";
import { Chatter, backendToken, chatToken, enroll, newCmid, ok, privately, rest, text, words } from "../../harness/chat.mjs";
import { download, sha256, upload } from "../../harness/files.mjs";
import { KEY, ROOT, SDK_ENV, SECRET } from "../../harness/node.mjs";
import { freeBase } from "../../harness/ports.mjs";
import { PYTHON } from "../../harness/puppet.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { protocolTimer, until } from "../../harness/wait.mjs";

const BASE = `chat.sign_up = true\nfiles.limits.reserve_bytes = 1000000\n${UNLIMITED}`;
const KINDS = ["message", "edit", "group", "friend", "account", "file", "live_message"];
const shared = stage({ node: { config: BASE } });

/** Refuses what has "spam" in it, and replaces "darn" in every field. */
function moderate(call) {
  if (JSON.stringify(call).includes("spam")) return { allow: false, code: "E42", message: "no advertising" };
  const rude = ["content", "name", "about", "notice", "text"].filter((key) => JSON.stringify(call[key] ?? "").includes("darn"));
  return Object.fromEntries(rude.map((key) => [key, JSON.parse(JSON.stringify(call[key]).replaceAll("darn", "****"))]));
}

let usersMade = 0;

/** A back end that is asked about every kind, and new users with sockets. */
async function setUp(later, answer, { users = 2, ...keys } = {}) {
  const { node } = shared;
  const backend = later(await Backend.start(answer));
  await configure(node, BASE, { before: [{ url: backend.url, kinds: KINDS, timeout_ms: 5000, on_failure: "closed", ...keys }] });
  const names = Array.from({ length: users }, () => `user${(usersMade += 1)}`);
  await enroll(node, names);
  const chatters = await Promise.all(names.map(async (name) => later(await Chatter.connect(node, name))));
  return { node, backend, chatters, conversation: privately(names[0], names[1]) };
}

const send = (to, said, cmid = newCmid()) => ({ send: { user: to.user, cmid, content: text(said) } });

/** Two ways to make a request, given as a frame and as method and path. Both return the answer or the error. */
const TRANSPORTS = {
  socket: async (who, frame) => {
    const answer = await who.refusedOr(frame);
    return answer instanceof Error ? { error: answer.name, detail: answer.text } : answer;
  },
  REST: async (who, frame, method, path) => {
    const { status, body } = await rest(shared.node, method, path, { token: who.token, body: Object.values(frame)[0] });
    return status === 200 ? body : { error: body.name, detail: body.detail };
  },
};
const REFUSED = { error: "CallbackRefused", detail: "E42: no advertising" };

for (const [way, ask] of Object.entries(TRANSPORTS)) {
  scenario(`by ${way}, messages and edits are refused or rewritten, and devices and search see only the new text`, shared, async ({ later }) => {
    const { node, backend, chatters: [ada, bob], conversation } = await setUp(later, moderate);
    const tablet = later(await Chatter.connect(node, ada.user, { device: "tablet" }));
    assert.deepEqual(await ask(ada, send(bob, "spam"), "POST", "/messages"), REFUSED);
    const cmid = newCmid();
    assert.equal((await ask(ada, send(bob, "darn rain", cmid), "POST", "/messages")).seq, "1");
    const { id, createdAt, ...question } = backend.calls[1];
    assert.deepEqual(question, { event: "before_message", action: "send", user: ada.user, conversation, cmid, content: text("darn rain"), options: {} });
    for (const device of [ada, tablet, bob]) assert.deepEqual((await device.has(conversation, 1)).map(words), ["**** rain"]);

    const edit = (said) => ask(ada, { edit: { conversation, seq: "1", content: text(said) } }, "PUT", `/conversations/${conversation}/messages/1`);
    assert.deepEqual(await edit("more spam"), REFUSED);
    await edit("darn snow");
    const found = (wanted) => ok(node, "GET", `/search?words=${wanted}`, { token: bob.token }).then(JSON.stringify);
    assert.match(await found("snow"), /\*\*\*\* snow/);
    assert.doesNotMatch(await found("darn"), /snow|rain/);
    assert.doesNotMatch(JSON.stringify([tablet.pushes, bob.pushes]), /darn|spam/);
  });

  scenario(`by ${way}, groups, invitations and requests to join are refused or rewritten`, shared, async ({ room: group, later }) => {
    const { backend, chatters: [ada, bob, cy, dan] } = await setUp(later, moderate, { users: 4 });
    const create = (name) => ask(ada, { groupCreate: { id: group, kind: "GROUP_KIND_PUBLIC", name } }, "POST", "/groups");
    assert.deepEqual(await create("spam"), REFUSED);
    assert.equal((await create("darn club")).name, "**** club");
    const update = (fields) => ask(ada, { groupUpdate: { group, ...fields } }, "PATCH", `/groups/${group}`);
    assert.deepEqual(await update({ notice: "spam" }), REFUSED);
    await update({ name: "darn team", notice: "darn rules" });
    assert.match(JSON.stringify(await ada.ask({ groupGet: { group } })), /(?=.*\*\*\*\* team)(?=.*\*\*\*\* rules)/);
    const card = (card) => ask(ada, { groupMemberUpdate: { group, user: ada.user, card } }, "PATCH", `/groups/${group}/members/${ada.user}`);
    assert.deepEqual(await card("spam"), REFUSED);

    const joinWith = (message) => ask(dan, { groupJoin: { group, message } }, "POST", `/groups/${group}/join`);
    assert.deepEqual(await joinWith("spam"), REFUSED);
    await joinWith("darn please");
    assert.match(JSON.stringify(await ada.ask({ groupJoinList: { group } })), /\*\*\*\* please/);

    const invite = (users) => ask(ada, { groupInvite: { group, users } }, "POST", `/groups/${group}/members`);
    assert.deepEqual(await invite(["spammer"]), REFUSED);
    backend.answer = () => ({ users: [bob.user, dan.user] });
    await invite([bob.user, cy.user]);
    const { members } = await ada.ask({ groupMemberList: { group } });
    assert.deepEqual(members.map(({ user }) => user).sort(), [ada.user, bob.user].sort());
  });

  scenario(`by ${way}, friend requests, their answers and profiles are refused or rewritten`, shared, async ({ later }) => {
    const { backend, chatters: [ada, bob] } = await setUp(later, moderate);
    const profile = (name) => ask(ada, { profileSet: { name } }, "PATCH", "/profile");
    assert.deepEqual(await profile("spam"), REFUSED);
    await profile("darn Ada");
    assert.equal((await bob.ask({ profileGet: { users: [ada.user] } })).profiles[0].name, "**** Ada");

    const request = (message) => ask(ada, { friendRequest: { user: bob.user, message } }, "POST", "/friends/requests");
    assert.deepEqual(await request("spam"), REFUSED);
    await request("darn hello");
    assert.match(JSON.stringify(await bob.ask({ friendRequestList: {} })), /\*\*\*\* hello/);
    backend.answer = (call) => ({ allow: false, code: call.action });
    const accepted = await ask(bob, { friendAnswer: { user: ada.user, accept: true } }, "POST", `/friends/requests/${ada.user}/answer`);
    assert.match(accepted.detail, /^accept: /);
    assert.deepEqual(await bob.ask({ friendList: {} }), {});
  });
}

scenario("a sign-up is refused or rewritten, and the back end never sees the password", shared, async ({ later }) => {
  const { node, backend, chatters: [ada] } = await setUp(later, moderate);
  const signUp = (name) => rest(node, "POST", "/accounts", { body: { user: "newcomer", password: "open sesame", profile: { name } } });
  assert.equal((await signUp("spam")).status, 403);
  assert.equal((await signUp("darn Eve")).status, 200);
  assert.equal((await ada.ask({ profileGet: { users: ["newcomer"] } })).profiles[0].name, "**** Eve");
  assert.deepEqual(backend.calls.map(({ action, byBackend }) => [action, byBackend]), [["create", undefined], ["create", undefined]]);
  assert.doesNotMatch(JSON.stringify(backend.calls), /sesame|argon/);
});

scenario("an upload is refused or renamed by a back end that reads it, and messages about it carry working links", shared, async ({ later }) => {
  const read = async (link) => `${(await download(shared.node, link)).bytes}`;
  const scan = async (call) => moderate(call.url ? { ...call, bytes: await read(call.url) } : call);
  const { node, backend, chatters: [ada, bob], conversation } = await setUp(later, scan);
  const events = ["file_stored", "message_sent", "file_deleted"];
  await configure(node, BASE, { before: [{ url: backend.url, kinds: KINDS, timeout_ms: 5000 }], after: [{ url: backend.url, events }] });
  await assert.rejects(upload(node, ada.token, "spam", "offer.txt"), { status: 403 });
  const { user, sha256: digest, url: refused } = backend.calls[0];
  assert.deepEqual([user, digest, (await download(node, refused)).status], [ada.user, sha256("spam"), 404]);
  const { id, name } = await upload(node, ada.token, "minutes", "darn.txt");
  assert.deepEqual([name, (await backend.event("file_stored")).file], ["****.txt", id]);

  await ada.send(bob.user, { file: { file: { id, name: "darn minutes" } } });
  const contents = [backend.calls.find(({ event }) => event === "before_message"), (await backend.event("message_sent")).message, (await bob.has(conversation, 1))[0]];
  const files = contents.map(({ content }) => content.file.file);
  assert.deepEqual(files.map((file) => [file.id, file.name]), [[id, "darn minutes"], [id, "**** minutes"], [id, "**** minutes"]]);
  for (const { url } of files) assert.equal(await read(url), "minutes");
  await ok(node, "DELETE", `/files/${id}`, { token: backendToken() });
  await backend.event("file_deleted", ({ file, user }) => file === id && user === ada.user);
});

scenario("messages of a live chat are refused or rewritten", shared, async ({ room, later }) => {
  const { backend, chatters: [ada, bob] } = await setUp(later, moderate);
  const say = (said) => ({ liveSend: { room, content: text(said) } });
  assert.equal((await ada.refused(say("too early"))).name, "LiveNotJoined");
  for (const one of [ada, bob]) await one.ask({ liveJoin: { room } });
  assert.equal((await ada.refused(say("spam"))).text, REFUSED.detail);
  await ada.ask(say("darn goal"));
  const batch = await bob.push("live", ({ messages }) => messages?.some(words));
  assert.deepEqual(batch.messages.filter(words).map(words), ["**** goal"]);
  assert.deepEqual(backend.calls.map((call) => [call.room.name, call.user]), [[room, ada.user], [room, ada.user]]);
});

scenario("an answer replaces single options, but not the kind of content, and a text that it makes too long is not sent", shared, async ({ later }) => {
  const { node, backend, chatters: [ada, bob], conversation } = await setUp(later, () => ({ options: { no_push: true }, data: "checked" }), { on_failure: "open" });
  await ada.send(bob.user, "first", { options: { noUnread: true } });
  backend.answer = () => ({ content: text("x".repeat(100_000)) });
  assert.equal((await ada.refused(send(bob, "second"))).name, "FieldLength");
  backend.answer = () => ({ content: { custom: { kind: "card" } } });
  await ada.send(bob.user, "third");
  const messages = await bob.has(conversation, 2);
  assert.deepEqual(messages.map(words), ["first", "third"]);
  assert.deepEqual(messages[0].options, { noUnread: true, noPush: true, data: "checked" });
  assert.match((await status(node)).calls.find(({ outcome }) => outcome === "failed").cause, /content: it is of another kind/);
});

scenario("a back end is asked about its own messages with their context, unless it says noCallbacks, which users may not", shared, async ({ later }) => {
  const { node, backend, chatters: [ada, bob] } = await setUp(later, moderate);
  const post = (token, query, more) => rest(node, "POST", `/messages?as=${ada.user}${query}`, { token, body: { ...send(bob, "spam").send, ...more } });
  assert.equal((await post(backendToken(), "", { context: "order 7" })).body.name, "CallbackRefused");
  assert.equal((await post(backendToken(), "", { noCallbacks: true })).status, 200);
  assert.equal((await post(backendToken(), "&noCallbacks=true")).status, 200);
  assert.equal((await post(ada.token, "", { noCallbacks: true })).body.name, "GrantMissing");
  assert.match((await post(backendToken(), "", { noCallbacks: "yes" })).body.detail, /noCallbacks/);
  assert.match((await post(backendToken(), "", { context: "é".repeat(1001) })).body.detail, /context/);
  assert.deepEqual(backend.calls.map(({ byBackend, context }) => [byBackend, context]), [[true, "order 7"]]);
});

function drip(_, response) {
  const next = () => response.destroyed || (response.write(" "), protocolTimer(1_000, next).unref());
  next();
  return response;
}

/** How a back end fails, the timeout, and the cause that the operator reads. */
const FAULTS = {
  "is silent": [(_, response) => response, 150, /no complete answer within 150 ms/],
  "has its port closed": [undefined, 5000, /no connection.*refused/i],
  "answers 500": [() => 500, 5000, /status 500/],
  "answers no JSON": [(_, response) => response.end("<html>OK</html>"), 5000, /not a JSON object/],
  "answers 10 MB": [(_, response) => response.end(`{"message":"${"x".repeat(10 << 20)}"}`), 5000, /larger than/],
  "answers a byte a second": [drip, 150, /no complete answer within 150 ms/],
};

for (const [fault, [answer, timeout_ms, cause]] of Object.entries(FAULTS)) {
  scenario(`a back end that ${fault} fails open or closed as set, and is not waited for after five failures`, shared, async ({ later }) => {
    const { node, backend, chatters: [ada, bob] } = await setUp(later, answer);
    const url = answer ? backend.url : `http://127.0.0.1:${await freeBase()}/`;
    for (const on_failure of ["open", "closed"]) {
      const name = `${on_failure}-${ada.user}`;
      await configure(node, BASE, { before: [{ name, url, kinds: ["message"], timeout_ms, on_failure }] });
      const attempt = () => ada.refusedOr(send(bob, "hello"));
      const answers = [...(await Promise.all(Array.from({ length: 5 }, attempt))), await attempt()];
      for (const one of answers) assert.ok(on_failure === "open" ? one.seq : one.name === "CallbackUnavailable" && one.retryAfterMs > 0, JSON.stringify(one));
      const { before: [address], calls } = await status(node);
      assert.deepEqual([address.failed, address.skipped], ["5", "1"]);
      assert.notEqual(address.breaker, "closed");
      assert.match(calls.find((call) => call.name === name).cause, cause);
    }
  });
}

scenario("an answer that may be a refusal never passes an address that fails closed", shared, async ({ later }) => {
  const { node, backend, chatters: [ada, bob], conversation } = await setUp(later, () => ({ code: "E42", message: "no advertising" }));
  assert.deepEqual(await TRANSPORTS.socket(ada, send(bob, "spam")), REFUSED);
  for (const answer of [() => ({ allow: null }), () => 202, (_, response) => response.end('{"allow":false,"allow":true}')]) {
    backend.answer = answer;
    assert.equal((await ada.refused(send(bob, "spam"))).name, "CallbackUnavailable");
  }
  backend.answer = () => ({ code: 0, message: "ok" });
  await ada.send(bob.user, "hello");

  await configure(node, BASE, { before: [{ name: `open-${ada.user}`, url: backend.url, kinds: ["message"], timeout_ms: 5000 }] });
  backend.answer = () => ({ code: 0, message: "ok", content: text("****") });
  await ada.send(bob.user, "darn");
  assert.deepEqual((await bob.has(conversation, 2)).map(words), ["hello", "****"]);
});

scenario("the breaker closes when a trial succeeds, and a message that met a failure is asked about again", shared, async ({ later }) => {
  const { node, backend, chatters: [ada, bob], conversation } = await setUp(later, () => 503);
  const cmid = newCmid();
  for (let failures = 0; failures < 5; failures += 1) await ada.refused(send(bob, "darn", cmid));
  backend.answer = moderate;
  await ada.send(bob.user, "darn", { cmid });
  assert.deepEqual((await bob.has(conversation, 1)).map(words), ["****"]);
  assert.deepEqual([backend.calls.length, (await status(node)).before[0].breaker], [6, "closed"]);
});

scenario("one sender's messages keep their order behind a slow callback, while 50 others and its other conversations pass", shared, async ({ later }) => {
  const slow = latch();
  const answer = (call) => (words(call) === "slow" ? slow.promise : moderate(call));
  const { backend, chatters: [ada, bob, ...others], conversation } = await setUp(later, answer, { users: 52 });
  const sent = ["slow", "spam", "fast"].map((said) => ada.refusedOr(send(bob, said)));
  const recalled = ada.ask({ withdraw: { conversation, seq: "2" } });
  await until("all three to be asked about", () => backend.calls.length === 3);
  await Promise.all([...others.map((other) => other.ask(send(bob, "passing"))), ada.ask(send(others[0], "elsewhere"))]);
  assert.deepEqual(bob.said(conversation), []);
  slow.resolve();
  assert.deepEqual((await Promise.all(sent)).map((one) => one.seq ?? one.name), ["1", "CallbackRefused", "2"]);
  await recalled;
  assert.deepEqual((await bob.has(conversation, 2)).map(words), ["slow", "fast"]);
});

scenario("a message under review is stored although its socket closes", shared, async ({ later }) => {
  const slow = latch();
  const { backend, chatters: [ada, bob], conversation } = await setUp(later, () => slow.promise);
  const lost = assert.rejects(ada.ask(send(bob, "goodbye")));
  await until("the question", () => backend.calls.length);
  await Promise.all([ada.cut(), lost]);
  slow.resolve();
  assert.deepEqual((await bob.has(conversation, 1)).map(words), ["goodbye"]);
});

scenario("the same cmid again is one call and the same text: under review, stored, after a restart, and refused", shared, async ({ later }) => {
  const numbered = (call) => (words(call) === "spam" ? { allow: false } : { content: text(`${words(call)} ${backend.calls.length}`) });
  const { node, backend, chatters: [ada, bob], conversation } = await setUp(later, numbered);
  const [first, refused] = [send(bob, "call"), send(bob, "spam")];
  const answers = [...(await Promise.all([ada.ask(first), ada.ask(first)])), await ada.ask(send(bob, "another text", first.send.cmid))];
  for (let times = 0; times < 2; times += 1) await ada.refused(refused);
  await node.killAndStartAgain();
  answers.push(await ok(node, "POST", "/messages", { token: ada.token, body: first.send }));
  assert.deepEqual(answers.map(({ seq, duplicate }) => [seq, duplicate]), [["1", undefined], ["1", true], ["1", true], ["1", true]]);
  assert.deepEqual(backend.calls.map(words), ["call", "spam"]);
  const { messages } = await ok(node, "GET", `/conversations/${conversation}/messages`, { token: bob.token });
  assert.deepEqual(messages.map(words), ["call 1"]);
});

scenario("livekit-server-sdk and livekit-api accept the signature, and refuse it after one changed byte", shared, async ({ room, later }) => {
  const { node, backend, chatters: [ada, bob] } = await setUp(later);
  await configure(node, BASE, { before: [{ url: backend.url, kinds: KINDS, timeout_ms: 5000 }], after: [{ url: backend.url, events: ["message_sent"] }] });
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

scenario("the status and the test are for back ends only, and show no credentials", shared, async ({ later }) => {
  const { node, backend, chatters: [ada] } = await setUp(later);
  await configure(node, BASE, { before: [{ url: `${backend.url.replace("//", "//me:hush@")}?key=hush`, kinds: ["edit"], timeout_ms: 5000 }] });
  const test = (name, token = backendToken()) => rest(node, "POST", `/callbacks/before/${name}/test`, { token });
  assert.equal((await test("default")).body.outcome, "allowed");
  backend.answer = (_, response) => response.destroy();
  assert.equal((await test("default")).body.outcome, "failed");
  assert.deepEqual([(await test("other")).status, (await test("default", ada.token)).status], [404, 403]);
  assert.equal((await rest(node, "GET", "/callbacks", { token: chatToken({ sub: ada.user }) })).status, 403);
  assert.doesNotMatch(JSON.stringify([await status(node), node.log]), /hush/);
});
