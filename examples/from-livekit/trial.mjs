// Tries rooms, ingress and egress with LiveKit's server SDK: a test video goes into a room, which is recorded.
// It prints the recording's location. The SDK reads LIVEKIT_API_KEY and LIVEKIT_API_SECRET by itself.

import { execFile } from "node:child_process";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";

import {
  EgressClient,
  EgressStatus,
  EncodedFileOutput,
  EncodingOptions,
  IngressClient,
  IngressInput,
  RoomServiceClient,
} from "livekit-server-sdk";

const ROOM = "trial";
const POLL_MS = 250;

const run = promisify(execFile);

const rooms = new RoomServiceClient(process.env.LIVEKIT_URL);
const ingresses = new IngressClient(process.env.LIVEKIT_URL);
const egresses = new EgressClient(process.env.LIVEKIT_URL);

function publishTestVideo(url) {
  const input = ["-re", "-f", "lavfi", "-i", "testsrc=size=320x180:rate=15:duration=5"];
  const h264 = ["-c:v", "libx264", "-profile:v", "baseline", "-pix_fmt", "yuv420p", "-tune", "zerolatency", "-g", "15"];
  return run("ffmpeg", ["-v", "error", ...input, ...h264, "-f", "flv", url]);
}

/** Waits until an egress has a status. An application would listen for webhooks instead. */
async function waitFor(egressId, status) {
  while (true) {
    const [egress] = await egresses.listEgress({ egressId });
    if (egress.status === status) return egress;
    if (egress.endedAt > 0n && egress.status !== EgressStatus.EGRESS_ENDING) {
      throw new Error(`The egress ended as ${EgressStatus[egress.status]}. ${egress.error}`);
    }
    await sleep(POLL_MS);
  }
}

await rooms.createRoom({ name: ROOM });
const ingress = await ingresses.createIngress(IngressInput.RTMP_INPUT, {
  roomName: ROOM,
  participantIdentity: "encoder",
});

try {
  const file = new EncodedFileOutput({ filepath: "{room_name}-{time}.mp4" });
  const encodingOptions = new EncodingOptions({ width: 640, height: 360, framerate: 15, videoBitrate: 800 });
  const { egressId } = await egresses.startRoomCompositeEgress(ROOM, { file }, { layout: "grid", encodingOptions });
  await waitFor(egressId, EgressStatus.EGRESS_ACTIVE);

  await publishTestVideo(`${ingress.url}/${ingress.streamKey}`);

  await egresses.stopEgress(egressId);
  const { fileResults } = await waitFor(egressId, EgressStatus.EGRESS_COMPLETE);
  console.log(fileResults[0].location);
} finally {
  await ingresses.deleteIngress(ingress.ingressId);
  await rooms.deleteRoom(ROOM);
}
