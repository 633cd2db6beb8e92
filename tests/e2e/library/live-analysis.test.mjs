// Live streams are split, searched for highlights by their viewers' likes, and reviewed.

import { strict as assert } from "node:assert";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createReadStream, mkdirSync, readdirSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";

import { Chatter, text } from "../../harness/chat.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { EAGER, film, LibraryClient, LOCAL_URLS, scratch } from "../../harness/library.mjs";
import { OPEN_STREAMS } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";

const WITHIN_MS = 60_000;
const EXPORTS = join(scratch, "live-parts");
const ENV = { ...EAGER, ...OPEN_STREAMS, ...LOCAL_URLS, STOA_LIBRARY__RECORDINGS__ENABLED: "true" };

/** A stand-in for the classifier. It gives every JPEG its `score`, and fails while that is null. */
async function classifier() {
  const server = createServer(async (request, response) => {
    const image = Buffer.concat(await request.toArray().catch(() => []));
    const isJpeg = image[0] === 0xff && image[1] === 0xd8;
    if (self.score === null || !isJpeg) return void response.writeHead(400).end();
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify([{ label: "nsfw", score: self.score }]));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  const config = [
    `[media.review]\nserver_url = "http://127.0.0.1:${server.address().port}/"`,
    '[[media.review.rules]]\nlabel = "nsfw"\nmark = 0.5\nblock = 0.9',
    '[media.stream_review]\nstreams = ["user-*"]\ninterval_s = 1\n',
  ].join("\n");
  const self = { score: 0, config, close: async () => void server.close().closeAllConnections() };
  return self;
}

const shared = stage({
  node: async (shared) => {
    mkdirSync(EXPORTS);
    // The stage closes what it has under this name.
    shared.webhooks = await classifier();
    const folder = `[[library.sources.folders]]\nname = "out"\npath = "${EXPORTS}"\n`;
    return { env: ENV, config: shared.webhooks.config + folder };
  },
});

const recorder = async (node) => new LibraryClient(node, await token({ roomRecord: true }, { identity: "backend" }));

let uniform;

/** Pushes a video in which nothing stands out, until it is closed. */
async function encoder(node, stream) {
  uniform ??= await film("uniform.flv", { seconds: 20, video: "color=gray:s=160x90:r=25" });
  const url = `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`;
  const input = ["-v", "error", "-nostdin", "-re", "-stream_loop", "-1", "-i", uniform];
  const child = spawn("ffmpeg", [...input, "-c", "copy", "-f", "flv", url], { stdio: "ignore" });
  const ended = once(child, "exit");
  const close = async () => {
    child.kill("SIGINT");
    await ended;
  };
  return { ended, close };
}

/** Gives a stream a chat, and viewers in it who are spread over the nodes. */
async function audience(nodes, stream, count, later) {
  await (await recorder(nodes[0])).ask("PUT", `/v1/streams/${stream}/details`, { title: "Show", chat: true });
  const room = `stoa.stream.${stream}`;
  const viewers = [];
  for (let number = 0; number < count; number += 1) {
    const node = nodes[number % nodes.length];
    const pass = await until("a pass", async () => {
      const request = { method: "POST", headers: { "content-type": "application/json" }, body: '{"name": "Viewer"}' };
      return (await (await fetch(`${node.http}/v1/streams/${stream}/pass`, request)).json()).token;
    });
    const chatter = later(await Chatter.connect(node, `viewer-${number}`, { token: pass }));
    await until("the chat to open", () => chatter.ask({ liveJoin: { room } }));
    const like = () => chatter.tell({ liveLike: { room, count: 100 } });
    viewers.push({ node, like, write: () => chatter.ask({ liveSend: { room, content: text("wow") } }) });
  }
  return viewers;
}

const reaches = (what, read, wanted) =>
  until(
    what,
    async () => {
      const value = await read();
      if (!wanted(value)) throw new Error(JSON.stringify(value));
      return value;
    },
    WITHIN_MS,
  );

const listed = async (node, stream) =>
  (await (await recorder(node)).ask("GET", "/v1/streams")).lives?.find((live) => live.stream === stream);
const reviewIs = async (node, stream, state) =>
  (
    await reaches(
      `the review to be ${state}`,
      () => listed(node, stream),
      (live) => live?.review?.state === state,
    )
  ).review;
const taskIs = (library, { stream, id }, what, wanted) =>
  reaches(what, () => library.ask("GET", `/v1/streams/${stream}/tasks/${id}`), wanted);
const passagesOf = async (library, { stream, id }) =>
  (await library.ask("GET", `/v1/streams/${stream}/tasks/${id}/passages`)).pieces;
const timeIs = (ms) => until("the time to come", () => Date.now() >= ms, WITHIN_MS);
const sum = (counts) => counts.reduce((all, count) => all + count, 0);

async function eventsOf(library, name, field, task) {
  const { events } = await library.ask("GET", "/v1/events?limit=200");
  return events.filter((it) => it.event === name && it[field].task === task).map((it) => it[field]);
}

async function recordingOf(library, stream, name = stream) {
  const find = async () =>
    (await library.ask("GET", `/v1/assets?stream=${stream}`)).assets.find((it) => it.name.startsWith(name));
  return library.prepared((await until("the recording", find, WITHIN_MS)).id);
}

async function timelineOf(library, asset) {
  const { files } = await library.ask("GET", `/v1/assets/${asset}/files`);
  const reports = files.filter(({ name }) => name.startsWith("audience"));
  assert.deepEqual(
    reports.map(({ role, name }) => [role, name]),
    [["report", "audience.json"]],
  );
  return library.ask("GET", `/v1/assets/${asset}/files/${reports[0].id}/content`);
}

/** Checks that bursts of at least `people` likes are at these seconds, and nowhere else. */
function assertBursts({ likes }, seconds, people) {
  const around = (second) => sum(likes.slice(Math.max(0, Math.round(second) - 3), Math.round(second) + 4));
  const found = likes.flatMap((count, second) => (count > 1 ? [`${count} at ${second}`] : []));
  console.log(`likes planted at ${seconds.map((it) => it.toFixed(1))} s; found ${found}`);
  for (const second of seconds) assert.ok(around(second) >= people, `${second}: ${likes}`);
  assert.ok(sum(likes) - sum(seconds.map(around)) <= likes.length / 10 + 1, `${likes}`);
}

scenario(
  "a configured stream is reviewed and blocked with its recording, which has its likes",
  shared,
  async ({ room, later }) => {
    const { node, webhooks: model } = shared;
    const stream = `user-${room}`;
    const library = new LibraryClient(node);
    const backend = await recorder(node);
    const viewers = await audience([node], stream, 4, later);
    await backend.ask("PUT", `/v1/streams/${stream}/recording`);
    const split = await library.ask("POST", `/v1/streams/${stream}/tasks`, { split: { parameters: { by: "shots" } } });
    const pushing = later(await encoder(node, stream));
    const { task } = await reviewIs(node, stream, "pass");

    model.score = null;
    assert.ok((await reviewIs(node, stream, "failing")).fault);
    for (const viewer of [...viewers, ...viewers]) viewer.like();
    await viewers[0].write();
    model.score = 0.6;
    assert.equal((await reviewIs(node, stream, "mark")).label, "nsfw");
    await timeIs(Date.now() + 1_500);

    model.score = 0.95;
    await pushing.ended;
    assert.equal((await backend.ask("GET", `/v1/streams/${stream}/ban`)).reason, "review: 0.95 nsfw");
    await (await encoder(node, stream)).ended;
    await backend.ask("DELETE", `/v1/streams/${stream}/recording`);
    const recording = await recordingOf(library, stream);
    assert.equal(recording.review.state, "blocked");
    assert.equal((await fetch(`${node.http}/live/${stream}/recorded/index.m3u8`)).status, 403);
    const { likes, messages } = await timelineOf(library, recording.id);
    assert.deepEqual([sum(likes), sum(messages)], [4, 1]);

    const events = await eventsOf(library, "live_task_review", "review", task);
    assert.deepEqual(
      events.map(({ verdict }) => verdict),
      ["pass", undefined, "mark", "block"],
    );
    assert.equal((await library.prepared(events[3].evidence)).review.state, "blocked");
    await taskIs(library, split, "the split to end", ({ state }) => state === "done");
    const [{ parts }] = await passagesOf(library, split);
    assert.equal((await library.prepared(parts[0].video.asset)).review.state, "blocked");

    model.score = 0;
    await backend.ask("DELETE", `/v1/streams/${stream}/ban`);
    later(await encoder(node, stream));
    assert.notEqual((await reviewIs(node, stream, "pass")).task, task);
    assert.equal((await fetch(`${node.http}/live/${stream}/recorded/index.m3u8`)).status, 404);
    await library.ask("PUT", `/v1/assets/${recording.id}/review`, { verdict: "pass" });
    assert.equal((await fetch(`${node.http}/live/${stream}/recorded/index.m3u8`)).status, 200);
  },
);

extended("a request for parts, highlights or a review is refused with its field", shared, async () => {
  const library = new LibraryClient(shared.node);
  const output = { export: { location: "out" } };
  for (const [body, field] of [
    [{ split: { parameters: { by: "moods" } } }, /split\.parameters\.by/],
    [{ highlights: {}, pieceDuration: "2s" }, /pieceDuration/],
    [{ record: {}, pieceDuration: "1min" }, /pieceDuration/],
    [{ split: { output, names: { main: "part-{number}.mp4" } } }, /split\.names/],
    [{ url: "http://127.0.0.1:1/a.flv", review: { parameters: { interval: "0.1s" } } }, /review\.parameters\.interval/],
    [{ review: {} }, /roomRecord/],
  ]) {
    const answer = await library.send("POST", "/v1/streams/wrong/tasks", body);
    assert.match(JSON.stringify(answer.body), field);
    assert.ok(answer.status >= 400 && answer.status < 500);
  }
});

extended("a stream at a URL is exported in shots, and its block bans nothing here", shared, async ({ room, later }) => {
  const shots = ["testsrc2", "smptebars", "rgbtestsrc", "testsrc"].map(
    (name, index) => `${name}=s=320x180:r=25:d=5,format=yuv420p[s${index}]`,
  );
  const path = await film("shots.flv", { seconds: 20, video: `${shots.join(";")};[s0][s1][s2][s3]concat=n=4` });
  const server = createServer((_, response) => createReadStream(path).pipe(response));
  await once(server.listen(0, "127.0.0.1"), "listening");
  later({ close: async () => void server.close().closeAllConnections() });
  const url = `http://127.0.0.1:${server.address().port}/shots.flv`;
  const library = new LibraryClient(shared.node);

  const split = { parameters: { by: "shots", partDurationMin: "2s" }, output: { export: { location: "out" } } };
  const task = await library.ask("POST", `/v1/streams/${room}/tasks`, { url, split, pieceDuration: "10s" });
  await taskIs(library, task, "the task to end", ({ state }) => state === "done");
  const pieces = await passagesOf(library, task);
  assert.deepEqual(await eventsOf(library, "live_task_passages", "passages", task.id), pieces);
  assert.deepEqual(
    pieces.map(({ parts }) => parts.map(({ start }) => Math.round(start))),
    [
      [0, 5],
      [0, 5],
    ],
  );
  assert.equal(readdirSync(EXPORTS, { recursive: true }).filter((name) => name.endsWith(".mp4")).length, 4);
  assert.equal((await library.send("GET", `/v1/assets/${pieces[0].piece.asset}`)).status, 404);

  shared.webhooks.score = 1;
  const endless = {
    url,
    review: { parameters: { interval: "2s" } },
    record: { parameters: { fileDuration: "5s" } },
    resumeWithin: "1min",
  };
  const reviewed = await library.ask("POST", `/v1/streams/${room}/tasks`, endless);
  const { files: earlier = [] } = await taskIs(
    library,
    reviewed,
    "the block",
    ({ reviewed }) => reviewed.verdict === "block",
  );
  const { files } = await taskIs(library, reviewed, "a later file", ({ files }) => files?.length > earlier.length);
  assert.equal((await library.prepared(files.at(-1).asset)).review?.state, "blocked");
  await library.ask("DELETE", `/v1/streams/${room}/tasks/${reviewed.id}`);
  await taskIs(library, reviewed, "the review to end", ({ state }) => state === "done");
  shared.webhooks.score = 0;
  assert.equal((await (await recorder(shared.node)).send("GET", `/v1/streams/${room}/ban`)).status, 404);
});

extended(
  "bursts of likes on three nodes are the highlights of a uniform stream, also after an interruption",
  {},
  async ({ room, later }) => {
    const cluster = later(await Cluster.start(3, () => ({ env: ENV })));
    await cluster.linked();
    const [origin] = cluster.all;
    const library = new LibraryClient(origin);
    const backend = await recorder(origin);
    const request = { highlights: { parameters: { clips: true } }, resumeWithin: "30s" };
    const task = await until("the task", () => library.ask("POST", `/v1/streams/${room}/tasks`, request));
    const [eager, ...viewers] = await audience(cluster.all, room, 13, later);
    await backend.ask("PUT", `/v1/streams/${room}/recording`);

    // One viewer likes all the time, as fast as it may.
    const timer = setInterval(eager.like, 200);
    later({ close: async () => clearInterval(timer) });
    const broadcast = async (burstS, seconds) => {
      const pushing = later(await encoder(origin, room));
      await until("the stream", async () => (await listed(origin, room))?.live);
      const began = Date.now();
      await timeIs(began + burstS * 1_000);
      for (const viewer of viewers) viewer.like();
      await timeIs(began + seconds * 1_000);
      return pushing;
    };
    await (await broadcast(22, 34)).close();
    await timeIs(Date.now() + 10_000);
    await broadcast(16, 30);
    const planted = [22, 34 + 16];

    const clip = await library.ask("POST", `/v1/streams/${room}/clips`, { last: "1h", asset: { name: "clip" } });
    assertBursts(await timelineOf(library, clip.id), planted, viewers.length);
    await backend.ask("DELETE", `/v1/streams/${room}/recording`);
    await library.ask("DELETE", `/v1/streams/${room}/tasks/${task.id}`);
    const recording = await recordingOf(library, room);
    assertBursts(await timelineOf(library, recording.id), planted, viewers.length);

    await taskIs(library, task, "the task to end", ({ state }) => state === "done");
    const [live] = await passagesOf(library, task);
    const afterwards = await library.task({ input: { asset: recording.id }, steps: [{ kind: "highlights" }] });
    for (const found of [live.highlights, afterwards.steps[0].scenes.passages]) {
      console.log(`highlights: ${found.map(({ start, end }) => `${start}-${end}`)}`);
      assert.deepEqual(
        found.map(({ reasons }) => reasons),
        [["likes"], ["likes"]],
      );
      // The moment precedes its likes.
      for (const [index, { start, end }] of found.entries())
        assert.ok(start < planted[index] - 2 && end > planted[index] - 5);
    }
    const reel = await library.prepared(live.reel.video.asset);
    assert.equal(reel.state, "ready");
    assert.equal(reel.expiresAt, undefined);
  },
);

scenario(
  "after kill -9 of a stream's node, its likes are kept, and its pieces and its review go on",
  {},
  async ({ room, later }) => {
    const model = later(await classifier());
    const cluster = later(await Cluster.start(3, () => ({ env: ENV, sections: model.config })));
    await cluster.linked();
    const stream = `user-${room}`;
    const [survivor, , origin] = cluster.all;
    const library = new LibraryClient(survivor);
    const backend = await recorder(survivor);
    const viewers = await until("the viewers", () => audience(cluster.all, stream, 9, later));
    await backend.ask("PUT", `/v1/streams/${stream}/recording`);
    later(await encoder(origin, stream));
    await until("the stream", async () => (await listed(origin, stream))?.live);
    const began = Date.now();
    const request = { split: { parameters: { by: "shots" } }, pieceDuration: "10s", resumeWithin: "1min" };
    const task = await new LibraryClient(origin).ask("POST", `/v1/streams/${stream}/tasks`, request);
    const review = await reviewIs(survivor, stream, "pass");

    await timeIs(Math.max(began + 6_000, Date.now()));
    const burst = (Date.now() - began) / 1_000;
    for (const viewer of viewers) viewer.like();
    await timeIs(Date.now() + 3_000);
    const { node, pieces } = await taskIs(library, task, "a piece", ({ pieces }) => pieces?.length);
    await origin.end("SIGKILL");
    later(await encoder(survivor, stream));
    const isTakenOver = (task) =>
      task.node !== node && task.pieces.filter(({ state }) => state === "done").length > pieces.length;
    await taskIs(library, task, "another node to go on", isTakenOver);
    assert.equal((await reviewIs(survivor, stream, "pass")).task, review.task);

    model.score = 1;
    await until(
      "the ban",
      async () => (await backend.send("GET", `/v1/streams/${stream}/ban`)).status === 200,
      WITHIN_MS,
    );
    await (await encoder(cluster.all[1], stream)).ended;
    await backend.ask("DELETE", `/v1/streams/${stream}/recording`);
    await library.ask("DELETE", `/v1/streams/${stream}/tasks/${task.id}`);
    const ended = await taskIs(library, task, "the task to end", ({ state }) => state === "done");
    const announced = await eventsOf(library, "live_task_passages", "passages", task.id);
    assert.deepEqual(
      [...new Set(announced.map(({ piece }) => piece.task))],
      ended.pieces.map(({ task }) => task),
    );
    for (const { parts } of await passagesOf(library, task)) {
      assert.equal(parts.length, 1);
      assert.equal((await library.prepared(parts[0].video.asset)).review.state, "blocked");
    }

    const recording = await recordingOf(library, stream);
    assert.equal(recording.review.state, "blocked");
    assertBursts(await timelineOf(library, recording.id), [burst], viewers.length);
  },
);
