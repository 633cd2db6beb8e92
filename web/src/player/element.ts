// <stoa-player>: loads what its attributes name, and tells the page what happens.

import { readClock } from "../core/clock";
import { h, setAttr } from "../core/dom";
import { recall, remember } from "../core/remember";
import { withWords } from "../core/words";
import { t } from "../words/player";
import { readChapters, type Chapter } from "./chapters";
import { Controls } from "./controls";
import { attach, type AudioName, type Engine } from "./engine";
import style from "./player.css";
import { keepPosition, positionOf } from "./positions";
import { showSubtitles, subtitleTracks } from "./settings";
import { followShape } from "./shape";
import { assetSource, isSameButSigned, liveSource, PlayerError, resigned, signatureOf, type Source } from "./source";
import { readSprites } from "./sprites";

/** The node that served this script. */
const SERVER = new URL(".", import.meta.url);
const RETRY_MS = 3_000;
/** The position is stored whenever it has moved this far. */
const KEEP_EVERY_SECONDS = 2;
const FORWARDED = ["play", "pause", "ended", "seeked", "volumechange", "ratechange"];

export class StoaPlayer extends HTMLElement {
  static readonly observedAttributes = ["asset", "stream", "token", "muted", "loop"];
  readonly video = h("video", { attrs: { playsinline: "", crossorigin: "anonymous", preload: "metadata", part: "video" } });
  #engine: Engine | undefined;
  /** What the engine plays. */
  #source: Source | undefined;
  #height = 0;
  readonly #controls = new Controls(this.video, this);
  /** Ends the present attempt. */
  #attempt = new AbortController();
  /** The asset or stream of the last attempt, and how to go on with it. */
  #last: { id: string; at?: number; isPlaying: boolean; speed?: number; subtitles?: string; quality?: number; audioTrack?: number; error?: string } | undefined;
  #keptAt = 0;
  readonly #shape = new CSSStyleSheet();
  /** Ends when the element leaves its page. */
  #connection = new AbortController();

  constructor() {
    super();
    const sheet = new CSSStyleSheet();
    sheet.replaceSync(style);
    Object.assign(this.attachShadow({ mode: "open" }), { adoptedStyleSheets: [sheet, this.#shape] }).append(this.#controls.element);
    const { video } = this;
    const volume = Number(recall("player.volume") ?? 1);
    if (volume >= 0 && volume <= 1) video.volume = volume;
    for (const name of FORWARDED) video.addEventListener(name, () => this.#tell(name));
    video.addEventListener("volumechange", () => remember("player.volume", String(video.volume)));
    video.addEventListener("timeupdate", () => this.#progress());
    video.addEventListener("resize", () => video.videoHeight > 0 && this.#tell("qualitychange", { height: video.videoHeight }));
  }

  get currentTime(): number {
    return this.video.currentTime;
  }

  set currentTime(seconds: number) {
    this.video.currentTime = seconds;
  }

  get duration(): number {
    return this.video.duration;
  }

  get paused(): boolean {
    return this.video.paused;
  }

  /** The heights of the renditions, highest first. */
  get qualities(): number[] {
    return this.#engine?.heights() ?? [];
  }

  /** Empty until the event `chapters`. */
  get chapters(): readonly Chapter[] {
    return this.#controls.timeline.chapters;
  }

  /** One of `qualities`, or 0 for automatic choice. */
  get quality(): number {
    return this.#height;
  }

  set quality(height: number) {
    if (height !== 0 && !this.qualities.includes(height)) throw new RangeError(`The quality must be one of ${[0, ...this.qualities].join(", ")}.`);
    this.#height = height;
    if (this.#last) this.#last.quality = height;
    this.#engine?.choose(height);
  }

  /** The language of each audio track, as a BCP 47 tag; empty: unknown. */
  get audioTracks(): string[] {
    return this.audioNames.map(({ language }) => language);
  }

  /** The same with their labels, for the menu. */
  get audioNames(): AudioName[] {
    return this.#engine?.audioTracks() ?? [];
  }

  /** A position in `audioTracks`. */
  get audioTrack(): number {
    return this.#engine?.audioTrack() ?? 0;
  }

  set audioTrack(index: number) {
    const positions = [...this.audioTracks.keys()];
    if (!positions.includes(index)) throw new RangeError(`The audio track must be one of ${positions.join(", ") || "none"}.`);
    if (this.#last) this.#last.audioTrack = index;
    this.#engine?.chooseAudio(index);
  }

  async play(): Promise<void> {
    if (this.video.readyState === HTMLMediaElement.HAVE_NOTHING) await this.#loaded();
    const edge = this.hasAttribute("stream") && this.video.paused ? this.#engine?.liveEdge() : undefined;
    if (edge !== undefined) this.video.currentTime = edge;
    await this.video.play();
  }

  pause(): void {
    this.video.pause();
  }

  connectedCallback(): void {
    this.#connection = new AbortController();
    followShape(this, this.video, this.#shape, this.#connection.signal);
    this.#restart(0);
  }

  disconnectedCallback(): void {
    this.#connection.abort();
    this.#stop();
  }

  attributeChangedCallback(name: string, before: string | null, value: string | null): void {
    const asset = this.getAttribute("asset");
    if (name === "muted" || name === "loop") this.video[name] = value !== null;
    else if (!this.isConnected || before === value) return;
    else if (name === "token" && asset !== null && this.#engine?.renew) void this.#renew(asset, value);
    else this.#restart(0);
  }

  /** Plays on with a new token. Only if that is refused, or the asset has changed, is it loaded again. */
  async #renew(asset: string, token: string | null): Promise<void> {
    const { signal } = this.#attempt;
    const source = await assetSource(SERVER, asset, token ?? "", signal).catch(() => undefined);
    if (signal.aborted || token !== this.getAttribute("token")) return;
    if (source?.hls === undefined || !isSameButSigned(JSON.stringify(source), JSON.stringify(this.#source))) return this.#restart(0);

    const signature = signatureOf(source.hls);
    this.#engine?.renew?.(signature);
    for (const thumbnail of this.#controls.timeline.thumbnails) thumbnail.url = resigned(thumbnail.url, signature);
  }

  /** Waits for the metadata, unless the browser cannot play the source. */
  #loaded(): Promise<void> {
    const waiting = new AbortController();
    const { signal } = waiting;
    const loaded = new Promise<void>((resolve, reject) => {
      const check = (): void => {
        const id = this.getAttribute("asset") ?? this.getAttribute("stream");
        if (this.#last?.id === id && this.#last.error === "unsupported") reject(new PlayerError("unsupported"));
      };
      this.video.addEventListener("loadedmetadata", () => resolve(), { signal });
      this.addEventListener("error", check, { signal });
      check();
    });
    return loaded.finally(() => waiting.abort());
  }

  /** Even without a delay it waits, so that attributes set together load once. */
  #restart(delayMs: number): void {
    this.#stop();
    const { signal } = (this.#attempt = new AbortController());
    const failed = (error: unknown) => signal.aborted || this.#fail(error instanceof PlayerError ? error : new PlayerError("network"));
    setTimeout(() => signal.aborted || void this.#load(signal, failed).catch(failed), delayMs);
  }

  #stop(): void {
    const { currentTime, paused, playbackRate, readyState } = this.video;
    const subtitles = subtitleTracks(this.video).find(({ mode }) => mode === "showing")?.language;
    if (this.#last && this.#engine && readyState > 0) Object.assign(this.#last, { at: currentTime, isPlaying: !paused, speed: playbackRate, subtitles });
    this.#attempt.abort();
    this.#engine?.close();
    this.#engine = undefined;
  }

  async #load(signal: AbortSignal, failed: (error: unknown) => void): Promise<void> {
    const [asset, stream, token] = [this.getAttribute("asset"), this.getAttribute("stream"), this.getAttribute("token") ?? ""];
    const id = asset ?? stream;
    if (id === null) return;
    await withWords(Promise.resolve());
    signal.throwIfAborted();
    const speed = asset === null ? undefined : this.#last?.speed;
    const last = (this.#last = this.#last?.id === id ? this.#last : { id, isPlaying: this.hasAttribute("autoplay"), speed });
    const source = asset === null ? liveSource(SERVER, id, token) : await assetSource(SERVER, id, token, signal);
    signal.throwIfAborted();
    this.#present(source, signal);
    if (source.hls === undefined && source.mp4 === undefined && source.cover !== undefined) return;
    const kept = this.#resumes() ? positionOf(id) : undefined;
    const wanted = source.isLive ? undefined : (last.at ?? readClock(this.getAttribute("start") ?? "") ?? kept);
    // A shorter video may have replaced the one that the viewer left, and nothing would load beyond its end.
    const start = wanted !== undefined && wanted < (source.duration || Infinity) ? wanted : undefined;
    this.video.addEventListener("loadedmetadata", () => this.#begin(source, last.isPlaying), { signal, once: true });
    // The stream may begin again.
    if (source.isLive) this.video.addEventListener("ended", () => failed(new PlayerError("offline")), { signal });
    this.#height = 0;
    this.#source = source;
    this.#engine = await attach(this.video, source, { start, signal, changed: () => this.#restart(0), failed });
  }

  #present({ name, isLive, cover, sprites, chapters, hasAutomaticChapters }: Source, signal: AbortSignal): void {
    const { timeline } = this.#controls;
    this.#controls.describe(name, isLive);
    setAttr(this.video, "poster", this.getAttribute("poster") ?? cover);
    timeline.thumbnails = [];
    this.#controls.showChapters([]);
    // The time line works without them.
    const load = (url: string, use: (webvtt: string) => void) => void fetch(url, { signal }).then((response) => response.text()).then(use).catch(() => {});
    if (sprites !== undefined) load(sprites, (webvtt) => (timeline.thumbnails = readSprites(webvtt, sprites)));
    if (chapters === undefined) return;
    load(chapters, (webvtt) => {
      this.#controls.showChapters(readChapters(webvtt), hasAutomaticChapters);
      this.#tell("chapters", { chapters: this.chapters });
    });
  }

  #begin({ name }: Source, plays: boolean): void {
    delete this.#last?.error;
    this.#controls.say("");
    const { audioTrack: chosen, quality, speed, subtitles } = this.#last ?? {};
    if (speed !== undefined) this.video.playbackRate = speed;
    if (subtitles !== undefined) showSubtitles(this.video, subtitleTracks(this.video).findIndex(({ language }) => language === subtitles));
    if (quality !== undefined && this.qualities.includes(quality)) this.quality = quality;
    if (chosen !== undefined && chosen < this.audioTracks.length) this.audioTrack = chosen;
    this.#tell("ready", { name, qualities: this.qualities, audioTracks: this.audioTracks });
    // Browsers allow more without sound.
    const muted = (error: Error) => (error.name === "NotAllowedError" ? Object.assign(this.video, { muted: true }).play() : undefined);
    if (plays) void this.video.play().catch(muted).catch(() => {});
  }

  #fail({ reason, message, isTemporary }: PlayerError): void {
    const hasEnded = this.video.ended;
    if (isTemporary) this.#restart(RETRY_MS);
    else this.#stop();
    this.#controls.say(t(reason));
    if (this.#last === undefined || this.#last.error === reason) return;
    this.#last.isPlaying ||= hasEnded;
    this.#last.error = reason;
    this.#tell("error", { reason, message, currentTime: this.#last.at ?? 0 });
  }

  #resumes(): boolean {
    return this.hasAttribute("asset") && !["off", "false", "0"].includes(this.getAttribute("resume") ?? "");
  }

  #progress(): void {
    const { currentTime, duration, readyState } = this.video;
    // A video that is emptied reports the time 0, which is not the viewer's position.
    if (readyState === 0) return;

    this.#tell("timeupdate");
    if (!this.#last || !this.#resumes() || Math.abs(currentTime - this.#keptAt) < KEEP_EVERY_SECONDS) return;
    keepPosition(this.#last.id, (this.#keptAt = currentTime), duration);
  }

  #tell(event: string, more: object = {}): void {
    const { currentTime, duration, muted, volume, playbackRate } = this.video;
    this.dispatchEvent(new CustomEvent(event, { detail: { currentTime, duration, muted, volume, playbackRate, ...more } }));
  }
}
