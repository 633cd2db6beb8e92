// Tests of filling breakout rooms, and of leaving a meeting that has them.

import assert from "node:assert/strict";
import { test } from "node:test";
import { deal } from "../admission/dealing";
import { breakoutLeaveWarning } from "../admission/leave_warning";

test("the last person of a room is told which whiteboards end with the meeting", () => {
  assert.match(breakoutLeaveWarning("class", [{ isAgent: true }]) ?? "", /of all its rooms/);
  assert.match(breakoutLeaveWarning(`stoa-room-${"0".repeat(32)}`, []) ?? "", /of its breakout rooms/);
  assert.equal(breakoutLeaveWarning("class", [{ isAgent: false }]), undefined);
});

test("the rest of a deal that broke off fills the rooms evenly", () => {
  const people = (...identities: string[]) => identities.map((identity) => ({ identity }));
  const rooms = [{ room: "red", participants: people("ada") }, { room: "blue" }];
  assert.deepEqual(deal(people("bob", "eve", "kim"), rooms), [
    ["bob", "blue"],
    ["eve", "red"],
    ["kim", "blue"],
  ]);
});
