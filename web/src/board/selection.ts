// The select tool. A press takes one drawing and a frame takes several; dragging moves them.
//
// Nothing is sent until they are dropped. Then each is replaced under its own id by one request, so a refusal or a lost
// connection leaves it where it was, and it keeps its author and its order.

import type { Rect } from "../call/layout";
import type { BoardClient } from "./client";
import { erase, move } from "./edits";
import { boundsOf, contains, encloses, padded, shifted, shiftOnPage, union } from "./geometry";
import { type BoardElement, elementsOf, type Point } from "./model";
import type { Instrument } from "./pen";
import type { Surface } from "./surface";

type Gesture = { kind: "frame"; from: Point; to: Point } | { kind: "move"; from: Point; bounds: Rect; shift: Point };

export class SelectTool implements Instrument {
  private page = "";
  private ids = new Set<string>();
  private gesture: Gesture | undefined;

  constructor(
    private readonly client: BoardClient,
    private readonly surface: Surface,
  ) {}

  get isDown(): boolean {
    return this.gesture !== undefined;
  }

  /** The frame that is being drawn, or the one around what is selected. */
  get outline(): Rect | undefined {
    const { gesture } = this;
    if (gesture?.kind === "frame") return frameOf(gesture);

    const bounds = gesture?.bounds ?? this.bounds();
    if (bounds === undefined) return undefined;
    const { x, y } = gesture?.shift ?? { x: 0, y: 0 };
    return padded({ ...bounds, x: bounds.x + x, y: bounds.y + y }, this.surface.reach);
  }

  down(page: string, point: Point): void {
    const { outline } = this;
    const id = this.surface.idAt(point);
    const isOnSelected = id === undefined ? outline !== undefined && contains(outline, point) : this.ids.has(id);
    if (!isOnSelected) this.ids = new Set(id === undefined ? [] : [id]);
    this.page = page;

    const bounds = this.bounds();
    this.gesture =
      bounds === undefined
        ? { kind: "frame", from: point, to: point }
        : { kind: "move", from: point, bounds, shift: { x: 0, y: 0 } };
    this.client.setLifted([]);
  }

  move(point: Point): void {
    const { gesture } = this;
    if (gesture === undefined) return;

    if (gesture.kind === "frame") gesture.to = point;
    else gesture.shift = shiftOnPage(gesture.bounds, { x: point.x - gesture.from.x, y: point.y - gesture.from.y });
    this.client.setLifted(gesture.kind === "move" ? this.moved(gesture.shift) : []);
  }

  up(): void {
    const { gesture } = this;
    if (gesture?.kind === "frame") this.selectIn(frameOf(gesture));
    if (gesture?.kind === "move") this.drop(gesture.shift);
    this.cancel();
  }

  cancel(): void {
    if (this.gesture === undefined) return;
    this.gesture = undefined;
    this.client.setLifted([]);
  }

  clear(): void {
    this.cancel();
    this.ids.clear();
  }

  erase(): void {
    const erased = this.selected();
    this.clear();
    if (erased.length === 0) return;

    this.client.history.record({ page: this.page, drawn: [], erased });
    for (const element of erased) this.client.edit(erase(element));
  }

  /** They are looked up each time: what somebody erases meanwhile must not come back when it is dropped. */
  private selected(): BoardElement[] {
    return this.ids.size === 0 ? [] : this.changeable().filter(({ id }) => this.ids.has(id));
  }

  private changeable(): BoardElement[] {
    return elementsOf(this.client.replica.content, this.page).filter((element) => this.client.mayChange(element));
  }

  private bounds(): Rect | undefined {
    const all = this.selected().map(({ shape }) => this.surface.boundsOf(shape));
    return all.length === 0 ? undefined : all.reduce(union);
  }

  private moved(shift: Point): BoardElement[] {
    return this.selected().map((element) => ({ ...element, shape: shifted(element.shape, shift) }));
  }

  private selectIn(frame: Rect): void {
    const inside = this.changeable().filter(({ shape }) => encloses(frame, this.surface.boundsOf(shape)));
    this.ids = new Set(inside.map(({ id }) => id));
  }

  private drop(shift: Point): void {
    const moved = this.moved(shift);
    if (moved.length === 0 || (shift.x === 0 && shift.y === 0)) return;

    this.client.history.record({ page: this.page, drawn: moved, erased: this.selected() });
    for (const element of moved) this.client.edit(move(element));
  }
}

function frameOf({ from, to }: { from: Point; to: Point }): Rect {
  return boundsOf([from.x, from.y, to.x, to.y]);
}
