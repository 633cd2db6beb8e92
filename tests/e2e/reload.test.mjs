// Configuration reload, `keys_file` and `stoa check`.

import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

import { RoomServiceClient, TokenVerifier, WebhookReceiver } from "livekit-server-sdk";

import { Chatter, chatToken, logIn, ok, rest, signUp } from "../harness/chat.mjs";
import { STOA, StoaNode } from "../harness/node.mjs";
import { freeBase } from "../harness/ports.mjs";
import { Signal } from "../harness/signal.mjs";
import { joinToken, token } from "../harness/token.mjs";
import { TurnClient } from "../harness/turn.mjs";
import { until } from "../harness/wait.mjs";
import { Webhooks } from "../harness/webhook.mjs";

const OLD = { key: "old", secret: "the secret before the key rotation" };
const NEW = { key: "new", secret: "the secret after that key rotation" };
const BASE = 'keys_file = "keys.toml"\nchat.sign_up = true\n';

const operator = ({ key, secret }) => chatToken({ iss: key, sub: "olga", nodeAdmin: true }, secret);
const writeKeys = (folder, keys) =>
  writeFileSync(join(folder, "keys.toml"), `[keys]\n${keys.map(({ key, secret }) => `${key} = "${secret}"\n`).join("")}`);

/** A node with the key `OLD`. It ends with the test, like everything that is passed to its `own`. */
async function start(t, settings = "", env = {}) {
  const data = mkdtempSync(join(tmpdir(), "stoa-e2e-"));
  writeKeys(data, [OLD]);
  const node = await StoaNode.start({ config: BASE + settings, data, env: { STOA_KEYS: undefined, ...env } });
  t.after(() => node.stop());
  const file = join(data, "stoa.toml");
  return Object.assign(node, {
    own: (thing) => (t.after(() => thing.close?.()), thing),
    write: (text) => writeFileSync(file, BASE + text),
    command: (args, more) => spawnSync(STOA, [...args, "--config", file], { encoding: "utf8", env: { ...process.env, ...more } }),
    logged: (pattern) => until(`${pattern} in the log`, () => node.log.find((line) => pattern.test(line))),
    enter: async (room, identity, key = OLD, grants = {}) => node.own(await Signal.open(node, await joinToken(room, identity, grants, key))),
    reload(text, key = OLD) {
      node.write(text);
      return ok(node, "POST", "/config/reload", { token: operator(key) });
    },
    rotate(...keys) {
      writeKeys(data, keys);
      return node.reload(settings);
    },
  });
}

test("a call outlives the secret of its API key, with a token for nothing but its room", async (t) => {
  const next = { ...NEW, key: OLD.key };
  const node = await start(t);
  const ada = await node.enter("hall", "ada", { ...OLD, ttl: "100h" }, { roomAdmin: true, canPublish: false });
  const { sid } = (await ada.told("join")).value.participant;
  const first = (await ada.told("refreshToken")).value;
  assert.deepEqual(await node.rotate(next), { applied: ["keys"], restartRequired: [], warnings: [] });

  const latest = () => ada.messages.findLast((message) => message.case === "refreshToken").value;
  const { video, exp } = await until("a token of the new key", () => new TokenVerifier(next.key, next.secret).verify(latest()));
  assert.deepEqual([video.room, video.roomAdmin, video.canPublish], ["hall", undefined, false]);
  assert.ok(exp < Date.now() / 1000 + 3600);
  await ada.answers();
  await node.own(await Signal.open(node, latest(), { query: `protocol=17&reconnect=1&sid=${sid}` })).told("reconnect");
  assert.equal((await Signal.open(node, first)).status, 401);
  for (const [key, status] of [[OLD, 401], [next, 200]]) {
    assert.equal((await rest(node, "GET", "/nodes", { token: operator(key) })).status, status);
    assert.equal((await rest(node, "GET", "/recordings", { token: await token({ roomRecord: true }, key) })).status, status);
  }
});

test("a call ends when its API key leaves the files", async (t) => {
  const node = await start(t);
  const ada = await node.enter("hall", "ada");
  await ada.told("join");
  await node.rotate(NEW);
  await ada.told("leave");
});

test("a stream URL lasts while its API key does, and chat tokens and TURN credentials until a new seed", async (t) => {
  const port = await freeBase();
  const node = await start(t, `turn.udp_port = ${port}`);
  await signUp(node, "ada");
  const issue = async (name, key) => ({
    chat: (await logIn(node, "ada", name)).accessToken,
    url: node.http + /\/live\/show\.flv\S+/.exec(node.command(["sign", "--stream", "show"], { STOA_PORT_BASE: `${node.base}` }).stdout)[0],
    turn: (await (await node.enter("hall", name, key)).told("join")).value.iceServers[0],
  });
  const turnClient = ({ turn }) => node.own(new TurnClient("127.0.0.1", port, turn));
  const statuses = async (issued) =>
    [(await rest(node, "GET", "/conversations", { token: issued.chat })).status, (await fetch(issued.url)).status, await turnClient(issued).allocate()];
  const [accepted, refused] = [[200, 404, 0], [401, 403, 401]];

  const before = await issue("before", OLD);
  const relayed = turnClient(before);
  assert.equal(await relayed.allocate(), 0);
  await node.rotate(OLD, NEW);
  assert.deepEqual(await statuses(before), accepted);
  const during = await issue("during", NEW);
  await node.rotate(NEW);
  assert.deepEqual(await statuses(before), [200, 403, 0]);
  assert.deepEqual(await statuses(during), accepted);
  assert.equal((await rest(node, "POST", "/cluster/rotate-seed", { token: operator(NEW) })).status, 204);
  assert.deepEqual(await statuses(before), refused);
  assert.deepEqual(await statuses(during), refused);
  const REFRESH = 4;
  assert.equal(await relayed.request(REFRESH, []), 0);

  // A node that restarts derives the same secrets as one that reloaded.
  const after = await issue("after", NEW);
  await node.killAndStartAgain();
  assert.deepEqual(await statuses(after), accepted);
});

test("SIGHUP changes the log filter, and other keys are listed until a restart", async (t) => {
  const node = await start(t, "", { STOA_LOG: "" });
  node.write('log.level = "info,gateway=debug"\nrtc.shards = 3');
  node.child.kill("SIGHUP");
  assert.match(await node.logged(/configuration reloaded/), /SIGHUP.*applied=\["log.level"\] restart_required=\["rtc.shards"\]/);
  assert.equal((await rest(node, "POST", "/config/reload")).status, 401);
  await node.logged(/DEBUG.*request refused/);
  assert.equal((await rest(node, "POST", "/config/reload", { token: await token({ roomAdmin: true }, OLD) })).body.name, "GrantMissing");

  assert.deepEqual((await node.reload("rtc.shards = 3")).restartRequired, ["rtc.shards"]);
  assert.match(node.command(["cluster", "status", "--url", node.http]).stdout, /rtc.shards changes at the next restart/);
  assert.deepEqual(await node.reload(""), { applied: [], restartRequired: [], warnings: [] });
  assert.ok((await ok(node, "GET", "/openapi.json")).paths["/v1/config/reload"].post);
});

test("an invalid configuration changes nothing, and its error quotes no secret", async (t) => {
  const node = await start(t);
  assert.equal(node.command(["check"]).status, 0);
  writeKeys(node.data, [NEW]);
  const refusal = async (text) => {
    node.write(`room.auto_create = false\n${text}`);
    const { status, body } = await rest(node, "POST", "/config/reload", { token: operator(OLD) });
    assert.deepEqual([status, body.name], [409, "ConfigInvalid"], text);
    return JSON.stringify(body);
  };
  assert.match(await refusal("dev = true"), /only change at a restart/);
  for (const [text, cause] of [
    ["limit.socket_max = 1", /did you mean limit.sockets_max/],
    ['chat.secret = "hunter2', /line 4,/],
    ['live.play.keys = "hunter2,x"', /live.play.keys/],
    ['keys.new = "hunter2"', /another in keys_file/],
    ['webhook = { urls = ["hunter2"], api_key = "new" }', /webhook.urls/],
    ['live.recording_names = "{nothing}"', /live.recording_names/],
    ['tls = { certificate = "missing.pem", key = "missing.pem" }', /missing.pem/],
  ]) {
    const [answer, { status, stderr }] = [await refusal(text), node.command(["check"])];
    assert.equal(status, 78);
    for (const said of [answer, stderr]) assert.match(said, cause);
    assert.doesNotMatch(answer + stderr + node.log, /hunter2/);
  }
  await (await node.enter("hall", "ada")).told("join");
  assert.equal(await node.counted("stoa_config_reloads_total", "outcome", "failed"), 8);
  assert.equal(node.command(["serve"], { NOTIFY_SOCKET: undefined }).status, 1);
  assert.equal(node.command(["serve"], { NOTIFY_SOCKET: join(node.data, "notify") }).status, 78);
});

test("webhook receivers and their key change without loss", async (t) => {
  const node = await start(t);
  const [first, second] = [node.own(await Webhooks.listen()), node.own(await Webhooks.listen())];
  const sendTo = ({ key }, ...hooks) => node.reload(`[webhook]\napi_key = "${key}"\nurls = ${JSON.stringify(hooks.map(({ url }) => url))}`);
  const open = (name) => new RoomServiceClient(node.http, OLD.key, OLD.secret).createRoom({ name });
  const find = (hooks, room) => hooks.raw.find(({ body }) => JSON.parse(body).room.name === room);
  writeKeys(node.data, [OLD, NEW]);

  first.fails = () => true;
  assert.deepEqual((await sendTo(OLD, first)).applied, ["keys", "webhook.api_key", "webhook.urls"]);
  await open("a");
  await until("a failed delivery", () => first.failed.length);
  await sendTo(NEW, first, second);
  first.fails = () => false;
  await open("b");
  await until("the deliveries", () => find(first, "a") && find(first, "b") && find(second, "b"));
  await sendTo(NEW, second);
  await open("c");
  const { body, authorization } = await until("the last delivery", () => find(second, "c"));
  await new WebhookReceiver(NEW.key, NEW.secret).receive(body, authorization);
  assert.equal(find(first, "c"), undefined);
});

test("limits and room settings apply to the next client, and those who are there stay", async (t) => {
  const node = await start(t);
  const ada = await node.enter("hall", "ada");
  await node.reload("limit.sockets_max = 1");
  assert.equal((await node.enter("hall", "bob")).status, 503);
  await node.reload("room.auto_create = false");
  assert.equal((await node.enter("yard", "bob")).status, 404);
  await node.reload("room.max_participants = 7");
  assert.equal((await (await node.enter("yard", "bob")).told("join")).value.room.maxParticipants, 7);
  await ada.answers();

  await signUp(node, "ada");
  await node.reload("[chat.limits]\nsends_burst = 3\nlogins_per_minute = 1");
  const { accessToken } = await logIn(node, "ada");
  await assert.rejects(logIn(node, "ada"), /429/);
  const chatter = node.own(await Chatter.connect(node, "ada", { token: accessToken, device: "d1" }));
  assert.equal(chatter.connected.limits.sendsBurst, 3);
  await node.reload(`chat.secret = "${NEW.secret}"`);
  assert.equal((await rest(node, "GET", "/conversations", { token: accessToken })).status, 401);
});

test("the rules of streams change, and a pull moves to a new API key", async (t) => {
  const node = await start(t);
  const play = async () => (await fetch(`${node.http}/live/show.flv`)).status;
  const body = { stream: "copy", source: `${node.http}/live/show.flv` };
  const pull = async (key) => (await rest(node, "POST", "/streams", { token: await token({ roomRecord: true }, key), body })).status;
  assert.deepEqual([await play(), await pull(OLD)], [403, 400]);
  const open = "live.play.open = true\nlive.pull_private_networks = true";
  await node.reload(open);
  assert.deepEqual([await play(), await pull(OLD)], [404, 201]);
  writeKeys(node.data, [NEW]);
  await node.reload(open);
  assert.deepEqual([await pull(NEW), await pull(NEW)], [201, 200]);
});

test("a reload reports the library's secret as applied", async (t) => {
  const node = await start(t);
  const { applied, restartRequired } = await node.reload('library.secret = "another secret for the library, long enough"\n');
  assert.deepEqual([applied, restartRequired], [["library.secret"], []]);
});
