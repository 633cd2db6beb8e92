// What a node transcodes: video for WHEP viewers, and the audio of cameras for everybody.

import { strict as assert } from "node:assert";
import { spawnSync } from "node:child_process";
import { once } from "node:events";
import { mkdtemp, readFile, rm } from "node:fs/promises";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";

import { Balancer } from "../../harness/balancer.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { OPEN_STREAMS, STOA, StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { grows, until } from "../../harness/wait.mjs";
import { amplitudes } from "./kit/media-file.mjs";
import { camera, faults, isLive, newFfmpeg, probe, push } from "./kit/stream.mjs";
import { Viewer } from "./kit/viewer.mjs";

const shared = stage({
  chromium: true,
  node: {
    env: { ...OPEN_STREAMS, STOA_LIVE__PULL_PRIVATE_NETWORKS: "true" },
    config: "[live]\nwhep_transcoders = 1\n",
  },
});

const FPS = 25;
const B_FRAMES = ["-c:v", "libx264", "-preset", "ultrafast", "-bf", "2"];
const ALAW = ["-c:a", "pcm_alaw", "-ar", "8000"];
const MP3 = ["-c:a", "libmp3lame", "-ar", "44100"];
/** The amplitude of FFmpeg's sine. */
const TONE_LEVEL = 1 / 8;

const rtmp = (stream, node = shared.node) => `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`;
const send = (url, options) => push(url, { size: "160x120", fps: FPS, ...options });
const watch = (stream, node = shared.node) => Viewer.start(shared.chromium, `${node.http}/whep/live/${stream}`);
const leave = (viewer) => fetch(viewer.answer.place, { method: "DELETE" });
const framesGrow = (viewer) => grows("frames by WHEP", async () => (await viewer.received()).frames, 30);

async function ask(method, path, body, node = shared.node) {
  const headers = { authorization: `Bearer ${await token({ roomRecord: true })}`, "content-type": "application/json" };
  return fetch(`${node.http}/v1${path}`, { method, headers, body: body && JSON.stringify(body) });
}

async function faultsOf(stream, node = shared.node) {
  const { lives } = await (await ask("GET", "/streams", undefined, node)).json();
  return lives.find((live) => live.stream === stream).faults?.join() ?? "";
}

/** The ids of a node's mixers that were started for `mode`. */
function mixers(mode, node = shared.node) {
  const { stdout } = spawnSync("pgrep", ["-P", `${node.pid}`, "-f", `stoa-mixer ${mode}`], { encoding: "utf8" });
  return stdout.split("\n").filter(Boolean).map(Number);
}

const noMixers = (mode) => until(`no ${mode} transcoder to run`, () => mixers(mode).length === 0);

async function folder(later) {
  const path = await mkdtemp(join(tmpdir(), "stoa-transcoding-"));
  later({ close: () => rm(path, { recursive: true, force: true }) });
  return path;
}

/** Waits for 50 frames that are decoded at the source's rate, by the browser's clock. */
function followsSourceRate(viewer) {
  const sample = () =>
    viewer.page.evaluate(async () => {
      const reports = [...(await window.peer.getStats()).values()];
      const { framesDecoded, timestamp } = reports.find(({ type, kind }) => type === "inbound-rtp" && kind === "video");
      return { frames: framesDecoded, seconds: timestamp / 1000 };
    });
  const samples = [];
  return until("frames to be decoded at the source's rate", async () => {
    const now = await sample();
    samples.push(now);
    const then = samples.findLast(({ frames }) => now.frames - frames >= 50);
    const rate = then && (now.frames - then.frames) / (now.seconds - then.seconds);
    assert.ok(Math.abs(rate - FPS) < 2, `${rate} frames a second`);
    return true;
  });
}

/** Waits until the loudest tone that a WHEP viewer hears is of 440 Hz. */
async function hearsTone(viewer) {
  assert.equal(viewer.answer.status, 201, JSON.stringify(viewer.answer));
  await viewer.page.evaluate(() => {
    const context = new AudioContext();
    window.analyser = new AnalyserNode(context, { fftSize: 4096 });
    context.createMediaStreamSource(document.querySelector("video").srcObject).connect(window.analyser);
  });
  const loudest = () => {
    const { analyser } = window;
    const levels = new Float32Array(analyser.frequencyBinCount);
    analyser.getFloatFrequencyData(levels);
    return (levels.indexOf(Math.max(...levels)) * analyser.context.sampleRate) / analyser.fftSize;
  };
  await until("the tone by WHEP", async () => Math.abs((await viewer.page.evaluate(loudest)) - 440) < 15);
}

/** The tone is in what FFmpeg reads with the arguments `input`, as loud as it was sent. */
async function assertTone(input) {
  const [level, other] = await amplitudes([...input, "-t", "2"], [440, 660]);
  assert.ok(Math.abs(level - TONE_LEVEL) < 0.025 && other < 0.01, `${level} and ${other} in ${input.at(-1)}`);
}

/** Records what `start` begins to publish as `stream`, and finds its tone in HLS, by WHEP and in one recording. */
async function isHeardEverywhere(stream, later, start, node = shared.node) {
  assert.equal((await ask("PUT", `/streams/${stream}/recording`, {}, node)).status, 201);
  await start();
  await isLive(node, stream);

  const hls = `${node.http}/live/${stream}.m3u8`;
  const inHls = until("a playlist", async () => (await fetch(hls)).ok).then(() => assertTone(["-i", hls]));
  await Promise.all([inHls, watch(stream, node).then(later).then(hearsTone)]);
  assert.equal(await faultsOf(stream, node), "");

  assert.equal((await ask("DELETE", `/streams/${stream}/recording`, undefined, node)).status, 204);
  const recordings = await until("the recording", async () => {
    const { recordings } = await (await ask("GET", `/recordings?prefix=${stream}`, undefined, node)).json();
    return recordings.length > 0 && recordings;
  });
  assert.equal(recordings.length, 1, JSON.stringify(recordings));
  const file = `${node.http}/v1/recordings/${recordings[0].name}`;
  const access = ["-headers", `Authorization: Bearer ${await token({ roomRecord: true })}\r\n`];
  await assertTone([...access, "-i", file]);

  const seen = await probe(file, 60, access);
  assert.deepEqual([seen.streams.map((one) => one.codec_name), faults(seen.audio, 0.2)], [["h264", "aac"], []]);
}

const pull = async (stream, source) => assert.equal((await ask("POST", "/streams", { stream, source })).status, 201);

/** The URL of a web server for the files in `path`. */
async function serve(path, later) {
  const server = createServer((request, answer) => {
    readFile(join(path, basename(request.url))).then(
      (file) => answer.end(file),
      () => answer.writeHead(404).end(),
    );
  });
  later({ close: async () => server.close() });
  await once(server.listen(0, "127.0.0.1"), "listening");
  return `http://127.0.0.1:${server.address().port}`;
}

/** The protocol by which the page `/watch` comes to play a stream. */
async function protocolOfPage(stream, later) {
  const page = await shared.chromium.open(`${shared.node.http}/watch/${stream}`);
  later({ page, identity: "page", close: () => page.close() });
  await until("the page to show video", () =>
    page.$eval("video", (video) => video.videoWidth > 0 && video.currentTime > 0),
  );
  return until("the page to name its protocol", () => page.$eval(".screen", (screen) => screen.dataset.way));
}

extended(
  "B-frames are transcoded for WHEP at the source's rate, once, and not for the page /watch",
  shared,
  async ({ room, later }) => {
    later(send(rtmp(room), { coder: B_FRAMES, more: MP3 }));
    await isLive(shared.node, room);
    assert.equal(await protocolOfPage(room, later), "flv");
    assert.deepEqual(mixers("pictures"), []);

    const viewers = [later(await watch(room)), later(await watch(room))];
    await Promise.all([followsSourceRate(viewers[0]), viewers[1].seesAndHears()]);
    assert.equal(mixers("pictures").length, 1);
  },
);

for (const [codec, more] of Object.entries({ "A-law": ALAW, "mu-law": ["-c:a", "pcm_mulaw", "-ar", "8000"], MP3 })) {
  (more === ALAW ? scenario : extended)(
    `${codec} by RTMP is heard in HLS, by WHEP and in the recording`,
    shared,
    ({ room, later }) => isHeardEverywhere(room, later, () => later(send(rtmp(room), { more }))),
  );
}

scenario(
  "a transcoder runs only while it is watched, within the limit, and again after it was killed",
  shared,
  async ({ room, later }) => {
    await noMixers("pictures");
    const other = `${room}-other`;
    // Its key frames are ten seconds apart.
    later(send(rtmp(room), { coder: B_FRAMES, more: ["-g", "250"] }));
    later(send(rtmp(other), { coder: B_FRAMES }));
    for (const stream of [room, other]) await isLive(shared.node, stream);

    const viewer = later(await watch(room));
    await viewer.seesAndHears();
    assert.deepEqual(later(await watch(other)).answer, { status: 501, name: "UnsupportedRequest" });
    assert.match(await faultsOf(other), /as many streams as it may/);

    for (const signal of ["SIGKILL", "SIGSTOP"]) {
      const [mixer] = mixers("pictures");
      process.kill(mixer, signal);
      await until("another transcoder", () => mixers("pictures").length === 1 && mixers("pictures")[0] !== mixer);
      await framesGrow(viewer);
    }

    await leave(viewer);
    await noMixers("pictures");
    await later(await watch(other)).seesAndHears();
    assert.equal(await faultsOf(other), "");
  },
);

extended(
  "a WHEP viewer stays through late B-frames, another size, and video that needs no transcoding",
  shared,
  async ({ room, later }) => {
    await noMixers("pictures");
    // The same parameter sets as the next encoder's, but no B-frame.
    let encoder = later(send(rtmp(room), { coder: B_FRAMES, more: ["-force_key_frames", "expr:1"] }));
    await isLive(shared.node, room);
    const viewer = later(await watch(room));
    await viewer.seesAndHears();
    assert.deepEqual(mixers("pictures"), []);

    for (const [options, width, transcoders] of [
      [{ coder: B_FRAMES }, 160, 1],
      [{ coder: B_FRAMES, size: "320x180" }, 320, 1],
      [{ size: "240x160" }, 240, 0],
    ]) {
      await encoder.close("SIGKILL");
      encoder = later(send(rtmp(room), options));
      await until(`${transcoders} transcoders`, () => mixers("pictures").length === transcoders);
      await until(`a width of ${width}`, async () => (await viewer.received()).width === width);
      await followsSourceRate(viewer);
    }
  },
);

const ENHANCED = {
  HEVC: ["-c:v", "libx265", "-preset", "ultrafast", "-x265-params", "log-level=error"],
  AV1: ["-c:v", "libaom-av1", "-usage", "realtime", "-cpu-used", "8"],
};

for (const [codec, coder] of Object.entries(ENHANCED)) {
  extended(`${codec} is seen by WHEP and on the page /watch`, shared, async ({ room, later }) => {
    await noMixers("pictures");
    later(send(rtmp(room), { program: newFfmpeg(), coder }));
    await isLive(shared.node, room);
    await protocolOfPage(room, later);

    const viewer = later(await watch(room));
    await viewer.seesAndHears();
    await followsSourceRate(viewer);
  });
}

for (const audio of ["alaw", "mulaw", "mp2", "mp3"]) {
  extended(`a camera's ${audio} by RTSP is heard everywhere`, shared, async ({ room, later }) => {
    const file = join(await folder(later), "film.mp4");
    await send(file, { format: "mp4", seconds: 120, pace: [] }).text();
    // The last of the ports that are kept for this node, which it does not use.
    const port = shared.node.base + 19;
    later(camera(port, file, audio));
    later({ close: () => ask("DELETE", `/streams/${room}`) });
    await isHeardEverywhere(room, later, () => pull(room, `rtsp://me:se%3Acret@127.0.0.1:${port}/camera`));
  });
}

extended("MP2 by SRT is heard everywhere", shared, async ({ room, later }) => {
  const url = `srt://127.0.0.1:${shared.node.base + 11}?streamid=#!::r=live/${room},m=publish`;
  await isHeardEverywhere(room, later, () => later(send(url, { format: "mpegts", more: ["-c:a", "mp2", "-ac", "1"] })));
});

extended("MP3 in pulled HLS is heard everywhere", shared, async ({ room, later }) => {
  const path = await folder(later);
  later(send(join(path, "film.m3u8"), { format: "hls", more: [...MP3, "-hls_time", "1", "-hls_flags", "temp_file"] }));
  later({ close: () => ask("DELETE", `/streams/${room}`) });
  await isHeardEverywhere(room, later, async () => pull(room, `${await serve(path, later)}/film.m3u8`));
});

extended(
  "G.711 in pulled FLV stays with its video when half a minute comes at once",
  shared,
  async ({ room, later }) => {
    const file = join(await folder(later), "film.flv");
    await send(file, { seconds: 30, pace: [], more: ALAW }).text();
    const burst = await readFile(file);
    const server = createServer((_, answer) => answer.write(burst));
    later({ close: async () => server.close().closeAllConnections() });
    await once(server.listen(0, "127.0.0.1"), "listening");

    await pull(room, `http://127.0.0.1:${server.address().port}/film.flv`);
    later({ close: () => ask("DELETE", `/streams/${room}`) });
    await until("audio and video of the last second", async () => {
      const { video, audio } = await probe(`${shared.node.http}/live/${room}.flv`, 0.3, ["-analyzeduration", "100000"]);
      return [video, audio].every((packets) => Number(packets[0].dts_time) > 28);
    });
  },
);

scenario("audio goes on after its transcoder was killed", shared, async ({ room, later }) => {
  await noMixers("aac");
  await isHeardEverywhere(room, later, () => later(send(rtmp(room), { more: MP3 })));

  const [mixer] = mixers("aac");
  process.kill(mixer, "SIGKILL");
  await until("another transcoder", () => mixers("aac").some((id) => id !== mixer));
  await hearsTone(later(await watch(room)));
  assert.equal(await faultsOf(room), "");
});

extended(
  "without the mixer, video goes on and the stream's faults say what is missing",
  shared,
  async ({ room, later }) => {
    const program = join(await folder(later), "stoa");
    assert.equal(spawnSync("cp", [STOA, program]).status, 0);
    const node = await StoaNode.start({ program, env: OPEN_STREAMS });
    later({ log: node.log, close: () => node.stop() });

    later(send(rtmp(room, node), { coder: B_FRAMES, more: ALAW }));
    await isLive(node, room);
    const seen = await probe(`${node.http}/live/${room}.flv`, 1);
    assert.deepEqual(
      seen.streams.map((one) => one.codec_name),
      ["h264"],
    );
    assert.equal(later(await watch(room, node)).answer.status, 501);
    assert.match(
      await faultsOf(room, node),
      /G.711 audio is dropped: .* not installed,.* for WebRTC: .* not installed/,
    );
  },
);

extended(
  "in a cluster, the origin transcodes the audio, and each node with WHEP viewers the video",
  shared,
  async ({ room, later }) => {
    const cluster = later(await Cluster.start(3, () => ({ env: OPEN_STREAMS, announced: [] })));
    await cluster.linked();
    const [origin, edge] = cluster.all;
    const balancer = later(await Balancer.start(cluster.all, { silenceMs: 30_000 }));

    balancer.prefer(edge);
    await isHeardEverywhere(
      room,
      later,
      () => later(send(rtmp(room, origin), { coder: B_FRAMES, more: ALAW })),
      balancer,
    );
    await followsSourceRate(later(await watch(room, balancer)));

    const counts = (mode) => cluster.all.map((node) => mixers(mode, node).length);
    assert.deepEqual({ audio: counts("aac"), video: counts("pictures") }, { audio: [1, 0, 0], video: [0, 1, 0] });
  },
);

extended("wide pixels become square ones for WHEP, also without B-frames", shared, async ({ room, later }) => {
  await noMixers("pictures");
  later(send(rtmp(room), { size: "180x144", more: ["-aspect", "16:9"] }));
  await isLive(shared.node, room);
  const viewer = later(await watch(room));
  await framesGrow(viewer);

  const size = await viewer.page.evaluate(async () => {
    const { frameWidth, frameHeight } = [...(await window.peer.getStats()).values()].find(
      (report) => report.frameWidth,
    );
    return [frameWidth, frameHeight];
  });
  assert.deepEqual(size, [256, 144]);
  await leave(viewer);
});
