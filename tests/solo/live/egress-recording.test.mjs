// The recording of a mix has every frame. A mixer that lacks CPU skips frames, so it needs the processors to itself.

import { strict as assert } from "node:assert";

import { goLive } from "../../e2e/live/kit/egress.mjs";
import { folderOf, growing, hears, probeRecording } from "../../e2e/live/kit/recorded.mjs";
import { faults } from "../../e2e/live/kit/stream.mjs";
import { KEY, OPEN_STREAMS } from "../../harness/node.mjs";
import { scenario, stage } from "../../harness/scenario.mjs";
import { joinToken } from "../../harness/token.mjs";
import { until } from "../../harness/wait.mjs";
import { Webhooks } from "../../harness/webhook.mjs";

const shared = stage({
  chromium: true,
  node: async (shared) => {
    shared.webhooks = await Webhooks.listen();
    return { env: { ...OPEN_STREAMS, STOA_WEBHOOK__URLS: shared.webhooks.url, STOA_WEBHOOK__API_KEY: KEY } };
  },
});

scenario("an egress is recorded, and back ends are told where the file is", shared, async ({ room, later }) => {
  const { node, webhooks, chromium } = shared;
  later(await chromium.join(node, room, "ana", { publish: ["camera", "microphone"] }));
  const video = { width: 640, height: 360 };
  const { id, stream } = await goLive(node, room, {
    recording: { names: "{inputName}_{number}" },
    screenshots: { everySeconds: 1 },
    video,
  });
  await growing(folderOf(node), room);
  const shot = await hears(webhooks, "screenshot_taken", ({ bypass }) => bypass === id);
  const [picture] = (await probeRecording(node, shot.name)).streams;
  assert.deepEqual([picture.codec_name, picture.width, picture.height], ["mjpeg", 640, 360]);
  const headers = { authorization: `Bearer ${await joinToken(room, "host", { roomRecord: true })}` };
  await fetch(`${node.http}/v1/rooms/${room}/egress`, { method: "DELETE", headers });
  const file = await hears(webhooks, "recording_finished", ({ bypass }) => bypass === id);
  assert.deepEqual([file.name, file.stream, file.room], [`${room}_1.mp4`, stream, room]);
  assert.equal(file.egressInfo.fileResults[0].filename, file.name);
  const ended = await until("the webhook egress_ended", () =>
    webhooks.of("egress_ended").find(({ egressInfo }) => egressInfo.egressId === id),
  );
  const [images] = ended.egressInfo.imageResults;
  assert.ok(
    images.imageCount >= 1n && shot.name.startsWith(images.filenamePrefix),
    `${images.imageCount} ${images.filenamePrefix}`,
  );
  const seen = await probeRecording(node, file.name);
  assert.deepEqual(
    seen.streams.map(({ codec_name }) => codec_name),
    ["h264", "aac"],
  );
  assert.deepEqual([...faults(seen.video, 0.1), ...faults(seen.audio, 0.05)], []);
});
