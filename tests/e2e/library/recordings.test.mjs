// Recordings of streams and rooms become assets by themselves, whatever happens to their node.

import { strict as assert } from "node:assert";
import { readdir, readFile, stat, writeFile } from "node:fs/promises";
import { join } from "node:path";

import { RoomServiceClient } from "livekit-server-sdk";

import { Cluster } from "../../harness/cluster.mjs";
import { EAGER, ffmpeg, ffprobe, film, LibraryClient, run, scratch } from "../../harness/library.mjs";
import { KEY, OPEN_STREAMS, ROOT, SECRET, StoaNode } from "../../harness/node.mjs";
import { PythonParticipant } from "../../harness/puppet.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { joinToken, token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { endMix, goLive } from "../live/kit/egress.mjs";
import { passOn } from "../live/kit/stream.mjs";
import { backEnd } from "../live/kit/switching.mjs";

const ENABLED = { ...EAGER, ...OPEN_STREAMS, STOA_LIBRARY__RECORDINGS__ENABLED: "true" };
const DAYS = 3;
const shared = stage({ node: { env: { ...ENABLED, STOA_LIVE__RECORDINGS_DAYS: `${DAYS}` } }, chromium: true });
const folderOf = (node) => join(node.data, "data/recordings");

async function recorder(node) {
  const client = new LibraryClient(node, await token({ roomRecord: true }, { identity: "recorder" }));
  return { start: (stream, body) => client.ask("PUT", `/v1/streams/${stream}/recording`, body), stop: (stream) => client.ask("DELETE", `/v1/streams/${stream}/recording`), client };
}

/** An encoder that costs next to nothing: it repeats a film of two seconds for five minutes. */
async function publish(node, stream) {
  shared.source ??= film("two.mp4", { seconds: 2, size: "160x90" }).then(async (two) => {
    await ffmpeg("-stream_loop", "150", "-i", two, "-c", "copy", join(scratch, "long.mp4"));
    return join(scratch, "long.mp4");
  });
  return passOn(await shared.source, `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`);
}

/** Waits until a file that begins so is being written, and has more than a second or two. */
function growing(node, prefix, bytes = 60_000) {
  return until(`${prefix} to be recorded`, async () => {
    const name = (await readdir(folderOf(node))).find((name) => name.startsWith(prefix) && name.endsWith(".part"));
    return name && (await stat(join(folderOf(node), name))).size > bytes;
  });
}

/** Whether some node has a mirror with more than a second or two. */
async function mirrored(cluster) {
  for (const folder of cluster.all.map((node) => join(folderOf(node), "mirrors"))) {
    for (const name of await readdir(folder).catch(() => [])) if ((await stat(join(folder, name))).size > 60_000) return true;
  }
  return false;
}

const assetsOf = async (node, stream) => (await new LibraryClient(node).ask("GET", `/v1/assets?stream=${stream}`)).assets;

/** The one asset of a stream, once it is ready, with the length of what it plays. */
async function finished(node, stream) {
  const library = new LibraryClient(node);
  const { id } = await until(`the asset of ${stream}`, async () => (await assetsOf(node, stream))[0]);
  const asset = await library.prepared(id);
  assert.deepEqual([asset.state, asset.fault, (await assetsOf(node, stream)).length], ["ready", undefined, 1]);
  const urls = await library.play(id);
  return { asset, files: await fileIds(library, id), hls: library.url(urls.hls), seconds: (await ffprobe(library.url(urls.mp4))).duration };
}

/** The ids of an asset's files, by role. */
async function fileIds(library, id) {
  const { files } = await library.ask("GET", `/v1/assets/${id}/files`);
  return Object.fromEntries([...new Set(files.map(({ role }) => role).sort())].map((role) => [role, files.filter((file) => file.role === role).map((file) => file.id)]));
}

/** A live of three seconds, which its encoder ends. Each 25th frame has a cue in an SEI of this `type`. */
async function broadcast(node, stream, size = "160x90", { rate = 25, type = 5, more = [] } = {}) {
  const cue = `cue-${type}-${rate}`;
  const filter = ["-bsf:v", `h264_metadata=sei_user_data=${"1".repeat(32)}+${cue}`];
  const path = await film("three.flv", { seconds: 3, video: `testsrc2=s=${size}:r=${rate}`, more: [...more, ...filter] });
  // FFmpeg writes only type 5. The type and the length stand before the UUID.
  const bytes = await readFile(path);
  for (let at = bytes.indexOf(cue); at >= 0; at = bytes.indexOf(cue, at + 1)) bytes[at - 18] = type;
  await writeFile(path, bytes);
  await ffmpeg("-re", "-i", path, "-c", "copy", "-f", "flv", `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`);
}

/** The cues of an MP4, each with the second at which its frame is displayed. */
async function cuesIn(url) {
  const bytes = Buffer.from(await (await fetch(url)).arrayBuffer());
  const entries = ["-select_streams", "v", "-show_entries", "packet=pts_time,pos,size", "-of", "json"];
  const { packets } = JSON.parse((await run("ffprobe", ["-v", "error", ...entries, url])).stdout);
  return packets.flatMap(({ pts_time, pos, size }) => {
    const frame = bytes.toString("latin1", Number(pos), Number(pos) + Number(size));
    return (frame.match(/cue-\d+-\d+/g) ?? []).map((text) => [text, Number(pts_time)]);
  });
}

/** The asset of a stream, once it plays for longer than `seconds`. */
function playing(node, stream, seconds) {
  const library = new LibraryClient(node);
  return until(`${stream} to play for ${seconds} s`, async () => {
    const [asset] = await assetsOf(node, stream);
    const { hls, duration } = await library.play(asset.id);
    return duration > seconds && { asset, duration, hls: library.url(hls), files: await fileIds(library, asset.id) };
  });
}

async function assertShakaPlays(hls, seconds) {
  const page = await shared.chromium.open(`${shared.chromium.pages.origin}/players.html`);
  await page.addScriptTag({ path: join(ROOT, "tests/node_modules/shaka-player/dist/shaka-player.compiled.js") });
  const played = await page.evaluate(async (url) => (await import("./players.mjs")).play("Shaka Player", url, { rate: 8 }), hls);
  assert.ok(played.frames > 0 && played.audioBytes > 0, JSON.stringify(played));
  assertNear(played.duration, seconds);
}

/** The finished recordings whose names begin so. */
const recordingsOf = async (node, prefix) => (await (await recorder(node)).client.ask("GET", `/v1/recordings?prefix=${prefix}`)).recordings;

/** The seconds in all finished recordings of a stream. */
const recordedSeconds = async (node, stream) => (await recordingsOf(node, stream)).reduce((sum, file) => sum + file.lasts_ms / 1_000, 0);

/** How many names the file system has for a node's stored copy of a recording. */
async function links(node, name) {
  const [{ bytes }] = await recordingsOf(node, name);
  const stored = join(folderOf(node), "stored");
  const copies = await Promise.all((await readdir(stored, { recursive: true })).map((path) => stat(join(stored, path))));
  return copies.find((copy) => copy.isFile() && copy.size === bytes).nlink;
}

const assertNear = (seconds, expected, margin = 0.5) => assert.ok(Math.abs(seconds - expected) < margin, `${seconds} s instead of ${expected} s`);

scenario("when a live ends its pieces are one asset, which Shaka Player plays", shared, async ({ room: stream, later }) => {
  const { node } = shared;
  const { start, stop } = await recorder(node);
  await start(stream, { names: "{streamId}_a" });
  later(await publish(node, stream));
  await growing(node, `${stream}_a`);
  await start(stream, { names: "{streamId}_b" });
  await growing(node, `${stream}_b`);
  assert.equal((await until("the first piece", async () => (await assetsOf(node, stream))[0])).state, "uploading");
  await until("the recording and the asset to share one copy", async () => (await links(node, `${stream}_a.mp4`)) === 2);
  await stop(stream);
  const { asset, hls, seconds } = await finished(node, stream);
  assert.equal(asset.source, "live");
  assertNear(seconds, await recordedSeconds(node, stream));
  assertNear((Date.parse(asset.expiresAt) - Date.parse(asset.createdAt)) / 86_400_000, DAYS, 0.01);

  await assertShakaPlays(hls, seconds);
});

scenario("a deleted recording's file is neither downloaded nor joined, whatever its name", shared, async ({ room: stream, later }) => {
  const { node } = shared;
  const { start, stop, client } = await recorder(node);
  await start(stream, { names: "{streamId}_talk" });
  later(await publish(node, stream));
  await growing(node, `${stream}_talk`);
  await stop(stream);
  const { asset } = await finished(node, stream);
  const name = `${stream}_talk.mp4`;
  assert.equal((await client.send("GET", `/v1/recordings/${name}`)).status, 200);

  await new LibraryClient(node).ask("DELETE", `/v1/assets/${asset.id}`);
  const download = await client.send("GET", `/v1/recordings/${name}`);
  assert.equal(download.status, 404);
  assert.match(download.body.detail, /deleted from the library/);
  const join = await client.send("POST", "/v1/recordings/join", { recordings: [name], name: `${stream}_copy.mp4` });
  assert.equal(join.status, 404);
  assert.equal((await client.send("DELETE", `/v1/recordings/${name}`)).status, 204);
});

scenario("a recording that is deleted just after its live does not come back", shared, async ({ room }) => {
  const { node } = shared;
  const library = new LibraryClient(node);
  const { start, stop } = await recorder(node);
  const [ended, resumed] = [`${room}-ended`, `${room}-resumed`];
  for (const stream of [ended, resumed]) {
    await start(stream);
    await broadcast(node, stream);
    await library.ask("DELETE", `/v1/assets/${(await playing(node, stream, 2)).asset.id}`);
  }
  // Files reach the library in order, so the first has had its turn when the second is there.
  await stop(ended);
  await broadcast(node, resumed);
  await stop(resumed);

  const { id } = await until("the file that went on", async () => (await assetsOf(node, resumed))[0]);
  const { publication } = await library.prepared(id);
  assert.deepEqual(await assetsOf(node, ended), []);
  assert.equal(publication?.state, "stopped");
  assert.match(publication.fault.message, /begins with what was deleted/);
});

extended("a live plays as soon as it has ended, and its URLs still hold when the asset is ready", shared, async ({ room: stream }) => {
  const { node } = shared;
  const { start, stop } = await recorder(node);
  await start(stream, { names: "{streamId}" });
  await broadcast(node, stream);
  const early = await playing(node, stream, 2);
  assert.equal(early.asset.state, "uploading");
  await assertShakaPlays(early.hls, early.duration);
  await stop(stream);
  const { asset, files } = await finished(node, stream);
  assert.deepEqual([asset.id, files], [early.asset.id, early.files]);
  assert.equal(await links(node, `${stream}.mp4`), 2);
  assert.deepEqual((await readdir(folderOf(node))).filter((name) => name.startsWith(stream)), []);
  assert.deepEqual((await recordingsOf(node, stream)).map(({ name }) => name), [`${stream}.mp4`]);
});

extended("an encoder that comes back extends the asset that plays already, which becomes ready once", shared, async ({ room: stream }) => {
  const { node } = shared;
  const { start, stop } = await recorder(node);
  await start(stream, { names: "{streamId}_a" });
  for (const seconds of [2, 4]) {
    await broadcast(node, stream);
    await playing(node, stream, seconds);
  }
  // Another size begins another file.
  await broadcast(node, stream, "192x108");
  const early = await playing(node, stream, 6.5);
  await stop(stream);
  const { asset, files, seconds } = await finished(node, stream);
  assertNear(seconds, await recordedSeconds(node, stream));
  assert.deepEqual(Object.keys(files), ["cover", "main"]);
  assert.equal(asset.info.video[0].width, 192);
  const library = new LibraryClient(node);
  assert.deepEqual([asset.id, files.main], [early.asset.id, early.files.main]);
  const { events } = await library.ask("GET", "/v1/events");
  assert.deepEqual(events.filter((event) => event.asset?.stream === stream).map(({ event }) => event), ["asset_created", "asset_ready"]);
});

extended("across changes of the coding, a clip and the replay have each cue once, at its frame", shared, async ({ room: stream, later }) => {
  const { node } = shared;
  const library = new LibraryClient(node);
  const { start, stop } = await recorder(node);
  await start(stream);
  await broadcast(node, stream, "160x90", { rate: 10, type: 5 });
  await broadcast(node, stream, "192x108", { rate: 25, type: 242, more: ["-ar", "48000", "-bf", "2"] });
  await broadcast(node, stream, "160x90", { rate: 50, type: 5 });
  const { id: replay } = (await playing(node, stream, 8.5)).asset;
  later(await publish(node, stream));
  const clip = await until("a clip", async () => (await library.send("POST", `/v1/streams/${stream}/clips`, { last: "1h" })).body.id);
  await stop(stream);

  const sent = [
    ...[0, 2.5].map((second) => ["cue-5-10", second]),
    ...[3, 4, 5].map((second) => ["cue-242-25", second]),
    ...[6, 6.5, 7, 7.5, 8, 8.5].map((second) => ["cue-5-50", second]),
  ];
  for (const id of [clip, replay]) {
    assert.equal((await library.prepared(id)).state, "ready");
    const cues = await cuesIn(library.url((await library.play(id)).mp4));
    assert.deepEqual(cues.map(([text]) => text), sent.map(([text]) => text));
    // Each piece's audio is a little longer than its video.
    for (const [index, [, second]] of cues.entries()) assertNear(second, sent[index][1], 0.3);
  }
});

extended("a recording of one file keeps its cues when its video is converted", shared, async ({ room: stream }) => {
  const library = new LibraryClient(shared.node);
  const { start, stop } = await recorder(shared.node);
  await start(stream);
  await broadcast(shared.node, stream, "160x90", { type: 242, more: ["-pix_fmt", "yuv444p"] });
  await stop(stream);

  const { id } = await until("the asset", async () => (await assetsOf(shared.node, stream))[0]);
  assert.equal((await library.prepared(id)).state, "ready");
  assert.ok((await fileIds(library, id)).main, "it is converted");
  const cues = await cuesIn(library.url((await library.play(id)).mp4));
  assert.deepEqual(cues.map(([text]) => text), Array(3).fill("cue-242-25"));
  for (const [index, [, second]] of cues.entries()) assertNear(second, index, 0.3);
});

extended("a live that an orchestration encrypts does not play before that", shared, async ({ room: stream }) => {
  const { node } = shared;
  const library = new LibraryClient(node);
  const steps = [{ kind: "adaptive", parameters: { encryption: {} } }];
  const { number } = await library.ask("POST", "/v1/orchestrations", { name: stream, steps, trigger: {} });
  const { start, stop } = await recorder(node);
  try {
    await start(stream, { names: "{streamId}" });
    await broadcast(node, stream);
    // The recorder waits 30 s for the encoder, in which other recordings play already.
    const first = await until("the recording to play", async () => library.play((await assetsOf(node, stream))[0].id), 120_000);
    assert.equal(first.mp4, undefined);
  } finally {
    await library.ask("DELETE", `/v1/orchestrations/${number}`);
    await stop(stream);
  }
});

scenario("the last seconds of a running recording become a clip", shared, async ({ room: stream, later }) => {
  const library = new LibraryClient(shared.node);
  const clip = (body) => library.send("POST", `/v1/streams/${stream}/clips`, body);
  assert.equal((await clip({ last: 2 })).status, 404);
  const { start, stop, client } = await recorder(shared.node);
  await start(stream);
  later(await publish(shared.node, stream));
  const recorded = await until("five seconds to be recorded", async () => {
    const { body } = await client.send("GET", `/live/${stream}/recorded/index.m3u8`);
    return body.match(/#EXTINF/g)?.length >= 5 && Date.parse(/DATE-TIME:(.*)/.exec(body)[1]);
  });
  assert.match((await clip({ from: recorded - 60_000, to: recorded - 30_000 })).body.detail, /span/);
  const { body } = await clip({ last: "1s", to: recorded + 3_500, asset: { name: "Goal" } });
  const asset = await library.prepared(body.id);
  const { duration, video, audio } = await ffprobe(library.url((await library.play(asset.id)).mp4));
  assert.deepEqual([asset.name, video.codec_name, audio.codec_name], ["Goal", "h264", "aac"]);
  assertNear(duration, 2, 0.3);

  const clipAs = async (asset) => (await clip({ last: "1s", to: recorded + 3_500, asset })).body;
  const draft = await library.prepared((await clipAs({ publish: "manual", encryption: {} })).id);
  assert.equal(draft.publication?.state, "pending");
  assert.equal((await client.send("GET", `/live/${stream}/recorded/index.m3u8`)).status, 200, "a clip withholds no recording");
  await library.ask("PUT", `/v1/assets/${draft.id}/publication`);
  assert.equal((await library.play(draft.id)).mp4, undefined);
  assert.match((await clipAs({ encryption: { key: "00".repeat(16) } })).detail, /asset\.encryption: a clip takes no key/);
  assert.match((await clipAs({ replaces: "AS_missing" })).detail, /replaces: there is no such asset/);
  await stop(stream);
});

scenario("time shift leaves out a recording while its asset is protected, and plays the next one", shared, async ({ room: stream, later }) => {
  const library = new LibraryClient(shared.node);
  const { start, stop, client } = await recorder(shared.node);
  const past = (name) => client.send("GET", `/live/${stream}/recorded/${name}`);
  const listed = async () => [...new Set(`${(await past("index.m3u8")).body}`.match(/\d{8}-\d{6}\.mp4/g))];
  await start(stream);
  later(await publish(shared.node, stream));
  await growing(shared.node, stream);
  await stop(stream);
  const path = `/v1/assets/${(await finished(shared.node, stream)).asset.id}`;
  const [file] = await listed();
  const statuses = async () => [(await past("index.m3u8")).status, (await past(file)).status];

  for (const [protect, release] of [
    [["DELETE", `${path}/publication`], ["PUT", `${path}/publication`]],
    [["PUT", `${path}/encryption`, {}], ["DELETE", `${path}/encryption`]],
    [["PUT", `${path}/review`, { verdict: "block" }], ["PUT", `${path}/review`, { verdict: "pass" }]],
  ]) {
    await library.ask(...protect);
    assert.deepEqual(await statuses(), [404, 404], protect[1]);
    await library.ask(...release);
    assert.deepEqual(await statuses(), [200, 200], release[1]);
  }

  const playlist = library.url((await library.play(path.split("/").at(-1))).hls);
  const ban = `/v1/streams/${stream}/ban`;
  await client.ask("PUT", ban, {});
  assert.deepEqual([await statuses(), (await fetch(playlist)).status], [[403, 403], 403], "a ban");
  const asset = path.split("/").at(-1);
  for (const [input, body] of [["rerun", { assets: [asset] }], ["failover", { slate: { asset } }]]) {
    const onAir = await backEnd(shared.node).send("PUT", `/v1/streams/${stream}-again/${input}`, body);
    assert.match(onAir.body.detail ?? `the ${input} is accepted`, /has a ban/);
  }
  await client.ask("DELETE", ban);
  assert.deepEqual([await statuses(), (await fetch(playlist)).status], [[200, 200], 200], "a lifted ban");
  later(await publish(shared.node, stream));

  const parameters = { renditions: [{ height: 90, speed: "fastest" }], picture: { watermarks: [{ text: "Course" }] } };
  await library.task({ input: { asset: path.split("/").at(-1) }, steps: [{ kind: "adaptive", parameters }] });
  await start(stream);
  const next = await until("the next recording", async () => (await listed()).length > 0 && listed());
  assert.deepEqual([next.includes(file), (await past(file)).status], [false, 404]);

  await library.ask("DELETE", path);
  assert.deepEqual([await listed(), (await past(file)).status], [next, 404], "its deletion lifts nothing");
  await stop(stream);

  const unprotected = (await finished(shared.node, stream)).asset.id;
  assert.equal((await past(next[0])).status, 200);
  await library.ask("DELETE", `/v1/assets/${unprotected}`);
  assert.deepEqual([await listed(), (await past(next[0])).status], [[], 404], "a deletion ends time shift");
  const clip = await library.send("POST", `/v1/streams/${stream}/clips`, { last: "10min" });
  assert.equal(clip.status, 404);
  const downloads = (await recordingsOf(shared.node, stream)).map(({ name }) => client.send("GET", `/v1/recordings/${name}`));
  assert.deepEqual((await Promise.all(downloads)).map(({ status }) => status), [404, 404], "and the back end's downloads");
});

extended("a recording gets no renditions or sprites that it would lose by going on", shared, async ({ room: stream, later }) => {
  const library = new LibraryClient(shared.node);
  const { start, stop } = await recorder(shared.node);
  await start(stream, { names: "{streamId}_a" });
  later(await publish(shared.node, stream));
  await growing(shared.node, `${stream}_a`);
  await start(stream, { names: "{streamId}_b" });
  const { id } = await until("the first piece", async () => (await assetsOf(shared.node, stream))[0]);
  const [file] = (await fileIds(library, id)).original;
  const parameters = { renditions: [{ height: 90, speed: "fastest" }], picture: { watermarks: [{ text: "Course" }] } };
  const steps = [{ kind: "adaptive", parameters }, { kind: "sprites" }, { kind: "snapshots", parameters: { at: [0] } }];
  const [renditions, sprites, snapshots] = (await library.task({ input: { file }, steps })).steps;
  for (const { fault } of [renditions, sprites]) assert.match(`${fault?.message}`, /the recording is not complete/);
  assert.match(`${snapshots.warnings}`, /lack the rest/);

  await growing(shared.node, `${stream}_b`);
  await stop(stream);
  await library.prepared(id);
  assert.equal((await library.task({ input: { asset: id }, steps })).state, "done");
});

extended("the recording of a room is an asset with the room's name", shared, async ({ room }) => {
  const { node } = shared;
  await new RoomServiceClient(node.http, KEY, SECRET).createRoom({ name: room });
  const { id, stream } = await goLive(node, room, { recording: {}, video: { width: 160, height: 90 } });
  await growing(node, stream, 4_000);
  await endMix(node, room);
  const { asset } = await finished(node, stream);
  assert.deepEqual([asset.source, asset.context, asset.name.split(" ")[0]], ["call", id, room]);
});

scenario("a host's URL of a recording ends with their removal or ban, and with the meeting", shared, async ({ room, later }) => {
  const { node } = shared;
  const rooms = new RoomServiceClient(node.http, KEY, SECRET);
  const grants = { roomAdmin: true };
  const enter = async (name, publish) => later(await PythonParticipant.join(node, room, name, { grants, publish }));
  const ask = async (name, ...request) => new LibraryClient(node, await joinToken(room, name, grants)).ask(...request);
  const hosts = ["ada", "bob", "cleo"];
  await Promise.all(hosts.map((name) => enter(name, name === "ada" ? ["microphone"] : [])));

  const egress = `/v1/rooms/${room}/egress`;
  const { id, stream } = await ask("ada", "POST", egress, { identity: "ada", transcode: false, recording: {}, onAir: false });
  await growing(node, stream, 2_000);
  await ask("ada", "DELETE", egress);
  await finished(node, stream);
  const urlOf = async (name) => (await ask(name, "GET", `/v1/rooms/${room}/recordings/${id}/play`)).parts[0].file;
  const urls = await Promise.all(hosts.map(urlOf));
  const statuses = () => Promise.all(urls.map(async (url) => (await fetch(new URL(url, node.http), { method: "HEAD" })).status));
  assert.deepEqual(await statuses(), [200, 200, 200]);

  await rooms.removeParticipant(room, "bob");
  assert.deepEqual(await statuses(), [200, 403, 200]);
  await ask("ada", "PATCH", `/v1/rooms/${room}/visitors/cleo`, { admitted: false });
  assert.deepEqual(await statuses(), [200, 403, 403]);

  // A host who returns gets a URL that works, and the old one stays closed.
  const validate = async () => fetch(`${node.http}/rtc/validate?access_token=${await joinToken(room, "bob", grants)}`);
  await until("a newer token to be good", async () => (await validate()).ok);
  await enter("bob");
  urls.push(await urlOf("bob"));
  assert.deepEqual(await statuses(), [200, 403, 403, 200]);

  await rooms.deleteRoom(room);
  await enter("ada");
  assert.deepEqual(await statuses(), [403, 403, 403, 403]);
});

scenario("the piece of a killed node joins those of its successor in the right place", shared, async ({ room: stream, later }) => {
  const cluster = later(await Cluster.start(3, () => ({ env: ENABLED })));
  const [first, second] = [cluster.nodes.get(3), cluster.nodes.get(1)];
  const { start, stop } = await recorder(second);
  await start(stream, { names: "{streamId}_a" });
  later(await publish(first, stream));
  await growing(first, stream);
  await until("another node to have it too", async () => mirrored(cluster));
  await first.end("SIGKILL");
  later(await publish(second, stream));
  await growing(second, stream);
  await start(stream, { names: "{streamId}_b" });
  const [{ id }] = await until("the successor's piece", async () => (await assetsOf(second, stream)).length > 0 && assetsOf(second, stream));
  const pieces = async () => (await new LibraryClient(second).ask("GET", `/v1/assets/${id}/files`)).files.sort((a, b) => a.at - b.at);
  await until("the killed node's piece, from its mirror", async () => (await pieces()).length === 2);
  const sizes = (await recordingsOf(second, `${stream}_a`)).sort((a, b) => a.began_s - b.began_s).map(({ bytes }) => bytes);
  await first.spawn();
  const waiting = async () => [...(await readdir(folderOf(first))).filter((name) => name.startsWith(stream)), ...(await readdir(join(first.data, "data/recorded")))];
  await until("the killed node to deliver its own version", async () => (await waiting()).length === 0);
  assert.deepEqual((await pieces()).map((piece) => piece.bytes), sizes);
  await growing(second, `${stream}_b`);
  await stop(stream);
  const { asset, seconds } = await finished(second, stream);
  assert.equal(asset.id, id);
  assertNear(seconds, await recordedSeconds(second, stream), 1);
});

extended("a recording by a rule stays one asset across a restart of its node", shared, async ({ room: stream, later }) => {
  const node = await StoaNode.start({ env: ENABLED, config: `live.outputs = [{ streams = "*", record = true }]` });
  later({ close: () => node.stop() });
  later(await publish(node, stream));
  await growing(node, stream);
  await node.end("SIGTERM");
  await node.spawn();
  await until("the first piece", async () => (await assetsOf(node, stream))[0]);
  await broadcast(node, stream);
  await until("the recording to be over", async () => (await recordingsOf(node, stream)).length === 2, 120_000);
  assertNear((await finished(node, stream)).seconds, await recordedSeconds(node, stream));
});

scenario("switched off, recordings stay out of the library and take no more space", shared, async ({ room: stream, later }) => {
  const node = await StoaNode.start({ env: { ...OPEN_STREAMS, STOA_LIBRARY__RECORDINGS__ENABLED: "false" } });
  later({ close: () => node.stop() });
  const { start, stop } = await recorder(node);
  await start(stream, { names: "{streamId}" });
  later(await publish(node, stream));
  await growing(node, stream, 10_000);
  await stop(stream);
  await until("the file to have one name", async () => (await links(node, `${stream}.mp4`)) === 1);
  assert.deepEqual(await assetsOf(node, stream), []);
});
