// Whether a meeting would go on without the user of this page.

import { DisconnectReason, RoomEvent } from "livekit-client";
import { askRoom } from "../../admission/hosts";
import type { Schemas } from "../../schemas";
import type { CallContext } from "../features";

/** How long somebody whose connection broke is expected back. */
const AWAY_MS = 60_000;
/** These departures were somebody's choice. */
const MEANT: (DisconnectReason | undefined)[] = [
  DisconnectReason.CLIENT_INITIATED,
  DisconnectReason.PARTICIPANT_REMOVED,
];

/** Returns a function that says whether somebody has lost their connection a moment ago, and is not back. */
export function watchDrops({ room }: CallContext): () => boolean {
  const droppedAt = new Map<string, number>();
  room.on(RoomEvent.ParticipantConnected, ({ identity }) => droppedAt.delete(identity));
  room.on(RoomEvent.ParticipantDisconnected, ({ identity }, reason) => {
    // The SDK gives no reason for those whom it drops from its list at a move or a reconnect.
    if (reason !== undefined && !MEANT.includes(reason)) droppedAt.set(identity, performance.now());
  });
  return () => [...droppedAt.values()].some((at) => performance.now() - at < AWAY_MS);
}

/** Whether nobody else is in any room of the meeting. It rejects if the server cannot be asked. */
export async function isAlone(call: CallContext, hasBreakouts: boolean): Promise<boolean> {
  const { state, remoteParticipants, localParticipant } = call.room;
  // While this page reconnects, the SDK lists nobody else.
  if (state !== "connected" || remoteParticipants.size > 0) return false;
  if (!hasBreakouts) return true;

  const { main, rooms = [] } = await askRoom<Schemas["Breakouts"]>(call, "GET", "breakouts");
  const people = [main, ...rooms].flatMap(({ participants = [] }) => participants);
  return people.every(({ identity }) => identity === localParticipant.identity);
}
