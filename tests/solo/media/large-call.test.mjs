// A browser in a call whose session descriptions are several hundred kilobytes long.

import assert from "node:assert/strict";

import { Load } from "../../e2e/load/loadgen.mjs";
import { extended, scenario, stage } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

const CAMERAS = 100;
const ARRIVAL_MS = 120_000;

const shared = stage({ chromium: true });

async function getsEveryTrack({ room, later }, single) {
  const { node, chromium } = shared;
  const people = ["--publishers", `${CAMERAS}`, "--subscribers", "0", "--ramp", "3"];
  const load = later(new Load(node, room, [...people, "--audio", "--video", "180p", "--kbps", "20"]));
  await until("the publishers to arrive", () => load.log.some((line) => line.includes("measuring")), ARRIVAL_MS);

  // Playing all tracks would take more processors than a test has.
  const ana = later(await chromium.join(node, `${room}-1`, "ana", { single, adaptive: true, plays: false }));
  const subscribed = async () => (await ana.events("trackSubscribed")).length === 2 * CAMERAS;
  await until("every track to be subscribed", subscribed, ARRIVAL_MS);
  for (const trouble of ["reconnecting", "signalReconnecting", "disconnected"]) {
    assert.deepEqual(await ana.events(trouble), []);
  }
}

scenario(
  "Chromium stays in a call of 100 cameras and gets every track",
  shared,
  (tools) => getsEveryTrack(tools, true),
  {
    timeoutMs: 2 * ARRIVAL_MS,
  },
);

extended("it does so with two peer connections too", shared, (tools) => getsEveryTrack(tools, false), {
  timeoutMs: 2 * ARRIVAL_MS,
});
