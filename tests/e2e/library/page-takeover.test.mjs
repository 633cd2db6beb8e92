// A page recording outlives its browser and its node.

import { strict as assert } from "node:assert";
import { existsSync } from "node:fs";

import { Cluster } from "../../harness/cluster.mjs";
import { EAGER, LibraryClient } from "../../harness/library.mjs";
import { Site, descendants, isRunning, readClock, recordingIs } from "../../harness/pages.mjs";
import { scenario } from "../../harness/scenario.mjs";
import { until } from "../../harness/wait.mjs";

scenario("a browser that dies comes back, and after kill -9 of the node another adds to the same asset", {}, async ({ later }) => {
  const site = later(await Site.start({ script: "fetch('/shown')" }));
  const env = { ...EAGER, STOA_LIBRARY__PRIVATE_NETWORKS: "true", STOA_MEDIA__PAGES__PIECE_S: "1", STOA_MEDIA__PAGES__LOAD_TIMEOUT_S: "170" };
  const cluster = later(await Cluster.start(3, (id) => ({ env: { ...env, STOA_MEDIA__PAGES__ENABLED: `${id !== 1}` } })));
  // The first node runs no browsers, and passes every request on.
  const library = new LibraryClient(cluster.nodes.get(1));
  const request = { url: `${site.url}/clock`, width: 320, height: 180, frameRate: 5, keyFrameInterval: 1, maxDuration: 200 };
  const { id } = await until("the recording to be accepted", () => library.ask("POST", "/v1/pages", request, { "idempotency-key": "clock" }));

  /** Waits until two more pieces are stored after the page was loaded once more. */
  const goesOn = async (loads) => {
    await until(`load ${loads}`, () => site.of("/shown").length >= loads, 180_000);
    let page = await recordingIs(library, id, "to run", ({ state }) => state === "recording");
    for (const _ of [1, 2]) page = await recordingIs(library, id, "to store a piece", ({ bytes }) => bytes > page.bytes);
    return page;
  };
  const first = await goesOn(1);
  const node = cluster.nodes.get(first.node);
  const browser = descendants(node.pid).find(({ command }) => command.includes("--remote-debugging-pipe") && !command.includes("--type="));
  process.kill(browser.pid, "SIGKILL");
  const second = await goesOn(2);

  const doomed = cluster.nodes.get(second.node);
  const programs = descendants(doomed.pid);
  const folders = programs.flatMap(({ command }) => /\S+\/stoa-page-[0-9a-f]+/.exec(command.replaceAll(/[="]/g, " ")) ?? []);
  assert.ok(folders.some(existsSync));
  await doomed.end("SIGKILL");
  await until("its programs and their folder to be gone", () => !programs.some(isRunning) && !folders.some(existsSync));
  assert.notEqual((await goesOn(3)).node, second.node);
  await until("the stop to be accepted", () => library.ask("POST", `/v1/pages/${id}/stop`));

  const done = await recordingIs(library, id, "to be done", ({ state }) => state === "done");
  assert.equal(done.asset, first.asset);
  const { frames, longestStep } = await readClock(library.url((await library.play(done.asset)).mp4));
  const loads = frames.filter((frame) => frame.isPage).map((frame) => frame.load);
  assert.deepEqual(loads, loads.toSorted());
  assert.ok(new Set(loads).size >= 3 && longestStep.video < 0.4, JSON.stringify({ loads, longestStep }));
});
