// Splitting and highlights without engines, judged by ffmpeg. ../../models/scenes.test.mjs measures their quality.

import { strict as assert } from "node:assert";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";

import { EAGER, LibraryClient, ffmpeg, ffprobe, film, run, scratch } from "../../harness/library.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";

const config = `[[library.sources.folders]]\nname = "films"\npath = "${scratch}"\n`;
const shared = stage({ node: { env: EAGER, config } });
const library = () => new LibraryClient(shared.node);

/** Black, red, green and blue shots of 12, 101, 112 and 125 frames at 25 fps; a flash at 2 s; a cheer from 6 to 9 s. */
const during = (from, to) => `enable='between(n,${from},${to - 1})'`;
const paint = (colour, from, to) => `drawbox=t=fill:c=${colour}:${during(from, to)}`;
const SHOTS = [paint("green", 113, 225), paint("blue", 225, 350), "drawgrid=w=40:h=30:t=4:c=white"];
const VIDEO = ["color=red:s=160x90:r=25", ...SHOTS, paint("black", 0, 12), paint("white", 50, 52)].join(",");
const AUDIO = "anoisesrc=c=pink:a=0.6:seed=1,volume='if(between(t,6,9),1,0.1)':eval=frame";
const show = await film("show.mp4", { seconds: 14, video: VIDEO, audio: AUDIO });

/** The colour of each frame, as the letter of its strongest channel; `-` for black and white. */
async function colours(path) {
  const args = ["-v", "error", "-i", path, "-vf", "scale=1:1:flags=area,format=rgb24", "-fps_mode", "passthrough"];
  const { stdout } = await run("ffmpeg", [...args, "-f", "rawvideo", "-"], { encoding: "buffer" });
  const letter = (rgb) => (Math.max(...rgb) - Math.min(...rgb) < 30 ? "-" : "rgb"[rgb.indexOf(Math.max(...rgb))]);
  return Array.from({ length: stdout.length / 3 }, (_, at) => letter([...stdout.subarray(at * 3, at * 3 + 3)])).join(
    "",
  );
}

let exportCount = 0;
/** Runs a step on a file of the folder, into a folder of its own. */
async function exported(path, kind, parameters, names = {}) {
  exportCount += 1;
  const output = { export: { location: "films", path: `/out${exportCount}/` } };
  const input = { object: { location: "films", path: basename(path) } };
  return (await library().task({ input, steps: [{ kind, parameters, output, names }] })).steps[0];
}

function scenesOf(step) {
  assert.equal(step.state, "done", JSON.stringify(step.fault));
  return step.scenes;
}

const local = (placement) => join(scratch, placement.object.path);
const starts = (scenes) => scenes.passages.map((passage) => passage.start);
const assertNear = (value, wanted, slack) => assert.ok(Math.abs(value - wanted) <= slack, `${value} for ${wanted}`);

scenario("a video becomes parts at its cuts, exact to the frame, and its cheer becomes a reel", shared, async () => {
  const step = await exported(show, "split", { by: "shots" });
  const { passages } = scenesOf(step);
  assert.deepEqual(starts(step.scenes), [0, 4.52, 9]);
  const parts = await Promise.all(passages.map((part) => colours(local(part.video))));
  assert.deepEqual(parts.slice(1), ["g".repeat(112), "b".repeat(125)]);
  assert.equal(parts.join(""), await colours(show));
  assert.deepEqual(await Promise.all(passages.map((part) => colours(local(part.cover)))), ["r", "g", "b"]);

  const text = (role) => readFileSync(local(step.files.find((file) => file.role === role)), "utf8");
  assert.deepEqual(JSON.parse(text("report")), step.scenes);
  assert.match(text("chapters"), /^WEBVTT\n.*\n00:00:04\.520 --> 00:00:09\.000\nPart 2\n/s);

  const api = library();
  const input = { asset: (await api.upload(show)).id };
  const task = await api.task({ input, steps: [{ kind: "highlights", parameters: { reelDuration: 4 } }] });
  const { signals, reel, passages: highlights } = scenesOf(task.steps[0]);
  assert.deepEqual(signals, ["audio", "motion"]);
  assert.deepEqual(
    highlights.map(({ start, end, reasons }) => [start, end, reasons]),
    [[4.52, 9, ["audio"]]],
  );
  assert.equal((await api.prepared(reel.video.asset)).state, "ready");
  assert.equal(await colours(api.url((await api.play(reel.video.asset)).hls)), "g".repeat(100));
});

extended("cuts are exact with a late start, a variable frame rate, rotation and no audio", shared, async () => {
  const sparse = "select='not(between(n,60,110)+between(n,114,200)*mod(n,9))'";
  const variants = {
    "late.ts": ["-itsoffset", "0.4", "-i", show, "-i", show, "-map", "0:v", "-map", "1:a", "-c", "copy"],
    "offset.mkv": ["-i", show, "-an", "-c", "copy", "-output_ts_offset", "100"],
    "variable.mp4": ["-i", show, "-vf", sparse, "-fps_mode", "vfr", "-preset", "ultrafast"],
    "ntsc.mp4": ["-r", "30000/1001", "-i", show, "-an", "-preset", "ultrafast"],
    "turned.mov": ["-i", show, "-c", "copy", "-metadata:s:v", "rotate=90"],
  };
  for (const [name, args] of Object.entries(variants)) {
    const path = join(scratch, name);
    await ffmpeg(...args, path);
    const { passages } = scenesOf(await exported(path, "split", { partDurationMin: 2 }));
    const parts = await Promise.all(passages.map((part) => colours(local(part.video))));
    assert.match(parts.join(" "), /^[-r]+ g+ b+$/, name);
  }
});

extended("audio alone is divided at pauses, and has a reel and clips under one pattern of names", shared, async () => {
  const path = join(scratch, "radio.m4a");
  const volume = "volume='if(between(t,12,14),0,if(between(t,25,29),1,0.1))':eval=frame";
  await ffmpeg("-f", "lavfi", "-i", `anoisesrc=c=pink:d=40:seed=1,${volume}`, path);

  const { passages } = scenesOf(await exported(path, "split", {}));
  assertNear(passages[1].start, 13, 0.2);
  const durations = await Promise.all(passages.map(async (part) => (await ffprobe(local(part.video))).duration));
  assertNear(
    durations.reduce((sum, duration) => sum + duration),
    40,
    0.15,
  );
  assert.equal((await exported(path, "split", { by: "shots" })).fault.kind, "NoVideo");

  const found = scenesOf(await exported(path, "highlights", { clips: true }, { main: "best_{number}" }));
  const names = [found.reel, ...found.passages].map((passage) => basename(local(passage.video)));
  assert.deepEqual(names, ["best_0_reel.m4a", "best_0.m4a"]);
});

extended("a uniform video is one part, and has no highlights", shared, async () => {
  const path = await film("uniform.mp4", { seconds: 30 });
  assert.deepEqual(starts(scenesOf(await exported(path, "split", { listOnly: true }))), [0]);
  const limited = await exported(path, "split", { listOnly: true, partDurationMax: 12 });
  assert.deepEqual(starts(scenesOf(limited)), [0, 10, 20]);

  const step = await exported(path, "highlights", { signals: ["audio", "motion", "likes"] });
  assert.deepEqual(scenesOf(step), { passages: [], signals: ["audio", "motion"] });
  assert.match(step.warnings.join("\n"), /likes: .*\nno highlights/);
});

extended("subtitles divide a video by topics at the cut between them, and name its parts", shared, async () => {
  const topics = [
    [
      "Bread needs flour, water and yeast.",
      "Knead the dough until the flour is gone.",
      "The yeast lifts the dough.",
      "Bake the bread in a hot oven.",
    ],
    [
      "The planets circle the sun.",
      "A telescope shows the moons of the planets.",
      "Each moon has its orbit.",
      "The sun holds every orbit.",
    ],
  ];
  const clock = (seconds) => new Date(seconds * 1000).toISOString().slice(11, 23);
  const cue = (at) => `${clock(at * 5 + 0.5)} --> ${clock(at * 5 + 4)}\n${topics[Math.floor(at / 24)][at % 4]}\n\n`;
  const webvtt = `WEBVTT\n\n${Array.from({ length: 48 }, (_, at) => cue(at)).join("")}`;
  const video = ["color=red:s=160x90:r=5", paint("green", 200, 597), paint("blue", 597, 1200)].join(",");

  const api = library();
  const { id } = await api.upload(await film("talk.mp4", { seconds: 240, video, audio: null }));
  await api.ask("PUT", `/v1/assets/${id}/subtitles/en`, Buffer.from(webvtt));
  const scenes = scenesOf(
    (await api.task({ input: { asset: id }, steps: [{ kind: "split", template: 27 }] })).steps[0],
  );
  assert.deepEqual(starts(scenes), [0, 119.4]);
  assert.match(scenes.passages[0].summary, /dough|bread/i);
  assert.match(scenes.passages[1].summary, /planets|orbit/i);
  const part = await api.prepared(scenes.passages[1].video.asset);
  assert.deepEqual([part.state, part.name], ["ready", scenes.passages[1].title]);
});
