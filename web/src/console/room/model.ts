// What the parts of one room's view share.

import type { Api } from "../../core/api";
import type { ShowProblem } from "../kit/tab";

/** What a part of the view is given. */
export interface RoomProps {
  api: Api;
  showProblem: ShowProblem;
  room: string;
}

export function roomPath(room: string): string {
  return `/v1/rooms/${encodeURIComponent(room)}`;
}
