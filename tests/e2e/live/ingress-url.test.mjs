// An ingress that pulls from a URL, made with LiveKit's server SDK.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { basename, join } from "node:path";
import { promisify } from "node:util";

import { IngressState_Status as Status } from "@livekit/protocol";
import { IngressClient, IngressInput, RoomServiceClient } from "livekit-server-sdk";

import { KEY, OPEN_STREAMS, SECRET, StoaNode } from "../../harness/node.mjs";
import { PythonParticipant } from "../../harness/puppet.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";

const shared = stage({ node: { env: { ...OPEN_STREAMS, STOA_LIVE__PULL_PRIVATE_NETWORKS: "true" } } });

const STREAM = ["-c:v", "libx264", "-preset", "ultrafast", "-pix_fmt", "yuv420p", "-g", "15", "-c:a", "aac"];
/** As FFmpeg usually makes MP4 files: with B-frames, rare key frames, and the index at the end. */
const FILE = [
  "-c:v",
  "libx264",
  "-preset",
  "veryfast",
  "-pix_fmt",
  "yuv420p",
  "-g",
  "9999",
  "-sc_threshold",
  "0",
  "-c:a",
  "aac",
];
/** Filled up to 375 kB a second, so that two seconds are more than a node reads at once. */
const FILLED = ["-b:v", "3M", "-maxrate", "3M", "-bufsize", "200k", "-x264-params", "nal-hrd=vbr:filler=1"];
const CODING = {
  "show.m3u8": [...STREAM, "-hls_time", "1", "-hls_playlist_type", "vod"],
  "show.flv": STREAM,
  "show.mp4": FILE,
};

/** Serves so many seconds of video with a tone under one of those names. With `?ranges` it answers range requests. */
async function serveShow(room, name, seconds, more = []) {
  const folder = join(shared.node.data, room);
  await mkdir(folder);
  const inputs = ["testsrc2=size=160x90:rate=15", "sine=sample_rate=48000"].flatMap((source) => [
    "-f",
    "lavfi",
    "-i",
    `${source}:duration=${seconds}`,
  ]);
  await promisify(execFile)("ffmpeg", ["-v", "error", ...inputs, ...CODING[name], ...more, name], { cwd: folder });
  if (name === "show.mp4") await padMedia(join(folder, name));
  await writeFile(join(folder, "text.mp4"), "no video");

  const asked = [];
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://host");
    asked.push(basename(pathname));
    const bytes = await readFile(join(folder, basename(pathname))).catch(() => null);
    if (!bytes) return response.writeHead(404).end();
    if (!searchParams.has("ranges") || !request.headers.range)
      return response.writeHead(200, { "content-length": bytes.length }).end(bytes);
    const from = Number(/^bytes=(\d+)-$/.exec(request.headers.range)[1]);
    return response
      .writeHead(206, { "content-range": `bytes ${from}-${bytes.length - 1}/${bytes.length}` })
      .end(bytes.subarray(from));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return { url: `http://127.0.0.1:${server.address().port}`, asked, close: async () => server.close() };
}

/** Moves the index at the end of an MP4 file far away from the frames, as in a long one. */
async function padMedia(path) {
  const bytes = await readFile(path);
  const padding = Buffer.alloc(8 << 20);
  padding.writeUInt32BE(padding.length);
  padding.write("free", 4);
  const index = bytes.lastIndexOf("moov") - 4;
  await writeFile(path, Buffer.concat([bytes.subarray(0, index), padding, bytes.subarray(index)]));
}

const client = (node) => new IngressClient(node.http, KEY, SECRET);
const rooms = () => new RoomServiceClient(shared.node.http, KEY, SECRET);
const create = (node, room, url) =>
  client(node).createIngress(IngressInput.URL_INPUT, { url, roomName: room, participantIdentity: "show" });

function reaches(ingressId, status) {
  return until(`the ingress to be ${Status[status]}`, async () => {
    return (await client(shared.node).listIngress({ ingressId })).find(({ state }) => state.status === status);
  });
}

/** Has a participant see and hear a long show, until its ingress is deleted. */
async function watch(room, later, name) {
  const show = later(await serveShow(room, name, 40));
  const viewer = later(await PythonParticipant.join(shared.node, room, "viewer"));
  const { ingressId, url } = await create(shared.node, room, `${show.url}/${name}?sign=hush&ranges`);
  assert.equal(url, `${show.url}/***`);

  await until("the show to be seen and heard", async () => {
    const { camera, microphone } = (await viewer.received()).show ?? {};
    return camera?.frames > 0 && microphone?.energy > 0;
  });
  await client(shared.node).deleteIngress(ingressId);
  await viewer.event("participantDisconnected", ({ identity }) => identity === "show");
  assert.ok(!shared.node.log.join("\n").includes("hush"));
}

/** Plays a short show to its end, and returns what its server was asked for. */
async function play(room, later, name, { seconds = 2, query = "", more = [] }) {
  const show = later(await serveShow(room, name, seconds, more));
  const { ingressId } = await create(shared.node, room, `${show.url}/${name}${query}`);
  await reaches(ingressId, Status.ENDPOINT_COMPLETE);
  await until("the show to leave", async () => (await rooms().listParticipants(room)).length === 0);
  return show.asked;
}

scenario("a track that an ingress leaves out is a fault of its stream", shared, async ({ room, later }) => {
  const headers = { authorization: `Bearer ${await token({ roomRecord: true }, { identity: "backend" })}` };
  for (const [index, [name, coding, fault]] of [
    ["show.flv", ["-c:a", "adpcm_swf", "-ar", "22050"], /audio codec 0x1 is not supported/],
    ["show.mp4", ["-c:a", "alac"], /audio in alac cannot be played/],
  ].entries()) {
    const show = later(await serveShow(`${room}-${index}`, name, 20, coding));
    const { ingressId } = await create(shared.node, `${room}-${index}`, `${show.url}/${name}`);
    await until(`the fault of ${name}`, async () => {
      const { lives } = await (await fetch(`${shared.node.http}/v1/streams`, { headers })).json();
      return fault.test(lives.find(({ stream }) => stream === ingressId).faults);
    });
    await client(shared.node).deleteIngress(ingressId);
  }
});

scenario("a playlist is played once, from its first segment to its last", shared, async ({ room, later }) => {
  const asked = await play(room, later, "show.m3u8", { seconds: 6 });
  assert.deepEqual(asked, ["show.m3u8", ...[0, 1, 2, 3, 4, 5].map((index) => `show${index}.ts`)]);
  assert.equal((await rooms().listRooms([room])).length, 1, "the show has opened the room before it left");
});

extended("an MP4 file with B-frames is seen and heard from its only key frame on", shared, ({ room, later }) =>
  watch(room, later, "show.mp4"),
);

extended("an MP4 file takes a request for its head, its index and its frames", shared, async ({ room, later }) => {
  assert.deepEqual(await play(room, later, "show.mp4", { query: "?ranges", more: FILLED }), Array(3).fill("show.mp4"));
});

extended("a server without ranges sends an MP4 file twice", shared, async ({ room, later }) => {
  assert.deepEqual(await play(room, later, "show.mp4", { more: FILLED }), Array(2).fill("show.mp4"));
});

extended("a still picture of an FLV file without audio lasts its time", shared, async ({ room, later }) => {
  const began = performance.now();
  await play(room, later, "show.flv", { more: ["-an", "-vf", "setpts='PTS+gte(N,15)*12/TB'"] });
  assert.ok(performance.now() - began > 13_000);
});

extended("a playlist is seen and heard", shared, ({ room, later }) => watch(room, later, "show.m3u8"));

extended("an FLV file is seen and heard in real time", shared, ({ room, later }) => watch(room, later, "show.flv"));

extended(
  "a URL that cannot be had is an error, and one that cannot be pulled is refused",
  shared,
  async ({ room, later }) => {
    const show = later(await serveShow(room, "show.m3u8", 1));
    await assert.rejects(create(shared.node, room, `${show.url}/show.mkv`), /url: source is neither/);
    const { ingressId } = await create(shared.node, room, `${show.url}/absent.m3u8`);
    assert.match((await reaches(ingressId, Status.ENDPOINT_ERROR)).state.error, /cannot be reached/);
    const text = await create(shared.node, room, `${show.url}/text.mp4`);
    assert.match((await reaches(text.ingressId, Status.ENDPOINT_ERROR)).state.error, /no MP4/);

    const guarded = await StoaNode.start();
    later({ close: () => guarded.stop() });
    for (const name of ["show.m3u8", "show.mp4"]) {
      await assert.rejects(create(guarded, room, `${show.url}/${name}`), /private network/);
    }
  },
);
