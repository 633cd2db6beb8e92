// Tests of leaving a meeting that has breakout rooms.

import assert from "node:assert/strict";
import { test } from "node:test";
import { breakoutLeaveWarning } from "../admission/leave_warning";

test("the last person of a room is told which whiteboards end with the meeting", () => {
  assert.match(breakoutLeaveWarning("class", [{ isAgent: true }]) ?? "", /of all its rooms/);
  assert.match(breakoutLeaveWarning(`stoa-room-${"0".repeat(32)}`, []) ?? "", /of its breakout rooms/);
  assert.equal(breakoutLeaveWarning("class", [{ isAgent: false }]), undefined);
});
