// What stays of a user's rights after a removal, a revocation or a block, and what an API key may sign.

import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";

import { Worker } from "../harness/agents.mjs";
import { backendToken, Chatter, chatToken, enroll, ok, privately, rest } from "../harness/chat.mjs";
import { KEY, SECRET, STOA, WITH_KEY } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { Signal } from "../harness/signal.mjs";
import { until } from "../harness/wait.mjs";
import { MpsClient } from "./library/kit/mps.mjs";

const APP = { key: "app", secret: "the secret of an application's key" };
const WORKERS = { key: "workers", secret: "the secret of the key of agent workers" };
const CUSTOMER = { key: "customer", secret: "the secret of a key with its own library" };

const settings = (grants) => `
  keys = { ${APP.key} = "${APP.secret}", ${CUSTOMER.key} = "${CUSTOMER.secret}", ${WORKERS.key} = "${WORKERS.secret}" }
  key_grants.${WORKERS.key} = ["agent", "roomJoin"]
  key_grants.${APP.key} = ${JSON.stringify(grants)}
  library.separate_keys = ["${CUSTOMER.key}"]`;

const shared = stage({ node: { config: settings(["roomJoin", "roomAdmin", "library:read"]) } });

const nowS = () => Math.floor(Date.now() / 1000);
const sign = (claims, { key = KEY, secret = SECRET } = {}) => chatToken({ iss: key, im: undefined, ...claims }, secret);
const claimsOf = (token) => JSON.parse(Buffer.from(token.split(".")[1], "base64url"));
const hostToken = (room, sub, key) => sign({ sub, video: { room, roomJoin: true, roomAdmin: true } }, key);
const validate = async (token) => (await fetch(`${shared.node.http}/rtc/validate?access_token=${token}`)).status;

async function enter(later, token) {
  const signal = later(await Signal.open(shared.node, token));
  await signal.told("join");
  return signal;
}

async function remove(room, identity) {
  const headers = { authorization: `Bearer ${sign({ video: { room, roomAdmin: true } })}`, "content-type": "application/json" };
  const init = { method: "POST", headers, body: JSON.stringify({ room, identity }) };
  assert.equal((await fetch(`${shared.node.http}/twirp/livekit.RoomService/RemoveParticipant`, init)).status, 200);
}

scenario("a host who rejoined with a refreshed token loses that and the undated original", shared, async ({ room, later }) => {
  const original = hostToken(room, "mallory");
  const { value: refreshed } = await (await enter(later, original)).told("refreshToken");
  await enter(later, refreshed);
  await remove(room, "mallory");
  for (const token of [original, refreshed]) {
    assert.equal((await rest(shared.node, "GET", `/rooms/${room}/ingress`, { token })).body.name, "TokenExpired");
  }
});

scenario("a removed viewer stays a viewer, and returns only by a new invitation", shared, async ({ room, later }) => {
  const { node } = shared;
  const host = hostToken(room, "ada");
  await enter(later, host);
  const pass = sign({ sub: "viewer", watches: true, video: { room } });
  let invitations = 0;
  const invite = async () => {
    await ok(node, "POST", `/rooms/${room}/invitations`, { token: host, body: { identity: "viewer" } });
    const announced = async () => (await ok(node, "GET", `/rooms/${room}/live`, { token: backendToken() })).messages?.[invitations];
    const message = await until("the invitation in the live chat", announced);
    invitations += 1;
    return JSON.parse(Buffer.from(message.content.custom.data, "base64")).invitation;
  };
  const accept = async (invitation) => (await rest(node, "POST", `/rooms/${room}/invitations/accept`, { token: pass, body: { invitation } })).body;

  const first = await invite();
  const { token } = await accept(first);
  await enter(later, token);
  const second = await invite();
  await remove(room, "viewer");
  assert.equal(await validate(token), 401);
  for (const invitation of [first, second]) assert.equal((await accept(invitation)).name, "TokenExpired");

  assert.equal(await validate((await accept(await invite())).token), 200);
});

scenario("revoking all tokens ends those that the back end signed, and their sockets", shared, async ({ later }) => {
  const { node } = shared;
  await enroll(node, ["rita"]);
  const tokens = [{ iat: nowS() - 9 }, { nbf: nowS() - 9 }].map((date) => chatToken({ sub: "rita", ...date }));
  const rita = later(await Chatter.connect(node, "rita", { token: tokens[0] }));
  await ok(node, "DELETE", "/sessions?as=rita", { token: backendToken() });
  assert.equal(await rita.ends(), 4401);
  for (const token of tokens) assert.equal((await rest(node, "GET", "/conversations", { token })).body.name, "SessionEnded");
  await ok(node, "GET", "/conversations", { token: chatToken({ sub: "rita", iat: nowS(), nbf: nowS() - 9 }) });
});

scenario("a blocked user sees the blocker offline, and its typing does not arrive", shared, async ({ later }) => {
  const { node } = shared;
  await enroll(node, ["ada", "eve"]);
  const ada = later(await Chatter.connect(node, "ada"));
  const eve = later(await Chatter.connect(node, "eve"));
  const statusOf = ({ presences }) => presences[0].status ?? "STATUS_OFFLINE";
  const subscribe = async () => statusOf(await eve.ask({ presenceSubscribe: { users: ["ada"] } }));
  const isPushed = async (status) => {
    await eve.push("presence", (pushed) => statusOf(pushed) === status);
    eve.pushes.length = 0;
  };
  const type = (typing) => eve.tell({ typing: { conversation: privately("ada", "eve"), typing } });
  await until("Ada to be online", async () => (await subscribe()) === "STATUS_ONLINE");

  await ada.ask({ block: { user: "eve" } });
  await isPushed("STATUS_OFFLINE");
  type(false);
  assert.equal(await subscribe(), "STATUS_OFFLINE");
  assert.equal(statusOf(await ok(node, "GET", "/presence?users=ada", { token: eve.token })), "STATUS_OFFLINE");

  await ada.ask({ block: { user: "eve", unblock: true } });
  await isPushed("STATUS_ONLINE");
  type(true);
  assert.equal((await ada.push("typing")).typing, true, "the first indicator is the one after the block");
});

scenario("the key of a separate library administers that, but neither the cluster nor chat", shared, async () => {
  const token = sign({ nodeAdmin: true, imAdmin: true }, CUSTOMER);
  await ok(shared.node, "GET", "/assets", { token });
  for (const [path, grant] of [["/backup", "nodeAdmin"], ["/accounts", "imAdmin"]]) {
    const { status, body } = await rest(shared.node, "GET", path, { token });
    assert.deepEqual([status, body.code, body.detail], [403, 1070, `permission denied: the API key "customer" may not sign ${grant}`]);
  }
});

scenario("a key that may sign roomJoin lets an agent join, but registers a worker only with the grant agent", shared, async ({ room, later }) => {
  const worker = (key) => Worker.connect(shared.node, sign({ video: { agent: true } }, key));
  await assert.rejects(worker(APP), /403/);
  later(await worker(WORKERS));
  assert.equal(await validate(sign({ sub: "bot", video: { room, roomJoin: true, agent: true } }, APP)), 200);
});

scenario("a key's grants hold for signed requests and commands, and change with a reload", shared, async ({ room, later }) => {
  const { node } = shared;
  const mps = later(new MpsClient(shared));
  assert.ok((await mps.send("DescribeTranscodeTemplates", {}, APP)).answer);
  assert.match(await mps.refusal("DeleteTranscodeTemplate", { Definition: 1 }, APP), /^AuthFailure.UnauthorizedOperation: .*library:admin/);

  const file = join(node.data, "stoa.toml");
  const options = { encoding: "utf8", env: { ...process.env, ...WITH_KEY } };
  const command = (...args) => spawnSync(STOA, ["token", "--identity", "olga", "--config", file, ...args], options);
  assert.match(command("--grants", "nodes", "--key", APP.key).stderr, /may not sign nodeAdmin/);
  const operator = command("--grants", "nodes").stdout.trim();
  assert.equal(claimsOf(operator).iss, KEY);

  const host = hostToken(room, "ada", APP);
  const ada = await enter(later, host);
  writeFileSync(file, settings(["roomJoin"]));
  assert.deepEqual((await ok(node, "POST", "/config/reload", { token: operator })).applied, ["key_grants.app"]);
  assert.equal(await validate(host), 403);
  const { value: reduced } = await ada.told("refreshToken", (token) => !claimsOf(token).video.roomAdmin);
  assert.equal(await validate(reduced), 200);
});
