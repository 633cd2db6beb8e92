// One call on three nodes with unequal numbers of media threads. `npm run spread` runs the other call tests that way.

import { strict as assert } from "node:assert";
import { after, before } from "node:test";

import { RoomServiceClient } from "livekit-server-sdk";

import { Cluster } from "../harness/cluster.mjs";
import { KEY, OPEN_STREAMS, SECRET } from "../harness/node.mjs";
import { PythonParticipant } from "../harness/puppet.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { adminToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";
import { endMix, goLive, mixOf } from "../e2e/live/kit/egress.mjs";
import { colours, push } from "../e2e/live/kit/stream.mjs";

const shared = stage({ node: false, chromium: true, firefox: true });
const publish = ["camera", "microphone"];

before(async () => {
  // Firefox never uses loopback, and a stopped node must keep its participants however slow the machine is.
  const env = { STOA_TIMEOUTS__NODE_LOST_S: "60", ...OPEN_STREAMS };
  shared.cluster = await Cluster.start(3, (id) => ({ shards: id, announced: [], env }));
  await shared.cluster.linked();
});
after(() => shared.cluster?.close());

const speaks = (listener, identity) =>
  listener.run((identity) => window.room.activeSpeakers.some((speaker) => speaker.identity === identity), identity);

const showsMuted = (viewer, identity, muted) =>
  until(`${identity}'s microphone to be shown ${muted ? "muted" : "unmuted"}`, () =>
    viewer.run((identity, muted) => window.room.remoteParticipants.get(identity).isMicrophoneEnabled !== muted, identity, muted));

scenario("Chromium, Firefox and Python on three nodes share video, audio, speakers, quality and mute", shared, async ({ room, later }) => {
  const [one, two, three] = shared.cluster.all;
  const ana = later(await shared.chromium.join(one, room, "ana", { publish }));
  const ben = later(await shared.firefox.join(two, room, "ben", { publish }));
  const py = later(await PythonParticipant.join(three, room, "py", { publish }));
  const all = [ana, ben, py];
  await Promise.all(all.map(async (viewer) => {
    for (const { identity } of all.filter((other) => other !== viewer)) {
      await viewer.sees(identity);
      await viewer.hears(identity);
    }
  }));
  await until("py to speak", () => speaks(ana, "py"));
  await ana.event("connectionQualityChanged", (event) => event.identity === "py");
  await py.ask("mute", { source: "microphone", muted: true });
  await showsMuted(ana, "py", true);
  await until("py to stop speaking", async () => !(await speaks(ana, "py")));
  await py.ask("mute", { source: "microphone", muted: false });
  await until("py to speak again", () => speaks(ana, "py"));
  await ana.hears("py");
  for (const node of shared.cluster.all) {
    const metrics = await (await fetch(`${node.http}/metrics`)).text();
    for (const line of [/^stoa_rooms_split_total 0$/m, /^stoa_tracks 2$/m]) assert.match(metrics, line);
  }
});

extended("a viewer on another node chooses the layer, and the publisher stops the others", shared, async ({ room, later }) => {
  const [, two, three] = shared.cluster.all;
  const ana = later(await shared.chromium.join(two, room, "ana", { publish: ["camera"], dynacast: true }));
  const ben = later(await shared.chromium.join(three, room, "ben"));
  await ben.sees("ana");
  for (const [quality, width, layers] of [[0, 320, 1], [2, 640, 2]]) {
    await ben.run((quality) => window.room.remoteParticipants.get("ana").getTrackPublication("camera").setVideoQuality(quality), quality);
    await until(`${layers} layers to be sent`, async () => Object.values(await ana.sent()).filter((layer) => layer.active).length === layers);
    await until(`a width of ${width}`, async () => (await ben.received()).ana.camera.width === width, 150_000);
  }
});

extended("an egress mixes and records an ingress of another node", shared, async ({ room, later }) => {
  const [one, two] = shared.cluster.all;
  // An egress follows the room's tracks. This one holds it on node 1 and is not mixed.
  later(await shared.chromium.join(one, room, "anchor", { publish: ["microphone"], grants: { hidden: true, canSubscribe: false } }));
  await until("the anchor's track", async () => (await new RoomServiceClient(one.http, KEY, SECRET).getParticipant(room, "anchor")).tracks.length > 0);
  const { playback } = await goLive(one, room, { video: { width: 320, height: 180 }, recording: {} });
  const headers = { authorization: `Bearer ${await adminToken(room)}`, "content-type": "application/json" };
  const made = await fetch(`${two.http}/v1/rooms/${room}/ingress`, { method: "POST", headers, body: '{"identity":"stage"}' });
  const { url, streamKey } = await made.json();
  later(push(`${url}/${streamKey}`, { size: "320x180", more: ["-vf", "drawbox=color=red:thickness=fill"] }));
  const isRed = ([red, green, blue]) => red > 150 && green < 80 && blue < 80;
  await until("the ingress to be in the mix", async () => (await colours(playback.flv)).every(isRed));
  assert.equal((await mixOf(two, room)).node, 1);
  await endMix(two, room);
  await until("the recording", async () => (await mixOf(two, room)).files?.length > 0);
});

extended("the tracks of a stopped node show as muted, and play again when it continues", shared, async ({ room, later }) => {
  const [one, , three] = shared.cluster.all;
  const ana = later(await shared.chromium.join(one, room, "ana"));
  later(await shared.chromium.join(three, room, "ben", { publish }));
  await ana.sees("ben");
  await until("ben to speak", () => speaks(ana, "ben"));
  three.child.kill("SIGSTOP");
  const stoppedAt = performance.now();
  try {
    await showsMuted(ana, "ben", true);
    console.log(`a stopped node's tracks were muted after ${((performance.now() - stoppedAt) / 1000).toFixed(1)} s`);
    await until("ben to stop speaking", async () => !(await speaks(ana, "ben")));
    await until("the mesh to lose the node", async () => (await one.counted("stoa_cluster_peer_reached", "node", 3)) === 0);
    assert.equal(await one.counted("stoa_relay_up", "node", 3), 0);
  } finally {
    three.child.kill("SIGCONT");
  }
  await showsMuted(ana, "ben", false);
  await ana.sees("ben");
  await ana.hears("ben");
  await until("ben to speak again", () => speaks(ana, "ben"));
});
