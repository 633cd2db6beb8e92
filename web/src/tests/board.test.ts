// The whiteboard's replica against a server that the test plays, its undo history, and drafts of strangers.

import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate as settled } from "node:timers/promises";
import { readDraft } from "../board/drafts";
import { draw, move, UndoHistory } from "../board/edits";
import type { BoardElement, BoardState } from "../board/model";
import { type Edit, Replica } from "../board/replica";
import { Refusal } from "../core/api";

const board = { page: "1", pages: [{ id: "1" }] };

function element(id: string, page = "1"): BoardElement {
  return { page, id, shape: { kind: "pen", color: "#000000", size: 4, points: [1, 2] } };
}

function moved(id: string): BoardElement {
  return { ...element(id), shape: { ...element(id).shape, points: [50, 60] } };
}

/** A replica whose requests wait until the test answers them. */
function replicaWithServer() {
  const reads: ((state: BoardState) => void)[] = [];
  const sends: { edit: Edit; acknowledge: (version: number) => void; fail: (error: unknown) => void }[] = [];
  const refusals: unknown[] = [];
  const replica = new Replica({
    read: () => new Promise((resolve) => reads.push(resolve)),
    send: (edit) => new Promise((acknowledge, fail) => sends.push({ edit, acknowledge, fail })),
    changed: () => {},
    refused: (error) => refusals.push(error),
  });
  return { replica, reads, sends, refusals, ids: () => [...replica.content.elements.values()].map(({ id }) => id) };
}

test("one's own stroke shows at once, and then takes its place in the server's order", async (context) => {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  const { replica, sends, ids } = replicaWithServer();
  replica.edit(draw(element("own")));
  replica.receive({ version: 1, drawn: element("before") });
  assert.deepEqual(ids(), ["before", "own"]);

  sends[0]?.acknowledge(2);
  await settled();
  replica.receive({ version: 2, drawn: element("own") });
  replica.receive({ version: 3, drawn: element("after") });
  assert.deepEqual(ids(), ["before", "own", "after"]);
  replica.receive({ version: 4, cleared: { page: "1" } });
  assert.deepEqual(ids(), []);
});

test("a gap has the board read again, and what is announced meanwhile is kept", async () => {
  const { replica, reads, ids } = replicaWithServer();
  replica.receive({ version: 2, drawn: element("b") });
  replica.receive({ version: 3, drawn: element("c") });
  reads[0]?.({ version: 2, board, elements: [element("a"), element("b")] });
  await settled();
  assert.deepEqual(ids(), ["a", "b", "c"]);
  assert.equal(reads.length, 1);
});

test("an edit is sent again after an outage, and taken back after a refusal", async (context) => {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  const { replica, sends, refusals, ids } = replicaWithServer();
  replica.edit(draw(element("a")));
  sends[0]?.fail(new Refusal(0, undefined, "no node", ""));
  await settled();
  context.mock.timers.tick(1_000);
  await settled();
  assert.deepEqual([sends.length, ids(), refusals.length], [2, ["a"], 0]);

  sends[1]?.fail(new Refusal(403, "2005", "restricted", ""));
  await settled();
  assert.deepEqual([ids(), refusals.length], [[], 1]);
});

test("a read that stays refused is reported once", async (context) => {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  const refusals: unknown[] = [];
  const refuse = () => Promise.reject(new Refusal(401, "1005", "expired", ""));
  const replica = new Replica({
    read: refuse,
    send: refuse,
    changed: () => {},
    refused: (error) => refusals.push(error),
  });
  void replica.reload();

  for (let round = 0; round < 6; round += 1) {
    await settled();
    context.mock.timers.tick(30_000);
  }
  replica.close();
  assert.equal(refusals.length, 1);
});

test("undo and redo keep to their page", () => {
  const edits: Edit[] = [];
  const history = new UndoHistory((edit) => edits.push(edit));
  history.record({ page: "1", drawn: [element("a")], erased: [] });
  history.record({ page: "2", drawn: [element("b", "2")], erased: [] });
  history.undo("1");
  history.undo("1");
  history.redo("2");
  history.redo("1");
  assert.deepEqual(
    edits.map(({ method, path }) => `${method} ${path}`),
    ["DELETE /pages/1/elements/a", "PUT /pages/1/elements/a"],
  );
});

test("a move is undone and redone by one request", () => {
  const edits: Edit[] = [];
  const history = new UndoHistory((edit) => edits.push(edit));
  history.record({ page: "1", drawn: [moved("a")], erased: [element("a")] });
  history.undo("1");
  history.redo("1");
  assert.deepEqual(edits, [move(element("a")), move(moved("a"))]);
});

test("a move that waited out an outage is dropped if its element was erased meanwhile", async (context) => {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  const { replica, reads, sends, ids } = replicaWithServer();
  replica.receive({ version: 1, drawn: element("a") });
  replica.receive({ version: 2, drawn: element("b") });
  replica.edit(move(moved("a")));
  replica.edit(move(moved("b")));
  sends[0]?.fail(new Refusal(0, undefined, "no node", ""));
  await settled();
  context.mock.timers.tick(1_000);
  await settled();

  reads[0]?.({ version: 3, board, elements: [element("b")] });
  await settled();
  assert.deepEqual([ids(), sends.slice(1).map(({ edit }) => edit.preview)], [["b"], [{ drawn: moved("b") }]]);
});

test("when a clear overtakes moves, the one on its way is erased and the others are dropped", async (context) => {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  const { replica, sends, ids } = replicaWithServer();
  replica.receive({ version: 1, drawn: element("a") });
  replica.receive({ version: 2, drawn: element("b") });
  replica.edit(move(moved("a")));
  replica.edit(move(moved("b")));
  replica.receive({ version: 3, cleared: { page: "1" } });
  assert.deepEqual(ids(), []);

  sends[0]?.acknowledge(4);
  await settled();
  replica.receive({ version: 4, drawn: { ...moved("a"), order: 4 } });
  assert.deepEqual([ids(), sends.slice(1).map(({ edit }) => edit.path)], [[], ["/pages/1/elements/a"]]);
  assert.equal(sends[1]?.edit.method, "DELETE");
});

test("a move that changes nothing erases nothing, though its version is that of its element", async (context) => {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  const { replica, sends, ids } = replicaWithServer();
  replica.edit(draw(element("a")));
  replica.edit(move(element("a")));
  for (const index of [0, 1]) {
    sends[index]?.acknowledge(1);
    await settled();
  }
  replica.receive({ version: 1, drawn: { ...element("a"), order: 1 } });
  assert.deepEqual([ids(), sends.length], [["a"], 2]);
});

test("a draft is shown only if the server would take its shape", () => {
  const read = (draft: unknown) => readDraft(new TextEncoder().encode(JSON.stringify(draft)));
  const good = element("a");
  assert.deepEqual(read(good), good);
  for (const wrong of [
    { kind: "text" },
    { kind: "line" },
    { color: "url(x)" },
    { size: 1e9 },
    { points: [1] },
    { points: [1, 1e9] },
    { points: "12" },
  ]) {
    assert.equal(read({ ...good, shape: { ...good.shape, ...wrong } }), undefined, JSON.stringify(wrong));
  }
  assert.equal(read(null), undefined);
});
