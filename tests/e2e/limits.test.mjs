// What refused requests cost, and the limits of passwords, server API calls and rooms in bytes.

import { strict as assert } from "node:assert";
import { readFileSync, readdirSync } from "node:fs";
import { join } from "node:path";

import { Chatter, backendToken, chatToken, enroll, logIn, newCmid, rest, signUp, text } from "../harness/chat.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { adminToken, joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

const METADATA_BYTES_MAX = 512 * 1024;
const FAILED_LOGINS = 3;

const config = `behind_proxy = true\nchat.sign_up = true\n[chat.limits]\nfailed_logins_per_minute = ${FAILED_LOGINS}\nrest_per_second = 2\n`;
const shared = stage({ node: { config } });
const times = (count, work) => Promise.all(Array.from({ length: count }, (_, number) => work(number)));
const from = (address) => ({ "x-forwarded-for": address });

/** How often a text is in the node's write-ahead log. */
function inLog(words) {
  const folder = join(shared.node.data, "data/cluster/log");
  const files = readdirSync(folder).map((name) => readFileSync(join(folder, name), "latin1"));
  return files.reduce((sum, file) => sum + file.split(words).length - 1, 0);
}

async function twirp(method, token, body) {
  const headers = { authorization: `Bearer ${token}`, "content-type": "application/json" };
  const answer = await fetch(`${shared.node.http}/twirp/livekit.RoomService/${method}`, { method: "POST", headers, body: JSON.stringify(body) });
  await answer.arrayBuffer();
  return answer.status;
}

async function joined(later, room, identity, grants = {}, options = {}) {
  const signal = later(await Signal.open(shared.node, await joinToken(room, identity, grants, options)));
  await signal.told("join");
  return signal;
}

scenario("requests that are too large, or carry a made-up refresh token, do not enter the log", shared, async ({ room, later }) => {
  const { node } = shared;
  await enroll(node, ["ada", "bob"]);
  const token = chatToken({ sub: "ada" });
  const admin = await adminToken(room);
  const listener = await joined(later, room, "listener");
  const large = "refused-large".padEnd(600_000, "x");

  const send = (words) => rest(node, "POST", "/messages", { token, body: { user: "bob", content: text(words) } });
  assert.equal((await send(large)).status, 400);
  assert.equal((await rest(node, "PUT", `/rooms/${room}/notes/agenda`, { token: admin, body: { text: large } })).status, 400);
  assert.equal(await twirp("UpdateRoomMetadata", admin, { room, metadata: large }), 400);
  listener.say({ case: "updateMetadata", value: { requestId: 1, metadata: large.slice(0, 100_000) } });
  await listener.told("requestResponse", ({ requestId, reason }) => requestId === 1 && reason !== 0);
  const refreshToken = "refused-large:d:se_0000000000000001:x";
  assert.notEqual((await rest(node, "POST", "/sessions/refresh", { body: { refreshToken } })).status, 200);

  assert.equal((await send("accepted-large".padEnd(10_000, "x"))).status, 200);
  assert.deepEqual([inLog("refused-large"), inLog("accepted-large")], [0, 1]);
});

scenario("a sender without permission costs one entry, and is admitted as soon as it is allowed", shared, async ({ later }) => {
  const { node } = shared;
  await enroll(node, ["eve"]);
  const eve = later(await Chatter.connect(node, "eve"));
  for (let sent = 0; sent < 10; sent += 1) {
    const { name } = await eve.refused({ send: { user: "newcomer", cmid: newCmid(), content: text("refused-small") } });
    assert.equal(name, "AccountNotFound");
  }

  await enroll(node, ["newcomer"]);
  const sent = await times(5, (number) => eve.send("newcomer", `in order ${number}`));
  assert.deepEqual(sent.map((answer) => Number(answer.seq)), [1, 2, 3, 4, 5]);
  assert.equal(inLog("refused-small"), 1);
});

scenario("wrong passwords are limited by network, and right ones are not", shared, async () => {
  const { node } = shared;
  await signUp(node, "carl");
  const attempt = async (address, user, password, token) =>
    (await rest(node, "POST", "/sessions", { headers: from(address), token, body: { user, password, device: "d" } })).status;

  for (let count = 0; count <= FAILED_LOGINS; count += 1) assert.equal(await attempt("2001:db8::1", "carl", "password of carl"), 200);
  const wrong = await times(FAILED_LOGINS + 2, (number) => attempt(`2001:db8::${number + 1}`, `user${number}`, "a guess"));
  assert.deepEqual(wrong.sort(), [401, 401, 401, 429, 429]);
  assert.equal(await attempt("2001:db8:0:1::1", "carl", "password of carl"), 200);
  assert.equal(await attempt("2001:db8::1", "carl", "", backendToken()), 200);

  const { accessToken: token } = await logIn(node, "carl");
  const body = { oldPassword: "a guess", newPassword: "another password" };
  const changes = await times(FAILED_LOGINS + 1, () => rest(node, "PUT", "/accounts/carl/password", { headers: from("192.0.2.1"), token, body }));
  assert.deepEqual(changes.map(({ status }) => status).sort(), [401, 401, 401, 429]);

  const refresh = (number) =>
    rest(node, "POST", "/sessions/refresh", { headers: from("192.0.2.2"), body: { refreshToken: `carl:d:se_${`${number + 1}`.padStart(16, "0")}:x` } });
  const refreshes = await times(FAILED_LOGINS * 20, refresh);
  assert.deepEqual(new Set(refreshes.map(({ status }) => status)), new Set([401, 429]));
});

scenario("participants with the largest metadata join each other", shared, async ({ room, later }) => {
  const metadata = "m".repeat(METADATA_BYTES_MAX);
  const large = await times(6, (number) => joined(later, room, `large-${number}`, {}, { metadata }));
  const small = await joined(later, room, "small");
  assert.equal((await small.told("join")).value.otherParticipants.length, large.length);
  for (const signal of [...large, small]) await signal.answers();
});

scenario("subscription permissions that are too large close the tracks to all", shared, async ({ room, later }) => {
  const speaker = await joined(later, room, "speaker");
  const trackPermissions = Array.from({ length: 3_000 }, (_, number) => ({ participantIdentity: `refused-list-${number}`.padEnd(250, "x"), allTracks: true }));
  speaker.say({ case: "subscriptionPermission", value: { trackPermissions } });
  // The change of its audience is the only one that the speaker has.
  await speaker.told("update", ({ participants }) => participants.some(({ identity, version }) => identity === "speaker" && version > 1));
  assert.equal(inLog("refused-list"), 0);
});

scenario("a participant's server API calls are limited, and use up nobody else's", shared, async ({ room }) => {
  const host = await joinToken(room, "host", { roomAdmin: true });
  const list = (token) => twirp("ListParticipants", token, { room });
  await until("the host to be limited", async () => (await times(200, () => list(host))).includes(429));
  assert.equal(await list(await adminToken(room)), 200);
  assert.equal(await list(await joinToken(room, "other host", { roomAdmin: true })), 200);
});
