import { strict as assert } from "node:assert";
import { test } from "node:test";
import { namedInvite } from "../core/options";
import { forgetLink, keepLink, keptLink } from "../join/kept_links";

test("an invite link in a message keeps its token and the devices that are off, and does not join by itself", () => {
  const here = "https://chat.example";
  assert.equal(
    namedInvite(`${here}/?room=a&join=1&mic=0#token=x.y.z`, here, "Bo"),
    `${here}/?room=a&name=Bo&mic=0#token=x.y.z`,
  );
});

test("a browser keeps a room's newest guests' link until it expires or is forgotten, and no other token", (context) => {
  const stored = new Map<string, string>();
  const value = { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) };
  Object.defineProperty(globalThis, "localStorage", { value });
  let nowMs = 0;
  context.mock.method(Date, "now", () => nowMs);
  const token = (room: string, inviteLink?: string, exp = 60) =>
    `x.${btoa(JSON.stringify({ video: { room }, inviteLink, exp }))}.z`;

  keepLink(token("a", "host"));
  keepLink(token("a"));
  assert.equal(stored.size, 0);

  for (const link of [token("a", "guest", 30), token("a", "guest"), token("b", "guest")]) keepLink(link);
  forgetLink("b");
  assert.deepEqual(["a", "b"].map(keptLink), [token("a", "guest"), undefined]);

  nowMs = 60_000;
  assert.equal(keptLink("a"), undefined);
});
