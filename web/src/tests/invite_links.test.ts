import { strict as assert } from "node:assert";
import { test } from "node:test";
import { DAY_S, lifetimesWithin } from "../admission/lifetimes";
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

test("a host is offered no lifetime beyond their own access", () => {
  const offered = (remainingS: number) => lifetimesWithin(remainingS).map(({ seconds }) => seconds);
  assert.deepEqual(offered(600), [600]);
  assert.deepEqual(offered(DAY_S - 20), [3_600, DAY_S]);
  assert.deepEqual(offered(2 * DAY_S), [3_600, DAY_S, 2 * DAY_S]);
  assert.deepEqual(offered(31 * DAY_S), [3_600, DAY_S, 7 * DAY_S, 30 * DAY_S]);
});
