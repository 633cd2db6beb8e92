// Clients other than the JavaScript SDK in Chromium, by their signalling. No phone takes part.

import { strict as assert } from "node:assert";

import { Encryption_Type } from "@livekit/protocol";

import { NativeClient } from "../../harness/native-sdk.mjs";
import { OWN_ADDRESS } from "../../harness/node.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const SAFARI = "Mozilla/5.0 (Macintosh) AppleWebKit/605.1.15 (KHTML, like Gecko) Version/18.3 Safari/605.1.15";

const shared = stage({ chromium: true, node: { env: OWN_ADDRESS } });

for (const [sdk, declare] of [
  ["android", scenario],
  ["swift", extended],
]) {
  declare(
    `the backup codec of ${sdk} reaches a viewer that needs it, and one with a single connection`,
    shared,
    async ({ room, later }) => {
      const ana = later(await NativeClient.join(shared, room, "ana", { sdk }));
      const ben = later(await NativeClient.join(shared, room, "ben", { sdk: "swift", single: true }));
      const camera = await ana.publish({ codec: "vp9", backup: "vp8" });
      await ben.sees(camera);

      const cleo = later(await NativeClient.join(shared, room, "cleo", { sdk: "android", lacks: "VP9" }));
      await ana.publishBackup(camera, "vp8");
      await cleo.sees(camera);
      await ben.sees(camera);
    },
  );

  extended(`${sdk} publishes again in the sections that it has stopped`, shared, async ({ room, later }) => {
    const ana = later(await NativeClient.join(shared, room, "ana", { sdk }));
    const ben = later(await NativeClient.join(shared, room, "ben", { sdk }));
    for (let round = 0; round < 3; round += 1) {
      const camera = await ana.publish();
      await ben.sees(camera);
      await ana.unpublish(camera);
    }
  });
}

extended("React Native with a single connection finds the tracks that it receives", shared, async ({ room, later }) => {
  const ana = later(await NativeClient.join(shared, room, "ana", { sdk: "swift", single: true }));
  const ben = later(
    await NativeClient.join(shared, room, "ben", { sdk: "js", single: true, userAgent: "okhttp/4.12.0" }),
  );
  await ben.sees(await ana.publish());
});

extended("the Go SDK gets a track that changes its codec as a new one", shared, async ({ room, later }) => {
  const ana = later(await NativeClient.join(shared, room, "ana", { sdk: "swift" }));
  const ben = later(await NativeClient.join(shared, room, "ben", { sdk: "go" }));
  const camera = await ana.publish({ codec: "vp9", backup: "vp8" });
  await ben.sees(camera);

  later(await NativeClient.join(shared, room, "cleo", { sdk: "android", lacks: "VP9" }));
  await ana.publishBackup(camera, "vp8");
  await until("the track to come a second time", async () => (await ben.sectionsOf(camera)).length === 2);
  await ben.sees(camera);
});

extended("only Safari gets each encrypted track in a section of its own", shared, async ({ room, later }) => {
  const ana = later(await NativeClient.join(shared, room, "ana", { sdk: "swift" }));
  const safari = later(await NativeClient.join(shared, room, "ben", { sdk: "js", userAgent: SAFARI }));
  const other = later(await NativeClient.join(shared, room, "cleo", { sdk: "android" }));

  const sections = { safari: new Set(), other: new Set() };
  for (let round = 0; round < 2; round += 1) {
    // The frames are plain, so that their arrival shows.
    const camera = await ana.publish({ encryption: Encryption_Type.GCM });
    for (const [name, viewer] of Object.entries({ safari, other })) {
      await viewer.sees(camera);
      sections[name].add((await viewer.sectionsOf(camera))[0]);
    }
    await ana.unpublish(camera);
  }
  assert.deepEqual([sections.safari.size, sections.other.size], [2, 1]);
});
