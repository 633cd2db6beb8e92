// What a host decides about a person. The server keeps it, so that it outlasts their reload.

import type { CallContext } from "../call/features";
import { Refusal } from "../core/api";
import { tokenRoom } from "../core/token";

/** The code of a full list, with which nobody more can be kept out. */
const LIST_FULL = "3031";

/** A request about the room that the newest token is for. During a move, the room's name may be ahead of it. */
export function askRoom<T>(
  call: Pick<CallContext, "room" | "token" | "api">,
  method: string,
  path: string,
  body?: object,
): Promise<T> {
  const room = tokenRoom(call.token()) ?? call.room.name;
  return call.api().ask<T>(method, `/v1/rooms/${encodeURIComponent(room)}/${path}`, body);
}

/** Admits somebody, keeps them out, or takes their right to send sound. */
export async function decide(
  call: CallContext,
  identity: string,
  change: { admitted: boolean } | { muted: boolean },
): Promise<void> {
  await askRoom(call, "PATCH", `visitors/${encodeURIComponent(identity)}`, change);
}

/** Removes somebody, who cannot come back until a host admits them. */
export async function removeAndBlock(call: CallContext, identity: string): Promise<void> {
  try {
    await decide(call, identity, { admitted: false });
  } catch (error) {
    if (!(error instanceof Refusal) || error.code !== LIST_FULL) throw error;
    await call.api().room("RemoveParticipant", { room: call.room.name, identity });
  }
}

/** Takes somebody's right to send sound, or gives it back. */
export function setMutedByHost(call: CallContext, identity: string, muted: boolean): Promise<void> {
  return decide(call, identity, { muted });
}
