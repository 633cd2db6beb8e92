// Tasks on one node: results, templates, the queue, callbacks, exports and orchestrations.

import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { copyFile, mkdir, readFile, readdir, rm, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { after } from "node:test";

import { EAGER, LOCAL_URLS, LibraryClient, THOROUGH, ffmpeg, ffprobe, film, libraryToken, run, scratch } from "../../harness/library.mjs";
import { StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";
import { Store } from "../live/kit/store.mjs";
import { Load } from "../load/loadgen.mjs";
import { Gate, workers } from "./kit/gate.mjs";

const FOLDER = join(scratch, "drop");
const PROBE = { kind: "probe" };
const SMALL = { video: { height: 90, speed: "fastest" } };
const REMUX = { kind: "transcode", template: 875 };

const shared = stage({
  node: async (shared) => {
    shared.store = await Store.plan();
    [shared.film] = await Promise.all([film("AnimalWorldE01.mp4", { seconds: 3, size: "160x120" }), shared.store.start(), mkdir(FOLDER)]);
    const config = `
      [media.tasks]
      slots = 1
      [library.sources]
      settle_s = 1
      [[library.sources.folders]]
      name = "drop"
      path = "${FOLDER}"
      [[library.sources.folders]]
      name = "archive"
      path = "${FOLDER}"
      read_only = true
      [[library.sources.buckets]]
      name = "films"
      bucket = "lives"
      endpoint = "${shared.store.url}"
      region = "us-east-1"
      access_key = "key"
      secret_key = "secret"`;
    shared.gate = await Gate.make();
    return { config, env: { ...EAGER, ...LOCAL_URLS, ...shared.gate.env } };
  },
});
after(() => shared.store?.close());

const client = () => new LibraryClient(shared.node);
const asset = () => (shared.asset ??= client().upload(shared.film, { name: "AnimalWorldE01.mp4" }));
const files = async (id, role) => (await client().ask("GET", `/v1/assets/${id}/files`)).files.filter((file) => file.role === role);
const listed = async (query) => (await client().ask("GET", `/v1/tasks?${query}`)).tasks;
const start = (body) => client().ask("POST", "/v1/tasks", body);
const reaches = (id, state) => until(`the task to be ${state}`, async () => (await client().ask("GET", `/v1/tasks/${id}`)).steps[0].state === state);

async function done(body) {
  const task = await client().task(body);
  assert.equal(task.state, "done", JSON.stringify(task));
  return task;
}

/** Serves the film. `answer` may keep a request waiting, or return another status. */
async function serve(answer = () => 200) {
  const [bytes, requests] = [await readFile(shared.film), []];
  const server = createServer(async (request, response) => {
    requests.push(request.url);
    const status = await answer(request);
    response.writeHead(status).end(status === 200 ? bytes : "");
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const close = async () => void server.close().closeAllConnections();
  return { url: `http://127.0.0.1:${server.address().port}`, requests, close };
}

scenario("steps put their results into the asset, one reads another's, and sprites replace sprites", shared, async () => {
  const { id } = await asset();
  const steps = [{ kind: "transcode", parameters: SMALL }, { kind: "snapshots", inputStep: 0, parameters: { at: ["1s"] } }, { kind: "sprites" }];
  const task = await done({ input: { asset: id }, steps, context: "first" });
  assert.deepEqual([task.asset, task.context, task.progress, task.info.video[0].height], [id, "first", 1, 120]);
  const urls = (await client().play(id)).files;
  const [transcode, snapshot] = await Promise.all([0, 1].map((step) => ffprobe(client().url(urls[task.steps[step].files[0].file]))));
  assert.deepEqual([transcode.video.height, snapshot.video.height], [90, 90]);

  const again = await done({ input: { asset: id }, steps: [{ kind: "sprites" }] });
  assert.deepEqual((await files(id, "spriteIndex")).map((file) => file.task), [again.id]);
  const first = await client().ask("GET", `/v1/tasks?asset=${id}&state=done&limit=1`);
  assert.deepEqual([first.tasks[0].id, (await listed(`asset=${id}&after=${first.next}`)).map(({ id }) => id)], [again.id, [task.id]]);
  assert.deepEqual((await listed(`asset=${id}&prepare=true`)).map(({ steps }) => steps[0].kind), ["prepare"]);
  const { events } = await client().ask("GET", "/v1/events?after=0");
  assert.deepEqual(events.filter((event) => event.task?.id === task.id).map(({ event }) => event), ["task_started", "task_finished"]);
});

scenario("a wrong request is refused with the field and the cause", shared, async () => {
  const input = { asset: (await asset()).id };
  const toFolder = { export: { location: "drop", path: "out" } };
  for (const [body, status, words] of [
    [{ input, steps: [] }, 400, /steps/],
    [{ input, steps: [PROBE], priority: 11 }, 400, /priority/],
    [{ input, steps: [{ kind: "transcode", parameters: { video: { heigth: 90 } } }] }, 400, /steps\[0\]\.parameters\.video\.heigth.*height/],
    [{ input, steps: [{ kind: "transcode", template: 7 }] }, 404, /steps\[0\]\.template/],
    [{ input, steps: [{ ...PROBE, inputStep: 0 }] }, 400, /inputStep/],
    [{ input, steps: [REMUX, REMUX], output: toFolder }, 400, /steps\[1\]\.names/],
    [{ input, steps: [REMUX], output: { export: { location: "nowhere" } } }, 400, /location/],
    [{ input, steps: [PROBE], callback: { url: "ftp://127.0.0.1/" } }, 422, /callback\.url/],
    [{ input, orchestration: 7 }, 404, /orchestration/],
    [{ input: { asset: "AS_0" }, steps: [PROBE] }, 404, /asset/],
  ]) {
    const answer = await client().send("POST", "/v1/tasks", body);
    assert.equal(answer.status, status, JSON.stringify([body, answer.body]));
    assert.match(JSON.stringify(answer.body), words);
  }
  const reader = new LibraryClient(shared.node, libraryToken("read"));
  assert.equal((await reader.send("POST", "/v1/tasks", { input, steps: [PROBE] })).status, 403);
  const refused = await client().task({ input, steps: [REMUX], output: { export: { location: "archive" } } });
  assert.deepEqual([refused.state, refused.steps[0].fault.kind, refused.info], ["failed", "OutputRefused", undefined]);
});

scenario("without the model of faces a task that needs it is refused, and told where to put it", shared, async () => {
  const steps = [{ kind: "transcode", parameters: { picture: { erase: [{ faces: true }] } } }];
  const { body } = await client().send("POST", "/v1/tasks", { input: { asset: (await asset()).id }, steps });
  assert.deepEqual([body.code, /models\/seeta_fd_frontal_v1.0.bin; see media.face_model/.test(body.detail)], [8107, true], body.detail);

  const plates = { kind: "transcode", parameters: { picture: { erase: [{ plates: true }] } } };
  for (const [step, key] of [[plates, "plate_model"], [{ kind: "split", parameters: { by: "people" } }, "people_model"]]) {
    const refusal = await client().send("POST", "/v1/tasks", { input: { asset: (await asset()).id }, steps: [step] });
    assert.match(refusal.body.detail, new RegExp(`media.${key} is not set`));
  }
});

scenario("a task keeps its copy of a template, with its overrides and watermarks", shared, async () => {
  const mark = await client().ask("POST", "/v1/templates/watermark", { parameters: { text: "ada", corner: "topRight" } });
  const parameters = { ...SMALL, picture: { watermarks: [{ template: mark.number, text: "bob" }] } };
  const { number } = await client().ask("POST", "/v1/templates/transcode", { name: "small", parameters });
  assert.equal((await client().send("DELETE", `/v1/templates/watermark/${mark.number}`)).status, 409);
  assert.equal((await client().send("PATCH", "/v1/templates/transcode/100010", { name: "mine" })).status, 403);
  assert.equal((await client().send("PATCH", `/v1/templates/transcode/${number}`, { parameters: { video: { height: 1e6 } } })).status, 400);
  const { templates } = await client().ask("GET", "/v1/templates/transcode");
  assert.deepEqual(templates.filter(({ preset }) => !preset).map(({ name }) => name), ["small"]);

  const { id } = await start({ input: { asset: (await asset()).id }, steps: [{ kind: "transcode", template: number, parameters: { Video: { Height: "60" } } }] });
  await client().ask("DELETE", `/v1/templates/transcode/${number}`);
  const [step] = (await client().ended(id)).steps;
  assert.deepEqual([step.state, step.files[0].info.video[0].height, step.parameters.video.speed], ["done", 60, "fastest"]);
  assert.deepEqual(step.parameters.picture.watermarks.map(({ text, corner }) => [text, corner]), [["bob", "topRight"]]);
});

extended("a short step passes a long one, a cancelled one frees its slot for the highest priority, and it can be restarted", shared, async ({ later }) => {
  let open;
  const opened = new Promise((resolve) => (open = resolve));
  const server = later(await serve(() => opened));
  const input = { asset: (await asset()).id };
  const long = await start({ input: { url: `${server.url}/long.mp4` }, steps: [REMUX] });
  await reaches(long.id, "running");
  const [low, high] = [await start({ input, steps: [REMUX], priority: -1 }), await start({ input, steps: [REMUX], priority: 1 })];
  await done({ input, steps: [PROBE] });
  assert.deepEqual((await listed("state=waiting")).map(({ id }) => id), [high.id, low.id]);
  assert.equal((await client().ask("GET", `/v1/tasks/${low.id}?wait=0.1`)).state, "waiting");

  assert.equal((await client().ask("DELETE", `/v1/tasks/${long.id}`)).state, "cancelled");
  const [second, first] = [await client().ended(low.id), await client().ended(high.id)];
  assert.ok(Date.parse(first.finishedAt) <= Date.parse(second.startedAt), JSON.stringify([first, second]));
  assert.equal((await client().send("DELETE", `/v1/tasks/${low.id}`)).status, 409);
  open(200);
  await client().ask("POST", `/v1/tasks/${long.id}/restart`);
  const restarted = await client().ended(long.id);
  assert.deepEqual([restarted.state, restarted.steps[0].attempts], ["done", 2]);
  await client().prepared(restarted.asset);
  await until("no folder of a step to be left", async () => (await readdir(join(shared.node.data, "data/work"))).length === 0);
});

scenario("an off-peak task waits until the node has nothing else to do", shared, async ({ later }) => {
  const server = later(await serve(() => new Promise(() => {})));
  const input = { asset: (await asset()).id };
  const long = await start({ input: { url: `${server.url}/long.mp4` }, steps: [REMUX] });
  await reaches(long.id, "running");
  const offPeak = await start({ input, steps: [PROBE], priority: 10, offPeak: true });
  await done({ input, steps: [PROBE], priority: -10 });
  assert.deepEqual((await listed("state=waiting")).map(({ id, offPeak }) => [id, offPeak]), [[offPeak.id, true]]);
  await client().ask("DELETE", `/v1/tasks/${long.id}`);
  assert.equal((await client().ended(offPeak.id)).state, "done");
});

scenario("cancelling ends the worker, and a node that was killed takes its own step up again", shared, async () => {
  const body = { input: { asset: (await asset()).id }, steps: [REMUX] };
  await shared.gate.shut();
  const [cancelled, interrupted] = [await start(body), await start(body)];
  const worker = await until("a worker", async () => (await workers(shared.node))[0]);
  await client().ask("DELETE", `/v1/tasks/${cancelled.id}`);
  await until("the worker to be gone", async () => !(await workers(shared.node)).includes(worker));
  await reaches(interrupted.id, "running");
  await shared.node.end();
  shared.gate.open();
  await shared.node.spawn();
  const [step] = (await client().ended(interrupted.id)).steps;
  assert.deepEqual([step.state, step.attempts], ["done", 2]);
});

scenario("deleting an asset ends the step that works for it", shared, async () => {
  const { id: doomed } = await client().upload(shared.film);
  await shared.gate.shut();
  const { id } = await start({ input: { asset: doomed }, steps: [REMUX] });
  await until("a worker", async () => (await workers(shared.node))[0]);
  await client().ask("DELETE", `/v1/assets/${doomed}`);
  assert.equal((await client().ended(id)).steps[0].fault.kind, "SourceGone");
  shared.gate.open();
});

extended("the queue goes on after a call", shared, async ({ room, later }) => {
  const gate = await Gate.make(THOROUGH ? ["chrt"] : []);
  const node = await StoaNode.start({ env: gate.env });
  later({ close: () => node.stop() });
  const own = new LibraryClient(node);
  const body = { input: { asset: (await own.upload(shared.film)).id }, steps: [REMUX] };
  const call = later(new Load(node, room, ["--publishers", THOROUGH ? "10" : "3", "--subscribers", "0", "--call", "--video", "180p"]));
  await until("the call", () => call.log.some((line) => line.includes("measuring")));
  await gate.shut();
  const tasks = await Promise.all([1, 2, 3].map(() => own.ask("POST", "/v1/tasks", body)));
  assert.equal((await call.figures()).people.lost, 0);
  gate.open();
  for (const { id } of tasks) assert.equal((await own.ended(id)).state, "done");
});

scenario("a URL is downloaded once for all steps and becomes an asset, and its query is neither shown nor stored", shared, async ({ later }) => {
  const server = later(await serve());
  const body = { input: { url: `${server.url}/My%20talk.mp4?ticket=hunter2` }, steps: [PROBE, REMUX, { kind: "snapshots", parameters: { at: ["50%"] } }] };
  const send = () => client().ask("POST", "/v1/tasks", body, { "idempotency-key": "once" });
  const [{ id }, repeated] = [await send(), await send()];
  const task = await client().ended(id);
  assert.deepEqual([repeated.id, task.state, task.input.url], [id, "done", `${server.url}/My%20talk.mp4`]);
  assert.deepEqual(server.requests, ["/My%20talk.mp4?ticket=hunter2"]);
  const made = await client().prepared(task.asset);
  assert.deepEqual([made.state, made.name, made.source], ["ready", "My talk.mp4", "task"]);
  assert.equal((await files(made.id, "snapshot")).length, 1);
  await assert.rejects(run("grep", ["-rq", "hunter2", join(shared.node.data, "data")]));
  assert.ok(!shared.node.tail(2000).includes("hunter2"));
});

scenario("a missing input fails at once with the steps that follow, and a callback is signed and repeated under its id", shared, async ({ later }) => {
  const [server, hooks] = [later(await serve(() => 404)), await Webhooks.listen()];
  later({ close: async () => hooks.close() });
  hooks.fails = () => hooks.failed.length === 0;
  const task = await client().task({ input: { url: `${server.url}/gone.mp4` }, steps: [REMUX, { ...PROBE, inputStep: 0 }], callback: { url: hooks.url } });
  assert.deepEqual(task.steps.map(({ state, attempts, fault }) => [state, attempts, fault.kind]), [["failed", 1, "SourceGone"], ["failed", 0, "SourceGone"]]);
  await until("the callback", () => hooks.events.length > 0);
  const told = JSON.parse(hooks.raw[0].body);
  assert.deepEqual([told.event, told.id, told.task], ["task_failed", JSON.parse(hooks.failed[0]).id, task]);

  const { id } = await done({ input: { asset: (await asset()).id }, steps: [PROBE, PROBE], callback: { url: hooks.url, notify: "change" } });
  const own = () => hooks.raw.map(({ body }) => JSON.parse(body)).filter(({ task }) => task.id === id);
  await until("both callbacks", () => own().length >= 2);
  assert.deepEqual([own().map(({ event }) => event), hooks.refused], [["task_changed", "task_finished"], []]);
});

scenario("an export spares its input and the results of other inputs, and warns if it replaces a file", shared, async () => {
  const master = join(FOLDER, "masters/talk.mp4");
  await mkdir(join(FOLDER, "masters"));
  await copyFile(shared.film, master);
  const input = { object: { location: "drop", path: "/masters/talk.mp4" } };
  const remux = async (main) => (await client().task({ input, steps: [{ ...REMUX, names: { main } }] })).steps[0];

  assert.equal((await remux("{inputName}")).fault?.kind, "OutputRefused");
  assert.deepEqual(await readFile(master), await readFile(shared.film));
  assert.equal((await remux("copy")).warnings, undefined);
  assert.deepEqual((await remux("copy")).warnings, ["the export replaced the file masters/copy.mp4"]);

  const hls = { ...REMUX, parameters: { container: "hls" } };
  const segment = async (main) => (await client().task({ input, steps: [{ ...hls, names: { main, segment: "part_{number}" } }] })).steps[0];
  await segment("one");
  assert.match(String((await segment("two")).warnings), /the export replaced the file masters\/part_/);

  await copyFile(shared.film, join(FOLDER, "masters/talk.mov"));
  const playlistOf = async (path) => {
    const steps = [{ ...hls, names: { main: "{inputName}" } }];
    return (await done({ input: { object: { location: "drop", path } }, steps })).steps[0].files[0].object.path;
  };
  assert.equal(await playlistOf("/masters/talk.mp4"), "masters/talk.m3u8");
  const other = await playlistOf("/masters/talk.mov");
  assert.match(other, /^masters\/talk-[0-9a-f]{10}\.m3u8$/);
  assert.match(await readFile(join(FOLDER, other), "utf8"), /^talk-[0-9a-f]{10}_0\.ts$/m);
  assert.equal(await playlistOf("/masters/talk.mov"), other);

  await copyFile(shared.film, join(FOLDER, "masters/old.mp4"));
  await copyFile(join(FOLDER, other), join(FOLDER, "masters/old.m3u8"));
  assert.match(await playlistOf("/masters/old.mp4"), /^masters\/old-[0-9a-f]{10}\.m3u8$/, "a file without a claim stays");

  const at = (seconds) => ({ kind: "snapshots", parameters: { at: [seconds] } });
  const imageOf = async (...steps) => (await done({ input, steps })).steps.at(-1).files[0].object.path;
  const image = await imageOf(at(0));
  assert.notEqual(await imageOf(at(1)), image, "other parameters make another file");
  assert.match(String((await done({ input, steps: [at(0.5)] })).steps[0].warnings), /^a path was taken/);
  assert.equal(await imageOf(PROBE, at(0)), image, "the step's place in its task does not matter");
});

extended("exports have the caller's names letter by letter, in a bucket and in a folder", shared, async () => {
  const bucket = `${shared.store.url}/lives`;
  await fetch(`${bucket}/input/AnimalWorldE01.mp4`, { method: "PUT", body: await readFile(shared.film), headers: { "x-amz-acl": "public-read" } });
  const steps = [
    { kind: "transcode", template: 100010, parameters: SMALL, names: { main: "{inputName}_{definition}.{format}" } },
    {
      kind: "transcode", template: 100210, parameters: { video: { ...SMALL.video, keyFrameInterval: 1 }, segmentDuration: 1 },
      names: { main: "{inputName}_from_{inputFormat}.{format}", segment: "{inputName}_from_{inputFormat}_{number}.{format}" },
    },
  ];
  const input = { object: { location: "films", path: "/input/AnimalWorldE01.mp4" } };
  const [, task] = await Promise.all(["films", "drop"].map((location) => done({ input, steps, output: { export: { location, path: "/output/" } } })));
  const names = ["AnimalWorldE01_100010.mp4", "AnimalWorldE01_from_mp4.m3u8", ...[0, 1, 2].map((number) => `AnimalWorldE01_from_mp4_${number}.ts`)];
  assert.deepEqual((await shared.store.names()).filter((name) => name.startsWith("output/")), names.map((name) => `output/${name}`));
  assert.deepEqual((await readdir(join(FOLDER, "output"))).sort(), names);
  for (const name of names.slice(0, 2)) assert.ok(Math.abs((await ffprobe(join(FOLDER, "output", name))).duration - 3) < 0.2, name);
  const md5 = createHash("md5").update(await readFile(join(FOLDER, "output", names[0]))).digest("hex");
  assert.deepEqual([task.steps[0].files[0].md5, task.steps[1].files.map(({ object }) => object.path)], [md5, [`output/${names[1]}`]]);
});

extended("a folder's trigger starts new files once, also over a restart, and neither old files nor results", shared, async () => {
  const folder = join(FOLDER, "watched");
  await mkdir(folder);
  await copyFile(shared.film, join(folder, "old.mp4"));
  const trigger = { object: { location: "drop", path: "/watched/" }, extensions: [".MP4"] };
  const { number } = await client().ask("POST", "/v1/orchestrations", { name: "watch", trigger, steps: [REMUX] });
  assert.equal((await client().send("POST", "/v1/orchestrations", { name: "watch", steps: [PROBE] })).status, 409);
  const started = async () => (await listed("limit=100")).filter((task) => task.orchestration === number);
  const ends = (name) => until(`the task of ${name}`, async () => (await started()).some((task) => task.input.object.path.endsWith(name) && task.state === "done"));
  await writeFile(join(folder, "notes.txt"), "no film");
  await copyFile(shared.film, join(folder, "first.mp4"));
  await ends("first.mp4");
  await shared.node.end();
  // It is newer than the first result, so the listing that shows it shows that too.
  await copyFile(shared.film, join(folder, "second.mp4"));
  await shared.node.spawn();
  await ends("second.mp4");
  assert.deepEqual((await started()).map(({ input }) => input.object.path), ["watched/second.mp4", "watched/first.mp4"]);
  assert.deepEqual((await readdir(folder)).filter((name) => name.includes("transcode")).sort(), ["first_transcode_875.mp4", "second_transcode_875.mp4"]);
  await client().ask("DELETE", `/v1/orchestrations/${number}`);
});

extended("a bucket's trigger starts a new object", shared, async () => {
  const put = async (name) => fetch(`${shared.store.url}/lives/in/${name}`, { method: "PUT", body: await readFile(shared.film) });
  await put("old.mp4");
  const { number } = await client().ask("POST", "/v1/orchestrations", { name: "bucket", trigger: { object: { location: "films", path: "in" } }, steps: [PROBE] });
  await put("new.mp4");
  const started = async () => (await listed("limit=100")).filter((task) => task.orchestration === number);
  await until("the task", async () => (await started())[0]?.state === "done");
  assert.deepEqual((await started()).map(({ input }) => input.object.path), ["in/new.mp4"]);
  await client().ask("DELETE", `/v1/orchestrations/${number}`);
});

scenario("a new asset starts its own orchestration and the library's triggers, and an edit's does not", shared, async ({ later }) => {
  const hooks = await Webhooks.listen();
  later({ close: async () => hooks.close() });
  const edit = { kind: "edit", parameters: { clips: [{ start: 1 }], atKeyFrames: true } };
  const made = await client().ask("POST", "/v1/orchestrations", { name: "cut", trigger: {}, disabled: true, steps: [edit], callback: { url: `${hooks.url}?ticket=1` } });
  assert.equal(made.callback.url, hooks.url);
  await client().ask("PATCH", `/v1/orchestrations/${made.number}`, { ...made, disabled: false });
  const urls = [];
  hooks.server.on("request", (request) => urls.push(request.url));

  const { id } = await client().upload(shared.film, { orchestration: 10102, taskContext: "mine" });
  const tasks = await Promise.all((await listed(`asset=${id}`)).map((task) => client().ended(task.id)));
  assert.deepEqual(tasks.map(({ orchestration, state, context }) => [orchestration, state, context]), [[made.number, "done", "mine"], [10102, "done", "mine"]]);
  assert.ok((await files(id, "rendition")).length > 0);
  const cut = await client().prepared(tasks[0].asset);
  assert.ok(cut.id !== id && Math.abs(cut.info.duration - 2) < 0.2, JSON.stringify(cut));
  assert.deepEqual((await listed(`asset=${cut.id}`)).map(({ id }) => id), [tasks[0].id]);
  assert.equal(await until("the callback", () => urls[0]), "/hook?ticket=1");
  await client().ask("DELETE", `/v1/orchestrations/${made.number}`);
});

const SUBTITLES = Buffer.from("1\n00:00:00,500 --> 00:00:01,500\nWelcome.\n");
const publication = (id, state) =>
  until(`${id} to be ${state}`, async () => {
    const { publication } = await client().ask("GET", `/v1/assets/${id}`);
    return (publication?.state ?? "published") === state && (publication ?? {});
  }, client().withinMs);
const viewed = (path) => fetch(client().url(path));

scenario("a lecture is published when it is watermarked, and so is the video that replaces it", shared, async () => {
  // Without its logo the step fails, which keeps the asset waiting for as long as the test looks.
  const logo = join(FOLDER, "course.png");
  const picture = { watermarks: [{ image: { object: { location: "drop", path: "course.png" } } }] };
  const steps = [{ kind: "adaptive", parameters: { renditions: [SMALL.video], picture } }];
  const { number } = await client().ask("POST", "/v1/orchestrations", { name: "course", steps });
  const mend = async ({ tasks: [task] }) => {
    await ffmpeg("-f", "lavfi", "-i", "color=red:s=16x16", "-frames:v", "1", logo);
    await client().ask("POST", `/v1/tasks/${task}/restart`);
  };

  const { id } = await client().upload(shared.film, { name: "Lecture", orchestration: number });
  const stopped = await publication(id, "stopped");
  assert.match(stopped.fault.message, /step 0 has not protected the video: .*picture\.watermarks: /);
  assert.equal((await client().send("GET", `/v1/assets/${id}/play`)).body.code, 8002);
  await mend(stopped);
  await publication(id, "published");
  const { hls, mp4, token, cover } = await client().play(id);
  const [original] = await files(id, "original");
  assert.ok(cover && !mp4);
  const [rendition] = await files(id, "rendition");
  assert.match((await client().send("DELETE", `/v1/assets/${id}/files/${rendition.id}`)).body.detail, /without its watermarks/);
  for (const path of ["original.mp4", "t0-4s-clear/init.mp4"]) assert.equal((await viewed(`/library/${id}/${original.id}/${path}?${token}`)).status, 404);

  await client().ask("PUT", `/v1/assets/${id}/subtitles/en`, SUBTITLES);
  await rm(logo);
  const next = await client().upload(await film("retake.mp4", { seconds: 2, size: "160x120" }), { replaces: id });
  const waiting = await publication(next.id, "stopped");
  assert.equal(Math.round((await ffprobe(client().url(hls))).duration), 3);
  // The asset's own watermark would need the missing logo.
  const marks = { erase: [{ width: "50%", height: "50%" }], watermarks: [{ text: "Course" }] };
  const erasing = await start({ input: { asset: id }, steps: [{ kind: "adaptive", parameters: { renditions: [SMALL.video], picture: marks } }] });
  await until("the old video to be erased", async () => (await client().ask("GET", `/v1/tasks/${erasing.id}`)).state === "done");
  await mend(waiting);
  assert.match((await publication(next.id, "stopped")).fault.message, /viewers got the old video only/);
  await client().ask("PUT", `/v1/assets/${next.id}/publication`);
  await publication(next.id, "published");
  assert.equal(Math.round((await ffprobe(client().url(hls))).duration), 2);
  const { name, replacement, publication: { replacements } } = await client().ask("GET", `/v1/assets/${id}`);
  assert.deepEqual([name, replacement, replacements, (await client().play(id)).mp4], ["Lecture", undefined, 1, undefined]);
  assert.deepEqual((await files(id, "subtitles")).map(({ outdated }) => outdated), [true]);
  const [track] = await files(id, "subtitles");
  assert.equal((await client().ask("PATCH", `/v1/assets/${id}/tracks/${track.id}`, { outdated: false })).outdated, undefined);
  await client().ask("DELETE", `/v1/orchestrations/${number}`);
});

scenario("a replacement gets what tasks and a deleted orchestration had made, and names the rest", shared, async () => {
  const adaptive = { kind: "adaptive", parameters: { renditions: [SMALL.video], picture: { watermarks: [{ text: "Course" }] } } };
  const { number } = await client().ask("POST", "/v1/orchestrations", { name: "last term", steps: [adaptive] });
  const { id } = await client().upload(shared.film, { orchestration: number });
  await publication(id, "published");
  await client().ask("DELETE", `/v1/orchestrations/${number}`);
  const excerpt = { kind: "transcode", parameters: { ...SMALL, end: 1 } };
  const task = await start({ input: { asset: id }, steps: [{ kind: "sprites" }, excerpt] });
  await until("the task to be done", async () => (await client().ask("GET", `/v1/tasks/${task.id}`)).state === "done");

  const next = await client().upload(await film("again.mp4", { seconds: 1, size: "160x120" }), { replaces: id });
  assert.deepEqual((await publication(next.id, "published")).lost, [{ role: "transcode", language: "" }]);
  const { hls, mp4, sprites } = await client().play(id);
  assert.ok(sprites && !mp4);
  assert.equal(Math.round((await ffprobe(client().url(hls))).duration), 1);
});

scenario("a draft is closed to viewers, and the link to an MP4 outlasts its video", shared, async () => {
  const { id } = await client().upload(shared.film, { publish: "manual" });
  assert.match((await client().send("GET", `/v1/assets/${id}/play`)).body.detail, /until a request publishes it/);
  await client().ask("PUT", `/v1/assets/${id}/publication`);
  const { mp4 } = await client().play(id);
  assert.match((await client().send("PUT", `/v1/assets/${id}/original`, SUBTITLES)).body.detail, /replaces/);

  const slide = join(scratch, "slide.png");
  await ffmpeg("-f", "lavfi", "-i", "color=red:s=16x16", "-frames:v", "1", slide);
  const mistake = await publication((await client().upload(slide, { replaces: id })).id, "stopped");
  assert.match(mistake.fault.message, /an image, and would replace a video/);

  const retake = await film("short.mp4", { seconds: 1, size: "160x120" });
  await publication((await client().upload(retake, { replaces: id })).id, "published");
  assert.ok(Buffer.from(await (await viewed(mp4)).arrayBuffer()).equals(await readFile(retake)));
  await client().ask("DELETE", `/v1/assets/${id}/publication`);
  assert.equal((await viewed(mp4)).status, 409);

  // No GPS position can be removed from this format.
  const camera = await client().upload(await film("camera.ts", { seconds: 1, size: "160x120" }));
  const [[original], urls] = [await files(camera.id, "original"), await client().play(camera.id)];
  assert.deepEqual([(await viewed(urls.mp4)).status, (await viewed(`/library/${camera.id}/${original.id}/original.ts?${urls.token}`)).status], [200, 404]);

  const encrypted = await client().upload(retake, { encryption: {} });
  assert.equal((await client().play(encrypted.id)).mp4, undefined);
  assert.match((await client().send("POST", "/v1/assets", { encryption: { key: "00" } })).body.detail, /encryption\.key/);
});

scenario("what is cut from a draft is a draft, and an upload stays closed if only its edit is protected", shared, async () => {
  const edit = { kind: "edit", parameters: { clips: [{ start: 1 }] } };
  const draft = await client().upload(shared.film, { publish: "manual" });
  const [cut, split] = (await done({ input: { asset: draft.id }, steps: [edit, { kind: "split", parameters: { by: "shots" } }] })).steps;
  assert.match(`${cut.warnings}`, /the new assets are drafts/);
  for (const id of [cut.files[0].asset, split.scenes.passages[0].video.asset]) {
    await client().prepared(id);
    assert.equal((await client().send("GET", `/v1/assets/${id}/play`)).status, 409);
  }

  const steps = [edit, { kind: "adaptive", inputStep: 0, parameters: { renditions: [SMALL.video], encryption: {} } }];
  const { number } = await client().ask("POST", "/v1/orchestrations", { name: "trim", steps });
  const { id } = await client().upload(shared.film, { orchestration: number });
  assert.match((await publication(id, "stopped")).fault.message, /protects only the assets that it makes/);
  const task = await client().ended((await listed(`asset=${id}`)).find(({ orchestration }) => orchestration === number).id);
  await publication(task.steps[0].files[0].asset, "published");
  assert.equal((await client().send("GET", `/v1/assets/${id}/play`)).status, 409);
  await client().ask("DELETE", `/v1/orchestrations/${number}`);
});

scenario("the images and cuts of a watermarked video have its watermark, also after a replacement", shared, async () => {
  const svg = '<svg xmlns="http://www.w3.org/2000/svg" width="4" height="3"><rect width="4" height="3" fill="#00ff00"/></svg>';
  const marked = { kind: "adaptive", parameters: { renditions: [SMALL.video], picture: { watermarks: [{ svg, width: "100%" }] } } };
  const snapshot = { kind: "snapshots", parameters: { at: [0.5] } };
  const images = [snapshot, { kind: "preview", parameters: { format: "gif" } }, { kind: "sprites", parameters: { rows: 1, columns: 1, interval: 5 } }];
  const isGreen = async (url) => {
    const args = ["-v", "error", "-i", client().url(url), "-vf", "scale=1:1:flags=area", "-frames:v", "1", "-f", "rawvideo", "-pix_fmt", "rgb24", "-"];
    const [red, green] = (await run("ffmpeg", args, { encoding: "buffer" })).stdout;
    return green > red + 150;
  };
  const shown = async (id) => {
    const urls = Object.values((await client().play(id)).files).filter((url) => /\.(jpg|gif)\?/.test(url));
    return Promise.all(urls.map(isGreen));
  };

  const { id } = await client().upload(shared.film);
  await done({ input: { asset: id }, steps: [snapshot] });
  assert.deepEqual(await shown(id), [false, false]);
  const task = await done({ input: { asset: id }, steps: [...images, marked] });
  assert.match(`${task.steps[3].warnings}`, /earlier images/);
  assert.deepEqual([await shown(id), await isGreen((await client().play(id)).cover)], [[true, true, true, true], true]);

  const [cut] = (await done({ input: { asset: id }, steps: [{ kind: "edit", parameters: { clips: [{ start: 2 }] } }] })).steps;
  assert.doesNotMatch(`${cut.warnings}`, /watermarks/);
  await client().prepared(cut.files[0].asset);
  await until("the cut to be published", async () => (await client().send("GET", `/v1/assets/${cut.files[0].asset}/play`)).status === 200);
  const ofCut = await client().play(cut.files[0].asset);
  assert.deepEqual([await isGreen(ofCut.hls), await isGreen(ofCut.cover), ofCut.mp4], [true, true, undefined]);

  // This transcode inherits the watermark, and so does the one that repeats it.
  await done({ input: { asset: id }, steps: [{ kind: "transcode", parameters: { ...SMALL, play: true } }] });
  const trim = { kind: "edit", parameters: { clips: [{ start: 2 }] } };
  const trimmed = await done({ input: { asset: id }, steps: [trim], output: { export: { location: "drop", path: "/trimmed/" } } });
  const next = await client().ask("POST", "/v1/assets", { replaces: id, source: { object: trimmed.steps[0].files[0].object } });
  await publication(next.id, "published");
  const { mp4, cover } = await client().play(id);
  assert.deepEqual(await Promise.all([mp4, cover].map(isGreen)), [true, true]);

  // A cut of the transcode has the watermark in its own frames, so no step can repeat it.
  const [{ asset: baked }] = (await done({ input: { asset: id }, steps: [{ kind: "edit", parameters: { clips: [{ start: 0.2 }] } }] })).steps[0].files;
  await client().prepared(baked);
  const unmarked = await client().upload(shared.film, { replaces: baked });
  assert.match((await publication(unmarked.id, "stopped")).fault.message, /only watermarked/);
});

scenario("an excerpt is encrypted although the step that encrypts its source has not ended", shared, async () => {
  const { id } = await client().upload(shared.film);
  const picture = { watermarks: [{ image: { object: { location: "drop", path: "missing.png" } } }] };
  const steps = [
    { kind: "edit", parameters: { clips: [{ start: 1 }] } },
    { kind: "adaptive", parameters: { picture, encryption: {} } },
  ];
  const [edit, adaptive] = (await client().task({ input: { asset: id }, steps })).steps;
  assert.deepEqual([edit.state, adaptive.state], ["done", "failed"]);
  const excerpt = await client().prepared(edit.files[0].asset);
  assert.equal((await client().play(excerpt.id)).mp4, undefined);
  assert.ok(excerpt.cover);
});

scenario("an export has the subtitles and chapters that viewers get, or warns", shared, async () => {
  const { id } = await client().upload(shared.film, { name: "talk" });
  await client().ask("PUT", `/v1/assets/${id}/subtitles/en`, SUBTITLES);
  await client().ask("PUT", `/v1/assets/${id}/chapters`, Buffer.from("0:00 Opening\n"));
  const step = (main, kind, parameters) => ({ kind, parameters, names: { main } });
  const steps = [
    step("hls", "adaptive", { renditions: [SMALL.video] }),
    step("dash", "adaptive", { renditions: [SMALL.video], format: "dash" }),
    step("whole", "transcode", SMALL),
    step("cut", "transcode", { ...SMALL, start: 1 }),
  ];
  const task = await done({ input: { asset: id }, steps, output: { export: { location: "drop", path: "/tracks/" } } });
  const text = (name) => readFile(join(FOLDER, "tracks", name), "utf8");

  assert.match(await text("hls.m3u8"), /TYPE=SUBTITLES.*LANGUAGE="en".*URI="hls.en.m3u8"\n#EXT-X-STREAM-INF.*SUBTITLES="text"/);
  assert.match(await text("hls.en.m3u8"), /^hls.en.vtt$/m);
  const [, mapped] = /^WEBVTT.*\nX-TIMESTAMP-MAP=MPEGTS:(\d+),.*Welcome/s.exec(await text("hls.en.vtt"));
  const segment = (await readdir(join(FOLDER, "tracks"))).find((name) => name.endsWith(".ts"));
  assert.ok(Math.abs(mapped / 90_000 - (await ffprobe(join(FOLDER, "tracks", segment))).video.start_time) < 0.15);
  assert.match(await text("dash.mpd"), /lang="en".*<BaseURL>dash.en.vtt<.*<\/Period>/s);
  assert.match(await text("dash.chapters.vtt"), /Opening/);
  assert.deepEqual(task.steps[2].files.map(({ object }) => object.path.split("/").at(-1)), ["whole.mp4", "whole.en.vtt", "whole.chapters.vtt"]);
  assert.deepEqual(task.steps.map(({ warnings }) => /lacks the asset's subtitles/.test(warnings)), [false, false, false, true]);
});
