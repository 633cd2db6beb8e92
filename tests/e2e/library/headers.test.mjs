// Files whose headers do not tell what they hold. Each plays as long as its packets do, or fails for the true cause.

import { strict as assert } from "node:assert";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

import { EAGER, ffmpeg, ffprobe, film, LibraryClient, run, scratch } from "../../harness/library.mjs";
import { streamsOf } from "../../harness/playback.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";

const shared = stage({ node: { env: EAGER } });
const client = () => new LibraryClient(shared.node);
const H264 = "-c:v libx264 -preset ultrafast -g 10 -pix_fmt yuv420p";
const video = (seconds) => `-f lavfi -i testsrc2=s=64x36:r=10:d=${seconds}`;
const plain = await film("plain.mp4", { seconds: 3, size: "64x36", more: ["-movflags", "+faststart"] });

async function make(name, options) {
  await ffmpeg(...options.split(" "), join(scratch, name));
  return join(scratch, name);
}

function saved(name, content) {
  writeFileSync(join(scratch, name), content);
  return join(scratch, name);
}

/** Uploads a file, whose asset and playlists must all last so many seconds. */
async function plays(path, seconds, tracks = 2) {
  const { id, state, fault, info } = await client().upload(path);
  assert.equal(state, "ready", JSON.stringify(fault));

  const streams = await streamsOf(client().url((await client().play(id)).hls));
  const lengths = streams.map(({ playlist }) => [...playlist.matchAll(/EXTINF:([\d.]+)/g)].reduce((sum, [, length]) => sum + Number(length), 0));
  assert.equal(lengths.length, tracks);
  assert.ok([info.duration, ...lengths].every((length) => Math.abs(length - seconds) < 0.25), `${info.duration} s, with playlists of ${lengths} s`);
  return { id, info };
}

async function fails(path, kind, message) {
  const { fault } = await client().upload(path);
  assert.equal(fault?.kind, kind, JSON.stringify(fault));
  assert.match(fault.message, message);
}

extended("MPEG-TS whose audio begins late and ends early gets silence around it", shared, async () => {
  await plays(await make("late.ts", `${video(30)} -itsoffset 15 -f lavfi -i sine=r=8000:d=2 ${H264} -c:a aac`), 30);
});

extended("MPEG-TS whose video begins late, or whose audio pauses, keeps its length", shared, async () => {
  await plays(await make("late-video.ts", `-itsoffset 15 ${video(5)} -f lavfi -i sine=r=8000:d=20 ${H264} -fps_mode passthrough -c:a aac`), 20);
  await plays(await make("pause.ts", `${video(20)} -f lavfi -i sine=r=8000:d=20,aselect='not(between(t,2,17))' ${H264} -c:a aac`), 20);
});

extended("FLV whose audio begins after two minutes keeps it", shared, async () => {
  await plays(await make("late.flv", `${video(125)} -itsoffset 120 -f lavfi -i sine=r=11025:d=5 ${H264} -c:a libmp3lame`), 125);
});

extended("a subtitle that outlasts the video does not count, and a Matroska file that was cut off fails", shared, async () => {
  const cues = saved("long.srt", "1\n00:00:01,000 --> 00:00:20,000\nStill here\n");
  const path = await make("excerpt.mkv", `-i ${plain} -i ${cues} -c copy`);
  await plays(path, 3);

  const whole = readFileSync(path);
  await fails(saved("cut.mkv", whole.subarray(0, whole.length >> 1)), "Truncated", /ends after/);
});

extended("an MP4 whose duration is unknown, or whose tracks both begin late, lasts as long as its samples", shared, async () => {
  const file = readFileSync(await make("fragments.mp4", `-i ${plain} -c copy -movflags frag_keyframe+empty_moov`));
  for (const { index } of file.toString("latin1", 0, file.indexOf("moof")).matchAll(/mvhd|mdhd/g)) file.writeInt32BE(-1, index + 20);
  await plays(saved("unknown.mp4", file), 3);

  await plays(await make("offset.mp4", `-i ${plain} -c copy -output_ts_offset 10`), 3);
});

scenario("an MP4 is cut off only if samples are missing", shared, async () => {
  const file = readFileSync(plain);
  await fails(saved("cut.mp4", file.subarray(0, -20)), "Truncated", /within its samples/);

  const sizeAt = file.indexOf("mdat") - 4;
  file.writeUInt32BE(file.readUInt32BE(sizeAt) + 100, sizeAt);
  await plays(saved("overstated.mp4", file), 3);
});

extended("an MP4 that the packager refuses is converted", shared, async () => {
  const file = readFileSync(await make("lengths.mp4", `${video(2)} ${H264} -x264-params repeat-headers=1`));
  // Start codes replace the lengths of the NAL units, and the decoder configuration is emptied.
  const samplesAt = file.indexOf("mdat") + 4;
  const samplesEnd = samplesAt - 8 + file.readUInt32BE(samplesAt - 8);
  for (let at = samplesAt; at < samplesEnd; ) {
    const length = file.readUInt32BE(at);
    file.writeUInt32BE(1, at);
    at += 4 + length;
  }
  const configurationAt = file.lastIndexOf("avcC") - 4;
  file.writeUInt32BE(file.readUInt32BE(configurationAt) - 8, configurationAt + 8);
  file.write("free", configurationAt + 12);
  file.writeUInt32BE(8, configurationAt);

  await plays(saved("start-codes.mp4", file), 2, 1);
});

/** Parts of two seconds with a tone of 440 Hz, each with its own options, as one file. */
async function joined(name, inputs, ...parts) {
  const paths = await Promise.all(parts.map((options, index) => make(`${index}-${name}`, `${inputs} -output_ts_offset ${1 + index * 2.05} ${options}`)));
  return saved(name, Buffer.concat(paths.map((path) => readFileSync(path))));
}
const TONE = "-f lavfi -i sine=440:r=48000:d=2";

extended("AAC whose rate or channels change midway keeps its length and its pitch", shared, async () => {
  for (const [path, seconds] of [
    [await joined("rates.aac", TONE, "-ar 48000", "-ar 24000 -ac 2", "-ar 48000"), 6.1],
    [await joined("channels.ts", TONE, "-c:a aac -ac 2", "-c:a aac -ac 6"), 4.1],
    [await joined("falling.ts", TONE, "-c:a aac", "-c:a aac -ar 24000"), 4.1],
  ]) {
    const { id } = await plays(path, seconds, 1);
    const url = client().url((await client().play(id)).hls);
    const { stdout, stderr } = await run("ffmpeg", ["-v", "error", "-i", url, ..."-ss 2.5 -t 1 -ac 1 -f s8 -".split(" ")], { encoding: "buffer" });
    const samples = new Int8Array(stdout);
    const periods = samples.filter((sample, index) => sample >= 0 && samples[index - 1] < 0).length;
    assert.equal(`${stderr}`, "");
    assert.ok(Math.abs(periods - 440) <= 2, `${path}: ${periods} Hz`);
  }

  await fails(await joined("rising.ts", TONE, "-c:a aac -ar 16000", "-c:a aac"), "Unsupported", /sample rate/);
});

extended("video whose size changes midway is brought to one size", shared, async () => {
  const stream = await joined("sizes.ts", `${video(2)} ${H264}`, "-s 64x36", "-s 48x48 -output_ts_offset 3");
  const first = readFileSync(await make("first.flv", `${video(2)} ${H264}`));
  const second = readFileSync(await make("second.flv", `${video(2)} ${H264} -s 48x48 -output_ts_offset 2`));
  const FLV_HEADER_BYTES = 13;

  // The first size is only in its header, and the second only in its samples.
  const later = await make("later.flv", `${video(2)} ${H264} -s 48x48 -x264-params repeat-headers=1`);
  const list = saved("sizes.txt", `file '${join(scratch, "first.flv")}'\nfile '${later}'\n`);
  const matroska = await make("sizes.mkv", `-f concat -safe 0 -auto_convert 0 -i ${list} -c copy`);

  for (const path of [stream, matroska, saved("sizes.flv", Buffer.concat([first, second.subarray(FLV_HEADER_BYTES)]))]) {
    const { id } = await plays(path, 4, 1);
    const { frames } = await ffprobe(client().url((await client().play(id)).mp4), "-show_entries", "frame=width,height");
    // Of a change within the first seconds, some versions of FFmpeg report the later size.
    const sizes = new Set(frames.map(({ width, height }) => `${width}x${height}`));
    assert.deepEqual([frames.length, sizes.size], [40, 1]);
  }
});

extended("a raw H.264 stream keeps its length and rate", shared, async () => {
  const { info } = await plays(await make("camera.h264", `${video(30)} ${H264}`), 30, 1);
  assert.equal(info.video[0].frameRate, 10);
});

extended("an AVIF photo is an image, and one in an unknown codec is not called damaged", shared, async () => {
  const path = await make("photo.avif", "-f lavfi -i testsrc2=s=64x64 -frames:v 1 -c:v libaom-av1 -cpu-used 8 -still-picture 1");
  const { id, info } = await client().upload(path);
  const { hls, cover } = await client().play(id);
  assert.deepEqual([info.duration, info.video[0].width, hls, typeof cover], [0, 64, undefined, "string"]);

  const file = readFileSync(path);
  file.write("vvc1", file.indexOf("av01", file.indexOf("infe")));
  await fails(saved("other.avif", file), "Unsupported", /HEVC or AV1/);
});

scenario("a video is refused if it is encrypted, or if its audio cannot be read", shared, async () => {
  const key = "00".repeat(16);
  await fails(await make("drm.mp4", `-i ${plain} -c copy -encryption_scheme cenc-aes-ctr -encryption_key ${key} -encryption_kid ${key}`), "Unsupported", /encrypted/);

  const file = readFileSync(await make("known.mkv", `-i ${plain} -c copy`));
  file.write("A_XYZ", file.indexOf("A_AAC"));
  await fails(saved("unknown.mkv", file), "Unsupported", /audio/);
});
