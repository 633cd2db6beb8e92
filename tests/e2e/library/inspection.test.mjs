// Quality inspection of files: planted faults, sound films, damaged containers, and templates.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { mkdirSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { basename, join } from "node:path";

import { EAGER, LOCAL_URLS, LibraryClient, THOROUGH, ffmpeg, ffprobe, film, scratch } from "../../harness/library.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { assertPlanted, faultyFilm } from "./faults.mjs";

mkdirSync(join(scratch, "reports"));
const shared = stage({ node: { env: { ...EAGER, ...LOCAL_URLS }, config: `[[library.sources.folders]]\nname = "films"\npath = "${scratch}"\n` } });
const client = () => new LibraryClient(shared.node);
const request = (path, step) => ({
  input: { object: { location: "films", path: basename(path) } },
  output: { export: { location: "films", path: "/reports/" } },
  steps: [{ kind: "inspect", ...step }],
});

async function inspect(path, step = { template: 10 }) {
  const task = await client().task(request(path, step));
  assert.equal(task.state, "done", JSON.stringify(task));
  return task.steps[0];
}

const namesIn = ({ report }) => report.findings.map(({ name }) => name).sort();
const found = ({ report }, name) => report.findings.find((finding) => finding.name === name);

scenario("planted faults are found to the second, and nothing else", shared, async () => {
  const { report, files } = await inspect(await faultyFilm("faulty.mp4"));
  assertPlanted(report.findings);
  assert.ok(report.score > 45 && report.score < 65, `${report.score}`);
  assert.equal(files[0].object.path.replace(/^\//, ""), "reports/faulty_qualityControl_10.json");
  assert.deepEqual(JSON.parse(await readFile(join(scratch, files[0].object.path))), report);
});

extended("sound films of varied content and bit rate score above 95", shared, async () => {
  const videos = [
    "testsrc2=s=320x180:r=25",
    "mandelbrot=s=320x180:r=10:maxiter=100",
    "testsrc=s=180x320:r=15",
    "gradients=s=320x180:r=25:speed=0.02:seed=1:c0=red:c1=navy:c2=white:n=3,drawgrid=w=30:h=30:t=3:c=yellow",
    "smptehdbars=s=1280x720:r=30,scroll=h=0.002",
  ];
  const audios = ["sine=440", "anoisesrc=c=pink:a=0.5:seed=1", "sine=200:b=4,tremolo=f=2:d=0.9"];
  const rates = [["-crf", "23"], ["-crf", "30", "-preset", "veryfast"], ["-crf", "16"], ["-crf", "26", "-preset", "fast"]];
  for (let number = 0; number < (THOROUGH ? 20 : 3); number += 1) {
    const [video, audio, more] = [videos[number % 5], audios[number % 3], rates[number % 4]];
    const path = await film(`sound-${number}.${["mp4", "mkv", "ts", "flv"][number % 4]}`, { seconds: THOROUGH ? 12 : 6, video, audio, more });
    const { report } = await inspect(path, { template: 10, parameters: { checks: [{ name: "Jitter" }] } });
    assert.ok(!report.findings.some(({ name }) => ["Jitter", "TsStreamNoAud"].includes(name)), JSON.stringify(report));
    assert.ok(report.score > 95, `${video} ${more}: ${JSON.stringify(report)}`);
  }
});

extended("two transport streams that were joined byte by byte show what changes between them", shared, async () => {
  const first = await film("first.ts", { seconds: 3 });
  const second = await film("second.ts", { seconds: 3, size: "256x144", more: ["-ar", "48000", "-ac", "2"] });
  const joined = join(scratch, "joined.ts");
  await writeFile(joined, Buffer.concat([await readFile(first), await readFile(second)]));
  const step = await inspect(joined, { template: 20 });
  assert.deepEqual(namesIn(step), ["AudioChannelsChanged", "AudioSampleRateChanged", "TimestampFallback", "VideoResolutionChanged"]);
  for (const { start } of step.report.findings) assert.ok(Math.abs(start - 3) < 1, JSON.stringify(step.report));
  assert.equal(found(step, "TimestampFallback").category, "TimeStampException");
  assert.match(found(step, "VideoResolutionChanged").description, /320x180 to 256x144/);
});

extended("a damaged frame is a glitch, and a file that is cut off scores 0", shared, async () => {
  const whole = await film("whole.mkv", { seconds: 6 });
  const [bytes, { packets }] = [await readFile(whole), await ffprobe(whole, "-select_streams", "v", "-show_packets")];
  await writeFile(join(scratch, "cut.mkv"), bytes.subarray(0, Number(packets[110].pos)));
  const cut = await inspect("cut.mkv");
  const { severity, start, end } = found(cut, "StreamParseFailed");
  assert.deepEqual([cut.report.score, severity, Math.round(start), Math.round(end)], [0, "fatal", 4, 6]);

  const at = Number(packets[75].pos) + 200;
  await writeFile(join(scratch, "damaged.mkv"), bytes.fill(0xff, at, at + 1000));
  const damaged = await inspect("damaged.mkv");
  assert.deepEqual(namesIn(damaged), ["CrashScreen"]);
  assert.ok(Math.abs(found(damaged, "CrashScreen").start - 3) < 1);
});

extended("shaking and noise are found where they are, and a pan and a tone are not", shared, async () => {
  const shaking = "gte(t,3)*lt(t,6)";
  const video = `testsrc2=s=480x208:r=25,crop=320:180:'16+t*15+5*sin(t*25)*${shaking}':'14+4*sin(t*31)*${shaking}'`;
  const audio = "aevalsrc='if(between(t,4,8),random(0)/2-0.25,sin(2765*t)/8)':s=16000";
  const parameters = { onlyListed: true, checks: [{ name: "Jitter" }, { name: "AudioNoise" }] };
  const { report } = await inspect(await film("shaky.mp4", { seconds: 9, video, audio }), { parameters });
  assert.deepEqual(report.findings.map(({ name, start, end }) => [name, Math.round(start), Math.round(end)]), [["Jitter", 3, 6], ["AudioNoise", 4, 8]]);
});

extended("a transport stream without access unit delimiters is reported", shared, async () => {
  const bytes = await readFile(await film("delimited.ts", { seconds: 2 }));
  // Each becomes filler data.
  for (let at = 0; (at = bytes.indexOf("0000000109f0", at, "hex")) >= 0; ) bytes.write("0c80", at + 4, "hex");
  await writeFile(join(scratch, "undelimited.ts"), bytes);
  assert.deepEqual(namesIn(await inspect("undelimited.ts", { template: 20 })), ["TsStreamNoAud"]);
});

extended("the playlists and segments of an HLS source are checked, and those that ffmpeg writes have no fault", shared, async ({ later }) => {
  const server = createServer((request, response) => readFile(join(scratch, basename(request.url))).then((bytes) => response.end(bytes), () => response.writeHead(404).end()));
  await once(server.listen(0, "127.0.0.1"), "listening");
  later({ close: async () => void server.close().closeAllConnections() });
  const findingsOf = async (playlist) => {
    const { steps: [step] } = await client().task({ ...request("", { template: 20 }), input: { url: `http://127.0.0.1:${server.address().port}/${playlist}` } });
    assert.equal(step.state, "done", JSON.stringify(step));
    return step.report.findings.filter(({ name }) => /^(HLS|Ts)/.test(name)).map(({ name, start }) => `${name} ${Math.round(start)}`).sort();
  };
  const source = await film("segmented.mp4", { seconds: 8, size: "160x90" });
  for (const type of ["mpegts", "fmp4"]) {
    const options = `-preset veryfast -g 25 -sc_threshold 0 -b:v 100k -hls_time 2 -hls_playlist_type vod -hls_segment_type ${type} -master_pl_name all-${type}.m3u8`;
    await ffmpeg("-i", source, ...options.split(" "), join(scratch, `${type}.m3u8`));
    assert.deepEqual(await findingsOf(`all-${type}.m3u8`), []);
  }

  await ffmpeg("-copyts", "-i", join(scratch, "mpegts3.ts"), "-c", "copy", "-an", join(scratch, "mute.ts"));
  await writeFile(join(scratch, "all-faulty.m3u8"), "\ufeff#EXTM3U\n#EXT-X-STREAM-INF:BANDWIDTH=300000,SUBTITLES=\"absent\"\nfaulty.m3u8\n");
  const segments = "#EXTINF:2.0,\nmpegts0.ts\n#EXTINF:2.0,\nmpegts2.ts\n#EXT-X-DISCONTINUITY\n#EXTINF:2.0,\nmute.ts";
  await writeFile(join(scratch, "faulty.m3u8"), `#EXTM3U\n#EXT-X-VERSION:3\n#EXT-X-TARGETDURATION:1\n${segments}\n#EXT-X-ENDLIST\n`);
  assert.deepEqual(await findingsOf("all-faulty.m3u8"), [
    "HLSBadM3u8Format 0",
    "HLSInvalidMasterM3u8 0",
    "HLSInvalidMediaM3u8 0",
    "HLSMasterM3u8Recommended 0",
    "HLSMediaM3u8DiscontinuityExist 4",
    "HLSMediaM3u8Recommended 0",
    "HLSMediaSegmentsDTSJitterDeviation 2",
    "HLSMediaSegmentsPTSJitterDeviation 2",
    "HLSMediaSegmentsStreamNumChange 4",
  ]);
});

scenario("an own template silences a fault, shortens another, and is refused where it cannot be carried out", shared, async () => {
  const path = await film("slide.mp4", { seconds: 3, video: "color=blue:s=320x180", audio: "anullsrc" });
  const parameters = { checks: [{ name: "solid_color_screen", enabled: false }, { name: "NoVoice", durationMin: "1500ms" }, { name: "AppletCode", enabled: false }] };
  const { number } = await client().ask("POST", "/v1/templates/inspect", { name: "slides", parameters });
  assert.deepEqual(namesIn(await inspect(path, { template: number })), ["NoVoice"]);
  for (const [check, cause] of [[{ name: "AppletCode" }, /AppletCode is not supported/], [{ name: "Blurr" }, /no check/], [{ name: "NoVoice", threshold: 60 }, /-100 to 0/]]) {
    const { status, body } = await client().send("POST", "/v1/tasks", request(path, { parameters: { checks: [check] } }));
    assert.equal(status, 400);
    assert.match(JSON.stringify(body), /checks\[0\]/);
    assert.match(JSON.stringify(body), cause);
  }
});

extended("the report of an asset is one of its files, and says that it has no audio", shared, async () => {
  const path = join(scratch, "turned.mp4");
  await ffmpeg("-i", await film("mute.mp4", { seconds: 2, audio: null }), "-c", "copy", "-metadata:s:v", "rotate=90", path);
  const { id } = await client().upload(path);
  const { steps: [step] } = await client().task({ input: { asset: id }, steps: [{ kind: "inspect" }] });
  assert.deepEqual([step.report.score, step.report.noAudio, namesIn(step)], [100, true, ["AudioStreamLack", "VideoRotation"]]);
  assert.deepEqual([step.files[0].role, step.files[0].asset], ["report", id]);
});
