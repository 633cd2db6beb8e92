// What an egress may name and reach outside development mode, and how stream keys are stored.

import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { readFile, readdir, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { KEY, OPEN_STREAMS, SECRET, StoaNode } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { joinToken, token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { isLive, push } from "./kit/stream.mjs";

const PUSH_KEY = "a key for encoders, long enough to be one";
const NEXT = { key: "next", secret: "the secret of the key that comes next" };
const settings = (more = "", { key, secret } = { key: KEY, secret: SECRET }) => `keys.${key} = "${secret}"\nlive.push.keys = ["${PUSH_KEY}"]\n${more}`;

// The shared node is the other platform, which egresses push to.
const shared = stage({ node: { env: OPEN_STREAMS } });
const rtmp = (node, stream) => `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`;
const backEnd = (key = {}) => token({ roomRecord: true, roomCreate: true }, { identity: "backend", ...key });

async function ask(node, bearer, method, path, body) {
  const headers = { authorization: `Bearer ${await bearer}`, "content-type": "application/json" };
  const answer = await fetch(node.http + path, { method, headers, body: body && JSON.stringify(body) });
  return { status: answer.status, body: await answer.json() };
}

/** A node with an open room. Its only API key is in its file, so that a reload can replace it. */
async function start(room, later) {
  const node = await StoaNode.start({ config: settings(), env: { STOA_KEYS: undefined } });
  later({ log: node.log, close: () => node.stop() });
  await ask(node, backEnd(), "POST", "/twirp/livekit.RoomService/CreateRoom", { name: room });
  return node;
}

async function reload(node, config) {
  await writeFile(join(node.data, "stoa.toml"), config);
  node.child.kill("SIGHUP");
}

async function isOnDisk(node, text) {
  const entries = await readdir(join(node.data, "data"), { recursive: true, withFileTypes: true });
  const files = entries.filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
  for (const file of files) if ((await readFile(file).catch(() => "")).includes(text)) return true;
  return false;
}

scenario("a room's token names a stream only with its push signature, or if the room has it", shared, async ({ room, later }) => {
  const node = await start(room, later);
  const host = joinToken(room, "host", { roomAdmin: true });
  const egress = `/v1/rooms/${room}/egress`;
  const begin = (bearer, stream, query = "") => ask(node, bearer, "POST", egress + query, { stream, identity: "host", transcode: false });
  const signed = (stream) => `?txSecret=${createHash("md5").update(`${PUSH_KEY}${stream}7FFFFFFF`).digest("hex")}&txTime=7FFFFFFF`;

  for (const query of ["", signed("other")]) {
    const { status, body } = await begin(host, "board", query);
    assert.deepEqual([status, body.name], [403, "StreamDenied"]);
  }
  const asAnothersRecording = await ask(node, host, "POST", egress, { recording: { names: "board_{startTime}_{endTime}" } });
  assert.deepEqual([asAnothersRecording.status, asAnothersRecording.body.name], [403, "StreamDenied"]);
  assert.equal((await begin(host, "board", signed("board"))).status, 201);
  assert.equal((await begin(backEnd(), "keynote")).status, 201);

  await ask(node, host, "DELETE", egress);
  assert.equal((await begin(host, "keynote")).status, 201);
});

scenario("private targets need egress.private_networks, and stream keys are stored sealed", shared, async ({ room, later }) => {
  const node = await start(room, later);
  const egress = `/v1/rooms/${room}/egress`;
  const target = rtmp(shared.node, "key-of-the-target");
  const { body: { id } } = await ask(node, backEnd(), "POST", egress, { audioOnly: true });
  const update = (change) => ask(node, backEnd(), "POST", "/twirp/livekit.Egress/UpdateStream", { egressId: id, ...change });
  for (const url of [target, target.replace("127.0.0.1", "localhost")]) {
    const answers = [
      await ask(node, backEnd(), "POST", egress, { stream: "second", targets: [url] }),
      await ask(node, backEnd(), "PATCH", egress, { targets: [url] }),
      await update({ addOutputUrls: [url] }),
    ];
    for (const { body } of answers) assert.match(body.detail ?? body.msg, /targets\[0\].*egress\.private_networks/);
  }

  await reload(node, settings("egress.private_networks = true"));
  await until("the target to be accepted", async () => (await update({ addOutputUrls: [target] })).status === 200);
  await isLive(shared.node, "key-of-the-target");
  const version = async () => (await ask(node, backEnd(), "GET", egress)).body.version;
  await ask(node, backEnd(), "PATCH", egress, { targets: [target] });
  assert.equal(await version(), 2, "the same target is no change");
  assert.deepEqual((await update({ removeOutputUrls: [target] })).body.streamResults ?? [], []);

  const ingress = `/v1/rooms/${room}/ingress`;
  const { body: { streamKey, stream } } = await ask(node, backEnd(), "POST", ingress, { identity: "stage" });
  const stored = await Promise.all([stream, streamKey, "key-of-the-target"].map((text) => isOnDisk(node, text)));
  assert.deepEqual(stored, [true, false, false]);

  await reload(node, settings("", NEXT));
  const shown = async () => (await ask(node, backEnd(NEXT), "GET", ingress)).body.ingresses?.[0];
  assert.equal((await until("the next key to be in force", shown)).streamKey, streamKey);

  // An ingress is paused while the API key that made it is out of the files.
  await reload(node, settings(`keys.${KEY} = "${SECRET}"`, NEXT));
  await until("the first key to be back", async () => (await ask(node, backEnd(), "GET", ingress)).status === 200);
  later(push(rtmp(node, streamKey), { size: "160x90" }));
  await until("the encoder to be admitted with its old key", async () => (await shown()).state === "live");
});
