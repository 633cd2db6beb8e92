// The player's surface: the video, its buttons and a notice.

import { clock } from "../core/clock";
import { h, setAttr, setText, show } from "../core/dom";
import { setIcon, type IconName } from "../core/icons";
import { language } from "../core/words";
import { t } from "../words/player";
import type { Chapter } from "./chapters";
import { handleKey } from "./keys";
import { settingsRows, type Renditions } from "./settings";
import { Timeline } from "./timeline";
import { canSetVolume } from "./volume";

/** The bar goes after this long without pointer or key. */
const IDLE_MS = 2_500;
const RENDER_ON = ["play", "pause", "playing", "waiting", "canplay", "timeupdate", "durationchange", "progress", "volumechange", "emptied", "loadedmetadata"];

/** What the controls need of their player. */
export interface Controlled extends Renditions {
  play(): Promise<void>;
}

export class Controls {
  readonly element: HTMLElement;
  readonly timeline: Timeline;
  private hasAutomaticChapters = false;
  private readonly start = button("start", () => this.toggle());
  private readonly playing = button("", () => this.toggle());
  private readonly mute = button("", () => (this.video.muted = !this.video.muted));
  private readonly volume = h("input", { class: "volume", attrs: { type: "range", min: "0", max: "1", step: "0.05" } });
  private readonly time = h("span", { class: "time" });
  private readonly chapter = h("span", { class: "chapter" });
  private readonly settings = button("", () => this.showMenu(this.menu.hidden as boolean));
  private readonly inset = button("inset", () => void (document.pictureInPictureElement ? document.exitPictureInPicture() : this.video.requestPictureInPicture()).catch(() => {}));
  private readonly full = button("", () => this.fullScreen());
  private readonly menu = h("div", { class: "menu", attrs: { role: "group" } });
  private readonly notice = h("p", { class: "notice", attrs: { role: "status", dir: "auto" } });
  /** The page's own elements. They are within the surface, so full screen shows them too. */
  private readonly overlay = h("slot", { attrs: { name: "overlay" } });
  private isLive = false;
  private idleTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(
    private readonly video: HTMLVideoElement,
    private readonly player: Controlled,
  ) {
    this.timeline = new Timeline(video);
    const buttons = h("div", { class: "buttons" }, this.playing, this.mute, this.volume, this.time, this.chapter, this.settings, this.inset, this.full);
    const bar = h("div", { class: "bar", attrs: { part: "controls" } }, this.timeline.element, buttons);
    this.element = h("div", { class: "player", attrs: { tabindex: "0", role: "group", lang: language(), dir: "ltr" } }, video, this.overlay, this.start, this.notice, bar, this.menu);
    this.listen();
    this.describe("", false);
    this.say("");
  }

  /** Shows what is played. The labels are set here, because their language may come later than the element. */
  describe(name: string, isLive: boolean): void {
    this.isLive = isLive;
    setAttr(this.element, "aria-label", name === "" ? t("player") : t("playerOf", { name }));
    show(this.volume, canSetVolume());
    setAttr(this.volume, "aria-label", t("volume"));
    setAttr(this.menu, "aria-label", t("settings"));
    label(this.start, "play", t("play"));
    label(this.settings, "settings", t("settings"));
    label(this.inset, "inset", t("inset"));
    label(this.full, "full", t("full"));

    this.showMenu(false);
    this.render();
  }

  showChapters(chapters: readonly Chapter[], areAutomatic = false): void {
    this.hasAutomaticChapters = areAutomatic;
    this.timeline.chapters = chapters;
    this.render();
  }

  /** Shows why nothing plays; empty: it does. */
  say(text: string): void {
    setText(this.notice, text);
    this.element.classList.toggle("failed", text !== "");
  }

  toggle = (): void => {
    if (this.video.paused) void this.player.play().catch(() => {});
    else this.video.pause();
  };

  fullScreen = (): void => {
    if (this.element.matches(":fullscreen")) void document.exitFullscreen();
    else if (document.fullscreenEnabled) void this.element.requestFullscreen().catch(() => {});
    // An iPhone has it for videos only.
    else (this.video as { webkitEnterFullscreen?: () => void }).webkitEnterFullscreen?.();
  };

  private listen(): void {
    const { element, video } = this;
    for (const name of RENDER_ON) video.addEventListener(name, () => this.render());
    this.volume.addEventListener("input", () => Object.assign(video, { volume: this.volume.valueAsNumber, muted: false }));
    video.addEventListener("pointerup", ({ pointerType, button }) => {
      // A finger has no other way to bring the bar back.
      const isWaking = pointerType === "touch" && !element.classList.contains("awake") && !video.paused;
      if (!this.menu.hidden) this.showMenu(false);
      else if (button === 0 && !isWaking) this.toggle();
    });
    video.addEventListener("dblclick", this.fullScreen);
    this.overlay.addEventListener("slotchange", () => {
      // Picture in picture would show the video without them.
      video.disablePictureInPicture = this.overlay.assignedElements().length > 0;
      this.render();
    });
    for (const name of ["pointermove", "pointerup", "keydown", "focusin"]) element.addEventListener(name, () => this.wake());
    element.addEventListener("keydown", (event) => {
      if (event.key === "Escape" && !this.menu.hidden) {
        this.showMenu(false);
        this.settings.focus();
      } else if (handleKey(event, video, this, this.isLive)) event.preventDefault();
    });
  }

  private wake(): void {
    this.element.classList.add("awake");
    clearTimeout(this.idleTimer);
    this.idleTimer = setTimeout(() => this.element.classList.remove("awake"), IDLE_MS);
  }

  private showMenu(on: boolean): void {
    this.menu.replaceChildren(...(on ? settingsRows(this.video, this.player, this.isLive, this.timeline.chapters, this.hasAutomaticChapters) : []));
    show(this.menu, on);
    setAttr(this.settings, "aria-expanded", String(on));
    this.menu.querySelector<HTMLElement>("label:not([hidden]) select")?.focus();
  }

  private render(): void {
    const { paused, muted, volume, currentTime, duration, readyState, videoWidth } = this.video;
    this.element.classList.toggle("paused", paused);
    this.element.classList.toggle("waiting", !paused && readyState < HTMLMediaElement.HAVE_FUTURE_DATA);
    label(this.playing, paused ? "play" : "pause", paused ? t("play") : t("pause"));
    label(this.mute, muted || volume === 0 ? "soundOff" : "sound", muted ? t("unmute") : t("mute"));
    this.volume.value = String(muted ? 0 : volume);
    this.volume.style.setProperty("--played", `${muted ? 0 : 100 * volume}%`);
    setText(this.time, this.isLive ? t("live") : `${clock(currentTime)} / ${clock(duration)}`);
    setText(this.chapter, this.timeline.titleAt(currentTime));
    show(this.timeline.element, !this.isLive);
    show(this.settings, !this.isLive || this.player.qualities.length > 1 || this.player.audioTracks.length > 1);
    show(this.inset, document.pictureInPictureEnabled === true && !this.video.disablePictureInPicture && videoWidth > 0);
    this.timeline.render();
  }
}

function button(className: string, click: () => void): HTMLButtonElement {
  return h("button", { class: className, attrs: { type: "button" }, on: { click } });
}

function label(element: HTMLElement, icon: IconName, text: string): void {
  setIcon(element, icon);
  setAttr(element, "aria-label", text);
  setAttr(element, "title", text);
}
