// A room's playout delay, as a browser's jitter buffer follows it.

import { RoomConfiguration } from "@livekit/protocol";
import { AccessToken, RoomServiceClient } from "livekit-server-sdk";

import { KEY, SECRET } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const shared = stage({ chromium: true, camera: "h180" });
/** Longer than any delay that the node asks for by itself. */
const minPlayoutDelay = 1_500;

/** In a page: the seconds that ana's frames were to wait in all, and their number. */
async function jitterBuffer() {
  const { track } = window.room.remoteParticipants.get("ana").getTrackPublication("camera");
  const inbound = [...(await track.receiver.getStats()).values()].find(({ type }) => type === "inbound-rtp");
  return { seconds: inbound.jitterBufferTargetDelay, frames: inbound.jitterBufferEmittedCount };
}

async function assertDelayed({ room, later }, token) {
  const { node, chromium } = shared;
  later(await chromium.join(node, room, "ana", { publish: ["camera"], token }));
  const ben = later(await chromium.join(node, room, "ben"));
  await until("frames to be held for the minimum", async () => {
    const { seconds, frames } = await ben.run(jitterBuffer);
    return (1_000 * seconds) / frames > 0.9 * minPlayoutDelay;
  });
  await ben.sees("ana");
}

scenario("video waits for the playout delay that its room was created with", shared, async (context) => {
  await new RoomServiceClient(shared.node.http, KEY, SECRET).createRoom({ name: context.room, minPlayoutDelay });
  await assertDelayed(context);
});

extended("video waits for the playout delay in the token that opened its room", shared, async (context) => {
  const token = new AccessToken(KEY, SECRET, { identity: "ana" });
  token.addGrant({ roomJoin: true, room: context.room });
  token.roomConfig = new RoomConfiguration({ minPlayoutDelay });
  await assertDelayed(context, await token.toJwt());
});

extended(
  "video waits for the playout delay that its room was created with, also with agents",
  shared,
  async (context) => {
    const options = { name: context.room, minPlayoutDelay, agents: [{ agentName: "absent" }] };
    await new RoomServiceClient(shared.node.http, KEY, SECRET).createRoom(options);
    await assertDelayed(context);
  },
);
