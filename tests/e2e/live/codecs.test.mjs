// Browsers that publish in H.264, VP9 and AV1: seen by others in that codec, mixed, and recorded as sent.

import { strict as assert } from "node:assert";

import { OPEN_STREAMS } from "../../harness/node.mjs";
import { extended, extendedStage } from "../../harness/scenario.mjs";
import { token } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { endMix, goLive } from "./kit/egress.mjs";
import { colours, probe } from "./kit/stream.mjs";

const shared = extendedStage({ node: { env: OPEN_STREAMS }, chromium: true });

/** Left and right half of the video that is published. */
const PAINTED = [[200, 30, 30], [30, 30, 200]];

/** Publishes a picture of two colours by the public client's own option for codecs. */
const paint = (person, videoCodec) =>
  person.run(async (videoCodec, painted) => {
    const canvas = Object.assign(document.createElement("canvas"), { width: 640, height: 360 });
    const pen = canvas.getContext("2d");
    let frames = 0;
    setInterval(() => {
      painted.forEach((colour, side) => {
        pen.fillStyle = `rgb(${colour})`;
        pen.fillRect(side * 320, 0, 320, 360);
      });
      // Something moves, or encoders rest.
      pen.fillStyle = "#fff";
      pen.fillRect((frames += 4) % 640, 0, 8, 8);
    }, 40);
    const [track] = canvas.captureStream(25).getVideoTracks();
    await window.room.localParticipant.publishTrack(track, { source: "camera", videoCodec, backupCodec: false });
  }, videoCodec, PAINTED);

const isPainted = (seen) =>
  seen.every((colour, side) => colour.every((value, part) => Math.abs(value - PAINTED[side][part]) < 40));

/** The finished recording of a stream, as what ffmpeg is told to read it. */
async function recordingOf(node, stream) {
  const authorization = `Bearer ${await token({ roomRecord: true }, { identity: "recorder" })}`;
  const list = async () => (await fetch(`${node.http}/v1/recordings?prefix=${stream}`, { headers: { authorization } })).json();
  const [{ name }] = await until("the recording", async () => (await list()).recordings.length > 0 && (await list()).recordings);
  return [`${node.http}/v1/recordings/${name}`, ["-headers", `Authorization: ${authorization}\r\n`]];
}

for (const codec of ["H264", "VP9", "AV1"]) {
  extended(`what a browser publishes in ${codec} is seen in it, mixed, and recorded as sent`, shared, async ({ room, later }) => {
    const { node, chromium } = shared;
    const ana = later(await chromium.join(node, room, "ana"));
    await paint(ana, codec.toLowerCase());
    const ben = later(await chromium.join(node, room, "ben"));
    await ben.sees("ana");
    assert.equal((await ben.received()).ana.camera.codec, `video/${codec}`);
    const mix = await goLive(node, room, { layout: "single", identity: "ana", video: { width: 640, height: 360 } });
    await until("the mix to have the picture", async () => isPainted(await colours(mix.playback.flv)));
    const { stream, playback } = await goLive(node, room, { stream: `${room}-sent`, identity: "ana", transcode: false, recording: {} });
    await until("it to be played as sent", async () => (await fetch(playback.hls)).ok);
    await endMix(node, room);
    const [file, access] = await recordingOf(node, stream);
    assert.equal((await probe(file, 1, access)).streams[0].codec_name, codec.toLowerCase());
    assert.ok(isPainted(await colours(file, access)));
  });
}
