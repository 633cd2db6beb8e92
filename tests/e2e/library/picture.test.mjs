// What happens to the picture: colours, transparency, rotation, still frames, HEVC, and the place of a recording.

import { strict as assert } from "node:assert";
import { readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { crc32 } from "node:zlib";

import { EAGER, ffmpeg, ffprobe, LibraryClient, run, scratch } from "../../harness/library.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";

const config = `[library]\nkeep_original = false\n[[library.sources.folders]]\nname = "films"\npath = "${scratch}"\n`;
const shared = stage({ node: { env: EAGER, config } });
const client = () => new LibraryClient(shared.node);
const object = (path) => ({ object: { location: "films", path: relative(scratch, path) } });

const GREEN = [32, 192, 64];
const H264 = "-c:v libx264 -preset ultrafast";
const HEVC = "-c:v libx265 -preset ultrafast -x265-params log-level=none";
const BT709 = "-colorspace bt709 -color_primaries bt709 -color_trc bt709";
const BT2020 = "-colorspace bt2020nc -color_primaries bt2020";

/** A file from ffmpeg's options, which are split at spaces. */
async function make(name, ...options) {
  await ffmpeg(...options.join(" ").split(" "), join(scratch, name));
  return join(scratch, name);
}

/** Options for a second of one colour, converted by a matrix. They do not tag it. */
const plain = (matrix, { size = "96x54", colour = "0x20c040", format = "yuv420p" } = {}) =>
  `-f lavfi -i color=${colour}:s=${size}:r=5:d=1,format=rgb24,scale=out_color_matrix=${matrix},format=${format},setparams=colorspace=unknown`;

/** Runs steps, each a kind and its parameters, and gives the path of each one's first file. */
let exported = 0;
async function made(input, ...steps) {
  const output = () => ({ export: { location: "films", path: `/out${(exported += 1)}/` } });
  const task = await client().task({ input: object(input), steps: steps.map(([kind, parameters]) => ({ kind, parameters, output: output() })) });
  assert.equal(task.state, "done", JSON.stringify(task.steps.map(({ fault }) => fault)));
  return task.steps.map(({ files }) => join(scratch, files[0].object.path));
}

/** Uploads a file, and gives its asset's id and URLs. */
async function uploaded(path) {
  const { id, state, fault } = await client().upload(path);
  assert.equal(state, "ready", JSON.stringify(fault));
  const urls = await client().play(id);
  const absolute = ["hls", "dash", "mp4", "cover"].map((name) => [name, urls[name] && client().url(urls[name])]);
  return { id, ...Object.fromEntries(absolute) };
}

/** Red, green, blue and alpha of one pixel in each frame, by the file's own tags. */
async function pixels(input, { at = "iw/2:ih/2", options = [] } = {}) {
  const filters = `format=rgba,crop=1:1:${at}`;
  const args = ["-v", "error", ...options, "-i", input, "-an", "-vf", filters, "-fps_mode", "passthrough", "-f", "rawvideo", "-"];
  const { stdout } = await run("ffmpeg", args, { encoding: "buffer" });
  return Array.from({ length: stdout.length / 4 }, (_, frame) => [...stdout.subarray(frame * 4, frame * 4 + 4)]);
}

async function assertColour(input, expected, where) {
  const seen = await pixels(input, where);
  const isNear = (pixel) => expected.every((value, channel) => Math.abs(pixel[channel] - value) <= 6);
  assert.ok(seen.length > 0 && seen.every(isNear), `${input}: ${JSON.stringify(seen)} instead of ${expected}`);
}

const bytesOf = async (url, headers) => Buffer.from(await (await fetch(url, { headers })).arrayBuffer());
const codecsIn = async (url) => [...`${await bytesOf(url)}`.matchAll(/codecs="(avc\d|hvc1|hev1)/gi)].map(([, name]) => name);

extended("a PNG is turned as its Exif says", shared, async () => {
  const marked = "-f lavfi -i color=0x20c040:s=96x48,format=rgb24,drawbox=w=24:h=24:c=white:t=fill";
  const stored = readFileSync(await make("stored.png", marked, "-frames:v 1"));
  const HEADER_BYTES = 33;

  // Each orientation, with the upright size and the place of the stored top left corner.
  for (const [orientation, size, at] of [[2, [96, 48], "90:6"], [6, [48, 96], "42:6"], [8, [48, 96], "6:90"]]) {
    const chunk = Buffer.from(`0000001a 65584966 4d4d002a00000008 0001 0112000300000001000${orientation}0000 00000000 00000000`.replaceAll(" ", ""), "hex");
    chunk.writeUInt32BE(crc32(chunk.subarray(4, -4)), chunk.length - 4);
    const path = join(scratch, `turned${orientation}.png`);
    writeFileSync(path, Buffer.concat([stored.subarray(0, HEADER_BYTES), chunk, stored.subarray(HEADER_BYTES)]));

    const { id, info } = await client().upload(path);
    const cover = client().url((await client().play(id)).cover);
    const sizes = [info.video[0], (await ffprobe(cover)).video].map(({ width, height }) => [width, height]);
    assert.deepEqual(sizes, [size, size]);
    await assertColour(cover, [255, 255, 255], { at });
  }
});

extended("clips, watermarks and texts keep their colours, whatever matrix and range each has", shared, async () => {
  const film = await make("709.mp4", plain("bt709"), "-f lavfi -i sine=d=1", H264, BT709);
  const older = await make("601.mp4", plain("bt601"), "-f lavfi -i sine=d=1", H264, "-colorspace smpte170m");
  const title = await make("title.jpg", plain("bt601", { format: "yuvj420p" }), "-frames:v 1");
  const logo = await make("red.png", "-f lavfi -i color=0xe02030:s=32x32,format=rgb24 -frames:v 1");
  const watermarks = [{ image: object(logo) }, { text: "█", x: 60, font: { size: 50, colour: "#2040e0" } }];

  const [joined, copied, marked] = await made(
    film,
    ["edit", { clips: [{ input: object(title), end: 0.4 }, {}, { input: object(older) }] }],
    ["edit", { atKeyFrames: true, clips: [{ input: object(older) }, {}] }],
    ["transcode", { picture: { watermarks } }],
  );

  await assertColour(joined, GREEN);
  await assertColour(copied, GREEN);
  await assertColour(marked, [224, 32, 48], { at: "12:12" });
  await assertColour(marked, [32, 64, 224], { at: "72:24" });
  const { color_space, color_primaries, color_transfer, color_range } = (await ffprobe(joined)).video;
  assert.deepEqual([color_space, color_primaries, color_transfer, color_range], ["bt709", "bt709", "bt709", "tv"]);
});

extended("HD without tags is BT.709 in small results too", shared, async () => {
  const film = await make("hd.mp4", plain("bt709", { size: "1280x720" }), "-frames:v 2", H264);
  const steps = [["transcode", { video: { height: 54 } }], ["snapshots", { at: [0], width: 96 }]];
  for (const path of await made(film, ...steps)) await assertColour(path, GREEN);
});

extended("reference white of HLG and PQ stays near white, and a wide gamut is converted", shared, async () => {
  for (const [transfer, level] of [["arib-std-b67", 721], ["smpte2084", 573]]) {
    const white = `-f lavfi -i color=s=96x54:r=5:d=0.4,format=yuv420p10le,lutyuv=y=${level}:u=512:v=512`;
    const film = await make(`${transfer}.mp4`, white, H264, BT2020, `-color_trc ${transfer}`);
    for (const path of await made(film, ["transcode", {}], ["snapshots", { at: [0] }])) await assertColour(path, [226, 226, 226]);
  }

  // The green of the other tests, in the primaries of BT.2020.
  const wide = await make("wide.mp4", plain("bt2020", { colour: "0x7bba58" }), H264, BT2020, "-color_trc bt709");
  const [[red, green, blue]] = await pixels((await made(wide, ["transcode", {}]))[0]);
  assert.ok(red < 60 && Math.abs(green - 192) <= 6 && Math.abs(blue - 64) <= 6, `${[red, green, blue]}`);
});

extended("transparency is kept where a format holds it, and gets a ground elsewhere", shared, async () => {
  const drawing = "color=s=64x64:d=0.04,format=rgba,geq=r=0:g=0:b=0:a='255*between(X,20,44)'";
  const logo = await make("logo.png", `-f lavfi -i ${drawing},split[a][b];[b]palettegen[p];[a][p]paletteuse`);
  const beside = { at: "2:2" };

  const { cover } = await uploaded(logo);
  const [webm, mp4] = await made(logo, ["transcode", { container: "webm", end: 0.2 }], ["transcode", { end: 0.2 }]);
  const [png, jpeg] = await made(webm, ["snapshots", { at: [0], format: "png" }], ["snapshots", { at: [0] }]);

  for (const path of [cover, png, jpeg, mp4]) await assertColour(path, [0, 0, 0, 255]);
  for (const path of [cover, png]) assert.equal((await pixels(path, beside))[0][3], 0, path);
  for (const path of [jpeg, mp4]) await assertColour(path, [128, 128, 128], beside);
});

extended("a rotated video is copied only into containers that hold its rotation", shared, async () => {
  const stored = await make("stored.mp4", plain("bt601"), H264);
  const bytes = readFileSync(stored);
  const matrix = bytes.indexOf("tkhd") + 44;
  [0, 1, 0, -1, 0].forEach((value, index) => bytes.writeInt32BE(value << 16, matrix + 4 * index));
  writeFileSync(stored, bytes);

  const copy = (container) => ["transcode", { container, video: { codec: "copy" } }];
  const [mov, ...upright] = await made(stored, copy("mov"), copy("hls"), ["edit", { container: "mkv", atKeyFrames: true, clips: [{}] }]);

  assert.equal((await ffprobe(mov)).video.side_data_list[0].rotation, -90);
  for (const path of upright) {
    const { width, height } = (await ffprobe(path)).video;
    assert.deepEqual([width, height], [54, 96], path);
  }
});

extended("a copy of FLV whose size changes midway decodes without an error", shared, async () => {
  const first = await make("small.flv", "-f lavfi -i testsrc2=s=64x36:r=10:d=1", H264);
  const second = await make("square.flv", "-f lavfi -i testsrc2=s=48x48:r=10:d=1 -output_ts_offset 1", H264);
  const FLV_HEADER_BYTES = 13;
  const both = join(scratch, "both.flv");
  writeFileSync(both, Buffer.concat([readFileSync(first), readFileSync(second).subarray(FLV_HEADER_BYTES)]));

  const [copy] = await made(both, ["transcode", { container: "mkv", video: { codec: "copy" } }]);

  assert.equal((await ffmpeg("-i", copy, "-f", "null", "-")).stderr, "");
});

extended("a cut of a screen recording shows the frame that stands still", shared, async () => {
  const changes = "color=s=96x54:r=10:d=10,geq=lum='if(lt(T,0.5),16,if(lt(T,5),126,235))':cb=128:cr=128,select='lt(t,1)+gte(t,9)'";
  const screen = await make("screen.mp4", `-f lavfi -i ${changes} -fps_mode vfr`, H264);

  const [cut, rest] = await made(screen, ["transcode", { start: 4, end: 5 }], ["transcode", { start: 8 }]);

  await assertColour(cut, [128, 128, 128]);
  assert.deepEqual([(await ffprobe(cut)).duration, (await ffprobe(rest)).duration], [1, 2]);
  const shown = (await pixels(rest)).map(([red]) => Math.round(red / 128));
  assert.deepEqual(shown, [...Array(30).fill(1), ...Array(30).fill(2)]);
});

extended("an animated watermark loops by the time of the input", shared, async () => {
  const blinking = await make("blinking.gif", "-f lavfi -i color=s=96x54:r=5:d=0.6,geq=lum='16+N*109':cb=128:cr=128");
  const film = await make("two.mp4", "-f lavfi -i color=s=96x54:r=5:d=2 -f lavfi -i sine=d=2", H264);
  const picture = { watermarks: [{ image: object(blinking) }] };

  const results = await made(film, ["transcode", { picture }], ["transcode", { picture, start: 0.8 }]);

  const phases = async (path) => (await pixels(path)).map(([red]) => Math.round(red / 128)).join("");
  assert.deepEqual(await Promise.all(results.map(phases)), ["0120120120", "120120"]);
});

extended("HEVC is streamed as hvc1 beside H.264 in SDR, which is also the MP4", shared, async () => {
  const tracks = "-f lavfi -i sine=d=1 -metadata:s:a language=deu";
  const hdr = `${BT2020} -color_trc arib-std-b67 -tag:v hvc1`;
  const phone = await make("phone.mov", plain("bt2020", { format: "yuv420p10le" }), tracks, HEVC, hdr);
  const encoded = await make("hev1.mp4", plain("bt709"), tracks, HEVC, BT709, "-tag:v hev1");

  for (const path of [phone, encoded]) {
    const { hls, dash, mp4 } = await uploaded(path);
    assert.deepEqual([await codecsIn(hls), await codecsIn(dash)], [["avc1", "hvc1"], ["avc1", "hvc1"]], path);
    assert.equal(`${await bytesOf(hls)}`.match(/TYPE=AUDIO/g).length, 1, path);
    const { video, audio } = await ffprobe(mp4);
    assert.deepEqual([video.codec_name, video.pix_fmt, video.color_transfer, video.nb_frames], ["h264", "yuv420p", "bt709", "5"]);
    assert.equal(audio.codec_name, "aac");
  }
});

extended("rotated HEVC is not streamed beside its upright H.264", shared, async () => {
  const path = await make("portrait.mp4", plain("bt709"), HEVC, BT709, "-tag:v hvc1");
  const file = readFileSync(path);
  // A quarter turn, in the matrix of the track header.
  const matrixAt = file.indexOf("tkhd") + 44;
  [0, 1, 0, -1, 0].forEach((value, index) => file.writeInt32BE(value << 16, matrixAt + 4 * index));
  writeFileSync(path, file);

  const { hls, dash } = await uploaded(path);
  assert.deepEqual([await codecsIn(hls), await codecsIn(dash)], [["avc1"], ["avc1"]]);
  assert.deepEqual(`${await bytesOf(hls)}`.match(/RESOLUTION=\w+/g), ["RESOLUTION=54x96"]);
});

extended("H.264 with the sample entry avc3 is served as avc1", shared, async () => {
  const { hls, mp4 } = await uploaded(await make("avc3.mp4", plain("bt601"), H264, "-tag:v avc3"));
  assert.deepEqual([await codecsIn(hls), (await ffprobe(mp4)).video.codec_tag_string], [["avc1"], "avc1"]);
});

extended("HLS exports of HEVC have fragmented MP4, clear or encrypted", shared, async () => {
  const capture = await make("hevc.ts", "-f lavfi -i testsrc2=s=96x54:r=5:d=2 -f lavfi -i sine=d=2", HEVC, "-c:a aac");
  const key = "000102030405060708090a0b0c0d0e0f";
  writeFileSync(join(scratch, "secret.key"), Buffer.from(key, "hex"));
  const copy = { codec: "copy" };

  const playlists = await made(
    capture,
    ["transcode", { container: "hls", video: copy, audio: copy }],
    ["adaptive", { renditions: [{ codec: "hevc", speed: "fastest" }], segmentDuration: 1, encryption: { key, keyUrl: "../secret.key" } }],
  );

  for (const playlist of playlists) {
    const { video, audio } = await ffprobe(playlist, "-allowed_extensions", "ALL", "-count_frames");
    assert.deepEqual([video.codec_tag_string, video.nb_read_frames, audio.codec_name], ["hvc1", "10", "aac"], playlist);
  }
  assert.ok(!readFileSync(playlists[1].replace(".m3u8", "_0_1.m4s")).includes("moof"), "a segment is clear");
});

scenario("an original stays if it has the only copy of a second video track", shared, async () => {
  const hasOriginal = async (id) => (await client().ask("GET", `/v1/assets/${id}/files`)).files.some(({ role }) => role === "original");
  const single = await uploaded(await make("one-track.mkv", plain("bt601"), H264));
  const dual = await uploaded(await make("two-tracks.mkv", plain("bt601"), "-map 0 -map 0", H264));
  assert.deepEqual([await hasOriginal(single.id), await hasOriginal(dual.id)], [false, true]);

  const { tasks } = await client().ask("GET", `/v1/tasks?prepare=true&asset=${dual.id}`);
  assert.match(`${tasks[0].steps[0].warnings}`, /^1 of 2 video tracks are offered/);
});

scenario("viewers get an original without its place, and back ends get it as it came", shared, async () => {
  const place = "+48.8577+002.2950/";
  const tagged = `${plain("bt601")} ${H264} -metadata location=${place}`;
  const phone = await make("place.mov", tagged);
  const withKeys = await make("keys.mp4", tagged, "-movflags use_metadata_tags");

  for (const path of [phone, withKeys]) {
    const original = readFileSync(path);
    const { id, mp4 } = await uploaded(path);
    const sent = await bytesOf(mp4);
    assert.deepEqual([original.includes(place), sent.includes(place), sent.length], [true, false, original.length], path);
    await assertColour(mp4, GREEN);

    const from = original.indexOf(place) - 300;
    assert.deepEqual(await bytesOf(mp4, { range: `bytes=${from}-${from + 305}` }), sent.subarray(from, from + 306));
    const content = client().url(`/v1/assets/${id}/files/${/FI_[^/]+/.exec(mp4)[0]}/content`);
    assert.deepEqual(await bytesOf(content, { authorization: `Bearer ${client().token}` }), original);
  }

  const placeless = await make("placeless.mp4", plain("bt601"), H264, "-metadata title=Harbour");
  assert.deepEqual(await bytesOf((await uploaded(placeless)).mp4), readFileSync(placeless));
});
