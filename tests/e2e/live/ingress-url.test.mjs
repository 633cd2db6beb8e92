// An ingress that pulls from a URL, made with LiveKit's server SDK.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { basename, join } from "node:path";
import { promisify } from "node:util";

import { IngressState_Status as Status } from "@livekit/protocol";
import { IngressClient, IngressInput } from "livekit-server-sdk";

import { KEY, SECRET, StoaNode } from "../../harness/node.mjs";
import { PythonParticipant } from "../../harness/puppet.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const shared = stage();

/**
 * Serves six seconds of video with a tone, as `show.m3u8`, `show.flv` and `show.mp4`. The MP4 file is as FFmpeg usually
 * makes them: with B-frames, one key frame, and its index at the end. With `?ranges` the server answers range requests.
 */
async function serveShow(room) {
  const folder = join(shared.node.data, room);
  await mkdir(folder);
  const inputs = ["-f", "lavfi", "-i", "testsrc2=size=160x90:rate=15:duration=6", "-f", "lavfi", "-i", "sine=sample_rate=48000:duration=6"];
  const codecs = ["-c:v", "libx264", "-preset", "ultrafast", "-pix_fmt", "yuv420p", "-g", "15", "-c:a", "aac"];
  const hls = [...codecs, "-hls_time", "1", "-hls_playlist_type", "vod", "show.m3u8"];
  const mp4 = ["-c:v", "libx264", "-preset", "veryfast", "-pix_fmt", "yuv420p", "-c:a", "aac", "show.mp4"];
  await promisify(execFile)("ffmpeg", ["-v", "error", ...inputs, ...hls, ...codecs, "show.flv", ...mp4], { cwd: folder });
  await padMedia(join(folder, "show.mp4"));
  await writeFile(join(folder, "text.mp4"), "no video");

  const asked = [];
  const server = createServer(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url, "http://host");
    const name = basename(pathname);
    asked.push(name);
    const bytes = await readFile(join(folder, name)).catch(() => null);
    if (!bytes) return response.writeHead(404).end();
    if (!searchParams.has("ranges")) return response.writeHead(200, { "content-length": bytes.length }).end(bytes);
    const from = Number(/^bytes=(\d+)-$/.exec(request.headers.range)[1]);
    return response.writeHead(206, { "content-range": `bytes ${from}-${bytes.length - 1}/${bytes.length}` }).end(bytes.subarray(from));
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
const create = (node, room, url) => client(node).createIngress(IngressInput.URL_INPUT, { url, roomName: room, participantIdentity: "show" });

function reaches(ingressId, status) {
  return until(`the ingress to be ${Status[status]}`, async () => {
    return (await client(shared.node).listIngress({ ingressId })).find(({ state }) => state.status === status);
  });
}

/** Has a participant see and hear a file of the show, until it leaves by itself. */
async function watch(room, later, name, query = "") {
  const show = later(await serveShow(room));
  const viewer = later(await PythonParticipant.join(shared.node, room, "viewer"));
  const { ingressId, url } = await create(shared.node, room, `${show.url}/${name}?sign=hush${query}`);
  assert.equal(url, `${show.url}/***`);

  await until("the show to be seen and heard", async () => {
    const { camera, microphone } = (await viewer.received()).show ?? {};
    return camera?.frames > 0 && microphone?.energy > 0;
  });
  await reaches(ingressId, Status.ENDPOINT_COMPLETE);
  await viewer.event("participantDisconnected", ({ identity }) => identity === "show");
  assert.ok(!shared.node.log.join("\n").includes("hush"));
  return show.asked;
}

scenario("a playlist is played into the room once, from its first segment to its last", shared, async ({ room, later }) => {
  const asked = await watch(room, later, "show.m3u8");
  assert.deepEqual(asked, ["show.m3u8", ...[0, 1, 2, 3, 4, 5].map((index) => `show${index}.ts`)]);
});

scenario("an MP4 file is played from its only key frame on, with a request for its index and one for its frames", shared, async ({ room, later }) => {
  assert.deepEqual(await watch(room, later, "show.mp4", "&ranges"), Array(3).fill("show.mp4"));
});

extended("an MP4 file is also played from a server without ranges", shared, async ({ room, later }) => {
  assert.deepEqual(await watch(room, later, "show.mp4"), Array(2).fill("show.mp4"));
});

extended("an FLV file is played in real time", shared, async ({ room, later }) => {
  assert.deepEqual(await watch(room, later, "show.flv"), ["show.flv"]);
});

extended("a URL that cannot be had is an error, and one that cannot be pulled is refused", shared, async ({ room, later }) => {
  const show = later(await serveShow(room));
  await assert.rejects(create(shared.node, room, `${show.url}/show.mkv`), /url: source is neither/);
  const { ingressId } = await create(shared.node, room, `${show.url}/absent.m3u8`);
  assert.match((await reaches(ingressId, Status.ENDPOINT_ERROR)).state.error, /cannot be reached/);
  const text = await create(shared.node, room, `${show.url}/text.mp4`);
  assert.match((await reaches(text.ingressId, Status.ENDPOINT_ERROR)).state.error, /no MP4/);

  const guarded = await StoaNode.start({ dev: false, env: { STOA_KEYS: `${KEY}: ${SECRET}` } });
  later({ close: () => guarded.stop() });
  for (const name of ["show.m3u8", "show.mp4"]) {
    await assert.rejects(create(guarded, room, `${show.url}/${name}`), /private network/);
  }
});
