// Live streams over WebRTC: what an encoder pushes, and a room that is mixed, seen and heard in browsers.

import { strict as assert } from "node:assert";

import { KEY, OPEN_STREAMS, SECRET } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { grows, until } from "../../harness/wait.mjs";
import { goLive } from "./kit/egress.mjs";
import { isLive, push } from "./kit/stream.mjs";
import { Viewer } from "./kit/viewer.mjs";

const shared = stage({ node: { env: OPEN_STREAMS }, chromium: true });
const rtmp = (stream) => `rtmp://127.0.0.1:${shared.node.base + 11}/live/${stream}`;
const whep = (stream) => `${shared.node.http}/whep/live/${stream}`;

/** Somebody who watches by WHEP alone. */
const watch = async (stream, later) => later(await Viewer.start(shared.chromium, whep(stream)));

scenario("what an encoder pushes is seen and heard over WebRTC, until either side ends it", shared, async ({ room, later }) => {
  const encoder = later(push(rtmp(room)));
  await isLive(shared.node, room);
  const [first, second] = [await watch(room, later), await watch(room, later)];
  await first.seesAndHears();
  await second.seesAndHears();
  assert.equal((await first.received()).width, 640);
  const end = () => fetch(first.answer.place, { method: "DELETE" });
  assert.equal((await end()).status, 200);
  await first.isOver();
  assert.equal((await end()).status, 404);
  await grows("the other's frames", async () => (await second.received()).frames, 30);
  await encoder.close("SIGTERM");
  await second.isOver();
});

extended("a browser plays a live stream over WebRTC", shared, async ({ room, later }) => {
  later(push(rtmp(room)));
  await isLive(shared.node, room);
  const page = await shared.chromium.open(`${shared.node.http}/watch/${room}?way=whep`);
  later({ page, identity: "viewer", close: () => page.close() });
  const plays = () => page.evaluate(() => {
    const video = document.querySelector("video");
    return video?.videoWidth === 640 ? video.currentTime : 0;
  });
  await grows("the picture's time", plays, 2);
  assert.equal(await page.$eval(".screen", (screen) => screen.dataset.way), "whep");
});

extended("a mixed room is seen and heard over WebRTC, by viewers that are not in it", shared, async ({ room, later }) => {
  const ana = later(await shared.chromium.join(shared.node, room, "ana", { publish: ["camera", "microphone"] }));
  assert.ok(ana);
  const { stream, playback } = await goLive(shared.node, room);
  assert.equal(playback.whep, whep(stream));
  await isLive(shared.node, stream);
  await (await watch(stream, later)).seesAndHears();
  const { RoomServiceClient } = await import("livekit-server-sdk");
  const people = await new RoomServiceClient(shared.node.http, KEY, SECRET).listParticipants(room);
  assert.deepEqual(people.map((person) => person.identity), ["ana"]);
});

scenario("a viewer who cannot be served is told why", shared, async ({ room, later }) => {
  const post = async (stream) => {
    const { answer } = await watch(stream, later);
    return [answer.status, answer.name];
  };
  assert.deepEqual(await post(`${room}-none`), [404, "StreamNotFound"]);
  const reordered = ["-tune", "film", "-bf", "2"];
  const encoder = later(push(rtmp(room), { more: reordered }));
  await isLive(shared.node, room);
  assert.deepEqual(await post(`${room}?transcode=false`), [501, "UnsupportedRequest"]);
  await encoder.close("SIGTERM");
  await until("the live to have ended", async () => (await post(room))[0] === 410);
});
