// Track timeout: subscribers see the tracks of a stalled publisher as interrupted, and again when it resumes.

import { strict as assert } from "node:assert";

import { KEY, OPEN_STREAMS } from "../../harness/node.mjs";
import { PythonParticipant } from "../../harness/puppet.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";
import { goLive } from "../live/kit/egress.mjs";
import { colours } from "../live/kit/stream.mjs";

const shared = stage({
  chromium: true,
  node: async (shared) => {
    shared.webhooks = await Webhooks.listen();
    const webhook = `[webhook]\nurls = ["${shared.webhooks.url}"]\napi_key = "${KEY}"\n`;
    return { config: `${webhook}[rtc]\ntrack_timeout_s = 4\nparticipant_timeout_s = 14\n`, env: OPEN_STREAMS };
  },
});
const publish = ["camera", "microphone"];

const of = (identity, source) => (event) => event.identity === identity && event.source === source;

/** Sources of which back ends were told `name`, in a room. */
const told = (name, room) => shared.webhooks.of(name, room).map((event) => event.track.source).sort();

scenario("a client that freezes is shown without its camera, is back when it goes on, and leaves when it does not", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const ben = later(await chromium.join(node, room, "ben"));
  const py = later(await PythonParticipant.join(node, room, "py", { publish }));
  await ben.sees("py");
  process.kill(py.child.pid, "SIGSTOP");
  for (const source of publish) await ben.event("trackMuted", of("py", source));
  assert.equal((await ben.received()).py.camera.muted, true);
  process.kill(py.child.pid, "SIGCONT");
  for (const source of publish) await ben.event("trackUnmuted", of("py", source));
  await ben.sees("py");
  await until("back ends to be told of both", () => told("track_resumed", room).length === 2);
  assert.deepEqual(told("track_interrupted", room), told("track_resumed", room));
  assert.deepEqual(await ben.events("participantDisconnected"), []);
  process.kill(py.child.pid, "SIGSTOP");
  await ben.event("participantDisconnected", (event) => event.identity === "py");
  await until("back ends to be told that it left", () => shared.webhooks.of("participant_left", room).length === 1);
});

extended("those who watch an egress see the name of somebody who froze, and the video again when it goes on", shared, async ({ room, later }) => {
  const py = later(await PythonParticipant.join(shared.node, room, "py", { publish }));
  const { playback } = await goLive(shared.node, room, { video: { width: 640, height: 360 } });
  // Its camera is grey; what stands for it is nearly black, with a few white letters.
  const shows = (is) => async () => (await colours(playback.flv)).flat().every(is);
  const isGrey = (value) => value > 90;
  await until("its picture", shows(isGrey));
  process.kill(py.child.pid, "SIGSTOP");
  await until("its name alone", shows((value) => value < 80));
  process.kill(py.child.pid, "SIGCONT");
  await until("its picture again", shows(isGrey));
});

extended("a camera that stops while its owner stays is shown as gone to the others alone", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const ana = later(await chromium.join(node, room, "ana", { publish }));
  const ben = later(await chromium.join(node, room, "ben"));
  await ben.sees("ana");
  await ana.run(() => {
    const { sender } = window.room.localParticipant.getTrackPublication("camera").track;
    window.kept = sender.track;
    return sender.replaceTrack(null).then(() => {});
  });
  await ben.event("trackMuted", of("ana", "camera"));
  await ana.run(() => {
    const { sender } = window.room.localParticipant.getTrackPublication("camera").track;
    return sender.replaceTrack(window.kept).then(() => {});
  });
  await ben.event("trackUnmuted", of("ana", "camera"));
  await ben.sees("ana");
  assert.deepEqual((await ben.events("trackMuted")).filter(of("ana", "microphone")), []);
  assert.deepEqual(await ana.events("trackMuted"), []);
});
