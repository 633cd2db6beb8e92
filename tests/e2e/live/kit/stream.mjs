// Streams by tools that are not ours: ffmpeg sends, ffprobe reads and judges.

import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";

import { DEBIAN_PYTHON, PYTHON } from "../../../harness/puppet.mjs";
import { until } from "../../../harness/wait.mjs";

const LOG_LINES_MAX = 500;

/** A program whose end and words can be waited for. */
export class Tool {
  constructor(program, args) {
    this.script = program;
    this.log = [];
    this.child = spawn(program, args, { stdio: ["ignore", "pipe", "pipe"] });
    // At "exit", its last output may still be in the pipes.
    this.ended = once(this.child, "close").then(([code]) => code);
    this.out = [];
    this.child.stdout.on("data", (chunk) => this.out.push(chunk));
    this.child.stderr.setEncoding("utf8").on("data", (text) => {
      this.log.push(...text.split(/[\r\n]/).filter(Boolean));
      this.log.splice(0, this.log.length - LOG_LINES_MAX);
    });
  }

  /** Everything it wrote, when it has ended. */
  async text() {
    await this.ended;
    return Buffer.concat(this.out).toString("utf8");
  }

  async close(signal = "SIGKILL") {
    if (this.child.exitCode === null && !this.child.signalCode) this.child.kill(signal);
    await this.ended;
  }
}

const H264 = ["-c:v", "libx264", "-preset", "ultrafast", "-tune", "zerolatency"];

/** An ffmpeg of our days, which PyPI has: it sends and reads HEVC and AV1 by RTMP. */
export const newFfmpeg = () =>
  execFileSync(PYTHON, ["-c", "import imageio_ffmpeg; print(imageio_ffmpeg.get_ffmpeg_exe())"], { encoding: "utf8" }).trim();

/**
 * An encoder that sends a moving picture of one colour's test card with a tone, in real time, until it is closed.
 * `pace` says how fast it goes.
 */
export function push(url, { size = "640x360", fps = 25, hertz = 440, seconds, pace = ["-re"], input = "testsrc2", more = [], program = "ffmpeg", coder = H264, format = "flv" } = {}) {
  const length = seconds ? ["-t", `${seconds}`] : [];
  const args = [
    ...["-hide_banner", "-loglevel", "warning", ...pace, "-f", "lavfi", "-i", `${input}=size=${size}:rate=${fps}`],
    ...[...pace, "-f", "lavfi", "-i", `sine=frequency=${hertz}:sample_rate=48000`],
    ...[...coder, "-pix_fmt", "yuv420p", "-g", `${fps}`, "-b:v", "800k"],
    ...["-c:a", "aac", "-b:a", "96k", ...length, ...more, "-f", format, url],
  ];
  return new Tool(program, args);
}

/** An encoder that passes a file on as it is, in real time. */
export const passOn = (file, url) => new Tool("ffmpeg", ["-hide_banner", "-loglevel", "warning", "-re", "-i", file, "-c", "copy", "-f", "flv", url]);

/** The same again and again, until it is closed. */
export const passOnForever = (file, url) => new Tool("ffmpeg", ["-v", "warning", "-re", "-stream_loop", "-1", "-i", file, "-c", "copy", "-f", "flv", url]);

/**
 * GStreamer's RTSP server, which sends a file as a camera would: to whoever names itself `me` with the password
 * `se:cret`.
 */
export function camera(port, file, audio = "aac") {
  const script = new URL("../../../../live/origin/tests/it/rtsp_server.py", import.meta.url).pathname;
  return new Tool(DEBIAN_PYTHON, [script, `${port}`, file, "h264", audio]);
}

/** Has an ffmpeg decode `seconds` of a stream: the codec of its frames, and how many there were. */
export async function decode(program, url, seconds) {
  const tool = new Tool(program, ["-hide_banner", "-i", url, "-t", `${seconds}`, "-an", "-f", "null", "-"]);
  await tool.ended;
  const log = tool.log.join("\n");
  // What comes in is told first; its line may be broken where another thread speaks.
  return { codec: /Video: (\w+)/.exec(log)?.[1], pictures: Number(/.*frame=\s*(\d+)/s.exec(log)?.[1]), log };
}

/**
 * Reads a stream with GStreamer until `frames` of audio and of frames have come: their times by media type, and every
 * complaint.
 */
export async function playByGstreamer(url, frames) {
  const script = new URL("../../../python/play_gstreamer.py", import.meta.url).pathname;
  return JSON.parse(await new Tool(DEBIAN_PYTHON, [script, url, `${frames}`]).text());
}

/**
 * What ffprobe makes of `seconds` of a stream: its streams, its packets, and every complaint (not that an
 * initialisation segment was read again with a playlist).
 */
export async function probe(url, seconds = 4, more = []) {
  const entries = "stream=codec_type,codec_name,width,height:packet=codec_type,pts_time,dts_time,flags";
  const args = ["-v", "error", ...more, "-show_entries", entries, "-read_intervals", `%+${seconds}`, "-of", "json", url];
  const tool = new Tool("ffprobe", args);
  const text = await tool.text();
  const { streams = [], packets = [] } = JSON.parse(text || "{}");
  const of = (kind) => packets.filter((packet) => packet.codec_type === kind);
  return { code: await tool.ended, streams, video: of("video"), audio: of("audio"), log: tool.log };
}

/** What is wrong with the times of packets; empty when all is well. `gap` is the longest pause allowed, in seconds. */
export function faults(packets, gap) {
  const times = packets.map((packet) => Number(packet.dts_time));
  const wrong = [];
  times.forEach((time, n) => {
    const step = n === 0 ? 0 : time - times[n - 1];
    if (Number.isNaN(time) || step < 0 || step > gap) wrong.push(`packet ${n}: ${times[n - 1]} -> ${time}`);
  });
  return wrong;
}

/** Plays `seconds` of a stream with mpv, without a screen and loudspeakers: how far it came, and every complaint. */
export async function play(url, seconds) {
  const status = "at ${=time-pos}";
  const args = ["--no-config", "--vo=null", "--ao=null", `--length=${seconds}`, "--msg-level=all=warn,statusline=status", `--term-status-msg=${status}`, url];
  const tool = new Tool("mpv", args);
  const lines = `${await tool.text()}\n${tool.log.join("\n")}`.replaceAll(/\x1b\[[\d;]*\w/g, "").split(/[\r\n]+/).map((line) => line.trim()).filter(Boolean);
  const at = lines.findLast((line) => line.startsWith("at "))?.slice(3);
  // FFmpeg reads the initialisation segment again with each playlist, and says so.
  const log = lines.filter((line) => !line.startsWith("at ") && !line.includes("duplicated MOOV"));
  return { code: await tool.ended, seconds: Number(at), log };
}

/** The colours of the left and the right half of the first picture at an address, as red, green and blue. */
export async function colours(url, more = []) {
  const small = ["-vf", "format=rgb24,scale=2:1:flags=area", "-frames:v", "1", "-f", "rawvideo", "-"];
  const tool = new Tool("ffmpeg", ["-v", "error", ...more, "-i", url, "-an", ...small]);
  await tool.ended;
  const seen = [...Buffer.concat(tool.out)];
  return [seen.slice(0, 3), seen.slice(3, 6)];
}

/** Waits until a stream can be played. */
export const isLive = (node, stream) =>
  until(`${stream} to be live`, async () => {
    const answer = await fetch(`${node.http}/live/${stream}.flv`);
    await answer.body.cancel();
    return answer.ok;
  });
