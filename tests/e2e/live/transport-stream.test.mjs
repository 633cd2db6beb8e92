// MPEG-TS from ffmpeg and GStreamer, damaged on its way, and pulled by HLS.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";

import { OPEN_STREAMS } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { amplitudes } from "./kit/media-file.mjs";
import { ask } from "./kit/platform.mjs";
import { isLive, newFfmpeg, push } from "./kit/stream.mjs";

const run = promisify(execFile);
const shared = stage({
  node: { env: { ...OPEN_STREAMS, STOA_LIVE__PULL_PRIVATE_NETWORKS: "true", STOA_EGRESS__PRIVATE_NETWORKS: "true" } },
});
const flv = (stream) => `${shared.node.http}/live/${stream}.flv`;

const PACKET_BYTES = 188;
/** Every film has this length, at 25 frames a second with a key frame every 10. */
const SECONDS = 2;
const X264 = ["-c:v", "libx264", "-preset", "veryfast"];

const byFfmpeg =
  (coder, more = []) =>
  (file) =>
    push(file, { size: "160x120", seconds: SECONDS, pace: [], format: "mpegts", coder, more: ["-g", "10", ...more] })
      .ended;

/** GStreamer's muxer, with frames from ffmpeg. */
async function byGstreamer(file) {
  await byFfmpeg(X264)(`${file}.in`);
  const tracks = "in. ! video/x-h264 ! queue ! h264parse ! mux. in. ! audio/mpeg ! queue ! aacparse ! mux.";
  await run(
    "gst-launch-1.0",
    `-q filesrc location=${file}.in ! tsdemux name=in mpegtsmux name=mux ! filesink location=${file} ${tracks}`.split(
      " ",
    ),
  );
}

/** Loses a packet of frame 14, repeats one of frame 22, and cuts one of frame 34 short. */
function damage(bytes) {
  const packets = Array.from({ length: bytes.length / PACKET_BYTES }, (_, at) =>
    bytes.subarray(at * PACKET_BYTES, (at + 1) * PACKET_BYTES),
  );
  const payloadOf = (packet) => packet.subarray(packet[3] & 0x20 ? 5 + packet[4] : 4);
  const beginsFrame = (packet) => packet[1] & 0x40 && payloadOf(packet).toString("hex", 0, 4) === "000001e0";
  const frames = packets.filter(beginsFrame);
  const damaged = new Map([
    [frames[14], []],
    [frames[22], [frames[22], frames[22]]],
    [frames[34], [frames[34].subarray(0, 100)]],
  ]);
  return Buffer.concat(packets.flatMap((packet) => damaged.get(packet) ?? [packet]));
}

/** Makes a film, and has the node pull it as every segment of an endless playlist. Returns the intact file. */
async function pull({ room, later }, make, change = (bytes) => bytes) {
  const folder = await mkdtemp(join(tmpdir(), "stoa-ts-"));
  later({ close: () => rm(folder, { recursive: true, force: true }) });
  const file = join(folder, "film.ts");
  await make(file);
  const segment = change(await readFile(file));

  let sequence = 0;
  const playlist = () =>
    `#EXTM3U\n#EXT-X-TARGETDURATION:${SECONDS}\n#EXT-X-MEDIA-SEQUENCE:${sequence++}\n#EXTINF:${SECONDS},\nfilm.ts\n`;
  const server = createServer((request, answer) => answer.end(request.url.endsWith(".ts") ? segment : playlist()));
  later({ close: async () => server.close() });
  await once(server.listen(0, "127.0.0.1"), "listening");

  const source = `http://127.0.0.1:${server.address().port}/film.m3u8`;
  const headers = {
    authorization: `Bearer ${await token({ roomRecord: true }, { identity: "backend" })}`,
    "content-type": "application/json",
  };
  const created = await fetch(`${shared.node.http}/v1/streams`, {
    method: "POST",
    headers,
    body: JSON.stringify({ stream: room, source }),
  });
  assert.equal(created.status, 201);
  later({ close: () => fetch(`${shared.node.http}/v1/streams/${room}`, { method: "DELETE", headers }) });
  await isLive(shared.node, room);
  return file;
}

/** The checksums of the first decoded pictures. */
async function pictures(input, count) {
  const args = [
    "-v",
    "error",
    "-analyzeduration",
    "500000",
    "-i",
    input,
    "-an",
    "-frames:v",
    `${count}`,
    "-fps_mode",
    "passthrough",
    "-f",
    "framemd5",
    "-",
  ];
  return (await run(newFfmpeg(), args)).stdout.match(/\b[0-9a-f]{32}$/gm);
}

/** Asserts that a viewer gets only pictures of the film, bit for bit. Returns their numbers. */
async function assertIntact(stream, file, count) {
  const [originals, seen] = await Promise.all([pictures(file, SECONDS * 25), pictures(flv(stream), count)]);
  const numbers = seen.map((checksum) => originals.indexOf(checksum));
  assert.equal(numbers.length, count);
  assert.ok(!numbers.includes(-1), `a picture is damaged: ${numbers}`);
  return numbers;
}

const faultsOf = async (stream) =>
  JSON.stringify(
    (await ask(shared.node, "GET", "/v1/streams")).body.lives.find((live) => live.stream === stream).faults ?? [],
  );
const reports = (stream, pattern) => until(`the fault ${pattern}`, async () => pattern.test(await faultsOf(stream)));

async function counted(name) {
  const metrics = await (await fetch(`${shared.node.http}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\d+)$`, "m").exec(metrics)[1]);
}

const DAMAGED = [
  [scenario, "H.264 with B-frames", byFfmpeg(X264)],
  [extended, "H.264 with open GOPs", byFfmpeg([...X264, "-x264-params", "open-gop=1:b-adapt=0"])],
  [extended, "HEVC", byFfmpeg(["-c:v", "libx265", "-preset", "ultrafast", "-x265-params", "log-level=error"])],
  [extended, "GStreamer's H.264", byGstreamer],
];
for (const [kind, name, make] of DAMAGED) {
  kind(
    `of ${name} that loses packets, viewers get only intact pictures, and the loss is reported`,
    shared,
    async (context) => {
      const counters = ["stoa_ts_gaps_total", "stoa_ts_duplicates_total", "stoa_ts_frames_dropped_total"];
      const before = await Promise.all(counters.map(counted));
      const file = await pull(context, make, damage);

      // At most 24 frames in a row are undamaged.
      await assertIntact(context.room, file, 30);
      await reports(context.room, /packets of the transport stream are lost/);
      for (const [at, counter] of counters.entries()) assert.ok((await counted(counter)) > before[at], counter);
    },
  );
}

extended("every picture arrives although the clock wraps within the film", shared, async (context) => {
  // ffmpeg begins 1.4 s after the offset, and 33 bits last for 95443.7 s.
  const file = await pull(context, byFfmpeg(X264, ["-output_ts_offset", "95441.3"]));
  const numbers = await assertIntact(context.room, file, 60);

  assert.deepEqual(
    numbers,
    numbers.map((_, at) => (numbers[0] + at) % (SECONDS * 25)),
  );
  assert.equal(await faultsOf(context.room), "[]");
});

extended("video with recovery points and no IDR picture plays", shared, async (context) => {
  const withoutFirstFrames = (bytes) => bytes.subarray(PACKET_BYTES * Math.floor(bytes.length / PACKET_BYTES / 4));
  const file = await pull(context, byFfmpeg([...X264, "-x264-params", "open-gop=1:b-adapt=0"]), withoutFirstFrames);
  await assertIntact(context.room, file, 10);
});

extended("MP2 is heard as AAC", shared, async (context) => {
  await pull(context, byFfmpeg(X264, ["-c:a", "mp2"]));
  const [tone, other] = await amplitudes(["-t", "2", "-i", flv(context.room)], [440, 700]);
  assert.ok(tone > 0.05 && other < 0.02, `${tone} and ${other}`);
});

extended("a track that cannot be carried is named, and the other goes on", shared, async (context) => {
  const file = await pull(context, byFfmpeg(X264, ["-c:a", "ac3"]));
  await reports(context.room, /the audio is dropped: it is AC-3/);
  await assertIntact(context.room, file, 10);
});
