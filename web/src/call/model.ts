// View model of a call. `snapshot` derives it from the SDK's room; the views draw it.

import type { HostRole } from "./host_role";

/** Something that plays in a video element. The SDK's video tracks are such. */
export interface Picture {
  attach(element: HTMLMediaElement): unknown;
  detach(element: HTMLMediaElement): unknown;
}

/** How well a participant's connection does. */
export type Quality = "excellent" | "good" | "poor" | "lost" | "unknown";

/** What a tile shows. */
export type TileSource = "camera" | "screen";

/** One video in the call, or its placeholder. */
export interface Tile {
  /** Unique in the call and stable: participant and source. */
  key: string;
  identity: string;
  name: string;
  local: boolean;
  role?: HostRole | undefined;
  source: TileSource;
  /** Undefined while there is nothing to see. */
  picture: Picture | undefined;
  /** Whether the video is mirrored. */
  mirrored: boolean;
  microphoneOn: boolean;
  speaking: boolean;
  /** When the participant spoke last, in milliseconds since the epoch; 0 if never. */
  lastSpokeAt: number;
  quality: Quality;
  /** The server paused the video for lack of bandwidth. */
  paused: boolean;
  /** The place among the raised hands, from 1. */
  hand: number | undefined;
}

/** A participant. */
export interface Person {
  identity: string;
  name: string;
  local: boolean;
  role?: HostRole | undefined;
  microphoneOn: boolean;
  cameraOn: boolean;
  sharing: boolean;
  speaking: boolean;
  quality: Quality;
  /** The place among the raised hands, from 1. */
  hand: number | undefined;
  /** Whether the server would take their microphone. */
  maySpeak: boolean;
}

/** Where the connection stands. */
export type Connection = "connecting" | "connected" | "reconnecting" | "ended";

/** One of the user's own devices. */
export type DeviceState = "off" | "starting" | "on";

/** The whole call. */
export interface CallModel {
  room: string;
  connection: Connection;
  /** Own camera first, then the others as they came; screens first of all. */
  tiles: Tile[];
  people: Person[];
  microphone: DeviceState;
  camera: DeviceState;
  sharing: boolean;
  /** What the server lets us do. */
  may: Record<"microphone" | "camera" | "screen" | "hand" | "react", boolean>;
  /** A rule of the meeting, and not a permission, keeps us from sharing. */
  onlyHostsShare?: boolean;
  /** The browser blocks audio until a user gesture. */
  audioBlocked: boolean;
}

/** How many of three bars a quality lights. */
export const QUALITY_BARS: Record<Quality, number> = { excellent: 3, good: 2, poor: 1, lost: 0, unknown: 0 };

/** Up to two initials for a participant without video. */
export function initials(name: string): string {
  const words = name.split(/[\s._-]+/).filter((word) => word !== "");
  const first = [...(words[0] ?? "?")][0] ?? "?";
  const last = words.length > 1 ? ([...(words[words.length - 1] ?? "")][0] ?? "") : "";
  return (first + last).toUpperCase();
}

/** A hue of 0 to 359 that is always the same for one identity. */
export function hue(identity: string): number {
  let hash = 0x811c9dc5; // FNV-1a
  for (const character of identity) hash = Math.imul(hash ^ (character.codePointAt(0) ?? 0), 0x01000193);
  return (hash >>> 0) % 360;
}

/** Whether a tile shows one's own camera, and there is another among `cameras`. */
export function canFlip(tile: Tile, cameras: number): boolean {
  return tile.local && tile.picture !== undefined && cameras > 1;
}

/** A number for a badge. */
export function badge(count: number): string {
  return count === 0 ? "" : count > 99 ? "99+" : String(count);
}
