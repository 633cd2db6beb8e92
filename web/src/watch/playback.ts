// The video element with what plays in it, and the viewer's choices of sound and picture.

import { h } from "../core/dom";
import { recall, remember } from "../core/remember";
import { t } from "../words/watch";
import { Past } from "./past";
import type { Place } from "./place";
import { Player } from "./player";

const REDRAW_ON = ["play", "pause", "volumechange", "resize"];

/** Plays a stream until it is closed. */
export class Playback {
  readonly video = h("video", { attrs: { playsinline: "", "aria-label": t("liveVideo") } });
  readonly player: Player;
  readonly past: Past;
  hasCaptions: boolean = recall("watch.captions") === "1";
  /** Not remembered: it costs battery. */
  isSharpened = false;

  /** `changed` is called whenever something that can be read here did. */
  constructor(
    readonly place: Place,
    private readonly changed: () => void,
  ) {
    const { video } = this;
    const volume = Number(recall("player.volume") ?? 1);
    if (volume >= 0 && volume <= 1) video.volume = volume;
    video.muted = recall("watch.muted") === "1";
    for (const event of REDRAW_ON) video.addEventListener(event, changed);

    this.player = new Player(video, place, () => {
      if (this.player.state.kind === "playing") this.past.watch();
      changed();
    });
    this.past = new Past(video, place, {
      leave: () => this.player.close(),
      comeBack: () => this.player.restart(),
      changed,
    });
  }

  /** From 0 to 1; 0 while it is muted. */
  get volume(): number {
    return this.video.muted ? 0 : this.video.volume;
  }

  /** Zero mutes, and leaves the volume to which unmuting returns. */
  setVolume(wanted: number): void {
    const volume = Math.min(1, Math.round(wanted * 100) / 100);
    if (volume > 0) {
      this.video.volume = volume;
      remember("player.volume", String(volume));
    }
    this.setMuted(volume <= 0);
  }

  /** Only this choice is remembered, and not a browser's refusal to play audio. */
  setMuted(isMuted: boolean): void {
    remember("watch.muted", isMuted ? "1" : "0");
    this.video.muted = isMuted;
    this.player.silenced = false;
    this.changed();
  }

  setCaptions(isOn: boolean): void {
    this.hasCaptions = isOn;
    remember("watch.captions", isOn ? "1" : "0");
    this.changed();
  }

  setSharpened(isOn: boolean): void {
    this.isSharpened = isOn;
    this.changed();
  }

  toggleInset(): void {
    const toggled = document.pictureInPictureElement
      ? document.exitPictureInPicture()
      : this.video.requestPictureInPicture();
    toggled.catch(() => {});
  }

  toggleFull(): void {
    if (document.fullscreenElement) {
      void document.exitFullscreen();
    } else if (document.fullscreenEnabled) {
      this.video
        .closest(".screen")
        ?.requestFullscreen()
        .catch(() => {});
    } else {
      // An iPhone has it for videos only.
      (this.video as { webkitEnterFullscreen?: () => void }).webkitEnterFullscreen?.();
    }
  }

  close(): void {
    this.past.close();
    this.player.close();
  }
}
