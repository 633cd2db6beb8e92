// The audio languages and text tracks of an upload, and what manifests say of tracks. FFmpeg judges the audio.

import { strict as assert } from "node:assert";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";

import { EAGER, ffmpeg, ffprobe, film, LibraryClient, run, scratch } from "../../harness/library.mjs";
import { saved, streamsOf, textOf } from "../../harness/playback.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const SECONDS = 4;
const RATE = 8_000;
const EXPORTS = join(scratch, "exports");
mkdirSync(EXPORTS);
const shared = stage({ node: { env: EAGER, config: `[[library.sources.folders]]\nname = "exports"\npath = "${EXPORTS}"` } });
const library = () => new LibraryClient(shared.node);

const VIDEO = `-f lavfi -i testsrc2=s=64x36:r=10:d=${SECONDS}`;
const H264 = "-c:v libx264 -preset ultrafast -g 10";
const HEVC = "-c:v libx265 -preset ultrafast -x265-params log-level=none";
const tone = (hertz, { from = 0, to = SECONDS } = {}) => `-itsoffset ${from} -f lavfi -i sine=${hertz}:r=16000:d=${to - from}`;
const heard = (hertz, { from = 0, to = SECONDS } = {}) => ({ hertz, from, to, seconds: SECONDS });
const SHORT = { from: 1.5, to: 2.5 };

async function make(name, ...options) {
  await ffmpeg(...options.join(" ").split(" "), join(scratch, name));
  return join(scratch, name);
}

function cues(name, ...texts) {
  writeFileSync(join(scratch, name), texts.map((text, index) => `${index + 1}\n00:00:0${index},500 --> 00:00:0${index + 1},000\n${text}\n\n`).join(""));
  return `-i ${join(scratch, name)}`;
}

async function ready(path) {
  const { id, state, fault } = await library().upload(path);
  assert.equal(state, "ready", JSON.stringify(fault));
  return id;
}

const preparationOf = async (id) => (await library().ask("GET", `/v1/tasks?prepare=true&asset=${id}`)).tasks[0]?.steps[0];

async function done(id, step, more = {}) {
  const task = await library().task({ input: { asset: id }, steps: [step], ...more });
  assert.equal(task.state, "done", JSON.stringify(task.steps[0].fault));
}

/** The pitch of a file's tone to 100 Hz, and to half a second when it sounds and how long the audio lasts. */
async function listen(path) {
  const { stdout } = await run("ffmpeg", ["-v", "error", "-i", path, "-vn", "-ac", "1", "-ar", `${RATE}`, "-f", "s8", "-"], { encoding: "buffer" });
  const samples = Int8Array.from(stdout);
  const isLoud = (sample) => Math.abs(sample) > 8;
  const first = samples.findIndex(isLoud);
  const last = samples.findLastIndex(isLoud);
  const periods = samples.subarray(first, last).filter((sample, index, all) => sample >= 0 && all[index - 1] < 0).length;
  const seconds = (count) => Math.round((2 * count) / RATE) / 2;
  return { hertz: 100 * Math.round((periods * RATE) / (last - first) / 100), from: seconds(first), to: seconds(last), seconds: seconds(samples.length) };
}

/** Checks the languages and the sound of an asset's audio tracks. */
async function offers(id, languages, sounds) {
  const { hls, dash } = await library().play(id);
  const playlist = await textOf(library().url(hls));
  const mpd = await textOf(library().url(dash));
  assert.deepEqual([...playlist.matchAll(/TYPE=AUDIO.*LANGUAGE="(.*?)"/g)].map(([, tag]) => tag), languages);
  assert.deepEqual([...mpd.matchAll(/contentType="audio".* lang="(.*?)"/g)].map(([, tag]) => tag), languages);
  assert.deepEqual(mpd.match(/value="(main|alternate)"/g), languages.map((_, index) => `value="${index === 0 ? "main" : "alternate"}"`));

  const audio = (await streamsOf(library().url(hls))).slice(-languages.length);
  assert.deepEqual(await Promise.all(audio.map(async (stream) => listen(await saved(stream)))), sounds);
}

/** The texts of an asset's subtitles, by language. */
async function subtitlesOf(id) {
  const entries = Object.entries((await library().play(id)).subtitles).map(async ([language, url]) => {
    const blocks = (await textOf(library().url(url))).trim().split("\n\n").slice(1);
    return [language, blocks.map((block) => block.slice(block.indexOf("\n") + 1))];
  });
  return Object.fromEntries(await Promise.all(entries));
}

/** Its default audio is the second. The third begins late and ends early, and has the language of the first. */
const disc = () =>
  (shared.disc ??= make(
    "disc.mkv",
    VIDEO, tone(400), tone(600), tone(800, SHORT), cues("signs.srt", "Exit"), cues("full.srt", "Tom & Jerry", "<i>Again</i>"), cues("french.srt", "Déjà vu"),
    "-map 0 -map 1 -map 2 -map 3 -map 4 -map 5 -map 6", H264, "-c:a aac -c:a:2 flac -c:s srt -c:s:2 ass -disposition:a:0 0 -disposition:a:1 default",
    "-metadata:s:a language=eng -metadata:s:a:1 language=ger -metadata:s:s language=eng -metadata:s:s:2 language=fre",
  ).then(ready));

scenario("every audio and text track of a Matroska file is offered with its language, also after adaptive", shared, async () => {
  const id = await disc();
  const expected = [["de", "en", "en"], [heard(600), heard(400), heard(800, SHORT)]];
  await offers(id, ...expected);
  await done(id, { kind: "adaptive" });
  await offers(id, ...expected);

  assert.deepEqual(await subtitlesOf(id), { en: ["Tom &amp; Jerry", "<i>Again</i>"], "en-x-2": ["Exit"], fr: ["Déjà vu"] });
  const playlist = await textOf(library().url((await library().play(id)).hls));
  assert.deepEqual([...playlist.matchAll(/TYPE=SUBTITLES.*LANGUAGE="(.*?)"/g)].map(([, tag]) => tag), ["en", "en-x-2", "fr"]);
});

extended("an MP4 is converted only if a further track needs it, and the route of a drone is no subtitle", shared, async () => {
  const languages = "-metadata:s:a:0 language=eng -metadata:s:a:1 language=spa -metadata:s:s:0 language=ita";
  const roles = async (id) => (await library().ask("GET", `/v1/assets/${id}/files`)).files.map(({ role }) => role);
  const texts = [cues("talk.srt", "Ciao"), cues("route.srt", "ISO 100, GPS (8.5417, 47.3769, 14)")];
  const whole = await ready(await make("whole.mp4", VIDEO, tone(400), tone(600), ...texts, "-map 0 -map 1 -map 2 -map 3 -map 4 -c:s mov_text", H264, languages));
  await offers(whole, ["en", "es"], [heard(400), heard(600)]);
  assert.deepEqual(await subtitlesOf(whole), { it: ["Ciao"] });
  assert.match(`${(await preparationOf(whole)).warnings}`, /^1 of 2 text tracks are offered/);

  const plain = await ready(await make("plain.mp4", VIDEO, tone(400), tone(600), "-map 0 -map 1 -map 2", H264));
  assert.ok(!(await roles(plain)).includes("main"));
  assert.equal((await preparationOf(plain)).warnings, undefined);

  const late = await ready(await make("late.mp4", VIDEO, tone(400), tone(600, SHORT), "-map 0 -map 1 -map 2", H264, languages));
  await offers(late, ["en", "es"], [heard(400), heard(600, SHORT)]);
});

extended("late video stays with its two languages where it is encoded", shared, async () => {
  const late = `-itsoffset 2 -f lavfi -i testsrc2=s=64x64:r=25:d=${SECONDS - 2}`;
  const audio = "-c:a aac -metadata:s:a:0 language=eng -metadata:s:a:1 language=ger";
  for (const [name, coding] of [["late-hevc.mkv", HEVC], ["late-mpeg4.mkv", "-c:v mpeg4"]]) {
    const id = await ready(await make(name, late, tone(400), tone(600, SHORT), "-map 0 -map 1 -map 2 -fps_mode passthrough", coding, audio));
    await offers(id, ["en", "de"], [heard(400), heard(600, SHORT)]);
    for (const stream of await streamsOf(library().url((await library().play(id)).hls))) {
      const [{ codec_name: codec, start_time: start }] = (await ffprobe(await saved(stream))).streams;
      assert.ok(Number(start) < 0.25, `the ${codec} of ${name} begins at ${start}`);
    }
  }
});

extended("subtitles that are uploaded during the preparation are played, and not the track of their language", shared, async () => {
  const texts = [cues("track-en.srt", "Track"), cues("track-fr.srt", "Piste")];
  const path = await make("corrected.mkv", VIDEO, ...texts, "-map 0 -map 1 -map 2 -c:s srt -metadata:s:s:0 language=eng -metadata:s:s:1 language=fre", H264);
  const { id } = await library().ask("POST", "/v1/assets", {});
  await library().ask("PUT", `/v1/assets/${id}/original`, readFileSync(path));
  await until("the preparation to begin", async () => (await preparationOf(id))?.attempts > 0);
  await library().ask("PUT", `/v1/assets/${id}/subtitles/en`, Buffer.from("1\n00:00:00,000 --> 00:00:01,000\nUpload\n"));

  assert.equal((await library().prepared(id)).state, "ready");
  assert.deepEqual(await subtitlesOf(id), { en: ["Upload"], fr: ["Piste"] });
});

extended("the preparation warns of audio tracks that it leaves out", shared, async () => {
  const id = await ready(await make("nine.mka", tone(400, { to: 1 }), ...Array(9).fill("-map 0"), "-c:a aac"));
  assert.match(`${(await preparationOf(id)).warnings}`, /^8 of 9 audio tracks are offered/);
});

extended("a broadcast's second language stays with the video", shared, async () => {
  const coding = "-c:a mp2 -metadata:s:a:0 language=fin -metadata:s:a:1 language=swe";
  const id = await ready(await make("broadcast.ts", VIDEO, tone(400), tone(600, SHORT), "-map 0 -map 1 -map 2", H264, coding));
  await offers(id, ["fi", "sv"], [heard(400), heard(600, SHORT)]);
});

extended("exports of adaptive have every audio language", shared, async () => {
  const id = await disc();
  for (const format of ["hls", "dash"]) {
    const step = { kind: "adaptive", parameters: { format }, names: { main: "top.{format}" } };
    await done(id, step, { output: { export: { location: "exports", path: `/${format}/` } } });
  }

  const top = pathToFileURL(join(EXPORTS, "hls/top.m3u8")).href;
  assert.deepEqual([...(await textOf(top)).matchAll(/TYPE=AUDIO.*LANGUAGE="(.*?)"/g)].map(([, tag]) => tag), ["de", "en", "en"]);
  const playlists = (await streamsOf(top)).map(({ url }) => new URL(url).pathname);
  assert.deepEqual(await Promise.all(playlists.map(listen)), [heard(600), heard(400), heard(800, SHORT)]);
  const starts = await Promise.all(playlists.map(async (path) => Number((await ffprobe(path)).audio.start_time)));
  assert.equal(new Set(starts).size, 1, `the tracks begin at ${starts}`);

  const mpd = await textOf(pathToFileURL(join(EXPORTS, "dash/top.mpd")).href);
  assert.deepEqual([...mpd.matchAll(/contentType="audio".* lang="(.*?)"/g)].map(([, tag]) => tag), ["de", "en", "en"]);
  assert.equal(mpd.match(/<SegmentList/g).length, 4);
});

scenario("subtitles are uploaded as ASS or TTML, and in the charset of their request", shared, async () => {
  const id = await ready(await film("talk.mp4", { seconds: 1, size: "64x36" }));
  const put = (language, body, headers) => library().send("PUT", `/v1/assets/${id}/subtitles/${language}`, Buffer.from(body, "latin1"), headers);
  const srt = "1\n00:00:00,000 --> 00:00:01,000\n5 \xa4\n";
  await put("fr", srt, { "content-type": 'application/x-subrip; Charset="ISO-8859-15"' });
  await put("de", "[Events]\nDialogue: 0,0:00:00.00,0:00:01.00,A,,0,0,0,,{\\an8}Sch\xf6ne Gr\xfc\xdfe");
  await put("en", '<tt><body><p begin="0s" end="1s">One<br/>two</p></body></tt>');
  assert.deepEqual(await subtitlesOf(id), { fr: ["5 €"], de: ["Schöne Grüße"], en: ["One\ntwo"] });

  const { status, body } = await put("it", srt, { "content-type": "text/plain; charset=utf-8" });
  assert.deepEqual([status, body.detail.includes("line 3: the text is not valid UTF-8")], [400, true], body.detail);
});

extended("HDR is declared by its colr box or else by its stream, and all playlists have one target duration", shared, async () => {
  const colours = (transfer) => `-color_primaries bt2020 -colorspace bt2020nc -color_trc ${transfer}`;
  const hevc = `${HEVC} -pix_fmt yuv420p10le -tag:v hvc1`;
  const source = "-f lavfi -i testsrc2=s=64x64:r=2:d=1";
  const tagged = (transfer) => `-vf setparams=color_primaries=bt2020:colorspace=bt2020nc:color_trc=${transfer} ${colours(transfer)}`;
  for (const [name, coding, range, transfer] of [["hlg.mp4", `${hevc} ${tagged("arib-std-b67")}`, "HLG", 18], ["pq.mp4", `${hevc} ${tagged("smpte2084")}`, "PQ", 16]]) {
    const path = await make(name, source, coding);
    if (range === "PQ") writeFileSync(path, readFileSync(path, "latin1").replace("colr", "free"), "latin1");
    const { hls, dash } = await library().play(await ready(path));
    assert.match(await textOf(library().url(hls)), new RegExp(`CODECS="hvc1.*VIDEO-RANGE=${range}`));
    assert.match(await textOf(library().url(dash)), new RegExp(`TransferCharacteristics" value="${transfer}"`));
  }

  const id = await ready(await film("long-gop.mp4", { seconds: 9, video: "color=s=64x36:r=2", audio: "sine=r=8000" }));
  const streams = await streamsOf(library().url((await library().play(id)).hls));
  assert.deepEqual(streams.map(({ playlist }) => /TARGETDURATION:(\d+)/.exec(playlist)[1]), ["9", "9"]);
});

const WEBVTT = "WEBVTT\n\n00:00.500 --> 00:01.500\nFirst\n\n00:02.500 --> 00:03.500\nSecond\n";

extended("an author's chapters and the titles of tracks are offered, and uploaded chapters go before them", shared, async () => {
  const marks = [[0, "Opening"], [2, "Q & A"]].map(([at, title]) => `[CHAPTER]\nTIMEBASE=1/1\nSTART=${at}\nEND=${at + 2}\ntitle=${title}\n`);
  writeFileSync(join(scratch, "marks.txt"), `;FFMETADATA1\n${marks.join("")}`);
  const texts = `${cues("named.srt", "Hi")} -i ${join(scratch, "marks.txt")} -map 0 -map 1 -map_chapters 2 -metadata:s:s language=eng -metadata:s:s title=SDH`;
  const id = await ready(await make("chapters.mkv", VIDEO, texts, H264));
  const { tracks, chapters, hls, dash } = await library().play(id);
  assert.deepEqual(tracks.map(({ role, label, origin }) => [role, label, origin]), [["subtitles", "SDH", "file"], ["chapters", "", "file"]]);
  assert.match(await textOf(library().url(chapters)), /00:00:02\.000 --> 00:00:04\.000\nQ &amp; A\n$/);
  assert.match(await textOf(library().url(hls)), /NAME="SDH"/);
  assert.ok((await ffprobe(library().url(dash))).video);

  await library().ask("PUT", `/v1/assets/${id}/chapters`, Buffer.from("0:00 One\n0:03 Two"));
  const split = await library().task({ input: { asset: id }, steps: [{ kind: "split", parameters: { by: "shots", listOnly: true } }] });
  assert.match(`${split.steps[0].warnings}`, /chapters are stored, but viewers keep those that were uploaded/);
  assert.match(await textOf(library().url((await library().play(id)).chapters)), /00:00:03\.000 --> 00:00:04\.000\nTwo\n$/);
});

extended("an edit inherits encryption, expiry, languages and subtitles, and a copy says what it leaves behind", shared, async () => {
  const languages = "-metadata:s:a:0 language=eng -metadata:s:a:1 language=spa";
  const id = await ready(await make("dubbed.mp4", VIDEO, tone(400), tone(600), "-map 0 -map 1 -map 2", H264, languages));
  const { expiresAt } = await library().ask("PATCH", `/v1/assets/${id}`, { expiresAt: "2999-01-01" });
  await library().ask("PUT", `/v1/assets/${id}/subtitles/en`, Buffer.from(WEBVTT));
  await library().ask("PUT", `/v1/assets/${id}/encryption`, {});
  const edit = (parameters) => library().task({ input: { asset: id }, steps: [{ kind: "edit", parameters }] });

  const { asset, steps } = await edit({ clips: [{ start: 2 }, { end: 2 }] });
  assert.deepEqual([steps[0].fault, steps[0].warnings], [undefined, undefined]);
  assert.equal((await library().prepared(asset)).expiresAt, expiresAt);
  const { mp4, subtitles } = await library().play(asset);
  assert.equal(mp4, undefined);
  assert.match(await textOf(library().url(subtitles.en)), /00\.500 --> 00:00:01\.500\nSecond\n\n00:00:02\.500 --> 00:00:03\.500\nFirst\n$/);
  await library().ask("DELETE", `/v1/assets/${asset}/encryption`);
  await offers(asset, ["en", "es"], [heard(400), heard(600)]);

  const copy = await edit({ clips: [{ start: 1.5 }], atKeyFrames: true });
  assert.match(`${copy.steps[0].warnings}`, /subtitles in en are left behind.*1 of 2 audio tracks are kept/);
});

extended("a transcode becomes what the asset plays, and nothing of the original is given out until that is undone", shared, async () => {
  const languages = "-metadata:s:a:0 language=eng -metadata:s:a:1 language=spa";
  const id = await ready(await make("secret.mp4", VIDEO, tone(400), tone(600), "-map 0 -map 1 -map 2", H264, languages));
  const before = await library().play(id);
  const [{ segments: [segment] }] = await streamsOf(library().url(before.hls));
  const statuses = () => Promise.all([before.mp4, before.cover, segment].map(async (url) => (await fetch(library().url(url))).status));

  const erase = [{ x: 0, y: 0, width: 32, height: 18 }];
  await done(id, { kind: "transcode", parameters: { play: true, picture: { erase } } });
  assert.deepEqual(await statuses(), [404, 404, 404]);
  await offers(id, ["en", "es"], [heard(400), heard(600)]);
  await done(id, { kind: "sprites" });
  const { files } = await library().ask("GET", `/v1/assets/${id}/files`);
  const version = files.find(({ pinned }) => pinned).id;
  const after = await library().play(id);
  assert.ok(after.mp4.includes(version) && after.cover && after.sprites);
  assert.deepEqual(Object.keys(after.files).sort(), files.filter((file) => [file.id, file.madeFrom].includes(version)).map((file) => file.id).sort());
  assert.equal((await library().send("DELETE", `/v1/assets/${id}/files/${version}`)).body.code, 8006);

  await library().ask("DELETE", `/v1/assets/${id}/played`);
  assert.deepEqual(await statuses(), [200, 200, 200]);
  assert.deepEqual(await library().ask("PUT", `/v1/assets/${id}/played`, { file: version }), { file: version, warnings: [] });
  assert.deepEqual(await statuses(), [404, 404, 404]);
});

extended("watermarks over those of a played transcode are reported, and outlast later renditions", shared, async () => {
  const id = await ready(await make("black.mp4", "-f lavfi -i color=black:s=64x36:r=10:d=1", H264));
  await ffmpeg("-f", "lavfi", "-i", "color=white:s=16x16", "-frames:v", "1", join(EXPORTS, "white.png"));
  const image = { object: { location: "exports", path: "/white.png" } };
  const picture = (corner) => ({ watermarks: [{ image, corner, x: 0, y: 0, width: "50%" }] });
  const step = async (kind, parameters) => (await library().task({ input: { asset: id }, steps: [{ kind, parameters }] })).steps[0];
  const isMarkedOnTheRight = async () => {
    const path = join(scratch, "corner.gray");
    await ffmpeg("-y", "-i", library().url((await library().play(id)).hls), "-frames:v", "1", "-vf", "crop=8:8:50:4,format=gray", "-f", "rawvideo", path);
    return readFileSync(path)[0] > 128;
  };

  await step("transcode", { play: true, picture: picture("topLeft") });
  assert.equal(await isMarkedOnTheRight(), false);
  const { warnings } = await step("adaptive", { picture: picture("topRight") });
  assert.equal(await isMarkedOnTheRight(), true);
  assert.equal((await step("adaptive", {})).state, "done");
  assert.equal(await isMarkedOnTheRight(), true, "after renditions that name none");
  assert.match(`${warnings}`, /stay beneath/);
});

extended("what is made of an excerpt is stored, and viewers keep the whole", shared, async () => {
  const id = await ready(await make("lesson.mp4", VIDEO, tone(400), H264));
  const steps = [{ kind: "adaptive" }, { kind: "sprites" }, { kind: "preview" }, { kind: "split", parameters: { by: "shots", listOnly: true } }];
  const shown = async () => {
    const { dash, sprites, preview, chapters } = await library().play(id);
    return [await textOf(library().url(dash)), sprites, preview, chapters].map((text) => text.match(/FI_\w+/g));
  };
  await library().task({ input: { asset: id }, steps });
  const before = await shown();

  const excerpt = { kind: "transcode", parameters: { start: 0.5 } };
  const [cut, ...rest] = (await library().task({ input: { asset: id }, steps: [excerpt, ...steps.map((step) => ({ ...step, inputStep: 0 }))] })).steps;
  for (const { warnings } of rest) assert.match(`${warnings}`, /the asset does not play them/);
  assert.deepEqual(await shown(), before);
  const { files } = await library().play(id);
  assert.match(await textOf(library().url(files[rest[1].files.at(-1).file])), new RegExp(rest[1].files[0].file));

  const { file } = cut.files[0];
  assert.match((await library().send("PUT", `/v1/assets/${id}/played`, { file })).body.detail, /was cut/);
  const again = await library().task({ input: { file }, steps: [{ kind: "transcode", parameters: { play: true } }] });
  assert.match(again.steps[0].fault.message, /was cut/);
});

extended("a step warns if its result shows what a source hides or encrypts", shared, async () => {
  const path = await make("hidden.mp4", VIDEO, tone(400), H264);
  const id = await ready(path);
  const original = (await library().ask("GET", `/v1/assets/${id}/files`)).files[0].id;
  await done(id, { kind: "transcode", parameters: { play: true } });
  const warningsOf = async (input, kind, parameters) => (await library().task({ input, steps: [{ kind, parameters }] })).steps[0].warnings;
  const clips = [{ end: 1 }];
  assert.match(`${await warningsOf({ file: original }, "edit", { clips })}`, /may show what AS_\w+ hides/);
  assert.equal(await warningsOf({ asset: id }, "edit", { clips }), undefined);

  await library().ask("PUT", `/v1/assets/${id}/encryption`, {});
  const tail = [{ asset: id }];
  assert.match(`${await warningsOf({ asset: await ready(path) }, "transcode", { tail })}`, /is encrypted, but the result/);
  assert.equal(await warningsOf({ asset: id }, "transcode", { tail }), undefined);
});

extended("slides at the end of a silent recording count, however their frames are ordered", shared, async () => {
  const slides = "-f lavfi -i testsrc2=s=64x36:r=10:d=60 -vf select=lt(t\\,2)+not(mod(n+1\\,200)) -fps_mode vfr";
  for (const [name, coding] of [["slides.webm", "-c:v libvpx -deadline realtime"], ["slides.mp4", "-c:v libx264"], ["slides.mkv", "-c:v libx264"]]) {
    const id = await ready(await make(name, slides, coding));
    const { duration, dash } = await library().play(id);
    const [, packaged] = /mediaPresentationDuration="PT(.*?)S"/.exec(await textOf(library().url(dash)));
    const [{ files, fault }] = (await library().task({ input: { asset: id }, steps: [{ kind: "transcode" }] })).steps;
    assert.deepEqual([duration, packaged, files[0]?.info.duration].map(Math.round), [60, 60, 60], `${name}: ${fault?.message}`);
  }
});
