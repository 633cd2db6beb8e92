// Recordings in the replicated store: any node has them, and a node that dies takes next to nothing with it.

import { strict as assert } from "node:assert";
import { readdir, rm, stat, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { EgressClient, EgressStatus, RoomServiceClient } from "livekit-server-sdk";

import { Cluster, stoa } from "../../harness/cluster.mjs";
import { KEY, OPEN_STREAMS, SECRET, StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { Volume } from "../../harness/volume.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";
import { endMix, goLive, mixOf } from "./kit/egress.mjs";
import { Store } from "./kit/store.mjs";
import { faults, probe, push } from "./kit/stream.mjs";

const shared = stage({
  node: async (shared) => {
    shared.webhooks = await Webhooks.listen();
    shared.config = `[webhook]\nurls = ["${shared.webhooks.url}"]\napi_key = "${KEY}"\n`;
    return { env: OPEN_STREAMS };
  },
});

const folder = (node) => join(node.data, "data/recordings");
const bearer = async () => `Bearer ${await token({ roomRecord: true }, { identity: "backend" })}`;

async function ask(node, method, path, body, headers = {}) {
  return fetch(`${node.http}/v1${path}`, { method, headers: { authorization: await bearer(), ...headers }, body: body && JSON.stringify(body) });
}

const list = async (node, prefix) => (await (await ask(node, "GET", `/recordings?prefix=${prefix}`)).json()).recordings;
const names = async (node, prefix) => (await list(node, prefix)).map(({ name }) => name);
const download = async (node, name) => Buffer.from(await (await ask(node, "GET", `/recordings/${name}`)).arrayBuffer());

/** The files in a folder and below it, with their sizes. */
async function filesIn(path) {
  const found = await readdir(path, { recursive: true }).catch(() => []);
  const files = await Promise.all(found.map(async (name) => ({ name, path: join(path, name), about: await stat(join(path, name)).catch(() => null) })));
  return files.filter(({ about }) => about?.isFile()).map(({ name, path, about }) => ({ name, path, bytes: about.size }));
}

const below = async (nodes, name) => (await Promise.all(nodes.map((node) => filesIn(join(folder(node), name))))).flat();
const mirrored = (nodes, bytes) => until("a mirror to grow", async () => (await below(nodes, "mirrors")).find((file) => file.bytes > bytes));
const growing = (path, bytes) => until("a file to grow", async () => (await filesIn(path)).find((file) => file.name.endsWith(".part") && file.bytes > bytes));

function heard(event, stream) {
  const bodies = shared.webhooks.raw.map(({ body }) => JSON.parse(body));
  return bodies.filter((body) => body.event === event && body.recording.stream === stream).map((body) => body.recording);
}

const hears = (event, stream) => until(`the webhook ${event}`, () => heard(event, stream)[0]);

async function startCluster(later, { config = "", env = () => ({}) } = {}) {
  const cluster = later(await Cluster.start(3, (id) => ({ sections: shared.config + config, env: { ...OPEN_STREAMS, ...env(id) } })));
  await cluster.linked();
  return cluster;
}

/** Records a small stream at a node, and returns its encoder. */
async function record(node, stream, later, spec) {
  assert.ok((await ask(node, "PUT", `/streams/${stream}/recording`, spec)).ok);
  return later(push(`rtmp://127.0.0.1:${node.base + 11}/live/${stream}`, { size: "160x90" }));
}

/** Records a second or two into a finished file. */
async function recordBriefly(node, stream, later, spec) {
  const encoder = await record(node, stream, later, spec);
  await growing(folder(node), 20_000);
  assert.equal((await ask(node, "DELETE", `/streams/${stream}/recording`)).status, 204);
  await encoder.close();
}

/** Kills the node of a recorded egress after `before`, ends the egress at the next node, and returns its result. */
async function failOver(cluster, room, before) {
  await new RoomServiceClient(cluster.all[0].http, KEY, SECRET).createRoom({ name: room });
  const { id, stream, node } = await goLive(cluster.all[0], room, { video: { width: 160, height: 90, fps: 10 }, recording: {} });
  const writer = cluster.nodes.get(node);
  const others = cluster.all.filter((other) => other !== writer);
  await before(writer, others);
  await writer.end("SIGKILL");

  const heir = await until("the takeover", async () => {
    const egress = await mixOf(others[0], room);
    return egress.state === "live" && egress.node !== node && cluster.nodes.get(egress.node);
  });
  await growing(folder(heir), 4_000);
  await endMix(heir, room);
  const result = await until("the result", async () => {
    const [info] = await new EgressClient(heir.http, KEY, SECRET).listEgress({ egressId: id });
    return info.status === EgressStatus.EGRESS_COMPLETE && info;
  });
  return { ...result, stream, node, others };
}

extended("any node lists, serves, joins and deletes a recording, and names are unique", shared, async ({ room: stream, later }) => {
  const cluster = await startCluster(later);
  const [first, second, third] = cluster.all;
  await recordBriefly(first, stream, later, { names: "{streamId}" });
  const { name, bytes } = await hears("recording_finished", stream);
  assert.deepEqual((await below(cluster.all, "stored")).map((copy) => copy.bytes), [bytes, bytes]);
  const whole = await download(first, name);
  for (const node of cluster.all) {
    assert.deepEqual(await names(node, stream), [`${stream}.mp4`]);
    assert.ok(whole.length === bytes && whole.equals(await download(node, name)));
    assert.equal(await (await ask(node, "GET", `/recordings/${name}`, undefined, { range: "bytes=4-7" })).text(), "ftyp");
    assert.equal((await ask(node, "HEAD", `/recordings/${name}`)).headers.get("content-length"), `${bytes}`);
  }

  await recordBriefly(second, stream, later, { names: "{streamId}" });
  const joined = await (await ask(third, "POST", "/recordings/join", { recordings: [name, `${stream}-2.mp4`], name })).json();
  assert.equal(joined.name, `${stream}-3.mp4`);
  assert.ok(whole.equals(await download(second, name)), "nothing is replaced");
  const page = await (await ask(first, "GET", `/recordings?prefix=${stream}&limit=2`)).json();
  assert.deepEqual([page.recordings.map((file) => file.name), page.next], [[`${stream}-2.mp4`, joined.name], joined.name]);

  for (const file of await names(third, stream)) assert.equal((await ask(third, "DELETE", `/recordings/${file}`)).status, 204);
  assert.deepEqual([await names(first, stream), (await ask(second, "GET", `/recordings/${name}`)).status], [[], 404]);
  await until("the copies and mirrors to go", async () => [...(await below(cluster.all, "stored")), ...(await below(cluster.all, "mirrors"))].length === 0);
});

scenario("a growing file plays at other nodes, outlives its node, and is one file when that node is back", shared, async ({ room: stream, later }) => {
  const cluster = await startCluster(later);
  const [other, another, writer] = cluster.all;
  const encoder = await record(writer, stream, later);
  const playlist = (node) => `${node.http}/live/${stream}/recorded/index.m3u8`;
  const segments = await until("three segments", async () => {
    const text = await (await fetch(playlist(other))).text();
    return text.match(/#EXTINF/g)?.length >= 3 && text;
  });
  assert.ok(segments.includes("EVENT"), segments);
  const live = await probe(playlist(another), 2, ["-live_start_index", "0"]);
  assert.deepEqual([live.log, live.video.length > 25], [[], true]);

  const { bytes: written } = await growing(folder(writer), 0);
  await mirrored([other, another], written - 1);
  await writer.end("SIGKILL");
  await encoder.close();
  const saved = await hears("recording_finished", stream);
  assert.ok(saved.bytes >= written, `${saved.bytes} of ${written} bytes`);
  assert.ok((await hears("recording_failed", stream)).fault.includes(saved.name));
  const { log, video } = await probe(playlist(other), 600);
  assert.deepEqual([log, faults(video, 0.06), video.length >= 75], [[], [], true]);

  await writer.spawn();
  await until("the writer to deliver its version", async () => (await readdir(folder(writer))).every((name) => !name.startsWith(stream)));
  const files = await list(writer, stream);
  assert.deepEqual(files.map(({ name, bytes }) => [name, bytes >= saved.bytes]), [[saved.name, true]]);
});

scenario("the result of an egress whose node died has the first part, and names the gap", shared, async ({ room, later }) => {
  const cluster = await startCluster(later);
  const { fileResults, error, details, node, others } = await failOver(cluster, room, (_, others) => mirrored(others, 4_000));
  assert.equal(error, "a part of the recording is missing");
  assert.match(details, new RegExp(`breaks off at \\d+ s: node ${node} stopped while recording`));
  assert.ok(fileResults.length === 2 && fileResults[0].startedAt < fileResults[1].startedAt);
  for (const { filename, size } of fileResults) for (const node of others) assert.equal((await download(node, filename)).length, Number(size));
});

extended("the result of an egress names a part that had no mirror", shared, async ({ room, later }) => {
  const cluster = await startCluster(later);
  // A file in place of the folder keeps every node from taking fragments.
  for (const node of cluster.all) await writeFile(join(folder(node), "mirrors"), "");
  const refused = (writer) => until("a refused fragment", async () => /^stoa_recording_mirror_failures_total [1-9]/m.test(await (await fetch(`${writer.http}/metrics`)).text()));
  const { fileResults, error, details, stream, node } = await failOver(cluster, room, refused);
  assert.deepEqual([fileResults.length, error], [1, "a part of the recording is missing"]);
  assert.match(details, new RegExp(`node ${node} is gone with its file`));
  assert.match((await hears("recording_failed", stream)).fault, new RegExp(`node ${node} is gone`));
});

extended("a node that is removed while it records leaves its file behind", shared, async ({ room: stream, later }) => {
  const cluster = await startCluster(later);
  const [other, , writer] = cluster.all;
  await record(writer, stream, later);
  const { bytes: written } = await growing(folder(writer), 40_000);
  await stoa("cluster", "remove", "--url", other.http, "--node", "3");
  assert.equal((await fetch(`${writer.http}/readyz`)).status, 503);
  await until("its encoder to be sent away", () => writer.log.some((line) => line.includes("publisher dropped: this node is being removed")));
  const { name } = await until("the file", async () => (await list(other, stream))[0]);
  assert.ok((await download(other, name)).length >= written);
});

scenario("another node uploads the file of a node that died before the bucket answered", shared, async ({ room: stream, later }) => {
  const store = later(await Store.plan());
  const cluster = await startCluster(later, { config: store.config });
  const [other, , writer] = cluster.all;
  await recordBriefly(writer, stream, later);
  const { name, bytes } = await hears("recording_finished", stream);
  assert.equal((await ask(other, "DELETE", "/recordings/earlier.mp4")).status, 503, "the bucket may have it");
  await writer.end("SIGKILL");
  await store.start();
  assert.equal((await hears("recording_stored", stream)).location, `s3://lives/calls/${name}`);
  assert.deepEqual([await store.names(), (await download(other, name)).length], [[`calls/${name}`], bytes]);
});

extended("a recording spares a file that its keys cannot see", shared, async ({ room: stream, later }) => {
  const store = later(await Store.plan());
  await store.start();
  await fetch(`${store.url}/lives/calls/${stream}.mp4`, { method: "PUT", body: "foreign" });
  const config = shared.config + store.config.replace(store.url, await store.denyReadsOf("lives"));
  const node = await StoaNode.start({ config, env: OPEN_STREAMS });
  later({ close: () => node.stop() });

  await recordBriefly(node, stream, later, { names: "{streamId}" });
  const { location, bytes } = await hears("recording_stored", stream);
  assert.equal(await (await store.get(`s3://lives/calls/${stream}.mp4`)).text(), "foreign");
  assert.equal((await (await store.get(location)).arrayBuffer()).byteLength, bytes);
});

extended("files that are copied into the folder enter the store with their times, expire everywhere, and say when they are lost", shared, async ({ later }) => {
  const cluster = await startCluster(later, { env: (id) => (id === 1 ? { STOA_LIVE__SCREENSHOTS_DAYS: "7" } : {}) });
  const [first, second, third] = cluster.all;
  const now = Math.floor(Date.now() / 1_000);
  for (const [name, days] of [["door_new.jpg", 1], ["door_old.jpg", 9]]) {
    await writeFile(join(folder(second), name), name);
    await utimes(join(folder(second), name), now, now - days * 86_400);
  }
  assert.deepEqual(await names(second, "door"), ["door_new.jpg", "door_old.jpg"]);
  await until("the old one to expire", async () => `${await names(second, "door")}` === "door_new.jpg");
  const kept = { name: "door_new.jpg", bytes: 12, began_s: now - 86_400, lasts_ms: 0 };
  assert.deepEqual(await until("the new one", async () => (await list(third, "door"))[0]), kept);

  await until("two copies to be left", async () => (await below(cluster.all, "stored")).length === 2);
  for (const { path } of await below(cluster.all, "stored")) await rm(path);
  await until("it to be gone for good", async () => (await ask(first, "GET", "/recordings/door_new.jpg")).status === 410);
  assert.deepEqual(await list(third, "door"), [{ ...kept, lost: true }]);
  assert.equal((await ask(third, "POST", "/recordings/join", { recordings: [kept.name], name: "door.mp4" })).status, 410);
});

extended("a recording and a join stop at the disk's reserve", shared, async ({ room: stream, later }) => {
  const volume = later(await Volume.create(16 << 20));
  const reserve = (await volume.free()) - 5_000_000;
  const config = `${shared.config}[live]\nrecordings = "${volume.path}"\nreserve_bytes = ${reserve}\n`;
  const node = later(await StoaNode.start({ config, env: { ...OPEN_STREAMS, STOA_LIBRARY__RECORDINGS__ENABLED: "false" } }));
  node.close = () => node.stop();
  await ask(node, "PUT", `/streams/${stream}/recording`);
  later(push(`rtmp://127.0.0.1:${node.base + 11}/live/${stream}`, { pace: ["-readrate", "8"] }));
  assert.equal((await hears("recording_failed", stream)).fault, "the disk is full");
  const { name, bytes } = await hears("recording_finished", stream);
  assert.ok(bytes > 4_000_000, `${bytes} bytes`);
  assert.equal((await ask(node, "POST", "/recordings/join", { recordings: [name], name: "copy.mp4" })).status, 507);
  // Labels and the index of the last file may use the reserve.
  assert.ok((await volume.free()) > reserve - 100_000);
});
