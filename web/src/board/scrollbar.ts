// Shows that a page goes on beyond the box, and can be dragged. The keyboard scrolls in the drawing area itself.

import { h, show } from "../core/dom";
import type { Viewport } from "./viewport";

export class Scrollbar {
  readonly element: HTMLElement;
  /** The part of the extent that is in sight, from 0 to 1. */
  private share = 1;
  private lastPixel = 0;

  constructor(
    private readonly axis: "x" | "y",
    private readonly viewport: Viewport,
    private readonly scrolled: () => void,
  ) {
    this.element = h("div", {
      class: `board-scrollbar ${axis}`,
      on: { pointerdown: (event) => this.onDown(event), pointermove: (event) => this.onMove(event) },
    });
  }

  place(): void {
    const { axis, element } = this;
    const { covered, extent } = this.viewport;
    const side = axis === "x" ? "width" : "height";
    this.share = covered[side] / extent[side];

    show(element, this.share < 0.995);
    element.style.setProperty("--start", `${(100 * (covered[axis] - extent[axis])) / extent[side]}%`);
    element.style.setProperty("--length", `${100 * this.share}%`);
  }

  private onDown(event: PointerEvent): void {
    this.element.setPointerCapture(event.pointerId);
    this.lastPixel = event[this.axis];
  }

  private onMove(event: PointerEvent): void {
    if (!this.element.hasPointerCapture(event.pointerId)) return;
    this.viewport.scrollBy({ x: 0, y: 0, [this.axis]: (event[this.axis] - this.lastPixel) / this.share });
    this.lastPixel = event[this.axis];
    this.scrolled();
  }
}
