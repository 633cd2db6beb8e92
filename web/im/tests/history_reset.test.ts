// Tests of a reset of the history that comes between the reading of a page and its showing.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Client } from "../src/client";
import { words } from "../src/state/log";
import { MemoryStore } from "../src/store/store";
import { CHAT, Server, text } from "./server";
import { showEnd } from "./windows";

const shown = (client: Client): string[] => client.conversation(CHAT).timeline().map(words);

/** Makes the store's reads wait until the returned function is called. */
function holdReads(store: MemoryStore): () => void {
  const get = store.get.bind(store);
  let release = (): void => {};
  const released = new Promise<void>((resolve) => {
    release = resolve;
  });
  store.get = (key) => released.then(() => get(key));
  return release;
}

test("a page that arrives together with the first sync is there after a restart offline", async () => {
  const server = new Server();
  const store = new MemoryStore();
  const message = server.say("are you there?");
  server.responses.set("sync", undefined).set("pull", undefined);
  const client = await server.open({ store });
  void showEnd(client, CHAT);
  await server.run();

  // `ws` hands over all frames of one read before any promise goes on.
  server.responses.clear();
  server.host.socketNow.answer("sync", { synced: { reset: true, heads: "h" } });
  server.host.socketNow.answer("pull", { messages: { messages: [message], head: 1 } });
  await server.run();
  assert.deepEqual(shown(client), ["are you there?"]);

  await client.close();
  server.cut();
  const restarted = await server.open({ store });
  void showEnd(restarted, CHAT);
  await server.run();
  assert.deepEqual(shown(restarted), ["are you there?"]);
});

for (const [place, at] of [
  ["the end", undefined],
  ["a message", 1],
] as const) {
  test(`a window at ${place} does not show a stored page that a reset has dropped while it was read`, async () => {
    const server = new Server();
    const store = new MemoryStore();
    const client = await server.open({ store });
    const message = server.say("lost in the restore");
    await server.run();

    server.cut();
    message.content = text("said after the restore");
    server.wasRestored = true;
    const release = holdReads(store);
    const window = client.openTimeline(CHAT, { at });

    // The store responds after the reset, and before the new list.
    server.responses.set("conversationList", undefined);
    await server.heal(client);
    release();
    await server.run();
    assert.deepEqual(window.messages.map(words), ["said after the restore"]);
  });
}
