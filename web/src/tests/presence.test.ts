// Tests of the status that a browser keeps.

import assert from "node:assert/strict";
import { test } from "node:test";
import type { Client } from "@stoa/im";
import { choosePresence, keptPresence, type Presence } from "../messages/presence";

test("a kept status is restored for who chose it, and not for the browser's next user", async () => {
  const items = new Map<string, string>();
  Object.defineProperty(globalThis, "localStorage", {
    value: { getItem: items.get.bind(items), setItem: items.set.bind(items) },
  });
  const client = { user: "pupil", announcePresence: async () => {} } as unknown as Client;
  const chosen: Presence = { status: "STATUS_AWAY", text: "At the doctor's" };

  await choosePresence(client, chosen);
  assert.deepEqual(keptPresence("pupil"), chosen);
  assert.deepEqual(keptPresence("teacher"), { status: "STATUS_ONLINE", text: "" });
});
