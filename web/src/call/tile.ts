// Participant tile: video or initials, with a status bar.

import { h, setAttr, setText, show } from "../core/dom";
import { setIcon } from "../core/icons";
import { locale, withWords } from "../core/words";
import { t } from "../words/call";
import type { Rect } from "./layout";
import { hue, initials, QUALITY_BARS, type Picture, type Tile, type TileSource } from "./model";

/** A video taller than its tile by more than this factor is shown whole, with bars: cutting would take the head. */
const CROP_TALL_MAX = 1.8;
/** The same for wider video in a group, whose tiles are small: faces are in the middle, so more may be cropped. */
const CROP_WIDE_MAX = 3.6;

/** What a user can ask of a tile. */
export interface TileEvents {
  togglePin(): void;
  /** Opens its menu at `button`. */
  openMenu(button: HTMLElement): void;
  flipCamera(): void;
}

/** What a tile shows beyond the model. */
export interface TileExtras {
  /** Whether it offers to switch the camera. */
  flips: boolean;
  /** What covers its picture. */
  overlay: HTMLElement | undefined;
}

/** A tile on the page. */
export class TileView {
  readonly element: HTMLElement;
  readonly video: HTMLVideoElement;
  /** Holds the video and its overlay, and is enlarged with a shared screen. */
  private readonly frame = h("div", { class: "tile-frame" });
  private readonly avatar = h("div", { class: "avatar", attrs: { "aria-hidden": "true" } });
  private readonly name = h("span", { class: "tile-name", attrs: { dir: "auto" } });
  private readonly role = h("span", { class: "role" });
  private readonly microphone = h("span", { class: "tile-mic" });
  private readonly bars = h("span", { class: "bars", attrs: { role: "img" } }, h("i"), h("i"), h("i"));
  private readonly note = h("p", { class: "tile-note" });
  private readonly handPlace = h("span");
  private readonly hand = h("p", { class: "tile-hand hand" }, this.handPlace);
  private readonly menu = h("button", { class: "tile-button tile-menu", attrs: { type: "button", "aria-haspopup": "menu" } });
  private readonly flip = h("button", { class: "tile-button tile-flip", attrs: { type: "button", "aria-label": t("switchCamera"), title: t("switchCamera") } });
  private overlay: HTMLElement | undefined;
  private picture: Picture | undefined;
  private tile: Tile | undefined;

  constructor(source: TileSource, events: TileEvents) {
    this.video = h("video", { attrs: { playsinline: "", autoplay: "", "aria-hidden": "true", tabindex: "-1" } });
    this.video.muted = true;
    for (const event of ["resize", "loadeddata", "emptied"]) this.video.addEventListener(event, () => this.onFrames());
    this.frame.append(this.video);

    setIcon(this.menu, "more");
    setIcon(this.flip, "flip");
    setIcon(this.hand, "hand");
    setIcon(this.microphone, "micOff");
    const bar = h("div", { class: "tile-bar" }, this.microphone, this.role, this.name, this.bars);
    this.element = h("div", { class: "tile", attrs: { role: "group" } }, this.avatar, this.frame, this.note, this.hand, bar, this.flip, this.menu);

    this.menu.addEventListener("click", () => events.openMenu(this.menu));
    this.flip.addEventListener("click", () => events.flipCamera());
    this.element.addEventListener("contextmenu", (event) => {
      // A long press on an overlay, such as a pen that rests, is the overlay's.
      if (event.target instanceof Node && this.overlay?.contains(event.target)) return;
      event.preventDefault();
      events.openMenu(this.menu);
    });

    if (source === "camera") this.frame.addEventListener("dblclick", () => events.togglePin());
    else void withWords(import("./magnifier")).then(({ Magnifier }) => new Magnifier(this.element, this.frame, this.video));
  }

  /** Draws `tile`. */
  render(tile: Tile, extras: TileExtras): void {
    this.setPicture(tile.picture);
    this.setOverlay(extras.overlay);
    setAttr(this.element, "aria-label", describe(tile));
    setAttr(this.element, "data-identity", tile.identity);
    setAttr(this.element, "data-source", tile.source);
    setAttr(this.element, "data-local", String(tile.local));
    this.element.classList.toggle("speaking", tile.speaking);
    this.element.classList.toggle("mirrored", tile.mirrored);
    setText(this.avatar, initials(tile.name));
    this.element.style.setProperty("--hue", String(hue(tile.identity)));
    setText(this.name, tile.local ? t("you") : nameOf(tile));
    setText(this.role, tile.role === undefined ? "" : t(tile.role));
    show(this.role, tile.role !== undefined);
    show(this.microphone, !tile.microphoneOn);
    show(this.bars, tile.source === "camera");
    setAttr(this.bars, "data-lit", String(QUALITY_BARS[tile.quality]));
    setAttr(this.bars, "data-quality", tile.quality);
    for (const name of ["aria-label", "title"]) setAttr(this.bars, name, t(`quality_${tile.quality}`));
    show(this.hand, tile.hand !== undefined);
    setText(this.handPlace, tile.hand?.toLocaleString(locale()) ?? "");
    show(this.flip, extras.flips);
    setAttr(this.menu, "aria-label", t("optionsFor", { name: nameOf(tile) }));
    this.tile = tile;
    this.onFrames();
  }

  /** Moves the tile. Undefined: it is not shown, and its video need not be sent. */
  place(rect: Rect | undefined): void {
    show(this.element, rect !== undefined);
    if (rect === undefined) return;
    const { style } = this.element;
    style.width = `${rect.width}px`;
    style.height = `${rect.height}px`;
    style.transform = `translate(${rect.x}px, ${rect.y}px)`;
    this.element.classList.toggle("small", rect.width < 180);
    style.setProperty("--avatar", `${Math.round(Math.min(rect.width, rect.height) * 0.4)}px`);
    this.fit(rect);
  }

  /** Takes the tile off the page. */
  remove(): void {
    this.setPicture(undefined);
    this.element.remove();
  }

  private setPicture(picture: Picture | undefined): void {
    if (picture === this.picture) return;
    this.picture?.detach(this.video);
    this.picture = picture;
    picture?.attach(this.video);
  }

  private setOverlay(overlay: HTMLElement | undefined): void {
    if (overlay === this.overlay) return;
    this.frame.querySelector(".tile-overlay")?.remove();
    this.overlay = overlay;
    if (overlay !== undefined) this.frame.append(h("div", { class: "tile-overlay" }, overlay));
  }

  /** Shows the video once it has frames, and a note before that or while it is paused. */
  private onFrames(): void {
    if (this.tile === undefined) return;
    const hasFrames = this.picture !== undefined && this.video.videoWidth > 0;
    this.element.classList.toggle("has-picture", hasFrames);
    const starting = this.picture !== undefined && !hasFrames;
    setText(this.note, t(this.tile.paused ? "paused" : "starting"));
    setAttr(this.note, "title", this.tile.paused ? t("tooSlow") : undefined);
    show(this.note, this.tile.paused || (starting && this.tile.source === "screen"));
    this.fit();
  }

  private fit(size: { width: number; height: number } = { width: this.element.clientWidth, height: this.element.clientHeight }): void {
    const { videoWidth, videoHeight } = this.video;
    if (videoWidth === 0 || size.height === 0) return;
    const ratio = videoWidth / videoHeight / (size.width / size.height);
    const wideMax = this.element.closest(".duo") === null ? CROP_WIDE_MAX : CROP_TALL_MAX;
    this.element.classList.toggle("whole", ratio > wideMax || 1 / ratio > CROP_TALL_MAX);
  }
}

function nameOf({ source, name }: Tile): string {
  return source === "screen" ? t("screenOf", { name }) : name;
}

/** A list of facts about a tile, for screen readers. */
function describe(tile: Tile): string {
  if (tile.source === "screen") return nameOf(tile);

  const facts = [
    tile.local ? t("nameYou", { name: tile.name }) : tile.name,
    t(tile.microphoneOn ? "microphoneIsOn" : "microphoneIsOff"),
    t(tile.picture === undefined ? "cameraIsOff" : "cameraIsOn"),
  ];
  if (tile.role !== undefined) facts.unshift(t(tile.role));
  if (tile.hand !== undefined) facts.push(t("handPlace", { place: tile.hand }));
  return new Intl.ListFormat(locale(), { type: "unit", style: "short" }).format(facts);
}
