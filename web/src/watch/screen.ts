// Player view: video, status messages and controls.

import { h, setAttr, setText, show } from "../core/dom";
import { setIcon, type IconName } from "../core/icons";
import { FiguresView } from "./stats";
import { Past } from "./past";
import { WAYS, type Place, type Way } from "./place";
import { Player, type State } from "./player";

/** The buttons go when nothing was touched for this long. */
const CALM_AFTER_MS = 3_000;

const WAY_NAMES: Record<Way, string> = { whep: "WebRTC", flv: "FLV", hls: "HLS" };

/** The screen with its player. */
export class Screen {
  readonly element: HTMLElement;
  private readonly video = h("video", { attrs: { playsinline: "", "aria-label": "Live video" } });
  private readonly title = h("h2");
  private readonly advice = h("p");
  private readonly code = h("code");
  private readonly spinner = h("span", { class: "spinner" });
  private readonly words = h("div", { class: "screen-words", attrs: { role: "status" } }, this.spinner, this.title, this.advice, this.code);
  private readonly wake = h("button", { class: "primary floating screen-wake", attrs: { type: "button" }, on: { click: () => this.player.wake() } }, h("span"));
  private readonly pause = screenButton("Pause", "pause", () => this.player.togglePause());
  private readonly sound = screenButton("Audio", "sound", () => this.toggleSound());
  private readonly stats = screenButton("Stats", "stats", () => this.toggleStats());
  private readonly full = screenButton("Full screen", "full", () => this.toggleFull());
  private readonly ways: HTMLSelectElement;
  private readonly figures: FiguresView;
  private readonly player: Player;
  private readonly past: Past;
  private calm: ReturnType<typeof setTimeout> | undefined;
  private byTouch = false;

  /** `changed` is called whenever the state does. */
  constructor(
    place: Place,
    private readonly changed: (state: State) => void,
  ) {
    this.ways = h("select", { attrs: { "aria-label": "Protocol", title: "Protocol: WebRTC has the lowest latency, HLS is the most robust" } });
    this.ways.append(new Option("Auto", ""), ...WAYS.map((way) => new Option(WAY_NAMES[way], way)));
    this.ways.value = place.way ?? "";
    this.ways.addEventListener("change", () => this.player.choose(WAYS.find((way) => way === this.ways.value)));
    for (const event of ["play", "pause", "volumechange", "resize"]) this.video.addEventListener(event, () => this.render());
    this.video.addEventListener("pointerdown", ({ pointerType }) => (this.byTouch = pointerType === "touch"));
    // A finger has no other way to get the buttons.
    this.video.addEventListener("click", () => this.byTouch || this.player.togglePause());
    this.player = new Player(this.video, place, () => this.render());
    this.past = new Past(this.video, place, { leave: () => this.makeRoom(), comeBack: () => this.player.choose(this.player.chosen) });
    this.figures = new FiguresView(this.video, () => this.player.delay());
    const bar = h("div", { class: "screen-bar" }, this.pause, this.sound, this.past.element, h("span", { class: "screen-gap" }), this.ways, this.stats, this.full);
    this.element = h("div", { class: "screen" }, this.video, this.words, this.figures.element, this.wake, bar);
    for (const event of ["click", "keydown", "change"]) this.element.addEventListener(event, () => this.stir());
    // A finger that only just shows the buttons must not press one.
    this.element.addEventListener("pointermove", ({ pointerType }) => pointerType !== "touch" && this.stir());
    for (const event of ["play", "pause"]) this.video.addEventListener(event, () => this.stir());
    this.full.hidden = !document.fullscreenEnabled && !("webkitEnterFullscreen" in this.video);
    this.render();
  }

  /** Keys: what the buttons do. False: the key means nothing here. */
  key(key: string): boolean {
    const actions: Record<string, () => void> = { m: () => this.toggleSound(), f: () => this.toggleFull(), " ": () => this.player.togglePause() };
    actions[key]?.();
    return key in actions;
  }

  close(): void {
    clearTimeout(this.calm);
    this.figures.setOpen(false);
    this.past.close();
    this.player.close();
  }

  private render(): void {
    // The first calls come while the parts are being made.
    if (this.element === undefined) return;
    const { state, silenced, blocked } = this.player;
    const playing = state.kind === "playing";
    if (playing) this.past.watch();
    const soundOnly = playing && this.video.videoWidth === 0;
    const told = this.past.isOpen ? undefined : soundOnly ? { title: "Audio only", advice: "This stream has no video." } : words(state);
    setText(this.title, told?.title ?? "");
    setText(this.advice, told?.advice ?? "");
    setText(this.code, told?.code ?? "");
    show(this.code, told?.code !== undefined);
    show(this.spinner, state.kind === "connecting" || state.kind === "broken");
    show(this.words, told !== undefined);
    setAttr(this.element, "data-state", soundOnly ? "sound" : state.kind);
    setAttr(this.element, "data-way", playing ? state.way : undefined);
    setText(this.wake.lastElementChild ?? this.wake, blocked ? "Play" : "Turn on audio");
    setIcon(this.wake, blocked ? "play" : "sound");
    show(this.wake, blocked || (silenced && playing));
    const { paused, muted } = this.video;
    renderButton(this.pause, paused ? "play" : "pause", paused ? "Play" : "Pause", "Space");
    renderButton(this.sound, muted ? "soundOff" : "sound", muted ? "Turn on audio" : "Turn off audio", "M");
    const automatic = playing && this.player.chosen === undefined ? `Auto: ${WAY_NAMES[state.way]}` : "Auto";
    const [first] = this.ways.options;
    if (first !== undefined && first.text !== automatic) first.text = automatic;
    this.changed(state);
  }

  /** Something else plays in the element. */
  private makeRoom(): void {
    this.player.close();
    this.render();
  }

  /** Shows the buttons for a while, or for as long as it is paused. */
  private stir(): void {
    clearTimeout(this.calm);
    setAttr(this.element, "data-calm", undefined);
    if (!this.video.paused) this.calm = setTimeout(() => setAttr(this.element, "data-calm", ""), CALM_AFTER_MS);
  }

  private toggleSound(): void {
    if (this.video.muted) this.player.wake();
    else this.video.muted = true;
  }

  private toggleStats(): void {
    const open = this.stats.getAttribute("aria-pressed") !== "true";
    setAttr(this.stats, "aria-pressed", String(open));
    this.figures.setOpen(open);
  }

  private toggleFull(): void {
    if (document.fullscreenElement !== null) return void document.exitFullscreen();
    const { video } = this;
    // Phones that know no other full screen have one for videos.
    if (document.fullscreenEnabled) void this.element.requestFullscreen().catch(() => {});
    else if ("webkitEnterFullscreen" in video) (video as unknown as { webkitEnterFullscreen: () => void }).webkitEnterFullscreen();
  }
}

/** The message for a state; undefined while the video plays. */
export function words(state: State): { title: string; advice: string; code?: string } | undefined {
  switch (state.kind) {
    case "playing":
      return undefined;
    case "connecting":
      return { title: "Connecting…", advice: "" };
    case "broken":
      return { title: "Reconnecting…", advice: "Playback resumes automatically." };
    case "waiting":
      return { title: "Not live yet.", advice: "Playback starts automatically." };
    case "ended":
      return { title: "The stream has ended.", advice: "If it goes on, you see it here." };
    case "refused":
      return state.problem;
  }
}

function screenButton(label: string, name: IconName, click: () => void): HTMLButtonElement {
  const button = h("button", { class: "round", attrs: { type: "button", "aria-label": label, title: label }, on: { click } });
  setIcon(button, name);
  return button;
}

function renderButton(button: HTMLButtonElement, name: IconName, label: string, key: string): void {
  setIcon(button, name);
  setAttr(button, "aria-label", label);
  setAttr(button, "title", `${label} (${key})`);
}
