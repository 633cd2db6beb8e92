// Egress: a room mixed by a worker, checked by ffprobe, driven by REST and by the public server SDK.

import { strict as assert } from "node:assert";
import { execFile, spawnSync } from "node:child_process";
import { mkdir, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { promisify } from "node:util";

import { EgressClient, EgressStatus, RoomServiceClient, StreamOutput, StreamProtocol } from "livekit-server-sdk";

import { Cluster } from "../../harness/cluster.mjs";
import { KEY, OPEN_STREAMS, SECRET } from "../../harness/node.mjs";
import { PythonParticipant } from "../../harness/puppet.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { joinToken, token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";
import { Platform } from "../../e2e/live/kit/platform.mjs";
import { colours, faults, probe as probeWhole } from "../../e2e/live/kit/stream.mjs";

const run = promisify(execFile);
/** How long an egress is watched for faults; `cargo xtask test --all` watches for longer. */
const WATCH_S = Number(process.env.WATCH_S ?? 15);

const shared = stage({
  chromium: true,
  node: async (shared) => {
    shared.webhooks = await Webhooks.listen();
    return { config: `[webhook]\nurls = ["${shared.webhooks.url}"]\napi_key = "${KEY}"\n`, env: { ...OPEN_STREAMS, STOA_EGRESS__PRIVATE_NETWORKS: "true" } };
  },
});

/** One request about a room's mixes, with a token that a client could have. */
async function bypass(room, method = "GET", body, { id = "", headers = {}, node = shared.node } = {}) {
  const token = await joinToken(room, "host", { roomRecord: true });
  const answer = await fetch(`${node.http}/v1/rooms/${room}/egress${id && `/${id}`}`, {
    method,
    headers: { authorization: `Bearer ${token}`, "content-type": "application/json", ...headers },
    body: body && JSON.stringify(body),
  });
  return { status: answer.status, tag: answer.headers.get("etag"), body: await answer.json() };
}

/** Begins an egress and waits until something comes out of it. */
async function goLive(room, spec = {}, node = shared.node) {
  const begun = await bypass(room, "POST", spec, { node });
  assert.equal(begun.status, 201, JSON.stringify(begun.body));
  await isLive(room, node);
  return begun.body;
}

const isLive = (room, node = shared.node) =>
  until("the mix to be live", async () => (await bypass(room, "GET", undefined, { node })).body.state === "live");

/** What ffprobe finds at an address within some seconds of stream: its tracks, and every packet's time. */
async function probe(url, seconds = 3) {
  const shown = "stream=codec_name,codec_type,width,height:packet=codec_type,dts_time";
  const args = ["-v", "error", "-read_intervals", `%+${seconds}`, "-show_entries", shown, "-of", "json", url];
  const { stdout, stderr } = await run("ffprobe", args, { timeout: 60_000, maxBuffer: 1 << 26 });
  assert.equal(stderr, "", "ffprobe complains");
  return JSON.parse(stdout);
}

/** Times of one kind of packets do not go back. */
function assertInOrder(packets, kind) {
  const times = packets.filter((packet) => packet.codec_type === kind).map((packet) => Number(packet.dts_time));
  assert.ok(times.length > 20, `${times.length} packets of ${kind}`);
  times.reduce((before, now) => (assert.ok(now >= before, `${kind}: ${now} after ${before}`), now));
}

scenario("a room is watched by FLV while participants talk in it", shared, async ({ room, later }) => {
  later(await shared.chromium.join(shared.node, room, "ana", { publish: ["camera", "microphone"] }));
  const { playback, stream } = await goLive(room, { layout: "grid", video: { width: 640, height: 360 } });
  assert.match(playback.flv, new RegExp(`/live/${stream}\\.flv$`));
  const { streams, packets } = await probe(playback.flv);
  const video = streams.find((one) => one.codec_type === "video");
  assert.deepEqual([video.codec_name, video.width, video.height], ["h264", 640, 360]);
  assert.equal(streams.find((one) => one.codec_type === "audio").codec_name, "aac");
  assertInOrder(packets, "video");
  assertInOrder(packets, "audio");
});

/** Publishes a red camera that moves a little, and a tone. Runs in the page. */
async function beRed(hertz) {
  const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 360 });
  const pen = canvas.getContext("2d");
  let frames = 0;
  setInterval(() => {
    pen.fillStyle = "rgb(200 30 30)";
    pen.fillRect(0, 0, 640, 360);
    pen.fillStyle = "#fff";
    pen.fillRect((frames += 4) % 640, 0, 8, 8);
  }, 40);
  const context = new AudioContext();
  const [tone, out] = [new OscillatorNode(context, { frequency: hertz }), context.createMediaStreamDestination()];
  tone.connect(out);
  tone.start();
  await window.room.localParticipant.publishTrack(canvas.captureStream(25).getVideoTracks()[0], { source: "camera" });
  await window.room.localParticipant.publishTrack(out.stream.getAudioTracks()[0], { source: "microphone" });
}

/** How loud a stream is around a frequency, in dB. */
async function loudness(url, hertz) {
  const band = `bandpass=f=${hertz}:width_type=h:w=40,bandpass=f=${hertz}:width_type=h:w=40,volumedetect`;
  const { stderr } = await run("ffmpeg", ["-hide_banner", "-i", url, "-vn", "-t", "3", "-af", band, "-f", "null", "-"]);
  return Number(/mean_volume: (\S+) dB/.exec(stderr)[1]);
}

extended("a browser and the Python SDK are in their boxes and heard, and the timestamps have no fault by any protocol", shared, async ({ room, later }) => {
  const ana = later(await shared.chromium.join(shared.node, room, "ana"));
  await ana.run(beRed, 1_000);
  later(await PythonParticipant.join(shared.node, room, "ben", { publish: ["camera", "microphone"] }));
  const half = (x, identity) => ({ x, y: 0, width: 5_000, height: 10_000, identity });
  const { playback } = await goLive(room, { boxes: [half(0, "ben"), half(5_000, "ana")], names: false, video: { width: 640, height: 360 } });
  const isGrey = ([red, green, blue]) => Math.max(red, green, blue) - Math.min(red, green, blue) < 20 && red > 90;
  const isRed = ([red, green, blue]) => red > 150 && green < 80 && blue < 80;
  await until("both to be in their boxes", async () => {
    const [left, right] = await colours(playback.flv);
    return isGrey(left) && isRed(right);
  });
  const [ours, theirs, nobodys] = await Promise.all([1_000, 440, 2_500].map((hertz) => loudness(playback.flv, hertz)));
  assert.ok(Math.min(ours, theirs) > nobodys + 20, `${ours}, ${theirs} and ${nobodys} dB`);
  const ways = [playback.rtmp, playback.flv, playback.hls];
  for (const [way, seen] of (await Promise.all(ways.map((url) => probeWhole(url, WATCH_S)))).entries()) {
    assert.ok(seen.video.length > 25 * WATCH_S, `${ways[way]}: ${seen.video.length} pictures`);
    assert.deepEqual([seen.log, faults(seen.video, 0.5), faults(seen.audio, 0.05)], [[], [], []], ways[way]);
  }
});

extended("an egress is changed while it runs, and who comes too late with a change is told", shared, async ({ room, later }) => {
  later(await shared.chromium.join(shared.node, room, "ana", { publish: ["camera"] }));
  const { id } = await goLive(room);
  const changed = await bypass(room, "PATCH", { layout: "speaker" }, { id, headers: { "if-match": '"1"' } });
  assert.deepEqual([changed.status, changed.tag, changed.body.spec.layout], [200, '"2"', "speaker"]);
  const late = await bypass(room, "PATCH", { layout: "grid" }, { id, headers: { "if-match": '"1"' } });
  assert.deepEqual([late.status, late.body.name], [412, "MixChanged"]);
  const twice = await bypass(room, "POST");
  assert.deepEqual([twice.status, twice.body.known_as], [409, 40000415]);
});

/** The widths of the frames that a player gets within some seconds. */
async function widths(url, seconds) {
  const args = ["-v", "error", "-select_streams", "v", "-read_intervals", `%+${seconds}`, "-show_entries", "frame=width", "-of", "json", url];
  const { stdout } = await run("ffprobe", args, { timeout: 60_000, maxBuffer: 1 << 26 });
  return [...new Set(JSON.parse(stdout).frames.map((frame) => frame.width))];
}

extended("an egress changes its size and rates under those who watch, at the same address", shared, async ({ room, later }) => {
  later(await shared.chromium.join(shared.node, room, "ana", { publish: ["camera", "microphone"] }));
  const { id, playback } = await goLive(room, { video: { width: 640, height: 360 } });
  const seen = widths(playback.flv, 12);
  const token = await joinToken(room, "host", { roomRecord: true });
  const watched = async () => (await (await fetch(`${shared.node.http}/v1/streams`, { headers: { authorization: `Bearer ${token}` } })).json()).lives[0].viewers;
  await until("ffprobe to watch", async () => (await watched()) === 1);
  const larger = { width: 1280, height: 720, fps: 20, kbps: 1500 };
  const changed = await bypass(room, "PATCH", { video: larger }, { id });
  assert.equal(changed.status, 200, JSON.stringify(changed.body));
  const playlist = async () => (await fetch(playback.hls.replace(".m3u8", "/index.m3u8"))).text();
  await until("players of HLS to be told", async () => /#EXT-X-DISCONTINUITY\n#EXT-X-MAP/.test(await playlist()));
  assert.deepEqual(await seen, [640, 1280]);
  const refused = await bypass(room, "PATCH", { audioOnly: true }, { id });
  assert.deepEqual([refused.status, refused.body.name], [400, "MixSpecInvalid"]);
});

extended("an image fills the background and a logo lies over it, and what cannot be shown is told", shared, async ({ room, later }) => {
  const folder = join(shared.node.data, "data", "images");
  await mkdir(folder, { recursive: true });
  const paint = (name, colour) => run("ffmpeg", ["-v", "error", "-y", "-f", "lavfi", "-i", `color=${colour}:size=320x180`, "-frames:v", "1", join(folder, name)]);
  await Promise.all([paint("lawn.jpg", "green"), paint("logo.png", "red"), writeFile(join(folder, "broken.png"), "\x89PNG", "latin1")]);
  later(await shared.chromium.join(shared.node, room, "ana", { publish: ["microphone"] }));
  // Whoever it is for does not come: nothing is seen but what lies around participants.
  const empty = { boxes: [{ width: 1_000, height: 1_000, identity: "nobody" }], video: { width: 640, height: 360 } };
  const { playback } = await goLive(room, { ...empty, backgroundImage: "lawn.jpg" });
  const shows = (is) => async () => (await colours(playback.flv)).every(is);
  const isGreen = ([red, green, blue]) => green > 90 && red < 60 && blue < 60;
  await until("the background", shows(isGreen));
  const change = async (body) => (await bypass(room, "PATCH", body)).body;
  await change({ logo: { image: "logo.png", size: 100 } });
  await until("a logo that covers nearly all of it", shows(([red, green, blue]) => red > 180 && green < 60 && blue < 60));
  await change({ logo: null });
  await until("the background again", shows(isGreen));
  const refused = await change({ backgroundImage: "nowhere.png" });
  assert.deepEqual([refused.name, refused.detail.includes("nowhere.png")], ["MixSpecInvalid", true]);
  await change({ backgroundImage: "broken.png" });
  await until("it to be told", async () => (await bypass(room)).body.missingImages?.[0] === "broken.png");
});

extended("an egress is encoded by OpenH264 for those who want no other", shared, async ({ room, later }) => {
  later(await shared.chromium.join(shared.node, room, "ana", { publish: ["camera", "microphone"] }));
  const { playback } = await goLive(room, { video: { width: 640, height: 360, encoder: "openh264" } });
  assertInOrder((await probe(playback.flv)).packets, "video");
});

scenario("a mixer that is killed is there again, under the same address", shared, async ({ room, later }) => {
  later(await shared.chromium.join(shared.node, room, "ana", { publish: ["camera", "microphone"] }));
  const running = () => spawnSync("pgrep", ["-P", `${shared.node.pid}`, "stoa-mixer"], { encoding: "utf8" }).stdout.split("\n").filter(Boolean);
  // Mixes of other scenarios outlive their rooms for a while.
  const others = running();
  const mixers = () => running().filter((pid) => !others.includes(pid));
  const { id, playback } = await goLive(room, { video: { width: 160, height: 90, fps: 10 } });
  const before = mixers();
  assert.equal(before.length, 1, "one process for one mix");
  process.kill(Number(before[0]), "SIGKILL");
  await until("another mixer", () => mixers().length === 1 && mixers()[0] !== before[0]);
  await isLive(room);
  assert.equal((await bypass(room)).body.id, id);
  assertInOrder((await probe(playback.flv)).packets, "audio");
});

extended("a room that goes live again within the hour has the same address", shared, async ({ room, later }) => {
  later(await shared.chromium.join(shared.node, room, "ana", { publish: ["microphone"] }));
  const first = await goLive(room, { audioOnly: true });
  const ended = await bypass(room, "DELETE");
  assert.deepEqual([ended.body.state, ended.body.reason], ["ended", "stopped"]);
  const second = await goLive(room, { audioOnly: true });
  assert.notEqual(second.id, first.id);
  assert.deepEqual(second.playback, first.playback);
});

scenario("the public server SDK starts, changes, lists and stops an egress, and its webhooks tell of it", shared, async ({ room, later }) => {
  later(await shared.chromium.join(shared.node, room, "ana", { publish: ["camera"] }));
  const egress = new EgressClient(shared.node.http, KEY, SECRET);
  const output = new StreamOutput({ protocol: StreamProtocol.RTMP, urls: [`rtmp://127.0.0.1:${shared.node.base + 11}/live/copy-${room}`] });
  const rooms = new RoomServiceClient(shared.node.http, KEY, SECRET);
  const [{ sid }] = await rooms.listRooms([room]);
  const { egressId, roomId } = await egress.startRoomCompositeEgress(room, { stream: output }, { layout: "grid" });
  assert.equal(roomId, sid);
  const status = async () => (await egress.listEgress({ roomName: room }))[0].status;
  await until("the egress to be active", async () => (await status()) === EgressStatus.EGRESS_ACTIVE);
  assert.equal((await egress.updateLayout(egressId, "speaker")).request.value.layout, "speaker");
  assert.equal((await egress.updateStream(egressId, ["rtmp://127.0.0.1:1/live/x"])).streamResults.length, 2);
  assert.equal((await egress.stopEgress(egressId)).status, EgressStatus.EGRESS_COMPLETE);
  const announced = (name) => until(`the webhook ${name}`, () => shared.webhooks.of(name).find((event) => event.egressInfo.egressId === egressId)?.egressInfo);
  for (const name of ["egress_started", "egress_updated"]) assert.equal((await announced(name)).roomId, sid);

  // A later room of the same name is not the egress's.
  await rooms.deleteRoom(room);
  await rooms.createRoom({ name: room });
  const [listed] = await egress.listEgress({ egressId });
  assert.deepEqual(listed, await announced("egress_ended"));
  assert.deepEqual([listed.roomId, listed.result.value.info], [sid, listed.streamResults]);
});

scenario("a show keeps one connection to its platform while speakers come and go, and outlives its node at the same addresses", shared, async ({ room, later }) => {
  const cluster = later(await Cluster.start(3, () => ({ sections: "[egress]\nprivate_networks = true" })));
  const [first, ...others] = cluster.all;
  const platform = later((await Platform.at("key")).listen());
  const speak = async (node, name) => later(await shared.chromium.join(node, room, name, { publish: ["microphone"] }));
  const hangUp = ({ page }) => page.evaluate(() => window.room.disconnect());
  const ana = await speak(first, "ana");
  const spec = { video: { width: 160, height: 90, fps: 10 }, recording: {}, targets: [platform.url] };
  const { id, stream, playback } = await goLive(room, spec, first);
  const show = async (node) => (await bypass(room, "GET", undefined, { node })).body;
  assert.equal((await show(first)).node, 1, "it starts where people publish");

  // The mixer's node has no speaker for most of 12 s.
  const isPushedFor = (seconds) => until(`${seconds} s at the platform`, () => platform.broadcasts.flat().length >= 10 * seconds);
  await isPushedFor(1);
  const bob = await speak(others[0], "bob");
  await hangUp(ana);
  await isPushedFor(6);
  await speak(others[1], "ana");
  await hangUp(bob);
  await isPushedFor(12);
  assert.deepEqual([platform.broadcasts.length, platform.ended, (await show(first)).node], [1, 0, 1]);

  /** What a viewer sees whom a balancer sends to this node with the address from the beginning. */
  const watch = (node, seconds) => probe(playback.flv.replace(first.http, node.http), seconds);
  const allServe = (nodes) => Promise.all(nodes.map(async (node) => assertInOrder((await watch(node)).packets, "audio")));
  const staying = watch(others[0], 15);
  await allServe(cluster.all);
  assert.equal(await Promise.race([staying, "still watching"]), "still watching");
  await first.end("SIGKILL");
  const killedAt = performance.now();
  const there = await until("another node to send it", async () => {
    const shown = await show(others[0]);
    return shown.state === "live" && shown.node !== 1 && shown;
  });
  console.log(`a killed node's mix was live at another after ${((performance.now() - killedAt) / 1000).toFixed(1)} s`);
  assert.deepEqual([there.id, there.stream], [id, stream]);
  await allServe(others);
  const seen = (await staying).packets;
  assertInOrder(seen, "audio");
  assert.ok(seen.at(-1).dts_time - seen[0].dts_time > 14, "who watched at another node stayed");

  assert.equal((await bypass(room, "DELETE", undefined, { node: others[0] })).status, 200);
  const [, file] = await until("both parts of the recording to be known", async () => {
    const { files } = await show(others[0]);
    return files?.length === 2 && files;
  });
  assert.equal(file.location, `${cluster.nodes.get(there.node).http}/v1/recordings/${file.name}`);
  const authorization = `Bearer ${await token({ roomRecord: true }, { identity: "recorder" })}`;
  assert.equal((await fetch(file.location, { headers: { authorization } })).status, 200);
});
