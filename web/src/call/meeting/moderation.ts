// A host's decisions that last, through the room service.

import { Track } from "livekit-client";
import type { CallContext } from "../features";

const SOUND = [Track.Source.Microphone, Track.Source.ScreenShareAudio].map(Track.sourceToProto);
const PICTURES = [Track.Source.Camera, Track.Source.ScreenShare].map(Track.sourceToProto);

/** Removes a participant, which revokes their tokens. */
export async function removeAndBlock(call: CallContext, identity: string): Promise<void> {
  await call.api().room("RemoveParticipant", { room: call.room.name, identity });
}

/** Takes away a participant's right to send sound, or gives it back. */
export async function setMutedByHost(call: CallContext, identity: string, muted: boolean): Promise<void> {
  const before = call.room.getParticipantByIdentity(identity)?.permissions;
  if (before?.canPublish !== true) return;

  const { canSubscribe, canPublishData, canUpdateMetadata, canPublishSources: listed } = before;
  const pictures = PICTURES.filter((source) => listed.length === 0 || listed.includes(source));
  const canPublishSources = muted ? pictures : [...pictures, ...SOUND];
  const permission = { canSubscribe, canPublishData, canUpdateMetadata, canPublishSources, canPublish: canPublishSources.length > 0 };
  await call.api().room("UpdateParticipant", { room: call.room.name, identity, permission });
}
