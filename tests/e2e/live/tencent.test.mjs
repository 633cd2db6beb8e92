// Tencent Cloud's live streaming API with its own SDK, and a back end that takes its callbacks.

import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { createServer } from "node:http";
import { json } from "node:stream/consumers";

import { Balancer } from "../../harness/balancer.mjs";
import { ok, rest } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { codeBlocks, shell } from "../../harness/guide.mjs";
import { KEY, SECRET, StoaNode } from "../../harness/node.mjs";
import { PYTHON } from "../../harness/puppet.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until, within } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";
import { MpsClient } from "../library/kit/mps.mjs";
import { colourName } from "./kit/platform.mjs";
import { colours, push } from "./kit/stream.mjs";

const PUSH_KEY = "a key for publishers, long enough to be one";
const CALLBACK_KEY = "own-callback-key";
const PLACE = { DomainName: "push.example.org", AppName: "live" };
const EVENT_TYPES = { end: 0, push: 1, recording: 100, screenshot: 200 };
const DAY_MS = 86_400_000;

/** Two more API keys, each with one grant. */
const LIBRARIAN = { key: "librarian", secret: "the secret of a key for the library" };
const DIRECTOR = { key: "director", secret: "the secret of a key for live streams" };
/** The key of another customer of the cluster. */
const TENANT = { key: "tenant", secret: "the secret of a key for another customer" };
const env = {
  STOA_KEYS: [{ key: KEY, secret: SECRET }, LIBRARIAN, DIRECTOR, TENANT]
    .map((it) => `${it.key}: ${it.secret}`)
    .join("\n"),
  STOA_LIVE__PUSH__KEYS: JSON.stringify([PUSH_KEY]),
  STOA_LIVE__PLAY__OPEN: "true",
};

const shared = stage({ node: false });

const md5 = (text) => createHash("md5").update(text).digest("hex");

/** A back end as Tencent's documents describe it. It fails a push until an attempt is signed anew. */
class CallbackBackend {
  callbacks = [];
  failed = [];

  static async listen() {
    const backend = new CallbackBackend();
    backend.server = createServer((request, response) => {
      backend.#answer(request, response).catch(() => response.destroy());
    });
    await once(backend.server.listen(0, "127.0.0.1"), "listening");
    backend.url = `http://127.0.0.1:${backend.server.address().port}`;
    return backend;
  }

  async #answer(request, response) {
    const body = await json(request);
    const isFirstSignature = body.event_type === EVENT_TYPES.push && body.t === (this.failed[0] ?? body).t;
    if (isFirstSignature) {
      this.failed.push(body);
      response.writeHead(503).end();
      return;
    }

    this.callbacks.push({ body, path: request.url, type: request.headers["content-type"], at: Date.now() });
    response.end('{"code":0}');
  }

  /** The first callback of a kind that `matches`, after its signature is checked. */
  async heard(kind, matches = () => true) {
    const isIt = ({ body }) => body.event_type === EVENT_TYPES[kind] && matches(body);
    const { body, path, type, at } = await until(`the callback ${kind}`, () => this.callbacks.find(isIt));

    assert.equal(body.sign, md5(CALLBACK_KEY + body.t));
    assert.ok(body.t * 1_000 > at, "the signature has expired");
    assert.equal(type, "application/json");
    assert.equal(path, ["push", "end"].includes(kind) ? "/streams" : "/files");
    return body;
  }

  /** Sections of a node's configuration that name it, beside a receiver of ordinary webhooks. */
  sections(webhooks) {
    const receiver = (path, events) => `
      [[webhook.tencent]]
      url = "${this.url}${path}"
      key = "${CALLBACK_KEY}"
      events = ${JSON.stringify(events)}
      app_id = 1250000000
      domain = "${PLACE.DomainName}"`;
    return `
      [live]
      applications = [{ name = "shop", stream = "{app}.{stream}" }]
      pull_private_networks = true
      [applications.blog]
      keys = ["${TENANT.key}"]
      [key_grants]
      ${LIBRARIAN.key} = ["library:admin"]
      ${DIRECTOR.key} = ["roomRecord"]
      [webhook]
      urls = ["${webhooks.url}"]
      api_key = "${KEY}"
      ${receiver("/streams", ["push", "end"])}
      ${receiver("/files", ["recording", "screenshot"])}`;
  }

  async close() {
    this.server.close();
    this.server.closeAllConnections();
  }
}

/** Starts one node, or a cluster behind one address, with a back end and the SDK. */
async function platform(size, later) {
  const backend = later(await CallbackBackend.listen());
  const webhooks = await Webhooks.listen();
  later({ close: async () => webhooks.close() });
  const sections = backend.sections(webhooks);

  let nodes;
  if (size === 1) {
    const node = await StoaNode.start({ env, config: sections });
    later({ log: node.log, close: () => node.stop() });
    nodes = [node];
  } else {
    nodes = later(await Cluster.start(size, () => ({ env, sections }))).all;
  }

  const front = size === 1 ? nodes[0] : later(await Balancer.start(nodes, { silenceMs: 30_000 }));
  const sdk = later(new MpsClient({ node: front }, "live"));
  return { backend, webhooks, nodes, front, sdk };
}

function encoder(node, stream, { app = "live", more } = {}) {
  const signedFor = app === "live" ? stream : `${app}.${stream}`;
  const query = `txSecret=${md5(`${PUSH_KEY}${signedFor}7FFF0000`)}&txTime=7FFF0000&user=ada`;
  return push(`rtmp://127.0.0.1:${node.base + 11}/${app}/${stream}?${query}`, { size: "160x120", more });
}

/** A whole second as the API writes it. */
const utc = (ms) => `${new Date(ms).toISOString().slice(0, 19)}Z`;
const beijing = (ms) => new Date(ms + 8 * 3_600_000).toISOString().slice(0, 19).replace("T", " ");

async function controlsAStream(size, stream, later) {
  const { backend, webhooks, nodes, front, sdk } = await platform(size, later);
  const auth = { token: await token({ roomRecord: true }, { identity: "backend" }) };
  const named = { ...PLACE, StreamName: stream };
  const state = async () => (await sdk.call("DescribeLiveStreamState", named)).StreamState;

  const recording = { ...auth, body: { screenshots: { everySeconds: 1 } } };
  assert.equal((await rest(front, "PUT", `/streams/${stream}/recording`, recording)).status, 201);
  assert.equal(await state(), "inactive");
  await sdk.call("DropLiveStream", named);
  await sdk.call("ResumeLiveStream", named);

  const first = later(encoder(nodes.at(-1), stream));
  const started = await backend.heard("push");
  const { t, sign, event_time, sequence, ...facts } = started;
  assert.deepEqual(facts, {
    ...{ event_type: 1, appid: 1250000000, app: PLACE.DomainName, appname: "live", errcode: 0, errmsg: "ok" },
    ...{ stream_id: stream, channel_id: stream, node: `${size}`, user_ip: "127.0.0.1", stream_param: "user=ada" },
    ...{ width: 160, height: 120 },
  });
  assert.match(sequence, /^[1-9]\d+$/);
  assert.deepEqual({ ...backend.failed[0], t, sign }, started);
  await until("the ordinary webhook", () => webhooks.of("stream_started").length > 0);

  assert.equal(await state(), "active");
  const online = await sdk.call("DescribeLiveStreamOnlineList", PLACE);
  assert.deepEqual([online.TotalNum, online.TotalPage, online.PageNum, online.PageSize], [1, 1, 1, 10]);
  const [{ PublishTimeList, ...listed }] = online.OnlineInfo;
  assert.deepEqual(listed, { ...named, PushToDelay: 0 });
  assert.ok(PublishTimeList[0].PublishTime <= utc(event_time * 1_000), JSON.stringify(PublishTimeList));
  assert.equal((await sdk.call("DescribeLiveStreamOnlineList", { StreamName: "other" })).TotalNum, 0);

  const download = async (url) => {
    const response = await fetch(new URL(url, front.http), { headers: { authorization: `Bearer ${auth.token}` } });
    return (await response.arrayBuffer()).byteLength;
  };
  // The first may be taken before the log has heard of the stream.
  const screenshot = await backend.heard("screenshot", ({ width }) => width > 0);
  assert.deepEqual([screenshot.stream_id, screenshot.width, screenshot.height], [stream, 160, 120]);
  assert.equal(await download(screenshot.pic_full_url), screenshot.file_size);

  assert.match(await sdk.refusal("DropLiveStream", named, LIBRARIAN), /^AuthFailure.UnauthorizedOperation.*roomRecord/);
  assert.equal((await sdk.send("DropLiveStream", named, DIRECTOR)).error, undefined);
  await within("the encoder to be disconnected", first.ended);
  const ended = await backend.heard("end");
  assert.deepEqual([ended.sequence, ended.errcode, ended.errmsg], [sequence, 10, "disconnected"]);
  assert.match(ended.push_duration, /^[1-9]\d*$/);
  assert.equal(await state(), "inactive");

  await rest(front, "DELETE", `/streams/${stream}/recording`, auth);
  const file = await backend.heard("recording");
  assert.deepEqual([file.stream_id, file.file_format, file.stream_param], [stream, "mp4", "user=ada"]);
  assert.equal(file.end_time - file.start_time, file.duration);
  assert.equal(await download(file.video_url), file.file_size);

  const past = { ...named, ResumeTime: "2018-11-29T19:00:00Z" };
  assert.match(await sdk.refusal("ForbidLiveStream", past), /^InvalidParameterValue: ResumeTime/);
  const ResumeTime = utc(Date.now() + DAY_MS);
  await sdk.call("ForbidLiveStream", { ...named, ResumeTime, Reason: "侵权" });
  assert.equal(await state(), "forbid");
  const ban = await ok(front, "GET", `/streams/${stream}/ban`, auth);
  assert.deepEqual([utc(ban.until + 500), ban.reason, ban.coversRecordings], [ResumeTime, "侵权", true]);
  await sdk.call("ResumeLiveStream", named);
  assert.equal(await state(), "inactive");

  return { backend, nodes, front, sdk, named, state, sequence };
}

/** A stream of the application `shop` is recorded and pulled into a second one. */
async function recordsAndPulls({ backend, nodes, front, sdk }, stream, later) {
  const named = { ...PLACE, AppName: "shop", StreamName: stream };
  const nowS = Math.floor(Date.now() / 1_000);
  const recording = { ...named, EndTime: nowS + 3_600 };
  const { TaskId } = await sdk.call("CreateRecordTask", recording);
  later(encoder(nodes.at(-1), stream, { app: "shop" }));
  await backend.heard("push", (body) => body.appname === "shop" && body.stream_id === stream);
  const { OnlineInfo } = await sdk.call("DescribeLiveStreamOnlineList", { AppName: "shop" });
  assert.deepEqual(
    OnlineInfo.map((it) => [it.AppName, it.StreamName]),
    [["shop", stream]],
  );

  const pull = {
    ...{ ...PLACE, StreamName: `${stream}-copy`, SpecifyTaskId: "copy", Operator: "ada" },
    ...{ SourceType: "PullLivePushLive", SourceUrls: [`${nodes[0].http}/shop/${stream}.flv`] },
    ...{ StartTime: utc(Date.now()), EndTime: utc(Date.now() + DAY_MS) },
  };
  const task = { TaskId: (await sdk.call("CreateLivePullStreamTask", pull)).TaskId };
  const runStatus = async () => (await sdk.call("DescribeLivePullStreamTaskStatus", task)).TaskStatusInfo.RunStatus;
  assert.equal((await sdk.call("CreateLivePullStreamTask", pull)).TaskId, task.TaskId);
  assert.match(await sdk.refusal("CreateLivePullStreamTask", { ...pull, SpecifyTaskId: "rival" }), /^ResourceInUse/);
  await until("the pull to be active", async () => (await runStatus()) === "active");

  const span = { StartTime: nowS - 60, EndTime: nowS + 7_200 };
  assert.match(await sdk.refusal("CreateRecordTask", recording, TENANT), /^AuthFailure.*StreamName/);
  assert.match(await sdk.refusal("CreateLivePullStreamTask", pull, TENANT), /^AuthFailure.*StreamName/);
  assert.match(await sdk.refusal("StopRecordTask", { TaskId }, TENANT), /^ResourceNotFound/);
  assert.match(await sdk.refusal("DeleteLivePullStreamTask", task, TENANT), /^ResourceNotFound/);
  assert.deepEqual((await sdk.send("DescribeRecordTask", span, TENANT)).answer.TaskList, []);
  assert.deepEqual((await sdk.send("DescribeLivePullStreamTasks", {}, TENANT)).answer.TaskInfos, []);

  await sdk.call("ModifyLivePullStreamTask", { ...task, Operator: "bob", Status: "pause" });
  assert.equal(await runStatus(), "inactive");
  const [listed] = (await sdk.call("DescribeLivePullStreamTasks", { SpecifyTaskId: "copy" })).TaskInfos;
  assert.deepEqual(
    [listed.Status, listed.CreateBy, listed.UpdateBy, listed.EndTime],
    ["pause", "ada", "bob", pull.EndTime],
  );
  await sdk.call("ModifyLivePullStreamTask", {
    ...task,
    Status: "enable",
    SourceUrls: [`${nodes[0].http}/live/shop.${stream}.flv`],
  });
  await until("the pull to be active again", async () => (await runStatus()) === "active");
  await sdk.call("DeleteLivePullStreamTask", { ...task, Operator: "bob" });
  assert.equal((await sdk.call("DescribeLivePullStreamTasks", {})).TotalNum, 0);
  const auth = { token: await token({ roomRecord: true }, { identity: "backend" }) };
  assert.equal((await rest(front, "DELETE", `/streams/${pull.StreamName}`, auth)).status, 404, "its pull is gone");

  await sdk.call("StopRecordTask", { TaskId });
  assert.ok(
    (await backend.heard("recording", (body) => body.appname === "shop" && body.stream_id === stream)).file_size > 0,
  );
  const [{ StartTime, Stopped, ...recorded }] = (await sdk.call("DescribeRecordTask", span)).TaskList;
  assert.deepEqual(recorded, { ...recording, TaskId, TemplateId: 0 });
  assert.ok(Stopped >= StartTime);
  await sdk.call("DeleteRecordTask", { TaskId });
  assert.deepEqual((await sdk.call("DescribeRecordTask", span)).TaskList, []);
}

scenario(
  "Tencent's SDK lists, drops, forbids, records and pulls a stream, and its back end gets the callbacks",
  shared,
  async ({ room, later }) => {
    await recordsAndPulls(await controlsAStream(1, room, later), room, later);
  },
);

extended("Tencent's SDK records and pulls through one address of three nodes", shared, async ({ room, later }) => {
  await recordsAndPulls(await platform(3, later), room, later);
});

extended("Tencent's tasks begin and end at their times, each by itself", shared, async ({ room, later }) => {
  const { backend, front, sdk } = await platform(1, later);
  const auth = { token: await token({ roomRecord: true }, { identity: "backend" }) };
  const recorded = async () => (await ok(front, "GET", "/recordings/running", auth)).streams;
  later(encoder(front, room));
  await backend.heard("push");

  const named = { ...PLACE, StreamName: room };
  const tomorrow = { StartTime: beijing(Date.now() + DAY_MS), EndTime: beijing(Date.now() + DAY_MS + 60_000) };
  await sdk.call("CreateLiveRecord", { ...named, ...tomorrow });
  assert.deepEqual(await recorded(), []);

  const [start, end] = [Date.now() + 3_000, Date.now() + 15_000];
  const [StartTime, EndTime] = [start, end].map((ms) => Math.floor(ms / 1_000));
  await sdk.call("CreateRecordTask", { ...named, StartTime, EndTime });
  await sdk.call("CreateLivePullStreamTask", {
    ...{ ...PLACE, StreamName: "copy", StartTime: utc(start), EndTime: utc(end) },
    ...{ SourceType: "PullLivePushLive", SourceUrls: [`${front.http}/live/${room}.flv`] },
  });
  assert.ok((await backend.heard("push", (body) => body.stream_id === "copy")).event_time >= StartTime);
  assert.ok((await backend.heard("end", (body) => body.stream_id === "copy")).event_time >= EndTime);
  assert.ok((await backend.heard("recording")).duration > 0);
  assert.deepEqual(await recorded(), []);

  const { TaskId } = await sdk.call("CreateLiveRecord", { ...named, Highlight: 1, RecordType: "audio" });
  assert.match(await sdk.refusal("CreateLiveRecord", { ...named, Highlight: 1 }), /^ResourceInUse/);
  await sdk.call("StopLiveRecord", { StreamName: room, TaskId });
  assert.deepEqual(await recorded(), []);

  // A deleted task records until its publisher leaves.
  await sdk.call("DeleteRecordTask", {
    TaskId: (await sdk.call("CreateRecordTask", { ...named, EndTime: EndTime + 3_600 })).TaskId,
  });
  assert.deepEqual(await recorded(), [room]);
  await sdk.call("DropLiveStream", named);
  await until("the deleted task to end", async () => (await recorded()).length === 0);
});

extended("Tencent's SDK mixes two streams, changes the layout, and cancels", shared, async ({ room, later }) => {
  const { backend, front, sdk } = await platform(1, later);
  for (const colour of ["red", "blue"]) {
    later(encoder(front, colour, { more: ["-vf", `drawbox=c=${colour}:t=fill`] }));
    await backend.heard("push", (body) => body.stream_id === colour);
  }
  const session = { MixStreamSessionId: "show_1" };
  const mix = (below, right) => ({
    ...session,
    InputStreamList: [
      { InputStreamName: below, LayoutParams: { ImageLayer: 1 } },
      { InputStreamName: right, LayoutParams: { ImageLayer: 2, LocationX: 0.5, ImageWidth: 80, ImageHeight: 120 } },
    ],
    OutputParams: { OutputStreamName: room, OutputStreamType: 1, OutputStreamFrameRate: 10, OutputStreamBitRate: 200 },
    ControlParams: { UseMixCropCenter: 1 },
  });
  const halves = async () => (await colours(`${front.http}/live/${room}.flv`)).map(colourName).join(" ");

  assert.match(await sdk.refusal("CreateCommonMixStream", mix("red", "blue"), TENANT), /^AuthFailure.*InputStreamName/);
  for (const [left, right] of [
    ["red", "blue"],
    ["blue", "red"],
  ]) {
    await sdk.call("CreateCommonMixStream", mix(left, right));
    await until(`${left} beside ${right}`, async () => (await halves()) === `${left} ${right}`);
  }
  const { TaskId } = await sdk.call("CreateRecordTask", {
    ...PLACE,
    StreamName: room,
    StreamType: 1,
    EndTime: Math.floor(Date.now() / 1_000) + 600,
  });
  const rival = { ...mix("red", "blue"), MixStreamSessionId: "show_2" };
  assert.match(await sdk.refusal("CreateCommonMixStream", rival), /^ResourceInUse/);
  assert.match(await sdk.refusal("CancelCommonMixStream", session, TENANT), /CancelSessionNotExist/);

  await sdk.call("CancelCommonMixStream", session);
  await backend.heard("end", (body) => body.stream_id === room);
  await sdk.call("StopRecordTask", { TaskId });
  await backend.heard("recording", (body) => body.stream_id === room);
  assert.match(await sdk.refusal("CancelCommonMixStream", session), /CancelSessionNotExist/);

  // By default, a mix takes the place of one of its inputs.
  const inPlace = { ...mix("red", "blue"), OutputParams: { OutputStreamName: "red", OutputStreamFrameRate: 10 } };
  const ofRed = async () => (await colours(`${front.http}/live/red.flv`)).map(colourName).join(" ");
  await sdk.call("CreateCommonMixStream", inPlace);
  await until("the mix in the first input's stream", async () => (await ofRed()) === "red blue");
  await sdk.call("CancelCommonMixStream", session);
  await until("the encoder's return", async () => (await ofRed()) === "red red");
});

extended("Tencent's SDK controls a stream through one address of three nodes", shared, async ({ room, later }) => {
  const { backend, nodes, sdk, named, state, sequence } = await controlsAStream(3, room, later);

  const second = later(encoder(nodes[0], room));
  const started = await backend.heard("push", (body) => body.sequence !== sequence);
  assert.equal(await state(), "active");

  await sdk.call("ForbidLiveStream", named);
  await within("the encoder to be disconnected", second.ended);
  const ended = await backend.heard("end", (body) => body.sequence === started.sequence);
  assert.equal(ended.errmsg, "banned");
  for (const node of nodes) {
    const refused = later(encoder(node, room));
    assert.notEqual(await within("the encoder to be refused", refused.ended), 0);
    assert.match(refused.log.join("\n"), /banned/);
  }
});

extended("Tencent's SDK reads the viewers of all nodes for each minute", shared, async ({ room, later }) => {
  const { backend, nodes, sdk } = await platform(3, later);
  const since = Date.now() - 120_000;
  later(encoder(nodes[0], room));
  await backend.heard("push");

  const leaving = new AbortController();
  later({ close: async () => leaving.abort() });
  for (const node of nodes) {
    const viewer = await until("the stream to play", async () => {
      const response = await fetch(`${node.http}/live/${room}.flv`, { signal: leaving.signal });
      return response.ok && response;
    });
    viewer.body.pipeTo(new WritableStream()).catch(() => {});
  }

  const points = async (request, write = beijing) => {
    const time = { StartTime: write(since), EndTime: write(Date.now()) };
    return (await sdk.call("DescribeStreamPlayInfoList", { ...time, ...request })).DataInfoList;
  };
  const isWatched = ({ Online, Flux }) => Online === 3 && Flux > 0;
  const watched = await until(
    "a minute with viewers",
    async () => (await points({ StreamName: room })).find(isWatched),
    200_000,
  );
  assert.match(watched.Time, /^\d{4}-\d\d-\d\d \d\d:\d\d:00$/);
  assert.ok(Math.abs(watched.Bandwidth - (watched.Flux * 8) / 60) < 1e-9);

  const [beforehand, ...ofAllStreams] = await points({}, utc);
  assert.deepEqual(beforehand, { Time: utc(since - (since % 60_000)), Online: 0, Flux: 0, Bandwidth: 0 });
  assert.ok(ofAllStreams.some(isWatched));
  assert.ok((await points({ StreamName: room, ServiceName: "LEB" })).every(({ Online }) => Online === 0));
});

extended(
  "the manual's program disconnects a publisher, and its configuration gets the callbacks",
  shared,
  async ({ room, later }) => {
    const page = "docs/streaming/tencent-live.md";
    const program = codeBlocks(page, "python")[0].replace("API_KEY", KEY).replace("API_SECRET", SECRET);
    // Without this endpoint the SDK would call Tencent Cloud.
    assert.match(program, /endpoint="127\.0\.0\.1:7880"/);

    const backend = later(await CallbackBackend.listen());
    const config = codeBlocks(page, "toml")[0].replace(/http:[^"]+/, `${backend.url}/streams`);
    const node = await StoaNode.start({ env, config });
    later({ log: node.log, close: () => node.stop() });
    later(encoder(node, room));
    await backend.heard("push");

    const printed = await shell(`env -i ${PYTHON} - <<'END'\n${program}END`, node);
    assert.match(printed, new RegExp(`^${room} since \\d{4}-.*Z\n$`));
    assert.equal((await backend.heard("end")).errmsg, "disconnected");
  },
);
