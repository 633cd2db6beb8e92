// The way back into a breakout room leads through the main room, where nothing is to be published.

import type { Room } from "livekit-client";
import { homeRoom } from "../core/token";
import { keepForTab, keptForTab } from "../join/invitation";

/** `join/admission.ts` sets it too. */
const LAST_ROOM = "last-room";
/** Long enough for a lost request to be repeated. */
const WAIT_MS_MAX = 12_000;

const waits = new WeakMap<Room, () => void>();

/** Resolves at once, unless the user was in a breakout room of `room`: then on arrival, or after calling `giveUp`. */
export async function wayBack(room: Room, giveUp: () => void): Promise<void> {
  room.on("moved", () => arrive(room));
  const last = keptForTab(LAST_ROOM) ?? room.name;
  if (last === room.name || homeRoom(last) !== room.name) return;

  await new Promise<void>((resolve) => {
    const timer = setTimeout(() => {
      resolve();
      if (room.state !== "disconnected") giveUp();
    }, WAIT_MS_MAX);
    waits.set(room, () => {
      clearTimeout(timer);
      resolve();
    });
  });
}

/** The user is in the room where they belong. */
export function arrive(room: Room): void {
  keepForTab(LAST_ROOM, room.name);
  waits.get(room)?.();
}
