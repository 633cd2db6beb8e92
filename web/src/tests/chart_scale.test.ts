// Tests of the ticks on the axes of the console's charts.

import assert from "node:assert/strict";
import { test } from "node:test";
import { HOUR_MS } from "../console/kit/range";
import { timeTicks, valueTicks } from "../console/kit/scale";

test("a value axis goes from zero in round steps to the first tick that holds the peak", () => {
  assert.deepEqual(valueTicks(0), [0, 1]);
  assert.deepEqual(valueTicks(3), [0, 1, 2, 3]);
  assert.deepEqual(valueTicks(9), [0, 5, 10]);
  assert.deepEqual(valueTicks(870), [0, 250, 500, 750, 1_000]);
  assert.deepEqual(valueTicks(0.3, { stepMin: 0.1 }), [0, 0.1, 0.2, 0.3]);
  assert.deepEqual(
    valueTicks(150 * 2 ** 20, { isBinary: true }).map((tick) => tick / 2 ** 20),
    [0, 64, 128, 192],
  );
});

test("a disk at 75 % has room above it, and a CPU may pass its first core", () => {
  assert.deepEqual(valueTicks(75, { topMin: 100 }), [0, 25, 50, 75, 100]);
  assert.deepEqual(valueTicks(130, { topMin: 100 }), [0, 50, 100, 150]);
});

test("no peak leaves its axis, and no count gets half a tick or more than five", () => {
  for (let peak = 0.001; peak < 1e12; peak *= 1.07) {
    const ticks = valueTicks(peak);
    assert.ok(Math.max(...ticks) >= peak && ticks.length <= 5 && ticks.every(Number.isInteger), `${peak}: ${ticks}`);
  }
});

test("times are round on the reader's clock", () => {
  const ticks = (from: string, to: string, offsetMs: number) =>
    timeTicks(Date.parse(`2027-01-${from}Z`), Date.parse(`2027-01-${to}Z`), offsetMs).times.map((at) =>
      new Date(at + offsetMs).toISOString().slice(8, 19),
    );

  assert.deepEqual(ticks("04T09:07", "04T10:07", 0), ["04T09:15:00", "04T09:30:00", "04T09:45:00", "04T10:00:00"]);
  assert.deepEqual(ticks("04T09:07:02", "04T09:07:29", 0), ["04T09:07:10", "04T09:07:20"]);
  assert.deepEqual(ticks("04T09:07", "04T21:07", 5.5 * HOUR_MS).slice(0, 2), ["04T15:00:00", "04T18:00:00"]);
  assert.deepEqual(ticks("04T09:07", "07T09:07", -8 * HOUR_MS), ["05T00:00:00", "06T00:00:00", "07T00:00:00"]);
  assert.deepEqual(ticks("04T09:07", "04T09:07", 0), ["04T09:07:00"]);
});
