// Benchmark of page recording: a page with a clock and tones at 720p30, paused, refreshed and resumed halfway. ffmpeg
// tells how many frames are new, how far the tones are from the clock, and whether there is a gap.
// Arguments: [seconds, default 40]

import { EAGER, LibraryClient } from "../harness/library.mjs";
import { StoaNode } from "../harness/node.mjs";
import { Site, readClock, recordingIs, shownAt } from "../harness/pages.mjs";
import { measuredTime } from "../harness/wait.mjs";

const SECONDS = Number(process.argv[2] ?? 40);
const PAUSE_MS = 4_000;

const [node, site] = await Promise.all([StoaNode.start({ dev: true, env: EAGER }), Site.start()]);
try {
  const library = new LibraryClient(node);
  const { id } = await library.ask("POST", "/v1/pages", { url: `${site.url}/clock`, manualStart: true, maxDuration: SECONDS });
  await recordingIs(library, id, "to be loaded", ({ state }) => state === "ready");
  await measuredTime(PAUSE_MS);
  await library.ask("POST", `/v1/pages/${id}/resume`);
  await recordingIs(library, id, "to begin", ({ state }) => state === "recording");
  await measuredTime(SECONDS * 500);
  for (const action of ["pause", "refresh"]) await library.ask("POST", `/v1/pages/${id}/${action}`);
  await measuredTime(PAUSE_MS);
  await library.ask("POST", `/v1/pages/${id}/resume`);
  await measuredTime(SECONDS * 500);
  const { asset } = await recordingIs(library, id, "to be done", ({ state }) => state === "done");

  const { video, duration, frames, tones, longestStep } = await readClock(library.url((await library.play(asset)).mp4));
  const isNew = frames.map((frame, index) => frame.isPage && frame.clock !== frames[index - 1]?.clock);
  const share = (some) => some.filter(Boolean).length / some.length;
  const fresh = share(isNew);
  const minutes = Array.from({ length: Math.ceil(SECONDS / 60) }, (_, minute) => share(isNew.slice(minute * 1_800, (minute + 1) * 1_800)));
  // A tone begins with a whole second of the clock.
  const lateMs = tones.map((at) => {
    const frame = frames.findLast((frame) => frame.at <= at) ?? frames[0];
    return ((shownAt(frame) + (at - frame.at) * 1000 + 500) % 1000) - 500;
  });
  // A run of the encoder may begin within a tone.
  const isWhole = (index) => Math.abs(tones[index + 1] - tones[index] - 1) < 0.15;
  const whole = lateMs.filter((_, index) => isWhole(index)).toSorted((a, b) => a - b);
  const [least, median, most] = [0, whole.length >> 1, -1].map((index) => Math.round(whole.at(index)));
  // A gap is a missing frame. Where pieces are joined, a frame may last as much longer as an audio frame does.
  const isGood = fresh >= 0.98 && Math.max(-least, most) <= 80 && longestStep.video < 2 / 30 && longestStep.audio < 0.08;
  console.log(`${video.width}x${video.height} at ${video.r_frame_rate}, ${duration.toFixed(1)} s, ${frames.length} frames, ${(fresh * 100).toFixed(1)} % new`);
  console.log(`new by minute: ${minutes.map((part) => (part * 100).toFixed(1)).join(", ")} %`);
  console.log(`audio after video at ${whole.length} tones: least ${least} ms, median ${median} ms, most ${most} ms`);
  // A browser without processor time repeats a frame, which makes the tone beside it look early.
  const lags = frames.map((frame) => frame.at * 1000 - shownAt(frame));
  const stallAt = (at) => {
    const index = Math.max(frames.findLastIndex((frame) => frame.at <= at), 0);
    return Math.round(lags[index] - Math.min(...lags.slice(index, index + 15)));
  };
  const off = tones.map((at, index) => `${Math.round(lateMs[index])} ms at ${at.toFixed(1)} s (video stalled by ${stallAt(at)} ms)`).filter((_, index) => isWhole(index) && Math.abs(lateMs[index]) > 80);
  console.log(`tones more than 80 ms off: ${off.join(", ") || "none"}`);
  console.log(`longest step: video ${Math.round(longestStep.video * 1000)} ms, audio ${Math.round(longestStep.audio * 1000)} ms`);
  process.exitCode = isGood ? 0 : 1;
} finally {
  await Promise.all([node.stop(), site.close()]);
}
