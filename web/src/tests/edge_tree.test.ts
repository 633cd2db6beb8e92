// Tests of the console's tree of edges.

import { strict as assert } from "node:assert";
import { test } from "node:test";
import { type Edge, edgeTree } from "../console/live/edge_tree";

const edge = (id: string, more: Partial<Edge> = {}): Edge => ({
  id,
  name: `edge-${id}`,
  version: "",
  node: 1,
  tier: 1,
  draining: false,
  streams: 1,
  viewers: 1,
  ...more,
});

test("an edge stands below its upstream, whose total has its viewers", () => {
  const rows = edgeTree([
    edge("1", { tier: 3, upstream: "20", viewers: 5 }),
    edge("10"),
    edge("20", { tier: 2, upstream: "9" }),
    edge("9"),
  ]);
  assert.deepEqual(
    rows.map(({ id, depth, upstreamName, totalViewers }) => [id, depth, upstreamName, totalViewers]),
    [
      ["9", 0, undefined, 7],
      ["20", 1, "edge-9", 6],
      ["1", 2, "edge-20", 5],
      ["10", 0, undefined, 1],
    ],
  );
});

test("an edge is listed once, although it is reported twice, in a circle or without its upstream", () => {
  const circle = [edge("b", { tier: 2, upstream: "c" }), edge("c", { tier: 2, upstream: "b" })];
  const rows = edgeTree([edge("a"), edge("a", { node: 2 }), ...circle, edge("d", { tier: 2, upstream: "gone" })]);
  assert.deepEqual(
    rows.map(({ id }) => id),
    ["a", "b", "c", "d"],
  );
});
