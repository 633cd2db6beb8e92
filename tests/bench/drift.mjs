// Benchmark of audio and video drift in an egress: a browser claps once a second, a white frame and a tone at the same
// moment, and once a minute ffmpeg tells when each is in the stream. What matters is the change: the browser itself is
// some way off from the beginning on.
// After the first minute frames come 200 ms late to the browser's encoder for some seconds, as they do on a machine
// that is overloaded for a moment. Chromium dates them back from then on, and the mixer has to see through that.
// Arguments: [minutes, default 30]

import { execFile } from "node:child_process";
import { promisify } from "node:util";

import { Browser } from "../harness/browser.mjs";
import { StoaNode } from "../harness/node.mjs";
import { protocolTimer } from "../harness/wait.mjs";
import { goLive } from "../e2e/live/kit/egress.mjs";

const ROOM = "bench";
const MINUTES = Number(process.argv[2] ?? 30);
const LOOK_S = 12;
const LATE_MS = 200;
const LATE_FOR_MS = 6_000;
const run = promisify(execFile);

const node = await StoaNode.start({ dev: true });
const chromium = await Browser.chromium();
try {
  const person = await chromium.join(node, ROOM, "clapper");
  await person.run(clap);
  const { playback } = await goLive(node, ROOM, { video: { width: 320, height: 180, fps: 30 } });
  const began = Date.now();
  console.log("| minute | sound after picture, ms | claps |\n|---|---|---|");
  for (let minute = 0; minute <= MINUTES; minute += 1) {
    await new Promise((done) => protocolTimer(Math.max(0, began + minute * 60_000 - Date.now()), done));
    const off = await offsets(playback.flv);
    if (minute === 1) await person.run(comeLate, LATE_MS, LATE_FOR_MS);
    console.log(`| ${minute} | ${off[off.length >> 1]} (${off[0]} to ${off.at(-1)}) | ${off.length} |`);
  }
} finally {
  await chromium.close();
  await node.stop();
}

/** Publishes claps. Runs in the page. */
async function clap() {
  const canvas = Object.assign(document.createElement("canvas"), { width: 320, height: 180 });
  const pen = canvas.getContext("2d");
  const context = new AudioContext({ sampleRate: 48_000 });
  const [tone, gain, out] = [context.createOscillator(), context.createGain(), context.createMediaStreamDestination()];
  gain.gain.value = 0;
  tone.connect(gain).connect(out);
  tone.start();
  const picture = new MediaStreamTrackGenerator({ kind: "video" });
  const frames = picture.writable.getWriter();
  window.late = { ms: 0, until: 0 };
  const show = () => {
    const [now, { ms, until }] = [performance.now(), window.late];
    frames.write(new VideoFrame(canvas, { timestamp: (now - (now < until ? ms : 0)) * 1_000 }));
  };
  let claps = false;
  setInterval(() => {
    const now = Date.now() % 1_000 < 200;
    if (now === claps) return;
    claps = now;
    gain.gain.setValueAtTime(claps ? 0.8 : 0, context.currentTime);
    pen.fillStyle = claps ? "#fff" : "#000";
    pen.fillRect(0, 0, 320, 180);
    show();
  }, 5);
  setInterval(show, 33);
  const [sound] = out.stream.getAudioTracks();
  await window.room.localParticipant.publishTrack(picture, { source: "camera", videoCodec: "vp8", simulcast: false });
  await window.room.localParticipant.publishTrack(sound, { source: "microphone", dtx: false, red: false });
}

/** Has frames say for a while that they were on their way for long. Runs in the page. */
function comeLate(lateMs, forMs) {
  window.late = { ms: lateMs, until: performance.now() + forMs };
}

/** How much later than the video the audio of each clap is in some seconds of a stream, in milliseconds, sorted. */
async function offsets(url) {
  const [light, loud] = ["lavfi.signalstats.YAVG", "lavfi.astats.Overall.RMS_level"];
  const picture = `[0:v]scale=16:16,signalstats,metadata=mode=print:key=${light}:file=pipe\\\\:1[v]`;
  const sound = `[0:a]asetnsamples=240,astats=metadata=1:reset=1,ametadata=mode=print:key=${loud}:file=pipe\\\\:2[a]`;
  const args = ["-v", "error", "-i", url, "-filter_complex", `${picture};${sound}`, "-map", "[v]", "-map", "[a]", "-t", `${LOOK_S}`];
  const { stdout, stderr } = await run("ffmpeg", [...args, "-f", "null", "-"], { maxBuffer: 1 << 26 });
  const [seen, heard] = [begins(stdout, 120), begins(stderr, -30)];
  const nearest = (at) => heard.reduce((best, one) => (Math.abs(one - at) < Math.abs(best - at) ? one : best), Infinity);
  return seen.map((at) => Math.round(nearest(at) - at)).filter((off) => Math.abs(off) < 500).sort((a, b) => a - b);
}

/** When a value that ffmpeg printed rose above a threshold, in milliseconds. */
function begins(text, threshold) {
  const found = [];
  let [time, was] = [0, true];
  for (const line of text.split("\n")) {
    const at = /pts_time:(\S+)/.exec(line);
    if (at) time = Number(at[1]) * 1_000;
    if (!line.startsWith("lavfi.")) continue;
    const is = Number(line.split("=")[1]) > threshold;
    if (is && !was) found.push(time);
    was = is;
  }
  return found;
}
