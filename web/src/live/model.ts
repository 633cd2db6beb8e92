// Egress model. Pure.

/** Layout of participants in the video. */
export const LAYOUTS = ["grid", "speaker", "screen"] as const;
export type Layout = (typeof LAYOUTS)[number];

/** Most addresses that one live is sent to. */
export const TARGETS_MAX = 10;
/** Longest title in the video, in characters; the server takes 128 bytes. */
export const TITLE_CHARS_MAX = 40;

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
  spec?: { layout?: string; names?: boolean; watermark?: string };
  targets?: Target[];
}

/** The status that every participant sees, from `GET /v1/rooms/{room}/audience`. */
export interface Audience {
  live?: boolean;
  /** In milliseconds since 1970. */
  since?: string | number;
  viewers?: number;
  /** The server has no mixer, so that no room can go live. */
  mixingDisabled?: boolean;
}

/** The code of an error that says the same (docs/reference/errors.md). */
export const MIXING_DISABLED = "4103";

/** The requested egress options. */
export interface Wish {
  layout: string;
  names: boolean;
  watermark: string;
  targets?: string[];
}

/** Whether an egress is running. */
export function runs(mix: Mix | undefined): mix is Mix {
  return mix !== undefined && mix.state !== "ended";
}

/** Parses one URL per line. Throws a user-facing error for an invalid one. */
export function readTargets(text: string): string[] {
  const targets = text.split(/\s+/).filter((line) => line !== "");
  const wrong = targets.find((target) => !/^rtmps?:\/\/[^/]+\/./i.test(target));
  if (wrong !== undefined) throw new Error(`“${wrong}” is no address that a live can be sent to: it begins with rtmp:// or rtmps://, and ends with the stream’s key.`);
  if (targets.length > TARGETS_MAX) throw new Error(`A stream goes to ${TARGETS_MAX} addresses at most.`);
  return targets;
}

/** How long something has lasted, such as `4:07` or `1:04:07`. */
export function lasted(ms: number): string {
  const seconds = Math.max(0, Math.floor(ms / 1_000));
  const two = (value: number) => String(value).padStart(2, "0");
  const minutes = Math.floor(seconds / 60);
  return minutes < 60 ? `${minutes}:${two(seconds % 60)}` : `${Math.floor(minutes / 60)}:${two(minutes % 60)}:${two(seconds % 60)}`;
}

/** An egress's state, for display. */
export function stateText(state: string): string {
  if (state === "live") return "People can watch now.";
  if (state === "interrupted") return "Interrupted. It comes back by itself.";
  return "Starting…";
}

/** How sending to a place elsewhere goes, in words. */
export function targetText(state: string | undefined): string {
  if (state === "live") return "is being sent";
  if (state === "broken") return "broke off, and is tried again";
  if (state === "timed_out") return "nobody answers, and is tried again";
  return "connecting";
}
