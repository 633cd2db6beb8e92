// The page that is drawn on, in the part that is in sight. It hands pointers and keys to the pen, the selection or the
// viewport, and has the field for a text.

import type { Rect } from "../call/layout";
import { h, setAttr, setText, show } from "../core/dom";
import { isComposing } from "../core/keys";
import { checkBytes } from "../core/length";
import { recall, remember } from "../core/remember";
import { t } from "../words/board";
import { Arrivals } from "./arrivals";
import type { BoardClient } from "./client";
import { contains, middleOf, nearestIn, overlaps, WHOLE_PAGE } from "./geometry";
import type { Point } from "./model";
import { type Instrument, Pen } from "./pen";
import { Pointers, type PointerTarget } from "./pointers";
import { Scrollbar } from "./scrollbar";
import { SelectTool } from "./selection";
import { Surface } from "./surface";
import { FITS, type Fit, Viewport, ZOOM_STEP } from "./viewport";

/** The longest text that the server takes, in UTF-8. */
const TEXT_BYTES_MAX = 1_024;
/** How far an arrow key moves the cursor, in units of the page or in pixels, whichever is less. */
const KEY_STEP = 20;
const KEY_SCROLL_PX = 60;
const SHIFT_FACTOR = 5;
/** The share of the box that Page Up and Page Down scroll by. */
const SCREENFUL = 0.9;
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
  readonly viewport = new Viewport(FITS.find((fit) => fit === recall("call.boardFit")));
  readonly pen: Pen;
  /** The whole page, of which the desk shows a part. */
  private readonly backdrop = h("div", { class: "board-sheet" }, this.video);
  /** Only the part in sight has pixels, so no zoom exceeds a browser's limit for a canvas. */
  private readonly layers = h("div", { class: "board-layers" });
  private readonly surface = new Surface(this.layers);
  private readonly selection: SelectTool;
  private readonly canvas = this.makeCanvas();
  private readonly field = this.makeField();
  private readonly cursor = h("span", { class: "board-cursor" });
  private readonly outline = h("span", { class: "board-selection" });
  private readonly keys = h("p", { class: "board-keys", attrs: { id: "board-keys" } });
  private readonly unseenButton = h("button", {
    class: "primary board-unseen",
    text: t("showNew"),
    attrs: { type: "button", "data-action": "unseen" },
    on: { click: () => this.showUnseen() },
  });
  private readonly scrollbars: Scrollbar[];
  private readonly observer: ResizeObserver;
  private readonly arrivals = new Arrivals();
  /** The newest drawing that came outside of what is in sight. */
  private unseen: { id: string; bounds: Rect } | undefined;
  private at: Point = middleOf(WHOLE_PAGE);
  private page = "";
  /** Where the text of the field goes. */
  private writing: { page: string; at: Point } | undefined;

  /** `changed` has the board drawn again soon. */
  constructor(
    private readonly client: BoardClient,
    private readonly changed: () => void,
  ) {
    this.pen = new Pen(client, this.surface);
    this.selection = new SelectTool(client, this.surface);
    this.scrollbars = (["x", "y"] as const).map((axis) => new Scrollbar(axis, this.viewport, changed));
    const pointers = new Pointers(this.canvas, this.viewport, this.pointerTarget());

    this.element = h("div", { class: "board-desk" }, this.backdrop, this.canvas, this.outline, this.cursor);
    this.element.append(this.keys, this.field, this.unseenButton, ...this.scrollbars.map(({ element }) => element));
    this.element.addEventListener("wheel", (event) => pointers.onWheel(event), { passive: false });
    this.observer = new ResizeObserver(() => {
      this.layOut();
      changed();
    });
    this.observer.observe(this.element);
  }

  show(page: string): void {
    const { client, pen, surface, viewport } = this;
    if (page !== this.page) {
      // A stroke would go on unseen, with a jump to the top of its page.
      pen.up();
      viewport.reset();
    }
    if (page !== this.page || pen.tool !== "select" || !client.mayDraw) this.selection.clear();
    this.page = page;

    const scene = client.scene(page);
    if (!pen.isChosen && !pen.isDown) {
      // A guest's finger on a slide means to move it, not to draw on it for everybody.
      const drags = scene.slide !== undefined && !client.call.isHost() && matchMedia("(pointer: coarse)").matches;
      const tool = drags ? "hand" : "pen";
      if (pen.tool !== tool) {
        pen.tool = tool;
        this.changed();
      }
    }
    surface.show(scene);
    viewport.paper = surface.paper;
    // The view holds still under a pointer that is down.
    if (!this.instrument.isDown) viewport.extent = surface.extent;

    for (const { id, shape } of this.arrivals.among(page, scene.elements)) {
      const bounds = surface.boundsOf(shape);
      if (!overlaps(viewport.visible, bounds)) this.unseen = { id, bounds };
    }
    if (!scene.elements.some(({ id }) => id === this.unseen?.id)) this.unseen = undefined;

    this.backdrop.classList.toggle("has-slide", scene.slide !== undefined);
    this.canvas.classList.toggle("may-draw", this.draws);
    setAttr(this.canvas, "data-tool", pen.tool);
    this.cursor.classList.toggle("down", this.instrument.isDown);
    setText(this.keys, t(!this.draws ? "keysToScroll" : pen.tool === "select" ? "keysToSelect" : "keys"));
    this.layOut();
  }

  zoomBy(factor: number): void {
    this.viewport.zoomBy(factor);
    this.changed();
  }

  fit(fit: Fit): void {
    this.viewport.choose(fit);
    remember("call.boardFit", fit);
    this.changed();
  }

  focus(): void {
    this.canvas.focus();
  }

  close(): void {
    this.observer.disconnect();
    this.surface.destroy();
  }

  private get instrument(): Instrument {
    return this.pen.tool === "select" ? this.selection : this.pen;
  }

  /** Otherwise pointers and arrow keys scroll. */
  private get draws(): boolean {
    return this.client.mayDraw && this.pen.tool !== "hand";
  }

  private makeCanvas(): HTMLElement {
    const attrs = { role: "application", tabindex: "0", "aria-label": t("sheet"), "aria-describedby": "board-keys" };
    const on = { keydown: (event: KeyboardEvent) => this.onKey(event), blur: () => this.instrument.up() };
    return h("div", { class: "board-canvas", attrs, on }, this.layers);
  }

  private makeField(): HTMLInputElement {
    return h("input", {
      class: "board-field",
      attrs: {
        "aria-label": t("text"),
        dir: "auto",
        enterkeyhint: "done",
        hidden: "",
      },
      on: { input: () => this.checkText(), keydown: (event) => this.onFieldKey(event), blur: () => this.endText() },
    });
  }

  private pointerTarget(): PointerTarget {
    const pointAt = (pixel: Point): Point => nearestIn(this.viewport.visible, this.viewport.toPage(pixel));
    return {
      drawsAt: (pixel) => this.draws && contains(WHOLE_PAGE, this.viewport.toPage(pixel)),
      down: (pixel) => {
        // The keyboard may have begun a gesture.
        this.instrument.up();
        this.instrument.down(this.page, pointAt(pixel));
      },
      move: (pixel) => this.instrument.move(pointAt(pixel)),
      up: () => this.instrument.up(),
      cancel: () => this.instrument.cancel(),
      click: (pixel) => this.beginText(pointAt(pixel)),
      viewChanged: this.changed,
    };
  }

  /** Puts everything where the viewport has it. */
  private layOut(): void {
    const { client, pen, viewport } = this;
    const { clientWidth: width, clientHeight: height } = this.element;
    if (width < 1 || height < 1) {
      client.sight = undefined;
      return;
    }
    viewport.box = { width, height };
    const { visible, scale } = viewport;
    client.sight = { page: this.page, area: visible };

    // Between whole pixels a canvas would be blurred.
    const inBox = viewport.toBox(visible);
    const corner = { x: Math.round(inBox.x), y: Math.round(inBox.y) };
    const size = { width: Math.round(inBox.width), height: Math.round(inBox.height) };
    place(this.layers, { ...corner, ...size });
    this.surface.look(size, viewport.toPage(corner), scale);
    const picks = pen.tool === "eraser" || pen.tool === "select";
    this.surface.offer((element) => picks && client.mayChange(element));

    this.at = nearestIn(visible, this.at);
    place(this.backdrop, viewport.toBox(WHOLE_PAGE));
    place(this.cursor, viewport.toBox(this.at));
    if (this.writing !== undefined) place(this.field, viewport.toBox({ ...this.writing.at, height: pen.textSize }));
    for (const scrollbar of this.scrollbars) scrollbar.place();

    const { outline } = this.selection;
    show(this.outline, outline !== undefined);
    if (outline !== undefined) place(this.outline, viewport.toBox(outline));

    if (this.unseen !== undefined && overlaps(visible, this.unseen.bounds)) this.unseen = undefined;
    show(this.unseenButton, this.unseen !== undefined);
  }

  private showUnseen(): void {
    if (this.unseen !== undefined) this.viewport.centre(middleOf(this.unseen.bounds));
    this.focus();
    this.changed();
  }

  private onKey(event: KeyboardEvent): void {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    if (!(this.draws && this.drawByKey(event)) && !this.viewByKey(event)) return;

    event.preventDefault();
    event.stopPropagation();
    this.changed();
  }

  /** Whether the key is one that draws. */
  private drawByKey({ key, shiftKey }: KeyboardEvent): boolean {
    const { instrument, selection, viewport } = this;
    const arrow = ARROWS[key];

    if (arrow !== undefined) {
      const step = Math.min(KEY_STEP, KEY_STEP / viewport.scale) * (shiftKey ? SHIFT_FACTOR : 1);
      const to = { x: this.at.x + arrow.x * step, y: this.at.y + arrow.y * step };
      viewport.reveal(to);
      this.at = nearestIn(viewport.visible, to);
      instrument.move(this.at);
    } else if (key === "Enter") {
      if (instrument.isDown) instrument.up();
      else instrument.down(this.page, this.at);
      this.beginText(this.at);
    } else if (key === "Escape" && instrument.isDown) {
      instrument.cancel();
    } else if (key === "Escape" && selection.outline !== undefined) {
      selection.clear();
    } else if (key === "Delete" || key === "Backspace") {
      selection.erase();
    } else {
      return false;
    }
    return true;
  }

  /** Whether the key is one that zooms or scrolls. */
  private viewByKey({ key, shiftKey }: KeyboardEvent): boolean {
    const { viewport } = this;
    const arrow = ARROWS[key];
    const step = KEY_SCROLL_PX * (shiftKey ? SHIFT_FACTOR : 1);

    if (arrow !== undefined) viewport.scrollBy({ x: arrow.x * step, y: arrow.y * step });
    else if (key === "PageDown") viewport.scrollBy({ x: 0, y: SCREENFUL * viewport.box.height });
    else if (key === "PageUp") viewport.scrollBy({ x: 0, y: -SCREENFUL * viewport.box.height });
    else if (key === "+" || key === "=") this.zoomBy(ZOOM_STEP);
    else if (key === "-") this.zoomBy(1 / ZOOM_STEP);
    else if (key === "0") this.fit(viewport.fit === "page" ? "width" : "page");
    else return false;
    return true;
  }

  private onFieldKey(event: KeyboardEvent): void {
    if (isComposing(event) || (event.key !== "Enter" && event.key !== "Escape")) return;
    if (event.key === "Escape") this.field.value = "";
    event.stopPropagation();
    // The field loses the focus, which ends the text.
    if (this.checkText()) this.focus();
  }

  /** Whether the text fits. Says so if not. */
  private checkText(): boolean {
    return checkBytes(this.field, TEXT_BYTES_MAX) || this.field.reportValidity();
  }

  private beginText(at: Point): void {
    if (this.pen.tool !== "text" || !this.client.mayDraw) return;
    this.writing = { page: this.page, at };

    this.layOut();
    this.field.style.color = this.pen.color;
    show(this.field, true);
    this.field.focus();
  }

  private endText(): void {
    // A text that is too long stays in its field, to be shortened.
    if (!checkBytes(this.field, TEXT_BYTES_MAX)) return;

    const { writing } = this;
    const text = this.field.value.trim();
    this.writing = undefined;
    this.field.value = "";
    show(this.field, false);
    if (writing !== undefined && text !== "") this.pen.write(writing.page, writing.at, text);
  }
}

/** A page does not turn with the language's direction. */
function place({ style }: HTMLElement, pixels: Rect): void {
  for (const [name, value] of Object.entries(pixels)) style.setProperty(`--${name}`, `${value}px`);
}
