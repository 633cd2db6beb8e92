// Invite links, the lock and the waiting room, as the server enforces them.

import { strict as assert } from "node:assert";

import { RoomServiceClient } from "livekit-server-sdk";

import { rest } from "../harness/chat.mjs";
import { stoa } from "../harness/cluster.mjs";
import { inviteLink, linkBearer, manage } from "../harness/admission.mjs";
import { KEY, SECRET } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { adminToken, joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";
import { Webhooks } from "../harness/webhook.mjs";

const shared = stage({
  node: async (shared) => {
    shared.webhooks = await Webhooks.listen();
    return { config: `webhook = { urls = ["${shared.webhooks.url}"], api_key = "${KEY}" }` };
  },
});

const claimsOf = (token) => JSON.parse(Buffer.from(token.split(".")[1], "base64url"));
const service = (node) => new RoomServiceClient(node.http, KEY, SECRET);
const namesIn = async (node, room) => (await service(node).listParticipants(room)).map(({ name }) => name).sort();

/** A signalling client that is in its room. */
async function enter(node, token, later) {
  const signal = await Signal.open(node, token);
  assert.equal(signal.status, undefined, signal.body);
  await later(signal).told("join");
  return signal;
}

/** The name of the error with which a join is refused. */
async function refusal(node, token) {
  const signal = await Signal.open(node, token);
  await signal.close?.();
  return /\[\d+ (\w+)\]/.exec(signal.body)?.[1];
}

/** The answer of WHIP or WHEP to an offer of sound. */
async function offer(node, protocol, room, token) {
  const body = [
    "v=0",
    "o=- 1 1 IN IP4 127.0.0.1",
    "s=-",
    "t=0 0",
    "a=group:BUNDLE 0",
    "m=audio 9 UDP/TLS/RTP/SAVPF 96",
    "c=IN IP4 0.0.0.0",
    "a=mid:0",
    protocol === "whip" ? "a=sendonly" : "a=recvonly",
    "a=rtcp-mux",
    "a=ice-ufrag:abcd",
    "a=ice-pwd:0123456789012345678901",
    "a=setup:actpass",
    `a=fingerprint:sha-256 ${Array(32).fill("AA").join(":")}`,
    "a=rtpmap:96 opus/48000/2",
    "",
  ].join("\r\n");
  const headers = { "content-type": "application/sdp", authorization: `Bearer ${token}` };
  const answer = await fetch(`${node.http}/${protocol}/${room}`, { method: "POST", headers, body });
  return answer.ok ? answer.status : (await answer.json()).name;
}

scenario("one link gives each guest an own identity, until it is revoked", shared, async ({ room, later }) => {
  const { node } = shared;
  const printed = async (flag) => ({ token: new URL(await stoa("invite", room, flag)).hash.replace("#token=", "") });
  const [guests, hosts] = [await printed("--guests"), await printed("--hosts")];
  const knock = (token, body) =>
    rest(node, "POST", `/rooms/${room}/knock`, { token, body: { device: "a secret of this device", ...body } });

  const first = linkBearer(room, guests, "pupil-1");
  const answers = [
    await first(node),
    await linkBearer(room, guests, "pupil-2")(node),
    await linkBearer(room, hosts, "teacher")(node),
  ];
  for (const { token } of answers) await enter(node, token, later);
  assert.deepEqual(await namesIn(node, room), ["pupil-1", "pupil-2", "teacher"]);
  assert.equal((await first(node)).identity, answers[0].identity);
  assert.deepEqual(
    answers.map(({ token }) => claimsOf(token).video.roomAdmin),
    [undefined, undefined, true],
  );

  // A link is good for the knock alone, and a guest makes none.
  assert.equal(await refusal(node, hosts.token), "GrantMissing");
  const make = (token, body) => rest(node, "POST", `/rooms/${room}/invite-links`, { token, body });
  for (const token of [hosts.token, answers[0].token]) assert.equal((await make(token, {})).body.name, "GrantMissing");
  assert.equal((await rest(node, "POST", "/rooms/other/knock", { token: guests.token })).body.name, "WrongRoom");
  assert.match((await knock(guests.token, { device: "short" })).body.detail, /device/);
  assert.match((await make(answers[2].token, { role: "owner" })).body.detail, /role/);
  assert.match((await make(answers[2].token, { validFor: 31 * 86_400 })).body.detail, /validFor/);
  const capped = await make(answers[2].token, { role: "host", validFor: 30 * 86_400 });
  assert.equal(Number(capped.body.expiresAt), claimsOf(hosts.token).exp);

  await manage(node, room, "DELETE", "invite-links/guest");
  const next = await inviteLink(node, room, "guest");
  assert.equal(next.url, `${node.http}/?room=${room.replaceAll("-", "%2D")}#token=${next.token}`);
  assert.deepEqual(
    [(await knock(guests.token)).status, (await knock(next.token)).status, (await knock(hosts.token)).status],
    [401, 200, 200],
  );
  await manage(node, room, "DELETE", "invite-links/guest");
  assert.equal((await knock(next.token)).status, 401);
  assert.equal((await namesIn(node, room)).length, 3);
});

scenario("the waiting room and the lock hold for SDKs, WHIP and WHEP", shared, async ({ room, later }) => {
  const { node } = shared;
  const admission = (change) => manage(node, room, change ? "PATCH" : "GET", "admission", change);
  const decide = (identity, admitted) => manage(node, room, "PATCH", `visitors/${identity}`, { admitted });
  const [pupil, encoder, viewer, late] = await Promise.all(
    ["pupil-1", "encoder", "viewer", "late"].map((name) => joinToken(room, name)),
  );

  await admission({ waitingRoom: true });
  const refusals = [
    await refusal(node, pupil),
    await offer(node, "whip", room, encoder),
    await offer(node, "whep", room, viewer),
  ];
  assert.deepEqual(refusals, Array(3).fill("AwaitingAdmission"));
  assert.deepEqual((await admission()).waiting.map(({ name }) => name).sort(), ["encoder", "pupil-1", "viewer"]);
  const own = await rest(node, "PATCH", `/rooms/${room}/visitors/pupil-1`, { token: pupil, body: { admitted: true } });
  assert.equal(own.body.name, "GrantMissing");
  assert.equal(
    (await rest(node, "PATCH", `/rooms/${room}/admission`, { token: await adminToken(room), body: { shut: true } }))
      .status,
    400,
  );

  await enter(node, await joinToken(room, "teacher", { roomAdmin: true }), later);
  for (const [identity, admitted] of [
    ["pupil-1", true],
    ["encoder", true],
    ["viewer", false],
  ])
    await decide(identity, admitted);
  await enter(node, pupil, later);
  assert.deepEqual(
    [await offer(node, "whip", room, encoder), await offer(node, "whep", room, viewer)],
    [201, "AdmissionDenied"],
  );

  await admission({ locked: true, waitingRoom: false });
  assert.deepEqual([await refusal(node, late), await offer(node, "whip", room, late)], ["RoomLocked", "RoomLocked"]);
  await enter(node, pupil, later);
  await admission({ locked: false });
  await enter(node, late, later);

  const events = () =>
    shared.webhooks.raw.map(({ body }) => JSON.parse(body)).filter((event) => event.room?.name === room);
  const about = (identity) =>
    events()
      .filter(({ visitor }) => visitor?.identity === identity)
      .map(({ event }) => event);
  await until("the webhook of the lock", () => events().some((event) => event.door?.locked));
  assert.deepEqual(
    [about("pupil-1"), about("viewer")],
    [
      ["visitor_waiting", "visitor_admitted"],
      ["visitor_waiting", "visitor_denied"],
    ],
  );
});
