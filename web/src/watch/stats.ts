// Playback statistics.

import { h, setText, show } from "../core/dom";

const EVERY_MS = 1_000;

/** A small table over the video. It samples only while open. */
export class FiguresView {
  readonly element = h("dl", { class: "figures" });
  private readonly values = new Map<string, HTMLElement>();
  private timer: ReturnType<typeof setInterval> | undefined;
  private before: { at: number; frames: number } | undefined;

  constructor(
    private readonly video: HTMLVideoElement,
    private readonly delay: () => Promise<number | undefined>,
  ) {
    for (const name of ["Delay", "Video", "Dropped"]) {
      const value = h("dd", { text: "–" });
      this.values.set(name, value);
      this.element.append(h("div", {}, h("dt", { text: name }), value));
    }
    this.values.get("Delay")?.parentElement?.setAttribute("title", "How far playback is behind the newest received frame");
    this.element.hidden = true;
  }

  setOpen(open: boolean): void {
    clearInterval(this.timer);
    show(this.element, open);
    if (!open) return;
    void this.look();
    this.timer = setInterval(() => void this.look(), EVERY_MS);
  }

  private async look(): Promise<void> {
    const { videoWidth, videoHeight } = this.video;
    const { totalVideoFrames: frames, droppedVideoFrames: dropped } = this.video.getVideoPlaybackQuality();
    const now = { at: performance.now(), frames };
    const fps = this.before && ((now.frames - this.before.frames) * 1_000) / (now.at - this.before.at);
    this.before = now;
    this.tell("Delay", delayText(await this.delay()));
    this.tell("Video", pictureText(videoWidth, videoHeight, fps));
    this.tell("Dropped", droppedText(dropped, frames));
  }

  private tell(name: string, text: string): void {
    const value = this.values.get(name);
    if (value !== undefined) setText(value, text);
  }
}

/** A delay in seconds, for display. */
export function delayText(seconds: number | undefined): string {
  if (seconds === undefined) return "–";
  return seconds < 1 ? `${Math.round(seconds * 100) * 10} ms` : `${seconds.toFixed(1)} s`;
}

/** Resolution and frame rate. */
export function pictureText(width: number, height: number, fps: number | undefined): string {
  if (width === 0) return "none";
  const size = `${width}×${height}`;
  return fps === undefined || fps < 0 ? size : `${size} @ ${Math.round(fps)}`;
}

/** Frames dropped for being late. */
export function droppedText(dropped: number, frames: number): string {
  return frames === 0 ? "–" : `${dropped} of ${frames}`;
}
