// The whiteboard's geometry: the part of a page that is in sight, moving drawings, and the PDF file that it writes.

import assert from "node:assert/strict";
import { test } from "node:test";
import { Arrivals } from "../board/arrivals";
import { boundsOf, extentOf, paperOf, shifted, shiftOnPage, WHOLE_PAGE } from "../board/geometry";
import type { Board, BoardElement, PageView } from "../board/model";
import { pdfOf } from "../board/pdf_writer";
import { isFromMainRoom, openingPage, pagesInReach, positionOf } from "../board/sections";
import { SharedView } from "../board/shared_view";
import { type Fit, Viewport } from "../board/viewport";
import { type Area, stageLayout } from "../call/layout";

/** 600 by 900 units, from x = 500 on. */
const UPRIGHT = { width: 2_000, height: 3_000 };
const LAPTOP = { width: 1_200, height: 600 };

function viewportOf(slide: Area | undefined, fit?: Fit): Viewport {
  const paper = paperOf(slide);
  return Object.assign(new Viewport(fit), { box: LAPTOP, paper, extent: paper });
}

function assertNear(actual: object, expected: Record<string, number>): void {
  for (const [key, value] of Object.entries(expected)) {
    const found = (actual as Record<string, number>)[key] ?? Number.NaN;
    assert.ok(Math.abs(found - value) < 1e-6, `${key} is ${found}, not ${value}`);
  }
}

test("an upright slide opens at its top in the full width, and any other page whole", () => {
  assertNear(viewportOf(UPRIGHT).visible, { x: 500, y: 0, width: 600, height: 300 });
  assertNear(viewportOf(undefined).visible, { ...WHOLE_PAGE });
  assertNear(viewportOf(UPRIGHT, "page").visible, { ...WHOLE_PAGE });
});

test("zooming keeps the point under the pointer, also at the limit", () => {
  const viewport = viewportOf(UPRIGHT);
  const pointer = { x: 300, y: 450 };
  const held = viewport.toPage(pointer);
  for (const factor of [1.5, 1_000, 2, 0.5]) {
    viewport.zoomBy(factor, pointer);
    assertNear(viewport.toPage(pointer), { ...held });
    assertNear(viewport.toBox(held), pointer);
  }
  assert.equal(viewport.scale, 3);

  viewport.zoomBy(0.001);
  assertNear(viewport.visible, { ...WHOLE_PAGE });
  assert.deepEqual([viewport.canZoom(0.5), viewport.canZoom(2)], [false, true]);
});

test("scrolling ends at the paper's edges, and turns back at once", () => {
  const viewport = viewportOf(UPRIGHT);
  viewport.scrollBy({ x: 5_000, y: 5_000 });
  assertNear(viewport.visible, { x: 500, y: 600 });
  viewport.scrollBy({ x: 0, y: -100 });
  assertNear(viewport.visible, { x: 500, y: 550 });
  assert.equal(viewport.fit, "width");

  viewport.reveal({ x: 800, y: 100 });
  assertNear(viewport.visible, { y: 100 });
  viewport.zoomBy(2);
  viewport.reset();
  assertNear(viewport.visible, { x: 500, y: 0, width: 600 });
});

test("a follower sees all that the host sees, and a phone leaves out the margins", () => {
  const sight = { x: 500, y: 600, width: 600, height: 300 };
  const short = Object.assign(viewportOf(UPRIGHT), { box: { width: 1_200, height: 300 } });
  short.show(sight);
  assertNear(short.visible, { y: 600, height: 300 });
  assert.equal(short.hasMoved, false);

  const printArea = { x: 560, y: 0, width: 400, height: 900 };
  const phone = Object.assign(viewportOf(UPRIGHT), { box: { width: 400, height: 450 }, printArea });
  assertNear(phone.visible, { x: 560, y: 0, width: 400 });
  phone.show(sight);
  assertNear(phone.visible, { x: 560, y: 450, width: 400, height: 450 });
  phone.show(phone.paper);
  assertNear(phone.visible, { x: 560, y: 0, width: 400 });

  phone.scrollBy({ x: 0, y: -50 });
  assert.equal(phone.hasMoved, false, "the top edge has held it");
  phone.scrollBy({ x: 0, y: 50 });
  assert.equal(phone.hasMoved, true);
});

test("a turned phone fills its width with a worksheet, and follows the host from its top to its end", () => {
  const { stage } = stageLayout({ width: 712, height: 250 }, 20, false, true);
  assert.equal(stage.width, 600);

  const turned = Object.assign(viewportOf(UPRIGHT), { box: { width: 600, height: 200 } });
  turned.show({ x: 500, y: 0, width: 600, height: 400 });
  assertNear(turned.visible, { x: 500, y: 0, width: 600, height: 200 });
  turned.show({ x: 500, y: 500, width: 600, height: 400 });
  assertNear(turned.visible, { x: 500, y: 700, width: 600, height: 200 });
  turned.show({ x: 500, y: 0, width: 600, height: 400 }, { x: 800, y: 380 });
  assertNear(turned.visible, { y: 200, height: 200 });
  turned.show(WHOLE_PAGE);
  assertNear(turned.visible, { x: 500, y: 0, width: 600, height: 200 });
});

test("a scroll is stored once it rests, and a stored view does not undo a newer step", (context) => {
  context.mock.timers.enable({ apis: ["setTimeout"] });
  const stored: PageView[] = [];
  const areaAt = (y: number) => ({ x: 500, y, width: 600, height: 300 });
  const boardAt = (page: string, y: number): Board => ({ page, pages: [], view: { page: "a", ...areaAt(y) } });
  const guest = new SharedView({ send: () => {}, store: async () => {}, changed: () => {} });
  const host = new SharedView({
    send: (payload) => guest.receive(payload),
    store: async (view) => void stored.push(view),
    changed: () => {},
  });
  guest.follow(boardAt("a", 10));
  assert.deepEqual(guest.areaOn("a"), areaAt(10));

  for (let y = 20; y <= 300; y += 20) {
    host.present("a", areaAt(y));
    context.mock.timers.tick(100);
  }
  guest.follow(boardAt("a", 40));
  assert.deepEqual([guest.areaOn("a"), stored], [areaAt(300), []]);
  context.mock.timers.tick(1_000);
  assert.deepEqual(stored, [{ page: "a", ...areaAt(300) }]);

  guest.receive(new TextEncoder().encode(JSON.stringify({ page: "a", area: { ...areaAt(0), width: 0 } })));
  assert.deepEqual(guest.areaOn("a"), areaAt(300));
  guest.follow(boardAt("b", 40));
  assert.equal(guest.areaOn("a"), undefined);
});

test("a page has its number in its document, also where the others are missing", () => {
  const documents = [{ id: "sheet", pages: ["a", "b", "c"] }];
  const board: Board = { page: "b", pages: [{ id: "1" }, { id: "b" }, { id: "2" }], documents };
  assertNear(positionOf(board, "b") ?? {}, { page: 2, pages: 3, document: 1, documents: 1 });
  assertNear(positionOf(board, "2") ?? {}, { page: 2, pages: 2, document: 0 });
});

test("the arrows reach another document's pages only if those were shown", () => {
  const documents = [
    { id: "sheet", pages: ["tasks", "solutions"] },
    { id: "test", pages: ["a", "b"] },
  ];
  const pages = ["tasks", "solutions", "a", "b"].map((id) => ({ id }));
  const board: Board = { page: "a", pages, documents, withheld: ["solutions", "b"] };
  const reachedFrom = (page: string) => pagesInReach(board, page).map(({ id }) => id);
  assert.deepEqual(reachedFrom("a"), ["tasks", "a", "b"]);
  assert.deepEqual(reachedFrom("tasks"), ["tasks", "solutions", "a"]);
});

test("a new meeting does not open at the solutions with which the last one ended", () => {
  const pages = [{ id: "1" }, ...["tasks", "solutions"].map((id) => ({ id, slide: id }))];
  const documents = [{ id: "sheet", pages: ["tasks", "solutions"] }];
  const board: Board = { page: "solutions", pages, documents, withheld: ["1", "tasks", "solutions"] };
  const opensAt = (board: Board) => openingPage({ board, elements: new Map() });
  assert.equal(opensAt(board), "tasks");
  assert.equal(opensAt({ ...board, withheld: [] }), "solutions", "guests have it already");

  const apart = { ...board, documents: ["tasks", "solutions"].map((id) => ({ id, pages: [id] })) };
  assert.equal(opensAt(apart), "1");
  assert.equal(opensAt({ ...apart, pages: pages.slice(1) }), undefined, "no page is blank");

  const elements = new Map([["1/answer", { page: "1", id: "answer" } as BoardElement]]);
  assert.equal(openingPage({ board: apart, elements }), undefined, "the blank page has hidden drawings");
});

test("a breakout room tells its own documents from those of the main room", () => {
  const group = "class~breakout-0123456789abcdef";
  assert.equal(isFromMainRoom(group, { id: "sheet", pages: ["d3-1"] }), true);
  assert.equal(isFromMainRoom(group, { id: "own", pages: ["b3-1"] }), false);
  assert.equal(isFromMainRoom("class", { id: "sheet", pages: ["d3-1"] }), false);
});

test("a drawing beside the slide widens the extent on both sides, but never beyond the page", () => {
  const paper = paperOf(UPRIGHT);
  assertNear(extentOf(paper, [boundsOf([499, 0, 1_101, 900])]), { ...paper });
  assertNear(extentOf(paper, [boundsOf([1_200, 10, 1_300, 20])]), { x: 300, y: 0, width: 1_000, height: 900 });
  assertNear(extentOf(paper, [boundsOf([-4_000, -4_000])]), { ...WHOLE_PAGE });
});

test("a drawing cannot be moved off the page, and keeps whole points", () => {
  const shape = { kind: "line", color: "#000000", size: 4, points: [100, 200, 300, 100] } as BoardElement["shape"];
  const moved = (x: number, y: number): number[] =>
    shifted(shape, shiftOnPage(boundsOf(shape.points), { x, y })).points;
  assert.deepEqual(moved(10.5, -20), [110, 180, 310, 80]);
  assert.deepEqual(moved(5_000, -5_000), [1_400, 100, 1_600, 0]);
  assertNear(shiftOnPage(boundsOf([-50, 10, 20, 20]), { x: -10, y: 0 }), { x: 0, y: 0 });
});

test("what is drawn or moved arrives once, and nothing does with a turn of the page", () => {
  const dot = (id: string, x: number): BoardElement => ({
    page: "1",
    id,
    shape: { kind: "pen", color: "#000000", size: 4, points: [x, 0] },
  });
  const arrivals = new Arrivals();
  assert.deepEqual(arrivals.among("1", [dot("a", 1)]), []);
  assert.deepEqual(arrivals.among("1", [dot("a", 1), dot("b", 1)]), [dot("b", 1)]);
  assert.deepEqual(arrivals.among("1", [dot("a", 2), dot("b", 1)]), [dot("a", 2)]);
  assert.deepEqual(arrivals.among("2", [dot("c", 1)]), []);
});

test("on an upright phone the board leaves one row of tiles", () => {
  const { stage, others } = stageLayout({ width: 374, height: 640 }, 20, false, true);
  assert.ok(stage.height > 540);
  assert.deepEqual([others.length, new Set(others.map(({ y }) => y)).size], [3, 1]);
});

// Readers mend wrong offsets silently, so opening the file would not show them.
test("the table of a PDF file points at each object, and its streams have their lengths", async () => {
  const jpeg = new Blob([new Uint8Array([0xff, 0xd8, 0xe4, 0x00, 0xff, 0xd9])]);
  const page = { jpeg, pixels: { width: 20, height: 30 }, size: { width: 595.276, height: 841.89 } };
  const file = Buffer.from(await pdfOf([page, page]).arrayBuffer()).toString("latin1");

  const table = file.slice(Number(/startxref\n(\d+)\n%%EOF\n$/.exec(file)?.[1]));
  assert.match(table, /^xref\n0 9\n/);
  const starts = [...table.matchAll(/(\d{10}) 00000 n \n/g)].map(([, offset]) => file.slice(Number(offset)));
  assert.deepEqual(
    starts.map((start) => /^(\d+) 0 obj\n/.exec(start)?.[1]),
    ["1", "2", "3", "4", "5", "6", "7", "8"],
  );

  const streams = [...file.matchAll(/\/Length (\d+) >>\nstream\n(.*?)\nendstream/gs)];
  assert.deepEqual(
    streams.map(([, length, data]) => Number(length) === data?.length),
    [true, true, true, true],
  );
  assert.match(file, /\/Kids \[3 0 R 6 0 R\] \/Count 2/);
});
