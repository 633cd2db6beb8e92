// Each kind of command that a node gives to FFmpeg, once with the newest version. `cargo xtask test --only ffmpeg` runs
// all tests of the library with it.

import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { basename, join } from "node:path";
import { buffer } from "node:stream/consumers";
import { after } from "node:test";

import { EAGER, LOCAL_URLS, LibraryClient, ffmpeg, ffprobe, film, run, scratch } from "../../harness/library.mjs";
import { newestFfmpegPath } from "../../harness/newest-ffmpeg.mjs";
import { OPEN_STREAMS } from "../../harness/node.mjs";
import { Site, readClock, recordingIs } from "../../harness/pages.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { isLive } from "../live/kit/stream.mjs";
import { backEnd, Encoder, greenStill, Screen } from "../live/kit/switching.mjs";
import { compare, compose, EXACT, loudnessOf, runStep, shots, syllables } from "./kit/footage.mjs";
import { onsets, toneFor, VOICE_HZ } from "./kit/voices.mjs";

/** The size of each piece of audio that the stand-in for a transcription server was sent. */
const heard = [];
const speech = createServer(async (request, response) => {
  if (request.url === "/v1/audio/speech") return void response.end(await toneFor(JSON.parse(await buffer(request)).input));
  heard.push((await buffer(request)).length);
  response.end(JSON.stringify({ language: "english", segments: [{ start: 0, end: 1, text: "Hello." }] }));
});
await once(speech.listen(0, "127.0.0.1"), "listening");
after(() => speech.close().closeAllConnections());

const config = `[[library.sources.folders]]\nname = "files"\npath = "${scratch}"
  [media.speech]\nserver_url = "http://127.0.0.1:${speech.address().port}/v1"
  [media.voice]\nserver_url = "http://127.0.0.1:${speech.address().port}/v1"
  [[media.renditions.ladder]]\nheight = 72\nbitrate_kbps = 100
  [[media.renditions.ladder]]\nheight = 64\nbitrate_kbps = 100\ncodec = "h265"`;
const shared = stage({ node: { config, env: { ...EAGER, PATH: newestFfmpegPath(), ...OPEN_STREAMS, ...LOCAL_URLS, STOA_LIVE__PULL_PRIVATE_NETWORKS: "true", STOA_EGRESS__PRIVATE_NETWORKS: "true" } } });
const library = () => new LibraryClient(shared.node);

const SIZE = "160x90";
const clip = await film("clip.mp4", { seconds: 6, size: SIZE });

/** Runs steps on a file of the folder, and returns them with the paths of their results. */
async function runSteps(input, ...steps) {
  const output = { export: { location: "files", path: "/results/" } };
  const task = await library().task({ input: { object: { location: "files", path: basename(input) } }, output, steps });
  assert.equal(task.state, "done", JSON.stringify(task.steps));
  return task.steps.map((step) => ({ ...step, paths: (step.files ?? []).map(({ object }) => join(scratch, object.path)) }));
}

const frameCount = async (input) => Number((await ffprobe(input, "-count_packets")).video.nb_read_packets);

scenario("an upload that browsers do not play is converted whole", shared, async () => {
  const asset = await library().upload(await film("old.avi", { seconds: 2, size: SIZE, more: ["-c:v", "mpeg4", "-c:a", "mp2"] }));
  assert.equal(asset.state, "ready", JSON.stringify(asset));

  const mp4 = library().url((await library().play(asset.id)).mp4);
  const { video, audio, duration } = await ffprobe(mp4);
  assert.deepEqual([video.codec_name, audio.codec_name, Math.round(duration)], ["h264", "aac", 2]);
  assert.match(Buffer.from(await (await fetch(mp4)).arrayBuffer()).toString("latin1"), /Lavf63\./, "the node has not run FFmpeg 9");
});

scenario("MPEG-TS whose video starts late gets a preview", shared, async () => {
  const late = join(scratch, "late.ts");
  await ffmpeg("-itsoffset", "2", "-i", clip, "-f", "lavfi", "-i", "sine=d=8", "-map", "0:v", "-map", "1", "-c:v", "copy", "-c:a", "aac", late);
  const [preview] = await runSteps(late, { kind: "preview", parameters: { format: "gif", frameRate: 5 } });
  assert.equal(await frameCount(preview.paths[0]), 15);
});

scenario("a video is transcoded, packaged, cut, shown in images and transcribed", shared, async () => {
  const [transcode, adaptive, edit, snapshots, sprites, preview] = await runSteps(
    clip,
    { kind: "transcode", parameters: { video: { speed: "fastest" }, picture: { watermarks: [{ text: "Stoa" }] } } },
    { kind: "adaptive" },
    { kind: "edit", parameters: { clips: [{ start: 0.4, end: 1.4 }, { start: 5 }] } },
    { kind: "snapshots", parameters: { at: ["50%"] } },
    { kind: "sprites" },
    { kind: "preview", parameters: { format: "gif", start: 1, end: 2, frameRate: 5 } },
    { kind: "subtitles" },
  );

  const counts = await Promise.all([transcode, adaptive, edit, snapshots, preview].map(({ paths }) => frameCount(paths[0])));
  assert.deepEqual(counts, [150, 150, 50, 1, 5]);
  assert.ok(sprites.paths.some((path) => path.endsWith(".vtt")));
  // Samples of two bytes at 16 kHz.
  assert.deepEqual(heard.map((bytes) => Math.round(bytes / 32_000)), [6]);
});

extended("a logo is found and filled, and picture and sound are enhanced", shared, async () => {
  const moving = shots({ width: 160, height: 90, rate: 5 });
  const clean = await compose("clean.mp4", moving, 5);
  const hiss = `${syllables(0.02)}[voice];anoisesrc=a=0.002[hiss];[voice][hiss]amix=normalize=0`;
  const marked = await compose("marked.mp4", `${moving},drawbox=124:8:24:16:white:fill;${hiss}`, 5);

  // At this ceiling the limiter is needed.
  const { path, erased, warnings } = await runStep(shared.node, marked, "transcode", {
    video: EXACT,
    picture: { erase: [{ logos: true }], enhance: { denoise: true, denoiseStrength: "medium", upscale: {} } },
    audio: { denoise: true, loudness: { lufs: -16, truePeak: -8 } },
  });

  assert.deepEqual([erased.length, warnings, await frameCount(path), (await ffprobe(path)).video.height], [1, undefined, 25, 180]);
  assert.ok((await compare("psnr", path, clean, "scale=160:90,crop=24:16:124:8")) > 17);
  assert.ok(Math.abs((await loudnessOf(path)).lufs + 16) < 0.6);
});

extended("a broadcast whose video starts late is split at its cut", shared, async () => {
  const early = await compose("shots.mp4", shots({ width: 160, height: 90, pan: 0 }), 4);
  const late = join(scratch, "late.ts");
  await ffmpeg("-itsoffset", "1", "-i", early, "-f", "lavfi", "-i", "sine=d=5", "-c:v", "copy", "-c:a", "aac", late);

  const [{ scenes }] = await runSteps(late, { kind: "split", parameters: { by: "shots", listOnly: true } });

  assert.deepEqual(scenes.passages.map(({ start }) => start.toFixed(1)), ["0.0", "3.0"]);
});

extended("an inspection finds black video, and that a file is cut off", shared, async () => {
  const black = await film("black.mkv", { seconds: 6, video: `color=black:s=${SIZE}:r=25` });
  const { packets } = await ffprobe(black, "-select_streams", "v", "-show_packets");
  const cut = join(scratch, "cut.mkv");
  writeFileSync(cut, readFileSync(black).subarray(0, Number(packets[110].pos)));

  const [{ report }] = await runSteps(cut, { kind: "inspect", template: 10 });
  const starts = Object.fromEntries(report.findings.map(({ name, start }) => [name, Math.round(start)]));
  assert.deepEqual([starts.SolidColorScreen, starts.StreamParseFailed], [0, 4], JSON.stringify(report));
});

extended("a live stream gets renditions and a watermark, and is inspected", shared, async ({ room, later }) => {
  const black = await film("black.flv", { seconds: 20, video: `color=black:s=${SIZE}:r=25` });
  const watermarks = [{ svg: '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><rect width="9" height="9" fill="#fff"/></svg>', width: "25%" }];
  const captions = { parameters: { language: "en" }, burnIn: true };
  const task = await library().ask("POST", `/v1/streams/${room}/tasks`, { inspect: {}, watermark: { watermarks }, captions, startWithin: "10min" });
  const push = ["-v", "error", "-nostdin", "-re", "-stream_loop", "-1", "-i", black, "-c", "copy", "-f", "flv"];
  const encoder = spawn("ffmpeg", [...push, `rtmp://127.0.0.1:${shared.node.base + 11}/live/${room}`], { stdio: "ignore" });
  later({ close: async () => void encoder.kill("SIGKILL") });
  later({ close: () => library().ask("DELETE", `/v1/streams/${room}/tasks/${task.id}`) });

  for (const [height, codec] of [[72, "h264"], [64, "hevc"]]) {
    const playlist = library().url(`/live/${room}/${height}/index.m3u8`);
    await until(`a segment of ${height} lines`, async () => (await (await fetch(playlist)).text()).includes("#EXTINF"));
    const { video } = await ffprobe(playlist, "-analyzeduration", "1");
    assert.deepEqual([video.height, video.codec_name], [height, codec]);
  }

  const firstFrame = ["-v", "error", "-i", library().url(`/live/${task.watermark.stream}.flv`), "-frames:v", "1", "-pix_fmt", "gray", "-f", "rawvideo", "-"];
  const { stdout: pixels } = await until("the copy to play", () => run("ffmpeg", firstFrame, { encoding: "buffer" }));
  assert.ok(pixels.some((grey) => grey > 200), "the copy has no watermark");

  await until("the black video to be reported", async () => {
    const { report } = await library().ask("GET", `/v1/streams/${room}/tasks/${task.id}`);
    return report.findings.some(({ name }) => name === "SolidColorScreen");
  });
});

extended("a still stands in for a stream", shared, async ({ room, later }) => {
  const { id } = await library().upload(await greenStill());
  await backEnd(shared.node).ask("PUT", `/v1/streams/${room}/failover`, { slate: { asset: id } });
  const encoder = later(new Encoder(shared.node, room, "red"));
  await isLive(shared.node, room);
  await encoder.fail("SIGKILL");
  await later(new Screen(library().url(`/live/${room}.flv`))).shows("green");
});

extended("a page is recorded", shared, async ({ later }) => {
  const site = later(await Site.start());
  const { id } = await library().ask("POST", "/v1/pages", { url: `${site.url}/clock`, width: 320, height: 180, frameRate: 5 });
  await recordingIs(library(), id, "to have begun", ({ state }) => state === "recording");
  await until("the stream to show the page", async () => {
    const { frames } = await readClock(await newestSegment(`page-${id}`));
    return frames.some(({ isPage }) => isPage);
  });

  await library().ask("POST", `/v1/pages/${id}/stop`);
  const { asset } = await recordingIs(library(), id, "to be done", ({ state }) => state === "done");
  const { video, audio } = await ffprobe(library().url((await library().play(asset)).mp4));
  assert.deepEqual([video.width, audio.codec_name], [320, "aac"]);
});

/** Saves the last whole segment of a live stream behind its initialisation segment, and returns the path. */
async function newestSegment(stream) {
  const download = (name) => fetch(library().url(`/live/${stream}/${name}`));
  const playlist = await (await download("index.m3u8")).text();
  const names = [/MAP:URI="(.*)"/.exec(playlist)[1], playlist.split("\n").findLast((line) => /^\w.*m4s$/.test(line))];
  const path = join(scratch, "segment.mp4");
  writeFileSync(path, Buffer.concat(await Promise.all(names.map(async (name) => (await download(name)).bytes()))));
  return path;
}

extended("a dub is mixed with the original, and takes its place in copied and encoded transcodes of MPEG-TS", shared, async () => {
  const { id: asset } = await library().upload(await film("lecture.ts", { seconds: 6, size: SIZE }));
  await library().ask("PUT", `/v1/assets/${asset}/subtitles/en`, Buffer.from("WEBVTT\n\n00:03.000 --> 00:04.000\nHello.\n"));
  const dubbed = (parameters) => ({ kind: "transcode", inputStep: 0, parameters: { ...parameters, audio: { ...parameters.audio, track: "en" } } });
  const variants = [{ video: { codec: "copy" }, audio: { codec: "copy" } }, { start: 1, audio: { loudness: {} } }, { head: [{ asset }], end: 5 }];
  const { steps } = await library().task({ input: { asset }, steps: [{ kind: "dub" }, ...variants.map(dubbed)] });

  const { files } = await library().play(asset);
  const began = [];
  for (const { files: made, fault } of steps) {
    assert.equal(fault, undefined);
    began.push((await onsets(library().url(files[made[0].file]), { filter: `bandpass=${VOICE_HZ}:w=8`, noise: "-30dB" })).at(-1).toFixed(1));
  }
  assert.deepEqual(began, ["3.0", "3.0", "2.0", "9.0"]);
});

extended("chapters are read, audio is measured, and an edit and a played transcode keep a second language", shared, async () => {
  const [marks, path] = ["marks.txt", "dubbed.mkv"].map((name) => join(scratch, name));
  writeFileSync(marks, ";FFMETADATA1\n[CHAPTER]\nTIMEBASE=1/1\nSTART=0\nEND=6\ntitle=All\n");
  await ffmpeg("-i", clip, "-i", marks, ..."-map 0 -map 0:a -map_chapters 1 -c:v copy -c:a ac3 -metadata:s:a:1 language=ger".split(" "), path);
  const { id: asset } = await library().upload(path);
  assert.ok((await library().play(asset)).chapters);
  assert.equal((await library().ask("GET", `/v1/tasks?prepare=true&asset=${asset}`)).tasks[0].steps[0].warnings, undefined);

  const steps = [{ kind: "edit", parameters: { clips: [{ start: 4 }, { end: 1 }] } }, { kind: "transcode", parameters: { play: true } }];
  for (const { files, fault } of (await library().task({ input: { asset }, steps })).steps) {
    assert.deepEqual(files[0]?.info.audio.map(({ language }) => language), ["", "deu"], fault?.message);
  }
});
