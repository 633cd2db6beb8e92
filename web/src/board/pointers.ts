// Mouse, stylus, fingers and wheel on the sheet: one pointer draws or drags the page, and two fingers drag and zoom it.

import { clamp } from "./geometry";
import type { Point } from "./model";
import type { Viewport } from "./viewport";

/** A finger draws once it has moved this far or is lifted. Until then it may be the first of two. */
const FINGER_SLOP_PX = 6;
/** The fingers of a pinch land within this time. A later one is the hand, which must not take a stroke away. */
const SECOND_FINGER_MS = 300;
const WHEEL_LINE_PX = 16;
/** How far the wheel turns to double the size. Touchpads send small steps; a mouse's notch is cut to the most. */
const WHEEL_DOUBLES_PX = 100;
const WHEEL_STEP_MAX_PX = 30;
const MIDDLE_BUTTON = 1;

/** What pointers work on. Points are pixels of the element. */
export interface PointerTarget {
  /** Whether a pointer that goes down here draws. Otherwise it drags the page. */
  drawsAt(pixel: Point): boolean;
  down(pixel: Point): void;
  move(pixel: Point): void;
  up(): void;
  cancel(): void;
  click(pixel: Point): void;
  viewChanged(): void;
}

export class Pointers {
  /** Where each pointer that is down was last. */
  private readonly pixels = new Map<number, Point>();
  /** What the last pointers did, or still do. */
  private mode: "undecided" | "drawing" | "dragging" = "dragging";
  private isTouch = false;
  private drawingSince = 0;

  constructor(
    private readonly element: HTMLElement,
    private readonly viewport: Viewport,
    private readonly target: PointerTarget,
  ) {
    element.addEventListener("pointerdown", (event) => this.onDown(event));
    element.addEventListener("pointermove", (event) => this.onMove(event));
    element.addEventListener("pointerup", (event) => this.onUp(event));
    for (const type of ["pointercancel", "lostpointercapture"] as const)
      element.addEventListener(type, ({ pointerId }) => this.pixels.delete(pointerId) && target.cancel());
    // Later than `pointerup`, so that a text's field keeps the focus, and a phone shows its keyboard.
    element.addEventListener("click", (event) => this.mode !== "dragging" && target.click(this.pixelOf(event)));
  }

  /** The owner listens for it, because the wheel also turns over what lies on top of the element. */
  onWheel(event: WheelEvent): void {
    event.preventDefault();
    // By `deltaMode`: pixels, lines or pages.
    const unit = [1, WHEEL_LINE_PX, this.viewport.box.height][event.deltaMode] ?? 1;
    const x = event.deltaX * unit;
    const y = event.deltaY * unit;

    // Browsers report a pinch on a touchpad as the wheel with Ctrl.
    if (event.ctrlKey || event.metaKey) {
      const step = clamp(y, -WHEEL_STEP_MAX_PX, WHEEL_STEP_MAX_PX);
      this.viewport.zoomBy(2 ** (-step / WHEEL_DOUBLES_PX), this.pixelOf(event));
    } else {
      this.viewport.scrollBy(event.shiftKey && x === 0 ? { x: y, y: 0 } : { x, y });
    }
    this.target.viewChanged();
  }

  private onDown(event: PointerEvent): void {
    const isTouch = event.pointerType === "touch";
    if (event.button > MIDDLE_BUTTON || (isTouch && this.isRestingHand(event))) return;
    // A stylus takes over from the hand that rests on the screen.
    if (this.pixels.size > 0) this.target.cancel();
    if (!isTouch) this.pixels.clear();

    const pixel = this.pixelOf(event);
    this.isTouch = isTouch;
    this.pixels.set(event.pointerId, pixel);
    this.element.setPointerCapture(event.pointerId);

    // The middle button would start the browser's own scrolling.
    if (event.button === MIDDLE_BUTTON) event.preventDefault();
    if (this.pixels.size > 1 || event.button === MIDDLE_BUTTON || !this.target.drawsAt(pixel)) this.mode = "dragging";
    else if (isTouch) this.mode = "undecided";
    else this.beginDrawing(pixel, event);
  }

  /** Whether a touch comes while a stylus or the mouse is down, or in the middle of a finger's stroke. */
  private isRestingHand({ timeStamp }: PointerEvent): boolean {
    if (this.pixels.size === 0) return false;
    return !this.isTouch || (this.mode === "drawing" && timeStamp - this.drawingSince > SECOND_FINGER_MS);
  }

  private onMove(event: PointerEvent): void {
    const from = this.pixels.get(event.pointerId);
    if (from === undefined) return;
    const to = this.pixelOf(event);

    if (this.mode === "undecided") {
      if (distance(from, to) < FINGER_SLOP_PX) return;
      this.beginDrawing(from, event);
    }
    this.pixels.set(event.pointerId, to);
    if (this.mode === "drawing") {
      this.target.move(to);
      return;
    }

    const other = [...this.pixels].find(([id]) => id !== event.pointerId)?.[1];
    if (other === undefined) this.viewport.drag(from, to);
    else this.viewport.drag(between(from, other), between(to, other), distance(to, other) / distance(from, other));
    this.target.viewChanged();
  }

  private onUp(event: PointerEvent): void {
    const pixel = this.pixels.get(event.pointerId);
    if (pixel === undefined) return;

    this.pixels.delete(event.pointerId);
    if (this.mode === "undecided") this.beginDrawing(pixel, event);
    if (this.mode === "drawing") this.target.up();
  }

  private beginDrawing(pixel: Point, { timeStamp }: PointerEvent): void {
    this.drawingSince = timeStamp;
    this.mode = "drawing";
    this.target.down(pixel);
  }

  private pixelOf({ clientX, clientY }: MouseEvent): Point {
    const { left, top } = this.element.getBoundingClientRect();
    return { x: clientX - left, y: clientY - top };
  }
}

function between(a: Point, b: Point): Point {
  return { x: (a.x + b.x) / 2, y: (a.y + b.y) / 2 };
}

/** At least 1, since it is divided by. */
function distance(a: Point, b: Point): number {
  return Math.max(1, Math.hypot(a.x - b.x, a.y - b.y));
}
