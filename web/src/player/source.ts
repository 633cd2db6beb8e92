// What to play: the signed URLs of an asset, or the playlist of a live stream.

import { en } from "../words/player/en";

/** Ends the name of subtitles that a machine wrote. */
export const AUTOMATIC_MARK = " (automatic)";

/** As the node writes it into an asset's URLs and playlists. */
const SIGNATURE = /txSecret=\w+&txTime=\w+/g;

/** Absolute URLs. */
export interface Source {
  name: string;
  isLive: boolean;
  /** In seconds; absent or 0: unknown. */
  duration?: number;
  hls?: string;
  mp4?: string;
  cover?: string;
  sprites?: string;
  chapters?: string;
  /** Whether a machine wrote the chapters. */
  hasAutomaticChapters?: boolean;
  licence?: string;
  /** WebVTT by language, each with the name that it has in HLS. */
  subtitles: [language: string, url: string, name: string][];
}

/** Why nothing plays. Its message is English, because programs get it. */
export class PlayerError extends Error {
  constructor(
    readonly reason: "forbidden" | "notFound" | "notReady" | "offline" | "network" | "unsupported",
    /** Whether it is tried again by itself. */
    readonly isTemporary = reason === "notReady" || reason === "offline" || reason === "network",
  ) {
    super(en[reason]);
  }
}

const BRIEF_SECONDS = 1;

/**
 * Whether an asset is played as a file, or else is told where it ends. hls.js does not signal the end of one under
 * 0.2 s, for which Chromium then waits for ever.
 */
export function isBrief(duration: number | undefined): boolean {
  return (duration ?? Infinity) < BRIEF_SECONDS;
}

type Urls = Partial<Record<"name" | "hls" | "mp4" | "cover" | "sprites" | "chapters" | "licence", string>> & {
  duration?: number;
  subtitles?: Record<string, string>;
  tracks?: { role: string; language: string; label: string; origin: string }[];
};

/** The error of an HTTP status; 0: there was no response. `absence` is what a 404 means. */
export function errorOf(status: number, absence: PlayerError["reason"]): PlayerError {
  if (status === 401 || status === 403) return new PlayerError("forbidden");
  if (status === 404 || status === 410) return new PlayerError(absence);
  return new PlayerError(status === 409 ? "notReady" : "network");
}

export function liveSource(server: URL, stream: string, token: string): Source {
  return { name: stream, isLive: true, hls: address(server, `live/${encodeURIComponent(stream)}/all.m3u8`, token), subtitles: [] };
}

export async function assetSource(server: URL, asset: string, token: string, signal: AbortSignal): Promise<Source> {
  const response = await fetch(address(server, `library/${encodeURIComponent(asset)}/play.json`, token), { signal, cache: "no-cache" }).catch(() => undefined);
  if (!response?.ok) throw errorOf(response?.status ?? 0, "notFound");
  const urls = (await response.json()) as Urls;
  const absolute = (url: string | undefined) => url && new URL(url, server).href;
  const tracks = urls.tracks ?? [];
  const nameOf = (language: string) => {
    const track = tracks.find((track) => track.role === "subtitles" && track.language === language);
    return (track?.label || language) + (track?.origin === "machine" ? AUTOMATIC_MARK : "");
  };
  return {
    name: urls.name ?? "",
    isLive: false,
    duration: urls.duration,
    hls: isBrief(urls.duration) && urls.mp4 ? undefined : absolute(urls.hls),
    mp4: absolute(urls.mp4),
    cover: absolute(urls.cover),
    sprites: absolute(urls.sprites),
    chapters: absolute(urls.chapters),
    hasAutomaticChapters: tracks.some(({ role, origin }) => role === "chapters" && origin === "machine"),
    licence: absolute(urls.licence),
    subtitles: Object.entries(urls.subtitles ?? {}).map(([language, url]) => [language, new URL(url, server).href, nameOf(language)]),
  };
}

/** A URL, or a text with an asset's URLs, with another signature. */
export function resigned(text: string, signature: string): string {
  return text.replace(SIGNATURE, signature);
}

/** The signature of an asset's URL; empty where playback is open. */
export function signatureOf(url: string): string {
  return url.match(SIGNATURE)?.[0] ?? "";
}

/** Whether two playlists, or two sources as JSON, differ in their signatures at most. */
export function isSameButSigned(one: string, other: string): boolean {
  return resigned(one, "") === resigned(other, "");
}

function address(server: URL, path: string, token: string): string {
  return Object.assign(new URL(path, server), { search: token.trim() }).href;
}
