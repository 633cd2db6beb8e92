import assert from "node:assert/strict";
import { test } from "node:test";

import { Room, RoomEvent, SubscriptionError } from "livekit-client";

import { onMissingTrack } from "../call/missing_tracks";

test("the user hears once of refused tracks, and not of one that has ended", () => {
  const room = new Room();
  let told = 0;
  onMissingTrack(room, () => told++);
  const refuse = (reason: SubscriptionError) =>
    room.emit(RoomEvent.TrackSubscriptionFailed, "TR_a", undefined as never, reason);

  refuse(SubscriptionError.SE_TRACK_NOTFOUND);
  assert.equal(told, 0);
  refuse(SubscriptionError.SE_UNKNOWN);
  refuse(SubscriptionError.SE_CODEC_UNSUPPORTED);
  assert.equal(told, 1);
});
