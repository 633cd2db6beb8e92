// Chat, by clients that know docs/chat/protocol.md and the schema, and nothing else of the node.

import { strict as assert } from "node:assert";

import {
  Chatter, backendToken, chatToken, enroll, logIn, newCmid, ok, privately, rest, signUp, text, words,
} from "../harness/chat.mjs";
import { StoaNode } from "../harness/node.mjs";
import { Puppet } from "../harness/puppet.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { until } from "../harness/wait.mjs";

const shared = stage({ node: { config: "chat.sign_up = true\ntimeouts.offline_s = 1" } });
const count = (n, make) => Array.from({ length: n }, (_, index) => make(index));
const seqs = (messages) => messages.map(({ seq }) => Number(seq));
const dense = (n) => count(n, (index) => index + 1);
/** Names of users that no other scenario has. */
const people = (room, ...names) => names.map((name) => `${name}.${room}`);

/** Accounts made by the back end, each with an open socket. */
async function online(later, users, options = {}) {
  await enroll(options.node ?? shared.node, users);
  return Promise.all(users.map(async (user) => later(await Chatter.connect(options.node ?? shared.node, user, options))));
}

function onceEach(chatter, conversation, n) {
  for (const seq of dense(n)) {
    assert.equal(chatter.pushed.get(`${conversation}/${seq}`), 1, `${chatter.user} was pushed message ${seq} of ${n} not once`);
  }
}

function unharmed(...chatters) {
  for (const { user, faults } of chatters) assert.deepEqual(faults.map(String), [], `what ${user} was sent that was not right`);
}

scenario("two users sign up, become friends and chat in private in protobuf and JSON", shared, async ({ room, later }) => {
  const { node } = shared;
  const [a, b] = people(room, "ana", "ben");
  for (const user of [a, b]) await signUp(node, user);
  const enter = async (user, encoding, device) =>
    later(await Chatter.connect(node, user, { token: (await logIn(node, user, device)).accessToken, device, encoding }));
  const [ana, ben] = [await enter(a, "pb", "d1"), await enter(b, "json", "d1")];
  const c = privately(a, b);

  assert.ok(!(await ana.ask({ friendRequest: { user: b, message: "hi, Ben" } })).accepted);
  await ben.push("changed", ({ entity, id }) => entity === "ENTITY_REQUEST_IN" && id === a);
  const { requests } = await ben.ask({ friendRequestList: {} });
  assert.deepEqual(requests.map(({ user, message }) => [user, message]), [[a, "hi, Ben"]]);
  await ben.ask({ friendAnswer: { user: a, accept: true } });
  await ana.push("changed", ({ entity, id }) => entity === "ENTITY_FRIEND" && id === b);
  for (const [who, other] of [[ana, b], [ben, a]]) {
    assert.deepEqual((await who.ask({ friendList: {} })).friends.map(({ user }) => user), [other]);
  }

  const sent = await Promise.all(count(5, (n) => ana.send(b, `one ${n}`)));
  assert.deepEqual(sent.map((one) => [one.conversation, Number(one.seq)]), dense(5).map((seq) => [c, seq]));
  await ben.has(c, 5);
  assert.equal(Number((await ben.ask({ unreadGet: {} })).messages), 5);
  assert.equal(Number((await ana.ask({ unreadGet: {} })).messages ?? 0), 0);
  await ben.ask({ read: { conversation: c, seq: "3" } });
  assert.equal(Number((await ben.ask({ unreadGet: {} })).messages), 2);
  await ana.push("receipt", ({ conversation, user, read }) => conversation === c && user === b && read === "3");
  await ben.ask({ read: { conversation: c, seq: "5" } });
  assert.equal(Number((await ben.ask({ unreadGet: {} })).messages ?? 0), 0);
  assert.deepEqual((await ana.ask({ receiptsGet: { conversation: c, seq: "5" } })).read, [b]);

  // Both at once: one order, each message once.
  await Promise.all([...count(10, (n) => ana.send(c, `a ${n}`)), ...count(10, (n) => ben.send(a, `b ${n}`))]);
  for (const who of [ana, ben]) {
    assert.deepEqual(seqs(await who.has(c, 25)), dense(25));
    onceEach(who, c, 25);
  }
  assert.deepEqual(ana.said(c), ben.said(c));
  const order = (from, prefix) => ben.messages(c).filter(({ sender }) => sender === from).map(words).filter((said) => said.startsWith(prefix));
  assert.deepEqual(order(a, "a"), count(10, (n) => `a ${n}`), "each one's messages are in the order sent");
  assert.deepEqual(order(b, "b"), count(10, (n) => `b ${n}`));

  ana.tell({ typing: { conversation: c, typing: true } });
  await ben.push("typing", (one) => one.conversation === c && one.user === a && one.typing);
  const seen = (status) => ben.push("presence", ({ presences }) => presences.at(-1).user === a && (presences.at(-1).status ?? "STATUS_OFFLINE") === status);
  const now = await ben.ask({ presenceSubscribe: { users: [a] } });
  if (now.presences[0].status !== "STATUS_ONLINE") await seen("STATUS_ONLINE");
  await ana.ask({ presenceSet: { status: "STATUS_BUSY", text: "at work" } });
  await seen("STATUS_BUSY");
  await ana.ask({ presenceSet: { status: "STATUS_INVISIBLE" } });
  await seen("STATUS_OFFLINE");
  await ana.ask({ presenceSet: { status: "STATUS_AWAY" } });
  await seen("STATUS_AWAY");
  await ana.ask({ presenceSet: { status: "STATUS_INVISIBLE" } });
  await ben.send(a, "where are you?");
  await ana.has(c, 26);
  assert.ok(!ana.closed, "who is invisible gets messages");
  unharmed(ana, ben);
});

scenario("what was acknowledged is there after a node is killed while users write", { get node() { return undefined; } }, async ({ room, later }) => {
  const node = await StoaNode.start({ config: "chat.sign_up = true" });
  later({ close: () => node.stop(), log: node.log });
  const names = people(room, "ana", "ben", "cat");
  const crowd = await online(later, names, { node, auto: true });
  const [ana] = crowd;
  await signUp(node, `zoe.${room}`);
  const login = await logIn(node, `zoe.${room}`);
  const { id } = await ana.ask({ groupCreate: { kind: "GROUP_KIND_PUBLIC", name: "War", members: names.slice(1) } });
  const g = `g:${id}`;
  const acknowledged = new Map();
  let writing = true;
  const writers = crowd.map(async (who) => {
    for (let n = 0; writing; n += 1) {
      const cmid = newCmid();
      const { seq } = await who.send(g, `${who.user} ${n}`, { cmid });
      acknowledged.set(cmid, { seq, said: `${who.user} ${n}` });
    }
  });
  for (let kills = 0; kills < 2; kills += 1) {
    const stored = acknowledged.size;
    await until("something to be acknowledged", () => acknowledged.size > stored + 20);
    const before = acknowledged.size;
    await node.killAndStartAgain();
    await until("people to write on", () => acknowledged.size > before + 10);
  }
  writing = false;
  await Promise.all(writers);
  const reader = later(await Chatter.connect(node, names[0], { device: "reader" }));
  await reader.catchUp();
  const stored = reader.messages(g);
  assert.deepEqual(seqs(stored), dense(stored.length), "sequences are dense");
  const spoken = stored.filter(words);
  const byCmid = new Map(spoken.map((message) => [message.cmid, message]));
  assert.equal(byCmid.size, spoken.length, "no message is there twice");
  for (const [cmid, { seq, said }] of acknowledged) {
    assert.ok(byCmid.has(cmid), `the acknowledged message ${seq} "${said}" is lost`);
    assert.equal(byCmid.get(cmid).seq, seq);
    assert.equal(words(byCmid.get(cmid)), said);
  }
  assert.equal(spoken.length, acknowledged.size);
  for (const who of crowd) {
    await until(`${who.user} to have everything`, () => who.held(g).last === stored.length);
    // Who was brought in does not see what was before.
    assert.deepEqual(who.said(g).filter(Boolean), spoken.map(words));
  }
  // The log-in of before the kills goes on.
  const fresh = await ok(node, "POST", "/sessions/refresh", { body: { refreshToken: login.refreshToken } });
  assert.equal((await ok(node, "GET", "/account", { token: fresh.accessToken })).user, `zoe.${room}`);
  later(await Chatter.connect(node, fresh.user, { token: login.accessToken, device: "d1" }));
  // The last one may be repeated for a while, in case its answer was lost; an older one ends the log-in.
  const refresh = ({ refreshToken }) => rest(node, "POST", "/sessions/refresh", { body: { refreshToken } });
  const newest = (await refresh(fresh)).body;
  assert.equal((await refresh(login)).body.name, "RefreshInvalid");
  assert.ok([401, 403].includes((await refresh(newest)).status));
  await logIn(node, `zoe.${room}`);
});

/** Two users whose talk must go on while something is done to the node. */
async function besideATalk(room, later, attack) {
  const { node } = shared;
  const [a, b] = people(room, "ana", "ben");
  const [ana, ben] = await online(later, [a, b]);
  const c = privately(a, b);
  let on = true;
  let said = 0;
  const talk = (async () => {
    while (on) await (said % 2 ? ben : ana).send(c, `${(said += 1)}`);
  })();
  const pid = node.pid;
  await attack({ ana, ben, c, a, b });
  const before = said;
  await until("the talk to go on", () => said > before);
  on = false;
  await talk;
  for (const who of [ana, ben]) {
    await who.has(c, said);
    onceEach(who, c, said);
    assert.equal(who.closed, undefined);
  }
  unharmed(ana, ben);
  assert.equal(node.pid, pid);
  assert.equal(node.child.exitCode, null, node.tail());
  assert.deepEqual(node.log.filter((line) => line.includes("panicked")), []);
}

scenario("who never reads is let go, and its neighbours do not notice", shared, async ({ room, later }) => {
  const { node } = shared;
  const [s] = people(room, "sam");
  await besideATalk(room, later, async ({ a }) => {
    const [sam] = await online(later, [s]);
    sam.socket.pause();
    const memory = await node.memory();
    const said = "x".repeat(15_000);
    const body = { user: s, content: text(said) };
    const lanes = count(4, async () => {
      for (let n = 0; n < 100; n += 1) await ok(node, "POST", `/messages?as=${a}`, { token: backendToken(), body: { ...body, cmid: newCmid() } });
    });
    await Promise.all(lanes);
    const grown = (await node.memory()) - memory;
    assert.ok(grown < 96 << 20, `the node grew by ${grown >> 20} MiB`);
    // Read at last: what was left out is hinted at, and pulled.
    sam.socket.resume();
    const c = privately(a, s);
    await until("sam to have everything", () => sam.held(c).last === 400 || sam.closed !== undefined);
    if (sam.closed !== undefined) {
      // 1006: it was paused for so long that the close frame could not be written either.
      assert.ok([4430, 4408, 1006].includes(sam.closed), `${sam.closed}`);
      await sam.open();
      await until("sam to have everything", () => sam.held(c).last === 400);
    }
    assert.deepEqual(seqs(sam.messages(c)), dense(400));
  });
});

scenario("a client in Python and one in JavaScript have one conversation", shared, async ({ room, later }) => {
  const { node } = shared;
  const [a, p] = people(room, "ana", "py");
  const [ana] = await online(later, [a], { encoding: "pb" });
  await enroll(node, [p]);
  const py = later(new Puppet("chat.py"));
  await py.ask("connect", { url: node.ws, token: chatToken({ sub: p }), device: "snake" });
  const c = privately(a, p);
  const lines = (who) => count(10, (n) => `${who} ${n}, with ünïcode and 🐍`);
  await Promise.all([
    py.ask("say", { to: "user", whom: a, texts: lines("py") }),
    ...lines("ana").map((said) => ana.send(p, said)),
  ]);
  await ana.has(c, 20);
  const heard = await until("py to have all", async () => {
    const messages = await py.ask("messages", { conversation: c });
    return messages.length === 20 && messages;
  });
  assert.deepEqual(heard.map(words), ana.said(c));
  assert.deepEqual(heard.map(({ cmid }) => cmid), ana.messages(c).map(({ cmid }) => cmid));
  assert.deepEqual(Object.values(await py.ask("times", { conversation: c })), count(20, () => 1));
  onceEach(ana, c, 20);
  // Who writes has read what was before, so that only a message from the other is left to be read.
  await ana.send(p, "read this");
  await py.ask("ask", { body: { read: { conversation: c, seq: "21" } } });
  await ana.push("receipt", ({ user, read }) => user === p && read === "21");
  await ana.ask({ edit: { conversation: c, seq: heard.find(({ sender }) => sender === a).seq, content: text("edited") } });
  await until("py to see the edit", async () => (await py.ask("told", { kind: "messageChanged" })).some(({ message }) => words(message) === "edited"));
  const refused = await py.ask("ask", { body: { pull: { conversation: `c:${a}:zed`, from: "1" } } }).catch((error) => error);
  assert.match(String(refused), /ConversationNotFound/);
  unharmed(ana);
});
