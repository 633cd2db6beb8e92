// Migration of a community: unreadable rows, misspelt keys, other tools' bodies, and tabs that share a log-in.

import { strict as assert } from "node:assert";
import { gzipSync } from "node:zlib";

import { Chatter, backendToken, enroll, logIn, newCmid, ok, privately, rest, signUp, text, words } from "../../harness/chat.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";

const shared = stage({ node: { config: "chat.sign_up = true" } });
const people = (room, ...names) => names.map((name) => `${name}.${room}`);
const LONG_AGO = 1_500_000_000_000;
const token = backendToken();

const bring = (path, body) => ok(shared.node, "POST", path, { token, body });
/** Why a request was refused. */
const refused = async (method, path, body, status = 400) => {
  const answer = await rest(shared.node, method, path, { token, body });
  assert.equal(answer.status, status, JSON.stringify(answer.body));
  return answer.body.detail;
};
/** One request whose body is sent as it is. */
const raw = async (path, body, headers) => {
  const authorization = `Bearer ${token}`;
  const answer = await fetch(`${shared.node.http}/v1${path}`, { method: "POST", body, headers: { authorization, ...headers } });
  return { status: answer.status, body: await answer.json() };
};

scenario("a row that cannot be read is refused alone, with its field and the cause", shared, async ({ room }) => {
  const [a, b] = people(room, "ana", "ben");
  const accounts = [{ user: a, password: null }, { user: true }, { user: b, pasword: "a long one" }, { user: b, profile: { birthday: 20261399 } }, { user: b }];
  const told = (await bring("/accounts/import", { accounts })).accounts;
  assert.deepEqual(told.map(({ outcome }) => outcome), ["created", "refused", "refused", "refused", "created"]);
  assert.match(told[1].message, /accounts\[1\]\.user: text is expected/);
  assert.match(told[2].message, /accounts\[2\]\.pasword: .* did you mean password/);
  assert.match(told[3].message, /birthday/);
  assert.match(await refused("POST", "/accounts/import", { users: [{ user: a }] }), /users: there is no such field; there are accounts/);

  const path = `/conversations/${privately(a, b)}/messages/import`;
  const old = (after, said, more) => ({ sender: a, cmid: newCmid(), at: LONG_AGO + after, content: text(said), ...more });
  const seconds = { ...old(0, "in seconds"), at: LONG_AGO / 1000 };
  const { at: _, ...undated } = old(4, "x");
  const messages = [seconds, old(1, "one"), old(2, "no time", { at: 0 }), old(3, "two"), { ...undated, timestamp: LONG_AGO }];
  const rows = (await bring(path, { messages })).rows;
  assert.deepEqual(rows.map(({ outcome, seq }) => seq ?? outcome), ["refused", "1", "refused", "2", "refused"]);
  assert.match(rows[0].message, /at: .* in seconds/);
  assert.match(rows[4].message, /timestamp/);
});

scenario("replies, owners and missing members come as they were, or are named", shared, async ({ room }) => {
  const { node } = shared;
  const [a, b, late] = people(room, "ana", "ben", "late");
  await enroll(node, [a, b]);
  const c = privately(a, b);
  const lunch = newCmid();
  const said = [[a, ""], [a, "Lunch?", { cmid: lunch }], [a, "Did you quit?"], [b, "Gladly", { replyToCmid: lunch }], [b, "No", { options: { replyTo: "3" } }]];
  const messages = said.map(([sender, what, more], n) => ({ sender, cmid: newCmid(), at: LONG_AGO + n, content: text(what), ...more }));
  const { rows } = await bring(`/conversations/${c}/messages/import`, { messages });
  const page = await ok(node, "GET", `/conversations/${c}/messages?as=${a}`, { token });
  assert.deepEqual(page.messages.map((one) => [words(one), one.options.replyTo]), [["Lunch?", undefined], ["Did you quit?", undefined], ["Gladly", "1"], ["No", undefined]]);
  assert.match(rows[4].message, /replyTo was left out/);

  const group = { id: `club-${room}`, owner: a, createdAt: LONG_AGO, members: [b, late] };
  const [made] = (await bring("/groups/import", { groups: [group] })).rows;
  assert.deepEqual([made.outcome, made.failed.map(({ user, name }) => [user, name])], ["created", [[late, "AccountNotFound"]]]);
  const { members } = await ok(node, "GET", `/groups/${group.id}/members`, { token });
  assert.deepEqual(members.map(({ joinedAt }) => joinedAt), [`${LONG_AGO}`, `${LONG_AGO}`]);
});

scenario("what would be without effect is refused, and the message says what was meant", shared, async ({ room, later }) => {
  const { node } = shared;
  const [a, b] = people(room, "ana", "ben");
  await enroll(node, [a, b]);
  const ana = later(await Chatter.connect(node, a, { encoding: "json" }));
  const { seq } = await ana.send(b, "hello");
  const c = privately(a, b);
  assert.match(await refused("PATCH", `/conversations/${c}?as=${a}`, { pined: true }), /did you mean pinned/);
  assert.match(await refused("GET", `/conversations/${c}/messages?as=${a}&after=3`), /after: .*from/);
  assert.match(await refused("GET", `/conversations/${c}/messages?as=${a}&form=3`), /did you mean from/);
  assert.match(await refused("GET", `/groups?offset=50`), /offset/);
  assert.match(await refused("PUT", `/conversations/${c}/read?as=${a}&seq=1`, {}), /seq: .*body/);
  assert.match(await refused("PATCH", `/conversations/${c}?as=${a}`, { archived: true }), /archived: there is no such field/);
  assert.match(await refused("PUT", "/accounts", {}, 405), /method/);
  assert.match((await fetch(`${shared.node.http}/v1/accounts`, { method: "PUT" })).headers.get("allow"), /POST/);
  for (const [body, cause] of [
    [{ withdraw: { conversation: c, seq, how: "DELETED" } }, /GONE_HOW_DELETED/],
    [{ groupMute: { group: "g", user: b, until: Math.floor(Date.now() / 1000) + 3_600 } }, /in seconds/],
    [{ pull: { conversation: `c:${b}:${a}` } }, /order of their bytes/],
  ]) {
    assert.match((await ana.refused(body)).text, cause);
  }
  assert.equal(ana.closed, undefined);
});

scenario("keys and parameters of a program's own are passed over, and imports say so", shared, async ({ room, later }) => {
  const { node } = shared;
  const [a, b] = people(room, "ana", "ben");
  const accounts = [{ user: a, email: "ana@example.org", profile: { name: "Ana", language: "de" } }, { user: b, _id: 7 }];
  const told = (await bring("/accounts/import", { accounts, source: "crm" })).accounts;
  assert.deepEqual(told.map(({ outcome }) => outcome), ["created", "created"]);
  assert.match(told[0].message, /no such fields: email, language/);

  // What one server tells is taken by the next.
  const group = await ok(node, "POST", `/groups?as=${a}`, { token, body: { name: "n", template: 3, members: [`nobody.${room}`] } });
  assert.deepEqual(group.failed.map(({ user, name }) => [user, name]), [[`nobody.${room}`, "AccountNotFound"]]);
  const ana = later(await Chatter.connect(node, a, { encoding: "json" }));
  await ana.send(b, "hello");
  const c = privately(a, b);
  const page = await ok(node, "GET", `/conversations/${c}/messages?as=${a}&t=17&offset=0&format=json`, { token });
  const messages = page.messages.map((message) => ({ ...message, cmid: newCmid() }));
  const rows = (await bring(`/conversations/g:${group.id}/messages/import`, { messages })).rows;
  assert.deepEqual([rows[0].outcome, /seq/.test(rows[0].message)], ["created", true]);
  await ok(node, "PATCH", `/groups/${group.id}`, { token, body: { ...group, name: "m" } });
  await ok(node, "PUT", `/groups/${group.id}/bans/${b}`, { token, body: { reason: "spam" } });
  const profile = (await ok(node, "GET", `/profiles?as=${a}`, { token })).profiles[0];
  await ok(node, "PATCH", `/profile?as=${a}`, { token, body: { ...profile, name: "Ana B" } });
  assert.equal((await ok(node, "GET", `/profiles?as=${a}`, { token })).profiles[0].name, "Ana B");
});

scenario("bodies are read as tools send them", shared, async ({ room }) => {
  const [a] = people(room, "ana");
  const body = JSON.stringify({ accounts: [{ user: a, profile: { name: "Ana \ud83d" } }] });
  const type = { "content-type": "application/json" };
  assert.equal((await raw("/accounts/import", `\ufeff${body}`, type)).body.accounts[0].outcome, "created");
  assert.equal((await raw("/accounts/import", gzipSync(body), { ...type, "content-encoding": "gzip" })).body.accounts[0].outcome, "exists");
  const profile = await ok(shared.node, "GET", `/profiles?as=${a}`, { token });
  assert.equal(profile.profiles[0].name, "Ana \ufffd");
  const form = await raw("/accounts/import", "user=ana", { "content-type": "application/x-www-form-urlencoded" });
  assert.match(form.body.detail, /form/);
  assert.match((await raw("/accounts/import", '{"accounts": [],}', type)).body.detail, /line 1 column 17/);
  // The same request, with its keys in another order.
  const once = { ...type, "idempotency-key": room };
  const [one, two] = [`{"user":"${a}x","profile":{"name":"x"}}`, `{"profile":{"name":"x"}, "user":"${a}x"}`];
  assert.equal((await raw(`/groups?as=${a}`, '{"name":"n","about":"x"}', once)).body.id, (await raw(`/groups?as=${a}`, '{"about":"x","name":"n"}', once)).body.id);
  for (const account of [one, two]) assert.equal((await raw("/accounts", account, once)).status, 200);
});

scenario("two tabs that renew a log-in at once both stay in", shared, async ({ room }) => {
  const { node } = shared;
  const [a] = people(room, "ana");
  await signUp(node, a);
  const renew = ({ refreshToken }) => ok(node, "POST", "/sessions/refresh", { body: { refreshToken } });
  const login = await logIn(node, a);
  const tabs = await Promise.all([renew(login), renew(login)]);
  assert.equal(tabs[0].refreshToken, tabs[1].refreshToken);
  const next = [await renew(tabs[0]), await renew(tabs[1])];
  assert.notEqual(next[0].refreshToken, tabs[0].refreshToken);
  for (const { accessToken } of next) await ok(node, "GET", "/account", { token: accessToken });
});
