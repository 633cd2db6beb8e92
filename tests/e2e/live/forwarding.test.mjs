// Streams of encoders are forwarded to other platforms.

import { strict as assert } from "node:assert";
import { once } from "node:events";
import { mkdtemp, readdir, readFile, rm } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pipeline } from "node:stream";
import { createServer } from "node:tls";

import { Balancer } from "../../harness/balancer.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { condaProgram } from "../../harness/conda.mjs";
import { selfSigned } from "../../harness/https.mjs";
import { LibraryClient } from "../../harness/library.mjs";
import { OPEN_STREAMS, StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { ask, Platform, sendColour } from "./kit/platform.mjs";
import { faults, probe, push } from "./kit/stream.mjs";

const FORWARDS = { ...OPEN_STREAMS, STOA_EGRESS__PRIVATE_NETWORKS: "true" };
const shared = stage({ node: { env: FORWARDS } });
const STREAM_KEY = "hush-7f3a-91c2-hush";

const path = (stream) => `/v1/streams/${stream}/targets`;

/** Waits until a node shows the targets of a stream in these states, and returns its answer. */
function inStates(node, stream, ...states) {
  return until(`the targets to be ${states}`, async () => {
    const { body } = await ask(node, "GET", path(stream));
    assert.deepEqual(
      body.targets.map(({ state }) => state),
      states,
      JSON.stringify(body),
    );
    return body;
  });
}

async function startNode(later, options) {
  const node = await StoaNode.start(options);
  later({ log: node.log, close: () => node.stop() });
  return node;
}

scenario(
  "a target that is set before the stream begins gets it, and keeps it while the list changes",
  shared,
  async ({ room, later }) => {
    const { node } = shared;
    const platform = later((await Platform.at(STREAM_KEY)).listen());
    const set = await ask(node, "PUT", path(room), { targets: [{ url: platform.url, label: "Main" }] });
    const [{ id, ...waiting }] = set.body.targets;
    assert.deepEqual(waiting, { url: `rtmp://127.0.0.1:${platform.port}/app/***`, label: "Main", state: "waiting" });

    later(sendColour(node, room, "red"));
    await platform.shows("red");
    const [live] = (await inStates(node, room, "live")).targets;

    const deaf = await Platform.at(STREAM_KEY);
    await ask(node, "PUT", path(room), { targets: [{ id }, { url: deaf.url }] });
    const { targets } = await inStates(node, room, "live", "failed");
    assert.deepEqual(targets[0], live);
    assert.match(targets[1].fault, /refused/);
    await platform.shows("red");
    assert.equal(platform.broadcasts.length, 1);

    assert.deepEqual((await ask(node, "DELETE", path(room))).body, { stream: room });
    await until("the push to end", () => platform.ended === 1);

    assert.ok(!node.log.join("\n").includes(STREAM_KEY));
    for (const file of await readdir(node.data, { recursive: true, withFileTypes: true })) {
      const bytes = await readFile(join(file.parentPath, file.name)).catch(() => "");
      assert.ok(!bytes.includes(STREAM_KEY), file.name);
    }
  },
);

for (const [what, more] of [
  ["Opus", ["-c:a", "libopus"]],
  ["no audio", ["-an"]],
]) {
  extended(`a platform that knows only AAC gets it of a stream with ${what}`, shared, async ({ room, later }) => {
    const { node } = shared;
    const { url } = await Platform.at(STREAM_KEY);
    const received = probe(url, 4, ["-listen", "1"]);
    await ask(node, "PUT", path(room), { targets: [{ url }] });
    const program = condaProgram("ffmpeg=9", "ffmpeg");
    later(push(`rtmp://127.0.0.1:${node.base + 11}/live/${room}`, { size: "160x120", more, program }));

    const { streams, audio } = await received;
    assert.deepEqual(streams.map(({ codec_name }) => codec_name).sort(), ["aac", "h264"]);
    assert.ok(audio.length > 40, `${audio.length} frames of audio`);
    assert.deepEqual(faults(audio, 0.03), []);
  });
}

scenario("a list of targets that cannot work is refused with field and cause", shared, async ({ room }) => {
  const { node } = shared;
  const { url } = await Platform.at(STREAM_KEY);
  for (const [targets, cause] of [
    [undefined, /targets is missing/],
    [[{ url: url.replace("rtmp", "http") }], /targets\[0\]: .*rtmp:\/\//],
    [[{ url: url.replace("/app", "") }], /targets\[0\]: .*application/],
    [[{ url: url.replace(STREAM_KEY, "***") }], /targets\[0\]: .*stream key/],
    [[{ url }, { url }], /targets\[1\]: .*twice/],
    [[{ id: "unknown" }], /targets\[0\]: .*no target with this id/],
    [[{ url, label: "x".repeat(65) }], /targets\[0\]: label/],
    [Array.from({ length: 11 }, (_, index) => ({ url: `${url}${index}` })), /at most 10/],
  ]) {
    const { status, body } = await ask(node, "PUT", path(room), { targets });
    assert.equal(status, 400);
    assert.match(body.detail, cause);
  }

  const host = { room, roomRecord: true, roomAdmin: true };
  assert.equal((await ask(node, "PUT", path(room), { targets: [{ url }] }, host)).body.name, "GrantMissing");
  assert.deepEqual((await ask(node, "GET", path(room))).body, { stream: room });
});

extended("a target on the node's own machine is refused outside development", {}, async ({ room, later }) => {
  const node = await startNode(later);
  const { url } = await Platform.at(STREAM_KEY);

  const { status, body } = await ask(node, "PUT", path(room), { targets: [{ url }] });
  assert.equal(status, 400);
  assert.match(body.detail, /targets\[0\].*egress\.private_networks/);
});

scenario("a node that may not push says so, and sends nothing to a target", {}, async ({ room, later }) => {
  const node = await startNode(later, { config: "egress.push_to_targets = false", env: FORWARDS });
  const platform = later((await Platform.at(STREAM_KEY)).listen());
  await ask(node, "PUT", path(room), { targets: [{ url: platform.url }] });
  later(sendColour(node, room, "red"));

  const answer = await inStates(node, room, "failed");
  assert.match(JSON.stringify(answer), /egress\.push_to_targets/);

  const recording = await new LibraryClient(node).send("POST", "/v1/pages", {
    url: `${node.http}/`,
    push: [platform.url],
  });
  assert.match(recording.body.detail, /^push: egress\.push_to_targets/);
  assert.deepEqual(platform.broadcasts, []);
});

extended("a stream is forwarded by RTMPS only to a server with a trusted certificate", {}, async ({ room, later }) => {
  const folder = await mkdtemp(join(tmpdir(), "stoa-forwarding-"));
  later({ close: () => rm(folder, { recursive: true }) });
  const platform = later((await Platform.at(STREAM_KEY)).listen());
  const certificates = ["trusted", "unknown"].map((name) => selfSigned(folder, name));

  const targets = [];
  for (const { pem, key } of certificates) {
    const front = createServer({ cert: pem, key: await readFile(key) }, (socket) => {
      pipeline(socket, connect(platform.port, "127.0.0.1"), socket, () => {});
    });
    await once(front.listen(0, "127.0.0.1"), "listening");
    later({ close: async () => front.close() });
    targets.push({ url: `rtmps://127.0.0.1:${front.address().port}/app/${STREAM_KEY}` });
  }
  const node = await startNode(later, { env: { ...FORWARDS, SSL_CERT_FILE: certificates[0].certificate } });
  await ask(node, "PUT", path(room), { targets });
  later(sendColour(node, room, "blue"));

  await platform.shows("blue");
  assert.match((await inStates(node, room, "live", "failed")).targets[1].fault, /certificate/);
});

extended("targets follow the encoder to other nodes, and every node tells their state", {}, async ({ room, later }) => {
  const cluster = later(await Cluster.start(3, () => ({ env: FORWARDS })));
  const [one, two, three] = cluster.all;
  const front = later(await Balancer.start(cluster.all, { silenceMs: 30_000 }));
  const platform = later((await Platform.at(STREAM_KEY)).listen());
  const isPushedBy = async (id, nodes) => {
    for (const node of nodes)
      await until(`node ${id} to push`, async () => (await inStates(node, room, "live")).node === id);
  };
  assert.equal((await ask(front, "PUT", path(room), { targets: [{ url: platform.url }] })).status, 200);

  const first = later(sendColour(one, room, "red"));
  await platform.shows("red");
  await isPushedBy(1, cluster.all);

  await first.close("SIGKILL");
  later(sendColour(two, room, "blue"));
  await platform.shows("blue");
  await isPushedBy(2, cluster.all);

  await two.end("SIGKILL");
  await inStates(front, room, "waiting");
  const last = later(sendColour(three, room, "red"));
  await platform.shows("red");
  await isPushedBy(3, [one, three]);

  await platform.close();
  await inStates(front, room, "failed");
  await last.close("SIGINT");
  await inStates(front, room, "waiting");
});
