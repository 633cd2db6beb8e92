// Operators, their roles and the trail by REST, over three nodes and an identity provider.

import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { after, before } from "node:test";

import { backendToken, chatToken, enroll, ok, rest, text } from "../../harness/chat.mjs";
import { Cluster, stoa } from "../../harness/cluster.mjs";
import { KEY, ROOT, StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { rests, until } from "../../harness/wait.mjs";
import { addOperator, adminToken, IdentityProvider, passwordOf, roomCall, signIn } from "./kit.mjs";

const shared = stage({ node: false });
let provider;
let one;
let two;
let three;

before(async () => {
  provider = await IdentityProvider.start();
  const env = { STOA_LOG: "info,gateway::route_log=trace", STOA_LOG__JSON: "true" };
  shared.cluster = await Cluster.start(3, () => ({ sections: provider.section, env }));
  [one, two, three] = shared.cluster.all;
  provider.register([one]);
});
after(async () => {
  await shared.cluster?.close();
  await provider?.close();
});

const refusalOf = ({ status, body }) => [status, body.code];
const look = (node, token) => rest(node, "GET", "/nodes", { token });
const tryPassword = (node, name, password) => rest(node, "POST", "/console/session", { body: { name, password } });
const trail = async (node, query) => (await ok(node, "GET", `/trail?${new URLSearchParams(query)}`, { token: adminToken() })).entries ?? [];
const told = ({ actor = "", kind, action, target = "", outcome }) => [actor, kind, action, target, outcome].join(" | ");
const applied = async (node) => Number((await ok(node, "GET", "/nodes", { token: adminToken() })).applied);

/** Starts a sign-in at node 1, and returns the body that finishes it. */
async function backFromProvider(subject) {
  const redirectUrl = `${one.http}/console`;
  const { url, ticket } = await ok(one, "POST", "/console/oidc/start", { body: { redirectUrl } });
  const { code, state } = await provider.visit(url, subject);
  return { redirectUrl, ticket, code, state };
}

const finish = (node, body) => rest(node, "POST", "/console/oidc/finish", { body });

scenario("the first operator is made by a command, and its session is good on every node until it signs out", shared, async () => {
  assert.deepEqual(await ok(one, "GET", "/console/sign-in"), { provider: "School" });
  const first = (await stoa("operator", "add", "Lead", "--role", "admin", "--url", one.http)).trim();
  await assert.rejects(stoa("operator", "add", "lead", "--role", "viewer", "--url", two.http), /another operator has the name lead/);

  const token = await signIn(two, " LEAD", first);
  for (const node of [three, one, two]) assert.equal((await ok(node, "GET", "/console/session", { token })).operator.role, "admin");
  assert.equal((await ok(one, "GET", "/console/sign-in")).password, true);
  assert.deepEqual(refusalOf(await look(one, `${token}x`)), [401, 1020]);
  assert.equal((await rest(one, "GET", `/operators?access_token=${token}`)).status, 401);

  const other = await signIn(one, "lead", first);
  await ok(one, "DELETE", "/console/session", { token });
  assert.deepEqual([refusalOf(await look(three, token)), (await look(three, other)).status], [[401, 1020], 200]);

  const second = (await stoa("operator", "reset-password", "lead", "--url", one.http)).trim();
  assert.deepEqual(refusalOf(await look(two, other)), [401, 1020]);
  assert.deepEqual(refusalOf(await tryPassword(two, "lead", first)), [401, 3040]);
  await signIn(two, "lead", second);
});

scenario("a changed role, a disablement, a removal and a new password end sessions on the other nodes at once", shared, async () => {
  await addOperator(one, "shift", "admin");
  const change = (method, body) => ok(one, method, "/operators/shift", { token: adminToken(), body });
  const endsSessions = async (work) => {
    const token = await signIn(two, "shift");
    assert.equal((await look(three, token)).status, 200);
    await work();
    for (const node of [three, two, one]) assert.deepEqual(refusalOf(await look(node, token)), [401, 1020]);
  };

  await endsSessions(() => change("PATCH", { role: "viewer" }));
  await endsSessions(() => change("PATCH", { disabled: true }));
  assert.deepEqual(refusalOf(await tryPassword(three, "shift", passwordOf("shift"))), [403, 1022]);
  await change("PATCH", { disabled: false });

  const own = await signIn(one, "shift");
  const setPassword = (oldPassword) => rest(one, "PUT", "/console/password", { token: own, body: { oldPassword, password: passwordOf("shift") } });
  assert.deepEqual(refusalOf(await setPassword("not the old one")), [401, 3040]);
  await endsSessions(() => setPassword(passwordOf("shift")));
  assert.equal((await look(two, own)).status, 200);

  await endsSessions(() => change("DELETE"));
});

scenario("each role is refused on every route of the API that is not listed for it", shared, async () => {
  const source = readFileSync(join(ROOT, "operators/src/access.rs"), "utf8");
  const listed = (name) => [...new RegExp(`const ${name}:.*?\\];`, "s").exec(source)[0].matchAll(/"(.*)"/g)].map(([, action]) => action);
  const logged = two.log.filter((line) => line.includes("gateway::route_log")).map((line) => JSON.parse(line).fields);
  const routes = logged.filter(({ path }) => /^\/(v1\/|metrics)/.test(path ?? ""))
    .flatMap(({ path, methods }) => (methods || "get post").split(" ").map((method) => `${method.toUpperCase()} ${path}`));
  const calls = ["CreateRoom", "ListRooms", "DeleteRoom", "%44eleteRoom", "ListParticipants", "GetParticipant", "RemoveParticipant", "MutePublishedTrack", "SendData"];
  const actions = [...routes, ...calls.map((call) => `RoomService/${call}`), "Ingress/ListIngress", "Egress/ListEgress"];
  assert.ok(routes.includes("GET /v1/backup"));
  assert.deepEqual([...listed("VIEWER"), ...listed("MODERATOR")].filter((action) => !actions.includes(action)), [], "every listed action exists");
  const changes = listed("VIEWER").filter((action) => !/^GET |\/(List|Get)\w+$/.test(action));
  assert.deepEqual(changes, ["DELETE /v1/console/session", "PUT /v1/console/password"]);

  for (const [role, allowed] of [["viewer", listed("VIEWER")], ["moderator", [...listed("VIEWER"), ...listed("MODERATOR")]]]) {
    await addOperator(one, `every-${role}`, role);
    const headers = { authorization: `Bearer ${await signIn(one, `every-${role}`)}`, "content-type": "application/json" };
    const wrong = [];
    for (const action of actions.filter((action) => action !== "DELETE /v1/console/session")) {
      const [method, path] = action.includes(" ") ? action.split(" ") : ["POST", `/twirp/livekit.${action}`];
      const answer = await fetch(two.http + path.replaceAll(/\{.*?\}/g, "1"), { method, headers });
      const body = await answer.text();
      const isRefused = answer.status === 403 && (method === "HEAD" || body.includes('"code":1021'));
      if (isRefused === allowed.includes(decodeURIComponent(action))) wrong.push(`${role} ${action}: ${answer.status} ${body.slice(0, 200)}`);
    }
    assert.deepEqual(wrong, []);

    // Outside the API a session is no token at all.
    assert.equal((await fetch(`${two.http}/rtc/validate`, { headers })).status, 401);
  }
});

scenario("wrong passwords are throttled alike for known and unknown names, and bad input names its field", shared, async () => {
  await addOperator(one, "guessed", "viewer");
  for (const name of ["guessed", "a-password-in-the-wrong-field"]) {
    const answers = await Promise.all(Array.from({ length: 7 }, () => tryPassword(three, name, "a wrong guess")));
    assert.deepEqual(answers.map(({ status }) => status).sort(), [401, 401, 401, 401, 401, 429, 429]);
  }
  const failed = await trail(three, { kind: "anonymous", limit: 10 });
  assert.deepEqual(failed.map(({ actor = "" }) => actor), [...Array(5).fill(""), ...Array(5).fill("guessed")]);

  const valid = { name: "new", role: "viewer", password: "long enough" };
  for (const [fields, cause] of [[{ role: "root" }, /role: /], [{ name: "two words" }, /name: /], [{ password: "short" }, /shorter than 8/]]) {
    const { status, body } = await rest(one, "POST", "/operators", { token: adminToken(), body: { ...valid, ...fields } });
    assert.deepEqual([status, cause.test(body.detail)], [400, true], body.detail);
  }
  for (const query of ["kind=robot", "since=today", "limit=0", "before=1", "outcme=done"]) {
    assert.match((await rest(one, "GET", `/trail?${query}`, { token: adminToken() })).body.detail, new RegExp(`${query.split("=")[0]}: `));
  }
  assert.deepEqual(refusalOf(await rest(one, "POST", "/operators", { token: backendToken(), body: valid })), [403, 1006]);
});

scenario("the provider's groups and the list of users give roles, and any node finishes the sign-in", shared, async () => {
  provider.people.set("1", { email: "Head@example.org", email_verified: true, groups: ["staff"] });
  provider.people.set("2", { email: "helpdesk@example.org", email_verified: true, groups: ["staff", "support"] });
  provider.people.set("3", { email: "head@example.org", email_verified: false });
  const signInAs = async (subject) => finish(three, await backFromProvider(subject));

  const { operator: head } = (await signInAs("1")).body;
  assert.deepEqual([head.name, head.role, head.signIn], ["head@example.org", "admin", "oidc"]);
  const stranger = await signInAs("3");
  assert.deepEqual(refusalOf(stranger), [403, 1022]);
  assert.match(stranger.body.detail, /subject "3", no verified address, and no claim "groups"/);
  assert.deepEqual(refusalOf(await tryPassword(one, "head@example.org", "no password at all")), [401, 3040]);

  const { token, operator } = (await signInAs("2")).body;
  assert.deepEqual([operator.role, (await look(two, token)).status], ["moderator", 200]);

  provider.isUserInfoDown = true;
  const unanswered = await signInAs("2");
  provider.isUserInfoDown = false;
  assert.deepEqual([refusalOf(unanswered), (await look(two, token)).status], [[502, 1023], 200]);

  provider.people.get("2").groups = [];
  assert.deepEqual(refusalOf(await signInAs("2")), [403, 1022]);
  assert.deepEqual(refusalOf(await look(two, token)), [401, 1020]);

  await ok(one, "PATCH", "/operators/head@example.org", { token: adminToken(), body: { disabled: true } });
  assert.match((await signInAs("1")).body.detail, /disabled/);
});

scenario("a code is good once, and only for the browser that started its sign-in", shared, async () => {
  provider.people.set("4", { groups: ["staff"] });
  const own = await backFromProvider("4");
  const foreign = await backFromProvider("4");

  assert.match((await finish(two, { ...own, code: foreign.code, state: foreign.state })).body.detail, /did not start/);
  assert.match((await finish(two, { ...own, code: foreign.code })).body.detail, /code is wrong/);
  assert.equal((await finish(two, own)).body.operator.role, "viewer");
  assert.deepEqual(refusalOf(await finish(three, own)), [403, 1022]);
});

scenario("the trail tells who did what on any node, without looks, traffic, bodies or secrets", shared, async () => {
  await enroll(one, ["pupil-1", "pupil-2"]);
  await addOperator(one, "night", "moderator");
  const [{ at }] = await trail(one, { limit: 1 });

  const token = await signIn(two, "night");
  const backend = chatToken({ sub: "app", im: undefined, video: { roomCreate: true } });
  const host = chatToken({ sub: "teacher", im: undefined, video: { room: "hall", roomJoin: true, roomAdmin: true } });
  assert.equal((await roomCall(two, backend, "CreateRoom", { name: "hall", metadata: "private words" })).status, 200);
  await roomCall(two, host, "MutePublishedTrack", { room: "hall", identity: "pupil-1", track_sid: "TR_1", muted: true });
  await roomCall(two, token, "ListRooms", {});
  await ok(two, "POST", "/messages?as=pupil-1", { token: backendToken(), body: { user: "pupil-2", content: text("private words") } });
  await ok(two, "PATCH", "/accounts/pupil-1/state?key=private", { token, body: { disabled: true } });
  await roomCall(two, token, "DeleteRoom", { room: "hall" });
  await rest(two, "DELETE", "/nodes/3", { token });
  await (await fetch(`${two.http}/v1/backup`, { headers: { authorization: `Bearer ${adminToken()}` } })).arrayBuffer();

  const entries = await until("node 2 to write its batch", async () => {
    const found = (await trail(three, { since: at })).filter(({ node }) => node === 2);
    return found[0]?.action === "GET /v1/backup" && found;
  });
  assert.deepEqual(entries.map(told).reverse(), [
    "night | operator | POST /v1/console/session |  | done",
    "app | backend | RoomService/CreateRoom | room=hall | done",
    "teacher | host | RoomService/MutePublishedTrack | room=hall identity=pupil-1 track=TR_1 | failed",
    "night | operator | PATCH /v1/accounts/{user}/state | user=pupil-1 disabled=true | done",
    "night | operator | RoomService/DeleteRoom | room=hall | done",
    "night | operator | DELETE /v1/nodes/{node} | node=3 | denied",
    "installer | token | GET /v1/backup |  | done",
  ]);
  assert.deepEqual([entries[1].role, entries[1].address, entries[1].status, entries[0].key], ["moderator", "127.0.0.1", 403, KEY]);

  const everything = JSON.stringify(await trail(one, { limit: 1000 })) + shared.cluster.all.flatMap((node) => node.log).join("\n");
  for (const secret of ["private words", "key=private", "password of", "wrong-field", "stoa_op_"]) assert.ok(!everything.includes(secret), secret);

  assert.deepEqual(await trail(one, { actor: "night", outcome: "denied" }), [entries[1]]);
  assert.deepEqual(await trail(one, { text: "USER=pupil-1", until: Number(entries[0].at) + 1 }), [entries[3]]);
  const page = await ok(one, "GET", "/trail?actor=night&limit=3", { token: adminToken() });
  assert.deepEqual(await trail(one, { actor: "night", before: page.next }), [entries[6]]);

  const presenter = chatToken({ sub: "presenter", im: undefined, video: { room: "stoa.stream.show", roomAdmin: true } });
  await ok(one, "POST", "/rooms/stoa.stream.show/live/deletions", { token: presenter, body: { who: "troll", guest: true } });
  assert.deepEqual((await trail(one, { actor: "presenter" })).map(told), [
    "presenter | host | POST /v1/rooms/{room}/live/deletions | room=stoa.stream.show who=troll | done",
  ]);
});

scenario("a hundred actions cost the log a few entries, and the trail outlasts a node's stop", shared, async () => {
  const token = chatToken({ sub: undefined, im: undefined, video: { roomRecord: true } });
  const before = await applied(three);
  await Promise.all(Array.from({ length: 100 }, (_, number) => rest(three, "DELETE", `/streams/never-${number}/ban`, { token })));
  await three.end("SIGTERM");

  await until("the actions to be in the trail", async () => (await trail(one, { text: "stream=never-", limit: 1000 })).length === 100);
  const cost = (await applied(one)) - before;
  assert.ok(cost < 20, `${cost} entries`);
  await rests("the log of an idle cluster", () => applied(one));
  await three.spawn();
});

extended("without a majority a session still shows the nodes", shared, async () => {
  await addOperator(one, "on-call", "viewer");
  const token = await signIn(one, "on-call");
  await Promise.all([two.end(), three.end()]);
  assert.equal((await look(one, token)).status, 200);
  await Promise.all([two.spawn(), three.spawn()]);
});

extended("a provider that is gone, or has another issuer, is named as the cause", shared, async ({ later }) => {
  const gone = await IdentityProvider.start();
  gone.server.on("connection", (socket) => socket.destroy());
  later(gone);

  for (const [config, cause] of [[gone.section, /metadata cannot be reached/], [provider.section.replace(provider.issuer, `${provider.issuer}/`), /issuer is/]]) {
    const node = await StoaNode.start({ config });
    later({ close: () => node.stop() });
    const { status, body } = await rest(node, "POST", "/console/oidc/start", { body: { redirectUrl: `${node.http}/console` } });
    assert.deepEqual([status, body.code, cause.test(body.detail)], [502, 1023, true], body.detail);
  }
});
