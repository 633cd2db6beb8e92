// Stream player: protocol fallback, reconnection, and waiting for the stream to start.

import { ownBase } from "../core/base";
import type { Problem } from "../core/problem";
import { knock } from "./availability";
import { attemptAt, attempts, type Attempt, type Place, type Quality, type Way } from "./place";
import type { Playing, Start } from "./ways/way";

/** A way that shows nothing within this does not work. WebRTC finds a path at once or never. */
const BEGINS_WITHIN_MS: Record<Way, number> = { whep: 5_000, flv: 10_000, hls: 15_000 };
/** Video frozen for this long counts as a broken stream. */
const STANDS_STILL_MS = 8_000;
const LOOK_EVERY_MS = 250;
/** Pauses between questions whether it is live. */
const ASK_AGAIN_MS = 3_000;
const ASK_AGAIN_MS_MAX = 15_000;

/** Each way's code is loaded when it is tried. */
const LOAD: Record<Way, () => Promise<Start>> = {
  whep: async () => (await import("./ways/whep")).playWhep,
  flv: async () => (await import("./ways/flv")).playFlv,
  hls: async () => (await import("./ways/hls")).playHls,
};

/** Where it stands. */
export type State =
  | { kind: "connecting" }
  | { kind: "playing"; way: Way }
  /** Not live yet. */
  | { kind: "waiting" }
  | { kind: "ended" }
  /** It was playing, and will again. */
  | { kind: "broken" }
  | { kind: "refused"; problem: Problem };

/** Plays one stream in one element until it is closed. */
export class Player {
  state: State = { kind: "connecting" };
  /** The browser wants a click before it plays audio. */
  silenced = false;
  /** The browser wants a click before it plays at all. */
  blocked = false;
  /** The protocol that the user chose; undefined: automatic. */
  chosen: Way | undefined;
  /** What the user chose, until it cannot be played. */
  quality: Quality = "source";
  /** Counts beginnings: a run that is not the newest ends. */
  private turn = 0;
  private playing: Playing | undefined;
  private worked: Way | undefined;
  private seen = false;

  /** `changed` is called whenever something that can be read here did. */
  constructor(
    private readonly video: HTMLVideoElement,
    private readonly place: Place,
    private readonly changed: () => void,
  ) {
    this.chosen = place.way;
    void this.run();
  }

  /** Plays by one way only, or by whatever works. */
  choose(way: Way | undefined): void {
    this.chosen = way;
    this.restart();
  }

  chooseQuality(quality: Quality): void {
    this.quality = quality;
    this.restart();
  }

  /** Plays from the live edge, also after `close`. */
  restart(): void {
    this.stop();
    this.become({ kind: "connecting" });
    void this.run();
  }

  /** Turns the audio on, and plays; to be called from a click. */
  wake(): void {
    this.video.muted = false;
    this.silenced = false;
    void this.begin();
  }

  /** Pauses, or goes on with what is live now. */
  togglePause(): void {
    if (!this.video.paused) return this.video.pause();
    this.playing?.catchUp();
    void this.begin();
  }

  /** How far the video is behind, in seconds. */
  delay(): Promise<number | undefined> {
    return this.playing?.delay().catch(() => undefined) ?? Promise.resolve(undefined);
  }

  /** Ends it, and leaves the element empty. */
  close(): void {
    this.stop();
  }

  private stop(): void {
    this.turn += 1;
    this.playing?.close();
    this.playing = undefined;
  }

  private async run(): Promise<void> {
    const { turn } = this;
    for (let tries = 0; turn === this.turn; tries += 1) {
      const answer = await knock(this.place);
      if (turn !== this.turn) return;
      if (answer.kind === "live") {
        if (await this.tryWays(turn)) tries = -1;
      } else if (answer.kind === "waiting") this.become({ kind: this.seen ? "ended" : "waiting" });
      else if (answer.kind === "away") this.become({ kind: this.seen ? "broken" : "connecting" });
      else this.become(answer);
      // What broke a moment ago is most likely there again.
      if (tries >= 0) await pause(Math.min(ASK_AGAIN_MS_MAX, ASK_AGAIN_MS * 1.2 ** tries));
    }
  }

  /** Whether any protocol played before it failed. */
  private async tryWays(turn: number): Promise<boolean> {
    const { quality } = this;
    const ofSource = attempts(ownBase(), this.place, this.chosen, this.worked);
    for (const attempt of quality === "source" ? ofSource : [attemptAt(ownBase(), this.place, quality), ...ofSource]) {
      const shown = await this.play(attempt, turn);
      if (turn !== this.turn) return false;
      if (shown) {
        this.become({ kind: "broken" });
        return true;
      }
      // HLS would play the last seconds of a stream that has just ended, as if they were live.
      const { kind } = await knock(this.place);
      if (turn !== this.turn) return false;
      if (kind === "ended" || kind === "waiting") {
        this.seen = true;
        this.become({ kind: "ended" });
        return false;
      }

      // A node that is busy makes no renditions.
      this.quality = "source";
    }
    return false;
  }

  private async play({ way, url }: Attempt, turn: number): Promise<boolean> {
    let broke = () => {};
    const over = new Promise<void>((resolve) => (broke = resolve));
    let playing: Playing;
    try {
      const start = await LOAD[way]();
      if (turn !== this.turn) return false;
      playing = await start(this.video, url, broke, way === this.chosen);
    } catch {
      return false;
    }
    if (turn !== this.turn) {
      playing.close();
      return false;
    }
    this.playing = playing;
    void this.begin();
    const shown = await this.follow(way, turn, over);
    // A newer attempt has already closed this one.
    if (this.playing === playing) {
      playing.close();
      this.playing = undefined;
    }
    return shown;
  }

  /** Waits until it breaks or stands still. Whether it ever moved. */
  private follow(way: Way, turn: number, over: Promise<void>): Promise<boolean> {
    return new Promise((resolve) => {
      let shown = false;
      let last = this.video.currentTime;
      let movedAt = performance.now();
      const finish = () => {
        clearInterval(timer);
        this.video.removeEventListener("ended", finish);
        resolve(shown);
      };
      const look = () => {
        if (turn !== this.turn) return finish();
        const now = performance.now();
        const { currentTime, paused } = this.video;
        const moves = currentTime !== last;
        last = currentTime;
        // Hidden pages may be held back by the browser.
        if (moves || paused || document.hidden) movedAt = now;
        if (moves && !shown) {
          shown = true;
          this.seen = true;
          if (this.quality === "source") this.worked = way;
          this.become({ kind: "playing", way });
        }
        if (now - movedAt > (shown ? STANDS_STILL_MS : BEGINS_WITHIN_MS[way])) finish();
      };
      const timer = setInterval(look, LOOK_EVERY_MS);
      // An element that has played all there is counts as paused, as if the viewer had paused it.
      this.video.addEventListener("ended", finish);
      void over.then(finish);
    });
  }

  /** Plays with audio, or without where the browser wants a click first. */
  private async begin(): Promise<void> {
    const refused = await this.refuses();
    if (refused && !this.video.muted) {
      this.video.muted = true;
      this.silenced = true;
      this.blocked = await this.refuses();
    } else {
      this.blocked = refused;
    }
    this.changed();
  }

  private async refuses(): Promise<boolean> {
    try {
      await this.video.play();
      return false;
    } catch (error) {
      return error instanceof DOMException && error.name === "NotAllowedError";
    }
  }

  private become(state: State): void {
    this.state = state;
    this.changed();
  }
}

function pause(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}
