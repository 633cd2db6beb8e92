// Shots and highlights in videos that scenes/*.py compose, so that their truth is known. Needs no engine, but
// `espeak-ng`, and installs scenes/requirements.txt. The thresholds were chosen with seeds below 100.

import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";

import { EAGER, LibraryClient, run, scratch } from "../harness/library.mjs";
import { stage } from "../harness/scenario.mjs";

const SCRIPTS = new URL("scenes/", import.meta.url).pathname;
const CACHE = join(homedir(), ".cache/stoa/scenes");
const SEEDS = (process.env.SEEDS ?? "101,102").split(",");
const SHOT_COUNT = 70;
const FPS = 25;
const LONG = { timeout: 3_600_000 };
/** By so many frames a boundary may miss a cut, or the frames of a transition. */
const SLACK_FRAMES = 2;

const shared = stage({
  node: { dev: true, env: EAGER, config: `[[library.sources.folders]]\nname = "out"\npath = "${scratch}"\n` },
});
const output = { export: { location: "out", path: "/" } };
const sum = (values) => values.reduce((all, value) => all + value, 0);

async function python(script, ...args) {
  const venv = process.env.SCENES_VENV ?? join(CACHE, "venv");
  if (process.env.SCENES_VENV === undefined) {
    if (!existsSync(venv)) await run("python3", ["-m", "venv", venv]);
    await run(join(venv, "bin/pip"), ["install", "-q", "-r", join(SCRIPTS, "requirements.txt")]);
  }
  return (await run(join(venv, "bin/python"), ["-B", join(SCRIPTS, script), ...args])).stdout;
}

/** A video and its truth. They are kept until a script changes. */
async function composed(script, ...args) {
  const sources = readdirSync(SCRIPTS).map((name) => readFileSync(join(SCRIPTS, name)));
  const folder = join(CACHE, createHash("sha256").update(Buffer.concat(sources)).digest("hex").slice(0, 12));
  const path = join(folder, `${[script, ...args].join("-")}.mp4`);
  mkdirSync(folder, { recursive: true });
  if (!existsSync(`${path}.json`)) writeFileSync(`${path}.json`, await python(`${script}.py`, ...args, path));
  return { path, truth: JSON.parse(readFileSync(`${path}.json`)) };
}

async function scenes(asset, kind, parameters) {
  const task = await new LibraryClient(shared.node).task({ input: { asset }, steps: [{ kind, parameters, output }] });
  assert.equal(task.state, "done", JSON.stringify(task.steps[0].fault));
  return task.steps[0].scenes;
}

/** The frames of an exported video, which must decode without an error. */
async function frameCount({ object }) {
  const { stdout, stderr } = await run("ffmpeg", [
    "-v",
    "error",
    "-i",
    join(scratch, object.path),
    "-f",
    "framecrc",
    "-",
  ]);
  assert.equal(stderr, "");
  return stdout.split("\n").filter((line) => line.startsWith("0,")).length;
}

/** Each true boundary, with the frame at which it was found. Transitions are too far apart to share one. */
function matched(truth, frames) {
  const near = ({ first, last }) =>
    frames.find((frame) => frame >= first - SLACK_FRAMES && frame <= last + SLACK_FRAMES);
  return truth.map((boundary) => ({ ...boundary, found: near(boundary) }));
}

function judge(results) {
  const all = results.flatMap(({ truth, frames }) => matched(truth, frames));
  const hits = all.filter(({ found }) => found !== undefined);
  const reported = sum(results.map(({ frames }) => frames.length));
  const count = (list, kind) => list.filter((boundary) => boundary.kind === kind).length;
  const kinds = ["cut", "similar", "dissolve", "fade"].map(
    (kind) => `${kind} ${count(hits, kind)}/${count(all, kind)}`,
  );
  const f1 = (2 * hits.length) / (all.length + reported);
  return { f1, hits, text: `F1 ${f1.toFixed(3)}; ${kinds.join(", ")}; ${reported - hits.length} false` };
}

test("shot boundaries have an F1 of at least 0.9, and hard cuts are exact", LONG, async (t) => {
  const results = {};
  for (const seed of SEEDS) {
    const { path, truth } = await composed("shots", seed, `${SHOT_COUNT}`);
    const { id } = await new LibraryClient(shared.node).upload(path);
    const { passages } = await scenes(id, "split", { by: "shots", listOnly: true });
    const stoa = passages.slice(1).map(({ start }) => Math.round(start * FPS));
    for (const [name, frames] of Object.entries({ stoa, ...JSON.parse(await python("reference.py", path)) })) {
      results[name] = [...(results[name] ?? []), { truth, frames }];
    }
  }

  for (const [name, found] of Object.entries(results)) {
    t.diagnostic(`${name === "stoa" ? "Stoa" : `PySceneDetect, ${name}`}: ${judge(found).text}`);
  }
  const { f1, hits } = judge(results.stoa);
  assert.ok(f1 >= 0.9, `${f1}`);
  assert.deepEqual(
    hits.filter(({ first, last, found }) => first === last && found !== first),
    [],
  );
});

test("every part plays, and together they have the frames of the whole", LONG, async (t) => {
  const { path } = await composed("shots", SEEDS[0], "12");
  const { id } = await new LibraryClient(shared.node).upload(path);
  const { passages } = await scenes(id, "split", { by: "shots" });

  const counts = [];
  for (const { video } of passages) counts.push(await frameCount(video));
  const { stdout } = await run("ffprobe", ["-v", "error", "-show_entries", "stream=nb_frames", "-of", "csv=p=0", path]);
  t.diagnostic(`${counts.length} parts have ${sum(counts)} of ${Number(stdout)} frames`);
  assert.deepEqual(
    counts,
    passages.map(({ start, end }) => Math.round((end - start) * FPS)),
  );
  assert.equal(sum(counts), Number(stdout));
});

for (const seed of SEEDS) {
  test(
    `each signal finds 8 of its 10 planted highlights, and the reel has its length (seed ${seed})`,
    LONG,
    async (t) => {
      const api = new LibraryClient(shared.node);
      const { path, truth } = await composed("highlights", seed);
      const { id } = await api.upload(path);
      await api.ask("PUT", `/v1/assets/${id}/subtitles/en`, readFileSync(`${path}.vtt`));
      const keywords = ["goal", "penalty"];

      const counts = [];
      for (const [signal, events] of Object.entries(truth)) {
        const { passages } = await scenes(id, "highlights", { signals: [signal], keywords, listOnly: true });
        // A passage must show an event's middle, and may not be so long that it would do that anyway.
        const shows = ({ start, end }, [first, last]) =>
          end - start < 20 && start < (first + last) / 2 && (first + last) / 2 < end;
        const found = events.filter((event) => passages.some((passage) => shows(passage, event)));
        const wrong = passages.filter((passage) => !events.some((event) => shows(passage, event)));
        t.diagnostic(`${signal}: ${found.length} of ${events.length} found, ${wrong.length} false`);
        counts.push(found.length);
      }

      const { reel } = await scenes(id, "highlights", { keywords, reelDuration: 45 });
      const seconds = (await frameCount(reel.video)) / FPS;
      t.diagnostic(`a reel of 45 s lasts ${seconds} s, in ${reel.excerpts.length} excerpts`);
      assert.ok(Math.abs(seconds - 45) < 0.25, `${seconds}`);
      assert.ok(
        counts.every((count) => count >= 8),
        `${counts}`,
      );
    },
  );
}
