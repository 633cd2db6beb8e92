// Finding people, calls, invitation links and reports over the API, on three nodes.

import { strict as assert } from "node:assert";
import { after, before } from "node:test";

import { Chatter, backendToken, chatToken, enroll, ok, privately, rest, text } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { codeBlocks, shell } from "../../harness/guide.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { Signal } from "../../harness/signal.mjs";
import { until } from "../../harness/wait.mjs";

const shared = stage({ node: false });
before(async () => {
  shared.cluster = await Cluster.start(3);
  await shared.cluster.linked();
});
after(() => shared.cluster.close());

let classes = 0;

/** New users by their roles, and a public group of the teacher with the pupil and the parent. */
async function school() {
  classes += 1;
  const [teacher, pupil, parent, stranger] = ["teacher", "pupil", "parent", "stranger"].map((role) => `${role}-${classes}`);
  await enroll(shared.cluster.all[0], [teacher, pupil, parent, stranger]);
  const group = `class-${classes}`;
  await as(teacher, "POST", "/groups", { id: group, kind: "GROUP_KIND_PUBLIC", name: "Class", members: [pupil, parent] });
  return { teacher, pupil, parent, stranger, group };
}

const tokenOf = (user) => (user === "moderator" ? backendToken() : chatToken({ sub: user }));
const as = (user, method, path, body, node = shared.cluster.all[0]) => ok(node, method, path, { token: tokenOf(user), body });
const refusal = async (user, method, path, body, node = shared.cluster.all[0]) => (await rest(node, method, path, { token: tokenOf(user), body })).body.name;
const claimsOf = (token) => JSON.parse(Buffer.from(token.split(".")[1], "base64url"));
const callsOf = (device) => device.pushes.flatMap(({ call }) => call ?? []);
const hears = (device, what, is) => until(`${device.device} to hear ${what}`, () => is(callsOf(device).at(-1)));

scenario("contacts are found by name, and strangers only if they have chosen so", shared, async () => {
  const { teacher, pupil, parent, stranger } = await school();
  const find = async (words) => ((await as(teacher, "GET", `/people?${new URLSearchParams({ words })}`)).people ?? []).map(({ user }) => user);
  const choice = (value) => ({ "stoa.findable": { value, visibility: "VISIBILITY_PRIVATE" } });
  await as(pupil, "PATCH", "/profile", { name: "Élève Zéro" });
  await as(parent, "PATCH", "/profile", { name: "Parent of Zero", custom: choice("yes") });
  await as(stranger, "PATCH", "/profile", { name: "Zero Stranger" });

  assert.deepEqual(await find("zer"), [parent]);
  assert.deepEqual(await find("ero"), [], "a word is found by its beginning");
  assert.deepEqual(await find(stranger), [stranger]);
  assert.deepEqual(await find(`@${stranger}`), [stranger]);
  await as(teacher, "POST", "/messages", { user: pupil, content: text("hello") });
  assert.deepEqual(await find("zer"), [pupil, parent]);
  assert.deepEqual(await find("ZERO eleve"), [pupil]);

  await as(parent, "PUT", `/blocks/${teacher}`, {});
  await as("moderator", "PATCH", `/accounts/${pupil}/state`, { disabled: true });
  assert.deepEqual([await find("zer"), await find(parent)], [[], []]);
  assert.equal(await refusal(teacher, "GET", "/people?words=%20"), "MalformedRequest");
});

scenario("a search goes on by a cursor that names nobody", shared, async () => {
  const { teacher } = await school();
  const profile = { name: "Chorister", custom: { "stoa.findable": { value: "yes" } } };
  const accounts = Array.from({ length: 25 }, (_, index) => ({ user: `choir-${index}`, profile }));
  await as("moderator", "POST", "/accounts/import", { accounts });

  const first = await as(teacher, "GET", "/people?words=chorister");
  const second = await as(teacher, "GET", `/people?words=chorister&after=${first.next}`, undefined, shared.cluster.all[1]);
  assert.deepEqual([...first.people, ...second.people].map(({ user }) => user), accounts.map(({ user }) => user).sort());
  assert.doesNotMatch(first.next + Buffer.from(first.next, "hex"), /choir/);
  assert.equal(await refusal(teacher, "GET", "/people?words=chorister&after=choir-1"), "MalformedRequest");
});

scenario("a call rings on the devices of all nodes, one answers, and it ends with its room", shared, async ({ later }) => {
  const { teacher, pupil, stranger } = await school();
  const [first, second, third] = shared.cluster.all;
  const conversation = privately(teacher, pupil);
  const path = `/conversations/${conversation}/call`;
  const devices = [later(await Chatter.connect(second, pupil, { device: "phone" })), later(await Chatter.connect(third, pupil, { device: "laptop" }))];

  const started = await as(teacher, "POST", path, { video: true });
  for (const device of devices) await hears(device, "it ring", (call) => call?.ringing && call.video && call.caller === teacher);
  assert.equal((await as(pupil, "GET", "/ringing")).calls[0].conversation, conversation);
  assert.equal(await refusal(stranger, "POST", `${path}/join`), "ConversationNotFound");

  const answer = (node, device) => rest(node, "POST", `${path}/answer`, { token: tokenOf(pupil), body: { device } });
  const answers = await Promise.all([answer(second, "phone"), answer(third, "laptop")]);
  assert.deepEqual(answers.map(({ body }) => body.name ?? "answered").sort(), ["RequestNotFound", "answered"]);
  for (const device of devices) await hears(device, "it stop", (call) => !call.ringing && call.state === "CHAT_CALL_STATE_ANSWERED");

  const { token } = answers.find(({ status }) => status === 200).body;
  const { sub, video } = claimsOf(token);
  assert.deepEqual([sub, video.room, video.roomAdmin], [pupil, started.room, undefined]);
  const participants = [later(await Signal.open(first, started.token)), later(await Signal.open(second, token))];
  for (const participant of participants) await participant.told("join");

  const admin = chatToken({ im: undefined, video: { roomCreate: true } });
  const closing = { method: "POST", headers: { authorization: `Bearer ${admin}`, "content-type": "application/json" }, body: JSON.stringify({ room: started.room }) };
  assert.equal((await fetch(`${first.http}/twirp/livekit.RoomService/DeleteRoom`, closing)).status, 200);
  await hears(devices[0], "it end", (call) => call.state === "CHAT_CALL_STATE_ENDED");
  const { messages } = await as(teacher, "GET", `/conversations/${conversation}/messages`);
  assert.deepEqual(messages.map(({ content }) => content.custom.summary), ["Call ended"]);
  assert.equal(await refusal(pupil, "POST", `${path}/join`), "NotFound");
});

scenario("blocks and mutes hold for calls", shared, async () => {
  const { teacher, pupil, parent, group } = await school();
  const path = `/conversations/g:${group}/call`;
  await as(parent, "PUT", `/blocks/${teacher}`, {});
  assert.equal(await refusal(teacher, "POST", `/conversations/${privately(teacher, parent)}/call`, {}), "Blocked");

  await as(teacher, "PUT", `/groups/${group}/mutes/${pupil}`, { until: Date.now() + 3_600_000 });
  assert.equal(await refusal(pupil, "POST", path, {}), "Muted");
  await as(teacher, "POST", path, {});
  assert.deepEqual(await as(parent, "GET", "/ringing"), {});
  assert.equal(claimsOf((await as(pupil, "POST", `${path}/answer`, { device: "phone" })).token).video.canPublish, false);
});

scenario("a link admits without approval on any node, but not who is banned, and not once it is replaced", shared, async () => {
  const { teacher, pupil, stranger, group } = await school();
  const [, second] = shared.cluster.all;
  const path = `/groups/${group}/link`;
  assert.equal(await refusal(pupil, "POST", path), "ChatNotPermitted");
  const old = await as(teacher, "POST", path);
  const { code } = await as(teacher, "POST", path);
  assert.equal(await refusal(pupil, "GET", path), "ChatNotPermitted");
  assert.equal(await refusal(stranger, "POST", "/group-invitation/accept", { code: old.code }), "NotFound");
  assert.deepEqual(await as(stranger, "GET", `/group-invitation?code=${code}`, undefined, second), { group, name: "Class", members: 3 });

  await as(teacher, "PUT", `/groups/${group}/bans/${stranger}`, {});
  assert.equal(await refusal(stranger, "POST", "/group-invitation/accept", { code }), "Banned");
  await as(teacher, "DELETE", `/groups/${group}/bans/${stranger}`);
  assert.equal((await as(stranger, "POST", "/group-invitation/accept", { code }, second)).member, true);

  await as(teacher, "POST", `/groups/${group}/members/remove`, { users: [stranger] });
  assert.equal(await refusal(stranger, "POST", "/group-invitation/accept", { code }), "NotFound");
});

scenario("a report keeps what was said, and only moderators see and close it", shared, async () => {
  const { teacher, pupil, stranger, group } = await school();
  const [, second, third] = shared.cluster.all;
  const conversation = `g:${group}`;
  const { seq } = await as(pupil, "POST", `/conversations/${conversation}/messages`, { content: text("Buy now") });
  const report = { conversation, seq, reason: "REPORT_REASON_SPAM", comment: "again" };
  assert.equal(await refusal(stranger, "POST", "/reports", report), "ConversationNotFound");
  assert.equal(await refusal(teacher, "POST", "/reports", { ...report, reason: "SPAM" }), "MalformedRequest");
  await as(teacher, "POST", "/reports", report);
  await as(pupil, "PUT", `/conversations/${conversation}/messages/${seq}`, { content: text("Good morning") });

  const { reports, waiting } = await as("moderator", "GET", "/reports", undefined, second);
  const [{ id, sender, reporter, content }] = reports;
  assert.deepEqual([waiting, sender, reporter, content], [1, pupil, teacher, text("Buy now")]);
  const review = `/reports/${id}/review`;
  assert.equal(await refusal(teacher, "GET", "/reports"), "GrantMissing");
  assert.equal(await refusal(pupil, "POST", review, { deleteMessage: false }), "GrantMissing");
  assert.equal(await refusal("moderator", "POST", review, {}), "MalformedRequest");

  await as("moderator", "POST", review, { deleteMessage: true }, third);
  assert.deepEqual(await as("moderator", "GET", "/reports"), {});
  const { messages } = await as(teacher, "GET", `/conversations/${conversation}/messages`);
  assert.equal(messages.at(-1).gone.how, "GONE_HOW_DELETED");
});

scenario("an operator turns calls off, and lets strangers be found", shared, async ({ later }) => {
  const node = await StoaNode.start({ config: "chat.calls_disabled = true\nchat.findable_by_default = true" });
  later({ close: () => node.stop() });
  await enroll(node, ["teacher", "pupil"]);
  await as("pupil", "PATCH", "/profile", { name: "First Row" }, node);

  assert.equal(await refusal("teacher", "POST", "/conversations/c:pupil:teacher/call", {}, node), "UnsupportedRequest");
  assert.deepEqual(await as("teacher", "GET", "/people?words=row", undefined, node), { people: [{ user: "pupil", name: "First Row" }] });
  await as("pupil", "PATCH", "/profile", { custom: { "stoa.findable": { value: "no" } } }, node);
  assert.deepEqual(await as("teacher", "GET", "/people?words=row", undefined, node), {});
});

scenario("the examples of the manual's pages on calls and reports run", shared, async ({ later }) => {
  // They make their tokens with `stoa token --dev`.
  const node = await StoaNode.start({ dev: true });
  later({ close: () => node.stop() });
  const run = (page) => shell(`curl() { command curl --fail-with-body --silent "$@" && echo; }\n${codeBlocks(`docs/chat/${page}`, "sh")[0]}`, node);

  assert.match(await run("calls.md"), /CHAT_CALL_STATE_ANSWERED/);
  assert.match(await run("reports.md"), /"text":"Buy now"/);
});

scenario("a call whose node dies is missed all the same", shared, async ({ later }) => {
  const { teacher, pupil } = await school();
  const [first, second] = shared.cluster.all;
  const phone = later(await Chatter.connect(second, pupil, { device: "phone" }));
  await as(teacher, "POST", `/conversations/${privately(teacher, pupil)}/call`, {});
  await hears(phone, "it ring", (call) => call?.ringing);

  await first.end("SIGKILL");
  await hears(phone, "it be missed", (call) => !call.ringing && call.state === "CHAT_CALL_STATE_MISSED");
  await first.spawn();
});
