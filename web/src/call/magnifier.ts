// Enlarges a shared screen by wheel, fingers, double click, buttons and keys.

import { h, setText } from "../core/dom";
import { type IconName, setIcon } from "../core/icons";
import { locale } from "../core/words";
import { t } from "../words/meeting";
import type { Area } from "./layout";
import { frameOf, moved, type Point, WHOLE, type Zoom } from "./zoom";

/** What a button or a key enlarges by, and a double click. */
const STEP = 1.5;
const DOUBLE_CLICK_SCALE = 2.5;
/** How far the wheel turns to double the size, in pixels. */
const WHEEL_DOUBLES_PX = 300;
const WHEEL_LINE_PX = 16;
const ARROW_PX = 60;
const ARROWS: Record<string, Point> = {
  ArrowLeft: { x: 1, y: 0 },
  ArrowRight: { x: -1, y: 0 },
  ArrowUp: { x: 0, y: 1 },
  ArrowDown: { x: 0, y: -1 },
};

/** Sizes the `frame` of a tile's video. It really grows: the SDK asks for a sharper video by its size alone. */
export class Magnifier {
  private zoom: Zoom = WHOLE;
  private readonly pointers = new Map<number, Point>();
  private readonly reset = h("button", {
    attrs: { type: "button", title: t("zoomReset") },
    on: { click: () => this.set(WHOLE) },
  });

  constructor(
    private readonly tile: HTMLElement,
    private readonly frame: HTMLElement,
    private readonly video: HTMLVideoElement,
  ) {
    const buttons = [
      this.button(t("zoomOut"), "minus", 1 / STEP),
      this.reset,
      this.button(t("zoomIn"), "attach", STEP),
    ];
    tile.append(h("div", { class: "tile-zoom", on: { keydown: (event) => this.onKey(event) } }, ...buttons));

    tile.addEventListener("wheel", (event) => this.onWheel(event), { passive: false });
    video.addEventListener("dblclick", (event) =>
      this.enlarge(this.zoom.scale > 1 ? 0 : DOUBLE_CLICK_SCALE, this.pointOf(event)),
    );
    video.addEventListener("pointerdown", (event) => this.onDown(event));
    video.addEventListener("pointermove", (event) => this.onMove(event));
    video.addEventListener("lostpointercapture", ({ pointerId }) => this.pointers.delete(pointerId));

    video.addEventListener("resize", () => this.set(this.zoom));
    new ResizeObserver(() => this.set(this.zoom)).observe(tile);
  }

  private button(label: string, icon: IconName, factor: number): HTMLElement {
    const button = h("button", {
      attrs: { type: "button", title: label, "aria-label": label },
      on: { click: () => this.enlarge(factor) },
    });
    setIcon(button, icon);
    return button;
  }

  private onWheel(event: WheelEvent): void {
    event.preventDefault();
    const pixels = event.deltaY * (event.deltaMode === WheelEvent.DOM_DELTA_PIXEL ? 1 : WHEEL_LINE_PX);
    this.enlarge(2 ** (-pixels / WHEEL_DOUBLES_PX), this.pointOf(event));
  }

  private onKey(event: KeyboardEvent): void {
    const arrow = ARROWS[event.key];
    if (arrow === undefined) return;

    event.preventDefault();
    this.move({ x: 0, y: 0 }, { x: arrow.x * ARROW_PX, y: arrow.y * ARROW_PX }, 1);
  }

  private onDown(event: PointerEvent): void {
    if (event.button !== 0) return;
    this.video.setPointerCapture(event.pointerId);
    this.pointers.set(event.pointerId, this.pointOf(event));
  }

  private onMove(event: PointerEvent): void {
    const from = this.pointers.get(event.pointerId);
    if (from === undefined) return;

    const to = this.pointOf(event);
    const other = [...this.pointers].find(([id]) => id !== event.pointerId)?.[1];
    this.pointers.set(event.pointerId, to);

    if (other === undefined) this.move(from, to, 1);
    else this.move(between(from, other), between(to, other), distance(to, other) / distance(from, other));
  }

  private enlarge(factor: number, around: Point = { x: this.box().width / 2, y: this.box().height / 2 }): void {
    this.move(around, around, factor);
  }

  private move(from: Point, to: Point, factor: number): void {
    this.set(moved(this.box(), this.aspect(), this.zoom, from, to, factor));
  }

  private set(zoom: Zoom): void {
    this.zoom = zoom;
    const { x, y, width, height } = frameOf(this.box(), this.aspect(), zoom);
    this.frame.style.cssText = `inset: ${y}px auto auto ${x}px; width: ${width}px; height: ${height}px`;
    this.tile.classList.toggle("zoomed", zoom.scale > 1);
    setText(this.reset, zoom.scale.toLocaleString(locale(), { style: "percent" }));
  }

  private box(): Area {
    return { width: this.tile.clientWidth, height: this.tile.clientHeight };
  }

  private aspect(): number {
    return this.video.videoWidth / this.video.videoHeight || 16 / 9;
  }

  private pointOf({ clientX, clientY }: MouseEvent): Point {
    const { left, top } = this.tile.getBoundingClientRect();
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
