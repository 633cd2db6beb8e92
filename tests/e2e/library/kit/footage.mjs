// Composed videos whose truth is known, steps on them, and measurements of the results.

import { strict as assert } from "node:assert";
import { basename, join } from "node:path";

import { ffmpeg, LibraryClient, run, scratch } from "../../../harness/library.mjs";

/** The section that lets a node read and write the test's folder. */
export const FOLDER = `[[library.sources.folders]]\nname = "files"\npath = "${scratch}"\n`;
/** So that the encoder hides nothing that is measured. */
export const EXACT = { quality: 10, speed: "fastest" };

/** The filters of a coloured texture that is panned across, and is another every `shot` seconds. */
export function shots({ seed = 1, width = 640, height = 360, rate = 10, shot = 2, pan = 60 } = {}) {
  const large = `${width + pan * shot}:${height}`;
  const octave = (columns) =>
    `color=gray:s=${columns}x${columns / 2}:r=1/${shot},format=yuv444p,noise=c0s=100:c1s=40:c2s=40:allf=t:all_seed=${seed * 1000 + columns},scale=${large}`;
  const panning = `fps=${rate},crop=${width}:${height}:'mod(t,${shot})*${pan}':0`;
  return `${octave(16)}[coarse];${octave(96)}[fine];[coarse][fine]blend=all_expr='A*0.75+B*0.25',format=yuv420p,setsar=1,${panning}`;
}

/** Encodes what a filter graph generates, and returns the path. */
export async function compose(name, graph, seconds, ...options) {
  const path = join(scratch, name);
  const video = name.endsWith(".mp4") ? ["-c:v", "libx264", "-preset", "ultrafast", "-crf", "18", "-g", "20"] : [];
  await ffmpeg("-filter_complex", graph, "-t", `${seconds}`, ...video, ...options, path);
  return path;
}

let exported = 0;

/** Runs one step on a file of the folder. Returns the step, with the `path` of its first file. */
export async function runStep(node, input, kind, parameters) {
  exported += 1;
  const task = await new LibraryClient(node).task({
    input: { object: { location: "files", path: basename(input) } },
    output: { export: { location: "files", path: `/result${exported}/` } },
    steps: [{ kind, parameters }],
  });
  assert.equal(task.state, "done", JSON.stringify(task.steps));

  const [step] = task.steps;
  return { ...step, path: join(scratch, step.files[0].object.path) };
}

const logOf = async (...args) => (await run("ffmpeg", ["-hide_banner", "-nostdin", ...args, "-f", "null", "-"])).stderr;

/** The `psnr` or `ssim` of two videos, frame by frame, after `filters`; `before` is for the second alone. */
export async function compare(metric, one, other, filters = "null", before = "null") {
  const common = `${filters},settb=1,setpts=N`;
  const log = await logOf(
    "-i",
    one,
    "-i",
    other,
    "-an",
    "-lavfi",
    `[0:v:0]${common}[a];[1:v:0]${before},${common}[b];[a][b]${metric}=shortest=1`,
  );
  const [, value] = /(?:average|All):(\S+)/.exec(log);
  return value === "inf" ? Infinity : Number(value);
}

/** The integrated loudness and the true peak of an audio track. */
export async function loudnessOf(path, track = 0) {
  const log = await logOf("-i", path, "-map", `0:a:${track}`, "-af", "ebur128=peak=true:framelog=verbose");
  return { lufs: Number(/I: +(\S+) LUFS/.exec(log)[1]), peak: Number(/Peak: +(\S+) dBFS/.exec(log)[1]) };
}

/** The samples of the first channel. */
export async function samplesOf(path) {
  const { stdout } = await run("ffmpeg", ["-v", "error", "-i", path, "-af", "pan=mono|c0=c0", "-f", "f32le", "-"], {
    encoding: "buffer",
  });
  return new Float32Array(Uint8Array.from(stdout).buffer);
}

/** The ratio in dB of clean samples to what others differ from them. A delay ruins it. */
export function snr(clean, other) {
  const energy = clean.reduce((sum, sample) => sum + sample ** 2, 0);
  const error = clean.reduce((sum, sample, index) => sum + (sample - other[index]) ** 2, 0);
  return 10 * Math.log10(energy / error);
}

/** Syllables of a gliding tone with overtones, and pauses between them. */
export const syllables = (level = 0.2, rate = 48_000) =>
  `aevalsrc='st(0,2*PI*(180*t+4*sin(5*t)));${level}*max(0,sin(2*PI*1.3*t)+0.3)*(sin(ld(0))+sin(3*ld(0))/2+sin(7*ld(0))/4)':s=${rate}`;
