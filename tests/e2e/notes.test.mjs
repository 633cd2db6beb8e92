// Pinned notes: over REST, in the call, by webhook and on the console.

import { strict as assert } from "node:assert";

import { ok, rest } from "../harness/chat.mjs";
import { openConsole } from "../harness/console.mjs";
import { KEY } from "../harness/node.mjs";
import { scenario, stage } from "../harness/scenario.mjs";
import { adminToken, joinToken } from "../harness/token.mjs";
import { until } from "../harness/wait.mjs";
import { Webhooks } from "../harness/webhook.mjs";

const shared = stage({
  chromium: true,
  node: async (shared) => {
    shared.webhooks = await Webhooks.listen();
    return { config: `[webhook]\nurls = ["${shared.webhooks.url}"]\napi_key = "${KEY}"\n` };
  },
});

const TEXT = "1. Budget <b>2027</b> — 予算";

const webhook = (name) =>
  until(`the webhook ${name}`, () => shared.webhooks.raw.map(({ body }) => JSON.parse(body)).find(({ event }) => event === name));

scenario("a pinned note reaches the call and the back end, survives a crash, and is unpinned on the console", shared, async ({ room, later }) => {
  const { node, chromium } = shared;
  const [admin, member] = [await adminToken(room), await joinToken(room, "ben")];
  const notes = `/rooms/${room}/notes`;
  const pin = (token, body) => rest(node, "PUT", `${notes}/agenda`, { token, body });
  assert.equal((await pin(admin, { text: TEXT })).status, 404, "the room is not open");
  const ana = later(await chromium.join(node, room, "ana"));
  assert.equal((await pin(member, { text: TEXT })).body.name, "GrantMissing");
  assert.equal((await pin(admin, { txet: TEXT })).status, 400);
  assert.equal((await rest(node, "GET", notes, { token: await joinToken("other", "ben") })).body.name, "WrongRoom");

  const { body: note } = await pin(admin, { text: TEXT });
  assert.deepEqual([note.id, note.text, note.author], ["agenda", TEXT, "backend"]);
  const message = await ana.event("dataReceived");
  assert.deepEqual([message.topic, JSON.parse(message.text).text], ["stoa.note_pinned", TEXT]);
  const pinned = await webhook("note_pinned");
  assert.deepEqual([pinned.room.name, pinned.note.text], [room, TEXT]);

  await node.killAndStartAgain();
  assert.deepEqual(await ok(node, "GET", notes, { token: member }), { notes: [note] });

  const page = later(await openConsole(chromium, node));
  const row = 'table[aria-label="Pinned notes"] tr[data-key="agenda"]';
  await page.locator("nav ::-p-text(Rooms)").click();
  await page.locator(`button[aria-label="Open ${room}"]`).click();
  assert.ok((await page.locator(row).map((element) => element.textContent).wait()).includes(TEXT));
  await page.locator(`${row} button`).click();
  await page.locator(`${row} button.sure`).click();
  assert.equal((await webhook("note_unpinned")).note.id, "agenda");
  assert.deepEqual((await ok(node, "GET", notes, { token: member })).notes ?? [], []);
  assert.deepEqual(shared.webhooks.refused, []);
});
