// Recordings: of mixes, of streams, of single tracks as they were sent; killed nodes, full disks and a real S3 server.

import { strict as assert } from "node:assert";
import { readdir, rename, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { EgressClient, EgressStatus } from "livekit-server-sdk";

import { Cluster } from "../../harness/cluster.mjs";
import { KEY, OPEN_STREAMS, SECRET, StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { joinToken } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { Volume } from "../../harness/volume.mjs";
import { Webhooks } from "../../harness/webhook.mjs";
import { endMix, goLive } from "./kit/egress.mjs";
import { bearer, folderOf, growing, hears, probeRecording } from "./kit/recorded.mjs";
import { Store } from "./kit/store.mjs";
import { faults, probe, push } from "./kit/stream.mjs";

const told = (webhooks) => `[webhook]\nurls = ["${webhooks.url}"]\napi_key = "${KEY}"\n`;
const shared = stage({
  chromium: true,
  node: async (shared) => {
    shared.webhooks = await Webhooks.listen();
    return { config: told(shared.webhooks), env: OPEN_STREAMS };
  },
});

/** A request about recordings. */
async function recordings(node, path = "", request = {}) {
  const headers = { authorization: await bearer() };
  return fetch(`${node.http}/v1/recordings${path}`, { headers, ...request });
}

/** Starts or stops the recording of a stream. */
async function streamRecording(node, stream, request) {
  const headers = { authorization: await bearer() };
  return fetch(`${node.http}/v1/streams/${stream}/recording`, { headers, ...request });
}

const list = async (node, prefix) => (await (await recordings(node, `?prefix=${prefix}`)).json()).recordings;

/** The recordings on a node's disk: those in its folder, and its copies in the store. */
const onDisk = async (node) => (await readdir(folderOf(node), { recursive: true })).filter((path) => /\.mp4|RC_/.test(path));

scenario("screenshots are taken of what an encoder pushes, and back ends are told of each", shared, async ({ room, later }) => {
  const { node, webhooks } = shared;
  const headers = { authorization: await bearer(), "content-type": "application/json" };
  const record = (screenshots) => streamRecording(node, room, { method: "PUT", headers, body: JSON.stringify({ screenshots }) });
  assert.equal((await record({ everySeconds: 0 })).status, 400);
  assert.equal((await record({ everySeconds: 1 })).status, 201);
  // With frames that are decoded before and shown after others.
  later(push(`rtmp://127.0.0.1:${node.base + 11}/live/${room}`, { more: ["-tune", "film", "-bf", "2"] }));
  const shot = await hears(webhooks, "screenshot_taken", ({ stream }) => stream === room);
  const [picture] = (await probeRecording(node, shot.name)).streams;
  assert.deepEqual([picture.codec_name, picture.width, picture.height], ["mjpeg", 640, 360]);
  assert.equal((await streamRecording(node, room, { method: "DELETE" })).status, 204);
});

extended("the end of an egress names all its files, as the public server SDK reads it", shared, async ({ room, later }) => {
  const { node, webhooks, chromium } = shared;
  later(await chromium.join(node, room, "ana", { publish: ["microphone"] }));
  const { id, stream } = await goLive(node, room, { audioOnly: true, recording: { names: "{inputName}_a" } });
  const headers = { authorization: `Bearer ${await joinToken(room, "host", { roomRecord: true })}` };
  const ask = (method, body) => fetch(`${node.http}/v1/rooms/${room}/egress`, { method, headers, body: body && JSON.stringify(body) });
  await growing(folderOf(node), `${room}_a`, 20_000);
  await ask("PATCH", { recording: { names: "{inputName}_b" } });
  await growing(folderOf(node), `${room}_b`, 20_000);
  await ask("DELETE");
  const ended = await until("the webhook egress_ended", () => webhooks.of("egress_ended").find(({ egressInfo }) => egressInfo.egressId === id));
  const { status, fileResults } = ended.egressInfo;
  assert.equal(status, EgressStatus.EGRESS_COMPLETE);
  assert.deepEqual(fileResults.map(({ filename }) => filename), [`${room}_a.m4a`, `${room}_b.m4a`]);
  for (const { filename, size, duration, startedAt, endedAt, location } of fileResults) {
    assert.equal(location, `/v1/recordings/${filename}`);
    assert.equal(size, BigInt((await (await recordings(node, `/${filename}`)).arrayBuffer()).byteLength));
    assert.ok(duration > 500_000_000n && endedAt - startedAt === duration, `${duration}`);
  }
  const [listed] = await new EgressClient(node.http, KEY, SECRET).listEgress({ egressId: id });
  assert.deepEqual(listed.fileResults, fileResults);
  assert.equal((await (await ask("GET")).json()).files.length, 2, stream);
});

scenario("a recorded mix whose node is killed is recorded by the node that goes on with it", shared, async ({ room, later }) => {
  const cluster = later(await Cluster.start());
  const [first, ...others] = cluster.all;
  later(await shared.chromium.join(first, room, "ana", { publish: ["microphone"] }));
  const { stream } = await goLive(first, room, { audioOnly: true, recording: {} });
  await growing(folderOf(first), stream, 20_000);
  await first.end("SIGKILL");
  await Promise.any(others.map((node) => growing(folderOf(node), stream, 20_000)));
});

scenario("what is recorded by request goes on after the node was killed, and nothing but a second is lost", shared, async ({ room, later }) => {
  const node = later(await StoaNode.start({ env: OPEN_STREAMS }));
  node.close = () => node.stop();
  const rtmp = `rtmp://127.0.0.1:${node.base + 11}/live/${room}`;
  assert.equal((await streamRecording(node, room, { method: "PUT" })).status, 201);
  const first = later(push(rtmp));
  await growing(folderOf(node), room, 400_000);
  await node.killAndStartAgain();
  await first.close();
  const [mended] = await list(node, room);
  const seen = await probeRecording(node, mended.name);
  // 800 kbit/s of frames in 400 kB.
  assert.ok(seen.video.length > 50, `${seen.video.length} pictures`);
  later(push(rtmp));
  await growing(folderOf(node), room);
  assert.equal((await streamRecording(node, room, { method: "DELETE" })).status, 204);
  assert.equal((await list(node, room)).length, 2);
});

/** Whether Chromium plays a recording to its end, and how large it is shown. */
async function plays(chromium, node, name) {
  const page = await chromium.open(`${node.http}/healthz`);
  const seen = await page.evaluate(async (url, authorization) => {
    const file = await (await fetch(url, { headers: { authorization } })).blob();
    const video = document.body.appendChild(document.createElement("video"));
    Object.assign(video, { muted: true, playbackRate: 4, src: URL.createObjectURL(file) });
    const over = new Promise((done) => ["ended", "error"].forEach((event) => video.addEventListener(event, done)));
    await video.play().catch(() => {});
    await over;
    return { width: video.videoWidth, at: video.currentTime, error: video.error?.message };
  }, `${node.http}/v1/recordings/${name}`, await bearer());
  await page.close();
  return seen;
}

scenario("a person's tracks are recorded as they were sent, and play after the node was killed", shared, async ({ room, later }) => {
  const node = later(await StoaNode.start({ env: OPEN_STREAMS }));
  node.close = () => node.stop();
  later(await shared.chromium.join(node, room, "ana", { publish: ["camera", "microphone"] }));
  const spec = { layout: "single", identity: "ana", transcode: false, recording: {} };
  const { stream, playback } = await goLive(node, room, spec);
  const live = await until("both tracks in HLS", async () => {
    const seen = await probe(playback.hls, 2);
    return seen.streams.length === 2 && seen;
  });
  assert.deepEqual(live.streams.map(({ codec_name }) => codec_name).sort(), ["aac", "vp8"]);
  await growing(folderOf(node), stream, 150_000);
  await node.killAndStartAgain();
  const file = (await list(node, stream)).at(-1);
  const seen = await probeRecording(node, file.name);
  assert.deepEqual(seen.streams.map(({ codec_name }) => codec_name), ["vp8", "opus"]);
  assert.deepEqual([...faults(seen.video, 0.5), ...faults(seen.audio, 0.5)], []);
  const shown = await plays(shared.chromium, node, file.name);
  assert.ok(shown.width > 0 && shown.at > 1, JSON.stringify(shown));
});

extended("a camera is recorded without its microphone", shared, async ({ room, later }) => {
  const { node, webhooks, chromium } = shared;
  later(await chromium.join(node, room, "ana", { publish: ["camera", "microphone"] }));
  const { id, stream, spec } = await goLive(node, room, { identity: "ana", transcode: false, alone: true, recording: {} });
  assert.deepEqual([spec.source, spec.alone], ["camera", true]);
  await growing(folderOf(node), stream);
  await endMix(node, room);
  const { name } = await hears(webhooks, "recording_finished", ({ bypass }) => bypass === id);
  assert.deepEqual((await probeRecording(node, name)).streams.map(({ codec_name }) => codec_name), ["vp8"]);
});

scenario("recordings go to an S3 store as soon as it answers, and are had from there", shared, async ({ room, later }) => {
  const store = later(await Store.plan());
  const node = later(await StoaNode.start({ env: OPEN_STREAMS, config: store.config + told(shared.webhooks) }));
  node.close = () => node.stop();
  await streamRecording(node, room, { method: "PUT" });
  later(push(`rtmp://127.0.0.1:${node.base + 11}/live/${room}`));
  await growing(folderOf(node), room);
  await streamRecording(node, room, { method: "DELETE" });
  const { name } = await hears(shared.webhooks, "recording_finished", ({ stream }) => stream === room);
  await node.killAndStartAgain();
  assert.equal((await onDisk(node)).filter((path) => !path.startsWith("sums/")).length, 1, "it is kept until it is stored");
  await store.start();
  const stored = await hears(shared.webhooks, "recording_stored", (file) => file.name === name);
  assert.equal(stored.location, `s3://lives/calls/${name}`);
  assert.deepEqual(await store.names(), [`calls/${name}`]);
  await until("its copy to leave the disk", async () => (await onDisk(node)).length === 0);
  const [file] = await list(node, room);
  assert.ok(file.name === name && file.lasts_ms > 500 && file.bytes > 100_000, JSON.stringify(file));
  const { video } = await probeRecording(node, name);
  assert.ok(video.length > 10);

  const replayed = await probe(`${node.http}/live/${room}/recorded/index.m3u8`, 600);
  assert.deepEqual([replayed.log, faults(replayed.video, 0.06), replayed.video.length], [[], [], video.length], "by HLS");
  const twice = `${room}-twice.mp4`;
  const headers = { authorization: await bearer(), "content-type": "application/json" };
  const join = { method: "POST", headers, body: JSON.stringify({ recordings: [name, name], name: twice }) };
  assert.equal((await recordings(node, "/join", join)).status, 201);
  await hears(shared.webhooks, "recording_stored", (file) => file.name === twice);
  assert.equal((await probeRecording(node, twice)).video.length, 2 * video.length);
  await until("nothing to be left on the disk", async () => (await onDisk(node)).length === 0);

  for (const one of [name, twice]) assert.equal((await recordings(node, `/${one}`, { method: "DELETE" })).status, 204);
  assert.deepEqual([await store.names(), await list(node, room)], [[], []]);
  assert.equal((await fetch(`${node.http}/live/${room}/recorded/index.m3u8`)).status, 404);
});

scenario("retention deletes from the bucket what the node has uploaded, and nothing else", shared, async ({ later }) => {
  const store = later(await Store.plan());
  await store.start();
  await fetch(`${store.url}/lives/calls/foreign.mp4`, { method: "PUT", body: "not of this cluster" });
  const config = `[live]\nrecordings_days = 2\n${store.config}${told(shared.webhooks)}`;
  const node = later(await StoaNode.start({ config }));
  node.close = () => node.stop();

  for (const [name, days] of [["old.mp4", 3], ["recent.mp4", 1]]) {
    const hidden = join(folderOf(node), `.${name}`);
    const finishedAt = new Date(Date.now() - days * 86_400_000);
    await writeFile(hidden, name);
    await utimes(hidden, finishedAt, finishedAt);
    await rename(hidden, join(folderOf(node), name));
  }
  for (const name of ["old.mp4", "recent.mp4"]) await hears(shared.webhooks, "recording_stored", (file) => file.name === name);
  await until("the old file to be deleted", async () => !(await store.names()).includes("calls/old.mp4"));
  assert.deepEqual(await store.names(), ["calls/foreign.mp4", "calls/recent.mp4"]);
});

scenario("viewers go back to what was recorded while the live goes on, and after", shared, async ({ room, later }) => {
  const { node } = shared;
  await streamRecording(node, room, { method: "PUT" });
  const encoder = later(push(`rtmp://127.0.0.1:${node.base + 11}/live/${room}`));
  await growing(folderOf(node), room, 600_000);
  const url = `${node.http}/live/${room}/recorded/index.m3u8`;
  const during = await (await fetch(url)).text();
  assert.ok(during.includes("EVENT") && !during.includes("ENDLIST"), during);
  await encoder.close();
  await streamRecording(node, room, { method: "DELETE" });
  const seen = await probe(url, 600);
  assert.deepEqual([seen.log, faults(seen.video, 0.06), faults(seen.audio, 0.05)], [[], [], []]);
  assert.ok(seen.video.length > 75, `${seen.video.length} pictures`);
  const [{ began_s: began }] = await list(node, room);
  assert.equal((await fetch(`${url}?start=${began + 3600}`)).status, 404);
});

scenario("a full disk is told, loses nothing that was written, and recording goes on when there is room", shared, async ({ room, later }) => {
  const volume = later(await Volume.create(16 << 20));
  const folder = join(volume.path, "recordings");
  const node = later(await StoaNode.start({ env: OPEN_STREAMS, config: `${told(shared.webhooks)}[live]\nrecordings = "${folder}"\nreserve_bytes = 0\n` }));
  node.close = () => node.stop();
  await streamRecording(node, room, { method: "PUT" });
  later(push(`rtmp://127.0.0.1:${node.base + 11}/live/${room}`, { size: "320x180" }));
  const first = await growing(folder, room, 300_000);
  await volume.fill();
  const { fault } = await hears(shared.webhooks, "recording_failed", ({ stream }) => stream === room);
  assert.equal(fault, "the disk is full");
  const [file] = await list(node, room);
  assert.ok((await probeRecording(node, file.name)).video.length > 30);
  await volume.makeSpace();
  assert.notEqual(await growing(folder, room), first);
});
