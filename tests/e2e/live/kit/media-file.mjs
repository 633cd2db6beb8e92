// What FFmpeg finds in a finished file.

import { strict as assert } from "node:assert";
import { execFile } from "node:child_process";
import { promisify } from "node:util";

const run = promisify(execFile);
const SAMPLES_PER_SECOND = 8_000;
const LAST_FRAMES = 25;
const BUFFER = { encoding: "buffer", maxBuffer: 64 << 20 };

/** Its container, length, codecs and size. It must decode to its end without a complaint. */
export async function inspect(path) {
  const { stderr } = await run("ffmpeg", ["-v", "error", "-i", path, "-enc_time_base", "1/90000", "-f", "null", "-"]);
  assert.equal(stderr, "");
  const { stdout } = await run("ffprobe", ["-v", "error", "-show_format", "-show_streams", "-of", "json", path]);
  const { format, streams } = JSON.parse(stdout);
  const video = streams.find((stream) => stream.codec_type === "video");
  return {
    container: format.format_name.split(",")[0],
    seconds: Number(format.duration),
    codecs: streams.map((stream) => stream.codec_name),
    size: video && `${video.width}x${video.height}`,
  };
}

/** The largest difference in brightness between the upper and the lower half of the last frames. */
export async function contrastAtEnd(path) {
  const halves = ["-an", "-vf", "format=gray,scale=1:2:flags=area", "-f", "rawvideo", "-"];
  const { stdout } = await run("ffmpeg", ["-v", "error", "-i", path, ...halves], BUFFER);
  const last = [...stdout.subarray(-2 * LAST_FRAMES)];
  return Math.max(...last.map((shade, at) => (at % 2 ? Math.abs(shade - last[at - 1]) : 0)));
}

/** Which of some tones are heard on the left channel, and which on the right. */
export async function tones(path, candidates) {
  const raw = ["-vn", "-ac", "2", "-ar", `${SAMPLES_PER_SECOND}`, "-f", "f32le", "-"];
  const { stdout } = await run("ffmpeg", ["-v", "error", "-i", path, ...raw], BUFFER);
  return [0, 1].map((channel) => {
    const samples = Array.from({ length: stdout.length / 8 }, (_, at) => stdout.readFloatLE(8 * at + 4 * channel));
    return candidates.filter((hertz) => amplitude(samples, hertz) > 0.03);
  });
}

/**
 * The amplitude of each of some tones on the left channel; `input` are FFmpeg's arguments. It is that of the louder
 * tenths of a second, because a sender on a busy machine leaves gaps.
 */
export async function amplitudes(input, candidates) {
  const raw = ["-vn", "-af", "pan=mono|c0=c0", "-ar", `${SAMPLES_PER_SECOND}`, "-f", "f32le", "-"];
  const { stdout } = await run("ffmpeg", ["-v", "error", ...input, ...raw], BUFFER);
  const samples = Array.from({ length: stdout.length / 4 }, (_, at) => stdout.readFloatLE(4 * at));
  const length = SAMPLES_PER_SECOND / 10;
  const tenths = Array.from({ length: samples.length / length }, (_, at) =>
    samples.slice(at * length, (at + 1) * length),
  );
  return candidates.map((hertz) => tenths.map((tenth) => amplitude(tenth, hertz)).sort((a, b) => b - a)[1]);
}

/** The mean amplitude of a tone, over tenths of a second: its phase may jump between them. */
function amplitude(samples, hertz) {
  const length = SAMPLES_PER_SECOND / 10;
  const windows = Math.floor(samples.length / length);
  let sum = 0;
  for (let window = 0; window < windows; window += 1) {
    let real = 0;
    let imaginary = 0;
    for (let at = 0; at < length; at += 1) {
      const angle = (2 * Math.PI * hertz * at) / SAMPLES_PER_SECOND;
      real += samples[window * length + at] * Math.cos(angle);
      imaginary += samples[window * length + at] * Math.sin(angle);
    }
    sum += (2 * Math.hypot(real, imaginary)) / length;
  }
  return sum / windows;
}
