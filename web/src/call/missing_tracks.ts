// The node refuses a subscription beyond its limit of tracks, or in a codec that the browser lacks. The tile then looks
// like that of somebody who sends nothing, so the user is told.

import { type Room, RoomEvent, SubscriptionError } from "livekit-client";

/** Calls `tell` for the first track that is refused. A track that has just ended does not count. */
export function onMissingTrack(room: Pick<Room, "on">, tell: () => void): void {
  let isTold = false;
  room.on(RoomEvent.TrackSubscriptionFailed, (_sid, _participant, reason) => {
    if (isTold || reason === undefined || reason === SubscriptionError.SE_TRACK_NOTFOUND) return;

    isTold = true;
    tell();
  });
}
