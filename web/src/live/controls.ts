// Egress controls in a call: the live indicator and, for hosts, the dialog and viewers' join requests.

import type { Signal } from "../chat/live_events";
import { h, setAttr, setText, show } from "../core/dom";
import { setIcon } from "../core/icons";
import { Broadcast, rightsOf } from "./broadcast";
import { LiveDialog } from "./dialog";
import { lasted, runs } from "./model";
import { Requests, type Asking } from "./requests";

/** How many who ask are shown at once. */
const SHOWN_MAX = 3;

/** The parts, to be put into the call's page. */
export class LiveControls {
  /** In the header: that it is live, since when, and how many watch. */
  readonly mark: HTMLElement;
  /** Join requests, shown over the tiles. */
  readonly asking = h("ul", { class: "asking", attrs: { "aria-label": "Viewers who ask to join" } });
  readonly dialog: HTMLDialogElement | undefined;
  private readonly broadcast: Broadcast;
  private readonly view: LiveDialog | undefined;
  private readonly rights;
  private readonly requests = new Requests();
  private readonly text = h("span");
  private readonly time = h("span", { class: "wide-only" });
  private readonly viewers = h("span");
  private readonly timer: ReturnType<typeof setInterval>;

  /** `token` gives one that is good now; `say` shows a notice. */
  constructor(
    room: string,
    token: () => string,
    private readonly say: (text: string) => void,
  ) {
    this.rights = rightsOf(token());
    this.broadcast = new Broadcast(room, token, this.rights, () => this.render());
    this.mark = this.rights.direct ? h("button", { class: "go-live", attrs: { type: "button" }, on: { click: () => this.view?.open() } }) : h("span");
    this.mark.append(this.text, this.time, this.viewers);
    this.view = this.rights.direct ? new LiveDialog(this.broadcast) : undefined;
    this.dialog = this.view?.element;
    this.timer = setInterval(() => this.renderMark(), 1_000);
    this.render();
    void this.broadcast.look();
  }

  /** The room says that it went live, or that it ended. */
  changed(): void {
    void this.broadcast.look();
  }

  /** Something between viewers and hosts. */
  hear(signal: Signal): void {
    this.requests.take(signal);
    this.renderAsking();
  }

  close(): void {
    clearInterval(this.timer);
    this.broadcast.close();
  }

  private render(): void {
    this.view?.render();
    this.renderMark();
    this.renderAsking();
  }

  private renderMark(): void {
    const { audience, mix } = this.broadcast;
    const live = audience !== undefined || runs(mix);
    this.mark.className = live ? "live-mark" : "quiet";
    setIcon(this.mark, "live");
    const { since, viewers = 0 } = audience ?? {};
    setText(this.text, live ? "Live" : "Go live");
    setText(this.time, since === undefined ? "" : lasted(Date.now() - Number(since)));
    setText(this.viewers, since === undefined ? "" : `· ${viewers}`);
    const told = live ? `Live, ${viewers} watching` : "Go live";
    setAttr(this.mark, "title", told);
    setAttr(this.mark, "aria-label", told);
    show(this.mark, live || (this.rights.direct && this.broadcast.isPossible));
  }

  private renderAsking(): void {
    const waiting = this.rights.admit ? this.requests.waiting(Date.now()) : [];
    const shown = waiting.slice(0, SHOWN_MAX);
    const drawn = JSON.stringify([shown, waiting.length]);
    if (drawn === this.asking.dataset["drawn"]) return;
    this.asking.dataset["drawn"] = drawn;
    const more = waiting.length - shown.length;
    this.asking.replaceChildren(...shown.map((one) => this.row(one)), ...(more > 0 ? [h("li", { class: "banner", text: `${more} more ask to join` })] : []));
  }

  private row({ identity, name }: Asking): HTMLElement {
    const answer = (text: string, look: string, work: () => Promise<void>) => {
      const button = h("button", { class: look, text, attrs: { type: "button", "aria-label": `${text} ${name}` } });
      button.addEventListener("click", () => {
        for (const one of [accept, decline]) one.disabled = true;
        void work().catch((error: unknown) => {
          for (const one of [accept, decline]) one.disabled = false;
          this.say(error instanceof Error ? error.message : String(error));
        });
      });
      return button;
    };
    const accept = answer("Accept", "primary", () => this.broadcast.admit(identity));
    const decline = answer("Decline", "quiet", () => this.broadcast.decline(identity));
    return h("li", { class: "banner" }, h("span", {}, h("bdi", { text: name }), document.createTextNode(" watches, and asks to join.")), accept, decline);
  }
}
