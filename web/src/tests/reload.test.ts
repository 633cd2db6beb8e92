import { strict as assert } from "node:assert";
import { test } from "node:test";
import { isInPlayback, isInUse } from "../core/reload/page";
import { ANSWERS_NEEDED, ASK_EVERY_MS, CONFIRM_EVERY_MS, isNewer, UpgradeWatcher } from "../core/reload/watcher";

/** A page of 0.6.0 whose nodes answer in turns. `claimed` is its tab's storage. */
function pageBehind(nodes: (string | undefined)[], claimed = new Set<string>()) {
  const page = { isSafe: true, requests: 0, reloads: 0, onRequest: () => {} };
  const watcher = new UpgradeWatcher({
    version: "0.6.0",
    serverVersion: async () => {
      page.onRequest();
      return nodes[page.requests++ % nodes.length];
    },
    isSafe: () => page.isSafe,
    claim: (version) => !claimed.has(version) && Boolean(claimed.add(version)),
    reload: () => void page.reloads++,
  });
  const look = async (times: number): Promise<number[]> => {
    const pauses = [];
    for (let turn = 0; turn < times; turn += 1) pauses.push(await watcher.look());
    return pauses;
  };
  return { page, look };
}

test("a page reloads once its server has kept answering with a newer version", async () => {
  const { page, look } = pageBehind(["0.7.0"]);
  assert.deepEqual(new Set(await look(ANSWERS_NEEDED - 1)), new Set([CONFIRM_EVERY_MS]));
  assert.equal(page.reloads, 0);

  await look(1);
  assert.equal(page.reloads, 1);
});

test("a page stays, and asks seldom, if its server is the same, older, silent or unintelligible", async () => {
  for (const version of ["0.6.0", "0.5.0", "0.6.0-rc.1", undefined, "<html>"]) {
    const { page, look } = pageBehind([version]);
    assert.deepEqual([new Set(await look(30)), page.reloads], [new Set([ASK_EVERY_MS]), 0], version);
  }
});

test("a page stays while the nodes of a rolling upgrade answer in turns", async () => {
  for (const other of ["0.6.0", "0.6.1", undefined]) {
    const nodes = ["0.7.0", "0.7.0", other];
    const { page, look } = pageBehind(nodes);
    await look(60);
    assert.equal(page.reloads, 0);

    nodes.fill("0.7.0");
    await look(ANSWERS_NEEDED);
    assert.equal(page.reloads, 1);
  }
});

test("a tab that a cache has given the old page again does not reload again for that version", async () => {
  const claimed = new Set(["0.7.0"]);
  const nodes = ["0.7.0"];
  const { page, look } = pageBehind(nodes, claimed);
  assert.deepEqual([(await look(30)).at(-1), page.reloads], [ASK_EVERY_MS, 0]);

  nodes.fill("0.7.1");
  await look(30);
  assert.equal(page.reloads, 1);
});

test("a busy page asks nothing, and one that gets busy during the last request stays", async () => {
  const { page, look } = pageBehind(["0.7.0"]);
  page.isSafe = false;
  await look(30);
  assert.equal(page.requests, 0);

  page.isSafe = true;
  await look(ANSWERS_NEEDED - 1);
  page.onRequest = () => {
    page.isSafe = false;
  };
  await look(1);
  assert.equal(page.reloads, 0);
});

test("versions are ordered by their numbers, and a release follows its candidates", () => {
  const versions = ["0.6.0", "0.6.2", "0.6.10", "0.10.0", "1.0.0-rc.2", "1.0.0-rc.10", "1.0.0"];
  for (const [index, version] of versions.entries()) {
    assert.deepEqual(
      versions.filter((other) => isNewer(version, other)),
      versions.slice(0, index),
    );
  }
});

test("a video is in playback from its start to its end, also while it is paused", () => {
  const states = [
    { paused: false, ended: false, currentTime: 0, readyState: 0 },
    { paused: false, ended: false, currentTime: 0, readyState: 4 },
    { paused: true, ended: false, currentTime: 5 },
    { paused: true, ended: true, currentTime: 9 },
  ];
  assert.deepEqual((states as HTMLMediaElement[]).map(isInPlayback), [false, true, true, false]);
});

test("a page is in use with an open dialog, with playback, and with a frame or a shadow root, which may hide either", () => {
  const showing = (element: object) => isInUse({ shadowRoot: null, ...element } as Element);

  assert.equal(showing({ localName: "dialog", open: false }), false);
  assert.equal(showing({ localName: "details", open: true }), false);
  assert.equal(showing({ localName: "video", paused: true, currentTime: 0 }), false);

  assert.equal(showing({ localName: "dialog", open: true }), true);
  assert.equal(showing({ localName: "video", currentTime: 5 }), true);
  assert.equal(showing({ localName: "audio", currentTime: 5 }), true);
  assert.equal(showing({ localName: "iframe" }), true, "a frame");
  assert.equal(showing({ localName: "stoa-player", shadowRoot: {} }), true, "a shadow root");
});
