// The SDK drops a mute for a track that it is still publishing, and then unmutes the track at the server. On a slow
// device, that would open the microphone of a guest who has just read that it is muted.

import { type Room, RoomEvent } from "livekit-client";

/** Repeats such a mute, for the SDK and all other listeners, when the track is published. */
export function replayEarlyMutes(room: Room): void {
  const early = new Set<string>();
  room.engine.on("remoteMute", (sid, muted) => {
    if (muted && !room.localParticipant.trackPublications.has(sid)) early.add(sid);
    else early.delete(sid);
  });
  room.on(RoomEvent.LocalTrackPublished, ({ trackSid }) => {
    if (early.has(trackSid)) room.engine.emit("remoteMute", trackSid, true);
  });
}
