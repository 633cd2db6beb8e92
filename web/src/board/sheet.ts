// The page that is drawn on: it turns pointers and keys into gestures of the pen, and has the field for a text.

import { h, show } from "../core/dom";
import { isComposing } from "../core/keys";
import { t } from "../words/board";
import type { BoardClient } from "./client";
import { PAGE_HEIGHT, PAGE_WIDTH, type Point } from "./model";
import { Pen } from "./pen";
import { Surface } from "./surface";

/** At up to three bytes each, this fits the server's limit. */
const TEXT_CHARS_MAX = 300;
/** How far an arrow key moves the cursor; five times as far with Shift. */
const KEY_STEP = 20;
const ARROWS: Record<string, Point> = {
  ArrowLeft: { x: -1, y: 0 },
  ArrowRight: { x: 1, y: 0 },
  ArrowUp: { x: 0, y: -1 },
  ArrowDown: { x: 0, y: 1 },
};

export class Sheet {
  readonly element: HTMLElement;
  /** Behind the drawing, for a shared screen. */
  readonly video: HTMLVideoElement = h("video", { attrs: { "aria-hidden": "true", playsinline: "" } });
  readonly pen: Pen;
  private readonly canvas: HTMLDivElement;
  private readonly surface: Surface;
  private readonly cursor = h("span", { class: "board-cursor" });
  private readonly field: HTMLInputElement;
  private readonly observer: ResizeObserver;
  private at: Point = { x: PAGE_WIDTH / 2, y: PAGE_HEIGHT / 2 };
  private page = "";
  /** Where the text of the field goes. */
  private writing: { page: string; at: Point } | undefined;

  constructor(private readonly client: BoardClient) {
    this.canvas = h("div", {
      class: "board-canvas",
      attrs: { role: "application", tabindex: "0", "aria-label": t("sheet"), "aria-describedby": "board-keys" },
      on: {
        pointerdown: (event) => this.onPointerDown(event),
        pointermove: (event) => this.onPointerMove(event),
        pointerup: (event) => event.isPrimary && this.pen.up(),
        pointercancel: () => this.pen.cancel(),
        // Later than `pointerup`, so that the field keeps the focus, and a phone shows its keyboard.
        click: (event) => this.beginText(this.pointOf(event)),
        keydown: (event) => this.onKey(event),
        blur: () => this.pen.up(),
      },
    });
    this.field = h("input", {
      class: "board-field",
      attrs: {
        "aria-label": t("text"),
        dir: "auto",
        maxlength: String(TEXT_CHARS_MAX),
        enterkeyhint: "done",
        hidden: "",
      },
      on: { keydown: (event) => this.onFieldKey(event), blur: () => this.endText() },
    });
    const keys = h("p", { class: "board-keys", text: t("keys"), attrs: { id: "board-keys" } });
    this.element = h("div", { class: "board-sheet" }, this.video, this.canvas, this.cursor, keys, this.field);

    this.surface = new Surface(this.canvas);
    this.pen = new Pen(client, this.surface);
    this.observer = new ResizeObserver(() => this.surface.resize(this.canvas.clientWidth, this.canvas.clientHeight));
    this.observer.observe(this.canvas);
    this.moveCursor(this.at);
  }

  show(page: string): void {
    this.page = page;
    const isErasing = this.pen.tool === "eraser";
    this.surface.show(this.client.scene(page), (element) => isErasing && this.client.mayErase(element));
    this.canvas.classList.toggle("may-draw", this.client.mayDraw);
    this.cursor.classList.toggle("down", this.pen.isDown);
  }

  focus(): void {
    this.canvas.focus();
  }

  close(): void {
    this.observer.disconnect();
    this.surface.destroy();
  }

  private onPointerDown(event: PointerEvent): void {
    if (!event.isPrimary || event.button !== 0 || !this.client.mayDraw) return;
    this.canvas.setPointerCapture(event.pointerId);
    this.pen.up();
    this.pen.down(this.page, this.pointOf(event));
  }

  private onPointerMove(event: PointerEvent): void {
    if (event.isPrimary && this.canvas.hasPointerCapture(event.pointerId)) this.pen.move(this.pointOf(event));
  }

  private onKey(event: KeyboardEvent): void {
    if (!this.client.mayDraw || event.ctrlKey || event.metaKey || event.altKey) return;
    const arrow = ARROWS[event.key];

    if (arrow !== undefined) {
      const step = event.shiftKey ? 5 * KEY_STEP : KEY_STEP;
      this.moveCursor(onPage({ x: this.at.x + arrow.x * step, y: this.at.y + arrow.y * step }));
      this.pen.move(this.at);
    } else if (event.key === "Enter") {
      if (this.pen.isDown) this.pen.up();
      else this.pen.down(this.page, this.at);
      this.beginText(this.at);
    } else if (event.key === "Escape" && this.pen.isDown) {
      this.pen.cancel();
    } else {
      return;
    }
    event.preventDefault();
    event.stopPropagation();
  }

  private onFieldKey(event: KeyboardEvent): void {
    if (isComposing(event) || (event.key !== "Enter" && event.key !== "Escape")) return;
    if (event.key === "Escape") this.field.value = "";
    event.stopPropagation();
    // The field loses the focus, which ends the text.
    this.focus();
  }

  private beginText(at: Point): void {
    if (this.pen.tool !== "text" || !this.client.mayDraw) return;
    this.writing = { page: this.page, at };

    place(this.field, at);
    this.field.style.color = this.pen.color;
    this.field.style.setProperty("--letters", `${(this.pen.textSize / PAGE_WIDTH) * this.canvas.clientWidth}px`);
    show(this.field, true);
    this.field.focus();
  }

  private endText(): void {
    const { writing } = this;
    const text = this.field.value.trim();
    this.writing = undefined;
    this.field.value = "";
    show(this.field, false);
    if (writing !== undefined && text !== "") this.pen.write(writing.page, writing.at, text);
  }

  private moveCursor(to: Point): void {
    this.at = to;
    place(this.cursor, to);
  }

  private pointOf({ clientX, clientY }: MouseEvent): Point {
    const { left, top, width, height } = this.canvas.getBoundingClientRect();
    return onPage({ x: ((clientX - left) / width) * PAGE_WIDTH, y: ((clientY - top) / height) * PAGE_HEIGHT });
  }
}

function onPage({ x, y }: Point): Point {
  return { x: Math.round(Math.min(Math.max(x, 0), PAGE_WIDTH)), y: Math.round(Math.min(Math.max(y, 0), PAGE_HEIGHT)) };
}

/** A page does not turn with the language's direction. */
function place({ style }: HTMLElement, { x, y }: Point): void {
  style.setProperty("--x", `${(100 * x) / PAGE_WIDTH}%`);
  style.setProperty("--y", `${(100 * y) / PAGE_HEIGHT}%`);
}
