// Tests of gifts in live chats: runs of taps, and pushes that cross a response.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Events } from "../src/events";
import type { LiveGifts as News } from "../src/schema/gifts";
import { LiveGifts } from "../src/state/live_gifts";
import type { Requester } from "../src/wire";

/** Gifts whose requests wait in `asked` for their answers. */
function listening(): { gifts: LiveGifts; asked: ((answer: News) => void)[] } {
  const asked: ((answer: News) => void)[] = [];
  const request = (() => new Promise<News>((answer) => asked.push(answer))) as unknown as Requester;
  return { asked, gifts: new LiveGifts({ request, events: new Events() }) };
}

test("a run of taps is one gift, and news of an envelope leaves the ranking", () => {
  const { gifts } = listening();
  gifts.saw("show", { gifts: [{ id: "run", count: 2 }], ranking: { value: "2" } });
  gifts.saw("show", { gifts: [{ id: "run", count: 5 }], ranking: { value: "5" } });
  gifts.saw("show", { envelopes: [{ id: "red" }] });

  assert.deepEqual(gifts.of("show").gifts, [{ id: "run", count: 5 }]);
  assert.deepEqual(gifts.of("show").ranking, { value: "5" });
});

test("loading drops what has ended unseen, and does not open again what ended during the request", async () => {
  const { gifts, asked } = listening();
  gifts.saw("show", { envelopes: [{ id: "missed", state: "RED_ENVELOPE_STATE_OPEN" }] });
  const loaded = gifts.load("show");
  gifts.saw("show", { envelopes: [{ id: "red", state: "RED_ENVELOPE_STATE_EMPTY" }] });
  asked[0]?.({ envelopes: [{ id: "red", state: "RED_ENVELOPE_STATE_OPEN" }], ranking: { value: "9" } });

  const board = await loaded;
  assert.deepEqual([...board.envelopes.values()], [{ id: "red", state: "RED_ENVELOPE_STATE_EMPTY" }]);
  assert.deepEqual(board.ranking, { value: "9" });
});

test("only a chat whose gifts were loaded asks again when it is joined again", () => {
  const { gifts, asked } = listening();
  void gifts.joined("show");
  assert.equal(asked.length, 0);

  void gifts.load("show");
  void gifts.joined("show");
  assert.equal(asked.length, 2);
});
