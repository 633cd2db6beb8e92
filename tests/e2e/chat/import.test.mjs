// Chat import.

import { strict as assert } from "node:assert";

import { Chatter, backendToken, chatToken, enroll, newCmid, ok, privately, rest, text, words } from "../../harness/chat.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";

const shared = stage();
const people = (room, ...names) => names.map((name) => `${name}.${room}`);
const LONG_AGO = 1_500_000_000_000;
/** Rows of one request, at most. */
const BATCH = 500;

const bring = (path, body) => ok(shared.node, "POST", path, { token: backendToken(), body });
const outcomes = ({ rows }) => rows.map(({ outcome, name }) => name ?? outcome);
const old = (sender, after, said, cmid = newCmid()) => ({ sender, cmid, at: `${LONG_AGO + after}`, content: text(said) });

scenario("a back end brings friends, groups, members and messages, row by row, and nobody is disturbed", shared, async ({ room, later }) => {
  const { node } = shared;
  const [a, b, c] = people(room, "ana", "ben", "cyd");
  await enroll(node, [a, b, c]);
  const ana = later(await Chatter.connect(node, a, {}));

  const pair = { user: a, peer: b, remark: "Benny", peerRemark: "Annie", since: `${LONG_AGO}` };
  const friends = { friends: [pair, { ...pair, user: b, peer: a }, { user: a, peer: "nobody" }, { user: "no id!", peer: a }] };
  assert.deepEqual(outcomes(await bring("/friends/import", friends)), ["created", "exists", "AccountNotFound", "MalformedRequest"]);
  const { friends: [known] } = await ana.ask({ friendList: {} });
  assert.deepEqual([known.user, known.remark, known.since], [b, "Benny", `${LONG_AGO}`]);

  const g = `club-${room}`;
  const groups = [{ id: g, owner: a, kind: "GROUP_KIND_PUBLIC", name: "Club", createdAt: `${LONG_AGO}`, members: [b] }, { id: g, owner: b }];
  assert.deepEqual(outcomes(await bring("/groups/import", { groups })), ["created", "exists"]);
  const members = [{ user: c, role: "ROLE_ADMIN", card: "the boss", joinedAt: `${LONG_AGO + 5}` }, { user: b }, { user: "nobody" }];
  assert.deepEqual(outcomes(await bring(`/groups/${g}/members/import`, { members })), ["created", "exists", "AccountNotFound"]);
  const list = await ana.ask({ groupMemberList: { group: g } });
  const cyd = list.members.find(({ user }) => user === c);
  assert.deepEqual([cyd.role, cyd.card, cyd.joinedAt], ["ROLE_ADMIN", "the boss", `${LONG_AGO + 5}`]);

  for (const [conversation, senders] of [[`g:${g}`, [a, b, c]], [privately(a, b), [a, b, a]]]) {
    const messages = senders.map((sender, n) => old(sender, n, `old ${n}`));
    const path = `/conversations/${conversation}/messages/import`;
    assert.deepEqual(outcomes(await bring(path, { messages })), ["created", "created", "created"]);
    assert.deepEqual(outcomes(await bring(path, { messages })), ["exists", "exists", "exists"]);
    const wrong = [old(b, 1, "too early"), { ...old(b, 9, ""), content: {} }, old(b, 10, "last"), { ...old(b, 11, "x"), cmid: "AAAA" }];
    assert.deepEqual(outcomes(await bring(path, { messages: wrong })), ["OutOfOrder", "MalformedRequest", "created", "MalformedRequest"]);
    const page = await ana.ask({ pull: { conversation, from: "1" } });
    assert.deepEqual(page.messages.map((one) => [one.sender, Number(one.at) - LONG_AGO, words(one)]),
      [...senders.map((sender, n) => [sender, n, `old ${n}`]), [undefined, 9, undefined], [b, 10, "last"]]);
  }
  assert.equal((await ana.ask({ unreadGet: {} })).messages ?? "0", "0");
  assert.deepEqual(ana.pushes.filter((push) => push.message), [], "what is old was pushed");
  // A device finds it by its cursors, and what is said from then on follows without a gap.
  const synced = await ana.ask({ sync: {} });
  assert.deepEqual(synced.conversations.map(({ head }) => head), ["5", "5"]);
  assert.equal((await ana.send(b, "new")).seq, "6");

  const mine = { token: chatToken({ sub: a }) };
  for (const path of ["/friends/import", "/groups/import", `/groups/${g}/members/import`, `/conversations/g:${g}/messages/import`]) {
    assert.equal((await rest(node, "POST", path, { ...mine, body: {} })).status, 403, `${path} by a person`);
    assert.equal((await rest(node, "POST", path, { body: {} })).status, 401, `${path} by nobody`);
    assert.equal((await rest(node, "POST", path, { token: backendToken() })).status, 400, `${path} without a body`);
  }
  const many = { friends: Array.from({ length: BATCH + 1 }, () => pair) };
  assert.equal((await rest(node, "POST", "/friends/import", { token: backendToken(), body: many })).status, 413);
  assert.deepEqual(ana.faults.map(String), []);
});

extended("a community of thousands comes in evenly, is told in pages, and its neighbours do not notice", shared, async ({ room, later }) => {
  const { node } = shared;
  const COUNT = 9_000;
  const ONLINE = 50;
  const [a, b] = people(room, "ana", "ben");
  await enroll(node, [a, b]);
  const ana = later(await Chatter.connect(node, a, {}));
  let on = true;
  let slowest = 0;
  const talk = (async () => {
    while (on) {
      const since = performance.now();
      await ok(node, "POST", `/messages?as=${b}`, { token: backendToken(), body: { user: a, cmid: newCmid(), content: text("still here") } });
      slowest = Math.max(slowest, performance.now() - since);
    }
  })();
  const users = Array.from({ length: COUNT }, (_, n) => `m${n}.${room}`);
  const g = `all-${room}`;
  const memory = await node.memory();
  const batches = Array.from({ length: COUNT / BATCH }, (_, n) => users.slice(n * BATCH, (n + 1) * BATCH));
  for (const batch of batches) await enroll(node, batch);
  await bring("/groups/import", { groups: [{ id: g, owner: a, kind: "GROUP_KIND_COMMUNITY" }] });
  const costs = [];
  for (const batch of batches) {
    const [cpu, since] = [await node.cpu(), performance.now()];
    const done = await bring(`/groups/${g}/members/import`, { members: batch.map((user) => ({ user })) });
    costs.push({ cpu: (await node.cpu()) - cpu, ms: performance.now() - since });
    assert.ok(done.rows.every(({ outcome }) => outcome === "created"));
  }
  on = false;
  await talk;
  // The last third costs what the first did: nothing grows with the group.
  const third = batches.length / 3;
  const cpu = (some) => some.reduce((sum, one) => sum + one.cpu, 0);
  const [first, last] = [cpu(costs.slice(0, third)), cpu(costs.slice(-third))];
  assert.ok(last < first * 2.5 + 0.3, `the first third took ${first} s of processor, the last ${last} s`);
  const grown = (await node.memory()) - memory;
  assert.ok(grown < COUNT * 20_000, `the node grew by ${grown >> 20} MiB`);
  assert.ok(slowest < 3_000, `a neighbour's message took ${slowest} ms`);

  const some = users.filter((_, n) => n % (COUNT / ONLINE) === 0);
  const crowd = await Promise.all(some.map(async (user) => later(await Chatter.connect(node, user, {}))));
  await ana.send(`g:${g}`, "hello, everybody");
  for (const who of crowd) await who.has(`g:${g}`, 1);
  const seen = new Set();
  for (let after = ""; after !== undefined; ) {
    const page = await ok(node, "GET", `/groups/${g}/members?limit=1000&after=${after}`, { token: backendToken() });
    assert.ok(page.members.length <= 100, `a page holds ${page.members.length}`);
    page.members.forEach(({ user }) => seen.add(user));
    after = page.next || undefined;
  }
  assert.equal(seen.size, COUNT + 1);
  assert.equal((await ana.ask({ groupGet: { group: g } })).members, COUNT + 1);
  const receipts = await ana.ask({ receiptsGet: { conversation: `g:${g}`, seq: "1" } }).catch((error) => error);
  assert.equal(receipts.name, "GroupTooLarge");
});
