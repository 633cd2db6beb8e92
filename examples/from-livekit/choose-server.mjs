// The choice of a server for a room while two are in use. Both must have the key in LIVEKIT_API_KEY.

import { RoomServiceClient } from "livekit-server-sdk";

/** Returns the URL for a room's clients and API calls: an open room stays where it is, a new one goes to `next`. */
export async function chooseServer(room, { previous, next }) {
  const open = await new RoomServiceClient(previous).listRooms([room]);
  return open.length > 0 ? previous : next;
}
