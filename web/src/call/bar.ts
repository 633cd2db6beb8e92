// Call toolbar under the tiles.

import { badge } from "../chat/message";
import { canShareScreen } from "../core/media/devices";
import { h, setAttr, setText, show } from "../core/dom";
import { setIcon, type IconName } from "../core/icons";
import type { CallActions, Panel } from "./actions";
import type { CallModel, DeviceState } from "./model";

/** The bar. */
export class Bar {
  readonly element: HTMLElement;
  private readonly microphone = barButton("Microphone", "mic", "M");
  private readonly camera = barButton("Camera", "camera", "V");
  private readonly screen = barButton("Share screen", "screen", "S");
  private readonly people = barButton("People", "people", "P");
  private readonly chat = barButton("Chat", "chat", "C");
  private readonly stats = barButton("Statistics", "stats");
  private readonly settings = barButton("Settings", "settings");
  private readonly leave = barButton("Leave", "leave");
  /** Where the bar is short, it unfolds what has no place in it. */
  private readonly more = barButton("More", "more");
  private readonly rest = h("div", { class: "bar-rest" });
  private readonly unread = h("span", { class: "badge", attrs: { "aria-hidden": "true" } });

  constructor(actions: CallActions, togglePanel: (panel: Panel) => void, openSettings: () => void) {
    this.leave.classList.add("danger");
    this.chat.append(this.unread);
    const clicks: [HTMLElement, () => void][] = [
      [this.microphone, actions.toggleMicrophone],
      [this.camera, actions.toggleCamera],
      [this.screen, actions.toggleScreen],
      [this.people, () => togglePanel("people")],
      [this.chat, () => togglePanel("chat")],
      [this.stats, () => togglePanel("stats")],
      [this.settings, openSettings],
      [this.leave, actions.leave],
    ];
    for (const [button, action] of clicks) button.addEventListener("click", () => action());
    this.screen.hidden = !canShareScreen();
    const media = h("div", { class: "bar-group" }, this.microphone, this.camera, this.screen);
    for (const [button, text] of [[this.people, "People"], [this.stats, "Statistics"], [this.settings, "Settings"]] as const) {
      button.append(h("span", { class: "bar-text", text, attrs: { "aria-hidden": "true" } }));
      this.rest.append(button);
    }
    this.more.classList.add("bar-more");
    this.more.addEventListener("click", () => this.unfold(this.more.getAttribute("aria-expanded") !== "true"));
    this.unfold(false);
    const panels = h("div", { class: "bar-group" }, this.chat, this.more, this.rest);
    this.element = h("nav", { class: "bar", attrs: { "aria-label": "Call" } }, media, panels, this.leave);
    this.element.addEventListener("keydown", (event) => this.onKey(event));
    // What is chosen, and any press elsewhere, folds it again.
    this.rest.addEventListener("click", () => this.unfold(false));
    this.element.addEventListener("focusout", ({ relatedTarget }) => {
      if (!(relatedTarget instanceof Node && this.element.contains(relatedTarget))) this.unfold(false);
    });
  }

  /** Moves the focus to the button of a panel, or to the one that unfolds it. */
  focus(panel: Panel): void {
    (this[panel].checkVisibility() ? this[panel] : this.more).focus();
  }

  /** Puts the focus where most users need it first. */
  begin(): void {
    (this.microphone.disabled ? this.chat : this.microphone).focus({ preventScroll: true });
  }

  /** Draws what is on and what is not. */
  render(model: CallModel, panel: Panel | undefined, unread: number): void {
    const live = model.connection === "connected" && model.canPublish;
    // Turning off must work at any time; turning on needs the server.
    renderSwitch(this.microphone, model.microphone, live, ["mic", "micOff"], "Microphone", "M");
    renderSwitch(this.camera, model.camera, live, ["camera", "cameraOff"], "Camera", "V");
    setAttr(this.screen, "aria-pressed", String(model.sharing));
    setAttr(this.screen, "aria-label", model.sharing ? "Stop sharing your screen" : "Share your screen");
    setAttr(this.screen, "title", model.sharing ? "Stop sharing (S)" : "Share your screen (S)");
    this.screen.disabled = !live;
    const panels: [HTMLElement, Panel][] = [[this.people, "people"], [this.chat, "chat"], [this.stats, "stats"]];
    for (const [button, name] of panels) setAttr(button, "aria-expanded", String(panel === name));
    setText(this.unread, badge(unread));
    show(this.unread, unread > 0);
    setAttr(this.chat, "aria-label", unread > 0 ? `Chat, ${unread} unread` : "Chat");
  }

  private unfold(on: boolean): void {
    setAttr(this.more, "aria-expanded", String(on));
    this.rest.classList.toggle("unfolded", on);
  }

  private onKey(event: KeyboardEvent): void {
    if (event.key !== "Escape" || this.more.getAttribute("aria-expanded") !== "true") return;
    event.stopPropagation();
    this.unfold(false);
    this.more.focus();
  }
}

function barButton(label: string, name: IconName, key?: string): HTMLButtonElement {
  const title = key === undefined ? label : `${label} (${key})`;
  const button = h("button", { class: "round", attrs: { type: "button", "aria-label": label, title, "aria-keyshortcuts": key } });
  setIcon(button, name);
  return button;
}

function renderSwitch(button: HTMLButtonElement, state: DeviceState, mayTurnOn: boolean, icons: [IconName, IconName], what: string, key: string): void {
  const on = state !== "off";
  setIcon(button, on ? icons[0] : icons[1]);
  setAttr(button, "aria-pressed", String(on));
  setAttr(button, "aria-label", state === "starting" ? `${what}, starting` : what);
  setAttr(button, "title", state === "starting" ? `${what} is starting (${key} turns it off)` : `Turn ${what.toLowerCase()} ${on ? "off" : "on"} (${key})`);
  button.classList.toggle("off", !on);
  button.classList.toggle("starting", state === "starting");
  button.disabled = !on && !mayTurnOn;
}
