// What is drawn on a shared screen, over its tile.

import { h } from "../core/dom";
import type { BoardClient } from "./client";
import { Surface } from "./surface";

export class ScreenOverlay {
  readonly element: HTMLDivElement = h("div", { class: "board-overlay", attrs: { "aria-hidden": "true" } });
  private readonly surface = new Surface(this.element);
  private readonly observer = new ResizeObserver(() =>
    this.surface.cover({ width: this.element.clientWidth, height: this.element.clientHeight }),
  );
  private readonly unsubscribe: () => void;

  constructor(client: BoardClient, sid: string) {
    const draw = (): void => this.surface.show(client.scene(sid));
    this.unsubscribe = client.subscribe(draw);
    this.observer.observe(this.element);
    draw();
  }

  close(): void {
    this.unsubscribe();
    this.observer.disconnect();
    this.surface.destroy();
  }
}
