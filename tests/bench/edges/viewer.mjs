// An HTTP-FLV viewer that compares each frame with the clip, and never reconnects.

import { once } from "node:events";
import { get } from "node:http";

import { FlvReader, isFrame } from "./clip.mjs";

const KEY_FRAME = 0x17;
const SILENT_MS_MAX = 30_000;

export class Viewer {
  /** The frames since `reset`. */
  frames = 0;
  /** The frames since `reset` that it missed by going on from a later key frame. */
  skipped = 0;
  /** @type {string | undefined} The first thing that went wrong. */
  fault;
  /** @type {number | undefined} From its request to its first frame. */
  startMs;
  #createdAt = performance.now();
  #clip;
  #request;
  /** The index in the clip of the frame that is expected. */
  #next;
  #lastFrameAt = 0;
  #pauseMs = 0;

  /**
   * Resolves when the request has been answered, or has failed.
   * @param {{http: string}} server
   * @param {string} stream
   * @param {import("./clip.mjs").Clip} clip
   */
  async start(server, stream, clip) {
    this.#clip = clip;
    this.#request = get(`${server.http}/live/${stream}.flv`, { agent: false, timeout: SILENT_MS_MAX });
    this.#request.on("timeout", () => this.#request.destroy(new Error("silence")));
    this.#request.on("error", (error) => this.#fail(error.message));

    const [answer] = await once(this.#request, "response").catch(() => []);
    if (answer?.statusCode !== 200) return this.#fail(`status ${answer?.statusCode}`);

    const reader = new FlvReader();
    answer.on("close", () => this.#fail("disconnected"));
    answer.on("data", (piece) => {
      for (const frame of reader.read(piece).filter(isFrame)) this.#onFrame(frame);
    });
  }

  reset() {
    this.frames = 0;
    this.skipped = 0;
    this.#pauseMs = 0;
    this.#lastFrameAt = performance.now();
  }

  /** The longest time without a frame since `reset`, including a pause that still lasts. */
  get pauseMs() {
    return Math.max(this.#pauseMs, performance.now() - this.#lastFrameAt);
  }

  async close() {
    this.#request.destroy();
  }

  /** @param {Buffer} frame */
  #onFrame(frame) {
    const { frames } = this.#clip;
    const index = frames[this.#next]?.equals(frame) ? this.#next : frames.findIndex((other) => other.equals(frame));
    const ahead = (index - (this.#next ?? index) + frames.length) % frames.length;
    if (index < 0) this.#fail("a damaged frame");
    if (ahead > frames.length / 2) this.#fail("a repeated frame");
    if (index !== this.#next && frame[0] !== KEY_FRAME) this.#fail("no key frame after a gap");

    this.#next = (index + 1) % frames.length;
    this.startMs ??= performance.now() - this.#createdAt;
    this.frames += 1;
    this.skipped += ahead;
    this.#pauseMs = this.pauseMs;
    this.#lastFrameAt = performance.now();
  }

  /** @param {string} fault */
  #fail(fault) {
    this.fault ??= fault;
  }
}
