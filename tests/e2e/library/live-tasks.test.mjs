// Tasks on the cluster's live streams and on those at a URL: inspection, recording, snapshots and watermarks.

import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createReadStream, existsSync, mkdirSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";

import { Cluster } from "../../harness/cluster.mjs";
import { EAGER, LOCAL_URLS, LibraryClient, ffmpeg, ffprobe, film, libraryToken, run, scratch } from "../../harness/library.mjs";
import { OPEN_STREAMS, StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { PLANTED, assertPlanted, faultyFilm } from "./faults.mjs";

const EXPORTS = join(scratch, "exports");
mkdirSync(EXPORTS);
const shared = stage({ node: { env: { ...EAGER, ...OPEN_STREAMS, ...LOCAL_URLS }, config: `[[library.sources.folders]]\nname = "out"\npath = "${EXPORTS}"\n` } });
const client = () => new LibraryClient(shared.node);
const WITHIN_MS = 180_000;

/** Another server: it serves the films of this file as streams, and takes callbacks. */
async function otherServer() {
  const [events, asked] = [[], []];
  const server = createServer(async (request, response) => {
    if (request.method === "POST") {
      const body = await request.toArray().catch(() => null);
      if (body) events.push(JSON.parse(Buffer.concat(body)));
      return void response.end();
    }
    asked.push(request.url);
    const path = join(scratch, request.url.split("?")[0]);
    if (request.url.endsWith("?length")) response.setHeader("content-length", statSync(path).size);
    if (existsSync(path)) createReadStream(path).pipe(response);
    else response.writeHead(404).end();
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  // Callbacks come at least once.
  const received = (name) => [...new Map(events.filter(({ event }) => event === name).map((event) => [event.id, event])).values()];
  const finished = async () => (await until("the last callback", () => received("live_task_finished")[0], WITHIN_MS)).liveTask;
  return { url: `http://127.0.0.1:${server.address().port}`, asked, received, finished, close: async () => void server.close().closeAllConnections() };
}

let black;

/** Pushes black video with a tone, for ever. */
async function encoder(node, stream) {
  black ??= await film("black.flv", { seconds: 20, video: "color=black:s=160x90:r=25" });
  const url = `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`;
  const child = spawn("ffmpeg", ["-v", "error", "-nostdin", "-re", "-stream_loop", "-1", "-i", black, "-c", "copy", "-f", "flv", url], { stdio: "ignore" });
  return { child, close: async () => void child.kill("SIGKILL") };
}

/** Waits until a task is as `wanted`, and returns it. */
const becomes = (library, { stream, id }, what, wanted) =>
  until(what, async () => {
    const task = await library.ask("GET", `/v1/streams/${stream}/tasks/${id}`);
    if (!wanted(task)) throw new Error(JSON.stringify(task));
    return task;
  }, WITHIN_MS);
const has = (name, isOver) => ({ report }) => report.findings.some((finding) => finding.name === name && "end" in finding === isOver);

extended("the planted faults of a live stream are reported when they have lasted, and again when they end", shared, async ({ later }) => {
  const [other] = [later(await otherServer()), await faultyFilm("faulty.flv")];
  const inspect = { template: 10, parameters: { checks: [{ name: "StreamStalled", enabled: false }] } };
  const body = { url: `${other.url}/faulty.flv?sign=hidden`, inspect, callback: { url: other.url }, context: "evening" };
  await client().ask("POST", "/v1/streams/faulty/tasks", body);
  const task = await other.finished();
  assert.deepEqual([task.state, task.url], ["done", `${other.url}/***`]);

  const reported = other.received("inspection_fault").map(({ inspection }) => inspection);
  assert.ok(reported.every(({ task: id, context }) => id === task.id && context === "evening"));
  const findings = reported.map(({ finding }) => finding);
  assert.equal(findings.pop().name, "StreamEnd");
  const ended = findings.filter((finding) => "end" in finding);
  assertPlanted(ended, ended[0].start - PLANTED.find(([name]) => name === ended[0].name)[1]);
  for (const { name } of ended) {
    assert.deepEqual(findings.filter((finding) => finding.name === name).map((finding) => "end" in finding), [false, true]);
  }
  assert.equal(task.report.findings.length, PLANTED.length + 1);
  const { events } = await client().ask("GET", "/v1/events");
  assert.ok(events.filter(({ inspection }) => inspection?.task === task.id).length >= reported.length);
  assert.ok(!shared.node.tail(2000).includes("hidden"));
});

scenario("a pushed stream is inspected and recorded until the task is ended, and a stall is a fault", shared, async ({ room, later }) => {
  const inspect = { parameters: { checks: [{ name: "StreamStalled", durationMin: 1.5 }] } };
  const ask = () => client().send("POST", `/v1/streams/${room}/tasks`, { inspect, record: { template: 20 }, startWithin: "10min" }, { "idempotency-key": room });
  const [{ status, body: task }, again] = [await ask(), await ask()];
  assert.deepEqual([status, task.state, again.status, again.body.id], [201, "waiting", 200, task.id]);

  const { child } = later(await encoder(shared.node, room));
  await becomes(client(), task, "the black video to be reported", has("SolidColorScreen", false));
  child.kill("SIGSTOP");
  await becomes(client(), task, "the stall to be reported", has("StreamStalled", false));
  child.kill("SIGCONT");
  await becomes(client(), task, "the stall to end", has("StreamStalled", true));

  await client().ask("DELETE", `/v1/streams/${room}/tasks/${task.id}`);
  const done = await becomes(client(), task, "the task to end", ({ state }) => state === "done");
  assert.ok(has("SolidColorScreen", true)(done));
  assert.deepEqual((await client().ask("GET", `/v1/streams/${room}/tasks`)).tasks.map(({ id }) => id), [task.id]);
  const asset = await client().prepared(done.files[0].asset);
  assert.deepEqual([asset.state, asset.source], ["ready", "live"]);
  const { video, audio, duration } = await ffprobe(client().url((await client().play(asset.id)).mp4));
  assert.deepEqual([video.width, audio.codec_name], [160, "aac"]);
  assert.ok(Math.abs(duration - done.files[0].duration) < 0.5, `${duration}`);

  // A ban of the stream covers the task's recording, and what other tasks have made of that.
  const edit = { kind: "edit", parameters: { clips: [{ end: 1 }] } };
  const cut = await client().prepared((await client().task({ input: { asset: asset.id }, steps: [edit] })).steps[0].files[0].asset);
  const urls = await Promise.all([asset, cut].map(async ({ id }) => client().url((await client().play(id)).mp4)));
  const statuses = () => Promise.all(urls.map(async (url) => (await fetch(url, { method: "HEAD" })).status));
  const moderator = new LibraryClient(shared.node, await token({ roomRecord: true }, { identity: "moderator" }));
  await moderator.ask("PUT", `/v1/streams/${room}/ban`, {});
  assert.deepEqual(await statuses(), [403, 403], "a ban");
  const withHead = { kind: "transcode", parameters: { head: [{ asset: asset.id }] } };
  const [{ fault }] = (await client().task({ input: { asset: cut.id }, steps: [withHead] })).steps;
  assert.equal(fault.kind, "SourceRefused", "as the head of another asset");
  await moderator.ask("DELETE", `/v1/streams/${room}/ban`);
  assert.deepEqual(await statuses(), [200, 200], "a lifted ban");
});

extended("a recording is exported as HLS under the usual names, a playlist for each file", shared, async ({ later }) => {
  const [other] = [later(await otherServer()), await film("show.flv", { seconds: 8, size: "160x90" })];
  const record = { template: 10, parameters: { fileDuration: 5, segmentDuration: 2 }, output: { export: { location: "out", path: "/live/" } } };
  await client().ask("POST", "/v1/streams/show/tasks", { url: `${other.url}/show.flv`, record, callback: { url: other.url } });
  const { id, state, files } = await other.finished();
  assert.deepEqual([state, files.length], ["done", 2], JSON.stringify(files));
  assert.deepEqual(other.received("live_task_recorded").map(({ recording }) => recording.file), files);
  let frames = 0;
  for (const { object } of files) {
    assert.match(object.path, new RegExp(`^/?live/${id}/[0-9a-f]+/show_record_10\\.m3u8$`));
    assert.ok(existsSync(join(EXPORTS, object.path.replace(".m3u8", "_1.ts"))));
    frames += Number((await ffprobe(join(EXPORTS, object.path), "-count_packets")).video.nb_read_packets);
  }
  assert.equal(frames, 200);
  assert.deepEqual((await client().ask("GET", "/v1/assets")).assets.filter(({ context }) => context === id), []);
});

extended("next week's recording of a stream does not replace this week's export", shared, async ({ later }) => {
  await film("lesson.flv", { seconds: 2, size: "160x90" });
  const record = { template: 10, names: { main: "{streamId}" }, output: { export: { location: "out", path: "/weekly/" } } };
  const recordedPath = async () => {
    const other = later(await otherServer());
    await client().ask("POST", "/v1/streams/weekly/tasks", { url: `${other.url}/lesson.flv`, record, callback: { url: other.url } });
    return (await other.finished()).files[0].object.path;
  };
  assert.match(await recordedPath(), /\/weekly\.m3u8$/);
  assert.match(await recordedPath(), /\/weekly-[0-9a-f]{10}\.m3u8$/);
});

/** The colour of a frame at each of some points, as the initials of its bright channels. */
async function colours(input, ...points) {
  const { stdout } = await run("ffmpeg", ["-v", "error", "-i", input, "-frames:v", "1", "-s", "16x9", "-pix_fmt", "rgb24", "-f", "rawvideo", "-"], { encoding: "buffer" });
  return points.map(([x, y]) => [..."rgb"].filter((_, channel) => stdout[(y * 16 + x) * 3 + channel] > 127).join(""));
}
const GREEN_BOX = '<svg xmlns="http://www.w3.org/2000/svg" width="9" height="9"><rect width="9" height="9" fill="#0f0"/></svg>';

scenario("snapshots of a stream are exported at their interval with a watermark, or kept in one asset", shared, async ({ later }) => {
  const video = "color=red:s=320x180:r=10,drawbox=c=blue:t=fill:enable='gte(t,2)'";
  await film("colours.flv", { seconds: 4, video, more: ["-g", "10"] });
  const take = async (snapshots) => {
    const other = later(await otherServer());
    await client().ask("POST", "/v1/streams/colours/tasks", { url: `${other.url}/colours.flv`, snapshots, callback: { url: other.url } });
    const { id, state, lastSnapshot } = await other.finished();
    const images = other.received("live_task_snapshot").map(({ snapshot }) => snapshot.image);
    assert.deepEqual([state, images.map(({ number }) => number), lastSnapshot], ["done", [0, 1], images[1]]);
    return { id, images };
  };
  const watermarks = [{ svg: GREEN_BOX, corner: "topRight", width: "25%" }];
  const { id, images } = await take({ parameters: { interval: 2, width: 160, watermarks }, output: { export: { location: "out", path: "/shots/" } } });
  assert.deepEqual(images.map(({ object }) => object.path), [0, 1].map((number) => `shots/${id}/colours_snapshot_${number}.jpg`));
  const paths = images.map(({ object }) => join(EXPORTS, object.path));
  assert.deepEqual(await Promise.all(paths.map((path) => colours(path, [2, 6], [14, 1]))), [["r", "g"], ["b", "g"]]);
  assert.equal((await ffprobe(paths[0])).video.width, 160);

  const named = async (main) => {
    const { images } = await take({ parameters: { interval: 2 }, names: { main }, output: { export: { location: "out", path: "/named/" } } });
    return images.map(({ object, hasReplaced }) => `${object.path}${hasReplaced ? " replaced" : ""}`).join();
  };
  const [numbered, cover] = await Promise.all([named("{streamId}_{number}"), named("cover")]);
  assert.deepEqual([numbered, cover], ["named/colours_0.jpg,named/colours_1.jpg", "named/cover.jpg,named/cover.jpg replaced"]);
  assert.match(await named("{streamId}_{number}"), /^named\/colours_0(-[0-9a-f]{10})\.jpg,named\/colours_1\1\.jpg$/);

  const [first, second] = (await take({ parameters: { interval: 2, format: "png" } })).images;
  assert.deepEqual([second.asset, (await client().prepared(first.asset)).state], [first.asset, "ready"]);
  assert.deepEqual(await colours(client().url((await client().play(first.asset)).files[second.file]), [2, 6]), ["b"]);
});

scenario("a stream is published again with a watermark from the library, until the task is ended", shared, async ({ room, later }) => {
  const logo = join(scratch, "logo.png");
  await ffmpeg("-f", "lavfi", "-i", "color=lime:s=32x32", "-frames:v", "1", logo);
  const { id: asset } = await client().upload(logo);
  const { number } = await client().ask("POST", "/v1/templates/watermark", { name: "logo", parameters: { image: { asset }, width: "25%" } });
  const watermark = { watermarks: [{ template: number, corner: "bottomLeft" }] };
  const task = await client().ask("POST", `/v1/streams/${room}/tasks`, { watermark, startWithin: "10min" });
  assert.equal(task.watermark.stream, `${room}-watermarked`);
  later(await encoder(shared.node, room));
  const copy = client().url(`/live/${task.watermark.stream}.flv`);
  assert.deepEqual(await until("the copy to play", () => colours(copy, [1, 7], [12, 2]), WITHIN_MS), ["g", ""]);
  const { packets, audio } = await ffprobe(copy, "-read_intervals", "%+2.5", "-show_entries", "packet=codec_type,flags");
  assert.equal(audio.codec_name, "aac");
  assert.ok(packets.filter(({ codec_type, flags }) => codec_type === "video" && flags.startsWith("K")).length >= 2);
  await client().ask("DELETE", `/v1/streams/${room}/tasks/${task.id}`);
  await becomes(client(), task, "the task to end", ({ state }) => state === "done");
  assert.ok([404, 410].includes((await fetch(copy)).status));
});

scenario("a task reads a file or a finished playlist whole, and fails if a segment is missing", shared, async ({ later }) => {
  const [library, other] = [client(), later(await otherServer())];
  const source = await film("whole.mp4", { seconds: 4, more: ["-g", "25", "-bf", "2"] });
  writeFileSync(join(scratch, "secret"), "0123456789abcdef");
  writeFileSync(join(scratch, "key-info"), `secret\n${join(scratch, "secret")}\n`);
  const hls = (name, ...more) => ["-map", "0", "-c", "copy", "-f", "hls", "-hls_time", "1", "-hls_playlist_type", "vod", ...more, join(scratch, name)];
  const apart = ["-var_stream_map", "v:0,agroup:a a:0,agroup:a", "-master_pl_name", "apart.m3u8", "-hls_segment_type", "fmp4", "-hls_flags", "single_file"];
  await ffmpeg("-i", source, ...hls("locked.m3u8", "-hls_key_info_file", join(scratch, "key-info")), ...hls("part%v.m3u8", ...apart), ...hls("holed.m3u8"));
  rmSync(join(scratch, "holed3.ts"));

  const read = async (name) => {
    const task = await library.ask("POST", "/v1/streams/finished/tasks", { url: `${other.url}/${name}`, record: { template: 20 } });
    return becomes(library, task, `${name} to be read`, ({ state }) => ["done", "failed"].includes(state));
  };
  const packets = async (input) => {
    const { video, audio } = await ffprobe(input, "-count_packets");
    return [video.nb_read_packets, audio.nb_read_packets];
  };
  const names = ["whole.mp4?length", "locked.m3u8", "apart.m3u8"];
  const [holed, ...whole] = await Promise.all(["holed.m3u8", ...names].map(read));
  assert.deepEqual([holed.state, holed.fault?.message], ["failed", "the server answers 404 Not Found for a segment"]);
  for (const [index, { state, files }] of whole.entries()) {
    const url = names[index];
    assert.deepEqual([state, files.length], ["done", 1], `${url}: ${JSON.stringify(files)}`);
    const { id } = await library.prepared(files[0].asset);
    const [video, audio] = await packets(library.url((await library.play(id)).mp4));
    const expected = await packets(source);
    assert.equal(video, expected[0], url);
    // A file's edit list hides the encoder's first packet of audio.
    assert.ok(Math.abs(audio - expected[1]) <= 1, `${url}: ${audio} of ${expected[1]}`);
  }
});

extended("a URL that cannot be opened is tried three times, and is then reported as StreamOpenFailed", shared, async ({ later }) => {
  const other = later(await otherServer());
  await client().ask("POST", "/v1/streams/gone/tasks", { url: `${other.url}/gone.flv`, inspect: {}, callback: { url: other.url } });
  const { state, fault, report } = await other.finished();
  assert.deepEqual([state, fault.kind, report.score, other.asked.length], ["failed", "SourceRefused", 0, 3]);
  const [{ inspection: { finding } }] = other.received("inspection_fault");
  assert.deepEqual([finding.name, finding.severity], ["StreamOpenFailed", "fatal"]);
  assert.match(finding.description, /404/);
});

scenario("a wrong request is refused by its field, and a token that may only upload records nothing", shared, async () => {
  for (const [body, cause] of [
    [{}, /inspect, record, review, snapshots, split or watermark/],
    [{ inspect: {}, url: "ftp://a.example/show" }, /url: /],
    [{ inspect: { parameters: { checks: [{ name: "AppletCode" }] } } }, /inspect.parameters.checks\[0\].name/],
    [{ record: { parameters: { fileDuration: 3_600_000 } } }, /record.parameters.fileDuration/],
    [{ snapshots: { parameters: { interval: "10%" } } }, /snapshots.parameters.interval/],
    [{ snapshots: { parameters: { at: [1] } } }, /snapshots.parameters.at/],
    [{ snapshots: { names: { main: "a" } } }, /snapshots.names/],
    [{ watermark: { stream: "show", watermarks: [{ text: "a" }] } }, /watermark.stream/],
    [{ watermark: { watermarks: [{ text: "a", end: 5 }] } }, /watermark.watermarks\[0\].end/],
    [{ record: { output: { export: { location: "out" } }, names: { main: "{date}" } } }, /\{date\}/],
  ]) {
    const answer = await client().send("POST", "/v1/streams/show/tasks", body);
    assert.equal(answer.status, 400, JSON.stringify(answer.body));
    assert.match(JSON.stringify(answer.body), cause);
  }
  const uploader = new LibraryClient(shared.node, libraryToken("write"));
  assert.equal((await uploader.send("POST", "/v1/streams/show/tasks", { record: {} })).status, 403);
  assert.equal((await client().send("GET", "/v1/streams/show/tasks/LT_0")).status, 404);
});

scenario("another node takes a live task over after kill -9, and the dead node's file arrives when it is back", {}, async ({ room, later }) => {
  const cluster = later(await Cluster.start(3, () => ({ env: { ...EAGER, ...OPEN_STREAMS } })));
  const create = () => new LibraryClient(cluster.all[0]).ask("POST", `/v1/streams/${room}/tasks`, { inspect: {}, record: {}, startWithin: "10min", resumeWithin: "10min" }, { "idempotency-key": room });
  const task = await until("the cluster to take tasks", create);
  const { node: first } = await becomes(new LibraryClient(cluster.all[0]), task, "a node to hold the task", ({ node }) => node);
  const origin = cluster.nodes.get((first % 3) + 1);
  later(await encoder(origin, room));
  const isReported = (task) => task.state === "running" && has("SolidColorScreen", false)(task);
  const { node } = await becomes(new LibraryClient(origin), task, "the black video to be reported", isReported);
  const [holder, survivor] = [cluster.nodes.get(node), cluster.nodes.get((node % 3) + 1)];
  const [library, folder] = [new LibraryClient(survivor), join(holder.data, "data/live-tasks")];
  const isWritten = (name) => name.endsWith(".part") && statSync(join(folder, name)).size > 20_000;
  await until("fragments to be on disk", () => readdirSync(folder, { recursive: true }).some(isWritten));

  await holder.end("SIGKILL");
  // On a slow machine the lease may have moved to the stream's own node.
  if (holder === origin) later(await encoder(survivor, room));
  const isTakenOver = (task) => task.node !== node && has("SolidColorScreen", true)(task) && isReported(task);
  await becomes(library, task, "another node to find the fault again", isTakenOver);
  await holder.spawn();
  await library.ask("DELETE", `/v1/streams/${room}/tasks/${task.id}`);
  await becomes(library, task, "the task to end", ({ state }) => state === "done");
  await until("both parts to play", async () => {
    const { assets } = await library.ask("GET", "/v1/assets");
    return assets.filter(({ context, state }) => context === task.id && state === "ready").length >= 2;
  }, WITHIN_MS);
});

extended("a task that was cut off while it read a URL warns that it starts over, and fails if the URL no longer answers", {}, async ({ room, later }) => {
  const other = later(await otherServer());
  await film("vanishing.flv", { seconds: 120, size: "160x90" });
  const node = await StoaNode.start({ env: { ...EAGER, ...LOCAL_URLS } });
  later({ close: () => node.stop() });
  const library = new LibraryClient(node);
  const task = await library.ask("POST", `/v1/streams/${room}/tasks`, { url: `${other.url}/vanishing.flv?length`, record: {} });
  await becomes(library, task, "the task to read", ({ state }) => state === "running");

  await node.end("SIGKILL");
  await node.spawn();
  const isWarned = ({ state, warnings }) => state === "running" && /read again from its start/.test(warnings);
  await becomes(library, task, "the task to warn", isWarned);

  await node.end("SIGKILL");
  await other.close();
  await node.spawn();
  const ended = await becomes(library, task, "the task to end", ({ state }) => ["done", "failed"].includes(state));
  assert.deepEqual([ended.state, ended.fault?.kind], ["failed", "Unreachable"]);
});
