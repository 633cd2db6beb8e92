// What the tests of faces and text share: videos whose text is known, and steps whose cost is measured.

import { strict as assert } from "node:assert";
import { readFileSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";

import { ffmpeg, LibraryClient, scratch } from "../harness/library.mjs";
import { until } from "../harness/wait.mjs";
import { photograph } from "./vision-models.mjs";

/** The section that lets a node read and write `scratch`. */
export const FOLDER = `[[library.sources.folders]]\nname = "videos"\npath = "${scratch}"\n`;
const STEP_MS_MAX = 900_000;

const clock = (seconds) =>
  `0:${String(Math.floor(seconds / 60)).padStart(2, "0")}:${(seconds % 60).toFixed(2).padStart(5, "0")}`;

/** Cues of 1.2 to 2.4 s. Every other one follows the last without a pause. */
export function timed(texts) {
  let time = 0.52;
  return texts.map((text, index) => {
    const cue = { start: time, end: time + 1.2 + 0.4 * ((index * 3) % 4), text };
    time = cue.end + (index % 2 === 0 ? 0 : 0.44);
    return cue;
  });
}

/**
 * A video in H.264 with `cues` of `{ start, end, text, tags }` burnt in by libass. The camera sweeps over a photograph,
 * with a cut every 3 s, unless `backdrop` is a colour. `scene` filters the photograph, and `after` the result.
 */
export async function burntIn(
  name,
  cues,
  { backdrop, size = [640, 360], style = {}, scene = "null", after = "null", speed = 1 },
) {
  const [width, height] = size;
  const {
    font = "DejaVu Sans",
    points = 24,
    colour = "FFFFFF",
    outline = 1.5,
    shadow = 0,
    boxed = false,
    bold = false,
    place = 2,
    margin = 18,
  } = style;
  const script = join(scratch, `${name}.ass`);
  writeFileSync(
    script,
    [
      `[Script Info]\nScriptType: v4.00+\nPlayResX: ${width}\nPlayResY: ${height}\nWrapStyle: 2\n[V4+ Styles]`,
      "Format: Name, Fontname, Fontsize, PrimaryColour, OutlineColour, BackColour, Bold, BorderStyle, Outline, Shadow, Alignment, MarginL, MarginV",
      `Style: Default,${font},${points},&H00${colour},&H${boxed ? 50 : "00"}000000,&H00000000,${Number(bold)},${boxed ? 3 : 1},${outline},${shadow},${place},30,${margin}`,
      "[Events]\nFormat: Start, End, Style, Text",
      ...cues.map(
        ({ start, end, text, tags = "" }) =>
          `Dialogue: ${clock(start)},${clock(end)},Default,{${tags}}${text.replaceAll("\n", "\\N")}`,
      ),
    ].join("\n"),
  );

  const sweep = (phase) => `(0.5+0.5*sin(${speed}*t*0.6+${phase}*floor(t/3)))`;
  const camera = `scale=${width * 1.5}:${height * 1.5},format=yuv420p,${scene},loop=-1:1,setpts=N/25/TB,crop=${width}:${height}:'(iw-ow)*${sweep(2)}':'(ih-oh)*${sweep(3)}'`;
  const isColour = backdrop.startsWith("#");
  const input = isColour
    ? ["-f", "lavfi", "-i", `color=${backdrop}:s=${width}x${height}:r=25`]
    : ["-i", await photograph(backdrop)];
  const seconds = Math.max(...cues.map((cue) => cue.end)) + 0.6;
  const path = join(scratch, `${name}.mp4`);
  const filters = `${isColour ? scene : camera},setsar=1,ass=${script},${after}`;
  await ffmpeg(
    ...input,
    "-vf",
    filters,
    "-t",
    `${seconds}`,
    "-r",
    "25",
    "-preset",
    "veryfast",
    "-crf",
    "26",
    "-pix_fmt",
    "yuv420p",
    path,
  );
  return { path, seconds };
}

/** The characters that must be inserted, deleted or replaced to make one text the other. */
export function edits(one, other) {
  let row = Array.from({ length: [...other].length + 1 }, (_, index) => index);
  for (const character of one) {
    const next = [row[0] + 1];
    for (const [index, wanted] of [...other].entries())
      next.push(Math.min(next[index] + 1, row[index + 1] + 1, row[index] + Number(character !== wanted)));
    row = next;
  }
  return row.at(-1);
}

/** The processor time of a node's workers that have ended: fields 16 and 17 in proc_pid_stat(5). */
function workersSeconds(node) {
  const fields = readFileSync(`/proc/${node.pid}/stat`, "utf8").split(") ").at(-1).split(" ");
  return (Number(fields[13]) + Number(fields[14])) / 100;
}

let exported = 0;
/** Runs a step on a file in `scratch`. Returns it with its first result's path, and its workers' processor time. */
export async function runStep(node, input, kind, parameters) {
  const client = new LibraryClient(node);
  const before = workersSeconds(node);
  exported += 1;
  const steps = [{ kind, parameters, output: { export: { location: "videos", path: `/out${exported}/` } } }];
  const { id } = await client.ask("POST", "/v1/tasks", {
    input: { object: { location: "videos", path: basename(input) } },
    steps,
  });

  const hasEnded = async () => ["done", "failed"].includes((await client.ask("GET", `/v1/tasks/${id}`)).state);
  await until(`the step ${kind}`, hasEnded, STEP_MS_MAX);
  const [step] = (await client.ended(id)).steps;
  assert.equal(step.state, "done", JSON.stringify(step.fault));
  return {
    ...step,
    path: step.files?.[0] && join(scratch, step.files[0].object.path),
    cpuSeconds: workersSeconds(node) - before,
  };
}
