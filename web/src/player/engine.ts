// Feeds a source to a video element: by hls.js, by the browser's own HLS, or as a file.

import type Hls from "hls.js";
import { h } from "../core/dom";
import { signed } from "../watch/place";
import { errorOf, isBrief, isSameButSigned, PlayerError, resigned, type Source } from "./source";

const HLS_TYPE = "application/vnd.apple.mpegurl";
/** Seconds that were seen and are kept. */
const KEPT_SECONDS = 60;
/** After a recovery from a media error, playback must move this far before another is tried. */
const RECOVERED_SECONDS = 5;

/** What Safari has in `audioTracks`; other browsers lack the list. */
type NativeAudioTracks = ArrayLike<{ language: string; label: string; enabled: boolean }>;

/** What the playlist says of an audio track. Either may be empty. */
export interface AudioName {
  language: string;
  label: string;
}

/** A source that is attached. */
export interface Engine {
  /** The heights that can be chosen, highest first. */
  heights(): number[];
  /** 0: by bandwidth. */
  choose(height: number): void;
  audioTracks(): AudioName[];
  /** The position of the audio track that plays. */
  audioTrack(): number;
  chooseAudio(index: number): void;
  /** Where a live stream is played from. */
  liveEdge(): number | undefined;
  /** Gives an asset's later requests this signature. Absent where the browser makes the requests. */
  renew?(signature: string): void;
  close(): void;
}

export interface EngineOptions {
  /** Seconds; undefined: the beginning, or the live edge. */
  start: number | undefined;
  signal: AbortSignal;
  /** The asset has other files than those that play, as after a replacement. */
  changed(): void;
  failed(error: PlayerError): void;
}

export async function attach(video: HTMLVideoElement, source: Source, options: EngineOptions): Promise<Engine> {
  const isNative = video.canPlayType(HLS_TYPE) !== "";
  // Other browsers claim HLS too, but offer no choice of quality.
  const isSafari = isNative && "webkitSetPresentationMode" in video;
  if (source.hls !== undefined && !isSafari && "MediaSource" in window) {
    const { default: HlsClass } = await import("hls.js");
    options.signal.throwIfAborted();
    if (HlsClass.isSupported()) return byScript(HlsClass, video, source, source.hls, options);
  }
  if (source.hls !== undefined && isNative) return natively(video, { ...source, subtitles: [] }, source.hls, options);
  if (source.mp4 === undefined) throw new PlayerError("unsupported");
  return natively(video, source, source.mp4, options);
}

function byScript(HlsClass: typeof Hls, video: HTMLVideoElement, { isLive, duration, licence, subtitles }: Source, url: string, { start, signal, changed, failed }: EngineOptions): Engine {
  const { origin, search } = new URL(url);
  let renewed: string | undefined;
  const current = (asked: string): string => {
    if (isLive) return signed(asked, search.slice(1));
    return renewed !== undefined && asked.startsWith(`${origin}/`) ? resigned(asked, renewed) : asked;
  };
  const hls = new HlsClass({
    startPosition: start ?? -1,
    backBufferLength: KEPT_SECONDS,
    capLevelToPlayerSize: true,
    // Its own text tracks are `data:` URLs, which a Content Security Policy blocks.
    subtitleTrackController: undefined,
    subtitleStreamController: undefined,
    timelineController: undefined,
    xhrSetup: (request, asked) => request.open("GET", current(asked), true),
    licenseXhrSetup: (request, asked) => request.open("POST", current(asked), true),
    ...(licence !== undefined && { emeEnabled: true, drmSystems: { "org.w3.clearkey": { licenseUrl: licence } } }),
  });

  let recoveredAt = -Infinity;
  const recover = (): void => {
    if (Math.abs(video.currentTime - recoveredAt) < RECOVERED_SECONDS) return failed(new PlayerError("unsupported"));
    recoveredAt = video.currentTime;
    hls.recoverMediaError();
  };
  let playlist: string | undefined;
  hls.on(HlsClass.Events.MANIFEST_LOADED, (_, { networkDetails }) => (playlist = (networkDetails as XMLHttpRequest).responseText));
  // hls.js asks for a missing segment for half a minute, which outlasts the playlist in any cache.
  const checkPlaylist = async (known: string): Promise<void> => {
    const text = await fetch(current(url), { signal, cache: "reload" }).then((response) => response.text()).catch(() => known);
    if (!isSameButSigned(text, known) && !signal.aborted) changed();
  };

  // hls.js tries a refused segment for 15 s. A viewer who has nothing left to watch is told at once.
  const checkSignature = async (): Promise<void> => {
    const asked = current(url);
    const status = await fetch(asked, { signal, cache: "reload" }).then((response) => response.status, () => 0);
    const isStalled = video.readyState < HTMLMediaElement.HAVE_FUTURE_DATA;
    if (status === 403 && isStalled && asked === current(url)) failed(new PlayerError("forbidden"));
  };

  if (isBrief(duration)) {
    hls.on(HlsClass.Events.FRAG_BUFFERED, (_, { frag }) => {
      if (frag.endList) hls.trigger(HlsClass.Events.BUFFER_EOS, { type: frag.elementaryStreams.video ? "video" : "audio" });
    });
  }

  const { ErrorDetails, ErrorTypes } = HlsClass;
  // A recovery from these loads nothing, so no further error would follow.
  const lacksCodec = [ErrorDetails.MANIFEST_INCOMPATIBLE_CODECS_ERROR, ErrorDetails.BUFFER_INCOMPATIBLE_CODECS_ERROR, ErrorDetails.BUFFER_ADD_CODEC_ERROR];
  hls.on(HlsClass.Events.ERROR, (_, { fatal, type, details, response }) => {
    if (response?.code === 404 && !isLive && playlist !== undefined) void checkPlaylist(playlist);
    if (response?.code === 403 && !isLive && !fatal) void checkSignature();
    if (!fatal) return;
    if (type === ErrorTypes.NETWORK_ERROR) return failed(errorOf(response?.code ?? 0, absence(isLive)));
    if (type !== ErrorTypes.MEDIA_ERROR || lacksCodec.includes(details)) return failed(new PlayerError("unsupported"));
    recover();
  });
  // hls.js notices an error of the decoder only if it has more to append.
  video.addEventListener("error", recover, { signal });

  hls.loadSource(url);
  hls.attachMedia(video);
  const tracks = addTracks(video, subtitles);
  return {
    heights: () => [...new Set(hls.levels.map(({ height }) => height))].filter(Boolean).sort((a, b) => b - a),
    choose: (height) => (hls.nextLevel = height === 0 ? -1 : hls.levels.map((level) => level.height).lastIndexOf(height)),
    audioTracks: () => hls.audioTracks.map(({ lang, name }) => ({ language: lang ?? "", label: name })),
    audioTrack: () => Math.max(hls.audioTrack, 0),
    chooseAudio: (index) => (hls.audioTrack = index),
    liveEdge: () => hls.liveSyncPosition ?? undefined,
    renew: (signature) => {
      renewed = signature;
      // Subtitles load when they are first shown, and a new address would drop those that have.
      for (const track of tracks) if (track.readyState !== track.LOADED) track.src = current(track.src);
    },
    close: () => {
      tracks.forEach((track) => track.remove());
      hls.destroy();
    },
  };
}

function natively(video: HTMLVideoElement, { isLive, subtitles }: Source, url: string, { start, signal, failed }: EngineOptions): Engine {
  // The element does not tell the HTTP status.
  const explain = async () => {
    const status = await fetch(url, { method: "HEAD", signal }).then((response) => response.status, () => 0);
    const isBroken = video.error?.code === MediaError.MEDIA_ERR_NETWORK;
    if (!signal.aborted) failed(status === 200 && !isBroken ? new PlayerError("unsupported") : errorOf(status, absence(isLive)));
  };
  video.addEventListener("error", () => void explain(), { signal });
  if (start !== undefined) video.addEventListener("loadedmetadata", () => (video.currentTime = start), { signal, once: true });
  addTracks(video, subtitles);
  video.src = url;
  const audioTracks = () => Array.from((video as { audioTracks?: NativeAudioTracks }).audioTracks ?? []);
  return {
    heights: () => [],
    choose: () => {},
    audioTracks,
    audioTrack: () => Math.max(audioTracks().findIndex(({ enabled }) => enabled), 0),
    chooseAudio: (chosen) => audioTracks().forEach((track, index) => (track.enabled = index === chosen)),
    liveEdge: () => (video.seekable.length > 0 ? video.seekable.end(video.seekable.length - 1) : undefined),
    close: () => {
      video.replaceChildren();
      video.removeAttribute("src");
      video.load();
    },
  };
}

/** A file that is gone may have a successor, so the next attempt finds out whether its asset is gone too. */
const absence = (isLive: boolean) => (isLive ? "offline" : "network");

function addTracks(video: HTMLVideoElement, subtitles: Source["subtitles"]): HTMLTrackElement[] {
  return subtitles.map(([srclang, src, label]) => video.appendChild(h("track", { attrs: { kind: "subtitles", srclang, src, label } })));
}
