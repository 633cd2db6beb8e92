// A live stream in a cluster: sent to one node, watched at any.

import { strict as assert } from "node:assert";

import { Cluster } from "../../harness/cluster.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { faults, probe, push } from "./kit/stream.mjs";
import { Viewer } from "./kit/viewer.mjs";

const shared = stage({ node: false, chromium: true });
const open = { STOA_LIVE__PUSH__OPEN: "true", STOA_LIVE__PLAY__OPEN: "true" };

const rtmp = (node, stream) => `rtmp://127.0.0.1:${node.base + 11}/live/${stream}`;
const http = (node, stream, ending = "flv") => `${node.http}/live/${stream}.${ending}`;

/** Waits until a stream can be played at a node. */
const isLive = (node, stream) =>
  until(`${stream} to be live`, async () => {
    const answer = await fetch(http(node, stream));
    await answer.body.cancel();
    return answer.ok;
  });

/** How many streams a node fetches from others. */
async function copies(node) {
  const text = await (await fetch(`${node.http}/metrics`)).text();
  return Number(/^stoa_live_remote_streams (\S+)$/m.exec(text)?.[1] ?? 0);
}

/** What a node says of a stream. */
async function listed(node, stream) {
  const authorization = `Bearer ${await token({ roomRecord: true }, { identity: "backend" })}`;
  const { lives = [] } = await (await fetch(`${node.http}/v1/streams`, { headers: { authorization } })).json();
  return lives.find((live) => live.stream === stream);
}

scenario("what is sent to one node is watched at another by every protocol, and goes on there when the encoder comes back at a third", shared, async ({ room, later }) => {
  const cluster = later(await Cluster.start(3, () => ({ env: open })));
  const [first, second, third] = cluster.all;
  const encoder = later(push(rtmp(first, room)));
  await isLive(second, room);
  const ways = [rtmp(second, room), http(second, room), http(second, room, "m3u8")];
  const viewer = later(await Viewer.start(shared.chromium, `${second.http}/whep/live/${room}`));
  for (const [way, seen] of (await Promise.all(ways.map((url) => probe(url, 6)))).entries()) {
    assert.deepEqual(seen.streams.map((stream) => stream.codec_name).sort(), ["aac", "h264"], ways[way]);
    assert.deepEqual([seen.log, faults(seen.video, 0.06), faults(seen.audio, 0.05)], [[], [], []], ways[way]);
  }
  await viewer.seesAndHears();
  assert.deepEqual([await copies(first), await copies(second), await copies(third)], [0, 1, 0], "fetched once, where it is watched");
  const { live, node } = await listed(third, room);
  assert.deepEqual([live, node], [true, 1]);

  const watching = probe(http(second, room), 12);
  await encoder.close("SIGKILL");
  later(push(rtmp(third, room)));
  const seen = await watching;
  assert.deepEqual([seen.code, faults(seen.video, 6)], [0, []]);
  assert.ok(seen.video.at(-1).dts_time - seen.video[0].dts_time > 11, "the viewer stayed");
  await until("the third node to be named", async () => (await listed(first, room))?.node === 3);
});

scenario("a stream's rules hold at every node", shared, async ({ room, later }) => {
  const cluster = later(await Cluster.start(2, () => ({ env: { STOA_LIVE__PUSH__OPEN: "true" } })));
  const [first, second] = cluster.all;
  later(push(rtmp(first, room)));
  await until("the other node to know the stream", () => listed(second, room));
  for (const ending of ["flv", "m3u8"]) assert.equal((await fetch(http(second, room, ending))).status, 403, ending);
  const { playback } = await listed(second, room);
  assert.ok(playback.flv.startsWith(`${http(second, room)}?txSecret=`), playback.flv);
  assert.equal((await probe(playback.flv, 2)).code, 0);
});
