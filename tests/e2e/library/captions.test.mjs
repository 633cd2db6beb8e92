// Captions of live streams by a stand-in for a transcription server, judged by webvtt-parser and hls.js.

import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createReadStream } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { after } from "node:test";

import { Browser } from "../../harness/browser.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { EAGER, LOCAL_URLS, LibraryClient, film, run, scratch } from "../../harness/library.mjs";
import { ROOT } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { Backend, MpsClient } from "./kit/mps.mjs";
import { readCues } from "./kit/subtitles.mjs";

const WITHIN_MS = 180_000;
const PLAY_KEY = "a key for viewers, long enough to be one";
const asked = [];
/** By the prompt of a task: awaited before each answer, and may give another status than 200. */
const moods = new Map();

/** Serves this file's films as streams. As an engine, it writes down the pitch of a tone to 100 Hz. */
const server = createServer(async (request, response) => {
  if (request.method !== "POST") return void createReadStream(join(scratch, request.url)).pipe(response);
  const { file, ...fields } = Object.fromEntries(await new Response(await buffer(request), { headers: request.headers }).formData());
  const samples = new Int16Array((await file.arrayBuffer()).slice(44));
  const seconds = samples.length / 16_000;
  asked.push({ ...fields, seconds });
  response.statusCode = (await moods.get(fields.prompt)?.()) ?? 200;
  const middle = samples.subarray(samples.length / 2 - 800, samples.length / 2 + 800);
  const pitch = Math.round(middle.filter((sample, at) => sample >= 0 && middle[at - 1] < 0).length / 10) * 100;
  response.end(JSON.stringify({ language: "english", segments: [{ start: 0, end: seconds, text: ` <${pitch}> Hz` }] }));
});
await once(server.listen(0, "127.0.0.1"), "listening");
after(() => server.close().closeAllConnections());
const origin = `http://127.0.0.1:${server.address().port}`;

const deaf = { ...EAGER, ...LOCAL_URLS, STOA_LIVE__PUSH__OPEN: "true", STOA_LIVE__PLAY__KEYS: JSON.stringify([PLAY_KEY]), STOA_MEDIA__SPEECH__PROGRAM: "no-such-engine" };
const env = { ...deaf, STOA_MEDIA__SPEECH__SERVER_URL: origin };
const shared = stage({ node: { env } });
const client = () => new LibraryClient(shared.node);

/** Every 2.5 s a tone of one second, from 300 Hz on and each 100 Hz higher. */
const tones = (name, count) =>
  film(name, { seconds: count * 2.5, video: "color=gray:s=160x90:r=25", audio: "aevalsrc='0.3*sin(2*PI*(300+100*floor(t/2.5))*t)*between(mod(t,2.5),0.5,1.5)':s=16000", more: ["-g", "25"] });
await Promise.all([tones("three.flv", 3), tones("twelve.flv", 12)]);

function encoder(node, stream) {
  const args = ["-v", "error", "-nostdin", "-re", "-stream_loop", "-1", "-i", join(scratch, "twelve.flv"), "-c", "copy", "-f", "flv", `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`];
  const child = spawn("ffmpeg", args, { stdio: "ignore" });
  return { close: async () => void child.kill("SIGKILL") };
}

const becomes = (library, { stream, id }, what, wanted) =>
  until(what, async () => {
    const task = await library.ask("GET", `/v1/streams/${stream}/tasks/${id}`);
    if (!wanted(task)) throw new Error(JSON.stringify(task));
    return task;
  }, WITHIN_MS);
const ended = (task) => becomes(client(), task, "the task to end", ({ finishedAt }) => finishedAt);

const TIME = Math.floor(Date.now() / 1000 + 3_600).toString(16).toUpperCase();
const signature = (stream) => `txSecret=${createHash("md5").update(PLAY_KEY + stream + TIME).digest("hex")}&txTime=${TIME}`;
const captioned = (node, stream) => `${node.http}/live/${stream}/captions/all.m3u8?${signature(stream)}`;

async function text(url) {
  const response = await fetch(url);
  assert.equal(response.status, 200, `${url}`);
  return response.text();
}

scenario("speech is cut at its pauses, and its captions reach the task, the callback and the events", shared, async ({ later }) => {
  const backend = later(await Backend.listen());
  const captions = { template: 200, parameters: { language: "de-AT", vocabulary: ["Stoa", "ada"] } };
  const created = await client().ask("POST", "/v1/streams/talk/tasks", { url: `${origin}/three.flv`, captions, callback: { url: backend.url } });
  const { state, transcript } = JSON.parse(await backend.heard("live_task_finished")).liveTask;
  assert.deepEqual([state, transcript.lost], ["done", 0]);
  assert.deepEqual(transcript.captions.map(({ number, language, text }) => [number, language, text]), [0, 1, 2].map((at) => [at, "de", `<${300 + 100 * at}> Hz`]));
  for (const { number, start, end } of transcript.captions) {
    assert.ok(Math.abs(start - transcript.captions[0].start - 2.5 * number) < 0.1 && Math.abs(end - start - 1.5) < 0.15, `${start} to ${end}`);
  }
  assert.deepEqual(asked.filter(({ prompt }) => prompt === "Stoa, ada.").map(({ language, seconds }) => [language, seconds < 1.7]), Array(3).fill(["de", true]));

  const batches = (events) => [...new Map(events.filter((event) => event.transcript?.task === created.id).map((event) => [event.id, event.transcript.captions])).values()];
  assert.deepEqual(batches(backend.bodies.map((body) => JSON.parse(body))), transcript.captions.map((caption) => [caption]));
  assert.deepEqual(batches((await client().ask("GET", "/v1/events")).events).flat(), transcript.captions);
});

extended("an engine that stands still or fails costs captions, and neither snapshots nor a recording", shared, async () => {
  const start = (mood, name, more) => client().ask("POST", `/v1/streams/${mood}/tasks`, { url: `${origin}/${name}`, captions: { parameters: { vocabulary: [mood] } }, ...more });
  let resolve;
  const promise = new Promise((settle) => (resolve = settle));
  moods.set("slow.", () => promise).set("broken.", () => 500);
  const [slow, broken] = [await start("slow", "twelve.flv", { snapshots: {} }), await start("broken", "three.flv", { record: {} })];
  await becomes(client(), slow, "the last snapshot, and a full backlog", ({ lastSnapshot, transcript }) => lastSnapshot?.number === 2 && transcript.lost > 11);
  resolve();
  const { transcript } = await ended(slow);
  assert.deepEqual(transcript.captions.slice(-3).map(({ text }) => text), ["<1200> Hz", "<1300> Hz", "<1400> Hz"]);
  assert.ok(transcript.captions.length <= 4);

  const { state, files, transcript: { captions, lost, fault } } = await ended(broken);
  assert.deepEqual([state, files.length, captions, lost > 4], ["done", 1, [], true]);
  assert.match(fault.message, /500/);
});

scenario("what live captions do not do is refused by its name", shared, async () => {
  for (const [captions, field] of [[{ template: 211 }, "translateTo"], ...Object.entries({ bilingual: true, format: "srt", source: "subtitles", language: "elvish", speed: 2 }).map(([name, value]) => [{ parameters: { [name]: value } }, name])]) {
    const { status, body } = await client().send("POST", "/v1/streams/show/tasks", { captions });
    assert.match(`${status} ${body.detail}`, new RegExp(`^400 .*captions.parameters.*${field}`));
  }
});

extended("captions are burnt into a copy, in the font of a language that must be named", shared, async ({ later }) => {
  const { status, body } = await client().send("POST", "/v1/streams/burnt/tasks", { captions: { burnIn: true } });
  assert.match(`${status} ${body.detail}`, /^400 .*captions.parameters.language/);

  const task = await client().ask("POST", "/v1/streams/burnt/tasks", { captions: { parameters: { language: "en" }, burnIn: true } });
  later({ close: () => client().ask("DELETE", `/v1/streams/burnt/tasks/${task.id}`) });
  later(encoder(shared.node, "burnt"));
  assert.equal(task.watermark.stream, "burnt-captioned");

  const copy = `${shared.node.http}/live/burnt-captioned.flv?${signature("burnt-captioned")}`;
  await until("the grey picture to have letters, in its lower half alone", async () => {
    const firstFrame = ["-v", "error", "-analyzeduration", "1", "-i", copy, "-frames:v", "1", "-pix_fmt", "gray", "-f", "rawvideo", "-"];
    const { stdout: pixels } = await run("ffmpeg", firstFrame, { encoding: "buffer" });
    const isMarked = (half) => half.some((grey) => Math.abs(grey - 128) > 40);
    return !isMarked(pixels.subarray(0, 160 * 45)) && isMarked(pixels.subarray(160 * 45));
  }, WITHIN_MS);
});

scenario("the MPS client starts captions, and parses their callbacks", shared, async ({ later }) => {
  const [mps, backend] = [later(new MpsClient(shared)), later(await Backend.listen())];
  const request = { Url: `${origin}/three.flv`, SmartSubtitlesTask: { Definition: 200 }, TaskNotifyConfig: { NotifyType: "URL", NotifyUrl: backend.url } };
  const { TaskId } = await mps.call("ProcessLiveStream", request);
  const heard = await mps.call("ParseLiveStreamProcessNotification", { Content: await backend.heard(TaskId, "<400> Hz") });
  const [{ Text, SteadyState, StartPTSTime, EndPTSTime }] = heard.AiSmartSubtitleResultInfo.SmartSubtitleResult;
  assert.deepEqual([heard.NotificationType, Text, SteadyState, EndPTSTime > StartPTSTime], ["AiSmartSubtitleResult", "<400> Hz", true, true]);
});

scenario("viewers get the captions as a text track, under the stream's access rules", shared, async ({ room, later }) => {
  later(encoder(shared.node, room));
  await client().ask("POST", `/v1/streams/${room}/tasks`, { captions: { parameters: { language: "en" } }, startWithin: "10min" });
  const all = captioned(shared.node, room);
  const playlist = new URL(/TYPE=SUBTITLES.*LANGUAGE="en".*URI="(.+)"/.exec(await until("the stream", () => text(all), WITHIN_MS))[1], all);
  const file = await until("a cue", async () => {
    const newest = new URL((await text(playlist)).trim().split("\n").at(-1), playlist);
    // The parser does not know the header of HLS.
    const cues = readCues((await text(newest)).replace(/^X-TIMESTAMP-MAP.*\n/m, ""));
    return /^&\d+& Hz$/.test(cues[0]?.text) && newest;
  }, WITHIN_MS);
  for (const url of [all, playlist, file]) assert.equal((await fetch(`${url}`.replace(signature(room), signature("other")))).status, 403);
  assert.equal((await fetch(captioned(shared.node, "absent"))).status, 404);
});

extended("hls.js shows captions at the live edge of a node without an engine, also after a takeover", {}, async ({ room, later }) => {
  const cluster = later(await Cluster.start(4, (id) => ({ env: id <= 2 ? deaf : env })));
  const [source, edge] = cluster.all;
  const library = new LibraryClient(edge);
  later(encoder(source, room));
  const create = () => library.ask("POST", `/v1/streams/${room}/tasks`, { captions: {}, startWithin: "10min" }, { "idempotency-key": room });
  const task = await until("the cluster to take tasks", create);
  const { node } = await becomes(library, task, "a caption", ({ transcript }) => transcript.captions.length);
  assert.ok(node > 2);

  await until("the stream", () => text(captioned(edge, room)), WITHIN_MS);
  const chromium = later(await Browser.lightChromium());
  const page = later(await chromium.open(`${edge.http}/healthz`));
  await page.addScriptTag({ path: join(ROOT, "tests/node_modules/hls.js/dist/hls.min.js") });
  await page.evaluate((url) => {
    const video = Object.assign(document.body.appendChild(document.createElement("video")), { muted: true, autoplay: true });
    window.shown = [];
    video.textTracks.onaddtrack = ({ track }) => (track.oncuechange = () => track.mode === "showing" && shown.push(...[...track.activeCues].map((cue) => cue.getCueAsHTML().textContent)));
    window.hls = new Hls();
    hls.loadSource(url);
    hls.attachMedia(video);
  }, captioned(edge, room));
  const shows = (count) => until(`${count} captions on the screen`, async () => new Set(await page.evaluate(() => shown)).size >= count, WITHIN_MS);
  await shows(4);
  for (const caption of await page.evaluate(() => shown)) assert.match(caption, /^<\d+> Hz$/);

  await cluster.nodes.get(node).end("SIGKILL");
  const before = (await becomes(library, task, "a takeover", (now) => now.node && now.node !== node)).transcript.captions;
  await page.evaluate(() => (shown.length = 0));
  await shows(3);
  const now = await becomes(library, task, "more captions", ({ transcript }) => transcript.captions.length > before.length);
  assert.deepEqual([now.node > 2, now.transcript.captions.slice(0, before.length)], [true, before]);
  assert.ok(now.transcript.captions.every(({ number }, index) => number === index));
});
