// SRT ingest from the encoders that use libsrt: ffmpeg, GStreamer and srt-live-transmit.

import { strict as assert } from "node:assert";
import { createHash } from "node:crypto";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";

import { Cluster } from "../../harness/cluster.mjs";
import { OPEN_STREAMS, StoaNode } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { adminToken } from "../../harness/token.mjs";
import { grows, until } from "../../harness/wait.mjs";
import { isLive, push, Tool } from "./kit/stream.mjs";
import { UdpRelay } from "./kit/udp-relay.mjs";

const PASSPHRASE = "the-passphrase-of-the-node";
const PUSH_KEY = "a key for encoders, long enough to be one";
const env = {
  STOA_LIVE__PUSH__KEYS: JSON.stringify([PUSH_KEY]),
  STOA_LIVE__PLAY__OPEN: "true",
  STOA_LIVE__SRT_PASSPHRASE: PASSPHRASE,
};

const shared = stage({ node: { env } });

const srtPort = (node) => node.base + 11;

/** A stream id as Tencent Cloud's console makes it. */
function streamId(stream, key = PUSH_KEY) {
  const secret = createHash("md5").update(`${key}${stream}7FFF0000`).digest("hex");
  return `#!::h=live.example,r=live/${stream},txSecret=${secret},txTime=7FFF0000`;
}

/** The options are written as they are; one that is `undefined` is left out. */
function srtUrl(port, streamid, options = {}) {
  const all = Object.entries({ streamid, passphrase: PASSPHRASE, ...options });
  const given = all.filter(([, value]) => value !== undefined);
  return `srt://127.0.0.1:${port}?${given.map((pair) => pair.join("=")).join("&")}`;
}

async function counter(node, name) {
  const text = await (await fetch(`${node.http}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\S+)$`, "m").exec(text)[1]);
}

const ffmpeg = (...args) => new Tool("ffmpeg", ["-nostdin", "-v", "warning", ...args]);

/** The digests of the decoded video frames: of `count` of them, or of all up to the end. */
async function frames(input, count) {
  const limit = count ? ["-frames:v", `${count}`] : [];
  const output = ["-an", "-fps_mode", "passthrough", ...limit, "-f", "framemd5", "-"];
  const text = await ffmpeg("-analyzeduration", "200000", "-i", input, ...output).text();
  return text.match(/\b[0-9a-f]{32}$/gm) ?? [];
}

/** A file with audio and video, whose frames all differ. */
async function source(name, { input = "testsrc2", seconds = 3 } = {}) {
  const path = join(shared.node.data, `${name}.ts`);
  const more = ["-b:v", "100k", "-b:a", "32k"];
  assert.equal(await push(path, { size: "160x120", input, seconds, pace: [], more, format: "mpegts" }).ended, 0);

  const digests = await frames(path);
  assert.equal(new Set(digests).size, seconds * 25);
  return { path, frames: digests };
}

/** An ffmpeg that sends a file over and over. */
const loop = (file, url) =>
  ffmpeg("-re", "-stream_loop", "-1", "-i", file.path, "-c", "copy", "-f", "mpegts", "-connect_timeout", "60000", url);

/** Watches a stream that loops a file, and requires `count` of its frames in a row. */
async function playsEveryFrame(node, stream, file, count) {
  await isLive(node, stream);
  const seen = await frames(`${node.http}/live/${stream}.flv`, count);

  const first = file.frames.indexOf(seen[0]);
  const expected = Array.from({ length: count }, (_, index) => (first + index) % file.frames.length);
  assert.deepEqual(
    seen.map((frame) => file.frames.indexOf(frame)),
    expected,
  );
}

/** The code with which a node rejects an ffmpeg. */
async function rejection(node, file, id, options) {
  const relay = await UdpRelay.start([srtPort(node)]);
  const encoder = loop(file, srtUrl(relay.port, id, options));
  try {
    await until("the encoder to give up", () => encoder.child.exitCode);
    return [...relay.rejections].join();
  } finally {
    await encoder.close();
    await relay.close();
  }
}

const LOSSY = { pbkeylen: 32, kmrefreshrate: 40, kmpreannounce: 19, latency: 1_000_000 };

/**
 * Starts an encoder for a new stream and checks that stream; returns its name. libsrt 1.5.1 aborts, whoever listens,
 * if it sends all `kmpreannounce` packets before a change of keys between two ACKs, as it may on a busy machine. Only
 * then is there another attempt.
 */
async function withKeyChanges(name, start, check) {
  for (let attempt = 1; ; attempt += 1) {
    const stream = `${name}-${attempt}`;
    const encoder = start(stream);
    const ended = encoder.ended.then(() => assert.fail(`the encoder ended: ${encoder.log.join("\n")}`));
    try {
      await Promise.race([check(stream), ended]);
      return stream;
    } catch (error) {
      if (encoder.child.signalCode !== "SIGABRT" || attempt === 10) throw error;
    }
  }
}

scenario(
  "two encoders share the port, and every frame arrives through 10 % loss while AES-256 keys change",
  shared,
  async ({ room, later }) => {
    const { node } = shared;
    const [one, other] = await Promise.all([source("one"), source("other", { input: "testsrc" })]);
    const relay = later(await UdpRelay.start([srtPort(node)], { loss: 0.1 }));

    // FFmpeg 5.1 passes `%23` on, and takes this latency for microseconds.
    later(loop(other, srtUrl(srtPort(node), streamId(`${room}-b`).replace("#", "%23"), { latency: 200 })));
    const lossy = withKeyChanges(
      room,
      (stream) => later(loop(one, srtUrl(relay.port, streamId(stream), LOSSY))),
      (stream) => playsEveryFrame(node, stream, one, 75),
    );
    await Promise.all([lossy, playsEveryFrame(node, `${room}-b`, other, 75)]);

    assert.ok(relay.keys.size >= 2, `${relay.keys.size} changes of the key`);
    assert.ok((await counter(node, "stoa_srt_packets_missed_total")) > 0);
    assert.match(node.tail(1000), new RegExp(`${room}-b.*120ms`));
  },
);

scenario("an ingress's key admits an encoder, and each refusal has its own code", shared, async ({ room, later }) => {
  const { node } = shared;
  const file = await source("short", { seconds: 1 });
  const ingresses = `${node.http}/v1/rooms/${room}/ingress`;
  const headers = { authorization: `Bearer ${await adminToken(room)}`, "content-type": "application/json" };
  const created = await fetch(ingresses, { method: "POST", headers, body: JSON.stringify({ identity: "stage" }) });
  const { id, streamKey } = await created.json();

  // The node learns of the key a moment after it has answered, and takes it for a stream's name until then.
  let encoder;
  await until("the ingress to be live", async () => {
    if (!encoder || encoder.child.exitCode !== null) encoder = later(loop(file, srtUrl(srtPort(node), streamKey)));
    return (await (await fetch(`${ingresses}/${id}`, { headers })).json()).state === "live";
  });

  const codes = await Promise.all([
    rejection(node, file, streamId(room), { passphrase: "another-passphrase" }),
    rejection(node, file, streamId(room), { passphrase: undefined }),
    rejection(node, file, streamId(room, "another key")),
    rejection(node, file, streamKey),
  ]);
  assert.deepEqual(codes, ["10", "11", "1401", "1409"]);

  await fetch(`${ingresses}/${id}`, { method: "DELETE", headers });
  await until("the encoder to be sent away", () => encoder.child.exitCode);
  for (const secret of [PASSPHRASE, "txSecret="]) assert.ok(!node.tail(5000).includes(secret), secret);
});

extended("what the listener cannot do is rejected with its code", shared, async ({ room }) => {
  const { node } = shared;
  const file = await source("unsupported", { seconds: 1 });

  assert.equal(await rejection(node, file, streamId(room), { pbkeylen: 24 }), "17");
  assert.equal(await rejection(node, file, streamId(room), { transtype: "file" }), "12");
  assert.equal(await rejection(node, file, undefined), "1400");
  assert.equal(await rejection(node, file, `${streamId(room)},m=request`), "1405");
});

extended("GStreamer and srt-live-transmit publish through 10 % loss", shared, async ({ room, later }) => {
  const { node } = shared;
  const file = await source("long", { seconds: 40 });
  const relay = later(await UdpRelay.start([srtPort(node)], { loss: 0.1 }));
  // Both count the latency in milliseconds.
  const options = { ...LOSSY, latency: 1000 };

  const check = (stream) => playsEveryFrame(node, stream, file, 125);

  const gstreamer = (stream) => {
    const uri = srtUrl(relay.port, streamId(stream).replace("#", "%23"), options);
    const pipeline = ["filesrc", `location=${file.path}`, "!", "tsparse", "set-timestamps=true", "alignment=7"];
    return later(new Tool("gst-launch-1.0", [...pipeline, "!", "srtsink", `uri=${uri}`]));
  };
  await withKeyChanges(`${room}-gstreamer`, gstreamer, check);

  // These datagrams cut the transport stream's packets anywhere.
  const udp = `udp://127.0.0.1:${node.base + 19}`;
  later(ffmpeg("-re", "-stream_loop", "-1", "-i", file.path, "-c", "copy", "-f", "mpegts", `${udp}?pkt_size=1000`));
  const transmit = (stream) =>
    later(new Tool("srt-live-transmit", ["-autoreconnect:no", udp, srtUrl(relay.port, streamId(stream), options)]));
  await withKeyChanges(`${room}-transmit`, transmit, check);
});

extended("the frames that wait for their time when the encoder stops still play", shared, async ({ room, later }) => {
  const { node } = shared;
  const file = await source("ending", { seconds: 8 });
  const url = srtUrl(srtPort(node), streamId(room), { latency: 2_000_000, linger: 5 });
  later(ffmpeg("-re", "-i", file.path, "-c", "copy", "-f", "mpegts", url));

  await isLive(node, room);
  const seen = await frames(`${node.http}/live/${room}.flv`);
  assert.deepEqual(seen.slice(-75), file.frames.slice(-75));
});

extended("an encoder that stops within a frame causes no fault", shared, async ({ room, later }) => {
  const { node } = shared;
  const whole = await readFile((await source("cut", { seconds: 1 })).path);
  const path = join(node.data, "cut-short.ts");
  await writeFile(path, whole.subarray(0, -100));

  const uri = srtUrl(srtPort(node), streamId(room).replace("#", "%23"));
  const pipeline = ["filesrc", `location=${path}`, "blocksize=1316", "!", "identity", "sleep-time=20000"];
  later(new Tool("gst-launch-1.0", [...pipeline, "!", "srtsink", `uri=${uri}`]));

  const logged = (words) => node.log.some((line) => line.includes(words) && line.includes(`stream=${room} `));
  await until("the stream to end", () => logged("ended=true"));
  assert.ok(logged("codecs detected") && !logged("losing media"));
});

extended("after a loss that is not repaired in time, no damaged frame is played", shared, async ({ room, later }) => {
  const { node } = shared;
  const file = await source("outage");
  const relay = later(await UdpRelay.start([srtPort(node)]));
  later(loop(file, srtUrl(relay.port, streamId(room))));
  await isLive(node, room);
  const watching = frames(`${node.http}/live/${room}.flv`, 150);

  await until("the viewer", async () => (await counter(node, "stoa_live_viewers")) > 0);
  // If the first key frame were lost, the viewer would begin after the gap.
  const hasCodecs = (line) => line.includes("codecs detected") && line.includes(`stream=${room} `);
  await until("the first frames", () => node.log.some(hasCodecs));
  relay.loss = 0.6;
  await grows("the count of lost packets", () => counter(node, "stoa_srt_packets_lost_total"), 3);
  relay.loss = 0;

  const seen = await watching;
  assert.equal(seen.filter((frame) => file.frames.includes(frame)).length, 150);
  const skips = (frame, index) => index > 0 && frame !== file.frames[(file.frames.indexOf(seen[index - 1]) + 1) % 75];
  assert.ok(seen.some(skips), "the viewer saw the loss");
});

extended(
  "three nodes behind one address admit one encoder for a name, and all play it",
  shared,
  async ({ room, later }) => {
    const file = await source("cluster");
    const cluster = later(await Cluster.start(3, () => ({ env })));
    const relay = later(await UdpRelay.start(cluster.all.map(srtPort), { loss: 0.1 }));
    const encoder = (stream) => later(loop(file, srtUrl(relay.port, streamId(stream), LOSSY)));
    const allPlay = (stream) => Promise.all(cluster.all.map((node) => playsEveryFrame(node, stream, file, 100)));
    const stream = await withKeyChanges(room, encoder, allPlay);

    // The relay gives this one to the next node.
    assert.notEqual(await encoder(stream).ended, 0);
    assert.deepEqual([...relay.rejections], [1409]);
    assert.equal(await rejection(cluster.all[2], file, `${room}-unsigned`), "1401");
  },
);

extended(
  "a node without a passphrase takes streams in clear, up to its limit for an address",
  shared,
  async ({ room, later }) => {
    const file = await source("clear");
    const node = await StoaNode.start({ config: "[live]\nsrt_per_address = 1\n", env: OPEN_STREAMS });
    later({ close: () => node.stop() });
    const clear = { passphrase: undefined };

    const first = later(loop(file, srtUrl(srtPort(node), room, clear)));
    await playsEveryFrame(node, room, file, 25);
    assert.equal(await rejection(node, file, `${room}-b`, clear), "1402");
    assert.ok((await counter(node, "stoa_srt_address_limited_total")) > 0);

    await first.close("SIGINT");
    await until("the place to be free again", async () => (await rejection(node, file, room)) === "11");
  },
);

extended(
  "a slow back end is asked once, however often the encoder repeats its handshake",
  shared,
  async ({ room, later }) => {
    const file = await source("asked");
    const questions = [];
    const backEnd = createServer(async (request, response) => questions.push({ ...(await json(request)), response }));
    await once(backEnd.listen(0, "127.0.0.1"), "listening");
    later({ close: async () => backEnd.close().closeAllConnections() });
    const url = `http://127.0.0.1:${backEnd.address().port}/`;
    const config = `[[callbacks.before]]\nurl = "${url}"\nkinds = ["publish"]\ntimeout_ms = 5000\n`;
    const node = await StoaNode.start({ env, config });
    later({ close: () => node.stop() });
    const relay = later(await UdpRelay.start([srtPort(node)]));

    later(loop(file, srtUrl(relay.port, `${streamId(room)},user=ada`)));
    await until("the handshake to be repeated", () => questions.length > 0 && relay.handshakes >= 5);
    questions[0].response.end('{"allow": true}');
    await playsEveryFrame(node, room, file, 25);
    assert.deepEqual(
      questions.map(({ protocol, stream, query }) => [protocol, stream, query]),
      [["srt", room, "user=ada"]],
    );

    const refused = rejection(node, file, streamId(`${room}-b`));
    (await until("the second question", () => questions[1])).response.end('{"allow": false}');
    assert.equal(await refused, "1403");
  },
);

extended("a taken port stops a node only if its configuration names that port", shared, async ({ later }) => {
  const node = await StoaNode.start({ env: OPEN_STREAMS });
  later({ close: () => node.stop() });
  await node.end();
  const other = createSocket("udp4");
  await once(other.bind(srtPort(node), "127.0.0.1"), "listening");
  later({ close: async () => other.close() });

  await node.spawn();
  await until("the warning", () => node.tail().includes("SRT is off"));

  await node.end();
  node.env = { ...node.env, STOA_LIVE__SRT_PORT: `${srtPort(node)}` };
  assert.match((await node.failsToStart()).printed, /live\.srt_port/);
});
