// A back end hears of each stream's start and end exactly once, and any node counts the viewers of all.

import { strict as assert } from "node:assert";
import { spawn, spawnSync } from "node:child_process";
import { join } from "node:path";

import { RoomServiceClient } from "livekit-server-sdk";

import { Balancer } from "../../harness/balancer.mjs";
import { Browser } from "../../harness/browser.mjs";
import { Cluster } from "../../harness/cluster.mjs";
import { KEY, ROOT, SDK_ENV, SECRET, StoaNode } from "../../harness/node.mjs";
import { PYTHON } from "../../harness/puppet.mjs";
import { extended, scenario } from "../../harness/scenario.mjs";
import { joinToken, token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";
import { endMix, goLive } from "./kit/egress.mjs";
import { push } from "./kit/stream.mjs";
import { Viewer } from "./kit/viewer.mjs";

const SMALL = { size: "160x120", fps: 15 };
const env = { STOA_LIVE__PUSH__OPEN: "true", STOA_LIVE__PLAY__OPEN: "true" };

async function listen(later) {
  const hooks = await Webhooks.listen();
  later({ close: async () => hooks.close() });
  return { hooks, config: `[webhook]\nurls = ["${hooks.url}"]\napi_key = "${KEY}"` };
}

async function startCluster(later) {
  const { hooks, config } = await listen(later);
  const cluster = later(await Cluster.start(3, () => ({ env, sections: config })));
  return { hooks, cluster };
}

async function startNode(later) {
  const { hooks, config } = await listen(later);
  const node = await StoaNode.start({
    config: `drain_s = 0\n${config}`,
    env: { ...env, STOA_LIVE__PULL_PRIVATE_NETWORKS: "true" },
  });
  later({ close: () => node.stop() });
  return { hooks, node };
}

const rtmp = (node, key) => `rtmp://127.0.0.1:${node.base + 11}/live/${key}`;

async function ask(node, method, path, body) {
  const headers = { authorization: `Bearer ${await token({ roomRecord: true }, { identity: "backend" })}` };
  const answer = await fetch(`${node.http}/v1${path}`, { method, headers, body: body && JSON.stringify(body) });
  return { status: answer.status, body: await answer.json().catch(() => ({})) };
}

const shown = async (node, stream) => (await ask(node, "GET", `/streams/${stream}`)).body;

/** The events of a stream's sessions. One that is delivered twice has the same id. */
function events(hooks, stream) {
  const bodies = hooks.raw.map(({ body }) => JSON.parse(body)).filter(({ session }) => session?.stream === stream);
  return [...new Map(bodies.map((body) => [body.id, body])).values()];
}

const names = (hooks, stream) => events(hooks, stream).map(({ event }) => event.replace("stream_", ""));

/** Waits for the `count`th event of a name, and returns its session. */
async function hears(hooks, stream, name, count = 1) {
  const find = () => events(hooks, stream).filter(({ event }) => event === `stream_${name}`)[count - 1];
  return (await until(`stream_${name} of ${stream}`, find)).session;
}

/** A viewer of HTTP-FLV that reads until it is closed. */
async function watch(node, stream) {
  const leaving = new AbortController();
  const answer = await until("the stream to be served", async () => {
    const answer = await fetch(`${node.http}/live/${stream}.flv`, { signal: leaving.signal });
    return answer.ok && answer;
  });
  answer.body.pipeTo(new WritableStream()).catch(() => {});
  return { close: async () => leaving.abort() };
}

/** A viewer that is played by ffmpeg. */
function read(url) {
  const child = spawn("ffmpeg", ["-loglevel", "quiet", "-i", url, "-c", "copy", "-f", "null", "-"], {
    stdio: "ignore",
  });
  return { close: async () => child.kill("SIGKILL") };
}

async function allCount(nodes, stream, viewers) {
  for (const node of nodes) {
    await until(`${node.http} to count ${viewers}`, async () => (await shown(node, stream)).viewers === viewers);
  }
}

scenario("a session goes on at another node, and every node counts the viewers of all", {}, async ({ room, later }) => {
  const { hooks, cluster } = await startCluster(later);
  const [first, second, third] = cluster.all;
  const lost = later(push(rtmp(first, `${room}?user=ada`), SMALL));
  const started = await hears(hooks, room, "started");
  assert.deepEqual(
    [started.node, started.protocol, started.address, started.query],
    [1, "rtmp", "127.0.0.1", "user=ada"],
  );
  assert.deepEqual([started.video, started.audio], [{ codec: "h264", width: 160, height: 120 }, { codec: "aac" }]);

  await lost.close("SIGKILL");
  const next = later(push(rtmp(second, `${room}?user=ben`), SMALL));
  const resumed = await hears(hooks, room, "resumed");
  assert.deepEqual([resumed.id, resumed.node, resumed.query], [started.id, 2, "user=ben"]);

  for (const node of [first, second, second]) later(await watch(node, room));
  await allCount(cluster.all, room, 3);
  const { lives } = (await ask(first, "GET", "/streams")).body;
  assert.deepEqual(
    lives.map(({ viewers, nodeViewers, viewersByProtocol, session }) => [
      viewers,
      nodeViewers,
      viewersByProtocol,
      session.id,
    ]),
    [[3, 1, { flv: 3 }, started.id]],
  );

  await next.close("SIGINT");
  const ended = await hears(hooks, room, "ended");
  assert.deepEqual(names(hooks, room), ["started", "interrupted", "resumed", "ended"]);
  assert.deepEqual([ended.id, ended.reason, ended.peakViewers], [started.id, "stopped", 3]);
  assert.equal(ended.durationMs, ended.stoppedAt - started.startedAt);
  assert.equal((await shown(third, room)).session.reason, "stopped");
  assert.equal((await ask(third, "GET", "/streams/never")).status, 404);

  const input = hooks.raw.map((hook) => JSON.stringify(hook)).join("\n");
  const python = spawnSync(PYTHON, [join(ROOT, "tests/python/webhook_check.py")], {
    encoding: "utf8",
    env: SDK_ENV,
    input,
  });
  assert.ok(python.stdout.includes("stream_ended"), python.stderr);
  assert.deepEqual(hooks.refused, [], "LiveKit's receivers accept them");
});

scenario("a killed encoder and a killed leader each give one end, and its viewers go", {}, async ({ room, later }) => {
  const { hooks, cluster } = await startCluster(later);
  const front = later(await Balancer.start(cluster.all));
  const leader = cluster.nodes.get(await cluster.leader());
  const others = cluster.all.filter((node) => node !== leader);

  const killed = later(push(rtmp(leader, room), SMALL));
  await hears(hooks, room, "started");
  await killed.close("SIGKILL");
  assert.equal((await hears(hooks, room, "ended")).reason, "timeout");

  const other = `${room}-other`;
  later(push(rtmp(leader, room), SMALL));
  later(push(rtmp(others[0], other), SMALL));
  const started = await hears(hooks, room, "started", 2);
  await hears(hooks, other, "started");
  for (const node of [others[0], leader, leader]) later(await watch(node, other));
  await allCount([front, ...cluster.all], other, 3);

  await leader.end("SIGKILL");
  const ended = await hears(hooks, room, "ended", 2);
  assert.deepEqual([ended.id, ended.reason], [started.id, "node_lost"]);
  await allCount([front, ...others], other, 1);

  // The node that comes back ends nothing again: its next session follows at once.
  await leader.spawn();
  later(push(rtmp(leader, room), SMALL));
  await hears(hooks, room, "started", 3);
  const life = ["started", "interrupted", "ended"];
  assert.deepEqual(names(hooks, room), [...life, ...life, "started"]);
  assert.deepEqual(names(hooks, other), ["started"]);
});

extended(
  "a stream is published without a leader, and announced in order when there is one",
  {},
  async ({ room, later }) => {
    const { hooks, cluster } = await startCluster(later);
    const [first, ...others] = cluster.all;
    for (const node of others) await node.end("SIGKILL");

    for (let round = 0; round < 2; round += 1) {
      const encoder = later(push(rtmp(first, room), { ...SMALL, seconds: 2 }));
      assert.equal(await encoder.ended, 0, encoder.log.join("\n"));
    }
    assert.deepEqual(names(hooks, room), []);

    await others[0].spawn();
    const last = await hears(hooks, room, "ended", 2);
    assert.deepEqual(names(hooks, room), ["started", "ended", "started", "ended"]);
    assert.ok(last.durationMs > 0, "the events keep their own times");
  },
);

extended(
  "a silent encoder interrupts its session, and a restart of the only node ends it",
  {},
  async ({ room, later }) => {
    const { hooks, node } = await startNode(later);
    const encoder = later(push(rtmp(node, room), SMALL));
    await hears(hooks, room, "started");
    encoder.child.kill("SIGSTOP");
    await hears(hooks, room, "interrupted");
    encoder.child.kill("SIGCONT");
    await hears(hooks, room, "resumed");

    await node.killAndStartAgain();
    assert.equal((await hears(hooks, room, "ended")).reason, "node_lost");
    assert.deepEqual(names(hooks, room), ["started", "interrupted", "resumed", "interrupted", "ended"]);
  },
);

extended("SRT, pulls and egresses have sessions, whose ends say why", {}, async ({ room, later }) => {
  const { hooks, node } = await startNode(later);
  const srt = `srt://127.0.0.1:${node.base + 11}?streamid=${room}`;
  later(push(srt, { ...SMALL, format: "mpegts" }));
  assert.equal((await hears(hooks, room, "started")).protocol, "srt");

  const pulled = `${room}-pulled`;
  assert.equal((await ask(node, "POST", "/streams", { stream: pulled, source: rtmp(node, room) })).status, 201);
  assert.equal((await hears(hooks, pulled, "started")).protocol, "pull");
  await ask(node, "DELETE", `/streams/${pulled}`);
  assert.equal((await hears(hooks, pulled, "ended")).reason, "stopped");

  await ask(node, "DELETE", `/streams/${room}/publisher`);
  assert.equal((await hears(hooks, room, "ended")).reason, "disconnected");

  await new RoomServiceClient(node.http, KEY, SECRET).createRoom({ name: room });
  const { stream } = await goLive(node, room, { video: { width: 320, height: 180 } });
  assert.equal((await hears(hooks, stream, "started")).protocol, "egress");
  await endMix(node, room);
  assert.equal((await hears(hooks, stream, "ended")).reason, "stopped");
});

extended(
  "the streams of a failover's encoders are one session, which says what is on air",
  {},
  async ({ room, later }) => {
    const { hooks, cluster } = await startCluster(later);
    const [first, second] = cluster.all;
    assert.equal((await ask(first, "PUT", `/streams/${room}/failover`, {})).status, 200);
    const primary = later(push(rtmp(first, `${room}?user=ada`), SMALL));
    const started = await hears(hooks, room, "started");
    assert.deepEqual([started.input, started.query], ["primary", "user=ada"]);

    const backup = later(push(rtmp(second, `${room}?backup=1`), SMALL));
    const status = async () => (await ask(first, "GET", `/streams/${room}/failover`)).body.status;
    await until("the backup to stand by", async () => (await status()).encoders.length === 2);
    await primary.close("SIGKILL");
    const switched = await hears(hooks, room, "switched");
    assert.deepEqual([switched.id, switched.input, switched.query], [started.id, "backup", "backup=1"]);
    assert.deepEqual(
      (await ask(second, "GET", "/streams")).body.lives.map(({ stream }) => stream),
      [room],
    );

    await backup.close("SIGINT");
    await hears(hooks, room, "ended");
    assert.ok(hooks.raw.every(({ body }) => JSON.parse(body).session.id === started.id));
  },
);

extended("viewers of each protocol are in the history, also after a restart", {}, async ({ room, later }) => {
  const { hooks, cluster } = await startCluster(later);
  const [first, second, third] = cluster.all;
  const chromium = later(await Browser.lightChromium());
  later(push(rtmp(first, room), SMALL));
  await hears(hooks, room, "started");

  for (const node of [first, second]) later(await watch(node, room));
  later(await Viewer.start(chromium, `${third.http}/whep/live/${room}`));
  for (const url of [rtmp(second, room), `${third.http}/live/${room}.m3u8`]) later(read(url));
  await allCount(cluster.all, room, 5);

  const history = async (node) => (await ask(node, "GET", `/streams/${room}/statistics`)).body.minutes ?? [];
  const isComplete = ({ peakViewers, protocols }) =>
    peakViewers === 5 && ["rtmp", "flv", "hls", "whep"].every((name) => protocols[name]?.bytes > 0);
  const { at } = await until("a minute with all viewers", async () => (await history(first)).find(isComplete), 180_000);

  await Promise.all(cluster.all.map((node) => node.end("SIGKILL")));
  await Promise.all(cluster.all.map((node) => node.spawn()));
  const minute = await until("the history", async () =>
    (await history(third)).find((one) => one.at === at && isComplete(one)),
  );
  const protocols = Object.entries(minute.protocols);
  assert.deepEqual(
    protocols.map(([name, one]) => [name, one.peakViewers]),
    [
      ["flv", 2],
      ["hls", 1],
      ["rtmp", 1],
      ["whep", 1],
    ],
  );
  assert.equal(
    Number(minute.bytes),
    protocols.reduce((sum, [, one]) => sum + Number(one.bytes), 0),
  );
  assert.ok(minute.averageViewers > 0 && minute.averageViewers <= 5.1, `${minute.averageViewers}`);
});

extended("a node that is stopped reports the minute that has begun", {}, async ({ room, later }) => {
  const { hooks, node } = await startNode(later);
  later(push(rtmp(node, room), SMALL));
  later(await watch(node, room));
  // The peak takes longer to reach the session than a sample takes.
  await until("the viewer to be in the session", async () => (await shown(node, room)).session?.peakViewers === 1);

  await node.end("SIGTERM");
  await node.spawn();
  const { minutes } = (await ask(node, "GET", `/streams/${room}/statistics`)).body;
  assert.equal(minutes.at(-1).protocols.flv.peakViewers, 1);
  assert.equal((await hears(hooks, room, "ended")).peakViewers, 1);
});

extended("a browser that sends by WHIP has a session", {}, async ({ room, later }) => {
  const { hooks, node } = await startNode(later);
  const page = await later(await Browser.lightChromium()).open(`${node.http}/healthz`);
  const resource = await page.evaluate(async (url) => {
    window.peer = new RTCPeerConnection();
    const media = await navigator.mediaDevices.getUserMedia({ audio: true, video: { width: 320, height: 180 } });
    for (const track of media.getTracks()) window.peer.addTransceiver(track, { direction: "sendonly" });
    await window.peer.setLocalDescription();
    const headers = { "content-type": "application/sdp" };
    const answer = await fetch(url, { method: "POST", headers, body: window.peer.localDescription.sdp });
    await window.peer.setRemoteDescription({ type: "answer", sdp: await answer.text() });
    return new URL(answer.headers.get("location"), url).href;
  }, `${node.http}/whip/live/${room}?user=ada`);

  const started = await hears(hooks, room, "started");
  assert.deepEqual([started.protocol, started.address, started.query], ["whip", "127.0.0.1", "user=ada"]);
  await fetch(resource, { method: "DELETE" });
  assert.equal((await hears(hooks, room, "ended")).reason, "stopped");
});

extended("a node that hangs loses its sessions, and starts new ones when it is back", {}, async ({ room, later }) => {
  const { hooks, cluster } = await startCluster(later);
  const third = cluster.nodes.get(3);
  later(push(rtmp(third, room), SMALL));
  const first = await hears(hooks, room, "started");

  third.child.kill("SIGSTOP");
  assert.equal((await hears(hooks, room, "ended")).reason, "node_lost");
  third.child.kill("SIGCONT");
  assert.notEqual((await hears(hooks, room, "started", 2)).id, first.id);
  assert.deepEqual(names(hooks, room).slice(0, 4), ["started", "interrupted", "ended", "started"]);
});

extended(
  "a receiver that fails on sessions gets the room's events, and the audience is the cluster's",
  {},
  async ({ room, later }) => {
    const { hooks, cluster } = await startCluster(later);
    hooks.fails = ({ session }) => session !== undefined;
    const [first, second] = cluster.all;
    const rooms = new RoomServiceClient(first.http, KEY, SECRET);
    await rooms.createRoom({ name: room });
    await goLive(first, room, { stream: room, video: { width: 320, height: 180 } });
    await until("stream_started to fail", () => hooks.failed.length > 0);

    for (const node of [first, second, second]) later(await watch(node, room));
    const headers = { authorization: `Bearer ${await joinToken(room, "ada")}` };
    for (const node of cluster.all) {
      const audience = async () => (await fetch(`${node.http}/v1/rooms/${room}/audience`, { headers })).json();
      await until(`${node.http} to count the audience`, async () => (await audience()).viewers === 3);
    }

    await rooms.deleteRoom(room);
    await until("room_finished", () => hooks.of("room_finished", room).length > 0);
  },
);
