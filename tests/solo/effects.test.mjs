// Background blur and noise suppression of the call page, judged by what another participant gets.

import { strict as assert } from "node:assert";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";

import { Browser } from "../harness/browser.mjs";
import { chooseInCall } from "../harness/call-controls.mjs";
import { ffmpeg, run, scratch } from "../harness/library.mjs";
import { extended, scenario, stage } from "../harness/scenario.mjs";
import { callPath } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";

const shared = stage({ chromium: true });
const FACE = new URL("../e2e/library/kit/face.svg", import.meta.url).pathname;
const BODY = `<svg xmlns="http://www.w3.org/2000/svg" width="640" height="360">
  <rect x="292" y="190" width="56" height="70" fill="#d9a184"/>
  <path d="M150 360c0-90 60-115 140-125l30 30 30-30c80 10 140 35 140 125z" fill="#1d3557"/>
</svg>`;

/** Joins by the call page, in a browser whose devices play files. */
async function sender(room, query, devices, later) {
  const browser = later(await Browser.lightChromium(devices));
  const page = await browser.open(shared.node.http + (await callPath(room, "sender", `&join=1&${query}`)));
  later({ page, identity: "sender", close: () => page.close() });
  return page;
}

/** A drawn person in front of a wall with fine stripes. */
async function cameraFile() {
  const [body, path] = ["body.svg", "person.y4m"].map((name) => join(scratch, name));
  await writeFile(body, BODY);
  const wall = "color=0xC8D0C0:s=640x360:r=10,drawgrid=w=12:h=720:t=5:c=0x909888";
  const layers = "[2]scale=160:192[face];[0][1]overlay[sitting];[sitting][face]overlay=240:40";
  await ffmpeg(
    "-f",
    "lavfi",
    "-i",
    wall,
    "-i",
    body,
    "-i",
    FACE,
    "-filter_complex",
    layers,
    "-frames:v",
    "5",
    "-pix_fmt",
    "yuv420p",
    path,
  );
  return path;
}

/** The mean difference of neighbouring pixels in the received picture: on the wall, and around the eyes. */
function sharpness(viewer) {
  return viewer.run(() => {
    const canvas = new OffscreenCanvas(640, 360).getContext("2d");
    canvas.drawImage(document.querySelector("video"), 0, 0, 640, 360);
    const of = (...area) => {
      const { data } = canvas.getImageData(...area);
      const greens = data.filter((_, index) => index % 4 === 1);
      return greens.slice(1).reduce((sum, green, index) => sum + Math.abs(green - greens[index]), 0) / greens.length;
    };
    return { wall: of(20, 20, 120, 120), eyes: of(275, 105, 90, 40) };
  });
}

/** Words with pauses between them, over steady noise. */
async function microphoneFile() {
  const [speech, path] = ["speech.wav", "noisy.wav"].map((name) => join(scratch, name));
  await run("espeak-ng", ["-w", speech, "Good morning, everybody"]);
  const mix = "[0]aresample=48000,apad=whole_dur=3[speech];[speech][1]amix=duration=first:normalize=0";
  await ffmpeg(
    "-i",
    speech,
    "-f",
    "lavfi",
    "-i",
    "anoisesrc=c=pink:a=0.15:r=48000:seed=1",
    "-filter_complex",
    mix,
    path,
  );
  return path;
}

/** The received levels of one round of the microphone's file: in its pauses, and in its words. */
function levels(listener) {
  return listener.run(async () => {
    const [speaker] = window.room.remoteParticipants.values();
    const [publication] = speaker.audioTrackPublications.values();
    const reader = new MediaStreamTrackProcessor({
      track: publication.track.mediaStreamTrack,
      maxBufferSize: 300,
    }).readable.getReader();

    const found = [];
    for (let seconds = 0; seconds < 3;) {
      const { value: audio } = await reader.read();
      const samples = new Float32Array(audio.numberOfFrames);
      audio.copyTo(samples, { planeIndex: 0, format: "f32-planar" });
      found.push(Math.hypot(...samples) / Math.sqrt(samples.length));
      seconds += audio.numberOfFrames / audio.sampleRate;
      audio.close();
    }
    await reader.cancel();

    found.sort((a, b) => a - b);
    return { pauses: found[Math.floor(found.length * 0.25)], words: found[Math.floor(found.length * 0.95)] };
  });
}

scenario("noise suppression takes the noise out of pauses and leaves the words", shared, async ({ room, later }) => {
  const page = await sender(room, "camera=0", [`--use-file-for-fake-audio-capture=${await microphoneFile()}`], later);
  const listener = later(await shared.chromium.join(shared.node, room, "listener"));
  const identity = await until("the sender to join", () =>
    page.evaluate(() => window.stoa.room?.localParticipant.identity),
  );
  await listener.hears(identity);
  const before = await levels(listener);

  await chooseInCall(page, "Suppress noise");
  await until("quieter pauses with words between them", async () => {
    const after = await levels(listener);
    assert.ok(after.pauses < before.pauses / 4 && after.words > before.words / 2, JSON.stringify({ before, after }));
    return true;
  });
});

extended(
  "background blur loads when it is chosen, and blurs the wall but not the person",
  shared,
  async ({ room, later }) => {
    const page = await sender(
      room,
      "mic=0",
      ["--enable-unsafe-swiftshader", `--use-file-for-fake-video-capture=${await cameraFile()}`],
      later,
    );
    const viewer = later(await shared.chromium.join(shared.node, room, "viewer"));
    const identity = await until("the sender to join", () =>
      page.evaluate(() => window.stoa.room?.localParticipant.identity),
    );
    await viewer.sees(identity);
    const before = await until("a sharp wall", async () => {
      const found = await sharpness(viewer);
      return found.wall > 5 && found;
    });
    const hasModel = () =>
      page.evaluate(() => performance.getEntriesByType("resource").some(({ name }) => name.endsWith(".tflite")));
    assert.equal(await hasModel(), false);

    const isBlurred = async () => {
      const after = await sharpness(viewer);
      assert.ok(after.wall < before.wall / 4 && after.eyes > before.eyes * 0.6, JSON.stringify({ before, after }));
      return true;
    };
    await chooseInCall(page, "Blur background");
    await until("a blurred wall behind a sharp face", isBlurred);
    assert.equal(await hasModel(), true);

    for (const isOn of [false, true])
      await page.evaluate((isOn) => window.stoa.room.localParticipant.setCameraEnabled(isOn).then(() => {}), isOn);
    await viewer.sees(identity);
    await isBlurred();

    await chooseInCall(page, "Blur background");
    await until("a sharp wall again", async () => (await sharpness(viewer)).wall > before.wall / 2);

    // The next call gives the connection no camera's own track, not even for a moment.
    await chooseInCall(page, "Blur background");
    await until("a blurred wall again", isBlurred);
    await page.evaluate(() => window.stoa.room.disconnect());
    await page.evaluate(() => {
      const { addTransceiver } = RTCPeerConnection.prototype;
      window.sent = [];
      RTCPeerConnection.prototype.addTransceiver = function (track, options) {
        if (track.kind === "video") window.sent.push(track.constructor.name);
        return addTransceiver.call(this, track, options);
      };
    });
    await page.locator("body[data-view=ended] button.primary").click();
    await page.waitForSelector('.call button[aria-label="Invite"]');
    await page.locator('.bar button[aria-label="Camera"]').click();
    await until("the camera to be sent again", () => page.evaluate(() => window.sent.length > 0));
    assert.deepEqual(await page.evaluate(() => window.sent), ["CanvasCaptureMediaStreamTrack"]);

    await page.evaluateOnNewDocument(() => {
      const { getContext } = HTMLCanvasElement.prototype;
      HTMLCanvasElement.prototype.getContext = function (kind, options) {
        return kind.startsWith("webgl") ? null : getContext.call(this, kind, options);
      };
    });
    page.on("dialog", (dialog) => dialog.accept());
    await page.reload();
    await page.waitForSelector(".join-preview .hint ::-p-text(Turn the blur off)");
    await page.locator(".join-form button[type=submit]").click();
    await page.waitForSelector(".call .banner ::-p-text(The background cannot be blurred)");
    assert.equal(await page.evaluate(() => window.stoa.room.localParticipant.videoTrackPublications.size), 0);
  },
);
