// Egress model. Pure.

import { t } from "../words/meeting";

/** Layout of participants in the video. */
export const LAYOUTS = ["grid", "speaker", "screen"] as const;
export type Layout = (typeof LAYOUTS)[number];

/** Most addresses that one live is sent to. */
export const TARGETS_MAX = 10;
/** The longest title that the server draws into the video, in UTF-8. */
export const TITLE_BYTES_MAX = 128;

/**
 * The file names of a recording that is made without going live. One beside a stream keeps the default names, by which
 * viewers can go back in it.
 */
export const RECORDING_ALONE_NAMES = "{inputName}-{startTime}";

/** Playback URLs. */
export interface Playback {
  rtmp: string;
  flv: string;
  hls: string;
}

/** A push target. The server never returns its key. */
export interface Target {
  url: string;
  state?: string;
}

/** A room's egress, from `GET /v1/rooms/{room}/egress`. */
export interface Mix {
  id: string;
  stream: string;
  state: string;
  playback?: Playback;
  spec?: { onAir?: boolean; layout?: string; names?: boolean; watermark?: string; recording?: { names?: string } };
  targets?: Target[];
}

/** The status that every participant sees, from `GET /v1/rooms/{room}/audience`. */
export interface Audience {
  live?: boolean;
  /** Viewers can read the chat, also while the stream is still starting. */
  onAir?: boolean;
  /** In milliseconds since 1970. */
  since?: string | number;
  viewers?: number;
  /** The server has no mixer, so that no room can go live. */
  mixingDisabled?: boolean;
  recording?: boolean;
  /** It is sent to other platforms, whose viewers are not counted. */
  pushed?: boolean;
}

/** The code of an error that says the same (docs/reference/errors.md). */
export const MIXING_DISABLED = "4103";
/** The code of the error that the room may run no further egress. */
export const TOO_MANY_EGRESSES = "4102";

/** The requested egress options. */
export interface Wish {
  layout: string;
  names: boolean;
  watermark: string;
  targets?: string[];
  /** False: it has no audience. It cannot be changed. */
  onAir?: boolean;
  /** Null stops it. */
  recording?: { names?: string } | null;
}

/** Whether an egress is running. */
export function runs(mix: Mix | undefined): mix is Mix {
  return mix !== undefined && mix.state !== "ended";
}

/** Whether an egress runs only to record. */
export function onlyRecords(mix: Mix | undefined): boolean {
  // The page of 0.3.0 marked it by the names of its files.
  const isOffAir = mix?.spec?.onAir === false || mix?.spec?.recording?.names === RECORDING_ALONE_NAMES;
  return runs(mix) && isOffAir && (mix.targets ?? []).length === 0;
}

/** Whether to say that the room is live. `mix` is what a host knows. */
export function isLive(audience: Audience | undefined, mix: Mix | undefined): boolean {
  const isSent = audience?.live === true || audience?.onAir === true || audience?.pushed === true;
  return isSent || (runs(mix) && !onlyRecords(mix));
}

/** Parses one URL per line. Throws a user-facing error for an invalid one. */
export function readTargets(text: string): string[] {
  const targets = text.split(/\s+/).filter((line) => line !== "");
  const wrong = targets.find((target) => !/^rtmps?:\/\/[^/]+\/./i.test(target));
  if (wrong !== undefined) throw new Error(t("wrongTarget", { address: wrong }));
  if (targets.length > TARGETS_MAX) throw new Error(t("tooManyTargets", { most: TARGETS_MAX }));
  return targets;
}

/** How long something has lasted, such as `4:07` or `1:04:07`. */
export function lasted(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1_000));
  const two = (value: number) => String(value).padStart(2, "0");
  const minutes = Math.floor(seconds / 60);
  return minutes < 60 ? `${minutes}:${two(seconds % 60)}` : `${Math.floor(minutes / 60)}:${two(minutes % 60)}:${two(seconds % 60)}`;
}
