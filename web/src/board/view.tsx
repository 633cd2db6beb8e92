// The board on the stage: its tools, the sheet, and its pages.

import type { Track, TrackPublication } from "livekit-client";
import { type JSX, render } from "preact";
import { h, isTyping, show } from "../core/dom";
import { t } from "../words/board";
import type { BoardClient } from "./client";
import { type BoardElement, elementsOf } from "./model";
import { Sheet } from "./sheet";
import { SlidePicker } from "./slides";
import { PageBar, ToolBar } from "./toolbar";

export class BoardView {
  readonly element: HTMLElement;
  private readonly sheet: Sheet;
  private readonly picker: SlidePicker;
  private readonly above = h("div");
  private readonly below = h("div", { class: "board-below" });
  private isShown = false;
  private screen: TrackPublication | undefined;
  private attached: Track | undefined;
  private wantsFocus = false;
  private frame: number | undefined;

  constructor(
    private readonly client: BoardClient,
    private readonly putAway: () => void,
  ) {
    this.sheet = new Sheet(client, this.drawSoon);
    this.picker = new SlidePicker(client, this.drawSoon);
    this.element = h(
      "section",
      { class: "board", attrs: { "aria-label": t("whiteboard") }, on: { keydown: (event) => this.onKey(event) } },
      this.above,
      this.sheet.element,
      this.below,
      this.picker.input,
    );
    client.subscribe(this.drawSoon);
  }

  /** Shows the board's page, or a shared screen to draw on. */
  show(isShown: boolean, screen: TrackPublication | undefined): void {
    this.isShown = isShown;
    this.screen = screen;

    if (this.attached !== screen?.track) {
      this.attached?.detach(this.sheet.video);
      this.attached = screen?.track;
      this.attached?.attach(this.sheet.video);
    }
    show(this.sheet.video, screen !== undefined);
    this.drawSoon();
  }

  focusWhenShown(): void {
    this.wantsFocus = true;
  }

  close(): void {
    this.show(false, undefined);
    this.sheet.close();
    render(null, this.above);
    render(null, this.below);
  }

  private get page(): string {
    return this.screen?.trackSid ?? this.client.page;
  }

  private readonly drawSoon = (): void => {
    this.frame ??= requestAnimationFrame(() => {
      this.frame = undefined;
      if (this.isShown) this.draw();
    });
  };

  private draw(): void {
    const { client, page, sheet } = this;
    const elements = elementsOf(client.replica.content, page);
    sheet.show(page);
    const tools = <ToolBar client={client} page={page} pen={sheet.pen} changed={this.drawSoon} />;
    render(sheet.areToolsShown ? tools : null, this.above);
    render(
      <>
        <PageBar
          client={client}
          page={page}
          sheet={sheet}
          picker={this.picker}
          isScreen={this.screen !== undefined}
          putAway={this.putAway}
        />
        <Description elements={elements} />
      </>,
      this.below,
    );

    if (this.wantsFocus && this.element.isConnected) {
      this.wantsFocus = false;
      sheet.focus();
    }
  }

  private onKey(event: KeyboardEvent): void {
    const key = event.key.toLowerCase();
    if (isTyping(event) || !(event.ctrlKey || event.metaKey) || !["z", "y"].includes(key) || !this.client.mayDraw)
      return;

    event.preventDefault();
    if (key === "y" || event.shiftKey) this.client.history.redo(this.page);
    else this.client.history.undo(this.page);
  }
}

/** What a screen reader can tell of a page: how much is on it, and its texts. */
function Description({ elements }: { elements: BoardElement[] }): JSX.Element {
  const texts = elements.filter(({ shape }) => shape.kind === "text");
  return (
    <div class="board-description" data-elements={elements.length}>
      <p>{t("elements", { count: elements.length })}</p>
      {texts.map(({ id, shape }) => (
        <p key={id} dir="auto">
          {shape.text}
        </p>
      ))}
    </div>
  );
}
