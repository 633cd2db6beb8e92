// What may be lost by leaving a meeting that has breakout rooms.

import { homeRoom } from "../core/token";
import { isOwnedRoom } from "../join/owned_room";
import { t } from "../words/admission";

/** The page does not know the boards of the other rooms, so it warns the last person in theirs. */
export function breakoutLeaveWarning(room: string, others: { isAgent: boolean }[]): string | undefined {
  if (others.some((other) => !other.isAgent)) return undefined;
  return t(isOwnedRoom(homeRoom(room)) ? "breakoutBoardsEnd" : "allBoardsEnd");
}
